"""The butterfly, compressed all-reduces and Streaming DiLoCo, against loops and closed forms."""

import pytest
import torch
from pytest import approx
from torch.nn.utils import parameters_to_vector, vector_to_parameters
from torch.testing import assert_close

from methods.test_allreduce import (
    ALLREDUCE,
    CAPS,
    CLIPPING,
    FAULTS,
    SLOW_EDGE,
    STATEFUL,
    TOP_K,
    assert_identical,
    query,
    summary,
)
from methods.test_allreduce_variants import (
    BUCKETS,
    DILOCO,
    FRAMING,
    HIERARCHICAL,
    INT8,
    UNEVEN_SITES,
    flat,
)
from tasks import replicas

BUTTERFLY = "protocol.collective=butterfly"
RING = "protocol.collective=ring"
POWERSGD = "protocol.compressor=powersgd"
FOUR_BITS = "protocol.compressor=quantize4"
#: Up to three fragments are in flight.
STREAMING = "protocol={name='streaming_diloco', fragments=3, local_steps=4, overlap=3}"
NODES, RATE = 3, 0.05


def train_task(sandbox, steps, *settings, out="out"):
    """Returns the parameters of replicas.py after plain SGD."""
    task = "task.python=replicas.py:make_task", "task.options.dtype=float64"
    training = f"training={{batch_size={replicas.SAMPLES}, epochs={steps}}}"
    sandbox.train(
        "ring", *task, training, f"optimizer={{lr={RATE}, momentum=0}}", *settings, out=out
    )
    assert_identical(sandbox, range(NODES), out)
    return [
        sandbox.weights(out)[name] for name, _ in replicas.make_model("float64").named_parameters()
    ]


def gradients(model, node):
    return torch.autograd.grad(replicas.loss(model, node, "float64"), list(model.parameters()))


# -- values ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "protocol",
    [
        [ALLREDUCE, BUCKETS, "protocol.weighting=count"],
        [ALLREDUCE, *CAPS],
        [ALLREDUCE, POWERSGD, "protocol.weighting=count"],
        [ALLREDUCE, *TOP_K],
        DILOCO,
        ["protocol={name='sparseloco', local_steps=2}"],
    ],
)
@pytest.mark.matrix(3)
def test_a_butterfly_gives_the_weights_of_the_ring(sandbox, protocol):
    common = [*protocol, "model.batch_norm=true", "model.dtype=float64", "training.epochs=2"]
    sandbox.train("tiny", *common, out="ring")
    assert "5 nodes (butterfly)" in sandbox.train("tiny", *common, BUTTERFLY)
    assert_close(sandbox.weights(), sandbox.weights("ring"), atol=1e-9, rtol=0)
    assert_identical(sandbox, range(5))
    sql = (
        "SELECT DISTINCT source, destination FROM event WHERE kind IN ('ring_chunk', 'ring_values')"
    )
    assert len(query(sandbox, sql)) == 5 * 4


def test_powersgd_follows_a_plain_loop(sandbox):
    """The loop keeps its errors as PyTorch's PowerSGD hook does.

    The runtime starts from random factors, which the loop cannot draw. It recovers the first P from
    the update of a one-step run instead.
    """
    rank, steps = 2, 8
    first = train_task(sandbox, 1, ALLREDUCE, POWERSGD, out="first")
    model = replicas.make_model("float64")
    errors, q = {}, {}
    for _ in range(steps):
        by_node = [gradients(model, node) for node in range(NODES)]
        for i, weight in enumerate(parameter.data for parameter in model.parameters()):
            m = torch.stack([of_node[i] for of_node in by_node]) + errors.get(i, 0)
            update = m.mean(0)
            if weight.dim() == 2:
                if i in q:
                    p = torch.linalg.qr((m @ q[i]).mean(0)).Q
                else:
                    p = torch.linalg.svd(weight - first[i]).U[:, :rank]
                q[i] = (m.mT @ p).mean(0)
                update = p @ q[i].T
                errors[i] = m - update
            weight -= RATE * update
    found = train_task(sandbox, steps, ALLREDUCE, POWERSGD)
    assert_close(found, [parameter.data for parameter in model.parameters()], atol=1e-10, rtol=0)


