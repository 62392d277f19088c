"""`Run.replay`. PyTorch recomputes the states that the cursor reports."""

import gc
import os
import shutil
import signal
import sqlite3
import sys
import threading
import time
import urllib.request
from contextlib import closing
from pathlib import Path

import pytest
import torch
from torch.testing import assert_close

import caps_runtime as caps
from conftest import EXECUTABLE
from tasks.replayed import make_adam, make_task

TASK = f"{Path(__file__).parents[1] / 'tasks/replayed.py'}:make_task"
PROTOCOLS = Path(__file__).resolve().parents[4] / "scenarios/examples/protocols"
PEERS = {"nodes": {"count": 3}, "training": {"batch_size": 4, "epochs": 2}}
CLIENTS = {"nodes": {"count": 3}, "training": {"batch_size": 4, "rounds": 2}}
BUILT_IN = {
    **PEERS,
    "data": {"name": "synthetic", "samples_per_node": 16},
    "model": {"name": "mlp"},
}
GRADIENT = "kind = 'gradient_ready'"


@pytest.fixture(scope="module")
def train(tmp_path_factory):
    def train(scenario=PEERS, overrides=None, task=TASK, **options):
        out = tmp_path_factory.mktemp("run")
        return caps.run(scenario, task, overrides, out=out, threads=1, quiet=True, **options)

    return train


@pytest.fixture(scope="module")
def ring(train):
    return train(overrides={"optimizer.momentum": 0.9})


@pytest.fixture(scope="module")
def built_in(train):
    return train(BUILT_IN, task=None)


def assert_same_bits(actual, expected):
    assert_close(actual, expected, atol=0, rtol=0)


def debuggers():
    """Returns the ids of this process's children that serve a cursor."""
    children = " ".join(
        file.read_text() for file in Path("/proc/self/task").glob("*/children")
    ).split()
    return [
        int(pid) for pid in children if b"--channel" in Path(f"/proc/{pid}/cmdline").read_bytes()
    ]


def test_navigation_agrees_with_the_event_table(built_in):
    events = built_in.events
    with built_in.replay() as cursor:
        assert (cursor.position, cursor.event, cursor.time) == (0, None, 0)
        assert cursor.step(5).sequence == 5
        assert cursor.back(2).kind == events.kind[3]
        assert f"({len(events)} events) after event 3 at" in repr(cursor)
        assert cursor.back(9) is None and cursor.position == 0
        assert cursor.step(10**6) is None and cursor.position == len(events)
        own = events[events.destination == 2]
        assert cursor.goto(step=3, node=2).sequence == own[own.node_step == 3].index[0]
        assert cursor.goto(time=0.025).sequence == events[events.time <= 25e6].index[-1]
        assert cursor.goto(epoch=1).node_step == 4
        assert cursor.goto(0) is None
        gradients = own[own.kind == "gradient_ready"]
        found = cursor.until(f"{GRADIENT} and node = 2")
        assert (found.sequence, found.loss) == (gradients.index[0], gradients.loss.iloc[0])
        assert cursor.until("loss > 1e9") is None and cursor.event == found
        assert cursor.goto("end").sequence == len(events)
        for index in gradients.index[:-3:-1]:
            assert cursor.until("node = 2 and norm > 0", backward=True).sequence == index
        assert cursor.goto(found) == found
        why = cursor.command("why")
        assert why["command"] == "why" and "gradient_ready" in repr(why)


@pytest.mark.parametrize("servers", [0, 1])
def test_a_round_includes_the_local_steps(train, servers):
    protocol = {"name": "local_sgd", "local_steps": 3, "servers": servers}
    with train(BUILT_IN | {"protocol": protocol}, task=None).replay() as cursor:
        assert cursor.goto("round 2") == cursor.goto("step 6")
        cursor.command("back 1 round")
        assert cursor.event == cursor.goto("step 3")


