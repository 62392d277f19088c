"""The diagnosis finds planted faults and stays quiet on healthy runs; `blame` and `break`."""

import json
import shlex

import numpy as np
import pytest

import caps_runtime as caps
from report_pages import elements, texts

BLOBS = """
nodes.count = 4
data = { name = "npz", path = "clean.npz", mean = [0.0], std = [1.0] }
model = { name = "mlp", hidden = [32] }
training = { steps = 60, batch_size = 16 }
optimizer = { lr = 0.05, momentum = 0.9 }
"""
TASK = """
nodes.count = 4
task.python = "flawed.py:make"
training = { steps = 20, batch_size = 8 }
optimizer.lr = 0.05
"""
PROTOCOLS = {
    "peers": [],
    "server": ["protocol.name=sync_sgd"],
    "federated": [
        "protocol={name='fedavg', local_steps=5}",
        "training.steps=0",
        "training.rounds=12",
    ],
    "all-reduce": ["protocol.name=allreduce_sgd"],
    "asynchronous": ["protocol.name=async_sgd", "optimizer.momentum=0"],
    "local steps": ["protocol={name='local_sgd', local_steps=5}"],
}
#: The index of the training sample that `blobs` scales.
CORRUPT = 777


def variants(default):
    """Parametrizes a test over PROTOCOLS, with various seeds and node counts.

    Only the first case of the protocol `default` runs without CAPS_LONG_TESTS.
    """
    cases = [
        pytest.param(
            [*settings, f"seed={seed + index}", f"nodes.count={3 + (seed + index) % 4}"],
            id=f"{name}, {seed}",
            marks=[pytest.mark.long] if seed > 0 or name != default else [],
        )
        for seed in (0, 10, 21)
        for index, (name, settings) in enumerate(PROTOCOLS.items())
    ]
    return pytest.mark.parametrize("settings", cases)


@pytest.fixture(scope="module")
def blobs(shared_sandbox):
    """Ten Gaussian classes. Except in clean.npz, one sample is scaled."""
    random = np.random.default_rng(0)
    labels = random.integers(0, 10, 1200)
    inputs = (0.8 * random.normal(size=(10, 16))[labels] + random.normal(size=(1200, 16))).astype(
        "float32"
    )
    for name, factor in {"clean": 1, "large": -1e4, "larger": -1e8, "huge": -1e18}.items():
        train = inputs[:1000].copy()
        train[CORRUPT] *= factor
        file = shared_sandbox.path / f"{name}.npz"
        np.savez(
            file, x_train=train, y_train=labels[:1000], x_test=inputs[1000:], y_test=labels[1000:]
        )
    (shared_sandbox.path / "blobs.toml").write_text(BLOBS)
    (shared_sandbox.path / "task.toml").write_text(TASK)
    return shared_sandbox


def output_of(sandbox, *settings, scenario="blobs", flags=()):
    """Returns the output of a run that succeeds or diverges."""
    arguments = [f"--scenario={scenario}.toml", "--out=out", "--force", *flags]
    code, output = sandbox.execute(*arguments, *(f"--set={setting}" for setting in settings))
    assert code in (0, 4), output
    return output


def train(sandbox, *settings, scenario="blobs"):
    """Trains with --quiet, which skips the automatic diagnosis unless the run diverges."""
    output_of(sandbox, *settings, scenario=scenario, flags=["--quiet"])


def diagnose(sandbox, trust=False):
    result = caps.load(sandbox.path / "out", trust=trust).diagnose(threads=1)
    for finding in result.findings:
        assert finding.summary.startswith("The cause is") == (finding.cause != "unknown")
        assert finding.handler is None or finding.cause == "unknown"
    return result


def causes(sandbox, trust=False):
    return [
        finding.cause for finding in diagnose(sandbox, trust).findings if finding.cause != "unknown"
    ]


def only_finding(sandbox, cause, trust=False):
    result = diagnose(sandbox, trust)
    assert [finding.cause for finding in result.findings] == [cause], result
    assert result.remark is None
    return result.findings[0]


def debug(sandbox, *commands, opening=("replay", "out")):
    output = sandbox.command(*opening, "--json", *(f"--command={command}" for command in commands))
    return [json.loads(line) for line in output.splitlines()]


