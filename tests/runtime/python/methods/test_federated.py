"""Federated protocols: update rules, rounds, faults, snapshots and idle clients."""

import copy
import json
import os
from collections import OrderedDict
from pathlib import Path

import pytest
import torch
from safetensors.torch import save_file
from torch import nn
from torch.nn.utils import parameters_to_vector

import caps_runtime as caps
from conftest import matrix_cases
from faults.test_recovery import query, results, running, summary, wait_for_snapshots

# Written by tests/peer/flower_rounds.py, whose FedAdam lacks Flower's learning rate factor.
FLOWER = json.loads((Path(__file__).parents[3] / "peer" / "flower_rounds.json").read_text())
START = {
    name: torch.tensor(values, dtype=torch.float64) for name, values in FLOWER["start"].items()
}
SHARDS = [
    (torch.tensor(shard["x"], dtype=torch.float64), torch.tensor(shard["y"]))
    for shard in FLOWER["shards"]
]
PROTOCOLS = ["fedavg", "fedprox", "scaffold", "fedbuff", "hierarchical_fedavg"]

EXACT = """
model = { name = "mlp", hidden = [4], dtype = "float64", init_from = "start.safetensors" }
training = { rounds = 3, batch_size = 0 }
optimizer = { lr = 0.1, momentum = 0.9, weight_decay = 0.01 }
[data]
name = "csv"
path = "test.csv"
node_path = "train-{node}.csv"
mean = [0]
std = [1]
"""
TINY = """
nodes.count = 6
data = { name = "synthetic", train = 240, test = 50, height = 3, width = 3 }
partition = { kind = "quantity_skew", alpha = 3, min_samples = 4 }
model = { name = "mlp", hidden = [5], batch_norm = true }
training = { rounds = 12, batch_size = 10 }
optimizer = { lr = 0.05, momentum = 0.5 }
protocol.name = "fedavg"
"""
SITES = "protocol.name=hierarchical_fedavg"
JITTER = ["link.latency=4ms", "link.jitter=3ms", "compute.step_time_std=3ms"]
FAULTS = """fault=[
  {kind="join", node=4, at="130ms"},
  {kind="restart", node=1, at="50ms", duration="170ms"},
  {kind="pause", node=6, at="240ms", duration="60ms"},
  {kind="partition", link=[0, 6], at="340ms", duration="40ms"},
  {kind="leave", node=3, at="430ms"}]"""


@pytest.fixture
def tiny(sandbox):
    (sandbox.path / "s.toml").write_text(TINY)
    return sandbox


def write_problem(sandbox, shards):
    def write(name, features, labels):
        rows = [
            ",".join(map(repr, [*row, label]))
            for row, label in zip(features.tolist(), labels.tolist())
        ]
        (sandbox.path / name).write_text("\n".join(["a,b,c,y", *rows, ""]))

    for node, shard in enumerate(shards):
        write(f"train-{node}.csv", *shard)
    write("test.csv", *SHARDS[0])
    save_file(START, sandbox.path / "start.safetensors")
    (sandbox.path / "s.toml").write_text(f"nodes.count = {len(shards)}\n{EXACT}")


def flat(state):
    return torch.cat(
        [torch.as_tensor(state[name], dtype=torch.float64).flatten() for name in START]
    )


def assert_close(sandbox, server, expected):
    """Checks the weights of node `server`, and that training has moved them enough to tell."""
    assert (expected - flat(START)).norm() > 0.05
    torch.testing.assert_close(flat(sandbox.weights(node=server)), expected, rtol=0, atol=1e-12)


def server_metric(sandbox, name):
    return summary(sandbox)["protocol_metrics"][str(summary(sandbox)["nodes"][-1]["node"])][name]


def clients_by_round(sandbox, server):
    result = {}
    for row in sandbox.metrics():
        if int(row["node"]) != server:
            result.setdefault(int(row["round"]), []).append(int(row["node"]))
    return result


# -- update rules ------------------------------------------------------------------------------

