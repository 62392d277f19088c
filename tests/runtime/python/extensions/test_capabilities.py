"""A user's protocol or compressor gets what it declares, and a refusal names the declaration."""

import os

import pytest

import caps_runtime as caps
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.protocols.declarations import describe_instance
from extensions.test_compressors import compressor
from extensions.test_protocol_model import JITTER, role, summary
from extensions.test_protocols import assert_same_weights

PLUGIN = f"--plugin={os.environ['CAPS_TEST_ALGORITHMS']}"
PRIVATE = "privacy={level='client', noise_multiplier=0.1, clip_norm=0.01}"
AT_CLIENTS = "privacy.noise_at=clients"
TIMING = "target={parameters=1e6, timing_only=true}"
FLOAT64 = "model.dtype=float64"


def capable(name):
    return f"protocol.python=capable.py:{name}"


# -- declarations ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("attributes", "error"),
    [
        ({"modes": ("async",)}, "def answer_neighbor"),
        ({"client_privacy": "yes"}, "must be a bool"),
        ({"sites": -1}, "from 0 to 10000"),
        ({name: {"a": caps.Optimizer()} for name in ("state", "site_state")}, "rename one"),
        ({"state": dict.fromkeys("ab", caps.Optimizer()), "a_lr": caps.option(1)}, "named 'a_lr'"),
    ],
)
def test_an_invalid_declaration_is_refused(attributes, error):
    with pytest.raises(TaskError, match=error):
        describe_instance(type("Invalid", (caps.Protocol,), attributes)())


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    ("settings", "line"),
    [
        ([role("FedAvg"), PRIVATE], "client_privacy = True"),
        ([role("FedAvg"), "protocol.sites=2"], "hierarchical = True"),
        ([role("Gossip"), "communication.mode=async"], 'modes = ("sync", "overlap", "async")'),
        ([*compressor("TopK"), TIMING], "fixed_size = True"),
    ],
)
def test_a_refusal_names_the_line_to_add(sandbox, settings, line):
    assert f"`{line}`" in sandbox.train("protocols", *settings, code=2)


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "flag"),
    [("elastic_membership", "--processes=2"), ("data_independent", f"--set={TIMING}")],
)
def test_a_declaration_ends_its_finding(sandbox, name, flag):
    assert f"`{name} = True`" in sandbox.check("protocols", role("Gossip"), flags=[flag])
    assert name not in sandbox.check("protocols", capable("Gossip"), flags=[flag])


@pytest.mark.long
def test_a_plugin_is_told_its_line_in_cpp(sandbox):
    told = sandbox.check("protocols", "protocol.name=typed_dsgd", flags=[PLUGIN, "--processes=2"])
    assert "`bool elastic_membership() const override { return true; }`" in told


# -- modes, optimizers and sites ---------------------------------------------------------------


def test_a_protocol_answers_its_neighbors_in_async_mode(sandbox):
    settings = "communication.mode=async", "model.shared_init=false", "optimizer.lr=1e-9"
    sandbox.train("protocols", capable("Gossip"), *settings, "training.epochs=10", *JITTER)
    for name, value in sandbox.weights(node=0).items():
        assert (value - sandbox.weights(node=2)[name]).abs().max() < 0.01


@pytest.mark.long
def test_each_optimizer_has_its_keys_and_state(sandbox):
    built_in = "protocol={name='fedavg', outer_lr=0.25, outer_momentum=0.5}"
    sandbox.train("protocols", built_in, FLOAT64, out="built_in")
    sandbox.train("protocols", capable("Chained"), "protocol.first_lr=0.5", FLOAT64)
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12, nodes=[4])
    sandbox.command("replay", "out/run.caps", "--trust", "--verify", "--resume-at=40")


def test_sites_have_an_optimizer_and_call_an_idle_server(sandbox):
    sandbox.train("protocols", capable("ActiveSites"), "protocol.site_lr=0.5", "training.rounds=6")
    assert all((tensor == 6 * 2 * 0.5).all() for tensor in sandbox.weights(node=4).values())


# -- client-level privacy ----------------------------------------------------------------------


