"""What must hold for every scenario. A property returns whether it applied."""

import contextlib
import csv
import hashlib
import itertools
import json
import math
import random
import re
import shutil
import sqlite3
import tomllib
from statistics import fmean

from safetensors.numpy import load_file

from caps_runtime.report.curves import mean_line
from caps_runtime.report.data import read_metrics
from generated.declarations import matches
from generated.strategies import to_toml

FILE = "scenario.toml"
BAD_INPUT, DIVERGED, LOST, INTERRUPTED = 2, 4, 5, 130

#: With these keys, a node may continue without a message.
LOSSY = (
    "fault *.message_loss communication.timeout* membership.failure_timeout protocol.deadline "
    "protocol.backup_workers availability.file"
)
#: With these, a mean is not that of the given values.
APPROXIMATE = "protocol.compressor protocol.aggregation protocol.allreduce_dtype privacy.level"
#: The results of these protocols depend on the order of arrival.
ASYNCHRONOUS = "ad_psgd async_* easgd fedbuff ringmaster_asgd *:FreeSites"
#: These keys decide when models are evaluated.
CUTS = "evaluation.every checkpoint.every checkpoint.keep checkpoint.best"
#: With these, training depends on the evaluations.
DECIDING = "stopping.* privacy.max_epsilon membership.state_from"
#: The most steps per node that a generated run may plan.
STEPS_MAX = 2000


class TooManyStepsError(Exception):
    """A scenario is valid, but takes too long for a test."""


def keys_of(scenario):
    """Includes the keys within arrays of tables."""
    result = set(scenario)
    for name, value in scenario.items():
        if "." not in name and isinstance(value, list):
            result |= {f"{name}.{key}" for entry in value for key in entry}
    return result


