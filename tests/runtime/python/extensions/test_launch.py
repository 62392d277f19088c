"""Unmodified torch.distributed scripts, against real Gloo and closed forms."""

import importlib.util
import json
import re
import textwrap

import psutil
import pytest
import torch
from pytest import approx

from launching import (
    PROLOG,
    SLOW,
    launch,
    launch_code,
    printed,
    run_on_gloo,
    saved,
    summary,
)

needs_transformers = pytest.mark.skipif(
    not importlib.util.find_spec("transformers"), reason="needs transformers"
)


# -- values


@pytest.mark.parametrize("ranks", [1, 2, 5])
@pytest.mark.matrix(2)
def test_every_call_has_the_right_result(sandbox, ranks):
    reordering = "link={latency='5ms', jitter='4ms', duplicate=0.2}"
    output = launch(sandbox, "scripts/collectives.py", f"nodes.count={ranks}", reordering)
    assert output.count("is done") == ranks


@pytest.mark.parametrize(
    ("command", "ranks", "tolerance"),
    [
        ("train.py buckets", 3, 1e-6),
        ("train.py gossip", 3, 0),
        ("train.py static_graph", 2, 1e-6),
        pytest.param("train.py float16", 3, 1e-3, marks=pytest.mark.long),
        pytest.param("train.py powersgd", 3, 1e-5, marks=pytest.mark.long),
        pytest.param("train.py post_local", 4, 1e-6, marks=pytest.mark.long),
        pytest.param("train.py zero", 3, 1e-6, marks=pytest.mark.long),
        ("train.py fsdp2", 3, 1e-6),
        ("train.py hybrid_shards", 4, 1e-6),
        ("train.py pipeline", 2, 0),
        pytest.param("trainer.py", 2, 1e-6, marks=needs_transformers),
    ],
)
def test_weights_agree_with_gloo(sandbox, command, ranks, tolerance):
    run_on_gloo(sandbox, f"scripts/{command} --out real", ranks)
    launch(sandbox, f"scripts/{command} --out simulated", f"nodes.count={ranks}", SLOW)
    for rank in range(ranks):
        weights = [saved(sandbox, folder, rank)["weights"] for folder in ("simulated", "real")]
        torch.testing.assert_close(*weights, rtol=0, atol=tolerance)


def test_groups_split_into_ranks_of_their_parent(sandbox):
    source = """
        from datetime import timedelta
        if hasattr(dist, "set_timeout"):
            dist.set_timeout(timedelta(minutes=1))
        parent = dist.new_group([1, 2, 3], backend="nccl")
        if rank:
            part = dist.split_group(parent, [[0, 2]])
            if rank != 2:
                assert dist.get_backend_config(part) == "cuda:nccl"
                dist.all_reduce(total := torch.tensor(rank), group=part)
                print("=", total.item())
        print("=", dist.split_group(split_ranks=[[0], [1, 2, 3]]).size())
    """
    assert printed(launch_code(sandbox, source, "nodes.count=4")) == [1, 3, 3, 3, 4, 4]


def test_the_seed_determines_a_script_that_sets_none(sandbox):
    source = """
        import random, numpy
        print("=", torch.rand(()).item() + random.random() + numpy.random.rand())
    """
    first, again, other = (
        printed(launch_code(sandbox, source, f"seed={seed}")) for seed in (1, 1, 2)
    )
    assert first == again != other
    assert len(set(first)) == 3


def test_script_gets_its_arguments_and_ends_as_in_python(sandbox):
    source = """
        import atexit, pickle, sys, torch
        class Net(torch.nn.Linear):
            pass
        if hasattr(torch.jit, "trace"):  # removed from recent versions
            torch.jit.trace(Net(1, 1), torch.ones(1))
        unclosed = open("arguments", "wb")
        atexit.register(lambda: pickle.dump((Net, sys.argv[1:]), unclosed))
    """
    (sandbox.path / "script.py").write_text(textwrap.dedent(source))
    launch(sandbox, "script.py [30,60] --seed 2 -- --help", "nodes.count=1")
    assert re.search(
        rb"Net.*\[30,60\].*--seed.*--help", (sandbox.path / "arguments").read_bytes(), re.DOTALL
    )
    assert "unknown option" in launch(sandbox, "--nproc-per-node 2 script.py", code=2)


