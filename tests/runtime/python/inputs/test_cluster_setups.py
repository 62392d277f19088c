"""Common setups of clusters: Debian's /etc/hosts, an etcd with users, and shared storage."""

import shutil
import socket
import subprocess
import sys

import pytest

import caps_runtime as caps
from conftest import EXECUTABLE, reserved_address
from faults.test_recovery import running, wait_for

ENDLESS = """
nodes.count = 2
data = { name = "least_squares", features = 2, rows = 8, test_rows = 2 }
model.name = "least_squares"
training = { epochs = 100000, batch_size = 2 }
compute.delay = "50ms"
clock.kind = "real"
"""
PRIVATE_NETWORK = ["unshare", "--map-root-user", "--net", "--mount"]
#: Starts a head under a hosts file of its own, and tells whether it answers at another address of
#: the machine than that of its name. It runs in a network that has only the loopback interface.
PROBE = """
import socket, subprocess, sys
subprocess.run("ip link set lo up && mount --bind etc_hosts /etc/hosts", shell=True, check=True)
with subprocess.Popen(sys.argv[1:], stderr=subprocess.PIPE, text=True) as head:
    try:
        assert any("head listening" in line for line in head.stderr)
        print("reached" if socket.socket().connect_ex(("127.0.0.2", 7470)) == 0 else "refused")
    finally:
        head.kill()
"""
HEAD = "--scenario=s.toml", "--hosts=hosts.toml", "--out=out"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(ENDLESS)
    return sandbox


def write_hosts(box, listen):
    box.command("cluster", "init", "cluster")
    (box.path / "hosts.toml").write_text(f'listen = "{listen}"\nhost = [{{ name = "b" }}]\n')


@pytest.mark.parametrize(
    ("listen", "answer"), [("node1", "reached"), ("localhost", "refused"), ("127.0.1.1", "refused")]
)
def test_only_a_head_with_a_host_name_listens_everywhere(box, listen, answer):
    if subprocess.run([*PRIVATE_NETWORK, "sh", "-c", "ip link"], capture_output=True).returncode:
        pytest.skip("needs user namespaces and iproute2")
    (box.path / "etc_hosts").write_text("127.0.0.1 localhost\n127.0.1.1 node1\n")
    write_hosts(box, listen)
    command = [*PRIVATE_NETWORK, sys.executable, "-c", PROBE, EXECUTABLE, *HEAD]
    assert answer in subprocess.check_output(command, cwd=box.path, text=True, timeout=box.timeout)


@pytest.fixture
def etcd_with_users(tmp_path):
    if not shutil.which("etcd"):
        pytest.skip("needs etcd")
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    flags = [f"--{use}-client-urls=http://{address}" for use in ("listen", "advertise")]
    flags += ["--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync"]

    def control(*words):
        command = ["etcdctl", f"--endpoints={address}", *words]
        return subprocess.run(command, capture_output=True).returncode == 0

    with subprocess.Popen(["etcd", *flags], cwd=tmp_path, stderr=subprocess.DEVNULL) as server:
        try:
            wait_for(lambda: control("endpoint", "health"), server)
            assert control("user", "add", "root:test") and control("auth", "enable")
            yield address
        finally:
            server.kill()


def test_an_etcd_with_users_is_refused(box, etcd_with_users):
    rendezvous = f"--rendezvous=etcd://{etcd_with_users}/run"
    with reserved_address() as address:
        write_hosts(box, address)
        assert "has authentication enabled" in box.command(*HEAD, rendezvous, code=2)
    output = box.command("join", rendezvous, "--identity=b", "--token-file=s.toml", code=2)
    assert "has authentication enabled" in output


def test_a_live_recording_opens_only_on_its_own_host(box):
    out = box.path / "out"
    lock, check = out / ".caps-lock", ("replay", "out/run.caps", "--command=help")
    with running(box, "--scenario=s.toml", "--out=out") as run:
        wait_for(lambda: (out / "metrics.csv").exists() and len(box.metrics()) > 2, run)
        assert lock.read_text().split()[1] == socket.gethostname()
        box.command(*check)
        lock.write_text("another-boot node7\n")  # as a run on that host writes it
        assert "is being written on host node7" in box.command(*check, code=1)
        with pytest.raises(caps.RunError, match="is being written on host node7"):
            _ = caps.load(out).events
    # The run was killed, so the file still names the other host.
    box.command(*check)
    assert "kind" in caps.load(out).events
