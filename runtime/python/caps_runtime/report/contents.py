"""Assembles the figures and tables of a report, for its page and for export."""

from __future__ import annotations

import math
import os
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import pandas as pd

from ..figures import bars, graph
from ..figures.confusion import confusion_matrix
from ..figures.picture import Picture
from . import page, tables
from .curves import informative, outliers, overlay_charts, run_charts, step_loss_chart
from .data import BACKWARD_LOSS, Record, RunData, display_names
from .formats import Metric, duration, significant, size
from .participation import participation_charts
from .protocol_curves import protocol_charts
from .table import Table

#: The page lists only the busiest links.
_SHOWN_LINKS_MAX = 10
#: With fewer nodes, the median is too uncertain to name outliers.
_COMPARED_NODES_MIN = 5
#: The findings list at most this many outliers, the farthest first.
_LISTED_MAX = 8


class Report:
    """The report on one run, or the comparison of several. All runs need their `analysis`."""

    def __init__(self, runs: Sequence[RunData]) -> None:
        #: The sections on each run.
        self.parts = [RunReport(run, name) for run, name in zip(runs, display_names(runs))]
        self.is_comparison = len(runs) > 1
        self.final = tables.final_table(runs)
        self.concise_final = tables.concise_final_table(runs)
        self.throughput = tables.throughput_table(runs)
        self.differences = tables.difference_table(runs)
        charts = overlay_charts(runs) if self.is_comparison else []
        self.overlays = [chart.picture() for chart in charts]

    def html(self) -> str:
        first = self.parts[0]
        return page.render(
            Path(__file__).with_name("templates") / "report.html",
            report=self,
            title=f"Comparison of {len(self.parts)} runs" if self.is_comparison else first.name,
            subtitle="" if self.is_comparison else first.subtitle,
            program_version=first.run.program_version,
        )

    def pictures(self) -> dict[str, Picture]:
        """Return all figures by file name. In a comparison, those of a run start with "run1_"."""
        result = {picture.name: picture for picture in self.overlays}
        for prefix, part in self._prefixed_parts():
            result |= {prefix + picture.name: picture for picture in part.pictures()}
        return result

    def tables(self) -> dict[str, Table]:
        """Return all tables by file name, like `pictures`."""
        shared = [self.final, self.differences] if self.is_comparison else [self.final]
        if self.is_comparison and self.throughput.rows:
            shared.append(self.throughput)
        result = {table.name: table for table in shared}
        for prefix, part in self._prefixed_parts():
            result |= {prefix + table.name: table for table in part.tables()}
        return result

    def _prefixed_parts(self) -> Iterator[tuple[str, RunReport]]:
        for number, part in enumerate(self.parts, 1):
            yield f"run{number}_" if self.is_comparison else "", part