STRATEGIES = {
    "fedavg": "name='fedavg'",
    "fedavgm": "name='fedavg', outer_lr=0.7, outer_momentum=0.9",
    "fedadam": "name='fedavg', outer='adam', outer_lr=0.1, outer_beta2=0.99, outer_eps=1e-3, "
    "outer_bias_correction=false",
    "fedprox": "name='fedprox', mu=0.5",
    "scaffold": "name='scaffold'",
}
LOSSY = [*JITTER, "link.message_loss=0.2", "link.duplicate=0.3", "communication.max_missed=30"]


@pytest.mark.parametrize("links", [[], LOSSY], ids=["ideal", "lossy"])
@pytest.mark.parametrize("name", STRATEGIES)
@pytest.mark.matrix(3)
def test_rounds_match_flower(sandbox, name, links):
    write_problem(sandbox, SHARDS)
    sandbox.train("s", f"protocol={{{STRATEGIES[name]}, local_epochs=4}}", *links)
    assert_close(sandbox, 3, flat(FLOWER["results"][name]))
    assert (summary(sandbox)["messages_sent"] > 3 * 3 * 2) == bool(links)


@pytest.mark.parametrize("name", ["fedavg", "scaffold", "hierarchical_fedavg"])
@pytest.mark.matrix(3)
def test_message_loss_does_not_change_the_weights(tiny, name):
    protocol = f"protocol={{name='{name}', clients_per_round=2}}"
    tiny.train("s", protocol, out="lossless")
    tiny.train("s", protocol, *LOSSY, "communication.timeout=adaptive")
    assert results(tiny, "out")[0] == results(tiny, "lossless")[0]


CONSTANT_GRADIENT = """
import torch
import caps_runtime as caps


def make_task():
    model = torch.nn.Linear(1, 1, bias=False).double()
    torch.nn.init.zeros_(model.weight)
    data = torch.utils.data.TensorDataset(torch.ones(1, 1).double())
    return caps.Task(model, lambda node: data, loss=lambda model, batch: model(batch[0]).mean())
"""
# The weight after each round of flwr 1.42.0's unmodified FedAdam on that task.
FLOWER_FEDADAM = [-0.07351087013895721, -0.15856110876107957, -0.2488031629095835]


@pytest.mark.long
def test_fedadam_differs_from_flower_by_the_documented_factor(sandbox):
    (sandbox.path / "constant.py").write_text(CONSTANT_GRADIENT)
    (sandbox.path / "s.toml").write_text(
        "task.python = 'constant.py:make_task'\nnodes.count = 2\noptimizer.lr = 1\n"
        f"protocol = {{{STRATEGIES['fedadam']}}}"
    )

    def weight(rounds, *settings):
        sandbox.train("s", f"training.rounds={rounds}", *settings, flags=["--force"])
        return sandbox.weights(node=2)["weight"].item()

    ours, flower = [0, *map(weight, [1, 2, 3])], [0, *FLOWER_FEDADAM]
    for number in [1, 2, 3]:
        factor = (1 - 0.99 ** (number + 1)) ** 0.5 / (1 - 0.9 ** (number + 1))
        step = ours[number] - ours[number - 1]
        assert factor * step == pytest.approx(flower[number] - flower[number - 1], abs=1e-12)
    assert ours[3] == pytest.approx(-0.3891, abs=5e-5)
    assert weight(3, "protocol.outer_bias_correction=true") == pytest.approx(-0.2997, abs=5e-5)


def test_processes_match_flower(sandbox):
    write_problem(sandbox, SHARDS)
    flags = ["--clock=real", "--processes=2"]
    sandbox.train("s", "protocol={name='scaffold', local_epochs=4}", flags=flags)
    assert_close(sandbox, 3, flat(FLOWER["results"]["scaffold"]))


def model_with(weights):
    model = nn.Sequential(OrderedDict(fc1=nn.Linear(3, 4), relu=nn.ReLU(), fc2=nn.Linear(4, 3)))
    nn.utils.vector_to_parameters(weights, model.double().parameters())
    return model