def test_streaming_diloco_follows_a_plain_loop(sandbox):
    steps, period, overlap, offsets = 18, 4, 3, (1, 2, 4)
    model = replicas.make_model("float64")
    theta = parameters_to_vector(model.parameters()).detach()
    local = theta.repeat(NODES, 1)
    parts = [slice(len(theta) * i // 3, len(theta) * (i + 1) // 3) for i in range(3)]
    fragments = [theta[part] for part in parts]
    outer = torch.optim.SGD(fragments, lr=0.7, momentum=0.9, nesterov=True)
    merges = {}
    for step in range(1, steps + 1):
        for node, weights in enumerate(local):
            vector_to_parameters(weights.clone(), model.parameters())
            weights -= RATE * parameters_to_vector(
                gradient.contiguous() for gradient in gradients(model, node)
            )
        outer.zero_grad(set_to_none=True)
        for fragment, part, offset in zip(fragments, parts, offsets):
            if step == steps or ((step - offset) % period == 0 and step + period <= steps):
                fragment.grad = fragment - local[:, part].mean(0)
                merges[step + overlap] = part
        outer.step()
        if part := merges.get(step):
            local[:, part] = 0.3 * local[:, part] + 0.7 * theta[part]
    found = train_task(sandbox, steps, STREAMING, "protocol.mix=0.3", "link.latency=9ms")
    assert_close(parameters_to_vector(found), theta, atol=1e-12, rtol=0)


@pytest.mark.parametrize("route", [[RING], [BUTTERFLY], [HIERARCHICAL, *UNEVEN_SITES]])
@pytest.mark.matrix(3)
def test_error_feedback_covers_every_rounding_of_an_allreduce(sandbox, route):
    """With nearly constant gradients, error feedback leaves only the rounding error of one step.

    Without it, the errors of all 50 steps add up.
    """
    common = [ALLREDUCE, *route, "model.dtype=float64", "optimizer.lr=1e-6"]
    common += ["training={steps=50, batch_size=100}"]
    sandbox.train("tiny", *common, out="exact")
    sandbox.train("tiny", *common, FOUR_BITS, "protocol.error_feedback=false", out="dropped")
    sandbox.train("tiny", *common, FOUR_BITS)
    exact, dropped, kept = (flat(sandbox.weights(out)) for out in ("exact", "dropped", "out"))
    assert (dropped - exact).norm() / (kept - exact).norm() == approx(50, rel=0.3)
    assert_identical(sandbox, range(5))


# -- time and bytes -------------------------------------------------------------------------------

#: Three parameters leave most chunks empty.
TINY_PROXY = """
nodes.count = 8
data = {name = "least_squares", rows = 48, features = 3}
model = {name = "least_squares", intercept = false}
target = {shapes = ["10000x10000"], dtype = "bfloat16", timing_only = true}
network = {uplink = "10MB/s", queueing = "fair"}
compute.step_time = "1s"
"""


def simulate(sandbox, steps, *settings):
    (sandbox.path / "s.toml").write_text(TINY_PROXY)
    sandbox.train("s", f"training.steps={steps}", *settings, flags=["--force"])
    return summary(sandbox)


def allreduce_seconds(size):
    """Returns the time of an all-reduce of `size` bytes among the 8 nodes of TINY_PROXY.

    The factor 1.022 is for the acknowledgments, which share the uplink.
    """
    return 2 * 7 / 8 * size * FRAMING * 1.022 / 10e6


@pytest.mark.parametrize(
    ("settings", "size"),
    [
        ([], 2e8),
        ([POWERSGD, "protocol.rank=500"], 2 * 500 * 20000),
        (["protocol.compressor=half"], 2e8),
        ([FOUR_BITS], 1e8 * (1 / 2 + 4 / 256)),
        ([INT8], 1e8 * (1 + 4 / 256)),
    ],
)
@pytest.mark.parametrize("route", [BUTTERFLY, RING])
@pytest.mark.matrix(3)
def test_a_tiny_proxy_is_charged_the_chunks_of_its_target(sandbox, route, settings, size):
    result = simulate(sandbox, 2, ALLREDUCE, route, *settings)
    for node in result["nodes"]:
        assert node["bytes_sent"] == approx(2 * 2 * 7 / 8 * size, rel=1e-3)
    assert result["virtual_seconds"] == approx(2 * (1 + allreduce_seconds(size)), rel=0.01)


def test_a_butterfly_takes_two_hops(sandbox):
    result = simulate(
        sandbox, 10, ALLREDUCE, BUTTERFLY, "network.uplink=unlimited", "link.latency=1s"
    )
    # The list of members first travels around the ring.
    assert result["virtual_seconds"] == approx(8 + 10 * (1 + 2), rel=1e-3)


def test_streaming_diloco_hides_all_but_its_last_allreduces(sandbox):
    settings = STREAMING, "protocol.local_steps=12", "protocol.overlap=5", FOUR_BITS
    result = simulate(sandbox, 60, *settings)
    size = 1e8 * (1 / 2 + 4 / 256)
    assert result["bytes_sent"] == approx(5 * 2 * 7 * size, rel=1e-3)
    assert result["virtual_seconds"] == approx(60 + allreduce_seconds(size), rel=0.005)


# -- faults, snapshots and replay -----------------------------------------------------------------

#: With a target, all copied state needs a known size.
TARGET = "target.shapes=['60x16', '60', '10x60', '10']"
VARIANTS = {
    "streaming": [STREAMING, FOUR_BITS],
    "powersgd": [ALLREDUCE, BUTTERFLY, POWERSGD],
    "buckets": [ALLREDUCE, BUTTERFLY, BUCKETS, INT8],
    "gathered": [STREAMING, *TOP_K, "protocol.ef21=true", *CLIPPING],
    "streamed factors": [STREAMING, RING, POWERSGD],
}


@pytest.mark.parametrize("name", VARIANTS)
@pytest.mark.matrix(5)
def test_lost_messages_and_forks_do_not_change_the_weights(sandbox, name):
    settings = [*VARIANTS[name], *STATEFUL, "training.epochs=3", "checkpoint.every=2steps"]
    sandbox.train("tiny", *settings, out="lossless", threads=2)
    settings += ["link={latency='4ms', message_loss=0.1, duplicate=0.1}"]
    sandbox.train("tiny", *settings, "communication.timeout=adaptive")
    assert_close(sandbox.weights(), sandbox.weights("lossless"), atol=0, rtol=0)
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")
    ((last,),) = query(sandbox, "SELECT max(sequence) FROM event")
    sandbox.command("fork", "out/run.caps", f"--at={last * 2 // 3}", "--out=fork")
    assert_close(sandbox.weights("fork"), sandbox.weights(), atol=0, rtol=0)


@pytest.mark.parametrize("name", VARIANTS)
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.matrix(49)
def test_all_nodes_end_identical_after_a_fault(sandbox, name, fault):
    links = "link={latency='5ms', jitter='2ms', duplicate=0.2, reorder=0.2, reorder_delay='3ms'}"
    settings = [*VARIANTS[name], *STATEFUL, links, "membership.failure_timeout=30ms"]
    if fault == "checkpoint":  # the run must outlast it
        settings.append("compute.step_time=20ms")
    sandbox.train("tiny", *settings, TARGET, *FAULTS[fault])
    if fault == "cut link":
        log = (sandbox.path / "out/log.txt").read_text()
        assert ("use a ring" in log) == (RING not in settings)
    assert summary(sandbox)["views"]
    assert {node["step"] for node in summary(sandbox)["nodes"]} == {60}
    assert_identical(sandbox, range(5))
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.long
@pytest.mark.parametrize("name", ["streaming", "powersgd"])
def test_survivors_are_identical_after_a_crash_at_any_time(sandbox, name):
    settings = [*VARIANTS[name], *STATEFUL, SLOW_EDGE, TARGET, "membership.elastic=true"]
    settings += [f"training={{batch_size=20, steps={8 if name == 'streaming' else 3}}}"]
    sandbox.train("tiny", *settings)
    for at in range(5, int(1000 * summary(sandbox)["virtual_seconds"]), 15):
        sandbox.train("tiny", *settings, f"fault=[{{node=3, at='{at}ms'}}]", flags=["--force"])
        assert_identical(sandbox, [0, 1, 2, 4])


@pytest.mark.long
@pytest.mark.parametrize("name", ["streaming", "powersgd"])
def test_processes_give_the_bits_of_the_simulation(sandbox, name):
    settings = [*VARIANTS[name], *STATEFUL, "training.epochs=3"]
    sandbox.train("tiny", *settings)
    sandbox.train("tiny", *settings, out="real", flags=["--processes=2"])
    assert_close(sandbox.weights("real"), sandbox.weights(), atol=0, rtol=0)


# -- refusals -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ([STREAMING, "protocol.servers=8"], "set protocol.fragments = 8"),
        ([STREAMING, "protocol.fragments=999"], "across 999 fragments"),
        ([ALLREDUCE, BUTTERFLY, HIERARCHICAL], 'needs collective = "ring"'),
    ],
)
@pytest.mark.matrix(3)
def test_unsupported_settings_are_refused(sandbox, settings, text):
    assert text in sandbox.train("tiny", *settings, code=2)


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "change"),
    [("powersgd", RING), ("powersgd", "protocol.rank=1"), ("streaming", "protocol.outer_lr=1")],
)
def test_a_fork_cannot_make_the_replicas_differ(sandbox, name, change):
    sandbox.train("tiny", *VARIANTS[name], "training.epochs=1")
    arguments = "out/run.caps", "--at=50", "--out=fork", f"--set={change}"
    assert "during a run" in sandbox.command("fork", *arguments, code=2)