def byzantine(node, attack="sign_flip", scale=8, at="150ms"):
    return f"fault=[{{kind='byzantine', node={node}, attack='{attack}', scale={scale}, at='{at}'}}]"


# -- planted faults -------------------------------------------------------------------------------


@variants("peers")
def test_corrupt_sample(blobs, settings):
    output = output_of(blobs, *settings, "data.path=huge.npz")
    found = only_finding(blobs, "data")
    assert found.samples == [CORRUPT]
    assert found.layer in ("fc1.weight", "fc2.weight")
    assert found.message["source"] == found.node
    assert found.summary in output
    assert "optimizer.lr" not in output
    opening = shlex.split(found.command)[1:]
    where, batch = debug(blobs, "where", f"show {found.node} batch", opening=opening)
    assert (where["position"], batch["step"]) == (found.event, found.step)
    assert [row["sample"] for row in batch["samples"]] == found.batch
    assert max(batch["samples"], key=lambda row: row["loss"])["sample"] == CORRUPT


@variants("federated")
def test_learning_rate(blobs, settings):
    output = output_of(blobs, *settings, "optimizer.lr=30")
    found = only_finding(blobs, "learning_rate")
    assert found.step <= 3
    assert found.summary in output


@variants("server")
def test_byzantine_node(blobs, settings):
    train(blobs, *settings, byzantine(2))
    found = only_finding(blobs, "byzantine")
    assert (found.node, found.message["source"]) == (2, 2)
    assert found.step == 16  # the first that starts at 150 ms
    assert "8 times the norm and cosine similarity -1.00" in found.evidence[1]


@variants("peers")
def test_partition_is_the_cause_only_if_it_harms(blobs, settings):
    train(blobs, *settings, "fault=[{kind='partition', nodes=[1], at='155ms', duration='2s'}]")
    found, *others = diagnose(blobs).findings
    loses_many_updates = {"protocol.name=async_sgd", "nodes.count=3"} <= set(settings)
    assert [finding.cause for finding in others] == ["partition"] * loses_many_updates
    assert (found.cause, found.node) == ("unknown", 1)
    assert 1 in (found.message["source"], found.message["destination"])
    assert 100e6 <= found.message["time"] <= 155e6


def test_stale_updates(blobs):
    train(blobs, "protocol.name=async_sgd", "nodes.count=16")
    found = only_finding(blobs, "staleness")
    assert found.message["staleness"] == 15
    assert any("a staleness of 15 has abnormal" in line for line in found.evidence)


@pytest.mark.long
def test_staleness_and_a_high_rate_are_alternatives(blobs):
    fedbuff = "protocol={name='fedbuff', local_steps=5, buffer_size=1}", "training.rounds=100"
    # With some seeds, the CPU's rounding decides whether even one model is stable at this rate.
    train(blobs, *PROTOCOLS["federated"], *fedbuff, "optimizer.lr=0.2", "nodes.count=16", "seed=3")
    advice = only_finding(blobs, "unknown").advice
    assert "staleness" in advice
    assert "the learning rate" in advice


@pytest.mark.parametrize(
    ("options", "layer"),
    [("factor='nan'", "0.weight"), ("factor=-1e6, batch_norm=true", None)],
    ids=["NaN", "hidden by batch normalization"],
)
def test_corrupt_sample_of_a_python_task(blobs, options, layer):
    output = output_of(blobs, f"task.options={{sample=101, {options}}}", scenario="task")
    assert "extreme results for training sample 101 " in output
    found = only_finding(blobs, "unknown", trust=True)
    assert (found.samples, found.layer) == ([101], layer)
    assert "code that fails on valid data" in found.evidence[-1]
    assert "--trust" in diagnose(blobs).remark


def test_without_reexecution_the_event_is_named_but_not_the_cause(blobs):
    train(blobs, "task.options={sample=101, factor=-1e9}", scenario="task")
    (found,) = diagnose(blobs).findings
    assert (found.cause, found.samples) == ("unknown", [])
    assert found.event == only_finding(blobs, "unknown", trust=True).event


def test_staleness_is_no_cause_if_synchronous_training_fails_too(blobs):
    train(blobs, "protocol.name=ad_psgd", "link.latency=80ms", "nodes.count=6", "optimizer.lr=0.8")
    only_finding(blobs, "learning_rate")