@pytest.mark.parametrize("servers", [0, 1])
@pytest.mark.parametrize(
    "fault", [{"kind": "restart", "duration": "100ms"}, {"kind": "leave"}, {"kind": "join"}]
)
def test_rounds_continue_without_an_absent_node(train, servers, fault):
    scenario = {
        "protocol": {"name": "local_sgd", "local_steps": 3, "servers": servers},
        "training": {"batch_size": 4, "steps": 30},
        "fault": [{"node": 1, "at": "75ms", **fault}],
    }
    with train(BUILT_IN | scenario, task=None).replay() as cursor:
        ends = [cursor.goto(f"round {number}").sequence for number in range(1, 11)]
        assert ends == sorted(set(ends))
        for end in reversed(ends[:-1]):
            cursor.command("back round")
            assert cursor.position == end


def test_a_function_and_bisect_find_the_same_event(built_in):
    def norm(cursor):
        return (
            torch.cat([tensor.flatten() for tensor in cursor.weights(1).values()]).double().norm()
        )

    with built_in.replay(threads=1) as cursor:
        cursor.goto("end")
        threshold = norm(cursor)
        cursor.goto("start")
        threshold = (threshold + norm(cursor)) / 2
        assert norm(cursor) < threshold
        found = cursor.until(lambda state: norm(state) > threshold)
        assert found == cursor.event and found.node == 1
        assert (
            cursor.until(lambda state: state.goto("end") is None) is None and cursor.event == found
        )
        before = cursor.until(lambda state: norm(state) <= threshold, backward=True)
        assert before.sequence == found.sequence - 1
        assert cursor.bisect(f"norm(1) > {threshold}") == found


@pytest.mark.parametrize(
    ("scenario", "overrides"),
    [
        (CLIENTS, {"protocol.name": "fedavg", "model.tensors": {"3.*": "personal"}}),
        (PEERS, {"protocol.name": "async_sgd"}),
        (PEERS, {"protocol.name": "gossip_sgd", "clock.kind": "real"}),
        (PEERS, {"protocol.name": "allreduce_sgd"}),
        (PEERS, {"protocol.python": f"{PROTOCOLS}/qg_momentum.py:QgMomentumProtocol"}),
        (PEERS, {}),
    ],
)
@pytest.mark.matrix(2)
def test_gradients_equal_autograd(train, scenario, overrides):
    task = make_task()
    run = train(scenario, {"recording.snapshot_every": 1, **overrides})
    with run.replay(threads=2) as cursor:
        events = list(iter(lambda: cursor.until(f"{GRADIENT} and node = 1"), None))
        assert len(events) == 8
        for event in events + events[::-1]:  # backward, they come from the cache and snapshots
            cursor.goto(event.cause)
            task.model.load_state_dict(cursor.weights(1))
            cursor.goto(event)
            inputs, targets = task.train[cursor.batch()]
            task.model.zero_grad()
            loss = torch.nn.functional.cross_entropy(task.model(inputs), targets)
            loss.backward()
            assert loss.item() == pytest.approx(event.loss, rel=1e-5)
            trained = {
                name: parameter
                for name, parameter in task.model.named_parameters()
                if parameter.requires_grad
            }
            assert_close(
                cursor.gradient(), {name: parameter.grad for name, parameter in trained.items()}
            )


def test_the_prompt_shows_the_gradient_of_an_earlier_event(built_in):
    """The gradient must be right although the node's next computation reuses its memory."""
    with built_in.replay(threads=1) as cursor:
        cursor.command("exact on")
        cursor.goto("end")
        cursor.command("show 0 grad")
        while event := cursor.until(f"{GRADIENT} and node = 0", backward=True):
            assert cursor.command("show 0 grad")["norm"] == pytest.approx(event.norm, rel=1e-5)


def make_sgd(model):
    return torch.optim.SGD(model.parameters(), lr=0.01, momentum=0.9)


@pytest.mark.parametrize(
    ("overrides", "make_optimizer"),
    [
        ({"task.options.adam": True}, make_adam),
        ({"optimizer": {"name": "adam", "lr": 0.01}}, make_adam),
        (
            {"optimizer": {"momentum": 0.9, "groups": [{"parameters": ["3.*"], "lr": 0.1}]}},
            make_sgd,
        ),
    ],
)
def test_optimizer_state_equals_torch_optim(train, overrides, make_optimizer):
    model = make_task().model
    optimizer, parameters = make_optimizer(model), dict(model.named_parameters())
    with train(overrides=overrides).replay(threads=1) as cursor:
        for step in range(1, 6):
            cursor.goto(step=step, node=2)
            for name, gradient in cursor.gradient().items():
                parameters[name].grad = gradient
            optimizer.step()
        expected = {
            name: optimizer.state[parameter]
            for name, parameter in parameters.items()
            if parameter.requires_grad
        }
        assert_close(cursor.optimizer_state(), expected, check_dtype=False)


