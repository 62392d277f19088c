"""Models in parts, nodes without data and repeated passes, compared with plain PyTorch loops.

The loops take their batches and dropout seeds from the run, and nothing else.
"""

import copy
import csv
import heapq
import json
import pickle
import runpy
import shutil
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest import mock
from urllib.request import Request, urlopen

import pytest
import torch
from pytest import approx
from safetensors.torch import load_file
from torch.nn.functional import cross_entropy
from torch.testing import assert_close

import caps_runtime as caps

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/parts"
STAGES, STEPS, MICRO_BATCHES, STEP_SECONDS = 4, 8, 4, 0.01
SGD = "optimizer={name='sgd', lr=0.05, momentum=0.9}"
SHORT = [f"training.steps={STEPS}", "evaluation.every=2steps"]


class Parts:
    """A sandbox with the examples and their variants in the folder "parts"."""

    def __init__(self, sandbox):
        self.sandbox, self.path, self.command = sandbox, sandbox.path, sandbox.command
        shutil.copytree(EXAMPLES, self.path / "parts", dirs_exist_ok=True)
        (self.path / "parts/empty.toml").write_text("nodes.count = 2")

    def train(self, scenario, *settings, task=None, protocol=None, **options):
        names = {"task": task, "protocol": protocol}
        code = [f"{key}.python=parts/variants.py:{name}" for key, name in names.items() if name]
        return self.sandbox.train(f"parts/{scenario}", "seed=1", *code, *settings, **options)

    def change_task(self, *settings, fields, **options):
        assignments = [f'task.options.{name}="{source}"' for name, source in fields.items()]
        return self.train("pipeline", *SHORT, *assignments, *settings, task="changed", **options)

    def passes(self, node):
        """Returns the seed and the batches of each function that `variants.log` has seen."""
        with open(self.path / f"passes{node}", "rb") as file:
            return [pickle.load(file) for _ in iter(lambda: bool(file.peek()), False)]

    def summary(self, out="out"):
        return json.loads((self.path / out / "summary.json").read_text())

    def joined(self, out="out"):
        return load_file(self.path / out / "model.safetensors")

    def scores(self, out="out"):
        return [(row["node"], row["step"], row["test_loss"]) for row in self.sandbox.metrics(out)]


@pytest.fixture
def parts(sandbox):
    return Parts(sandbox)


def example(name):
    """Returns the globals of an example, and seeds PyTorch as a run does before its task."""
    with mock.patch.dict(sys.modules), mock.patch.object(sys, "path", [str(EXAMPLES), *sys.path]):
        sys.modules.pop("stages", None)
        result = SimpleNamespace(**runpy.run_path(str(EXAMPLES / f"{name}.py")))
    torch.manual_seed(1)
    return result


def sgd(model):
    return torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)


def check_result(parts, task):
    """Checks that the run has saved the task's model as its only one, and has scored it."""
    assert [file.name for file in (parts.path / "out").glob("*.safetensors")] == [
        "model.safetensors"
    ]
    assert_close(parts.joined(), dict(task.model.state_dict()), atol=1e-5, rtol=0)
    inputs, labels = task.test.tensors
    summary = parts.summary()
    assert (summary["status"], summary["warnings"]) == ("ok", [])
    assert summary["result"]["models"] == "joined"
    expected = cross_entropy(task.model.eval()(inputs), labels).item()
    assert summary["mean_test_loss"] == approx(expected, abs=1e-5)


def pipeline_loss(model, passes, number):
    """Returns the loss of one micro-batch, from a single forward pass through all stages."""
    x, y = passes[0][number][1][0]
    for stage, own in zip(model, passes):
        torch.manual_seed(own[number][0])
        x = stage(x)
    return cross_entropy(x, y)


# -- the examples ----------------------------------------------------------------------------------


