"""The content of a study's table: which columns it has, and what each entry says."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pandas as pd

from ..report.table import markdown_text
from .cell_result import CellResult
from .definition import TARGET_FIELDS, Study, value_text
from .measures import Measure, measure_of
from .table_layout import DIFFERS, Entry, Heading, Layout


class ResultTable:
    """Methods by settings. Each has the study's metric, further measures, and the tuned values.

    Attributes:
        metric: The study's metric, which published values refer to.
        measures: The metric and the further fields, if any run can have them.
    """

    def __init__(self, study: Study, results: list[CellResult]) -> None:
        self._study = study
        self._results = results
        values = {
            field: [value for result in results for value in result.values(field)]
            for field in (study.metric, *study.secondary)
        }
        self.metric, *further = (measure_of(study, *item) for item in values.items())
        self._has_published = any(result.cell.published for result in results)
        if self._has_published:  # their unit must not depend on our results
            self.metric = measure_of(study, study.metric)
        further = [own for own in further if values[own.field] or own.field in TARGET_FIELDS]
        # Runs that only measure time complete without a metric. Its column also counts failures.
        is_idle = not values[study.metric] and all(
            result.completed == len(result.trials) > 0 for result in results
        )
        self.measures = further if is_idle and further else [self.metric, *further]
        self._tuned = _tuned_titles([key for result in results for key in result.chosen])

    def layout(self) -> Layout:
        """Return the entries as they are displayed."""
        headings = [Heading(measure.title, measure.unit) for measure in self.measures]
        if self._has_published:
            headings.insert(1, Heading("published", self.metric.unit))
        headings += map(Heading, self._tuned.values())
        blocks: dict[str, dict[str, list[Entry]]] = {name: {} for name in self._study.settings}
        best = {
            (measure, setting): self._best(measure, setting)
            for measure in self.measures
            for setting in blocks
        }
        for result in self._results:
            cell = result.cell
            entries = [
                Entry(self._text(result, measure), result in best[measure, cell.setting])
                for measure in self.measures
            ]
            if self._has_published:
                entries.insert(1, Entry(self._published_text(result)))
            entries += (Entry(_chosen_text(result.chosen.get(key, "-"))) for key in self._tuned)
            blocks[cell.setting][cell.method] = entries
        return Layout(headings, blocks)

    def markdown(self) -> str:
        return f"{self.layout().markdown()}\n{markdown_text(self.caption('Bold'))}\n"

    def caption(self, best_mark: str) -> str:
        """Explain the entries. `best_mark` is what distinguishes the best ones."""
        seeds = ", ".join(map(str, self._study.seeds))
        several = len(self._study.seeds) > 1
        parts = [f"Mean ± standard deviation over seeds {seeds}" if several else f"Seed {seeds}"]
        if self.layout().has_best:
            parts.append(f"{best_mark}: best")
        if self._tuned:
            tuning = self._study.tuning
            title = measure_of(self._study, tuning.metric).title
            basis = "on validation data" if tuning.is_by_validation else f"for {title}"
            parts.append(f"Tuned {basis}: {', '.join(self._tuned.values())}")
        if any(0 < len(own.values("seconds_to_target")) < own.completed for own in self._results):
            parts.append("(k/n): only k of n runs reached the target")
        if any(
            result.diverged or result.has_no_candidate or result.cell.published.diverged
            for result in self._results
        ):
            parts.append("NC: did not converge")
        if any(result.differs(self.metric.scale) for result in self._results):
            parts.append(
                f"{DIFFERS}: differs from our result by at least {self._study.tolerance:g} and by "
                "more than two standard errors"
            )
        return " ".join(f"{part}." for part in parts)

    def means(self) -> pd.DataFrame:
        """Return the metric in its displayed unit, by method and setting; see `CellResult.mean`."""
        study = self._study
        means = pd.DataFrame(math.nan, index=study.methods, columns=study.settings)
        for result in self._results:
            mean = self.metric.scale * result.mean(study.metric)
            means.loc[result.cell.method, result.cell.setting] = mean
        return means.rename_axis(index="method", columns="setting")

    def statistics(self) -> pd.DataFrame:
        """Return the table's numbers at full precision, with one row per method and setting."""
        return pd.DataFrame([dict(self._record(result)) for result in self._results])

    def _record(self, result: CellResult) -> Iterator[tuple[str, Any]]:
        yield "method", result.cell.method
        yield "setting", result.cell.setting
        for measure in self.measures:
            values = measure.scale * pd.Series(result.values(measure.field), dtype=float)
            yield measure.header, values.mean()
            yield f"standard deviation of {measure.header}", values.std()
        if self._has_published:
            published = pd.Series(result.cell.published.values, dtype=float)
            yield f"published {self.metric.header}", published.mean()
        for key, title in self._tuned.items():
            yield title, result.chosen.get(key)
        yield "completed runs", result.completed
        if self._study.target is not None:
            yield "runs that reached the target", len(result.values("seconds_to_target"))
        yield "diverged runs", result.diverged
        yield "failed runs", result.failed
        yield "degraded runs", result.degraded

    def _best(self, measure: Measure, setting: str) -> list[CellResult]:
        """Return the cells with the best mean, of those whose runs all have a value."""
        if measure.smallest is None or len(self._study.methods) == 1:
            return []
        means = {
            result: mean
            for result in self._results
            if result.cell.setting == setting and not math.isnan(mean := result.mean(measure.field))
        }
        best = (min if measure.smallest else max)(means.values(), default=math.nan)
        # The same values in another order can have a slightly different mean.
        return [own for own, mean in means.items() if math.isclose(mean, best, rel_tol=1e-12)]

    def _text(self, result: CellResult, measure: Measure) -> str:
        """Return an entry such as "81.2 ± 1.4, 1 NC". The first column counts the other runs."""
        values = result.values(measure.field)
        text, counts = measure.text(values), {}
        if 0 < len(values) < result.completed:
            text = f"{text} ({len(values)}/{result.completed})"
        elif measure.field in TARGET_FIELDS and len(values) < result.completed:
            text = "never"
        if measure is self.measures[0]:
            if result.has_no_candidate:
                return "NC"
            counts = {"NC": result.diverged, "failed": result.failed, "degraded": result.degraded}
            if result.pending < len(result.trials):
                counts["pending"] = result.pending
        return _with_counts(text, counts)

    def _published_text(self, result: CellResult) -> str:
        published = result.cell.published
        text = replace(self.metric, scale=1).text(published.values)
        mark = DIFFERS if result.differs(self.metric.scale) else ""
        return _with_counts(text, {"NC": published.diverged}) + mark


def _with_counts(text: str, counts: dict[str, int]) -> str:
    """Append the numbers of runs without a value. If all are of one kind, name only that."""
    kinds = [kind for kind, count in counts.items() if count]
    if not text and len(kinds) <= 1:
        return kinds[0] if kinds else "-"
    return ", ".join(filter(None, [text, *(f"{counts[kind]} {kind}" for kind in kinds)]))


def _tuned_titles(keys: list[str]) -> dict[str, str]:
    """Name scenario keys by their last part, or by all parts if that is ambiguous."""
    names = {key: key.rpartition(".")[2] for key in keys}
    titles = {}
    for key, name in names.items():
        is_unique = list(names.values()).count(name) == 1 and name not in ("name", "kind")
        words = (name if is_unique else key).replace(".", " ").replace("_", " ").split()
        titles[key] = " ".join("learning rate" if word == "lr" else word for word in words)
    return titles


def _chosen_text(value: Any) -> str:
    return f"{value:.4g}" if isinstance(value, float) else value_text(value)