def test_chaos_refuses_a_launched_program(sandbox):
    (sandbox.path / "s.toml").write_text('protocol.name = "torch_distributed"')
    output = sandbox.command("chaos", "s.toml", code=2)
    assert "protocol.name: torch_distributed runs a launched program, but chaos" in output


# -- time


def test_clocks_follow_steps_stragglers_and_sleep(sandbox):
    source = """
        model, start = torch.nn.Linear(2, 2), time.time()
        for _ in range(10):
            model(torch.ones(2, requires_grad=True)).sum().backward()
        with torch.no_grad():
            model(torch.ones(2))
        time.sleep(3600)
        print("=", time.time() - start)
    """
    times = printed(launch_code(sandbox, source, "node=[{id=1, slowdown=3}]"))
    # Ten steps take 30 ms each, and the forward pass a third of that. Node 1 is three times slower.
    assert times == approx([3600.31, 3600.31, 3600.93], abs=1e-5)
    assert summary(sandbox)["virtual_seconds"] == approx(3600.93)
    assert [row["step"] for row in sandbox.metrics()] == ["10"] * 3


@pytest.mark.parametrize("op", ["SUM", "MAX"])
def test_asynchronous_work_overlaps_with_computation(sandbox, op):
    source = f"""
        work = dist.all_reduce(torch.ones(750_000), dist.ReduceOp.{op}, async_op=True)
        time.sleep(3)
        assert not work.is_completed()
        work.wait()
        print("=", time.monotonic())
    """
    # A ring of three sends 4/3 of 3 MB; headers and acknowledgments add to that.
    assert printed(launch_code(sandbox, source, SLOW)) == [pytest.approx(4.2, abs=0.2)] * 3


def test_buckets_overlap_with_the_backward_pass(sandbox):
    seconds = {}
    for method in ("ddp", "buckets"):
        launch(
            sandbox,
            f"scripts/train.py {method} --out {method} --width 128 --steps 3",
            SLOW,
            "compute.step_time=600ms",
        )
        # The script does not time the first of its three steps.
        seconds[method] = saved(sandbox, method)["seconds"] / 2
    transfer = seconds["ddp"] - 0.6
    # A ring of three sends 4/3 of the model's 51,841 floats, at 1 MB/s.
    assert transfer == approx(4 / 3 * 4 * 51_841 / 1e6, rel=0.1)
    # Only the last of the three large layers and the input layer are exposed.
    assert seconds["buckets"] == approx(0.6 + transfer / 3, abs=0.02)


def test_data_loader_processes_keep_the_real_clock(sandbox):
    source = """
        for x in torch.utils.data.DataLoader(range(6), batch_size=2, num_workers=1):
            dist.all_reduce(x)
        print("=", x.sum().item())
    """
    assert printed(launch_code(sandbox, source)) == [27] * 3
    assert summary(sandbox)["virtual_seconds"] == 0


# -- an ordinary run


def test_logged_metrics_become_columns(sandbox):
    source = """
        import caps_runtime
        weight = torch.zeros(1, requires_grad=True)
        for step in range(1, 7):
            weight.sum().backward()
            caps_runtime.log(loss=torch.tensor(step), val_f1=rank)
        if rank == 0:
            caps_runtime.log(test_accuracy=0.5)
    """
    launch_code(sandbox, source, "evaluation.every=3steps")
    columns = "step", "virtual_time", "train_loss", "val_f1", "test_acc"
    rows = [
        [row[column] and float(row[column]) for column in columns]
        for row in sandbox.metrics()
        if row["node"] == "0"
    ]
    assert rows == [[3, 0.09, 2, 0, ""], [6, 0.18, 5, 0, 0.5]]
    assert "--trust" not in sandbox.command("report", "out")
    assert "does not run a launched program again" in sandbox.command("report-data", "out")
    assert "script.py" in (sandbox.path / "out" / "report.html").read_text()
    data = json.loads(sandbox.command("report-data", "--metrics-only", "out"))
    assert (data["model"], data["nodes_text"]) == ("script.py", "3 nodes (full)")


def test_a_logged_metric_whose_column_is_taken_gets_a_suffix(sandbox):
    source = """
        import caps_runtime
        torch.zeros(1, requires_grad=True).sum().backward()
        caps_runtime.log(samples=5, acc=0.25, accuracy=0.5, **{"top-5": 1, "top/5": 2})
    """
    launch_code(sandbox, source)
    row = sandbox.metrics()[0]
    names = "samples_2", "acc", "acc_2", "top_5", "top_5_2"
    assert [float(row[f"train_{name}"]) for name in names] == [5, 0.25, 0.5, 1, 2]


