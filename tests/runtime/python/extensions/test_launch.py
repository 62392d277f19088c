"""Unmodified torch.distributed scripts, against real Gloo and closed forms."""

import importlib.util
import json
import re
import subprocess
import sys
import textwrap
from pathlib import Path

import psutil
import pytest
import torch
from pytest import approx

from conftest import reserved_address

EXAMPLES = Path(__file__).parents[4] / "scenarios" / "examples"
SCENARIO = 'nodes.count = 3\ncompute.step_time = "30ms"\n'
#: One megabyte per second.
SLOW = "network={uplink='8Mbit/s', queueing='fair'}"
PROLOG = """\
import os, sys, time, torch, torch.distributed as dist
dist.init_process_group("gloo"); rank = dist.get_rank()
"""
needs_current = pytest.mark.skipif(torch.__version__ < "2.6", reason="needs a current PyTorch")
needs_transformers = pytest.mark.skipif(
    not importlib.util.find_spec("transformers"), reason="needs transformers"
)


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def launch(box, command, *settings, out="out", code=0):
    options = [f"--out={out}", "--force", *(f"--set={x}" for x in settings)]
    return box.command("launch", "--scenario=s.toml", *options, *command.split(), code=code)


def launch_code(box, source, *settings, **options):
    """The source starts in line 3."""
    (box.path / "script.py").write_text(PROLOG + textwrap.dedent(source).lstrip("\n"))
    return launch(box, "script.py", *settings, **options)


def run_on_gloo(box, command, ranks):
    with reserved_address() as address:
        variables = dict(zip(("MASTER_ADDR", "MASTER_PORT"), address.split(":")))
        variables |= {"WORLD_SIZE": str(ranks), "OMP_NUM_THREADS": "1", "GLOO_SOCKET_IFNAME": "lo"}
        processes = [
            subprocess.Popen(
                [sys.executable, *command.split()],
                cwd=box.path,
                env=box.environment | variables | {"RANK": str(rank), "LOCAL_RANK": str(rank)},
            )
            for rank in range(ranks)
        ]
        try:
            assert [x.wait(timeout=300) for x in processes] == [0] * ranks
        finally:
            for process in processes:
                process.kill()


def saved(box, folder, rank=0):
    return torch.load(box.path / folder / f"{rank}.pt")


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def printed(output):
    """Returns the numbers of the lines that start with "=", in ascending order."""
    return sorted(float(x) for x in re.findall(r"^= (\S+)$", output, re.MULTILINE))


# -- values


@pytest.mark.parametrize("ranks", [1, 2, 5])
@pytest.mark.matrix(2)
def test_every_call_has_the_right_result(box, ranks):
    reordering = "link={latency='5ms', jitter='4ms', duplicate=0.2}"
    output = launch(box, "scripts/collectives.py", f"nodes.count={ranks}", reordering)
    assert output.count("is done") == ranks


@pytest.mark.parametrize(
    ("command", "ranks", "tolerance"),
    [
        ("train.py buckets", 3, 1e-6),
        ("train.py gossip", 3, 0),
        ("train.py static_graph", 2, 1e-6),
        pytest.param("train.py float16", 3, 1e-3, marks=pytest.mark.long),
        pytest.param("train.py powersgd", 3, 1e-5, marks=pytest.mark.long),
        pytest.param("train.py post_local", 4, 1e-6, marks=[pytest.mark.long, needs_current]),
        pytest.param("train.py zero", 3, 1e-6, marks=pytest.mark.long),
        pytest.param("train.py fsdp2", 3, 1e-6, marks=needs_current),
        pytest.param("train.py hybrid_shards", 4, 1e-6, marks=needs_current),
        pytest.param("train.py pipeline", 2, 0, marks=needs_current),
        pytest.param("trainer.py", 2, 1e-6, marks=[needs_current, needs_transformers]),
    ],
)
def test_weights_agree_with_gloo(box, command, ranks, tolerance):
    run_on_gloo(box, f"scripts/{command} --out real", ranks)
    launch(box, f"scripts/{command} --out simulated", f"nodes.count={ranks}", SLOW)
    for rank in range(ranks):
        weights = [saved(box, x, rank)["weights"] for x in ("simulated", "real")]
        torch.testing.assert_close(*weights, rtol=0, atol=tolerance)


