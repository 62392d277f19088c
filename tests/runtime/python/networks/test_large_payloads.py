"""A model of more than 2 GiB on two hosts."""

import hashlib

import psutil
import pytest

from faults.test_recovery import summary
from networks.test_real_network import arguments, second_host

# The parameters and gradients cross TLS, and the final weights reach the head in shared memory.
SCENARIO = """
nodes.count = 1
protocol.name = "sync_sgd"
data = { name = "synthetic", train = 2, test = 1, height = 32, width = 32 }
model = { name = "mlp", hidden = [520000] }
training = { batch_size = 1, steps = 1 }
optimizer.lr = 1e-5
communication.timeout = "240s"
recording.level = "off"
"""
MEMORY_BYTES = 20e9


def digest_and_delete(file):
    """Hashes the tensors, without the header that names the run."""
    with open(file, "rb") as tensors:
        tensors.seek(8 + int.from_bytes(tensors.read(8), "little"))
        result = hashlib.file_digest(tensors, "sha256").hexdigest()
    file.unlink()
    return result


@pytest.mark.skipif(psutil.virtual_memory().available < MEMORY_BYTES, reason="too little memory")
def test_hosts_match_the_simulation(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    with second_host(sandbox, [0]):
        sandbox.command(*arguments("--hosts=hosts.toml"))
    on_hosts = digest_and_delete(sandbox.path / "out" / "1.safetensors")
    assert 4 * summary(sandbox)["parameters"] > 2**31
    assert summary(sandbox)["status"] == "ok"
    sandbox.train("s", out="simulated")
    assert on_hosts == digest_and_delete(sandbox.path / "simulated" / "1.safetensors")
