"""What the author of a protocol is told about a mistake.

tests/plugins/faulty/tutorial_mistakes.cpp plants mistakes in the protocol of the C++ tutorial.
"""

import json
import os
from pathlib import Path

import pytest

PLUGIN = os.environ.get("CAPS_TEST_MISTAKES")
CRASH = 'fault=[{node=0, at="35ms"}]'
ELASTIC = "membership.elastic=true"


def train(sandbox, mistake, *settings, code):
    settings = "protocol.name=grace_sgd", f"protocol.mistake={mistake}", *settings
    return sandbox.train("protocols", *settings, flags=[f"--plugin={PLUGIN}"], code=code)


def failed_checks(sandbox, *arguments):
    """Returns the finding of each failed check."""
    _, output = sandbox.execute("test-protocol", *arguments, "--timeout=200", "--json")
    checks = json.loads(output)["checks"]
    return {check["name"]: check["found"] for check in checks if check["result"] == "failed"}


def planted(mistake):
    return PLUGIN, "--protocol=grace_sgd", f"--set=protocol.mistake={mistake}"


@pytest.mark.parametrize(
    ("mistake", "code", "symptom", "remedy"),
    [
        ("undeclared_continuation", 1, "tutorial_mistakes.cpp:", "add declare<"),
        ("no_handler", 1, "calls 'push'", "add on<push>("),
        ("no_timer", 1, "node 4, which holds the request", "every request gets its reply()"),
        ("uncounted", 5, "node 4 is idle, and has counted 0 of", "finish_step()"),
        ("no_restart", 5, "node 0 is idle, and has counted 1 of", "starts the node's next"),
        ("in_place", 1, "'gradient' was modified in place", "a + b, not a += b"),
        ("wrong_server", 1, "there is no node 5", "the ids are 0 to 4"),
        ("ignores_end", 5, "it has finished", "call finish() in the callback neighbor_finished"),
    ],
)
def test_a_run_names_the_mistake_and_its_remedy(sandbox, mistake, code, symptom, remedy):
    output = train(sandbox, mistake, code=code)
    assert symptom in output
    assert remedy in output


@pytest.mark.parametrize(
    ("settings", "cause", "callback"),
    [([], "Node 0 has crashed", "lose"), ([ELASTIC], "node 0 crashed", "enter_view")],
)
def test_a_barrier_that_ignores_a_crash_ends_the_run(sandbox, settings, cause, callback):
    # Node 0 is slow, so the server already holds the other pushes when it crashes.
    output = train(sandbox, "barrier", CRASH, "node.0.slowdown=100", *settings, code=5)
    assert output.count("error:") == 1
    assert "node 4 holds a request of node" in output
    assert "does not handle the loss of" in output
    assert cause in output
    assert f"Override {callback}()" in output


def test_a_role_that_needs_no_lost_node_survives_it(sandbox):
    train(sandbox, "none", CRASH, code=0)


def test_a_barrier_waits_for_a_node_that_is_only_slow(sandbox):
    train(sandbox, "barrier", "node.0.slowdown=100000", "training.epochs=1", code=0)


@pytest.mark.parametrize(
    ("mistake", "check", "texts"),
    [
        ("undeclared_version", "resume from a snapshot", ["(a worker) sends", "declares: none."]),
        ("undeclared_waiting", "unchanged fork", ["node 4 (a server)", "missing from state()"]),
        ("stale_weights", "convergence", ["adopt the weights that they receive"]),
        ("own_random", "identical on 1 and 2 threads", ["random numbers and the time from the"]),
        ("barrier", "crash of any one node", ["Node 0 has crashed", "Override lose()"]),
    ],
)
@pytest.mark.long
def test_a_failed_check_names_the_mistake(sandbox, mistake, check, texts):
    found = failed_checks(sandbox, *planted(mistake))[check]
    assert [text for text in texts if text not in found] == [], found


def test_no_check_passes_because_its_runs_abort(sandbox):
    _, output = sandbox.execute("test-protocol", *planted("uncounted"), "--timeout=10", "--json")
    passed = [x["name"] for x in json.loads(output)["checks"] if x["result"] == "passed"]
    assert passed == ["options"]


def test_a_failure_on_ideal_links_is_explained_once_in_80_columns(sandbox):
    del sandbox.environment["CAPS_NO_WRAP"]
    output = sandbox.command("test-protocol", *planted("no_handler"), "--out=out", code=1)
    assert output.count("on<push>") == output.count("To reproduce") == 1
    assert [x for x in output.splitlines() if len(x) > 80 and "caps_runtime" not in x] == []


@pytest.mark.parametrize(
    ("arguments", "failed"),
    [
        (["admm.py:Admm", "--set=protocol.dual_step=0"], ["convergence"]),
        (["admm.py:Admm"], []),
        (["admm.py:Penalty"], []),
    ],
)
@pytest.mark.long
def test_an_admm_converges_only_with_its_dual_update(sandbox, arguments, failed):
    found = failed_checks(sandbox, *arguments)
    assert list(found) == failed, found
    assert all("The models settle at a distance" in text for text in found.values())


@pytest.mark.parametrize(
    ("right", "wrong", "check", "remedy"),
    [
        ('node.optimizer_step(node.state["momentum"])', "pass", "convergence", "optimizer_step()"),
        ("message_vectors = 2", "", "message sizes", "with message_vectors"),
        ('state = {"momentum": caps.State("zeros")}', "", "ideal links", "with caps_runtime.State"),
    ],
)
@pytest.mark.long
def test_a_mistake_in_the_python_tutorial_is_named(sandbox, right, wrong, check, remedy):
    tutorial = (Path(__file__).parents[4] / "runtime/docs/tutorials/python_protocol.md").read_text()
    code = tutorial.partition("```python\n")[2].partition("```")[0]
    (sandbox.path / "mistaken.py").write_text(code.replace(right, wrong))
    assert remedy in failed_checks(sandbox, "mistaken.py:MomentumSgdProtocol")[check]


def test_a_declared_bias_is_a_note_of_check(sandbox):
    output = sandbox.check(
        "protocols", "protocol.python=admm.py:Penalty", "partition.kind=dirichlet"
    )
    assert "biased objective on non-IID data: a finite penalty" in output


def test_a_deadlock_of_a_python_protocol_names_the_crash(sandbox):
    idle = "protocol.python=roles.py:Faulty", 'protocol.code="pass"'
    output = sandbox.train("protocols", *idle, CRASH, code=1)
    assert "the run is deadlocked" in output
    assert "Node 0 has crashed before. Override lose()" in output