def gradient(weights, shard):
    model = model_with(weights)
    loss = nn.functional.cross_entropy(model(shard[0]), shard[1])
    return parameters_to_vector(torch.autograd.grad(loss, list(model.parameters())))


def local_sgd(weights, shard, steps, lr, correction=0):
    for _ in range(steps):
        weights = weights - lr * (gradient(weights, shard) + correction)
    return weights


def repeated_samples(sizes):
    """Shards of one repeated sample, whose mini-batches do not depend on the shuffle."""
    features, labels = SHARDS[0]
    return [(features[[i] * size], labels[[i] * size]) for i, size in enumerate(sizes)]


def scaffold_of_the_paper(shards, steps, clients_of_round, lr_of_round):
    """Karimireddy et al. 2020, algorithm 1 with option II and eta_g = 0.8."""
    x = flat(START)
    c, own = torch.zeros_like(x), [torch.zeros_like(x) for _ in shards]
    for number, sampled in sorted(clients_of_round.items()):
        lr, dy, dc = lr_of_round(number), [], []
        for i in sampled:
            y = local_sgd(x, shards[i], steps[i], lr, c - own[i])
            new = own[i] - c + (x - y) / (steps[i] * lr)
            dy.append(y - x)
            dc.append(new - own[i])
            own[i] = new
        x = x + 0.8 * sum(dy) / len(sampled)
        c = c + sum(dc) / len(shards)
    return x


SCAFFOLD = [
    "protocol={name='scaffold', weighting='uniform', outer_lr=0.8}",
    "optimizer={momentum=0, weight_decay=0}",
    "training={rounds=8, batch_size=2}",
]


