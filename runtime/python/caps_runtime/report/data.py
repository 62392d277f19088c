"""The data of a run that reports and plots use, from the internal command `report-data`.

The runtime reads the files and aggregates the metrics (runtime/reporting/report), so that a report
agrees with summary.json. Times are in seconds. A missing value is None; a measured one may be NaN.
A position is a point of progress in the run's `unit`, such as epoch 3. For a record, the comments
below list its fields.
"""

from __future__ import annotations

import json
import os
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import pandas as pd

from .. import _program
from .formats import Metric

Record = dict[str, Any]

#: The training metric for the scalar on which a launched script calls `backward`.
BACKWARD_LOSS = "backward_loss"
#: A launched script's protocol metrics. Their subject is a communication call with its source line.
CALL_METRICS = ("call_count", "call_wait_seconds")

#: The keys of [compute] that determine the step time, and their defaults in TOML syntax.
_DEFAULT_STEP = {
    "step_time": '"10ms"',
    "trace": '""',
    "gpu": '"none"',
    "peak_tflops": "0.0",
    "measure": "false",
}


@dataclass
class Analysis:
    """The results that need the recorded events, the model or the dataset.

    Attributes:
        remarks: Sentences that say why parts of the analysis are missing.
        first_abnormal_value: The event, node, summary, details (sentences) and replay command of
            that field of summary.json; None if the run has none.
        step_losses: The node, step, time and training loss of each gradient. In a large run, an
            entry is the mean of several steps.
        staleness_counts: Pairs of a staleness, in updates, and its message count.
        staleness_by_time: Records of a time, and the mean, min and max of the messages' staleness.
        idle_times: Records of node, position and value. The value is the node's time so far without
            a gradient computation.
        time_breakdown: How each node spent its time, and the traffic of each link.
        speedups: The time that each improved resource would save. Both have the format of
            `report --json`.
        link_capacities: The capacity of each link of the time breakdown, as text.
        graph: The topology, as nodes (a count), columns (of a grid, else 0), drawable (whether it
            is small enough), facts (sentences) and edges. An edge has from, to, weight, and its
            last row of edges.csv.
        models: The classification results of each model: name, node (None for the averaged model),
            samples, correct, class_names and confusion (actual class, predicted class, count). The
            fields classes, macro and weighted hold the precision, recall, f1 and samples of each
            class, and their two averages.
    """

    remarks: list[str]
    first_abnormal_value: Record | None
    step_losses: list[list[float]]
    staleness_counts: list[list[int]]
    staleness_by_time: list[Record]
    idle_times: list[Record]
    time_breakdown: Record
    speedups: Record
    link_capacities: list[str]
    graph: Record
    models: list[Record]