def test_gpipe_equals_gradient_accumulation(parts):
    parts.train("pipeline", *SHORT, SGD, protocol="GPipe")
    task, passes = example("stages").task(), [parts.passes(node) for node in range(STAGES)]
    optimizer, losses = sgd(task.model), []
    for number in range(STEPS * MICRO_BATCHES):
        losses.append(pipeline_loss(task.model, passes, number))
        (losses[-1] / MICRO_BATCHES).backward()
        if (number + 1) % MICRO_BATCHES == 0:
            optimizer.step()
            optimizer.zero_grad()
    check_result(parts, task)
    last_losses = torch.stack(losses[-2 * MICRO_BATCHES :])
    assert parts.summary()["mean_train_loss"] == approx(last_losses.mean().item(), abs=1e-5)
    assert len({seed for own in passes for seed, _ in own}) == STAGES * STEPS * MICRO_BATCHES


@pytest.mark.matrix(5)
@pytest.mark.parametrize(("stages", "micro_batches"), [(3, 5), (2, 1), (5, 8)])
def test_the_idle_share_of_gpipe(parts, stages, micro_batches):
    sizes = f"nodes.count={stages}", f"task.options.stages={stages}"
    parts.train("pipeline", *SHORT, *sizes, f"protocol.micro_batches={micro_batches}")
    idle = 1 - parts.summary()["compute_utilization"]
    assert idle == approx((stages - 1) / (micro_batches + stages - 1), abs=1e-5)


def test_pipedream_equals_a_loop_with_delayed_weights(parts):
    """Stage i computes micro-batch k with the weights from STAGES - 1 - i updates earlier."""
    parts.train("pipeline", *SHORT, SGD, "link={latency='1ms', jitter='1ms'}", protocol="PipeDream")
    task, passes = example("stages").task(), [parts.passes(node) for node in range(STAGES)]
    model, stale = task.model, copy.deepcopy(task.model)
    optimizer, history = sgd(model), []
    for number in range(STEPS):
        history.append(copy.deepcopy(model))
        for i, stage in enumerate(stale):
            old = history[max(0, number - (STAGES - 1 - i))][i]
            for parameter, value in zip(stage.parameters(), old.parameters()):
                parameter.data.copy_(value)
        gradients = torch.autograd.grad(pipeline_loss(stale, passes, number), stale.parameters())
        for parameter, gradient in zip(model.parameters(), gradients):
            parameter.grad = gradient
        optimizer.step()
    for buffer, value in zip(model.buffers(), stale.buffers()):
        buffer.copy_(value)
    check_result(parts, task)


@pytest.mark.parametrize(
    "fault",
    [
        "{kind='restart', node=3, at='1ms', duration='100ms'}",
        pytest.param("{kind='crash', node=1, at='1ms'}", marks=pytest.mark.long),
        pytest.param("{kind='join', node=6, at='100ms'}", marks=pytest.mark.long),
    ],
)
@pytest.mark.long
def test_swarm_routes_around_a_lost_replica(parts, fault):
    """The replica is lost before its first gradient, so the updates are those of one model."""
    parts.train("swarm", *SHORT, SGD, f"fault=[{fault}]", task="swarm_task", protocol="Swarm")
    model = example("swarm").task(dropout=0).model
    optimizer = sgd(model)
    for number, (_, [(x, y)]) in enumerate(parts.passes(0), 1):
        (cross_entropy(model(x), y) / MICRO_BATCHES).backward()
        if number % MICRO_BATCHES == 0:
            optimizer.step()
            optimizer.zero_grad()
    joined, summary = parts.joined(), parts.summary()
    for name, parameter in model.named_parameters():
        assert_close(joined[name], parameter.data, atol=1e-5, rtol=0)
    assert summary["status"] == "ok"
    assert len(summary["result"]["nodes"]) == (5 if "crash" in fault else 6)
    assert summary["consensus_distance"] < 1e-6  # a node that joins has copied the right part
    parts.command("replay", "out", "--verify", "--trust")


