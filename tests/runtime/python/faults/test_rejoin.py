"""What a node contributes after it was away: push-sum mass, and the steps of a worker."""

import numpy as np
import pytest
from safetensors.numpy import load_file

from faults.test_recovery import ROUNDS, query, summary

# With a learning rate of 0, the nodes only average their initial weights. A directed ring mixes
# slowly, so the faults happen before the nodes agree.
AVERAGING = [
    "protocol.name=push_sum",
    "topology={kind='edges', directed=true, edges=[0, 1, 1, 2, 2, 3, 3, 4, 4, 0]}",
    "optimizer.lr=0",
    "model.shared_init=false",
    "compute.step_time=10ms",
    "communication.timeout=20ms",
    "training.epochs=100",
    "evaluation.every=100",
    "checkpoint.every=100steps",
]


def parameters(sandbox, out):
    """Returns the final parameters, of shape [nodes, P]."""
    files = [load_file(sandbox.path / out / f"{node}.safetensors") for node in range(5)]
    return np.array(
        [np.concatenate([tensors[key].ravel() for key in sorted(tensors)]) for tensors in files]
    )


def distance_from_initial_mean(sandbox):
    # Each node has one in-neighbor and one out-neighbor, so a few steps keep the mean.
    sandbox.train("tiny", *AVERAGING, "training.epochs=1", out="initial")
    mean = parameters(sandbox, "initial").mean(axis=0)
    return np.linalg.norm(parameters(sandbox, "out") - mean, axis=1).max() / np.linalg.norm(mean)


@pytest.mark.parametrize(
    ("mode", "failure_timeout"), [("sync", "15ms"), ("sync", "10s"), ("overlap", "200ms")]
)
@pytest.mark.parametrize(
    "faults",
    [
        "{kind='partition', link=[2, 3], at='15ms', duration='400ms'}",
        "{kind='partition', nodes=[1, 2], at='15ms', duration='400ms'}",
        "{kind='pause', node=2, at='15ms', duration='400ms'}",
        # The partition cuts an edge that exists only while node 2 is away.
        "{kind='pause', node=2, at='15ms', duration='500ms'},"
        "{kind='partition', nodes=[3], at='300ms', duration='400ms'}",
    ],
    ids=["link", "partition", "pause", "both"],
)
@pytest.mark.matrix(15)
def test_push_sum_converges_to_the_initial_mean(sandbox, faults, failure_timeout, mode):
    sandbox.train(
        "tiny",
        *AVERAGING,
        f"fault=[{faults}]",
        f"membership.failure_timeout={failure_timeout}",
        f"communication.mode={mode}",
    )
    assert distance_from_initial_mean(sandbox) < 1e-4
    sandbox.command("replay", "out/run.caps", "--verify")


def test_push_sum_loses_the_mass_of_a_node_that_crashes(sandbox):
    faults = "fault=[{kind='restart', node=2, at='15ms', duration='100ms'}]"
    settings = "membership.failure_timeout=30ms", "training.epochs=40"
    sandbox.train("tiny", *AVERAGING, faults, *settings)
    assert distance_from_initial_mean(sandbox) > 1e-2
    assert np.ptp(parameters(sandbox, "out"), axis=0).max() < 1e-5
    sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.parametrize(("name", "servers"), [("async_sgd", 2), ("easgd", 1), ("async_diloco", 1)])
@pytest.mark.parametrize(
    "fault",
    [
        "kind='restart', node=1, at='55ms', duration='300ms'",
        "kind='pause', node=1, at='55ms', duration='300ms'",
        "kind='partition', nodes=[1], at='55ms', duration='300ms'",
        "kind='join', node=1, at='300ms'",
    ],
    ids=["restart", "pause", "partition", "join"],
)
@pytest.mark.matrix(5)
def test_returning_worker_ends_with_the_others(sandbox, fault, name, servers):
    settings = [f"protocol.name={name}", f"protocol.servers={servers}", f"fault=[{{{fault}}}]"]
    settings += ["compute.step_time=10ms", "membership.failure_timeout=30ms"]
    settings += [] if name == "async_sgd" else ROUNDS
    sandbox.train("tiny", *settings)
    last = {row["node"]: row for row in sandbox.metrics()}
    # The worker was away for 30 steps of 10 ms.
    assert float(last["1"]["virtual_time"]) - float(last["0"]["virtual_time"]) < 0.07
    assert last["1"]["step"] == last["0"]["step"] == "60"
    if "join" not in fault:
        assert 24 <= summary(sandbox)["attendance"]["missed_updates"] <= 33
    sandbox.command("replay", "out/run.caps", "--verify")


def test_a_membership_change_records_a_constant_size_per_peer(sandbox):
    (sandbox.path / "ring.toml").write_text("""
data = { name = "synthetic", train = 400, test = 10, height = 1, width = 2 }
model = { name = "mlp", hidden = [2] }
training = { steps = 6, batch_size = 1 }
topology.kind = "ring"
protocol.name = "dsgd"
""")

    def bytes_per_message(peers):
        leaving = ", ".join(f"{{node={node}, at='15ms'}}" for node in range(peers // 4))
        settings = [f"nodes.count={peers}", "membership.elastic=true", f"fault=[{leaving}]"]
        sandbox.train("ring", *settings, out=str(peers))
        sizes = query(sandbox.path / str(peers) / "run.caps", "SELECT length(bytes) FROM payload")
        assert len(sizes) >= peers
        return np.mean(sizes)

    assert bytes_per_message(200) < 1.2 * bytes_per_message(20)
