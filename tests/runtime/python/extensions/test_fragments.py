"""Parameter servers that gather fragments, and Decoupled DiLoCo against a plain loop."""

import json
import math
import runpy
from pathlib import Path

import pytest
import torch

EXAMPLE = Path(__file__).parents[4] / "scenarios/examples/protocols/decoupled_diloco.py"
DECOUPLED = f"protocol.python={EXAMPLE}:DecoupledDiLoCo"
TASK = runpy.run_path(str(Path(__file__).parents[1] / "tasks/gathering.py"))
#: In seconds. No two steps end at the same time, so the order of all events is defined.
STEP_TIMES = [0.0101, 0.01337, 0.01703, 0.0419]
STEPS, RATE = 30, 0.05
PARTS = [slice(0, 2), slice(2, 4), slice(4, 7)]

SCENARIO = f"""
nodes.count = 4
task.python = "gathering.py:quadratic"
training = {{ steps = {STEPS}, batch_size = 0 }}
optimizer.lr = {RATE}
compute.step_time = "1s"
node = [{", ".join(f"{{ id = {i}, slowdown = {t} }}" for i, t in enumerate(STEP_TIMES))}]
"""


def nesterov(parameters):
    return torch.optim.SGD(parameters, lr=0.7, momentum=0.9, nesterov=True)


def largest(delta):
    return delta * (delta.abs() == delta.abs().max())


def decoupled_diloco(quorum, grace, make_outer=nesterov, compress=lambda delta: delta):
    """Returns the syncer's parameters and the sizes of its merges, on links without latency."""
    learners = range(len(STEP_TIMES))
    shared = [torch.zeros(part.stop - part.start, dtype=torch.float64) for part in PARTS]
    outer = make_outer(shared)
    local = torch.zeros(len(learners), 7, dtype=torch.float64)
    residuals, gradients = torch.zeros_like(local), TASK["A"] * (local - TASK["B"])
    steps_since_merge = torch.zeros(len(learners), len(PARTS), dtype=torch.float64)
    replies, finished, sizes, end_of_grace = {}, set(), [], math.inf

    def merge():
        nonlocal end_of_grace
        index = len(sizes) % len(PARTS)
        total = sum(weight for weight, _ in replies.values())
        norm = sum(weight * delta.norm() for weight, delta in replies.values()) / total
        direction = sum(weight * delta / delta.norm() for weight, delta in replies.values())
        outer.zero_grad()
        shared[index].grad = norm * direction / direction.norm()
        outer.step()
        local[:, PARTS[index]] = shared[index]
        steps_since_merge[:, index] = 0
        sizes.append(len(replies))
        replies.clear()
        end_of_grace = math.inf

    step_ends = [(step * STEP_TIMES[m], m, step) for m in learners for step in range(1, STEPS + 1)]
    for now, m, step in sorted(step_ends):
        if end_of_grace < now:
            merge()
        if len(sizes) == STEPS:
            break
        local[m] -= RATE * gradients[m]
        gradients[m] = TASK["A"][m] * (local[m] - TASK["B"][m])
        steps_since_merge[m] += 1
        if m not in replies:
            index = len(sizes) % len(PARTS)
            part, steps = PARTS[index], steps_since_merge[m, index].item()
            delta = shared[index] - local[m, part] + residuals[m, part]
            residuals[m, part] = delta - compress(delta)
            samples = steps * (m + 1)
            replies[m] = samples * samples / steps, compress(delta)
            if len(replies) == quorum:
                end_of_grace = now + grace
        if step == STEPS:
            finished.add(m)
        if replies.keys() | finished == set(learners) or end_of_grace == now:
            merge()
    return torch.cat(shared), sizes