def test_vertical_learning_equals_training_on_all_columns(parts):
    parts.train("vertical", *SHORT, SGD, protocol="Vertical")
    task = example("vertical").task()
    model, optimizer = task.model, sgd(task.model)
    inputs, labels = example("stages").clusters(4096, seed=1).tensors
    for passes in zip(parts.passes(1), parts.passes(2)):
        # Find the rows by the first party's columns.
        rows = (passes[0][1][0][:, None] == task.train(1)).all(2).nonzero()[:, 1]
        total = 0
        for encoder, (seed, _), columns in zip(model.encoders, passes, inputs[rows].chunk(2, 1)):
            torch.manual_seed(seed)
            total = total + encoder(columns)
        optimizer.zero_grad()
        cross_entropy(model.head(total), labels[rows]).backward()
        optimizer.step()
    check_result(parts, task)


@pytest.mark.long
def test_actors_equal_a_loop_over_an_event_queue(parts):
    updates, slowdowns, latency = 20, (1, 1.37, 3.1), 0.002
    settings = f"training.rounds={updates}", "evaluation.every=1", SGD
    parts.train("actors", *settings, protocol="ActorLearner")
    actors = example("actors")
    policy, queue, lags, free = actors.task().model, [], [], 0
    seeds, optimizer = [iter(parts.passes(actor)) for actor in range(3)], sgd(policy)

    def launch(actor, version):
        torch.manual_seed(next(seeds[actor], [0])[0])
        episodes = actors.play(policy)
        playing = STEP_SECONDS * 0.1 * len(episodes["action"]) * slowdowns[actor]
        heapq.heappush(queue, (free + 2 * latency + playing, actor, version, episodes))

    for actor in range(3):
        launch(actor, 0)
    for step in range(updates):
        arrival, actor, version, episodes = heapq.heappop(queue)
        free = max(free, arrival) + 0.7 * STEP_SECONDS
        optimizer.zero_grad()
        (loss := actors.policy_loss(policy, episodes)).backward()
        optimizer.step()
        lags.append(step - version)
        launch(actor, step + 1)
    assert_close(parts.sandbox.weights(node=3), dict(policy.state_dict()), atol=1e-5, rtol=0)
    summary = parts.summary()
    assert (summary["status"], summary["warnings"]) == ("ok", [])
    assert summary["virtual_seconds"] == approx(free)
    assert summary["mean_train_loss"] == approx(loss.item(), abs=1e-5)
    with open(parts.path / "out/protocol.csv") as file:
        logged = [
            float(row["value"]) for row in csv.DictReader(file) if "policy_lag" in row.values()
        ]
    assert logged == lags
    assert max(lags) > 3


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    ("scenario", "settings"),
    [
        ("pipeline", [*SHORT, "protocol.python=parts/pipeline.py:PipeDream"]),
        ("swarm", [*SHORT, "fault=[{kind='restart', node=3, at='45ms', duration='50ms'}]"]),
        ("vertical", SHORT),
        ("actors", ["training.rounds=10", "evaluation.every=2"]),
    ],
)
def test_threads_forks_and_replays_give_the_same_result(parts, scenario, settings):
    def files(out):
        found = sorted((parts.path / out).rglob("*.safetensors"))
        return {str(file.relative_to(parts.path / out)): load_file(file) for file in found}

    every = "checkpoint.every=2" if scenario == "actors" else "checkpoint.every=2steps"
    parts.train(scenario, *settings, every)
    parts.train(scenario, *settings, every, out="threads", threads=2)
    parts.command("replay", "out", "--verify", "--trust", "--resume-at=40")
    parts.command("fork", "out", "--at=step 5", "--out=fork", "--trust")
    assert len(files("out")) > 4
    for other in "threads", "fork":
        assert_close(files(other), files("out"), atol=0, rtol=0)
        assert parts.scores(other) == parts.scores()


@pytest.mark.long
def test_processes_give_the_same_model(parts):
    parts.train("pipeline", *SHORT)
    parts.train("pipeline", *SHORT, out="real", flags=["--processes=2"])
    assert_close(parts.joined("real"), parts.joined(), atol=0, rtol=0)
    assert parts.summary("real")["mean_test_loss"] == parts.summary()["mean_test_loss"]
    parts.command("replay", "real", "--verify", "--trust")


# -- the joined model ------------------------------------------------------------------------------