def test_scaffold_with_sampling_unequal_steps_and_a_schedule(sandbox):
    shards = repeated_samples([1, 4, 5, 8])
    write_problem(sandbox, shards)
    sampling = ["protocol.clients_per_round=2", "protocol.local_epochs=2"]
    sandbox.train("s", *SCAFFOLD, *sampling, "lr_schedule={kind='step', step_size=3, gamma=0.5}")
    sampled = clients_by_round(sandbox, 4)
    assert [len(set(sampled[number])) for number in range(1, 9)] == [2] * 8
    expected = scaffold_of_the_paper(
        shards, [2, 4, 6, 8], sampled, lambda number: 0.1 / 2 ** ((number - 1) // 3)
    )
    assert_close(sandbox, 4, expected)


def test_a_late_client_rolls_back_its_state(sandbox):
    """Client 2 finishes every round, but its first upload misses the deadline."""
    shards = repeated_samples([2, 2, 4])
    write_problem(sandbox, shards)
    (sandbox.path / "latencies").write_text("0.2\n" + "0\n" * 20)
    slow = "edge=[{from=2, to=3, bidirectional=false, trace='latencies'}]"
    # The delay of the first upload is over when round 2 begins.
    sandbox.train("s", *SCAFFOLD, "protocol.deadline=210ms", slow)
    assert server_metric(sandbox, "late_clients") == 1
    sampled = {number: [0, 1] if number == 1 else [0, 1, 2] for number in range(1, 9)}
    assert_close(sandbox, 3, scaffold_of_the_paper(shards, [1, 1, 2], sampled, lambda _: 0.1))


def test_fedbuff_follows_its_paper(sandbox):
    """Nguyen et al. 2022, algorithm 1, with clients whose uploads never coincide."""
    write_problem(sandbox, SHARDS)
    times = [11, 17, 47]
    speeds = ", ".join(
        f"{{id={client}, step_time='{time}ms'}}" for client, time in enumerate(times)
    )
    sandbox.train(
        "s",
        "protocol={name='fedbuff', buffer_size=2, local_steps=3, outer_lr=0.8}",
        "optimizer={momentum=0, weight_decay=0}",
        "training.rounds=7",
        f"node=[{speeds}]",
    )
    arrivals = sorted(
        (upload * time, client) for client, time in enumerate(times) for upload in range(1, 15)
    )[:14]
    versions, based_on, buffer = [flat(START)], [0, 0, 0], []
    for _, client in arrivals:
        start = versions[based_on[client]]
        staleness = len(versions) - 1 - based_on[client]
        buffer.append((start - local_sgd(start, SHARDS[client], 3, 0.1)) / (1 + staleness) ** 0.5)
        if len(buffer) == 2:
            versions.append(versions[-1] - 0.8 * sum(buffer) / 2)
            buffer = []
        based_on[client] = len(versions) - 1
    assert_close(sandbox, 3, versions[-1])
    assert server_metric(sandbox, "mean_staleness") > 0.5


def test_batch_norm_statistics_are_averaged(sandbox):
    write_problem(sandbox, SHARDS)
    layers = OrderedDict(
        fc1=nn.Linear(3, 4), bn1=nn.BatchNorm1d(4), relu=nn.ReLU(), fc2=nn.Linear(4, 3)
    )
    model = nn.Sequential(layers).double()
    model.load_state_dict(START, strict=False)
    save_file(model.state_dict(), sandbox.path / "start.safetensors")
    sandbox.train("s", "protocol={name='fedavg', local_epochs=2}", "model.batch_norm=true")
    names = [name for name in model.state_dict() if "num_batches" not in name]
    for _ in range(3):
        mean = dict.fromkeys(names, 0)
        for features, labels in SHARDS:
            own = copy.deepcopy(model)
            optimizer = torch.optim.SGD(own.parameters(), 0.1, momentum=0.9, weight_decay=0.01)
            for _ in range(2):
                optimizer.zero_grad()
                nn.functional.cross_entropy(own(features), labels).backward()
                optimizer.step()
            mean = {name: mean[name] + own.state_dict()[name] * len(labels) / 15 for name in names}
        model.load_state_dict(mean, strict=False)
    got = sandbox.weights(node=3)
    torch.testing.assert_close({name: got[name] for name in names}, mean, rtol=0, atol=1e-10)


# -- sites -------------------------------------------------------------------------------------

PLAIN_SGD = "optimizer={momentum=0, weight_decay=0}"


@pytest.mark.parametrize("flags", [[], ["--clock=real", "--processes=2"]], ids=["one", "processes"])
def test_hierarchical_fedavg_follows_its_paper(sandbox, flags):
    """Liu et al. 2020, algorithm 1, with kappa_1 = 2 and kappa_2 = 3."""
    shards = [*SHARDS, *repeated_samples([2, 7])]
    write_problem(sandbox, shards)
    kappas = "protocol={local_steps=2, site_rounds=3}"
    assert "5 clients, 2 sites, 1 server" in sandbox.train(
        "s", SITES, kappas, PLAIN_SGD, flags=flags
    )

    def mean(models, clients):
        sizes = [len(shards[client][1]) for client in clients]
        return sum(models[client] * size for client, size in zip(clients, sizes)) / sum(sizes)

    models = [flat(START)] * 5
    for step in range(1, 3 * 2 * 3 + 1):
        models = [local_sgd(model, shard, 1, 0.1) for model, shard in zip(models, shards)]
        if step % 2 == 0:
            models = [mean(models, [0, 1, 2])] * 3 + [mean(models, [3, 4])] * 2
        if step % 6 == 0:
            models = [mean(models, range(5))] * 5
    assert_close(sandbox, 5, models[0])


def test_one_site_round_is_fedavg(tiny):
    settings = ["model.dtype=float64", "training.rounds=4", "protocol.outer_momentum=0.5"]
    tiny.train("s", *settings, out="flat")
    tiny.train("s", *settings, SITES, "protocol={sites=4, site_rounds=1}")
    torch.testing.assert_close(tiny.weights(node=6), tiny.weights("flat", 6), rtol=0, atol=1e-12)
    losses = [
        [float(row["train_loss"]) for row in tiny.metrics(out) if row["node"] == "6"]
        for out in ["out", "flat"]
    ]
    assert losses[0] == pytest.approx(losses[1])


@pytest.mark.parametrize("crashed", [[7], [0, 1, 2]], ids=["site", "its clients"])
def test_training_continues_without_a_site(tiny, crashed):
    faults = ", ".join(f"{{node={node}, at='25ms'}}" for node in crashed)
    output = tiny.train("s", SITES, f"fault=[{faults}]", "communication.timeout=50ms")
    assert "round 12/12" in output
    assert "warning" not in output
    assert "server 6 continues without site 7" in (tiny.path / "out/log.txt").read_text()


# -- rounds ------------------------------------------------------------------------------------


def test_outputs_count_rounds(tiny):
    settings = ["protocol.clients_per_round=2", "evaluation.every=5", "checkpoint.every=6"]
    output = tiny.train("s", *settings, "report.html=true")
    assert "6 clients, 1 server" in output
    assert "round 12/12" in output
    rows = tiny.metrics()
    assert [int(row["round"]) for row in rows if row["test_loss"]] == [5, 6, 10, 12]
    assert {
        number: len(clients) for number, clients in clients_by_round(tiny, 6).items()
    } == dict.fromkeys(range(1, 13), 2)
    assert (tiny.path / "out/checkpoints/round-000006/6.safetensors").exists()
    assert summary(tiny)["messages_sent"] == 12 * 2 * 2


@pytest.mark.parametrize("name", ["fedavg", "hierarchical_fedavg"])
def test_check_predicts_steps_and_traffic(tiny, name):
    settings = [f"protocol={{name='{name}', local_epochs=2}}", "model.batch_norm=false"]
    tiny.train("s", *settings)
    plan = json.loads(
        tiny.command("check", "s.toml", "--json", *(f"--set={setting}" for setting in settings))
    )
    assert plan["rounds"] == 12
    assert plan["steps"] * 6 == pytest.approx(summary(tiny)["steps"])
    assert plan["messages_per_round"] * 12 == pytest.approx(summary(tiny)["messages_sent"])


def test_epochs_determine_the_rounds(tiny):
    assert "round 3/3" in tiny.train("s", "training.epochs=5", "protocol.local_epochs=2")


def test_sampling_is_uniform(tiny):
    settings = ["protocol={clients_per_round=2, local_steps=1}", "evaluation.every=600"]
    tiny.train("s", "training.rounds=600", *settings, "recording.level=off")
    counts = [node["step"] for node in summary(tiny)["nodes"][:6]]
    assert sum(counts) == 1200
    assert all(abs(count - 200) < 50 for count in counts)  # 4.3 standard deviations


def test_compression_reduces_only_the_uploads(tiny):
    large = ["model.hidden=[200]", "model.batch_norm=false"]
    tiny.train("s", *large, out="full")
    tiny.train("s", *large, "protocol.compressor=half")
    full, half = summary(tiny, "full")["nodes"], summary(tiny)["nodes"]
    assert half[0]["bytes_sent"] / full[0]["bytes_sent"] == pytest.approx(0.5, abs=0.02)
    assert half[6]["bytes_sent"] == full[6]["bytes_sent"]
    torch.testing.assert_close(tiny.weights(node=6), tiny.weights("full", 6), rtol=0, atol=0.01)


def test_the_debugger_moves_by_server_rounds(tiny):
    tiny.train("s", "protocol.clients_per_round=2")
    moves = ["--command=goto round 3", "--command=step 1 round"]
    assert "node 6 is at step 4" in tiny.command("replay", "out/run.caps", *moves)


def test_python_task(sandbox):
    settings = ["protocol={name='scaffold', clients_per_round=2}", "training.rounds=4"]
    assert "round 4/4" in sandbox.train("ring", *settings)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["training.steps=5"], "use training.rounds"),
        (["evaluation.every=5steps"], "give the interval in rounds"),
        (["protocol.name=dsgd", "training.rounds=3"], "training.rounds: is not used by dsgd"),
        (["training={rounds=2, epochs=3}"], "protocol.local_epochs"),
        (["protocol.clients_per_round=7"], "there are only 6 clients"),
        (["protocol={local_steps=2, local_epochs=2}"], "conflicts with local_steps"),
        (["protocol={compressor='top_k', ef21=true}"], "remove ef21"),
        (["protocol={name='scaffold', compressor='half'}"], "compressor"),
        (["protocol={name='fedbuff', deadline='1s'}"], "deadline"),
        (["protocol.name=scaffold", "optimizer.lr=0"], "divides by the learning rate"),
        ([SITES, "protocol.sites=7"], "protocol.sites: is 7, but there are only 6 clients"),
        ([SITES, "protocol.clients_per_round=4"], "there are only 3 clients in a site"),
        ([SITES, "fault=[{node=7, kind='byzantine'}]"], "node 7 is a site aggregator"),
        (["communication.timeout=0s"], "set a duration above 0"),
        (
            [
                "nodes.count=30001",
                "data.train=30001",
                "partition.kind=iid",
                "membership.elastic=true",
            ],
            "at most 30000 nodes",
        ),
    ],
)
@pytest.mark.matrix(4)
def test_invalid_settings(tiny, settings, message):
    assert message in tiny.train("s", *settings, code=2)