class RunReport:
    """The sections on one run; see templates/run.html. A figure without data is None."""

    def __init__(self, run: RunData, name: str) -> None:
        self.run, self.name = run, name
        self.analysis = analysis = run.analysis
        step_losses = step_loss_chart(run)
        self.step_loss_picture = step_losses.picture() if informative([step_losses]) else None
        self.node_table = tables.node_table(run)
        charts = run_charts(run) + protocol_charts(run, analysis) + participation_charts(run)
        self.curves = [chart.picture() for chart in charts]
        staleness = {updates: count for updates, count in analysis.staleness_counts if count > 0}
        if len(staleness) > 1:
            self.curves.append(bars.staleness_histogram(staleness))
        self.time_picture = _time_picture(analysis.time_breakdown)
        self.time_table = tables.time_table(analysis)
        self.call_table = tables.call_table(run)
        self.speedup_table = tables.speedup_table(analysis)
        self.link_table = links = tables.link_table(analysis)
        self.busiest_links = replace(
            links, title="Busiest links", rows=links.rows[:_SHOWN_LINKS_MAX]
        )
        self.graph_facts = _graph_facts(analysis.graph)
        self.graph_picture = _graph_picture(run, analysis.graph)
        self.edge_table = tables.edge_table(analysis)
        self.models = [ModelReport(model) for model in analysis.models]
        self.model_table = tables.model_table(analysis)
        self.confusion_table = tables.confusion_table(analysis)
        self.view_table = tables.view_table(run)

    @property
    def subtitle(self) -> str:
        run = self.run
        return (
            f"{run.protocol}, {run.model} on {run.dataset}, {run.nodes_text}, "
            f"{run.clock} clock, seed {run.seed}"
        )

    def outlier_text(self) -> str:
        """Name the nodes whose primary test metric stands out, if there are enough to tell."""
        metric = Metric(self.run.primary_metric)
        column = f"test_{metric.name}"
        last = {node: row[column] for node, row in self.run.last_rows.items() if column in row}
        nodes = [node for node in outliers(self.run.values(column)) if node in last]
        if not nodes or len(last) < _COMPARED_NODES_MIN:
            return ""
        shown = [
            f"{self.run.node_name(node)} ({metric.text(last[node])}{metric.unit})" for node in nodes
        ]
        more = f" and {len(shown) - _LISTED_MAX} more" if len(shown) > _LISTED_MAX else ""
        median = pd.Series(last).median()
        return (
            f"Outliers in test {metric.label}: {', '.join(shown[:_LISTED_MAX])}{more}. "
            f"The median node ends at {metric.text(median)}{metric.unit}."
        )

    def _scores(self) -> Iterator[tuple[str, str, Metric]]:
        """Yield the name, the prefix in `RunData.final` and the metric of each key score."""
        run, primary = self.run, Metric(self.run.primary_metric)
        if len(run.tested_nodes) == 1:
            yield f"test {primary.label}", "mean_test", primary
        else:
            yield f"mean test {primary.label}", "mean_test", primary
            yield f"worst {run.role(0)}", "worst_test", primary
            yield run.mean_model_name, "mean_model_test", primary
        tested = tables.tested_metrics([run])
        yield from (
            (f"test {metric.label}", "mean_test", metric) for metric in tested if metric != primary
        )
        if not tested:
            yield f"validation {primary.label}", "mean_val", primary
            yield "training loss", "mean_train", Metric("loss")
            yield "loss passed to backward", "mean_train", Metric(BACKWARD_LOSS)

    def headlines(self) -> Iterator[tuple[str, str]]:
        """Yield the name and the formatted value of each key result."""
        run = self.run
        if run.status:
            yield "status", run.status
        for name, field, metric in self._scores():
            if (value := run.final.get(f"{field}_{metric.name}")) is not None:
                yield name, metric.text(value) + metric.unit
        distance = run.final["consensus_distance"]
        if distance or (distance == 0 and not run.has_servers and run.nodes > 1):
            yield "consensus distance", significant(distance)
        if run.epsilon is not None:
            settings = dict(run.settings)
            simulated = "" if settings.get("clock.kind") == '"real"' else " (simulated)"
            delta = settings.get("privacy.delta")
            yield f"epsilon at delta {delta}{simulated}", f"{run.epsilon:.4g}"
        yield "sent", size(run.final["bytes_sent"])
        planned = f" of {run.planned_length}" if run.planned_length else ""
        yield f"{run.unit}s", f"{run.length}{planned}"
        yield "training time", duration(run.final["virtual_seconds"])
        if run.clock == "virtual":
            yield "host costs", run.host_profile
        for column in tables.THROUGHPUT:
            if column.format and column.key in run.throughput:
                yield column.title, column.format(run.throughput[column.key])
        if run.wall_seconds is not None:
            yield "wall clock", duration(run.wall_seconds)

    def commands(self) -> Iterator[str]:
        """Yield the shell commands that reproduce the run and its report."""
        run = self.run
        processes = f" --processes {run.processes}" if run.processes > 1 else ""
        if run.has_scenario_changes:
            yield "# Settings changed during this run; the changes are stored in the recording."
        elif run.source == run.recording:
            yield "# With the scenario above as scenario.toml:"
            yield f"caps_runtime --scenario scenario.toml --out again{processes}"
        else:
            scenario = shlex.quote(os.path.join(run.source, "scenario.toml"))
            out = shlex.quote(f"{run.source.rstrip('/')}-again")
            yield f"caps_runtime --scenario {scenario} --out {out}{processes}"
        if run.recording:
            yield f"caps_runtime replay --verify {shlex.quote(run.recording)}"
        yield f"caps_runtime report --force {shlex.quote(run.source)}"

    def pictures(self) -> list[Picture]:
        optional = filter(None, [self.step_loss_picture, self.time_picture, self.graph_picture])
        return [*self.curves, *optional, *(model.picture for model in self.models)]

    def tables(self) -> list[Table]:
        """Return the tables to export."""
        candidates = [
            self.node_table,
            self.time_table,
            self.call_table,
            self.speedup_table,
            self.link_table,
            self.edge_table,
            self.model_table,
            self.confusion_table,
            *(model.table for model in self.models),
        ]
        return [table for table in candidates if table.rows]