def test_the_seed_determines_a_script_that_sets_none(box):
    source = """
        import random, numpy
        print("=", torch.rand(()).item() + random.random() + numpy.random.rand())
    """
    first, again, other = (printed(launch_code(box, source, f"seed={x}")) for x in (1, 1, 2))
    assert first == again != other
    assert len(set(first)) == 3


def test_script_gets_its_arguments_and_ends_as_in_python(box):
    source = """
        import atexit, pickle, sys, torch
        class Net(torch.nn.Linear):
            pass
        if hasattr(torch.jit, "trace"):  # removed from recent versions
            torch.jit.trace(Net(1, 1), torch.ones(1))
        unclosed = open("arguments", "wb")
        atexit.register(lambda: pickle.dump((Net, sys.argv[1:]), unclosed))
    """
    (box.path / "script.py").write_text(textwrap.dedent(source))
    launch(box, "script.py [30,60] --seed 2 -- --help", "nodes.count=1")
    assert re.search(
        rb"Net.*\[30,60\].*--seed.*--help", (box.path / "arguments").read_bytes(), re.DOTALL
    )
    assert "unknown option" in launch(box, "--nproc-per-node 2 script.py", code=2)


def test_caps_hook_skips_layers(box):
    sent = []
    for option in ("", "--unchanged 101"):
        launch(box, f"{EXAMPLES}/scripts/caps_hook.py {option}")
        sent.append(int(box.metrics()[-1]["bytes_sent"]))
        assert float(box.metrics()[-1]["train_loss"]) < 0.5 * float(box.metrics()[0]["train_loss"])
    assert sent[0] < 0.8 * sent[1]


# -- time


def test_clocks_follow_steps_stragglers_and_sleep(box):
    source = """
        model, start = torch.nn.Linear(2, 2), time.time()
        for _ in range(10):
            model(torch.ones(2)).sum().backward()
        with torch.no_grad():
            model(torch.ones(2))
        time.sleep(3600)
        print("=", time.time() - start)
    """
    times = printed(launch_code(box, source, "node=[{id=1, slowdown=3}]"))
    assert times == approx([3600.31, 3600.31, 3600.93], abs=1e-5)
    assert summary(box)["virtual_seconds"] == approx(3600.93)
    assert [row["step"] for row in box.metrics()] == ["10"] * 3


def test_asynchronous_work_overlaps_with_computation(box):
    source = """
        work = dist.all_reduce(torch.ones(750_000), async_op=True)
        time.sleep(3)
        assert not work.is_completed()
        work.wait()
        print("=", time.monotonic())
    """
    # A ring of three sends 4/3 of 3 MB; headers and acknowledgments add to that.
    assert all(4 < x < 4.4 for x in printed(launch_code(box, source, SLOW)))


def test_buckets_overlap_with_the_backward_pass(box):
    seconds = {}
    for method in ("ddp", "buckets"):
        launch(
            box,
            f"scripts/train.py {method} --out {method} --width 128 --steps 3",
            SLOW,
            "compute.step_time=600ms",
        )
        seconds[method] = saved(box, method)["seconds"] / 2
    transfer = seconds["ddp"] - 0.6
    assert transfer == approx(4 / 3 * 4 * 51_841 / 1e6, rel=0.1)
    # Only the last of the three large layers and the input layer are exposed.
    assert seconds["buckets"] == approx(0.6 + transfer / 3, abs=0.02)


def test_data_loader_processes_keep_the_real_clock(box):
    source = """
        for x in torch.utils.data.DataLoader(range(6), batch_size=2, num_workers=1):
            dist.all_reduce(x)
        print("=", x.sum().item())
    """
    assert printed(launch_code(box, source)) == [27] * 3
    assert summary(box)["virtual_seconds"] == 0


# -- an ordinary run


