"""Builds the tables of a report from the data of runs, for the HTML page and for export.

The runtime has already computed the metrics, so this module mostly selects and formats them.
"Mean test" is the mean of the nodes' scores, whereas "mean model" is the score of their averaged
model, or of the server's.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import replace

from ..figures.bars import time_parts
from .data import (
    BACKWARD_LOSS,
    CALL_METRICS,
    Analysis,
    Record,
    RunData,
    common_unit,
    display_names,
    in_display_order,
)
from .formats import Metric, duration, fixed, significant, size
from .table import Column, Table

_SENT = Column("sent", "bytes_sent", size)
_TRAINING_TIME = Column("training time", "virtual_seconds", duration)
#: The entries of `RunData.throughput`.
THROUGHPUT = [
    Column("compute utilization", "compute_utilization", lambda value: f"{100 * value:.1f} %"),
    Column("goodput", "goodput", lambda value: f"{100 * value:.1f} %"),
    Column("tokens per second", "tokens_per_second", fixed(0)),
    Column("between sites", "bytes_between_sites", size),
]


def _count(key: str) -> Column:
    return Column(key, key, str)


def _metric(metric: Metric, split: str) -> Column:
    return Column(metric.title(split), f"{split}_{metric.name}", metric.text)


def tested_metrics(runs: Sequence[RunData]) -> list[Metric]:
    """Return the metrics that have a final test value."""
    return in_display_order(
        name
        for run in runs
        for name in run.metrics
        if run.final.get(f"mean_test_{name}") is not None
    )


def final_table(runs: Sequence[RunData]) -> Table:
    """Tabulate the final metrics of each run."""
    primary = in_display_order(run.primary_metric for run in runs)
    others = [metric for metric in tested_metrics(runs) if metric not in primary]
    losses = ["loss", *{BACKWARD_LOSS for run in runs if BACKWARD_LOSS in run.metrics}]
    unit = common_unit(runs)
    columns = [Column("run", "run"), Column("protocol", "protocol")]
    columns += map(_count, ["nodes", "seed", f"{unit}s"])
    for metric in primary:
        suffix = (f" {metric.name}" if len(primary) > 1 else "") + metric.unit
        columns += [
            Column(metric.title("mean test"), f"mean_test_{metric.name}", metric.text),
            Column(f"worst node{suffix}", f"worst_test_{metric.name}", metric.text),
            Column(f"mean model{suffix}", f"mean_model_test_{metric.name}", metric.text),
        ]
    columns += [
        *(_metric(metric, "test") for metric in others),
        *(_metric(Metric(name), "train") for name in losses),
        Column("consensus distance", "consensus_distance", significant),
        *([Column("epsilon", "epsilon", significant)] if any(run.epsilon for run in runs) else []),
        _SENT,
        _TRAINING_TIME,
        Column("wall", "wall_seconds", duration),
        Column("status", "status"),
    ]
    rows = [
        {
            **run.final,
            **{
                f"test_{metric.name}": run.final.get(f"mean_test_{metric.name}")
                for metric in others
            },
            "run": name,
            "protocol": run.protocol,
            "nodes": run.nodes,
            "seed": run.seed,
            "epsilon": run.epsilon,
            f"{unit}s": _length_in(unit, run),
            **{f"train_{name}": run.final.get(f"mean_train_{name}") for name in losses},
            "wall_seconds": run.wall_seconds,
            "status": run.status,
        }
        for run, name in zip(runs, display_names(runs))
    ]
    return Table("final", "Final metrics", columns, rows)


def _length_in(unit: str, run: RunData) -> int | None:
    return run.length * run.position_scale(unit) if unit in (run.unit, "step") else None


def concise_final_table(runs: Sequence[RunData]) -> Table:
    """Return `final_table` without columns that are empty or repeat a single model's score."""
    table = final_table(runs)
    columns = [
        column
        for column in table.columns
        if any(row.get(column.key) is not None for row in table.rows)
    ]
    if all(len(run.tested_nodes) <= 1 and not run.final["consensus_distance"] for run in runs):
        repeated = ("worst_test_", "mean_model_test_", "consensus_distance")
        columns = [column for column in columns if not column.key.startswith(repeated)]
    return replace(table, columns=columns)


