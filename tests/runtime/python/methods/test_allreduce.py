"""Ring all-reduce against PyTorch DDP, and its replicas under faults."""

import contextlib
import csv
import json
import os
import re
import signal
import sqlite3
import subprocess
import sys

import pytest
from safetensors.torch import load_file
from torch.testing import assert_close

from faults.test_recovery import in_processes, node_processes_of, running, wait_for_snapshots
from tasks import replicas

ALLREDUCE = "protocol.name=allreduce_sgd"
CAPS = ["protocol.compressor=caps", "protocol.block=16", "protocol.round_factor=2"]
CAPS += ["protocol.unchange_rate=50", "protocol.precision=full"]
TOP_K = ["protocol.compressor=top_k", "protocol.ratio=0.1"]
CLIPPING = ["protocol.aggregation=centered_clipping", "protocol.clip_radius=0.05"]
# State that must be copied along with the parameters.
STATEFUL = ["optimizer={name='adamw', lr=0.01}", "model.batch_norm=true"]
RING = ["protocol.collective=ring", "protocol.local_steps=3"]
PROTOCOLS = {
    "allreduce_sgd": [ALLREDUCE],
    "caps": [ALLREDUCE, *CAPS],
    "ef21": [ALLREDUCE, *TOP_K, "protocol.ef21=true"],
    "clipping": ["protocol.name=local_sgd", *RING, *TOP_K, *CLIPPING],
    "local_sgd": ["protocol.name=local_sgd", *RING],
    "diloco": ["protocol.name=diloco", *RING],
    "slowmo": ["protocol.name=slowmo", *RING, "lr_schedule={kind='cosine', unit='step', length=9}"],
}
# Node 1 completes each all-reduce 20 ms after node 0.
SLOW_EDGE = "edge=[{from=0, to=1, latency='20ms'}]"


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


def query(sandbox, sql, out="out"):
    with contextlib.closing(sqlite3.connect(sandbox.path / out / "run.caps")) as database:
        return database.execute(sql).fetchall()


def copies(sandbox):
    """Returns how often a node has received a copy of its predecessor's training state."""
    return query(sandbox, "SELECT count(*) FROM event WHERE kind = 'ring_replica'")[0][0]


def assert_identical(sandbox, nodes, out="out"):
    first, *others = (sandbox.weights(out, node) for node in nodes)
    for other in others:
        assert_close(other, first, atol=0, rtol=0)


def train_replicas(sandbox, case, nodes, *settings):
    dtype, name, options, _ = replicas.CASES[case]
    sandbox.train(
        "ring",
        ALLREDUCE,
        f"nodes.count={nodes}",
        "task.python=replicas.py:make_task",
        f"task.options.dtype={dtype}",
        f"training={{batch_size={replicas.SAMPLES}, epochs={replicas.STEPS}}}",
        f"optimizer={{name='{name}'}}",
        *(f"optimizer.{key}={value}" for key, value in options.items()),
        *settings,
    )


@pytest.fixture(scope="module")
def ddp(shared_sandbox):
    """Returns the state of the three ranks of a case."""
    folder = shared_sandbox.path
    environment = {**os.environ, "GLOO_SOCKET_IFNAME": "lo"}
    command = [sys.executable, folder / "replicas.py", folder, "3"]
    subprocess.run(command, env=environment, check=True, timeout=200)
    return lambda case: [load_file(folder / f"{case}-{rank}.safetensors") for rank in range(3)]


@pytest.mark.long
def test_node_0_with_local_buffers_is_rank_0_of_ddp(sandbox, ddp):
    train_replicas(sandbox, "momentum", 3, "model.tensors={'*'='local'}")
    assert_close(sandbox.weights(), ddp("momentum")[0], atol=1e-5, rtol=0)


@pytest.mark.parametrize(
    "variant",
    [[], ["protocol.buckets=4", "protocol.allreduce=hierarchical", "host=[{nodes=[0, 2]}]"]],
)
@pytest.mark.matrix(2)
def test_averaged_buffers_are_the_mean_over_the_ranks_of_ddp(sandbox, ddp, variant):
    train_replicas(sandbox, "adamw", 3, *variant)
    ranks = ddp("adamw")
    expected = {
        key: (sum(rank[key] for rank in ranks) / 3).to(ranks[0][key].dtype) for key in ranks[0]
    }
    assert_close(sandbox.weights(), expected, atol=1e-12, rtol=0)
    assert_identical(sandbox, range(3))


