"""Runs that lose Python executors, nodes, or a part of their recording."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import time

import numpy as np
import pandas as pd
import pytest

from faults.test_recovery import (
    in_processes,
    node_processes_of,
    query,
    results,
    running,
    summary,
    wait_for,
    wait_for_events,
    wait_for_snapshots,
)

MORTAL = "task.python=mortal.py:task", "training.accumulation_steps=2", "training.batch_size=2"


@pytest.mark.long
def test_replaced_executors_change_no_bit(sandbox):
    settings = *MORTAL, "protocol.python=mortal.py:Protocol"
    sandbox.train("ring", *settings, out="reference")
    for places, flags in [
        (["load", "evaluate", "update", "later", "idle"], []),
        (["gradient"], ["--processes=2"]),
    ]:
        for place in places:
            (sandbox.path / f"die-{place}").touch()
        output = sandbox.train("ring", *settings, flags=[*flags, "--force"], threads=1)
        assert output.count("repeating the request in a new executor") == len(places)
        assert summary(sandbox)["status"] == "ok"
        assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]
        assert summary(sandbox)["mean_test_loss"] == summary(sandbox, "reference")["mean_test_loss"]


@pytest.mark.long
def test_a_run_that_failed_by_accident_is_verified(sandbox):
    (sandbox.path / "die-memory").touch()
    sandbox.train("ring", *MORTAL, code=1)
    (events,) = query(sandbox.path / "out/run.caps", "SELECT count(*) FROM event")
    output = sandbox.command("replay", "out/run.caps", "--verify", "--trust")
    assert f"{events} events, all as recorded" in output
    assert "ends early, because the run failed: node 0 at step 2" in output
    (sandbox.path / "diverge").touch()
    assert "differs" in sandbox.command("replay", "out/run.caps", "--verify", "--trust", code=1)


SLOW = ["training.epochs=30", "compute.delay=10ms"]


@pytest.fixture(scope="module")
def killed(shared_sandbox):
    """Returns a sandbox with the recording parts of a killed run in out/.

    The results of an undisturbed run are in reference/.
    """
    shared_sandbox.train("tiny", *SLOW, out="reference")
    with running(shared_sandbox, *in_processes(SLOW)) as run:
        wait_for_snapshots(shared_sandbox, run, 3)
        wait_for_events(shared_sandbox, run)
        for pid in [run.pid, *(node_pids := node_processes_of(run))]:
            os.kill(pid, signal.SIGSTOP)
        for pid in node_pids:
            os.kill(pid, signal.SIGKILL)
    return shared_sandbox


def drop_log(part):
    os.remove(f"{part}-wal")


def cut(part):
    drop_log(part)
    os.truncate(part, 20_000)


def end_early(part):
    """Keeps the first transaction with events, as a full disk does."""
    with contextlib.closing(sqlite3.connect(part)) as database, database:
        seal, events = database.execute(
            "SELECT id, events FROM seal WHERE events > 0 ORDER BY id"
        ).fetchone()
        database.execute("DELETE FROM seal WHERE id > ?", [seal])
        for table in "event", "note", "snapshot", "payload":
            database.execute(f"DELETE FROM {table} WHERE sequence > ?", [events])
    for log in part.parent.glob(f"{part.name}-last*"):
        log.unlink()


@pytest.mark.parametrize(
    ("damage", "remark"),
    [
        (drop_log, "process 0 of 3: recording part is truncated after event 0"),
        (cut, "part-0.caps: skipped, because it is cut off"),
        (end_early, "process 0 of 3: recording part is truncated after event"),
    ],
)
@pytest.mark.matrix(3)
def test_a_damaged_part_blocks_nothing(killed, damage, remark):
    out = damage.__name__
    folder = shutil.copytree(killed.path / "out", killed.path / out)
    damage(folder / "part-0.caps")
    parts = sorted(folder.glob("part-?.caps"))
    assert remark in killed.command("merge", *parts, f"--out={out}.caps")
    assert "all as recorded" in killed.command("replay", f"{out}.caps", "--verify")
    assert remark in killed.command("resume", out)
    assert results(killed, out)[0] == results(killed, "reference")[0]
    output = killed.command("replay", f"{out}/run.caps", "--verify")
    assert "all as recorded; skipped" in output
    assert "a recording part is missing or ends early" in output


def test_a_single_part_is_not_replayed(killed):
    assert "'merge'" in killed.command("replay", "out/part-1.caps", "--verify", code=2)


def assert_final_means(sandbox, output, excluded):
    rows = pd.read_csv(sandbox.path / "out/metrics.csv")
    rows = rows[~rows.node.isin(excluded)]
    last = rows.groupby("node").tail(1)
    # A node's last row has no training metrics if it took no step after the row before.
    trained = rows[rows.train_samples > 0].groupby("node").tail(1)
    expected = {
        "mean_test_acc": last.test_acc.mean(),
        "worst_test_loss": last.test_loss.max(),
        "mean_train_loss": np.average(trained.train_loss, weights=trained.train_samples),
    }
    assert summary(sandbox)["excluded_nodes"] == excluded
    reports = [
        sandbox.command("report-data", source, "--metrics-only")
        for source in ["out", "out/run.caps"]
    ]
    reports = [json.loads(report)["final"] for report in reports]
    for figures in summary(sandbox), *reports:
        assert {key: figures[key] for key in expected} == pytest.approx(expected)
    lines = [text for text in output.splitlines() if text.startswith("result ")]
    if summary(sandbox)["status"] == "failed":
        assert not lines
        return
    (line,) = lines
    assert f"accuracy {100 * expected['mean_test_acc']:.2f} %" in line
    assert ("lost or departed" in line) == bool(excluded)


def test_final_means_exclude_nodes_that_left_or_crashed(sandbox):
    faults = "{kind='leave', node=1, at='60ms'}, {node=3, at='120ms'}, {node=0, at='220ms'}"
    assert_final_means(sandbox, sandbox.train("tiny", f"fault=[{faults}]"), [0, 1, 3])


def test_final_means_weight_the_nodes_that_finished_early(sandbox):
    straggler = "protocol.name=ad_psgd", "compute.delay=10ms", "node=[{id=1, delay='50ms'}]"
    by_time = "evaluation.every=70ms", "checkpoint.every=0"
    output = sandbox.train("tiny", "training.epochs=2", *straggler, *by_time)
    assert_final_means(sandbox, output, [])


@pytest.mark.parametrize(("elastic", "code"), [("true", 0), ("false", 5)])
@pytest.mark.long
def test_final_means_exclude_the_nodes_of_a_lost_process(sandbox, elastic, code):
    with sandbox.start(*in_processes([*SLOW, f"membership.elastic={elastic}"])) as run:
        try:
            wait_for_snapshots(sandbox, run, 3)
            *others, _ = node_processes_of(run)
            while run.poll() is None:  # an elastic run restarts the process
                for pid in set(node_processes_of(run)) - set(others):
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)
                time.sleep(0.02)
            output = run.stdout.read()
        finally:
            run.kill()
    assert run.returncode == code, output
    assert_final_means(sandbox, output, [2])


@pytest.mark.parametrize(("elastic", "code"), [("true", 0), ("false", 5)])
@pytest.mark.matrix(2)
def test_the_traffic_of_a_killed_process_counts(sandbox, elastic, code):
    """The process is killed after at least 120 of 600 steps, and before any evaluation."""
    settings = ["training.epochs=120", "evaluation.every=120", "checkpoint.every=0"]
    settings += ["compute.delay=10ms", f"membership.elastic={elastic}"]

    def has_trained():
        with contextlib.suppress(sqlite3.Error):
            part = sandbox.path / "out/part-0.caps"
            return query(part, "SELECT count(*) FROM event WHERE node_step > 120") != [0]

    with running(sandbox, *in_processes(settings)) as run:
        wait_for(has_trained, run)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        assert run.wait(120) == code
    between_nodes = "FROM event WHERE source NOT IN (-1, destination) AND kind = 'parameters'"
    [arrived] = query(sandbox.path / "out/run.caps", f"SELECT count(*) {between_nodes}")
    # Two nodes send two messages per step. Their last reports of progress die with the process,
    # and on a busy machine, these may cover many steps.
    assert summary(sandbox)["messages_sent"] >= arrived - 2 * 2 * 50