def test_logged_metrics_become_columns(box):
    source = """
        import caps_runtime
        weight = torch.zeros(1, requires_grad=True)
        for step in range(1, 7):
            weight.sum().backward()
            caps_runtime.log(loss=torch.tensor(step), val_f1=rank)
        if rank == 0:
            caps_runtime.log(test_accuracy=0.5)
    """
    launch_code(box, source, "evaluation.every_steps=3")
    columns = "step", "virtual_time", "train_loss", "val_f1", "test_acc"
    rows = [
        [row[x] and float(row[x]) for x in columns] for row in box.metrics() if row["node"] == "0"
    ]
    assert rows == [[3, 0.09, 2, 0, ""], [6, 0.18, 5, 0, 0.5]]
    box.command("report", "out")
    assert "script.py" in (box.path / "out" / "report.html").read_text()
    data = json.loads(box.command("report-data", "--metrics-only", "out"))
    assert (data["model"], data["nodes_text"]) == ("script.py", "3 nodes (full)")


@pytest.mark.long
def test_commands_that_need_the_model_refuse(box):
    launch_code(box, "dist.barrier()")
    refusal = "only the launched program script.py has it"
    assert refusal in box.command("landscape", "out", "--trust", code=2)
    commands = "--command=exact on", "--command=show 0 weights"
    assert refusal in box.command("replay", "out", "--trust", *commands, code=2)
    box.command("diagnose", "out", "--trust")
    box.command("report", "out", "--trust")
    box.command("check", "out/scenario.toml", "--trust")
    box.command("compare", "out/scenario.toml", "--out=compared")


@pytest.mark.parametrize("compute", ["step_time_std='5ms'", "measure=true"])
def test_replay_and_fork_repeat_the_run(box, compute):
    launch(
        box,
        "scripts/train.py buckets --out weights",
        SLOW,
        f"compute={{step_time='10ms', {compute}}}",
    )
    original = saved(box, "weights")
    assert "--trust" in box.command("replay", "--verify", "out", code=2)
    box.command("replay", "--verify", "out", "--trust")
    box.command("fork", "out", "--at=50", "--out=same", "--trust")
    assert saved(box, "weights")["seconds"] == original["seconds"]
    box.command("fork", "out", "--at=50", "--out=fast", "--trust", "--set=network.uplink=1Gbit/s")
    assert saved(box, "weights")["seconds"] < original["seconds"]
    torch.testing.assert_close(
        saved(box, "weights")["weights"], original["weights"], rtol=0, atol=0
    )
    box.command("replay", "--verify", "fast", "--trust")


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
        ("dist.all_reduce(torch.eye(2).to_sparse())", 1, ["does not support sparse tensors"]),
        ("torch.multiprocessing.spawn(print)", 1, ["not support torch.multiprocessing.spawn"]),
        ("dist.recv(torch.ones(2), 0) if rank else dist.send(torch.ones(3), 1)", 1, ["12 bytes"]),
    ],
)
def test_failures_name_rank_and_line(box, source, code, texts):
    output = launch_code(box, source, code=code)
    for text in texts:
        assert re.search(text, output), output


def test_no_process_outlives_a_failed_run(box):
    source = """
        import subprocess
        print("=", os.getpid())
        print("=", subprocess.Popen(["sleep", "600"]).pid)
        dist.barrier()
        assert rank != 0
        dist.barrier()
    """
    ids = printed(launch_code(box, source, "nodes.count=2", code=1))
    assert len(ids) == 4
    alive = [x for x in psutil.process_iter() if x.pid in ids]
    assert all(x.status() == "zombie" for x in psutil.wait_procs(alive, timeout=10)[1])


@pytest.mark.parametrize(
    ("setting", "key"),
    [
        ("model.name=mlp", "model.name"),
        ("training.steps=5", "training.steps"),
        ("clock.kind=real", "clock.kind"),
        ("link.message_loss=0.1", "link.message_loss"),
        ("fault=[{kind='crash', at='1s'}]", "fault[0]"),
        ("node=[{id=0, peak_tflops=1}]", "node[0].peak_tflops"),
    ],
)
@pytest.mark.matrix(3)
def test_unsupported_keys_are_refused(box, setting, key):
    assert f"{key}: is not supported" in launch_code(box, "", setting, code=2)