def test_weights_are_exact_in_both_directions(ring):
    with ring.replay(threads=1) as cursor:
        assert_same_bits(cursor.weights(0), make_task().model.state_dict())
        cursor.goto(step=3)
        early = cursor.weights(1), cursor.optimizer_state(1)
        cursor.goto("end")
        for node in range(3):
            assert_same_bits(cursor.weights(node), ring.state_dict(node))
        cursor.goto(step=3)
        assert_same_bits((cursor.weights(1), cursor.optimizer_state(1)), early)


def test_the_state_of_a_python_protocol(train):
    run = train(protocol=f"{PROTOCOLS}/qg_momentum.py:QgMomentumProtocol")
    with run.replay(threads=1) as cursor:
        cursor.goto(step=1, node=0)
        state, weights = cursor.protocol_state(), cursor.weights()
        initial = {
            name: parameter.data
            for name, parameter in make_task().model.named_parameters()
            if parameter.requires_grad
        }
        assert_same_bits(state["previous"], initial)
        rate = cursor.command("show 0 options")["options"]["optimizer"]["lr"]
        momentum = {name: 0.1 * (start - weights[name]) / rate for name, start in initial.items()}
        assert_close(state["momentum"], momentum)
        assert len(cursor.protocol_state(everything=True)) > len(state)


def test_state_per_neighbor(train):
    with train(BUILT_IN, {"protocol.name": "pdmm_sgd"}, None).replay(threads=1) as cursor:
        cursor.goto(step=3)
        duals = cursor.protocol_state(1)["outgoing_dual"]
        assert duals.keys() == {0, 2} and duals[0].keys() == cursor.gradient(1).keys()


def norm(*by_parameter):
    return (
        torch.cat([tensor.flatten() for part in by_parameter for tensor in part.values()])
        .double()
        .norm()
    )


@pytest.fixture(scope="module")
def straggling(train):
    """Synchronous PDMM. A step takes 10 ms, but 50 ms on node 2."""
    scenario = {**BUILT_IN, "node": [{"id": 2, "slowdown": 5}]}
    return train(scenario, {"protocol.name": "pdmm_sgd"}, None)


def test_the_prompt_shows_and_plots_the_cursors_state(straggling):
    with straggling.replay(threads=1) as cursor:
        event = cursor.goto(step=4, node=1)
        shown, state = cursor.command("show 1 state"), cursor.protocol_state(1)
        assert state.keys() == {"outgoing_dual", "received.dual", "received.weights"}
        fields = {
            f"{name}[{neighbor}]": state[name][neighbor] for name in state for neighbor in (0, 2)
        }
        assert {layer["name"] for layer in shown["layers"]} == fields.keys()
        assert shown["norm"] == pytest.approx(norm(*fields.values()).item())

        earlier = cursor.command(f"print 1 at node = 1 and sequence < {event.sequence}")["count"]
        duals = state["outgoing_dual"]
        for suffix, expected in ("", norm(*duals.values())), ("[2]", norm(duals[2])):
            (curve,) = cursor.command(f"plot state outgoing_dual{suffix} 1")["series"]
            assert curve["points"][earlier] == pytest.approx([cursor.time, expected.item()])
        with pytest.raises(caps.RunError, match=r"declares outgoing_dual, received\.dual"):
            cursor.command("plot state duals")


def test_a_message_has_the_fields_that_were_sent(straggling):
    with straggling.replay(threads=1) as cursor:
        event = cursor.until("kind = 'dual' and source = 2 and step = 3")
        fields = {
            field["name"]: field["norm"] for field in cursor.command("show message")["fields"]
        }
        cursor.goto(event.cause)
        dual = cursor.protocol_state(2)["outgoing_dual"][event.node]
        sent = {"dual": norm(dual).item(), "weights": norm(cursor.weights(2)).item()}
        assert fields == pytest.approx(sent)
        with pytest.raises(caps.RunError, match="event 1 is not a message"):
            cursor.command("show message 1")