def test_the_scalars_of_backward_are_recorded(sandbox):
    source = """
        weight = torch.ones((), device="cuda", requires_grad=True)
        optimizer, scaler = torch.optim.SGD([weight], lr=0), torch.cuda.amp.GradScaler()
        for step in range(1, 6):
            torch.autograd.grad(100 * weight, weight)
            (100 * weight).backward(torch.ones(()))
            for _ in range(2):
                scaler.scale(step * weight / 2).backward()
            scaler.step(optimizer)
            scaler.update()
    """
    settings = "nodes.count=1", "evaluation.every=2steps"
    output = launch_code(sandbox, source, *settings, flags="--emulate-cuda")
    assert [float(row["train_backward_loss"]) for row in sandbox.metrics()] == [1.5, 3.5, 5]
    assert "train backward_loss 3.5000" in output and "train loss" not in output


def test_the_report_draws_the_backward_loss(sandbox):
    source = """
        for step in range(3):
            time.sleep(1)
            torch.full((1,), float(step), requires_grad=True).backward()
    """
    launch_code(sandbox, source, "nodes.count=2", "evaluation.every=1steps")
    sandbox.command("report", "out")
    assert "Training backward_loss by time" in (sandbox.path / "out/report.html").read_text()


def test_the_report_ranks_lines_by_waiting_time(sandbox):
    # python.current_pytorch imports this file without pandas.
    from caps_runtime.report.data import parse
    from caps_runtime.report.tables import call_table

    source = """
        for _ in range(3):
            hidden = dist.all_reduce(torch.ones(1), async_op=True)
            time.sleep(5)
            hidden.wait()
            dist.all_reduce(torch.ones(1))
            time.sleep(10 * rank)
            dist.all_reduce(torch.ones(1))
            torch.ones(1, requires_grad=True).backward()
            time.sleep(100 - time.monotonic() % 100)
    """
    (sandbox.path / "a,b.py").write_text(PROLOG + textwrap.dedent(source).lstrip())
    launch(sandbox, "a,b.py", "nodes.count=2", "link.latency=1s", "evaluation.every=1steps")
    for run in "out", "out/run.caps":
        data = parse(sandbox.command("report-data", "--metrics-only", run).encode())
        # A ring of two takes two hops. The late rank finds its first message waiting.
        assert call_table(data).cells() == [
            ["all_reduce at a,b.py:9", "6", "19.500", "33.000"],
            ["all_reduce at a,b.py:7", "6", "6.000", "6.000"],
            ["all_reduce at a,b.py:4", "6", "0.000", "0.000"],
        ]
    sandbox.command("report", "out")
    page = (sandbox.path / "out/report.html").read_text()
    assert "all_reduce at a,b.py:9" in page
    assert "Training backward_loss by time" not in page  # it is constant
    assert not re.search(r"fashion_mnist|lenet5|\bsgd\b", page)


@pytest.mark.long
def test_compare_shows_the_logged_metrics(sandbox):
    source = """
        import caps_runtime, torch
        for step in range(1, 8):
            torch.zeros(1, requires_grad=True).sum().backward()
            if step == 3:
                caps_runtime.log(loss=0.25, val_loss=2, test_accuracy=0.5)
    """
    (sandbox.path / "script.py").write_text(textwrap.dedent(source))
    protocol = "protocol = {name = 'torch_distributed', script = 'script.py'}"
    (sandbox.path / "a.toml").write_text(
        f"nodes.count = 2\nevaluation.every = '2 steps'\n{protocol}"
    )
    sandbox.command("compare", "a.toml", "--out=compared")
    table = (sandbox.path / "compared/table.md").read_text().splitlines()
    assert "test accuracy (%) | validation loss | training loss |" in table[0]
    assert "50.00 | 2.0000 | 0.2500 |" in table[2]
    for run in "compared/a/seed-1", "compared/a/seed-1/run.caps":
        final = json.loads(sandbox.command("report-data", "--metrics-only", run))["final"]
        assert (final["mean_train_loss"], final["mean_test_acc"]) == (0.25, 0.5)


@pytest.mark.long
def test_commands_that_need_the_model_refuse(sandbox):
    launch_code(sandbox, "dist.barrier()")
    refusal = "only the launched program script.py has it"
    assert refusal in sandbox.command("landscape", "out", "--trust", code=2)
    commands = "--command=exact on", "--command=show 0 weights"
    assert refusal in sandbox.command("replay", "out", "--trust", *commands, code=2)
    sandbox.command("report", "out", "--trust")
    sandbox.command("check", "out/scenario.toml", "--trust")
    sandbox.command("compare", "out/scenario.toml", "--out=compared")


