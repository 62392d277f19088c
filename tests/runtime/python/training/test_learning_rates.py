"""Local steps and the residuals of compressors follow the learning rate, against plain loops.

All nodes have the same data, so each protocol must act like a single node.
"""

import math

import pytest
import torch
from torch.testing import assert_close

from tasks.scheduled import TARGET

#: Least squares on y = 4 x + 5 at x = -1 and 1, whose gradient is 2 (parameters - OPTIMUM).
OPTIMUM = torch.tensor([4.0, 5.0], dtype=torch.float64)
BUILT_IN = """
nodes.count = 2
data = {name = "csv", path = "data", client_id = "client", regression = true}
model = {name = "least_squares", dtype = "float64"}
training.batch_size = 0
compute.step_time = "10ms"
"""
TASK = """
nodes.count = 2
task.python = "scheduled.py:make_task"
training.batch_size = 2
compute.step_time = "10ms"
"""
#: Four rounds of 100 steps, each step a quarter of a percent.
WARM_UP = (
    "training.duration=4s",
    "evaluation.every=1s",
    "optimizer.lr=0.002",
    "lr_schedule={kind='cosine', warmup=5, warmup_start=0}",
)
SERVER = 2
#: The protocol, and the node with the result.
ROUNDS = {
    "neighbors": ("name='local_sgd', local_steps=100", 0),
    "ring": ("name='local_sgd', local_steps=100, collective='ring'", 0),
    "butterfly": ("name='local_sgd', local_steps=100, collective='butterfly'", 0),
    "server": ("name='local_sgd', local_steps=100, servers=1", SERVER),
    "fedavg": ("name='fedavg', local_steps=100", SERVER),
    "allreduce_sgd": ("name='allreduce_sgd'", 0),
    "sync_sgd": ("name='sync_sgd'", SERVER),
    "python": ("python='scheduled.py:RingRounds', steps_per_round=100", 0),
}


@pytest.fixture(scope="module")
def box(shared_sandbox):
    folder = shared_sandbox.path
    (folder / "built_in.toml").write_text(BUILT_IN)
    (folder / "task.toml").write_text(TASK)
    (folder / "data").mkdir()
    for split in "train", "test":
        (folder / "data" / f"{split}.csv").write_text("client,x,y\na,-1,1\na,1,9\nb,-1,1\nb,1,9\n")
    return shared_sandbox


def train(box, scenario, protocol, node, *settings):
    """Returns the parameters of `node` after a run, with those of least squares as one vector."""
    box.train(scenario, f"protocol={{{protocol}}}", *settings, flags=["--force"])
    weights = box.weights(node=node)
    if "weight" in weights:
        return weights["weight"]
    return torch.cat([weights["fc.weight"].flatten(), weights["fc.bias"]])


@pytest.fixture(scope="module")
def initial(box):
    return train(box, "built_in", "name='allreduce_sgd'", 0, "training.steps=1", "optimizer.lr=0")


def warm_cosine(step):
    percent = step // 4
    if percent < 5:
        return 0.002 * percent / 5
    return 0.002 * (1 + math.cos(math.pi * (percent - 5) / 95)) / 2


def descend(weights, rates):
    for rate in rates:
        weights = weights - rate * 2 * (weights - OPTIMUM)
    return weights


# -- local steps ----------------------------------------------------------------------------------


@pytest.mark.parametrize("name", ROUNDS)
def test_every_step_has_the_rate_of_its_time(box, initial, name):
    found = train(box, "built_in", *ROUNDS[name], *WARM_UP)
    assert_close(found, descend(initial, map(warm_cosine, range(400))), atol=1e-12, rtol=0)


@pytest.mark.parametrize("name", ["neighbors", "ring", "server", "fedavg"])
@pytest.mark.matrix(3)
def test_the_steps_of_an_executor_have_the_rate_of_their_time(box, name):
    found = train(box, "task", *ROUNDS[name], *WARM_UP)
    left = math.prod(1 - warm_cosine(step) for step in range(400))
    assert_close(found, TARGET * (1 - left), atol=1e-12, rtol=0)


@pytest.mark.parametrize("name", ["neighbors", "ring", "server", "fedavg", "allreduce_sgd"])
def test_the_column_shows_the_rate_of_the_last_step(box, name):
    train(box, "built_in", *ROUNDS[name], *WARM_UP)
    rates = [float(row["lr"]) for row in box.metrics() if row["node"] == "0"]
    assert rates == pytest.approx([warm_cosine(step) for step in (99, 199, 299, 399)])


def test_a_round_on_a_slow_ring_begins_at_the_rate_of_its_time(box, initial):
    # Forming the ring takes two hops, or the time of 40 steps, and so does each all-reduce.
    found = train(box, "built_in", *ROUNDS["ring"], *WARM_UP, "link.latency=200ms")
    slots = *range(40, 140), *range(180, 280)  # the third round is unfinished
    assert_close(found, descend(initial, map(warm_cosine, slots)), atol=1e-12, rtol=0)