@pytest.mark.long
def test_stopping_checkpoints_and_evaluate_use_the_joined_model(parts):
    stopping = "stopping={metric='test_acc', target=0.6}"
    parts.train("pipeline", "evaluation.every=2steps", stopping, "checkpoint.best=true")
    summary, run = parts.summary(), caps.load(parts.path / "out")
    accuracies = run.metrics.groupby("step")["test_acc"].max()
    assert accuracies.iloc[-2] < 0.6 <= accuracies.iloc[-1] == summary["mean_test_acc"]
    assert_close(run.state_dict(), parts.joined("out/checkpoints/best"), atol=0, rtol=0)
    evaluated = json.loads(parts.command("evaluate", "out/model.safetensors", "--json", "--trust"))
    assert evaluated["files"][0]["loss"] == approx(summary["mean_test_loss"])
    with pytest.raises(FileNotFoundError, match="only the joined model"):
        run.state_dict(0)


@pytest.mark.long
def test_a_curve_has_the_joined_model_once_all_its_parts_exist(parts):
    parts.train("pipeline", *SHORT, "link.latency=3ms")
    run = caps.load(parts.path / "out")
    cuts = run.metrics.groupby("step")
    first, last = cuts["virtual_time"].min(), cuts["virtual_time"].max()
    assert (first < last).all()
    line = run.plot("test_loss", x="time", label="joined").lines[0]
    assert list(line.get_ydata()) == approx(list(cuts["test_loss"].max()))
    assert line.get_xdata() / line.get_xdata()[0] == approx(last.to_numpy() / last.iloc[0])


@pytest.mark.long
def test_the_viewer_compares_a_nodes_own_stage_with_the_joined_model(parts):
    parts.train("pipeline", *SHORT)
    run, initial = caps.load(parts.path / "out", trust=True), example("stages").task().model
    with run.viewer() as viewer:
        address, token = viewer.url.split("/?token=")
        body = json.dumps({"node": 1, "event": 10**6, "of": "mean"}).encode()
        headers = {"Authorization": f"Bearer {token}"}
        with urlopen(Request(f"{address}/api/1/layers", body, headers)) as reply:
            found = {layer["name"]: layer["distance"] for layer in json.load(reply)["layers"]}
    assert found == {name: 0 for name, _ in initial.named_parameters() if name.startswith("1.")}


@pytest.mark.long
def test_an_extended_run_equals_a_longer_one(parts):
    parts.train("vertical", *SHORT, out="long")
    parts.train("vertical", *SHORT, "training.steps=4")
    parts.command("resume", "out", f"--set=training.steps={STEPS}", "--trust")
    assert_close(parts.joined(), parts.joined("long"), atol=0, rtol=0)
    assert parts.scores() == parts.scores("long")


def test_a_sole_owner_restarts_from_its_file(parts):
    fault = "fault=[{kind='restart', node=1, at='45ms', duration='20ms'}]"
    settings = "training.steps=10", "membership.state_from=file", "checkpoint.every=2steps"
    parts.train("empty", *settings, fault, task="halves", protocol="Fill")
    assert parts.joined()["layers.1.bias"] == 3


def test_replicas_are_averaged_and_an_unnamed_buffer_keeps_all_changes(parts):
    parts.train("empty", "nodes.count=3", "training.steps=3", task="halves", protocol="Fill")
    assert {name: tensor.flatten().tolist() for name, tensor in parts.joined().items()} == {
        **{f"layers.{layer}.{name}": [3] for layer in range(2) for name in ("weight", "bias")},
        "calls": [3, 6],
    }
    assert parts.summary()["consensus_distance"] == approx(2 * 8**0.5 / 3)