def test_scalars_are_shown_by_value(train):
    with train(BUILT_IN, {"protocol.name": "push_sum"}, None).replay(threads=1) as cursor:
        cursor.goto(step=2)
        shown, state = cursor.command("show 0 state"), cursor.protocol_state(0)
        assert float(shown.text.split("\nweight = ")[1]) == state["weight"].item()
        assert shown["norm"] == pytest.approx(norm(state["sum"]).item())
        assert cursor.command("plot state weight")["metric"] == "weight"


def test_who_waits_for_the_straggler(straggling):
    with straggling.replay(threads=1) as cursor:
        cursor.goto(time=0.13)
        rows = [
            (node["activity"], node["for"], node["since"])
            for node in cursor.command("nodes")["nodes"]
        ]
        assert rows == [("waiting", 2, "110ms")] * 2 + [("computing", None, "100ms")]
        assert "waiting for node 2 since 110ms" in cursor.command("show 0").text
        assert cursor.until("node = 0 and waited = 0.04 and waited_for = 2").time == 150e6
        assert [0.15, 0.04] in cursor.command("plot waited 0")["series"][0]["points"]
        assert cursor.command("print max(waited) as w, min(test_loss)")["rows"][0]["w"] == 0.04


def test_a_server_waits_and_so_does_a_last_step(train):
    scenario = {**BUILT_IN, "node": [{"id": 2, "slowdown": 5}]}
    with train(scenario, {"protocol.name": "sync_sgd"}, None).replay(threads=1) as cursor:
        cursor.goto(time=0.38)
        assert "waiting for node 2 since 350ms" in cursor.command("show 3").text
        assert "waiting for node 2 since 360ms" in cursor.command("show 0").text


def test_a_run_without_waits_has_none_to_plot(train):
    with train(BUILT_IN, {"nodes.count": 1}, None).replay(threads=1) as cursor:
        assert "no node waited" in cursor.command("plot waited").text


def test_help_abbreviates_generated_names(straggling):
    with straggling.replay(threads=1) as cursor:
        text = cursor.command("help conditions").text
        assert "edge.distance.*" in text and "edge.distance.0" not in text


def test_servers_and_idle_clients(train):
    run = train(CLIENTS, {"protocol.name": "scaffold"})
    with run.replay(threads=1) as cursor:
        cursor.goto("end")
        assert_same_bits(cursor.weights(3), run.state_dict())
        *clients, server = (cursor.protocol_state(node)["control"] for node in range(4))
        assert_close(server, {name: sum(client[name] for client in clients) / 3 for name in server})
        with pytest.raises(caps.RunError, match="client between two rounds"):
            cursor.weights(0)
        with pytest.raises(caps.RunError, match="node 3 has computed no gradient"):
            cursor.gradient(3)


def test_a_rejected_gradient_is_available(train):
    with pytest.raises(caps.RunError, match="nan") as failure:
        train(overrides={"task.options.poison": 7})
    with failure.value.run.replay(threads=1) as cursor:
        cursor.until(f"{GRADIENT} and loss is null")
        assert 7 in cursor.batch()
        assert cursor.gradient()["0.weight"].isnan().all()
        assert cursor.weights()["0.weight"].isfinite().all()


def test_a_fork_starts_at_the_cursor(built_in, tmp_path):
    with built_in.replay(threads=1) as cursor:
        cursor.goto(step=4)
        fork = cursor.fork({"optimizer.lr": 0.5}, out=tmp_path, threads=1, quiet=True)
        with fork.replay(threads=1) as branch:
            branch.goto(cursor.position)
            assert_same_bits(branch.weights(0), cursor.weights(0))
            branch.goto("end")
            assert_same_bits(branch.weights(0), fork.state_dict(0))
    assert fork.summary["mean_test_loss"] != built_in.summary["mean_test_loss"]