# The all-reduce of step 4 begins at 140 ms. Node 0 completes it at 160 ms, node 1 at 180 ms.
@pytest.mark.parametrize(("at", "steps_of_all"), [(150, 3), (170, 4)])
@pytest.mark.matrix(2)
def test_a_crash_neither_loses_nor_repeats_an_update(sandbox, at, steps_of_all):
    crash = f"fault=[{{node=2, at='{at}ms'}}]"
    train_replicas(sandbox, "adamw", 3, SLOW_EDGE, crash, "membership.elastic=true")
    dtype, name, options, _ = replicas.CASES["adamw"]
    model = replicas.make_model(dtype)
    optimizer = replicas.make_optimizer(model, name, options)
    for step in range(replicas.STEPS):
        nodes = 3 if step < steps_of_all else 2
        optimizer.zero_grad()
        (sum(replicas.loss(model, node, dtype) for node in range(nodes)) / nodes).backward()
        optimizer.step()
    for key, expected in model.named_parameters():
        assert_close(sandbox.weights()[key], expected.detach(), atol=1e-12, rtol=0)
    assert_identical(sandbox, [0, 1])


@pytest.mark.parametrize("nodes", [1, 2, 3, 7])
@pytest.mark.matrix(3)
def test_any_ring_size_equals_a_server_and_sends_the_minimum(sandbox, nodes):
    # Three parameters leave some of seven chunks empty.
    common = [f"nodes.count={nodes}", "data={name='least_squares', rows=42, features=3}"]
    common += [
        "model={name='least_squares', intercept=false, dtype='float64'}",
        "optimizer.lr=1e-3",
    ]
    sandbox.train("tiny", ALLREDUCE, *common)
    sandbox.train("tiny", "protocol.name=sync_sgd", *common, out="server")
    assert_close(sandbox.weights(), sandbox.weights("server", nodes), atol=1e-13, rtol=0)
    assert_identical(sandbox, range(nodes))

    sandbox.train(
        "tiny", ALLREDUCE, common[0], "model.hidden=[2000]", "training.epochs=1", out="big"
    )
    result = summary(sandbox, "big")
    model_bytes = sum(4 * tensor.numel() for tensor in sandbox.weights("big").values())
    for node in result["nodes"]:
        expected = 2 * (nodes - 1) / nodes * model_bytes * node["step"]
        assert node["bytes_sent"] == pytest.approx(expected, rel=0.01)


@pytest.mark.parametrize("name", ["local_sgd", "diloco", "slowmo"])
@pytest.mark.matrix(3)
def test_rounds_on_the_ring_equal_those_on_a_complete_graph(sandbox, name):
    common = [f"protocol.name={name}", "protocol.local_steps=7", "model.dtype=float64"]
    common += ["model.batch_norm=true", "optimizer.momentum=0.9"]
    sandbox.train("tiny", *common, "protocol.collective=ring")
    sandbox.train("tiny", *common, "topology.kind=full", out="full")
    assert_close(sandbox.weights(), sandbox.weights("full"), atol=1e-11, rtol=0)
    assert_identical(sandbox, range(5))


@pytest.mark.parametrize("rule", [[], ["protocol.error_feedback=false"]])
@pytest.mark.matrix(2)
def test_caps_equals_caps_with_a_server_and_sends_less(sandbox, rule):
    common = ["model={name='mlp', hidden=[200], dtype='float64'}", "training.epochs=4"]
    sandbox.train("tiny", ALLREDUCE, *common, out="dense")
    sandbox.train("tiny", ALLREDUCE, *common, *CAPS, *rule)
    sandbox.train("tiny", "protocol.name=sync_sgd", *common, *CAPS, *rule, out="server")
    assert_close(sandbox.weights(), sandbox.weights("server", 5), atol=1e-12, rtol=0)
    assert_identical(sandbox, range(5))
    dense, sparse = (summary(sandbox, out)["bytes_sent"] for out in ["dense", "out"])
    assert sparse < dense / 2
    with open(sandbox.path / "out" / "protocol.csv") as file:
        saved = {
            row["node"]: row["value"]
            for row in csv.DictReader(file)
            if row["name"] == "bytes_saved"
        }
    assert sum(map(float, saved.values())) == pytest.approx(dense - sparse, rel=0.02)


@pytest.mark.parametrize(
    "options",
    [
        TOP_K,
        [*TOP_K, "protocol.ef21=true"],
        ["protocol.compressor=caps", "protocol.aggregation=median"],
        ["protocol.aggregation=median"],
        [*TOP_K, *CLIPPING],
    ],
)
@pytest.mark.parametrize("name", ["allreduce_sgd", "diloco"])
@pytest.mark.matrix(3)
def test_gathered_terms_give_the_result_of_a_server(sandbox, name, options):
    common = ["model.dtype=float64", "training.epochs=2", *options]
    server = ["protocol.name=sync_sgd"]
    if name == "diloco":
        server = ["protocol.name=diloco", "protocol.local_steps=3", "protocol.servers=1"]
    sandbox.train("tiny", *PROTOCOLS[name], *common)
    sandbox.train("tiny", *server, *common, out="server")
    assert_close(sandbox.weights(), sandbox.weights("server", 5), atol=1e-12, rtol=0)
    assert_identical(sandbox, range(5))