def test_attack_that_keeps_the_norm(blobs):
    attack = "fault=[{kind='byzantine', nodes=[1, 2, 4], at='200ms'}]"
    train(blobs, "nodes.count=5", "protocol.name=sync_sgd", attack)
    found = only_finding(blobs, "byzantine")
    assert "nodes 1, 2, 4" in found.summary
    assert found.step == 21


def test_evicted_nodes_are_symptoms(blobs):
    train(blobs, "optimizer.lr=1000", "membership.elastic=true")
    only_finding(blobs, "learning_rate")


def test_harmless_crash_is_only_an_observation(blobs):
    train(blobs, "data.path=large.npz", "fault=[{node=1, at='500ms'}]")
    data, crash = diagnose(blobs).findings
    assert (data.cause, crash.cause, crash.node) == ("data", "unknown", 1)


def test_attack_does_harm_without_the_extreme_sample(blobs):
    train(blobs, "data.path=large.npz", byzantine(2, at="0s"))
    assert causes(blobs) == ["byzantine"]


def test_sample_is_no_cause_if_the_run_fails_without_it(blobs):
    train(blobs, "data.path=huge.npz", "lr_schedule={warmup=60, warmup_multiplier=1000.0}")
    assert causes(blobs) == ["learning_rate"]


def test_a_node_with_other_targets_is_not_blamed(sandbox):
    # The run reaches the optimum, which is the mean of all targets.
    rows = [f"c{node},{x},{0.5 if node else 10.5}\n" for node in range(6) for x in (-1, 1)]
    (sandbox.path / "data").mkdir()
    for split in "train", "test":
        (sandbox.path / f"data/{split}.csv").write_text("client,x,y\n" + "".join(rows))
    settings = [
        "nodes.count=6",
        "data={name='csv', path='data', client_id='client', regression=true}",
        "model.name=least_squares",
        "training={steps=400, batch_size=0}",
        "optimizer.lr=0.02",
        "protocol.name=pdmm_sgd",
    ]
    (sandbox.path / "s.toml").write_text("topology.kind = 'star'")
    train(sandbox, *settings, scenario="s")
    assert "most of the shard of node 0" in " ".join(only_finding(sandbox, "unknown").evidence)


def test_sample_is_no_cause_if_the_run_recovers(blobs):
    train(blobs, "data.path=larger.npz", "training.max_grad_norm=1")
    found = only_finding(blobs, "unknown")
    assert found.summary.startswith("The run recovered.")
    assert found.samples == [CORRUPT]


@pytest.mark.long
def test_harmless_sample_does_not_hide_a_much_later_fault(blobs):
    harmless = "data.path=larger.npz", "training.max_grad_norm=1"
    train(blobs, *harmless, "training.steps=700", byzantine(2, scale=50, at="6s"))
    assert causes(blobs) == ["byzantine"]


def test_loss_that_never_falls_is_an_observation(blobs):
    assert "debug:" not in output_of(blobs, "optimizer.lr=1e-6", "protocol.compressor=top_k")
    assert "loss stays high" in only_finding(blobs, "unknown").summary


def regression(sandbox, factors):
    """Returns settings for data with a long clean tail; `factors` scale single targets."""
    random = np.random.default_rng(0)
    inputs = random.normal(size=(900, 3)).astype("float32")
    targets = inputs[:, :1] * inputs[:, 1:2] + inputs[:, 2:]
    for sample, factor in factors.items():
        targets[sample] *= factor
    np.savez(
        sandbox.path / "tail.npz",
        x_train=inputs[:800],
        y_train=targets[:800],
        x_test=inputs,
        y_test=targets,
    )
    return "data.path=tail.npz", "data.regression=true", "optimizer.momentum=0"


@pytest.mark.long
@pytest.mark.parametrize("corrupt", [[CORRUPT], [5, 300, CORRUPT]])
def test_tail_of_clean_data_is_not_blamed(blobs, corrupt):
    train(blobs, *regression(blobs, dict.fromkeys(corrupt, 1e6)))
    found = only_finding(blobs, "data")
    assert set(found.samples) <= set(corrupt)
    assert f" {', '.join(map(str, corrupt))} is healthy" in "".join(found.evidence)