class Case:
    """A scenario and its run in out/first, with which the properties compare other runs."""

    def __init__(self, sandbox, scenario):
        self.sandbox, self.scenario = sandbox, dict(scenario)
        self.protocol = scenario.get("protocol.name") or scenario["protocol.python"]
        self.is_synchronous = not (
            self.has(LOSSY)
            or matches(self.protocol, ASYNCHRONOUS)
            or scenario.get("protocol.asynchronous")
            or scenario.get("communication.mode", "sync") != "sync"
        )
        if self.has("protocol.operations"):
            if self.protocol.endswith("Neighbors"):
                self.scenario["protocol.punctual"] = self.is_synchronous
            self.scenario["protocol.exact"] = not self.has(APPROXIMATE)
            self.scenario["protocol.complete"] = not self.has(LOSSY + " membership.elastic")
        self.text = to_toml(self.scenario)
        self.commands = []

    @property
    def is_evaluated_by_time(self):
        keys = "evaluation.every", "checkpoint.every"
        return any(str(self.scenario.get(key)).endswith("ms") for key in keys)

    @property
    def has_parts(self):
        return self.scenario.get("task.options", {}).get("parts", False)

    def has(self, patterns):
        return any(matches(key, patterns) for key in keys_of(self.scenario))

    def start(self):
        shutil.rmtree(self.folder(""), ignore_errors=True)
        (self.sandbox.path / FILE).write_text(self.text)
        self.require_few_steps(FILE)
        self.code = self.train("first")
        self.first_output = self.output

    def execute(self, *arguments, **options):
        self.commands.append(arguments)
        code, self.output = self.sandbox.execute(*arguments, **options)
        return code

    def train(self, out, *flags, threads=1, **options):
        arguments = f"--scenario={FILE}", f"--out=out/{out}", f"--threads={threads}", "--quiet"
        return self.execute(*arguments, *flags, **options)

    def require_few_steps(self, file):
        """Raises `TooManyStepsError` if a run would take so long that it looks hung.

        A simulated GPU can make a step of these tiny models take nanoseconds, so that even a short
        `training.duration` holds millions of them. And with the default timeout, each lost message
        may cost ten seconds, which hold hundreds of evaluations by time.
        """
        has_duration = "training.duration" in (self.sandbox.path / file).read_text()
        has_short_timeout = self.scenario.get("communication.timeout", "").endswith("ms")
        waits_long = self.has("*.message_loss") and not (has_duration or has_short_timeout)
        if waits_long and self.is_evaluated_by_time:
            raise TooManyStepsError
        if has_duration and self.has("*.gpu *.peak_tflops"):
            code, output = self.sandbox.execute("check", file, "--json", "--trust")
            if code != 0:  # the run itself will be refused
                return
            plan, _ = json.JSONDecoder().raw_decode(output, output.index("{\n"))
            if (plan["steps"] or 0) > STEPS_MAX:
                raise TooManyStepsError

    def train_variant(self, out, without, settings):
        """Trains without the keys that match `without`, and with further `settings`."""
        keys = dict(self.scenario)
        keys |= {f"training.{key}": x for key, x in keys.pop("training", {}).items()}
        kept = {key: x for key, x in keys.items() if not matches(key, without)}
        (self.sandbox.path / f"{out}.toml").write_text(to_toml(kept | settings))
        self.require_few_steps(f"{out}.toml")
        return self.execute(f"--scenario={out}.toml", f"--out=out/{out}", "--threads=1", "--quiet")

    def expect(self, code, expected=0):
        assert code == expected, f"exit code {code} instead of {expected}: {self.output}"

    def is_refused(self, code, out):
        """Also checks that a refusal is one error that names a line or key, before training."""
        if code != BAD_INPUT:
            return False
        # The task's own exception, such as batch normalization of one sample, has its traceback,
        # and then the advice for that mistake.
        details = r"\nTraceback.*(\n .*)+\n.*(\nThe batch had one sample\..*)?"
        text = re.sub(rf"(?<=the task raised ValueError){details}", "", self.output)
        lines = [x for x in text.splitlines() if not x.startswith("warning: ")]
        assert len(lines) == 1, f"not one line: {self.output}"
        assert re.match(r"error: (\w+\.toml|--|\w+\.\w+: )", lines[0]), (
            f"no location: {self.output}"
        )
        assert not (self.folder(out) / "metrics.csv").exists(), f"refused late: {self.output}"
        return True

    def positions(self, length, count):
        """Draws indices from the scenario's seed, so that its file determines all commands."""
        generator = random.Random(self.scenario["seed"])
        return [int(generator.random() * length) for _ in range(count)]

    def folder(self, out="first"):
        return self.sandbox.path / "out" / out

    def summary(self, out="first"):
        return json.loads((self.folder(out) / "summary.json").read_text())

    def query(self, statement, out="first"):
        if not (file := self.folder(out) / "run.caps").exists():
            return []
        with contextlib.closing(sqlite3.connect(file)) as recording:
            return recording.execute(statement).fetchall()

    def events(self, out="first"):
        return self.query("SELECT chain FROM event ORDER BY sequence", out)

    def weights(self, out):
        return {
            f"{file.name}: {name}": hashlib.sha256(tensor.tobytes()).digest()
            for file in self.folder(out).glob("*.safetensors")
            for name, tensor in load_file(file).items()
        }

    def results(self, out):
        result = self.weights(out) | {"events": self.events(out)}
        for file in self.folder(out).glob("*.csv"):
            rows = csv.DictReader(file.read_text().splitlines())
            result[file.name] = [row | {"wall_time": None} for row in rows]
        return result

    def expect_same(self, read, out):
        a, b = read("first"), read(out)
        differing = sorted(key for key in a.keys() | b.keys() if a.get(key) != b.get(key))
        assert not differing, f"out/first and out/{out} differ in {', '.join(differing[-6:])}"


def ends(case):
    """No crash, deadlock or internal error, and a node is lost only if a setting can cause that."""
    if case.has_parts and case.has(LOSSY) and "swarm.py shows how" in case.first_output:
        return False  # the pipeline has no spare stages
    if case.scenario.get("task.autocast") == "float16" and "no loss scaling" in case.first_output:
        return False  # only a run shows whether a protocol's function steps the optimizer
    allowed = (0, DIVERGED, LOST) if case.has(LOSSY) else (0, DIVERGED)
    assert case.code in allowed, f"exit code {case.code}: {case.first_output}"
    assert not re.search("deadlock|Traceback|AssertionError", case.first_output), case.first_output
    return True


def averages(case):
    """A composed protocol checks each mean; an elastic run must not hide its error."""
    if not case.scenario.get("protocol.exact"):
        return False
    log = (case.folder() / "log.txt").read_text()
    assert "AssertionError" not in log, log
    return True


def threads(case):
    case.expect(case.train("threads", threads=2), case.code)
    case.expect_same(case.results, "threads")
    return True


def replay(case):
    if not case.events():
        return False
    case.expect(case.execute("replay", "out/first", "--verify", "--trust", "--threads=1"))
    return True