@pytest.mark.matrix(3)
@pytest.mark.parametrize(
    "settings",
    [
        [],
        [AT_CLIENTS, "protocol.compressor=top_k"],
        ["privacy.clip_quantile=0.5", "link.message_loss=0.2"],
    ],
    ids=str,
)
def test_private_handlers_equal_the_built_in(sandbox, settings):
    common = PRIVATE, FLOAT64, "protocol.clients_per_round=1", "training.rounds=10", *settings
    sandbox.train("protocols", "protocol.name=fedavg", *common, out="built_in")
    sandbox.train("protocols", capable("Private"), *common)
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12, nodes=[4])
    assert summary(sandbox)["privacy"] == summary(sandbox, "built_in")["privacy"]


@pytest.mark.matrix(15)
@pytest.mark.parametrize(
    ("noise_at", "option", "statement", "error"),
    [
        ("server", "answering", "node.reply({'delta': delta})", "would bypass"),
        ("server", "answering", "node.send(4, self.fit, {'weights': delta})", "would bypass"),
        ("server", "answering", "node.upload({'delta': delta, 'raw': delta})", "single field"),
        ("server", "calling", "node.gather([0], self.fit, then=self.aggregate)", "would bypass"),
        ("server", "calling", "gather([0])", "chooses the clients"),
        ("server", "calling", "gather(node.clients.sample(1))", "cannot sample 1 clients"),
        ("server", "calling", "gather(range(4), quorum=1)", "who answers"),
        ("server", "calling", "gather(range(4)), gather(range(4))", "one gather per round"),
        ("server", "calling", "gather(range(4), deadline=1)", "make the others late"),
        ("server", "calling", "node.now", "secret sample"),
        ("server", "calling", "node.after(1, then=self.aggregate)", "secret sample"),
        ("clients", "answering", "node.post([4], {'delta': delta})", "would bypass"),
        ("clients", "answering", "node.upload({'delta': delta, 'norm': 1})", "single field"),
        ("clients", "answering", "None", "one call of train"),
        ("clients", "fitting", "train(1)", "one call of train"),
        ("clients", "fitting", "train(9)", "one call of train"),
    ],
)
def test_a_false_declaration_ends_the_run(sandbox, noise_at, option, statement, error):
    settings = PRIVATE, f"privacy.noise_at={noise_at}", f'protocol.{option}="{statement}"'
    assert error in sandbox.train("protocols", capable("Private"), *settings, code=1)


@pytest.mark.long
def test_a_private_round_has_one_sample_and_no_sites(sandbox):
    sites = "protocol.hierarchical=true", "protocol.sites=2"
    assert "one server" in sandbox.train("protocols", capable("Private"), PRIVATE, *sites, code=2)
    assert "one gather per" in sandbox.train("protocols", capable("Uncounted"), PRIVATE, code=1)


# -- compressors -------------------------------------------------------------------------------


@pytest.mark.matrix(2)
@pytest.mark.parametrize("protocol", ["'choco_sgd'", "'allreduce_sgd', aggregation='median'"])
def test_the_compressor_of_a_plugin_equals_the_built_in(sandbox, protocol):
    for name in ("half", "own_half"):
        setting = f"protocol={{name={protocol}, compressor='{name}'}}"
        sandbox.train("protocols", setting, flags=[PLUGIN], out=name)
    assert_same_weights(sandbox, "own_half", "half")


@pytest.mark.long
def test_choco_sgd_takes_a_python_compressor(sandbox):
    common = "protocol={name='choco_sgd', ratio=0.25, step_size=0.3}", FLOAT64
    sandbox.train("protocols", *common, out="built_in")
    sandbox.train("protocols", *common, *compressor("TopK"))
    assert_same_weights(sandbox, "out", "built_in", tolerance=1e-12)


@pytest.mark.long
def test_a_compressor_of_fixed_size_needs_no_gradients(sandbox):
    assert "same fraction" not in sandbox.check("protocols", *compressor("Sign"), TIMING)
    sandbox.train("protocols", *compressor("Sign"), TIMING)