@pytest.mark.parametrize("compute", ["step_time_std='5ms'", "measure=true"])
@pytest.mark.matrix(2)
def test_replay_and_fork_repeat_the_run(sandbox, compute):
    launch(
        sandbox,
        "scripts/train.py buckets --out weights",
        SLOW,
        f"compute={{step_time='10ms', {compute}}}",
    )
    original = saved(sandbox, "weights")
    assert "--trust" in sandbox.command("replay", "--verify", "out", code=2)
    sandbox.command("replay", "--verify", "out", "--trust")
    sandbox.command("fork", "out", "--at=50", "--out=same", "--trust")
    assert saved(sandbox, "weights")["seconds"] == original["seconds"]
    sandbox.command(
        "fork", "out", "--at=50", "--out=fast", "--trust", "--set=network.uplink=1Gbit/s"
    )
    assert saved(sandbox, "weights")["seconds"] < original["seconds"]
    torch.testing.assert_close(
        saved(sandbox, "weights")["weights"], original["weights"], rtol=0, atol=0
    )
    sandbox.command("replay", "--verify", "fast", "--trust")


# -- errors


@pytest.mark.parametrize(
    ("source", "code", "texts"),
    [
        (
            "dist.all_reduce(torch.ones(2, 3 + (rank == 2)))",
            1,
            [
                r"rank 0: all_reduce\(float32 \[2, 3\], op=SUM\) at \S+script.py:3",
                r"rank 2: .*\[2, 4\]",
            ],
        ),
        (
            "dist.broadcast(torch.ones(1), src=rank)",
            1,
            ["mismatched collectives", "src=0", "src=1"],
        ),
        (
            "dist.send(torch.ones(5), (rank + 1) % 3)",
            5,
            ["deadlocked", r"node 2 .* send\(float32 \[5\], tag=0\) at \S+script.py:3 from node 0"],
        ),
        ("rank == 1 or dist.barrier()", 5, [r"node 2 .* barrier\(\) at \S+:3 from node 1"]),
        ("1 / (rank - 1)\ndist.barrier()", 1, ["rank 1: .*ZeroDivisionError", "script.py.*line 3"]),
        ("sys.exit(rank // 2 * 7)", 1, [r"rank 2: .*sys.exit\(7\)"]),
        ("rank and os.kill(os.getpid(), 9)", 1, ["rank 1: .*signal"]),
        ("dist.split_group(split_ranks=[[0, 1], [1]])", 1, ["different ranks below 3"]),
        ("dist.all_reduce(torch.eye(2).to_sparse())", 1, ["does not support sparse tensors"]),
        ("dist.recv(torch.ones(2), 0) if rank else dist.send(torch.ones(3), 1)", 1, ["12 bytes"]),
    ],
)
def test_failures_name_rank_and_line(sandbox, source, code, texts):
    output = launch_code(sandbox, source, code=code)
    for text in texts:
        assert re.search(text, output), output


def test_no_process_outlives_a_failed_run(sandbox):
    source = """
        import subprocess
        print("=", os.getpid())
        print("=", subprocess.Popen(["sleep", "600"]).pid)
        dist.barrier()
        assert rank != 0
        dist.barrier()
    """
    ids = printed(launch_code(sandbox, source, "nodes.count=2", code=1))
    assert len(ids) == 4
    alive = [process for process in psutil.process_iter() if process.pid in ids]
    assert all(process.status() == "zombie" for process in psutil.wait_procs(alive, timeout=10)[1])


@pytest.mark.parametrize(
    ("setting", "key"),
    [
        ("model.name=mlp", "model.name"),
        ("training.steps=5", "training.steps"),
        ("clock.kind=real", "clock.kind"),
        ("link.message_loss=0.1", "link.message_loss"),
        ("fault=[{kind='crash', node=0, at='1s'}]", "fault[0]"),
        ("node=[{id=0, peak_tflops=1, delay='1s'}]", "node[0].peak_tflops"),
    ],
)
@pytest.mark.matrix(3)
def test_unsupported_keys_are_refused(sandbox, setting, key):
    assert f"{key}: is not supported" in launch_code(sandbox, "", setting, code=2)