@pytest.mark.parametrize("collective", ["ring", "neighbors"])
@pytest.mark.matrix(2)
def test_compressed_rounds_send_less(sandbox, collective):
    common = ["protocol={name='slowmo', local_steps=2}", f"protocol.collective={collective}"]
    common += ["model.hidden=[200]"]
    sandbox.train("tiny", *common, out="dense")
    sandbox.train("tiny", *common, "protocol.compressor=quantize4")
    assert summary(sandbox)["bytes_sent"] < summary(sandbox, "dense")["bytes_sent"] / 2
    assert_close(sandbox.weights(), sandbox.weights("dense"), atol=0.05, rtol=0)


@pytest.mark.parametrize("name", ["caps", "ef21", "diloco"])
@pytest.mark.parametrize("timeout", ["20ms", "adaptive"])
@pytest.mark.matrix(3)
def test_lost_messages_do_not_change_the_weights(sandbox, name, timeout):
    settings = [*PROTOCOLS[name], *STATEFUL, "training.epochs=3"]
    sandbox.train("tiny", *settings, out="lossless")
    settings += ["link={latency='1ms', message_loss=0.2, duplicate=0.1}"]
    output = sandbox.train("tiny", *settings, f"communication.timeout={timeout}")
    assert all("may lose accuracy" in line for line in output.splitlines() if "warning" in line)
    assert query(sandbox, "SELECT count(*) FROM event WHERE kind = 'probe'")[0][0] > 0
    for node in range(5):
        assert_close(sandbox.weights(node=node), sandbox.weights("lossless", node), atol=0, rtol=0)
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")
    ((last,),) = query(sandbox, "SELECT max(sequence) FROM event")
    sandbox.command("fork", "out/run.caps", f"--at={last * 9 // 10}", "--out=fork")
    assert_close(sandbox.weights("fork"), sandbox.weights(), atol=0, rtol=0)


@pytest.mark.parametrize("name", PROTOCOLS)
@pytest.mark.long
def test_survivors_are_identical_after_a_crash_at_any_time(sandbox, name):
    settings = [*PROTOCOLS[name], *STATEFUL, SLOW_EDGE, "membership.elastic=true"]
    settings += ["training={batch_size=20, steps=6}"]
    sandbox.train("tiny", *settings)
    copied = 0
    # This includes the last all-reduce and the final barrier.
    for at in range(5, int(1000 * summary(sandbox)["virtual_seconds"]), 20):
        crash = f"fault=[{{node=3, at='{at}ms'}}]"
        sandbox.train("tiny", *settings, crash, flags=["--force"])
        assert_identical(sandbox, [0, 1, 2, 4])
        copied += copies(sandbox)
    assert copied > 0


FAULTS = {
    "join": ["fault=[{kind='join', node=4, at='95ms'}]"],
    "restart": ["fault=[{kind='restart', nodes=[1, 3], at='95ms', duration='70ms'}]"],
    "checkpoint": [
        "fault=[{kind='restart', node=0, at='400ms', duration='300ms'}]",
        "membership.state_from=file",
    ],
    "pause": ["fault=[{kind='pause', node=2, at='95ms', duration='100ms'}]"],
    "split": ["fault=[{kind='partition', nodes=[0, 3], at='95ms', duration='200ms'}]"],
    "brief split": ["fault=[{kind='partition', nodes=[0, 3], at='95ms', duration='25ms'}]"],
    "cut link": ["fault=[{kind='partition', link=[1, 2], at='95ms'}]"],
}


@pytest.mark.parametrize("name", ["caps", "slowmo", "ef21", "clipping"])
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.matrix(7)
def test_all_nodes_end_identical_after_a_fault(sandbox, name, fault):
    links = "link={latency='2ms', jitter='1ms', duplicate=0.2, reorder=0.2, reorder_delay='3ms'}"
    timeout = "membership.failure_timeout=30ms"
    sandbox.train("tiny", *PROTOCOLS[name], *STATEFUL, links, timeout, *FAULTS[fault])
    assert summary(sandbox)["views"]
    assert {node["step"] for node in summary(sandbox)["nodes"]} == {60}
    assert_identical(sandbox, range(5))
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.parametrize("duration", [", duration='300ms'", ""])
@pytest.mark.matrix(2)
def test_an_isolated_node_does_not_affect_the_ring(sandbox, duration):
    # Alone, node 0 could step much faster than the ring.
    settings = [ALLREDUCE, "link.latency=5ms", "membership.failure_timeout=30ms"]
    sandbox.train("tiny", *settings, f"fault=[{{kind='partition', node=0, at='95ms'{duration}}}]")
    sql = "SELECT count(*) FROM event WHERE kind = 'gradient_ready' AND destination = 1"
    assert query(sandbox, sql) == [(60,)]
    assert {node["step"] for node in summary(sandbox)["nodes"]} == {60}
    assert_identical(sandbox, range(0 if duration else 1, 5))