@dataclass
class RunData:
    """The settings, outcome and metrics of a finished or partial run."""

    #: The version of the runtime that read the run.
    program_version: str
    #: The path that was read (a directory or a recording), and that of the recording, if any.
    source: str
    recording: str
    #: The resolved scenario as TOML, and as pairs of a full key and a value in TOML syntax.
    scenario: str
    settings: list[list[str]]
    name: str
    protocol: str
    model: str
    dataset: str
    topology: str
    clock: str
    seed: int
    #: The number of training nodes. Parameter servers have higher IDs.
    nodes: int
    #: Maps each role, such as "client", to the end (exclusive) of its range of node IDs, ascending.
    roles: dict[str, int]
    #: Whether the task has parts. All rows of an evaluation then have the joined model's scores.
    has_parts: bool
    #: Such as "6 clients, 2 sites, 1 server".
    nodes_text: str
    #: "epoch", "step", "round", or "interval" for a run that is evaluated at fixed times.
    unit: str
    #: The planned length of the run in `unit`; 0 if the scenario gives it in another unit.
    planned_length: int
    #: The `status` field of summary.json; empty until the run has ended.
    status: str
    #: Why the run is incomplete; empty if it succeeded.
    problem: str
    warnings: list[str]
    #: The version and the arithmetic kernels of the runtime that made the run, and the run's start
    #: time. Each may be empty.
    version: str
    kernels: str
    started: str
    wall_seconds: float | None
    processes: int
    #: Whether settings changed during the run, as in a fork.
    has_scenario_changes: bool
    #: The nodes that the final metrics leave out.
    excluded_nodes: list[int]
    #: The names of all metrics, such as "acc".
    metrics: list[str]
    primary_metric: str
    #: The final metrics, named as in summary.json.
    final: Record
    #: The fields compute_utilization, tokens_per_second and bytes_between_sites of summary.json,
    #: where present.
    throughput: Record
    #: A sentence on which results are projected to the large model of [target]; empty without one.
    target_note: str
    #: `network.host_profile`: the framework whose measured communication overheads are simulated.
    host_profile: str
    #: Whether the user has set `compute.step_time`, even if to its default value.
    states_step_time: bool
    #: The guarantee of a run with differential privacy, if it was computed.
    epsilon: float | None
    #: The rows of metrics.csv: node, position, step, time, total_bytes (of all nodes), and the
    #: columns that were measured, such as test_acc.
    rows: list[Record]
    #: Each node's last values, as a row, by ascending ID.
    last_rows: dict[int, Record]
    #: How to draw each column that is no metric of the model: column, name (of the file), title,
    #: axis, scale, is_shared (by all nodes) and is_maximum (over the nodes, instead of their mean).
    charts: list[Record]
    #: By column, the points of `curve` and of `curve_by_position`.
    curves: dict[str, list[list[float]]]
    means: dict[str, list[list[float]]]
    #: The consensus distance by round: step, consensus_distance.
    rounds: list[Record]
    #: The protocol's metrics: node, position, name, subject (such as a layer; may be empty), value.
    protocol_metrics: list[Record]
    #: The successive lists of live nodes: view (its number), time, from_step (negative for
    #: immediately), members, cause.
    views: list[Record]
    #: The cost of membership changes, as a sentence; may be empty.
    availability: str
    _analysis: Analysis | None = None

    @property
    def analysis(self) -> Analysis:
        assert self._analysis is not None, "read_metrics omits the analysis"
        return self._analysis

    @property
    def mean_model_name(self) -> str:
        """The model that the mean_model_test columns describe."""
        return "server's model" if self.has_servers else "averaged model"

    @property
    def has_servers(self) -> bool:
        return "server" in self.roles

    @property
    def is_federated(self) -> bool:
        return "client" in self.roles

    @property
    def changes_text(self) -> str:
        """A fork's changes, which head its scenario.toml, such as ": link.latency=1s"; or empty."""
        settings = re.findall(r'^# after event \d+: "(.*)"$', self.scenario, re.MULTILINE)
        return ": " + ", ".join(settings).replace('\\"', '"') if settings else ""

    @cached_property
    def assumes_step_time(self) -> bool:
        """Whether a simulated node has the default step time, which describes no real device."""
        if self.states_step_time:
            return False
        settings = dict(self.settings)
        tables = [key.removesuffix("step_time") for key in settings if key.endswith(".step_time")]
        # [compute] applies to no node if every node has a table of its own.
        if sum(table.startswith("node[") for table in tables) == self.nodes:
            tables.remove("compute.")
        return self.clock == "virtual" and any(
            all(settings.get(table + key, value) == value for key, value in _DEFAULT_STEP.items())
            for table in tables
        )

    @property
    def length(self) -> int:
        """The last position that the run completed."""
        return self.final[f"{self.unit}s"]

    @cached_property
    def tested_nodes(self) -> list[int]:
        """The nodes with a test value of the primary metric: often all peers, or the server."""
        nodes = sorted(set(self.values(f"test_{self.primary_metric}")["node"]))
        return nodes[:1] if self.has_parts else nodes  # these repeat the scores of one model

    def role(self, node: int) -> str:
        return next((role for role, end in self.roles.items() if node < end), "node")

    def node_name(self, node: int) -> str:
        """Return a name such as "node 3", "client 3" or "server 5"."""
        return f"{self.role(node)} {node}"

    def values(self, column: str) -> pd.DataFrame:
        """Return node, position, time, total bytes and value of each measurement of a column."""
        measured = [
            (row["node"], row["position"], row["time"], row["total_bytes"], row[column])
            for row in self.rows
            if row.get(column) is not None
        ]
        frame = pd.DataFrame(measured, columns=["node", "position", "time", "bytes", "value"])
        return frame.astype(float).astype({"node": int})

    def curve(self, column: str) -> pd.DataFrame:
        """Return the mean, min and max of the nodes' latest values, by time and total bytes."""
        points = self.curves.get(column, [])
        return pd.DataFrame(points, columns=["time", "bytes", "mean", "min", "max"], dtype=float)

    def curve_by_position(self, column: str) -> pd.DataFrame:
        """Return the mean, min and max over the nodes at each position."""
        points = self.means.get(column, [])
        return pd.DataFrame(points, columns=["position", "mean", "min", "max"], dtype=float)

    def position_scale(self, unit: str) -> int:
        """Return the factor that converts positions to `unit`: the run's own, or "step"."""
        if unit == self.unit:
            return 1
        rows = [row for row in self.rows if row["node"] < self.nodes and row["position"] > 0]
        return max([1, *(row["step"] // row["position"] for row in rows)])


def parse(output: bytes) -> RunData:
    """Parse the runtime's output, ignoring what plugins print around it."""
    text = output.decode(errors="replace")
    # JSON has no NaN or infinity, so the runtime writes them as {"$real": "nan"} and the like.
    decoder = json.JSONDecoder(
        object_hook=lambda fields: float(fields["$real"]) if "$real" in fields else fields
    )
    fields, _ = decoder.raw_decode(text, text.rindex('{"program_version":'))
    if "analysis" in fields:
        fields["_analysis"] = Analysis(**fields.pop("analysis"))
    fields["last_rows"] = {row["node"]: row for row in fields["last_rows"]}
    return RunData(**fields)


def read_metrics(source: str | os.PathLike[str]) -> RunData:
    """Read a run directory or a recording. This omits the `analysis`, and so executes no code.

    Raises:
        RunError: `source` is not a run, or is corrupt.
    """
    return parse(_program.output(["report-data", "--metrics-only", "--", os.fspath(source)]))


def display_names(runs: Sequence[RunData]) -> list[str]:
    """Return the name of each run, with its path if the name is ambiguous."""
    counts = Counter(run.name for run in runs)
    return [run.name if counts[run.name] == 1 else f"{run.name} ({run.source})" for run in runs]


def common_unit(runs: Sequence[RunData]) -> str:
    """Return the unit in which to compare runs: their own if they agree, or else "step".

    Evaluation intervals cannot be converted to steps, so if any run counts them, the result is
    "interval".
    """
    units = {run.unit for run in runs}
    if "interval" in units:
        return "interval"
    return units.pop() if len(units) == 1 else "step"


def x_choices(runs: Sequence[RunData]) -> list[str]:
    """Return the x axes by which all of `runs` can be plotted, the default first."""
    unit = common_unit(runs)
    progress = [] if unit == "interval" else [unit, "step"]
    return [*dict.fromkeys(progress), "time", "bytes"]


def in_display_order(names: Iterable[str]) -> list[Metric]:
    return sorted(map(Metric, set(names)), key=Metric.sort_key)