def test_a_cut_by_time_joins_the_parts_of_one_step(parts):
    """A step takes 17.5 ms, and the last stage completes it 5 ms before the first."""
    timed = "training={duration='68ms', batch_size=32}", "evaluation.every=17ms"
    parts.train("pipeline", *timed, out="timed")
    parts.train("pipeline", "training.steps=3", "evaluation.every=1steps")
    assert [int(step) for _, step, _ in parts.scores("timed")[-STAGES:]] == [3, 3, 4, 4]
    assert_close(parts.joined("timed"), parts.joined(), atol=0, rtol=0)
    assert [loss for *_, loss in parts.scores("timed")[-3 * STAGES :]] == [
        loss for *_, loss in parts.scores()
    ]
    assert parts.summary("timed")["warnings"] == []
    parts.command("fork", "timed", "--at=66ms", "--out=fork", "--trust")
    assert_close(parts.joined("fork"), parts.joined(), atol=0, rtol=0)


@pytest.mark.parametrize(
    ("scenario", "duration"),
    [
        ("vertical", "100s"),
        pytest.param("vertical", "30ms", marks=pytest.mark.long),
        pytest.param("pipeline", "2s", marks=pytest.mark.long),
    ],
)
def test_the_others_wait_for_a_paused_node(parts, scenario, duration):
    parts.train(scenario, *SHORT, out="plain")
    parts.train(
        scenario, *SHORT, f"fault=[{{kind='pause', node=1, at='20ms', duration='{duration}'}}]"
    )
    assert_close(parts.joined(), parts.joined("plain"), atol=0, rtol=0)
    assert parts.scores() == parts.scores("plain")
    assert (parts.summary()["status"], parts.summary()["warnings"]) == ("ok", [])
    assert parts.summary()["virtual_seconds"] > parts.summary("plain")["virtual_seconds"]


def test_the_others_wait_through_overlapping_pauses(parts):
    pauses = [
        "{kind='pause', node=0, at='15ms', duration='90s'}",
        "{kind='pause', node=2, at='50s', duration='100s'}",
    ]
    parts.train("vertical", *SHORT, out="plain")
    parts.train("vertical", *SHORT, f"fault=[{', '.join(pauses)}]")
    assert_close(parts.joined(), parts.joined("plain"), atol=0, rtol=0)


def test_an_aligned_node_cannot_restart(parts):
    fault = "fault=[{kind='restart', node=1, at='20ms', duration='1s'}]"
    assert "would draw other rows" in parts.train("vertical", fault, code=2)


@pytest.mark.parametrize(
    ("declared", "warning"),
    [
        ("None", "declare the owners with Task.parts"),
        ("lambda node: f'{3 - node}'", "is untrained in the joined model"),
    ],
)
@pytest.mark.matrix(2)
def test_missing_or_wrong_parts_degrade_the_run(parts, declared, warning):
    assert warning in parts.change_task(fields={"parts": declared})
    assert parts.summary()["status"] == "degraded"


@pytest.mark.matrix(2)
@pytest.mark.parametrize("kind", ["'crash'", "'leave'", "'restart', duration='5ms'", "'join'"])
def test_a_part_without_a_live_owner_is_an_error(parts, kind):
    fault = f"fault=[{{node=2, at='50ms', kind={kind}}}]"
    output = parts.train("pipeline", *SHORT, fault, code=2 if "join" in kind else 5)
    assert "the part '2' of the model has no live owner" in output


@pytest.mark.matrix(3)
@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"parts": "lambda node: f'stage{node}'"}, "'stage0' matches no tensor"),
        ({"parts": "lambda node: '[0-2]'"}, "none of the 4 nodes owns '3.weight', '3.bias'"),
        ({"parts": "lambda node: node"}, "Task.parts(0) returned 0"),
        ({"parts": "['0', '1']"}, "Task.parts is list, expected a function"),
        ({"train": "None", "aligned": "True"}, "Task.aligned needs Task.train"),
        ({"train": "Stream()", "aligned": "True"}, "a stream has no rows"),
        ({"train": "lambda node: [0] * (1 + node)", "aligned": "True"}, "from 1 to 4 samples"),
    ],
)
def test_bad_declarations_are_refused(parts, fields, message):
    assert message in parts.change_task(fields=fields, code=2)


# -- data ------------------------------------------------------------------------------------------