def test_different_initial_weights_are_replaced_by_those_of_node_0(sandbox):
    settings = ["model.shared_init=false", "optimizer.lr=0", "training.epochs=1"]
    sandbox.train("tiny", ALLREDUCE, *settings)
    sandbox.train("tiny", "nodes.count=1", *settings, out="alone")
    assert_close(sandbox.weights(node=3), sandbox.weights("alone"), atol=0, rtol=0)


@pytest.mark.parametrize("elastic", ["false", "true"])
@pytest.mark.matrix(2)
def test_a_fork_within_an_allreduce_changes_all_replicas_alike(sandbox, elastic):
    settings = [SLOW_EDGE, f"membership.elastic={elastic}", "training={batch_size=20, steps=3}"]
    sandbox.train("tiny", ALLREDUCE, *settings)
    ((last,),) = query(sandbox, "SELECT max(sequence) FROM event")
    moved = 0
    for at in range(last // 3, last, 11):
        arguments = f"--at={at}", "--out=fork", "--force", "--set=optimizer.lr=0.5"
        moved += "instead" in sandbox.command("fork", "out/run.caps", *arguments)
        assert_identical(sandbox, range(5), "fork")
    assert moved > 0


def test_a_fork_between_an_update_and_its_count_changes_all_replicas_alike(sandbox):
    sandbox.train("tiny", ALLREDUCE, SLOW_EDGE, "training={batch_size=20, steps=3}")
    first_updates = "SELECT min(sequence) FROM event WHERE state IS NOT NULL GROUP BY node_step"
    for (at,) in query(sandbox, first_updates):
        arguments = f"--at={at}", "--out=fork", "--force", "--set=optimizer.lr=0.5"
        assert "instead" in sandbox.command("fork", "out/run.caps", *arguments)
        assert_identical(sandbox, range(5), "fork")


@pytest.mark.parametrize(("name", "loss"), [("caps", 0), ("clipping", 0.03)])
def test_processes_give_the_bits_of_the_simulation(sandbox, name, loss):
    settings = [*PROTOCOLS[name], *STATEFUL]
    sandbox.train("tiny", *settings)
    settings += [f"link.message_loss={loss}", "communication={timeout='200ms', max_missed=200}"]
    sandbox.train("tiny", *settings, out="real", flags=["--processes=3"])
    for node in range(5):
        assert_close(sandbox.weights("real", node), sandbox.weights(), atol=0, rtol=0)


@pytest.mark.long
def test_a_killed_process_rejoins_the_ring(sandbox):
    settings = [ALLREDUCE, *STATEFUL, "training.epochs=40", "compute.delay=20ms"]
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        assert run.wait(120) == 0
    assert "killed by signal 9" in summary(sandbox)["views"][0]["cause"]
    assert_identical(sandbox, range(5))
    sandbox.command("replay", "out/run.caps", "--verify")


def test_fixed_membership_names_the_lost_node(sandbox):
    output = sandbox.train("tiny", ALLREDUCE, "fault=[{node=2, at='25ms'}]", code=5)
    assert re.search(r"node 3 timed out .* waiting for the 'ring_chunk' .* from node 2", output)


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ([ALLREDUCE, "topology.kind=full"], "topology.kind: is not used"),
        ([ALLREDUCE, "communication.mode=overlap"], 'use "sync"'),
        ([ALLREDUCE, "membership={elastic=true, heal=false}"], "needs a closed ring"),
        ([*PROTOCOLS["diloco"], "protocol.servers=1"], "servers do the averaging"),
        ([*PROTOCOLS["slowmo"], "protocol.aggregation=median", "nodes.count=2"], "but the ring"),
    ],
)
@pytest.mark.matrix(3)
def test_unsupported_settings_are_refused(sandbox, settings, text):
    assert text in sandbox.train("tiny", *settings, code=2)


def test_a_choice_of_a_replaced_protocol_is_only_a_warning(sandbox):
    (sandbox.path / "served.toml").write_text(
        "data.name = 'synthetic'\nprotocol = { name = 'sync_sgd', weighting = 'samples' }"
    )
    check = "check", "served.toml", "--set=protocol.name=allreduce_sgd"
    assert "'samples' is unknown to the selected component" in sandbox.command(*check)
    assert "unknown value" in sandbox.command(*check, "--set=protocol.weighting=samples", code=2)
    assert "unknown value" in sandbox.command(*check[:2], "--set=protocol.name=rabbit", code=2)