def throughput_table(runs: Sequence[RunData]) -> Table:
    """Tabulate the time and the `throughput` of each run that has one."""
    rows = [
        {"run": name, "virtual_seconds": run.final["virtual_seconds"], **run.throughput}
        for run, name in zip(runs, display_names(runs))
        if run.throughput
    ]
    known = [column for column in THROUGHPUT if any(column.key in row for row in rows)]
    return Table("throughput", "Throughput", [Column("run", "run"), _TRAINING_TIME, *known], rows)


def differing_settings(runs: Sequence[RunData]) -> dict[str, list[str | None]]:
    """Return, for each scenario key other than `name` in which runs differ, their TOML values."""
    settings = [dict(run.settings) for run in runs]
    keys = sorted({key for own in settings for key in own} - {"name"})
    values = {key: [own.get(key) for own in settings] for key in keys}
    return {key: row for key, row in values.items() if len(set(row)) > 1}


def difference_table(runs: Sequence[RunData]) -> Table:
    """Tabulate `differing_settings`, with one column per run."""
    # Columns are keyed by name, so a run named "key" would collide with the first column.
    names = [f"{name} " if name == "key" else name for name in display_names(runs)]
    rows = [
        {"key": key, **{name: value or "-" for name, value in zip(names, values)}}
        for key, values in differing_settings(runs).items()
    ]
    columns = [Column(name, name) for name in ["key", *names]]
    return Table("differences", "Scenario differences", columns, rows)


def node_table(run: RunData) -> Table:
    rows = [
        {
            **row,
            "node": run.node_name(node) + (" (excluded)" if node in run.excluded_nodes else ""),
            "epochs": row["position"],
            "steps": row["step"],
            "virtual_seconds": row["time"],
        }
        for node, row in run.last_rows.items()
    ]
    metrics = [_metric(Metric(name), split) for split in ("train", "test") for name in run.metrics]
    columns = [
        Column("node", "node"),
        *map(_count, ["epochs", "steps"] if run.unit == "epoch" else ["steps"]),
        *(column for column in metrics if any(column.key in row for row in rows)),
        Column("learning rate", "lr", significant),
        _SENT,
        _TRAINING_TIME,
    ]
    return Table("nodes", "Final metrics by node", columns, rows)


def view_table(run: RunData) -> Table:
    """Tabulate the membership views: the list of live nodes after each change, with its cause."""
    columns = [
        _count("view"),
        Column("at", "time", duration),
        Column("from step", "from_step", lambda step: "immediately" if step < 0 else str(step)),
        Column("nodes", "members", str),
        Column("why", "cause"),
    ]
    rows = [{**view, "members": len(view["members"])} for view in run.views]
    return Table("views", "Membership views", columns, rows)


def time_table(analysis: Analysis) -> Table:
    rows = [{**node, "node": node["name"]} for node in analysis.time_breakdown["nodes"]]
    parts = ["total", *time_parts(rows)]
    columns = [Column("node", "node"), *(Column(part, part, fixed(3)) for part in parts)]
    return Table("time", "Seconds per node", columns, rows)


def call_table(run: RunData) -> Table:
    """Tabulate a launched script's communication calls by source line, the longest wait first."""
    # The metrics are cumulative, so the last value of each rank counts.
    totals: dict[str, dict[str, dict[int, float]]] = {name: {} for name in CALL_METRICS}
    for row in sorted(run.protocol_metrics, key=lambda row: row["position"]):
        if row["name"] in totals:
            totals[row["name"]].setdefault(row["subject"], {})[row["node"]] = row["value"]
    counts, waits = totals.values()
    rows: list[Record] = [
        {
            "call": call,
            "count": sum(counts.get(call, {}).values()),
            "mean_wait_seconds": sum(by_rank.values()) / run.nodes,
            "max_wait_seconds": max(by_rank.values()),
        }
        for call, by_rank in waits.items()
    ]
    rows.sort(key=lambda row: (-row["mean_wait_seconds"], row["call"]))
    columns = [
        Column("call", "call"),
        Column("calls of all ranks", "count", fixed(0)),
        Column("mean over ranks (s)", "mean_wait_seconds", fixed(3)),
        Column("maximum (s)", "max_wait_seconds", fixed(3)),
    ]
    return Table("calls", "Waiting time by source line", columns, rows)