def fork(case):
    if not case.events():
        return False
    for at in set(case.positions(len(case.events()), 2)):
        flags = f"--at={at}", f"--out=out/fork{at}", "--trust", "--threads=1", "--quiet"
        case.expect(case.execute("fork", "out/first", *flags), case.code)
        case.expect_same(case.results, f"fork{at}")
    return True


def idle_change(case):
    """A fork that sets a key to the value that it already has reloads all changeable settings."""
    if not case.events():
        return False
    [at] = case.positions(len(case.events()) // 2, 1)
    setting = f"--set=link.latency={case.scenario.get('link.latency', '0s')}"
    flags = f"--at={at}", "--out=out/changed", "--trust", "--threads=2", "--quiet"
    code = case.execute("fork", "out/first", setting, *flags)
    if case.is_refused(code, "changed"):
        return False
    case.expect(code, case.code)
    case.expect_same(case.results, "changed")
    return True


def resume(case):
    if case.code != 0 or case.scenario.get("recording.level") == "off":
        return False
    [row] = case.positions(len(case.sandbox.metrics("out/first")) // 2, 1)
    code = case.train("resumed", interrupt_at=row)
    if code == 0:  # it finished first
        return False
    case.expect(code, INTERRUPTED)
    case.expect(case.execute("resume", "out/resumed", "--trust", "--threads=1", "--quiet"))
    case.expect_same(case.results, "resumed")
    return True


def has_same_weights(case, out, *flags):
    if case.code != 0 or not case.is_synchronous or not case.weights("first"):
        return False
    # A run that ends at a time takes more steps if they are faster.
    if case.has("training.duration") or (case.is_evaluated_by_time and case.has(DECIDING)):
        return False
    code = case.train(out, *flags)
    if case.is_refused(code, out):
        return False
    case.expect(code)
    # Buffers are merged when a collective ends, which may be in any step that it overlaps.
    overlaps = "overlap" in case.scenario.get("protocol.operations", "")
    timed = "*.running_*" if overlaps else ""
    case.expect_same(
        lambda x: {k: v for k, v in case.weights(x).items() if not matches(k, timed)}, out
    )
    return True


def processes(case):
    # On the real clock, privacy noise is not seeded.
    return not case.has("privacy.level") and has_same_weights(case, "processes", "--processes=2")


def network(case):
    # The order of a ring changes the rounding.
    return not case.has("protocol.ring_order protocol.allreduce") and has_same_weights(
        case,
        "network",
        "--set=network={uplink='5Mbit/s', latency='3ms'}",
        "--set=link={latency='9ms', jitter='6ms'}",
    )


def target(case):
    """A target of the model's own shapes changes neither time nor bytes."""
    layout = case.query("SELECT value FROM meta WHERE key = 'layout'")
    if case.code != 0 or case.has("target.* model.tensors") or case.has_parts or not layout:
        return False
    resolved = tomllib.loads((case.folder() / FILE).read_text())
    tensors = [x for x in json.loads(layout[0][0]) if x["kind"] != "buffer"]
    shapes = [f"{x['kind']} {'x'.join(map(str, x['shape']))}" for x in tensors]
    code = case.train(
        "target",
        f"--set=target={{shapes={shapes}, dtype='{resolved['model']['dtype']}'}}",
    )
    if case.has("protocol.aggregation") and case.is_refused(code, "target"):
        return False
    case.expect(code)
    costs = "virtual_seconds", "bytes_sent", "messages_sent"
    case.expect_same(lambda out: {key: case.summary(out)[key] for key in costs}, "target")
    return True


def scores(case):
    """Each saved result model reproduces its reported test loss."""
    if case.code != 0 or case.has("target.timing_only"):
        return False
    summary = case.summary()
    nodes = summary["result"]["nodes"]
    reported = {x["node"]: x["test_loss"] for x in summary["nodes"] if x["node"] in nodes}
    # `evaluate` uses the whole common test set.
    if not nodes or summary["result"]["test_data"] == "own" or case.has("evaluation.test_samples"):
        return False
    files = [f"out/first/{'model' if case.has_parts else node}.safetensors" for node in nodes]
    case.expect(case.execute("evaluate", *files, "--json", "--trust", "--threads=1"))
    scored = json.loads(case.output[case.output.index("{\n") :])["files"]
    for node, score in zip(nodes, scored, strict=True):
        assert math.isclose(score["loss"], reported.get(node) or 0, rel_tol=1e-6), (
            f"{score['file']} has the loss {score['loss']}, but {reported.get(node)} was reported"
        )
    return True


def prefix(case):
    """At a constant learning rate, a run that ends at a time is the beginning of a longer one."""
    if case.code != 0:
        return False
    without = f"training.epochs training.steps training.rounds lr_schedule.* {CUTS} {DECIDING}"
    earlier, last = {}, {}
    for out, duration in ("short", "105ms"), ("long", "160ms"):
        settings = {"training.duration": duration, "evaluation.every": "35ms"}
        code = case.train_variant(out, without, settings)
        if case.is_refused(code, out) or code == DIVERGED or (code == LOST and case.has(LOSSY)):
            return False
        case.expect(code)
        rows = case.results(out)["metrics.csv"]
        # A task's training metrics get their columns only once a step has reported them.
        filled = [{column: cell for column, cell in row.items() if cell} for row in rows]
        earlier[out] = [row for row in filled if int(row["interval"]) < 3]
        last[out] = {x["node"]: x for x in rows if int(x["interval"]) == 3}
    assert earlier["short"] == earlier["long"], "out/short and out/long differ before the last cut"
    result = case.summary("short")["result"]
    # At the end, personal models get the server's shared tensors.
    columns = ["step"] if result["models"] == "personal" else ["step", "test_loss"]
    for node in map(str, result["nodes"]):
        if node in last["long"]:  # an offline node has only a final row
            a, b = ([rows[node][x] for x in columns] for rows in last.values())
            assert a == b, f"node {node} ends out/short with {a}, but has {b} in out/long"
    return True


def curves(case):
    """Each point of a curve by time is the mean of the nodes' latest values until then."""
    if case.code != 0:
        return False
    rows = [x for x in case.sandbox.metrics("out/first") if x.get("test_loss")]
    if not rows or not case.summary()["result"]["nodes"]:
        return False
    rows.sort(key=lambda x: float(x["virtual_time"]))
    line = mean_line(read_metrics(case.folder()), "test_loss", "time")
    assert len(line.x), "the curve by time is empty"
    for time, value in dict(zip(line.x, line.y, strict=True)).items():
        known = [x for x in rows if float(x["virtual_time"]) <= time + 1e-10]
        latest = {x["node"]: float(x["test_loss"]) for x in known}
        if len(latest) > 1:  # the server's initial model stood for the personal ones
            latest.pop(str(case.scenario["nodes.count"]), None)
        # The mean leaves out lost nodes.
        sizes = range(1, len(latest) + 1) if case.has(LOSSY) else [len(latest)]
        if case.has_parts:  # each node reports the score of the joined model
            sizes = [1]
        groups = (x for size in sizes for x in itertools.combinations(latest.values(), size))
        assert any(x and math.isclose(fmean(x), value, rel_tol=1e-6) for x in groups), (
            f"the test loss at {time} s is drawn as {value}, but the nodes have {latest}"
        )
    return True


def evaluations(case):
    """Cuts in the middle of steps and rounds change no weights."""
    if case.code != 0 or case.has(DECIDING) or not case.weights("first"):
        return False
    interval = f"{1 + int(case.summary()['virtual_seconds'] * 1e6 / 23)}us"
    code = case.train_variant("often", CUTS, {"evaluation.every": interval})
    if case.is_refused(code, "often"):
        return False
    case.expect(code)
    case.expect_same(case.weights, "often")
    return True


def chaos(case):
    """The invariants of `chaos`, whose bounds on time and consensus presume ordinary settings."""
    if not (case.has("protocol.name") and case.has("fault")):
        return False
    structure = "nodes.* topology.* communication.kind communication.steps protocol.name "
    structure += "protocol.collective protocol.servers protocol.buffer_size protocol.local_steps"
    kept = {key: x for key, x in case.scenario.items() if matches(key, structure)}
    (case.sandbox.path / "chaos.toml").write_text(to_toml(kept))
    seed = case.scenario["seed"] + 1
    code = case.execute("chaos", "chaos.toml", "--runs=1", f"--first-seed={seed}")
    if case.is_refused(code, "chaos") and "without faults" not in case.output:
        return False
    case.expect(code)
    return True


PROPERTIES = [
    ends,
    averages,
    threads,
    fork,
    idle_change,
    resume,
    replay,
    processes,
    network,
    target,
    scores,
    prefix,
    curves,
    evaluations,
    chaos,
]
