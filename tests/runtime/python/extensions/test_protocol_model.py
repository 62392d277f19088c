"""Subclasses of `caps_runtime.Protocol`: groups, operations, recordings and mistakes."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from numpy.testing import assert_allclose

import caps_runtime as caps
from extensions import test_example_protocols as quadratic
from extensions.test_protocols import assert_same_weights
from faults.test_recovery import query

DILOCO = f"protocol.python={quadratic.EXAMPLES}/diloco.py:DiLoCo"
JITTER = ["link.latency=4ms", "link.jitter=3ms", "compute.step_time_std=3ms"]
RESTART = 'fault=[{node=1, at="35ms", kind="restart", duration="30ms"}]'


def role(name):
    return f"protocol.python=roles.py:{name}"


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


# -- groups ------------------------------------------------------------------------------------


@pytest.mark.parametrize("faults", [[], ["link.message_loss=0.2"], [RESTART]], ids=str)
@pytest.mark.matrix(2)
def test_diloco_equals_the_built_in(sandbox, faults):
    common = "model.dtype=float64", "protocol.outer_lr=0.5", *faults
    built_in = "protocol.name=diloco", "protocol.collective=ring", "protocol.local_steps=3"
    sandbox.train("protocols", *built_in, *common, out="built_in")
    sandbox.train("protocols", DILOCO, "protocol.steps_per_round=3", *common)
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12)


@pytest.mark.parametrize(
    ("python", "built_in", "common", "node"),
    [
        ("Gossip", ["name=local_sgd", "local_steps=2"], ["aggregation=median"], 1),
        ("AsyncSgd", ["name=async_sgd"], ["compressor=top_k"], 4),
        ("SyncSgd", ["name=sync_sgd"], ["servers=2"], 4),
        ("FedAvg", ["name=fedavg"], ["clients_per_round=2", "compressor=top_k"], 4),
    ],
)
def test_a_group_gives_the_weights_of_the_built_in(sandbox, python, built_in, common, node):
    common = [
        "model.dtype=float64",
        "model.batch_norm=true",
        *(f"protocol.{option}" for option in common),
    ]
    sandbox.train(
        "protocols", *(f"protocol.{option}" for option in built_in), *common, out="built_in"
    )
    sandbox.train("protocols", role(python), *common)
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12, nodes=[node])


@pytest.mark.parametrize("at", [62, 75, 130])
@pytest.mark.parametrize("overlaps", ["false", "true"])
@pytest.mark.parametrize("kind", ["restart", "partition"])
@pytest.mark.matrix(12)
def test_a_node_returns_to_a_ring_in_phase(sandbox, kind, overlaps, at):
    sandbox.train(
        "protocols",
        role("TwoAverages"),
        f"protocol.overlaps={overlaps}",
        "training.epochs=6",
        "link.latency=5ms",
        "membership.failure_timeout=30ms",
        f"fault=[{{kind='{kind}', node=1, at='{at}ms', duration='150ms'}}]",
    )
    assert len(summary(sandbox)["views"]) >= 2
    assert {node["step"] for node in summary(sandbox)["nodes"]} == {24}


@pytest.mark.long
def test_a_late_message_of_a_neighbor_waits_for_its_operation(sandbox):
    sandbox.train(
        "protocols", role("Alternating"), "communication.mode=overlap", "link.latency=5ms"
    )
    assert summary(sandbox)["protocol_metrics"]["0"]["mean"] > 0


@pytest.mark.long
def test_neighbors_refuse_mismatched_operations(sandbox):
    output = sandbox.train("protocols", role("Alternating"), "protocol.offset=1", code=1)
    assert "node 0 starts an average for 'odd' in step 0" in output


@pytest.mark.matrix(5)
@pytest.mark.parametrize("duration", [55, 45, 35, 25, 15])
def test_a_neighbor_rejoins_in_phase(sandbox, duration):
    restart = f"fault=[{{kind='restart', node=1, at='22ms', duration='{duration}ms'}}]"
    sandbox.train("protocols", role("TwoExchanges"), "training={batch_size=4, steps=20}", restart)
    assert summary(sandbox)["protocol_metrics"]["1"]["received"] == 2
    assert summary(sandbox)["virtual_seconds"] <= 0.215
    sandbox.command("replay", "out", "--verify", "--trust")


@pytest.mark.matrix(2)
@pytest.mark.parametrize("ef21", ["false", "true"])
def test_a_compressor_keeps_quantities_apart(sandbox, ef21):
    compressor = "protocol.compressor=top_k"
    sandbox.train("protocols", role("SeveralQuantities"), compressor, f"protocol.ef21={ef21}")
    output = sandbox.train("protocols", role("SeveralGossiped"), compressor, out="no", code=1)
    assert "send them as fields of one operation" in output


def test_each_average_has_its_own_clipping_center(sandbox):
    """The handlers of the protocol in tasks/roles.py hold the assertions."""
    sandbox.train("protocols", role("SeveralQuantities"), "protocol.aggregation=centered_clipping")


def test_sites_that_relay_give_the_weights_of_fedavg(sandbox):
    sandbox.train("protocols", "protocol.name=fedavg", out="flat")
    sandbox.train("protocols", role("FedAvg"), "protocol.hierarchical=true", "protocol.sites=2")
    for name, flat in sandbox.weights("flat", 4).items():
        assert_allclose(sandbox.weights("out", 4)[name], flat, atol=1e-6)


def test_single_slices_give_the_weights_of_streaming_diloco(sandbox):
    # A compressor that needs whole tensors gives both the same fragments. This rank loses nothing.
    common = "model.dtype=float64", "protocol={compressor='powersgd', rank=1024}", *JITTER
    built_in = "protocol.name=streaming_diloco", "protocol.local_steps=4", "protocol.fragments=2"
    sandbox.train("protocols", *common, *built_in, out="built_in")
    sandbox.train("protocols", role("Streaming"), *common, "protocol.servers=2")
    for name, expected in sandbox.weights("built_in").items():
        assert_allclose(sandbox.weights("out", 4)[name], expected, atol=1e-12, rtol=0)


def test_each_neighbor_gets_its_own_values(sandbox):
    common = "model.dtype=float64", "topology={kind='edges', edges=[0,1, 1,2, 1,3, 2,3]}"
    built_in = "protocol.name=local_sgd", "protocol.local_steps=2"
    sandbox.train("protocols", *built_in, *common, out="built_in")
    sandbox.train("protocols", role("Scatter"), *common)
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12)


# -- operations and recordings -----------------------------------------------------------------


@pytest.fixture(scope="module")
def everything(shared_sandbox):
    shared_sandbox.train("protocols", role("Everything"), *JITTER)
    return shared_sandbox


def test_the_debugger_shows_declared_state(everything):
    commands = "exact on", "goto end", "show 0 state answers", "show 0 state"
    flags = [f"--command={command}" for command in commands]
    output = everything.command("replay", "out/run.caps", "--trust", "--json", *flags)
    *_, answers, table = map(json.loads, output.splitlines())
    assert answers["values"] == [0, 1, 0, 0, 0, 2, 0, 0]
    layers = {layer["name"]: layer for layer in table["layers"]}
    assert layers["losses"]["shape"] == "[12]"
    assert layers["heard[3]"]["max"] == 12
    assert summary(everything)["protocol_metrics"]["0"]["losses"] == 12


def test_pending_operations_survive_a_snapshot(everything):
    everything.command("replay", "out/run.caps", "--trust", "--verify", "--resume-at=100")
    everything.command("fork", "out/run.caps", "--at=150", "--trust", "--out=fork")
    assert_same_weights(everything, "fork", "out")


def check_snapshots(sandbox, node):
    """Verifies all run snapshots, and forks from one."""
    sql = "SELECT sequence FROM snapshot WHERE kind = 'run' ORDER BY sequence"
    positions = query(sandbox.path / "out/run.caps", sql)
    sandbox.command("replay", "out", "--trust", "--verify")
    sandbox.command("fork", "out", f"--at={positions[0] + 1}", "--trust", "--out=fork")
    assert_same_weights(sandbox, "fork", "out", nodes=[node])


@pytest.mark.parametrize("protocol", ["'unusual.py:Ticker', sites=2", "'unusual.py:Uncalled'"])
def test_snapshots_keep_what_changes_outside_a_round(sandbox, protocol):
    sandbox.train("unusual", f"protocol={{python={protocol}}}", "training.rounds=8")
    check_snapshots(sandbox, node=4)


PIECES = "unusual", "protocol.python=unusual.py:Pieces", "nodes.count=2", "training.steps=3"


@pytest.mark.parametrize("pieces", [161, pytest.param(3000, marks=pytest.mark.long)])
def test_many_and_large_fields_work_on_both_clocks(sandbox, pieces):
    settings = *PIECES, f"protocol.pieces={pieces}", "protocol.padding=100000"
    sandbox.train(*settings, "recording={level='payloads', snapshot_every='1 step'}")
    sandbox.train(*settings, "communication.timeout=200s", flags=["--processes=2"], out="real")
    assert_same_weights(sandbox, "real", "out", nodes=[0, 1])
    check_snapshots(sandbox, node=0)


@pytest.mark.parametrize("flags", [[], ["--processes=2"]], ids=str)
@pytest.mark.matrix(2)
def test_the_sender_checks_the_limits_of_a_message(sandbox, flags):
    output = sandbox.train(*PIECES, f"protocol.padding_name={'x' * 257}", flags=flags, code=1)
    assert "cannot send the 'parameters' message" in output
    assert "has 257 bytes, but the limit is 256" in output


def test_a_killed_executor_repeats_no_operation(everything):
    settings = role("Everything"), *JITTER, "protocol.kill_at=4"
    everything.train("protocols", *settings, out="again")
    assert (everything.path / "killed").exists()
    assert_same_weights(everything, "again", "out")
    assert summary(everything, "again")["messages_sent"] == summary(everything)["messages_sent"]


SCRIPT = """
import caps_runtime as caps