@pytest.mark.long
def test_harmless_attacker_is_not_blamed(blobs):
    harmless = "{kind='byzantine', node=0, attack='scaling', scale=1.1}"
    train(blobs, f"fault=[{harmless}, {{kind='byzantine', node=2, scale=8, at='150ms'}}]")
    found = only_finding(blobs, "byzantine")
    assert "Byzantine node 2: from step 16" in found.summary


@pytest.mark.long
def test_option_is_not_blamed_for_the_code_that_uses_it(blobs):
    train(blobs, "protocol={python='flawed_protocols.py:Decays', decay=0.3}")
    assert "decay = 0.3; and the protocol" in only_finding(blobs, "unknown", trust=True).advice


@pytest.mark.long
def test_large_first_step_is_no_jump(blobs):
    problem = "data={name='least_squares'}", "model={name='least_squares'}", "optimizer={lr=0.02}"
    train(blobs, *problem, "protocol.python=flawed_protocols.py:Jumps")
    found = diagnose(blobs, trust=True).findings[-1]
    assert (found.handler, found.step) == ("mix", 41)


def test_bug_in_a_handler(blobs):
    train(blobs, "protocol.python=flawed_protocols.py:Sums")
    cause, found = diagnose(blobs, trust=True).findings
    assert cause.cause == "protocol"
    assert (found.handler, found.node, found.step) == ("mix", 1, 21)
    assert "handler 'mix' of node 1 at step 21" in found.summary


@pytest.mark.long
def test_receiver_is_not_blamed_for_the_sender(blobs):
    train(blobs, "protocol.python=flawed_protocols.py:SendsTooMuch")
    cause, found = diagnose(blobs, trust=True).findings
    assert (cause.cause, cause.node, cause.handler) == ("protocol", None, None)
    assert (found.cause, found.handler) == ("unknown", "mix")


@pytest.mark.long
@pytest.mark.parametrize(
    ("protocol", "rate", "cause"),
    [("Overshoots", 0.2, "protocol"), ("Averages", 30, "learning_rate")],
)
def test_protocol_and_rate_are_told_apart(blobs, protocol, rate, cause):
    optimizer = f"optimizer={{lr={rate}, momentum=0}}"
    train(blobs, f"protocol.python=flawed_protocols.py:{protocol}", optimizer)
    assert causes(blobs, trust=True) == [cause]


@pytest.mark.parametrize(
    ("setting", "cause", "name"),
    [
        (
            "protocol={name='sync_sgd',compressor='random_k',unbiased=true,error_feedback=false}",
            "compression",
            "random_k",
        ),
        ("protocol={name='diloco', local_steps=5, outer_lr=30.0}", "learning_rate", "outer_lr"),
        ("optimizer.weight_decay=100", "setting", "weight_decay"),
        ("lr_schedule={warmup=60, warmup_multiplier=1000.0}", "learning_rate", "reaches"),
    ],
)
@pytest.mark.matrix(2)
def test_harmful_setting(blobs, setting, cause, name):
    train(blobs, setting)
    assert name in only_finding(blobs, cause).summary


@pytest.mark.long
def test_two_settings_that_each_help_are_alternatives(blobs):
    train(blobs, "protocol={name='choco_sgd', compressor='random_k', step_size=1.0}")
    assert "as configured; and protocol.step_size" in only_finding(blobs, "unknown").advice


def test_usual_rate_is_not_blamed_for_unscaled_data(blobs):
    train(blobs, "data.std=[0.01]")
    assert "the scale of the data" in only_finding(blobs, "unknown").advice


def test_run_without_events_says_how_to_record_them(blobs):
    assert "--record events" in output_of(blobs, "optimizer.lr=1e30", flags=["--record=metrics"])
    assert "--record events" in diagnose(blobs).remark


def test_corrupt_samples_in_the_first_batches(blobs):
    arrays = dict(np.load(blobs.path / "clean.npz"))
    arrays["x_train"][250:500] *= 255
    np.savez(blobs.path / "silo.npz", **arrays)
    train(blobs, "data.path=silo.npz", "partition.kind=contiguous")
    found = only_finding(blobs, "data")
    assert (found.node, found.step) == (1, 1)


def test_wrong_gradients_of_a_normal_size(blobs):
    train(blobs, "nodes.count=2", byzantine(1, scale=1, at="0s"))
    assert only_finding(blobs, "byzantine").node == 1