def test_a_fork_at_the_start_equals_a_new_run(train, built_in, tmp_path):
    overrides = {"optimizer.lr": 0.5, "link.latency": "7ms", "compute.step_time": "3ms"}
    fork = built_in.fork(0, overrides, out=tmp_path, threads=1, quiet=True)
    expected = train(BUILT_IN, overrides, None)
    assert fork.events.time.equals(expected.events.time)
    with fork.replay(threads=1) as cursor:
        cursor.goto("end")
        assert_same_bits(cursor.weights(0), expected.state_dict(0))


def test_errors_leave_the_cursor_usable(built_in):
    with built_in.replay() as cursor:
        with pytest.raises(caps.RunError, match="pass a node"):
            cursor.weights()
        cursor.goto(2)
        for call, message in [
            (lambda: cursor.goto(10**6), "does not exist"),
            (lambda: cursor.goto(step=99, node=0), "node 0 did not complete step 99"),
            (lambda: cursor.goto(step=1, node=9), "node 9 does not exist"),
            (lambda: cursor.weights(9), "node 9 does not exist"),
            (lambda: cursor.gradient(0), "no gradient up to event 2"),
            (lambda: cursor.until("los > 1"), "los"),
            (lambda: cursor.step(1, "week"), "week"),
        ]:
            with pytest.raises(caps.RunError, match=message):
                call()
        with pytest.raises(TypeError, match="expected one of"):
            cursor.goto(1, time=1)
        with pytest.raises(ZeroDivisionError):
            cursor.until(lambda _: 1 / 0)
        assert cursor.step().sequence == 3
    with pytest.raises(ValueError, match="closed"):
        cursor.step()


def test_tensors_need_trust_but_navigation_does_not(ring):
    with caps.load(ring.folder).replay() as cursor:
        assert cursor.until(GRADIENT).loss > 0
        for read in (cursor.weights, cursor.gradient, cursor.protocol_state, cursor.batch):
            with pytest.raises(caps.RunError, match=r"load\(folder, trust=True\)"):
                read()


def test_damaged_recordings(built_in, tmp_path):
    file = Path(shutil.copy(built_in.folder / "run.caps", tmp_path))
    with closing(sqlite3.connect(file)) as database, database:
        database.execute("UPDATE event SET loss = 9e999 WHERE loss IS NOT NULL")
    with caps.load(tmp_path).replay(threads=1) as cursor:
        assert cursor.until(GRADIENT).loss == float("inf")
        with pytest.raises(caps.RunError, match="loss"):
            cursor.weights()
    file.write_bytes(b"not a recording")
    with pytest.raises(caps.RunError, match=r"run\.caps") as failure:
        caps.load(tmp_path).replay()
    assert failure.value.exit_code == 3


def test_the_process_ends_with_the_cursor(built_in):
    with built_in.replay():
        assert len(debuggers()) == 1
    assert not debuggers()
    cursor = built_in.replay()
    del cursor
    gc.collect()
    assert not debuggers()


def test_ctrl_c_during_a_call(built_in, monkeypatch):
    monkeypatch.setenv("CAPS_RUNTIME", EXECUTABLE)  # SIGSTOP cannot be forwarded

    def interrupt():
        while sys._current_frames()[main].f_code.co_name != "readinto":
            time.sleep(0.01)
        signal.pthread_kill(main, signal.SIGINT)

    main = threading.get_ident()
    with built_in.replay(threads=1) as cursor:
        cursor.goto(step=2)
        event, weights = cursor.event, cursor.weights()
        os.kill(*debuggers(), signal.SIGSTOP)  # makes the next call hang
        threading.Thread(target=interrupt, daemon=True).start()
        with pytest.raises(KeyboardInterrupt):
            cursor.step()
        assert not debuggers() and cursor.event == event
        assert_same_bits(cursor.weights(), weights)


def test_the_viewer_opens_at_the_cursor_in_a_frame(built_in):
    with built_in.replay() as cursor:
        cursor.goto(17)
        with (
            cursor.viewer(open_browser=False) as viewer,
            urllib.request.urlopen(viewer.url) as page,
        ):
            assert viewer.url.endswith("#event=17")
            assert f'<iframe src="{viewer.url}"' in viewer._repr_html_()
            ancestors = page.headers["Content-Security-Policy"].partition("frame-ancestors")[2]
    assert "http://localhost:*" in ancestors.split() and not {"*", "http:"} & {*ancestors.split()}
