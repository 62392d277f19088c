"""Invariants of a run under faults. Each check yields its violations as text."""

import contextlib
import sqlite3
from collections import defaultdict

from cluster import caps_runtime, read_summary

# The timing alone moves the accuracy of async_sgd by up to three points.
ACCURACY_TOLERANCE = 0.05


def query(results, sql):
    uri = f"{(results / 'run.caps').as_uri()}?mode=ro"
    with contextlib.closing(sqlite3.connect(uri, uri=True)) as recording:
        recording.row_factory = sqlite3.Row
        return recording.execute(sql).fetchall()


def check_termination(outcome):
    """All faults heal, so the run must finish, if necessary by being resumed."""
    if outcome.hung:
        yield f"hang: no evaluation for {outcome.longest_stall:.0f} s"
    elif outcome.exit_codes[-1] != 0:
        yield f"unfinished: the head's exit codes are {outcome.exit_codes}"


def check_elections(outcome):
    """Each term has one leader, and the results are not those of a deposed leader."""
    terms = [term for term, _ in outcome.elections]
    if len(set(terms)) < len(terms):
        yield f"elections: a term has two leaders: {sorted(outcome.elections)}"
    final = outcome.results.resolve()
    # The leader of a later term has a directory only if it found the run unfinished.
    started = [term for term in terms if (final.parent / f"term-{term}").exists()]
    if started and final.name != f"term-{max(started)}":
        yield f"elections: {final.name} finished the run after term {max(started)} had started"


def check_delivered_once(results):
    """No incarnation of a node handles a message or computes a step twice."""
    seen = defaultdict(set)
    for event in query(results, "SELECT * FROM event ORDER BY sequence"):
        node = event["destination"]
        # A start event begins a new incarnation, which may repeat the work of the previous one.
        if event["kind"] == "start":
            seen[node].clear()
            continue
        if event["kind"] == "gradient_ready":
            what = f"its step {event['step']}"
        elif event["bytes"] > 0 and event["source"] >= 0:
            what = f"message {event['message']} of node {event['source']}"
        else:
            continue
        if what in seen[node]:
            yield f"duplicate: node {node} repeats {what} in event {event['sequence']}"
        seen[node].add(what)


def check_applied_once(results):
    """No server applies a gradient twice, even if it restarts and the worker resends."""
    histories = defaultdict(dict)
    sql = "SELECT * FROM event WHERE kind = 'gradient' AND state NOT NULL ORDER BY sequence"
    for event in query(results, sql):
        server, version = event["destination"], event["node_step"]
        # A restarted server loses the updates after the version that it recovers.
        history = {
            update: applied_at
            for update, applied_at in histories[server].items()
            if applied_at < version
        }
        what = f"step {event['step']} of worker {event['source']} at version {event['version']}"
        if what in history:
            yield f"duplicate: server {server} applies {what} again in event {event['sequence']}"
        histories[server] = {**history, what: version}


def check_replay(results):
    replay = caps_runtime(results, "replay", "--verify", "run.caps", check=False)
    if replay.returncode != 0:
        yield f"replay: {replay.stdout.strip()}"


def check_accuracy(results, undisturbed):
    """A run whose accuracy has suffered must not have the status `ok`."""
    summary = read_summary(results)
    found, expected = summary["mean_test_acc"], read_summary(undisturbed)["mean_test_acc"]
    if summary["status"] == "ok" and found < expected - ACCURACY_TOLERANCE:
        yield f"accuracy: {found:.1%} instead of {expected:.1%}, but the status is ok"


def check_same_weights(results, undisturbed):
    """Holds for a synchronous protocol if no message was lost."""
    files = sorted(undisturbed.glob("*.safetensors"))
    if not files:
        yield "weights: the undisturbed run has none to compare with"
    for file in files:
        found = results / file.name
        if not found.exists() or found.read_bytes() != file.read_bytes():
            yield f"weights: {file.name} differs from the undisturbed run"


def violations(outcome, undisturbed):
    """Returns the violations of the invariants that hold under every schedule."""
    if found := list(check_termination(outcome)):
        return found
    results = outcome.results
    found = [*check_elections(outcome), *check_accuracy(results, undisturbed)]
    if not (results / "run.caps").exists():
        return [*found, "replay: the run has no run.caps"]
    return [
        *found,
        *check_delivered_once(results),
        *check_applied_once(results),
        *check_replay(results),
    ]