# -- healthy runs ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "settings",
    [
        [],
        ["training.batch_size=1", "optimizer.lr=0.005", "training.steps=300"],
        [*PROTOCOLS["federated"], "partition={kind='dirichlet', alpha=0.1}", "nodes.count=8"],
        ["protocol.name=async_sgd", "nodes.count=8", "optimizer.momentum=0"],
        ["protocol={name='local_sgd', local_steps=20}", "partition={kind='dirichlet', alpha=0.1}"],
        ["training.steps=2"],
    ],
    ids=["peers", "noisy", "non-IID clients", "asynchronous", "local steps", "short"],
)
@pytest.mark.matrix(2)
def test_healthy_run(blobs, settings):
    assert "debug:" not in output_of(blobs, *settings)
    assert str(diagnose(blobs)) == "No abnormal event was found."


def test_healthy_fine_tuning(blobs):
    train(blobs, "training.steps=300")
    (blobs.path / "out/0.safetensors").rename(blobs.path / "trained.safetensors")
    start = ["model.init_from=trained.safetensors", "optimizer.lr=0", "training.steps=100"]
    for seed in range(5):
        assert "debug:" not in output_of(blobs, *start, "training.batch_size=4", f"seed={seed}")


# -- the debugger ---------------------------------------------------------------------------------


def test_diagnose_break_and_continue(blobs):
    train(blobs, "data.path=large.npz")
    found = only_finding(blobs, "data")
    answers = debug(
        blobs,
        *["diagnose", "goto start", "break norm > 100", "break sequence = 9"],
        *["continue", "continue", "reverse-continue", "delete", "continue"],
    )
    assert answers[0]["position"] == found.event
    stops = [(answer["position"], answer["breakpoint"]) for answer in answers[4:7]]
    assert stops == [(9, 2), (found.event, 1), (9, 2)]
    assert answers[-1]["note"] == "the recording ends here"


@pytest.mark.parametrize("mix", ["last", "fresh"])
def test_blame_recovers_the_mixing_weights(blobs, mix):
    train(blobs, f"protocol.mix={mix}", "training.steps=8")
    events = caps.load(blobs.path / "out").events
    write = events[events.state.notna() & (events.destination == 3)].index[-3]
    blame = debug(blobs, f"goto {write}", "blame 3 fc1.weight last 1")[1]
    received = events[(events.kind == "parameters") & (events.destination == 3)].loc[:write]
    step = events.node_step[write] - (mix == "last")

    def weights(node, event):
        shown = debug(blobs, "exact on", f"goto {event}", f"show {node} weights fc1.weight")
        return np.array(shown[2]["values"])

    for sender in (0, 2):
        messages = received[received.source == sender]
        sent = messages[messages.step <= step].cause.iloc[-1]
        expected = np.linalg.norm(weights(sender, int(sent)) - weights(3, write - 1)) / 3
        (row,) = (entry for entry in blame["by"] if entry["by"] == f"node {sender}")
        assert row["moved"] == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize("name", ["peers", "server", "all-reduce", "federated"])
@pytest.mark.matrix(3)
def test_blame_names_the_source_of_the_damage(blobs, name):
    train(blobs, *PROTOCOLS[name], byzantine(2, "scaling", 1e4, "0s"))
    victim = 4 if name in ("server", "federated") else 1
    until = f"until node = {victim} and node_step = 2 and state is not null"
    blame = debug(blobs, until, f"blame {victim} fc2.weight")[1]
    assert blame["by"][0]["by"] == "node 2"


# -- the report -----------------------------------------------------------------------------------


def test_report_leads_with_the_finding(blobs):
    train(blobs, "data.path=huge.npz", "nodes.count=12")
    found = only_finding(blobs, "data")
    result = blobs.command("report", "out", "--json", "--charts=charts", "--classify=none")
    assert json.loads(result)["runs"][0]["findings"][0]["samples"] == [CORRUPT]
    first = elements((blobs.path / "out/report.html").read_text(), "section")[0]
    assert found.summary in "".join(first.itertext())
    assert f"node {found.node} (outlier)" in texts(
        (blobs.path / "charts/step_loss.svg").read_text()
    )