def test_an_epoch_is_a_pass_over_the_only_dataset(parts):
    settings = "training={epochs=2, batch_size=1024}", "protocol.readers=1"
    parts.train("empty", "nodes.count=4", *settings, task="changed", protocol="Read")
    read = torch.cat([batches[0][0] for _, batches in parts.passes(0)])
    assert read.unique(dim=0, return_counts=True)[1].tolist() == [2] * 4096
    assert parts.summary()["warnings"] == []


def test_unread_samples_cause_a_warning(parts):
    output = parts.train("empty", "protocol.readers=1", task="masks", protocol="Read")
    assert "node 1 never drew a batch" in output
    assert "node 0 never" not in output


def test_a_node_without_data_cannot_draw_a_batch(parts):
    output = parts.train("empty", "nodes.count=4", task="changed", protocol="Read", code=1)
    assert "has no data, so it cannot draw a batch" in output


@pytest.mark.long
@pytest.mark.parametrize(
    ("train", "settings"),
    [
        ("lambda node: None if node else Stream()", []),
        (
            "lambda node: None if node else stages.clusters(64, 1)",
            ["data.node_sizes=[64, 0, 0, 0]"],
        ),
    ],
)
def test_streams_and_private_data_may_be_on_one_node(parts, train, settings):
    parts.change_task(*settings, fields={"train": train})
    losses = [float(loss) for node, _, loss in parts.scores() if node == "0"]
    assert losses[-1] < losses[0]
    assert parts.summary()["warnings"] == []


@pytest.mark.matrix(2)
@pytest.mark.parametrize("options", ["{}", "{per_node=true}", "{per_node=true, sampled=true}"])
def test_aligned_nodes_draw_the_same_rows(parts, options):
    settings = "training={epochs=2, batch_size=5}", f"task.options={options}"
    parts.train("empty", *settings, task="rows", protocol="Read")
    first, second = (
        (torch.cat([batches[0] for _, batches in parts.passes(node)]) % 100).flatten().tolist()
        for node in range(2)
    )
    assert first == second
    assert sorted(first[:12]) == sorted(first[12:]) == list(range(12))
    assert first[:12] != first[12:]


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    "settings",
    [
        ["task.options={per_node=true, has_generator=true, prefetch=1}"],
        ["task.options.per_node=true"],
        [],
        ["task.options={per_node=true, has_generator=true}", "data.node_sizes=[32, 32]"],
    ],
)
def test_aligned_nodes_share_their_transforms_but_not_their_dropout(parts, settings):
    parts.train(
        "empty", "training={steps=3, batch_size=32}", *settings, task="flipped", protocol="Read"
    )
    passes = parts.passes(0), parts.passes(1)
    first, second = ([tuple(signs.flatten().tolist()) for _, [signs] in own] for own in passes)
    assert first == second
    assert len(set(first)) == 3
    assert set(first[0]) == {-1, 1}
    assert len({seed for own in passes for seed, _ in own}) == 6


# -- functions -------------------------------------------------------------------------------------


@pytest.mark.parametrize("passes", ["0", "01"])
def test_same_batch_repeats_the_masks(parts, passes):
    parts.train("empty", f"protocol.passes='{passes}'", task="masks", protocol="Masks")


@pytest.mark.parametrize("passes", ["00", "10"])
def test_an_ambiguous_same_batch_is_an_error(parts, passes):
    output = parts.train(
        "empty", f"protocol.passes='{passes}'", task="masks", protocol="Masks", code=1
    )
    assert "same_batch is ambiguous" in output


def test_a_repeated_pass_keeps_only_the_changes_after_its_backward_pass(parts):
    settings = "nodes.count=1", "training.steps=4", "optimizer.lr=0.01"
    parts.train("empty", *settings, task="balanced", protocol="Balance")
    model = example(parts.path / "parts/variants").Balanced()
    optimizer = torch.optim.SGD(model.parameters(), lr=0.01)
    for _ in range(4):
        optimizer.zero_grad()
        for _ in range(2):
            model(torch.ones(1)).backward()
        model.balance()
        optimizer.step()
    assert_close(parts.sandbox.weights(), dict(model.state_dict()))