def _saving(seconds: float) -> str:
    if abs(seconds) < 10:
        return f"{round(seconds, 3) + 0:g} s"  # never "-0"
    return ("-" if seconds < 0 else "") + duration(abs(seconds))


def speedup_table(analysis: Analysis) -> Table:
    """Tabulate the time that each improved resource saves, the most first."""
    columns = [
        Column("change", "change"),
        Column("saves", "saved_seconds", _saving),
        Column("%", "saved_fraction", lambda fraction: str(round(100 * fraction))),
        Column("options", "options"),
    ]
    rows = [
        {**row, "options": " ".join(f"--set {shlex.quote(setting)}" for setting in row["settings"])}
        for row in analysis.speedups["rows"]
    ]
    return Table("speedups", "Time saved by each change", columns, rows)


def link_table(analysis: Analysis) -> Table:
    """Tabulate the links with a limited capacity, the busiest first."""
    links = analysis.time_breakdown["links"]
    capacities = {link["capacity"]: text for link, text in zip(links, analysis.link_capacities)}
    columns = [
        Column("link", "link"),
        Column("capacity", "bytes_per_second", capacities.__getitem__),
        Column("traffic", "bytes", size),
        Column("utilization (%)", "utilization", fixed(1, 100)),
    ]
    rows = [{**link, "link": link["name"], "bytes_per_second": link["capacity"]} for link in links]
    return Table("links", "Link utilization", columns, rows)


def edge_table(analysis: Analysis) -> Table:
    """Tabulate each edge of the topology, with its mixing weight and its traffic."""
    columns = [
        _count("from"),
        _count("to"),
        Column("weight", "weight", fixed(4)),
        Column("parameter distance", "distance", significant),
        _SENT,
        Column("messages", "messages_sent", str),
        _count("missed"),
    ]
    return Table("edges", "Final metrics by edge", columns, analysis.graph["edges"])


def _scores(prefix: str = "") -> list[Column]:
    return [Column(prefix + name, name.lower(), fixed(4)) for name in ("precision", "recall", "F1")]


def model_table(analysis: Analysis) -> Table:
    columns = [
        Column("parameters", "parameters"),
        _count("samples"),
        _count("correct"),
        Column("accuracy %", "accuracy", fixed(2, 100)),
        *_scores("macro "),
    ]
    rows = [
        {
            **model["macro"],
            **model,
            "parameters": model["name"],
            "accuracy": model["correct"] / model["samples"] if model["samples"] else None,
        }
        for model in analysis.models
    ]
    return Table("models", "Classification by model", columns, rows)


def confusion_table(analysis: Analysis) -> Table:
    """Tabulate each nonzero cell of each model's confusion matrix."""
    keys = ["actual", "predicted", "samples"]
    rows = [
        {"parameters": model["name"], **dict(zip(keys, cell))}
        for model in analysis.models
        for cell in model["confusion"]
    ]
    columns = [Column("parameters", "parameters"), *map(_count, keys)]
    return Table("confusion", "Confusion counts", columns, rows)


def class_table(name: str, model: Record, labels: Sequence[str]) -> Table:
    """Tabulate the scores of each class, followed by their macro and weighted averages."""
    names = [*labels, "mean of the classes", "mean of the samples"]
    scores = [*model["classes"], model["macro"], model["weighted"]]
    rows = [{"class": label, **own} for label, own in zip(names, scores)]
    columns = [Column("class", "class"), *_scores(), _count("samples")]
    return Table(name, "Classification report", columns, rows)