def test_an_invalid_compressor_option_has_a_location(tiny):
    setting = "protocol={compressor='quantize4', block=11}"
    assert f"--set {setting}: quantize4: block is 11" in tiny.train("s", setting, code=2)


# -- plugins -----------------------------------------------------------------------------------


def train_plugin(sandbox, options, code=0):
    flags = [f"--plugin={os.environ['CAPS_TEST_FEDERATED']}"]
    protocol = f"protocol={{name='model_averaging', {options}}}"
    return sandbox.train("s", protocol, flags=flags, code=code)


def test_a_plugin_matches_flower(sandbox):
    write_problem(sandbox, SHARDS)
    train_plugin(sandbox, "local_epochs=4")
    assert_close(sandbox, 3, flat(FLOWER["results"]["fedavg"]))


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ("mistake='per_neighbor'", "state 'rounds': per_neighbor"),
        ("mistake='no_weights'", "in broadcast: the message has no field 'weights'"),
        ("mistake='in_place'", "in local_step: message field 'weights' was modified in place"),
        ("mistake='no_optimizer'", "did not call optimizer_step in local_step"),
        ("mistake='upload_shape'", "in upload: message field 'model' is float32 ["),
        ("mistake='header'", "in upload: message field '@steps' must not start with '@'"),
        ("mistake='unknown_field'", "in aggregate: the message has no field 'delta'"),
        ("outer_lr=0.5", "did not call optimizer_step in aggregate"),
    ],
)
@pytest.mark.matrix(3)
def test_errors_name_the_protocol_and_the_field(tiny, options, text):
    output = train_plugin(tiny, options, code=2 if "per_neighbor" in options else 1)
    assert "model_averaging" in output.splitlines()[-1]
    assert text in output