def test_scaffold_divides_by_the_mean_rate_of_a_round(box):
    # The clients' gradients differ, so that their control variates have an effect.
    scales = 1, 3
    settings = *WARM_UP[:3], "lr_schedule={warmup=100, warmup_start=0.01}"
    protocol = "name='scaffold', local_steps=100"
    found = train(box, "task", protocol, SERVER, "task.options.by_node=true", *settings)
    weights, controls = torch.zeros_like(TARGET), [0, 0]
    for first in range(0, 400, 100):
        rates = [0.002 * (0.01 + 0.99 * (step // 4) / 100) for step in range(first, first + 100)]
        control, trained = sum(controls) / 2, []
        for client, scale in enumerate(scales):
            own = weights
            for rate in rates:
                own = own - rate * (scale * (own - TARGET) + control - controls[client])
            controls[client] += (weights - own) / sum(rates) - control
            trained.append(own)
        weights = sum(trained) / 2
    assert_close(found, weights, atol=1e-12, rtol=0)


@pytest.mark.parametrize("collective", ["neighbors", "ring"])
def test_slowmo_does_not_overshoot_after_a_warm_up(box, collective):
    # With a constant gradient, no step of momentum 0.7 exceeds 1 / 0.3 times a plain step.
    schedule = "lr_schedule={warmup=50, warmup_start=0.001}"
    protocol = f"name='slowmo', local_steps=100, collective='{collective}'"
    found = train(box, "task", protocol, 0, "task.options.linear=true", *WARM_UP[:3], schedule)
    assert 300 * 0.002 < (found / TARGET).mean() < 300 * 0.002 / 0.3


@pytest.mark.parametrize(
    "protocol",
    [
        "python='scheduled.py:RingSGD'",
        "python='scheduled.py:RingDelayed'",
        "name='slowmo', local_steps=3, collective='ring'",
        "name='diloco', local_steps=3, collective='ring'",
        "name='streaming_diloco', local_steps=3, overlap=2, fragments=1",
    ],
)
def test_replicas_with_different_clocks_stay_identical(box, protocol):
    uneven = "node=[{id=1, step_time='23ms'}]", "edge=[{from=0, to=1, latency='17ms'}]"
    falling = [0.1 - percent / 1000 for percent in range(100)]
    options = f"inner={falling}" + (f", outer={falling}" if "diloco" in protocol else "")
    settings = f"task.options={{{options}, scheduler_interval='percent'}}", "training.duration=1s"
    train(box, "task", protocol, 0, *uneven, *settings, "evaluation.every=3steps")
    first, second = (
        [row["test_loss"] for row in box.metrics() if row["node"] == node][:7] for node in "01"
    )
    assert first == second
    assert len(set(first)) >= 6


# -- residuals ------------------------------------------------------------------------------------


@pytest.mark.parametrize("protocol, node", [("sync_sgd", SERVER), ("allreduce_sgd", 0)])
def test_caps_does_not_apply_the_gradients_of_the_rate_zero(box, initial, protocol, node):
    # The first percent has 20 steps, and the run stops at the evaluation after one more.
    first_loss = (initial - OPTIMUM).square().sum().item() / 2
    settings = (
        "training.duration=20s",
        "evaluation.every=10ms",
        f"stopping={{metric='loss', target={0.7 * first_loss}}}",
        "optimizer.lr=0.1",
        "lr_schedule={warmup=1, warmup_start=0}",
    )
    found = train(box, "built_in", f"name='{protocol}', compressor='caps'", node, *settings)
    assert_close(found, descend(initial, [0.1]), atol=0.01, rtol=0)  # bfloat16


def top_k_descent(rates, outer_rates=None):
    """Error feedback in the units of the weights, where no change of a rate concerns it."""
    weights, held = torch.zeros_like(TARGET), torch.zeros_like(TARGET)
    for rate, outer_rate in zip(rates, outer_rates or [1] * len(rates)):
        if (outer_rate if outer_rates else rate) == 0:
            continue
        held += outer_rate * rate * (weights - TARGET)
        is_sent = held.abs() >= held.abs().flatten().topk(4).values[-1]
        weights -= held * is_sent
        held *= ~is_sent
    return weights


CHANGING = [0, 0, 0.01, 0.1, 0.2, 0, 0.2, 0.02, 0.02, 0.1, 0.003, 0.05]
TOP_K = "compressor='top_k', ratio=0.25"


@pytest.mark.parametrize(
    "protocol, node, settings",
    [
        ("name='allreduce_sgd'", 0, []),
        ("name='allreduce_sgd', aggregation='median'", 0, ["nodes.count=3"]),
        ("name='sync_sgd'", SERVER, []),
        ("name='async_sgd'", 1, ["nodes.count=1"]),
        ("python='scheduled.py:RingSGD'", 0, []),
        ("python='scheduled.py:RingByHand'", 0, []),
        ("python='scheduled.py:ServerSGD'", 1, ["nodes.count=1"]),
    ],
)
def test_a_held_gradient_keeps_its_size(box, protocol, node, settings):
    options = f"task.options.inner={CHANGING}", "training.steps=12", *settings
    found = train(box, "task", f"{protocol}, {TOP_K}", node, *options)
    assert_close(found, top_k_descent(CHANGING), atol=1e-12, rtol=0)


@pytest.mark.parametrize(
    "protocol, node, length",
    [
        ("name='diloco', local_steps=1, collective='ring'", 0, "steps"),
        ("name='diloco', local_steps=1, servers=1", SERVER, "steps"),
        ("name='fedavg', local_steps=1", SERVER, "rounds"),
    ],
)
@pytest.mark.matrix(3)
def test_a_held_pseudo_gradient_follows_only_the_outer_rate(box, protocol, node, length):
    inner = [0.5, 0.1, 0.3] * 4
    options = f"task.options={{inner={inner}, outer={CHANGING}}}", f"training.{length}=12"
    found = train(box, "task", f"{protocol}, {TOP_K}", node, *options)
    assert_close(found, top_k_descent(inner, CHANGING), atol=1e-12, rtol=0)
    box.command("replay", "out", "--verify", "--trust")


@pytest.mark.parametrize(
    "protocol",
    ["name='local_sgd', local_steps=1, collective='ring'", "python='scheduled.py:RingRounds'"],
)
def test_a_held_change_of_the_parameters_ignores_the_inner_rate(box, protocol):
    options = f"task.options.inner={CHANGING}", "training.steps=12"
    found = train(box, "task", f"{protocol}, {TOP_K}", 0, *options)
    assert_close(found, top_k_descent(CHANGING, [1] * 12), atol=1e-12, rtol=0)


@pytest.mark.parametrize("compressor", ["'powersgd', rank=1", "'quantize4'", "'sign'"])
@pytest.mark.parametrize("protocol, node", [("sync_sgd", SERVER), ("allreduce_sgd", 0)])
@pytest.mark.matrix(3)
def test_the_whole_update_arrives_after_the_rate_has_fallen(box, protocol, node, compressor):
    rates = [0, 0, 1, 1, 0, 1] + [1e-4] * 194
    options = f"task.options={{linear=true, inner={rates}}}", "training.steps=200"
    found = train(box, "task", f"name='{protocol}', compressor={compressor}", node, *options)
    assert_close(found, sum(rates) * TARGET, atol=5e-3, rtol=0)


@pytest.mark.parametrize(("name", "compressor"), [("sync_sgd", "caps"), ("allreduce_sgd", "sign")])
def test_a_vanishing_rate_does_not_overflow_a_residual(box, name, compressor):
    """The rate ends at 2^-200 of its start, far below the range of float32."""
    (box.path / "decay.toml").write_text(f"""
        nodes.count = 2
        data = {{ name = "synthetic", samples_per_node = 64 }}
        model.name = "logistic"
        training = {{ steps = 200, batch_size = 8 }}
        lr_schedule = {{ kind = "exponential", unit = "step", gamma = 0.5 }}
        protocol = {{ name = "{name}", compressor = "{compressor}" }}
        """)
    box.train("decay", flags=["--force"])  # asserts that the run does not diverge


def test_a_fast_worker_follows_the_rate_of_its_server(box):
    # The fast worker's own schedule falls long before that of the server.
    rates = [1] * 10 + [1e-3] * 30
    options = f"task.options={{linear=true, inner={rates}}}", "training.steps=40"
    settings = *options, "node=[{id=1, step_time='70ms'}]"
    plain = train(box, "task", "name='async_sgd'", SERVER, *settings)
    found = train(box, "task", f"name='async_sgd', {TOP_K}", SERVER, *settings)
    # The slow worker holds back one stale gradient at the old rate, of 20 that have that rate.
    assert (found / plain).max() < 1.06


def test_momentum_does_not_carry_a_residual_over_a_restart(box):
    rates = [0.1] * 5 + [1e-6] + [0.1] * 6
    settings = f"task.options={{linear=true, momentum=0.9, inner={rates}}}", "training.steps=12"
    plain = train(box, "task", "name='allreduce_sgd'", 0, *settings)
    found = train(box, "task", f"name='allreduce_sgd', {TOP_K}", 0, *settings)
    assert 0 < (found / plain).max() < 1.01


@pytest.mark.parametrize(
    "protocol, node",
    [
        ("name='sync_sgd', compressor='top_k'", SERVER),
        ("name='allreduce_sgd', compressor='quantize4'", 0),
        ("name='slowmo', local_steps=7, collective='ring', compressor='top_k'", 0),
        ("name='scaffold', local_steps=7", SERVER),
    ],
)
def test_a_snapshot_keeps_the_rates(box, protocol, node):
    schedule = "lr_schedule={kind='cosine', warmup=30, warmup_start=0.1}"
    settings = "training.duration=1s", "evaluation.every=100ms", "link.latency=3ms", schedule
    train(box, "built_in", protocol, node, *settings)
    box.command("fork", "out/run.caps", "--at=550ms", "--out=fork", "--force")
    assert_close(box.weights("fork", node), box.weights(node=node), atol=0, rtol=0)