def test_a_node_cannot_repeat_the_pass_of_another(parts):
    output = parts.train("empty", task="masks", protocol="ForeignPass", code=1)
    assert "a node can repeat only its own passes" in output


def test_a_server_trains_a_head_beside_personal_bodies(parts):
    settings = "model.tensors={'body.*'='personal'}", "training={rounds=3, batch_size=0}"
    step_time, plain = "compute.step_time=50ms", "optimizer.lr=0.1"
    parts.train("empty", *settings, step_time, plain, task="body_and_head", protocol="ServerHead")
    clusters = example("stages").clusters
    body = torch.nn.Linear(16, 8)
    head = torch.nn.Sequential(torch.nn.BatchNorm1d(8), torch.nn.Linear(8, 4))
    bodies, test, expected = [body, copy.deepcopy(body)], clusters(64, 9).tensors, []
    inputs, labels = zip(*(clusters(16, node).tensors for node in range(2)))
    optimizer = torch.optim.SGD(torch.nn.ModuleList([*bodies, head]).parameters(), lr=0.1)
    for _ in range(3):
        optimizer.zero_grad()
        features = [own(x) for own, x in zip(bodies, inputs)]
        loss = cross_entropy(head.train()(torch.cat(features).detach()), torch.cat(labels))
        (loss + sum(own.square().mean() for own in features)).backward()
        optimizer.step()
        expected += [cross_entropy(head.eval()(own(test[0])), test[1]).item() for own in bodies]
    assert [float(loss) for _, _, loss in parts.scores() if loss] == approx(expected, abs=1e-5)
    summary = parts.summary()
    assert summary["mean_train_loss"] == approx(loss.item(), abs=1e-5)
    assert summary["virtual_seconds"] == approx(3 * 2 * 0.05)
    parts.command("replay", "out", "--verify", "--trust", "--resume-at=12")


class NormalizingServer(caps.Protocol):
    group = "clients"

    def start_server(self, node):
        node.clients.gather(node.clients.sample(), self.fit, then=self.collect)

    @caps.on_message
    def fit(self, node):
        node.upload({})

    def collect(self, node):
        node.compute(self.head, {"mean": node.step + 1.0}, batches=0, cost=1, then=self.repeat)

    def head(self, local, values):
        local.model.head(torch.tensor([[-1.0], [1.0]]) + values["mean"])

    def repeat(self, node):
        node.finish_step()
        self.start_server(node)


class NormalizingParameterServer(caps.Protocol):
    group = "servers"

    def start(self, node):
        node.servers.pull(then=self.differentiate)

    def differentiate(self, node):
        node.gradient(then=self.push)

    def push(self, node):
        node.servers.push(node.last_gradient, then=self.differentiate)

    def receive_push(self, node, event):
        node.compute(self.head, {"mean": node.step + 1.0}, batches=0, cost=1, then=self.answer)

    def head(self, local, values):
        local.model.head(torch.tensor([[-1.0], [1.0]]) + values["mean"])

    def answer(self, node):
        node.workers.finish_update(1)
        node.workers.reply(0)


@pytest.mark.parametrize(
    ("protocol", "length"), [(NormalizingServer, "rounds"), (NormalizingParameterServer, "steps")]
)
@pytest.mark.matrix(2)
def test_a_server_keeps_the_statistics_of_its_own_layers(tmp_path, protocol, length):
    """The server normalizes four batches, whose means are 1 to 4."""
    layers = {"body": torch.nn.Linear(1, 1), "head": torch.nn.BatchNorm1d(1, momentum=None)}
    task = caps.Task(
        torch.nn.ModuleDict(layers), [torch.ones(1)] * 4, loss=lambda model, x: model.body(x).mean()
    )
    scenario = {"nodes": {"count": 1}, "training": {length: 4}}
    run = caps.run(scenario, task, protocol=protocol, out=tmp_path / "out", quiet=True)
    state = run.state_dict(node=1)
    assert (state["head.running_mean"], state["head.num_batches_tracked"]) == (2.5, 4)