def train_worst_client(sandbox, *settings):
    flags = [f"--plugin={os.environ['CAPS_TEST_FEDERATED']}"]
    return sandbox.train(
        "s", "protocol={name='worst_client', local_steps=2}", *settings, flags=flags
    )


def test_roles_select_clients_and_report_personal_models(sandbox):
    write_problem(sandbox, SHARDS)
    train_worst_client(sandbox, PLAIN_SGD, "training.rounds=6", "checkpoint.every=2")

    def loss(weights, shard):
        return nn.functional.cross_entropy(model_with(weights)(shard[0]), shard[1]).item()

    weights, personal, history = flat(START), {}, []
    for _ in range(6):
        worst = max(range(3), key=lambda node: loss(weights, SHARDS[node]))
        weights = personal[worst] = local_sgd(weights, SHARDS[worst], 2, 0.1)
        history.append((worst, weights))
    assert len(personal) > 1
    assert_close(sandbox, 3, weights)
    rows = {
        (int(row["node"]), int(row["round"])): row
        for row in sandbox.metrics()
        if row["step"] != "0"
    }
    for client, own in personal.items():
        assert_close(sandbox, client, own)
        assert float(rows[client, 6]["test_loss"]) == pytest.approx(loss(own, SHARDS[0]))
    for number, (client, own) in enumerate(history[:-1], 1):
        assert [node for node in range(3) if (node, number) in rows] == [client]
        assert float(rows[client, number]["test_loss"]) == pytest.approx(loss(own, SHARDS[0]))
    client, own = history[3]
    torch.testing.assert_close(flat(sandbox.weights("out/checkpoints/round-000004", client)), own)
    mean = sum(loss(own, SHARDS[0]) for own in personal.values()) / len(personal)
    assert summary(sandbox)["mean_test_loss"] == pytest.approx(mean)
    assert summary(sandbox)["mean_model_test_loss"] == pytest.approx(loss(weights, SHARDS[0]))
    run = caps.load(sandbox.path / "out")
    with pytest.raises(caps.RunError, match="personal models; choose one"):
        run.state_dict()
    torch.testing.assert_close(flat(run.state_dict(client)), personal[client])