FACTOR = 0.5

class Shrink(caps.Protocol):
    def start(self, node):
        node.weights = node.weights * 0 + 8
        self.compute(node)

    def compute(self, node):
        node.gradient(then=self.shrink)

    def shrink(self, node):
        node.weights *= FACTOR
        self.compute(node)

run = caps.run("protocols.toml", protocol=Shrink, out="out", threads=1, quiet=True)
"""


def test_a_class_of_the_main_module_runs_and_needs_trust(sandbox):
    command = [sys.executable, "-c", SCRIPT]
    subprocess.run(command, cwd=sandbox.path, env=sandbox.environment, check=True)
    assert set(sandbox.weights()["fc2.bias"].tolist()) == {8 * 0.5**12}
    fork = "fork", "out/run.caps", "--at=5"
    assert "pass --trust" in sandbox.command(*fork, code=2)
    next(Path(sandbox.path, "out").glob("*.pt")).write_bytes(b"other")
    assert "has changed" in sandbox.command(*fork, "--trust", code=2)


# -- mistakes ----------------------------------------------------------------------------------


def code(statement):
    return [role("Faulty"), f"protocol.code={json.dumps(statement)}"]


def test_idle_nodes_finish_with_their_neighbors(sandbox):
    sandbox.train("protocols", *code("node.finish()"), "topology.kind=star")
    assert summary(sandbox)["status"] == "ok"


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ([role("Forgetful")], "in adopt: no operation is pending at node"),
        ([role("Uncounted")], "in aggregate: the server has changed its parameters 100 times"),
        (code("pass"), "the run is deadlocked:"),
        ([role("OneRound")], "in aggregate: no operation is pending at node 4 after 1 of"),
        (code("self.loop(node)"), "in loop: node 0 has run"),
        ([role("Lagging")], "has taken all its 12 steps, but server 4 is only at version 0"),
        ([*code("pass"), "training.duration=1h"], "the run is deadlocked:"),
    ],
)
@pytest.mark.long
def test_a_run_that_would_not_end_fails(sandbox, settings, text):
    code, output = sandbox.execute(
        "--scenario=protocols.toml", *(f"--set={setting}" for setting in settings)
    )
    assert text in output
    assert code > 0


@pytest.mark.parametrize(
    ("statement", "text"),
    [
        ("node.send(1, self.take, {'x': torch.ones(4)})", "field 'x' is float32 [4], but is decl"),
        ("node.gradient(then=lambda node: 0)", "'then' must be a method of the protocol"),
        ("node.send(1, self.act)", "decorate it with @caps_runtime.on_message"),
        ("node.send(2, self.take)", "node 2 is not a neighbor of node 0"),
        ("node.send(9, self.take)", "there is no node 9"),
        ("node.send(1, self.take, {'x': torch.ones(3) > 0})", "cannot send message field 'x'"),
        ("node.post([1], {}, kind='other')", "there is no kind of message 'other'"),
        ("node.train(then=self.act); node.train(then=self.act)", "before the pending one"),
        ("node.reply({})", "this handler is not answering a request"),
        ("node.after(float('nan'), then=self.act)", "a delay must be"),
        ("node.ring", 'needs the class attribute group = "ring"'),
        ("node.upload({})", "node.upload is available only"),
        ("event['mean']", "event has no field 'mean'"),
    ],
)
@pytest.mark.matrix(7)
def test_an_error_names_the_protocol_and_the_handler(sandbox, statement, text):
    output = sandbox.train("protocols", *code(statement), code=1)
    assert text in output
    assert output.count("protocol 'roles.py:Faulty', in ") == 1
    assert ", in act: " in output or ", in the 'take' message from node 0: " in output


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("WrongGroup", 'server_state has no effect with group = "neighbors"'),
        ("NoStart", "must define the method 'start_server'"),
        ("WrongShape", "state 'm' has a shape, so it must start as a number"),
        ("WorkerReport", "'reported_weights' has no effect"),
        ("WrongReport", "'reported_weights' must name"),
    ],
)
@pytest.mark.matrix(4)
def test_an_invalid_class_is_refused(sandbox, name, text):
    assert text in sandbox.train("protocols", role(name), code=2)


@pytest.mark.parametrize("name", ["Protocol", "PeerProtocol", "FederatedProtocol", "Compressor"])
def test_help_explains_every_attribute(name):
    base = getattr(caps, name)
    assert {key for key in base.__annotations__ if f" {key}: " not in base.__doc__} <= {
        "protocol_version"
    }