class ModelReport:
    """The classification metrics of one of `Analysis.models`."""

    def __init__(self, model: Record) -> None:
        self.name = model["name"]
        suffix = "mean" if model["node"] is None else model["node"]
        names = dict(enumerate(model["class_names"]))
        labels = [
            f"{index} {names[index]}" if names.get(index, str(index)) != str(index) else str(index)
            for index in range(len(model["classes"]))
        ]
        self.table = tables.class_table(f"classification_{suffix}", model, labels)
        self.picture = confusion_matrix(
            f"confusion_{suffix}", f"Confusion matrix: {self.name}", labels, model["confusion"]
        )


def _time_picture(breakdown: Record) -> Picture | None:
    rows = breakdown["overview"]  # the mean, followed by nodes
    # If all nodes only compute, and for the same time, all bars would be equal.
    if all(
        math.isclose(row[part], rows[0]["total"]) for row in rows for part in ("compute", "total")
    ):
        return None
    return bars.time_per_node(rows, is_selection=len(rows) <= len(breakdown["nodes"]))


def _graph_facts(data: Record) -> list[str]:
    facts = list(data["facts"])
    if (weight := graph.common_weight(graph.weights_of(data["edges"]))) is not None:
        facts.append(f"every edge has weight {weight:.4g}")
    if not data["drawable"]:
        facts.append("too many nodes or edges to plot")
    return facts


def _graph_picture(run: RunData, data: Record) -> Picture | None:
    if not data["drawable"]:
        return None
    title = run.nodes_text if run.has_servers else f"{run.topology} of {data['nodes']} nodes"
    nodes = [_graph_node(run, node) for node in range(data["nodes"])]
    weights = graph.weights_of(data["edges"])
    return graph.diagram("graph", f"Graph: {title}", nodes, weights, data["columns"])


def _graph_node(run: RunData, node: int) -> graph.Node:
    facts = [run.node_name(node)]
    if row := run.last_rows.get(node):
        if run.unit == "epoch":
            facts.append(f"{row['position']} epochs")
        facts.append(f"{row['step']} steps")
        metric = Metric(run.primary_metric)
        if (value := row.get(f"test_{metric.name}")) is not None:
            facts.append(f"test {metric.label} {metric.text(value)}{metric.unit}")
    # A view is the list of live nodes after a membership change. Servers are always drawn as
    # members.
    is_member = node >= run.nodes or not run.views or node in run.views[-1]["members"]
    if not is_member:
        facts.append("not in the final view")
    role = run.role(node)
    return graph.Node(", ".join(facts), role == "server", is_member, is_site=role == "site")