def test_personal_models_keep_their_buffers_in_snapshots(tiny):
    train_worst_client(tiny, "recording.snapshot_every=3")
    weights, _ = results(tiny, "out")
    assert len(weights) > 2
    assert all(tiny.weights(node=Path(file).stem)["bn1.running_mean"].any() for file in weights)
    sql = "SELECT max(sequence) FROM snapshot WHERE kind = 'run'"
    (position,) = query(tiny.path / "out/run.caps", sql)
    plugin = f"--plugin={os.environ['CAPS_TEST_FEDERATED']}"
    tiny.command("fork", "out/run.caps", f"--at={position + 1}", "--out=fork", plugin)
    assert results(tiny, "fork") == results(tiny, "out")


# -- faults and snapshots ----------------------------------------------------------------------


@pytest.mark.parametrize("name", PROTOCOLS)
@pytest.mark.matrix(5)
def test_training_continues_without_a_crashed_client(tiny, name):
    crash = ["fault=[{node=2, at='25ms'}]", "communication.timeout=50ms"]
    output = tiny.train("s", f"protocol.name={name}", *crash)
    assert "round 12/12" in output
    assert "continues without client 2" in (tiny.path / "out/log.txt").read_text()


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["fault=[{node=6, at='25ms'}]"], "the server is lost"),
        (
            ["fault=[{node=6, at='25ms', kind='restart', duration='9ms'}]"],
            "without the global model",
        ),
        (["link.message_loss=1"], "has lost its last client"),
        ([SITES, "fault=[{node=7, at='25ms'}, {node=8, at='25ms'}]"], "has lost its last site"),
    ],
)
@pytest.mark.matrix(2)
def test_fatal_faults_end_the_run(tiny, settings, message):
    assert message in tiny.train("s", *settings, code=5)


@pytest.mark.long
def test_scaffold_reaches_the_minimizer_after_a_client_lost_its_state(sandbox):
    (sandbox.path / "s.toml").write_text(
        """
        nodes.count = 4
        data = { name = "least_squares", rows = 40, groups = 4, features = 8, spread = 1 }
        partition.kind = "contiguous"
        model = { name = "least_squares", dtype = "float64" }
        training = { rounds = 150, batch_size = 0 }
        optimizer.lr = 0.002
        evaluation.every = 150
        """
    )
    sandbox.train("s", "protocol={name='fedavg', local_steps=5}", out="drifted")
    sandbox.train(
        "s", "protocol.name=sync_sgd", "training.epochs=1000", "training.rounds=0", out="exact"
    )
    restart = "fault=[{node=1, at='1s', kind='restart', duration='100ms'}]"
    sandbox.train("s", "protocol={name='scaffold', local_steps=5}", restart)

    def error(out):
        return sum(
            (tensor - sandbox.weights("exact", 4)[name]).norm()
            for name, tensor in sandbox.weights(out, 4).items()
        )

    assert error("drifted") > 1e-2
    assert error("out") < 1e-6