def summary_of(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


@pytest.mark.parametrize(
    ("quorum", "grace", "settings", "variant"),
    [
        (2, 0.0043, [], {}),
        (
            1,
            0.0071,
            ["protocol.compressor=top_k", "protocol.ratio=0.3"],
            {"compress": largest},
        ),
        (3, 0, ["task.python=gathering.py:quadratic_with_adam"], {"make_outer": TASK["adam"]}),
        (
            1,
            0.0029,
            ["protocol.outer=adam", "protocol.outer_lr=0.1", "protocol.outer_weight_decay=0.01"],
            {"make_outer": TASK["adam"]},
        ),
    ],
    ids=["nesterov", "top_k", "the task's adam", "adam"],
)
def test_decoupled_diloco_equals_a_plain_loop(sandbox, quorum, grace, settings, variant):
    (sandbox.path / "learners.toml").write_text(SCENARIO)
    options = "protocol.fragment_count=3", f"protocol.quorum={quorum}", f"protocol.grace={grace}"
    sandbox.train("learners", DECOUPLED, *options, *settings)
    expected, sizes = decoupled_diloco(quorum, grace, **variant)
    assert len(set(sizes)) > 1
    weights = sandbox.weights(node=4)
    actual = torch.cat([weights[name] for name in TASK["SIZES"]])
    torch.testing.assert_close(actual, expected, rtol=0, atol=1e-10)


@pytest.mark.parametrize(
    ("protocol", "settings"),
    [
        ("Averager", []),
        ("Averager", ["link.message_loss=0.4", "communication.timeout=100ms"]),
        ("Averager", ["protocol.last_step=3"]),
        ("AveragerWithPushHandler", []),
    ],
    ids=str,
)
def test_a_finished_worker_is_not_silent(sandbox, protocol, settings):
    slow = "node=[{id=1, slowdown=2}]"
    sandbox.train("protocols", f"protocol.python=gathering.py:{protocol}", slow, *settings)
    summary = summary_of(sandbox)
    assert summary["warnings"] == []
    if "link.message_loss=0.4" not in settings:  # the run ends with the slow worker's 12 steps
        assert summary["virtual_seconds"] == pytest.approx(0.24, abs=0.03)


def test_replies_carry_buffers_and_training_metrics(sandbox):
    common = "nodes.count=1", "model.batch_norm=true", "training={steps=8, batch_size=10}"
    # Without an outer step, the syncer merges the only learner's model after each step.
    plain = "protocol.fragment_count=1", "protocol.outer_lr=1", "protocol.outer_momentum=0"
    sandbox.train("protocols", *common, DECOUPLED, *plain, "protocol.outer_nesterov=false")
    sandbox.train("protocols", *common, "protocol.name=sync_sgd", out="pushed")
    torch.testing.assert_close(sandbox.weights(node=1), sandbox.weights("pushed", 1))
    gathered, pushed = (sandbox.metrics(out)[-1] for out in ("out", "pushed"))
    assert float(gathered["train_loss"]) == pytest.approx(float(pushed["train_loss"]))


def test_a_restarted_syncer_continues_from_a_learner(sandbox):
    (sandbox.path / "learners.toml").write_text(SCENARIO)
    restart = "fault=[{kind='restart', node=4, at='230ms', duration='20ms'}]"
    # With this outer rate, the syncer keeps the parameters that it has recovered.
    still = "protocol.outer_lr=1e-12", "protocol.fragment_count=3", "protocol.grace=0"
    sandbox.train("learners", DECOUPLED, *still, "protocol.quorum=4", restart)
    assert "server 4 recovered version 24" in (sandbox.path / "out/log.txt").read_text()
    assert all(value.min() > 0.01 for value in sandbox.weights(node=4).values())


def test_a_step_without_a_fragment_covers_all_fragments(sandbox):
    code = 'protocol.code="self.compare_steps(node)"'
    sandbox.train("protocols", "protocol.python=gathering.py:Halves", code)
    assert "compared" in (sandbox.path / "out/protocol.csv").read_text()


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    ("setting", "code", "text"),
    [
        ("servers=2", 2, "fragments need a single server"),
        ("fragment_count=5", 2, "cannot split 4 parameter tensors into 5 fragments"),
        ("code='node.servers.push(node.weights, then=self.compute)'", 1, "'receive_push'"),
        ("code='node.gather([4], self.give, then=self.merge, grace=1)'", 1, "also pass quorum"),
        (
            "code='node.state[\"outer\"].step(node.weights, node.weights, fragment=2)'",
            1,
            "there is no fragment 2; the indices are 0 to 1",
        ),
        (
            "code='node.state[\"outer\"].step(node.weights, node.weights, fragment=1)'",
            1,
            "the argument 'weights'",
        ),
    ],
)
def test_a_misuse_of_fragments_is_named(sandbox, setting, code, text):
    settings = "protocol.python=gathering.py:Halves", f"protocol.{setting}"
    assert text in sandbox.train("protocols", *settings, code=code)