VARIANTS = {
    "fedavg": "name='fedavg', clients_per_round=4, deadline='50ms', outer='adam', "
    "compressor='top_k'",
    "scaffold": "name='scaffold', clients_per_round=4, deadline='50ms'",
    "fedbuff": "name='fedbuff', concurrency=4, buffer_size=5, outer_momentum=0.5",
    "sites": "name='hierarchical_fedavg', clients_per_round=2, local_steps=2, "
    "compressor='top_k', outer_momentum=0.5",
}


@pytest.mark.parametrize("name", VARIANTS)
@pytest.mark.matrix(4)
def test_snapshots_and_threads_under_faults(tiny, name):
    settings = [f"protocol={{{VARIANTS[name]}}}", *JITTER, FAULTS, "training.rounds=16"]
    settings += ["membership.failure_timeout=25ms", "recording.snapshot_every=3"]
    assert "round 16/16" in tiny.train("s", *settings)
    tiny.train("s", *settings, out="threads", threads=2)
    assert results(tiny, "threads") == results(tiny, "out")
    tiny.command("replay", "out/run.caps", "--verify")
    positions = query(
        tiny.path / "out/run.caps", "SELECT DISTINCT sequence FROM snapshot WHERE kind = 'run'"
    )
    assert len(positions) >= 2
    for position in matrix_cases(3, positions):
        tiny.command("fork", "out/run.caps", f"--at={position + 1}", "--out=fork", "--force")
        assert "resuming from the run snapshot" in (tiny.path / "fork/log.txt").read_text()
        assert results(tiny, "fork") == results(tiny, "out")


# Some of these clients are never sampled, so no message tells them of a run snapshot.
SPARSE = [
    "nodes.count=60",
    "partition.kind=iid",
    "protocol={name='scaffold', clients_per_round=2}",
    "training.rounds=40",
    "recording.snapshot_every=3",
]


def test_real_clock_snapshots_include_idle_clients(tiny):
    tiny.train("s", *SPARSE, "compute.delay=10ms", flags=["--clock=real"])
    assert len(summary(tiny)["nodes"]) < 61
    assert query(tiny.path / "out/run.caps", "SELECT id FROM snapshot WHERE kind = 'run'")


@pytest.mark.long
def test_a_killed_run_resumes_in_processes(tiny):
    tiny.train("s", *SPARSE, out="simulated")
    settings = [f"--set={setting}" for setting in [*SPARSE, "compute.delay=150ms"]]
    with running(tiny, "--scenario=s.toml", "--out=out", "--processes=3", *settings) as run:
        wait_for_snapshots(tiny, run, 3, count=1)
    tiny.command("resume", "out", "--processes=2")
    assert "resuming from the run snapshot" in (tiny.path / "out/log.txt").read_text()
    assert results(tiny, "out")[0] == results(tiny, "simulated")[0]


@pytest.mark.parametrize("name", ["scaffold", "hierarchical_fedavg"])
def test_resume_adds_rounds(tiny, name):
    settings = [f"protocol={{name='{name}', clients_per_round=3}}", *JITTER]
    tiny.train("s", *settings, "training.rounds=20", out="long")
    tiny.train("s", *settings, "training.rounds=15")
    tiny.command("resume", "out", "--set=training.rounds=20")
    assert results(tiny, "out") == results(tiny, "long")


@pytest.mark.long
@pytest.mark.peak_memory
def test_idle_clients_hold_no_model(tiny):
    """One model for each client that has trained would take 800 MB."""
    tiny.environment["CAPS_TEST_NO_FORK"] = "1"  # a fork maps fewer pages of its libraries
    tiny.train(
        "s",
        "nodes.count=2000",
        "data={train=2000, height=10, width=10}",
        "partition.kind=iid",
        "model={hidden=[9000], batch_norm=false}",
        "protocol.clients_per_round=4",
        "training.rounds=50",
        "evaluation.every=50",
    )
    assert len(summary(tiny)["nodes"]) > 180
    assert summary(tiny)["peak_memory_bytes"] < 700e6
