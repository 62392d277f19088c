"""Early stopping, the cost of a target, and the cells of tables, on made-up results."""

import math
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

from caps_runtime.figures.lines import Line
from caps_runtime.studies.definition import Cell, Metric, Objective, Published, Table
from caps_runtime.studies.results import CellResult, TableResult
from caps_runtime.studies.seed_curves import mean_of_runs
from caps_runtime.studies.stopping import MedianStopping, SuccessiveHalving
from caps_runtime.studies.target_cost import cost_of_target
from caps_runtime.studies.trial import Outcome, Trial

ACCURACY, LOSS = Objective(), Objective("loss", minimize=True)


def trial(*values, row="row", length=3, **fields):
    """Returns a trial with values after epochs 1, 2, ..."""
    cell = Cell(row, row, "value", (), Published())
    values = dict(enumerate(values, 1))
    return Trial(Table("t", [[cell]]), cell, 1, 0, Path(), length=length, values=values, **fields)


@pytest.mark.parametrize(
    ("values", "stopped_at"),
    [((0.5,), None), ((0.49,), 1), ((0.5, 0.59), 2), ((0.6, 0.1), None), ((math.nan,), 1)],
)
@pytest.mark.parametrize(("objective", "sign"), [(ACCURACY, 1), (LOSS, -1)])
def test_median_stopping_compares_the_best_values_so_far(values, stopped_at, objective, sign):
    # The median of the best values so far is 0.5 at epoch 1 and 0.6 at epoch 2.
    curves = [(0.5, 0.7), (0.6, 0.5), (0.2, 0.3), values]
    trials = [trial(*(sign * value for value in curve)) for curve in curves]
    MedianStopping(trials, objective)
    assert [member.stopped_at for member in trials] == [None, None, None, stopped_at]


def test_median_stopping_needs_three_rivals_at_the_same_epoch():
    ended_early = trial(0.9, outcome=Outcome(diverged=True))
    trials = [trial(0.5, 0.7), trial(0.6, 0.5), ended_early, trial(0.6, 0.1)]
    MedianStopping(trials, ACCURACY)
    assert (trials[3].stopped_at, trials[3].awaits_verdict) == (None, False)


def test_median_stopping_waits_for_earlier_rows():
    trials = [trial(), trial(), trial(), trial(0.4)]
    schedule = MedianStopping(trials, ACCURACY)
    for index, value in [(1, 0.5), (0, 0.6), (2, 0.2)]:
        assert trials[3].awaits_verdict
        trials[index].values[1] = value
        schedule.update()
    assert not trials[3].awaits_verdict
    assert not schedule.continues(trials[3])


def test_values_after_a_stop_do_not_count():
    curves = [(0.5, 0.5), (0.5, 0.6), (0.5, 0.7), (0.1, 0.9), (0.5, 0.6)]
    trials = [trial(*curve) for curve in curves]
    MedianStopping(trials, ACCURACY)
    assert [member.stopped_at for member in trials[3:]] == [1, None]


@pytest.mark.parametrize(
    ("first", "eta", "length", "rungs"),
    [(1, 3, 10, [1, 3, 9]), (1, 3, 9, [1, 3]), (1, 3, 1, []), (4, 2, 20, [4, 8, 16])],
)
def test_rungs_grow_by_eta(first, eta, length, rungs):
    only = trial(length=length, first_compared=first)
    schedule, pauses = SuccessiveHalving([only], ACCURACY, eta), []
    for position in range(1, length + 1):
        assert schedule.due() == [only]
        only.values[position] = 0.5
        if not schedule.continues(only):
            pauses.append(position)
    assert pauses == rungs


@pytest.mark.parametrize(
    ("values", "promoted"),
    [
        ([0.1, 0.3, None, 0.4, 0.2, 0.25], [1, 3]),
        ([0.1, 0.3, None, 0.3, 0.2, 0.3], [1, 3]),
        ([0.2, 0.2, 0.2, 0.2, 0.2, 0.3], [0, 5]),
        ([0.1, 0.2], [1]),
        ([math.nan, 0.2, math.nan], [1]),
        ([None, None], []),
    ],
)
def test_a_rung_promotes_the_best_third(values, promoted):
    trials = [
        trial(row=str(index), outcome=Outcome(1)) if value is None else trial(value, row=str(index))
        for index, value in enumerate(values)
    ]
    assert SuccessiveHalving(trials, ACCURACY, 3).due() == [trials[index] for index in promoted]


def test_successive_halving_ranks_configurations_by_their_mean():
    trials = [trial(row=str(index // 2), length=4) for index in range(8)]
    schedule = SuccessiveHalving(trials, ACCURACY, 2)
    assert schedule.due() == trials
    for index, member in enumerate(trials):
        member.values[1] = 0.1 * index if index else 0.9  # means: 0.5, 0.25, 0.45, 0.65
    assert schedule.due() == trials[:2] + trials[6:]
    assert trials[2].stopped_at == 1
    for member in schedule.due():
        member.values[2] = 0.1 if member is trials[6] else 0.5
    assert schedule.due() == trials[:2]
    assert trials[7].stopped_at == 2
    for member in trials[:2]:
        member.outcome = Outcome(value=0.5)
    assert schedule.due() == []


def cost(target, objective, means):
    """Returns the seconds and bytes with which the three `means` reach `target`; [] if never."""
    curve = pd.DataFrame({"time": [2, 4, 6], "bytes": [400, 800, 1200], "mean": means})
    return list(cost_of_target(SimpleNamespace(curve=lambda _: curve), target, objective).values())


def test_a_target_costs_as_much_as_the_first_point_that_reaches_it():
    costs = [cost(target, ACCURACY, [0.5, 0.4, 0.7]) for target in (0.1, 0.6, 0.7, 0.71)]
    assert costs == [[2, 400], [6, 1200], [6, 1200], []]


def test_a_minimized_metric_reaches_its_target_from_above():
    costs = [cost(target, LOSS, [math.nan, 3, 2]) for target in (10, 2.5, 1.9)]
    assert costs == [[4, 800], [6, 1200], []]


@pytest.mark.parametrize(
    ("values", "published", "text"),
    [
        ([], Published(diverged=1), "- (NC)"),
        ([4], Published((10.5,)), "8.0 (10.5)"),
        ([7], Published((10.5,)), "14.0 (10.5) *"),
        ([8, 8], Published(diverged=1), "16.0 ± 0.0 (NC) *"),
        ([None, None], Published(diverged=1), "NC (NC)"),
        ([4, None], Published(), "8.0, 1 NC"),
        # The published spread exceeds the difference from ours.
        ([4, 4], Published((8.5, 19.5), 1), "8.0 ± 0.0 (14.0 ± 7.8, 1 NC)"),
        ([8, 8], Published((12.5, 12.7)), "16.0 ± 0.0 (12.6 ± 0.1) *"),
    ],
)
def test_a_cell_shows_its_results_next_to_published_ones(values, published, text):
    study = SimpleNamespace(metric=Metric("steps", "steps", scale=2, digits=1), tolerance=3)
    trials = [trial(outcome=Outcome(value=value, diverged=value is None)) for value in values]
    result = CellResult(study, Cell("t/r/c", "r", "c", (), published), trials)
    assert result.text(study.metric) == text


@pytest.mark.parametrize(
    ("losses", "edge"),
    [
        ({1: 3, 2: 2, 10: 1}, "lr, 10, is the largest"),
        ({2: 2, 1e-5: 1, 3: None}, "lr, 1e-05, is the smallest"),
        ({1: 2, 2: 1, 3: None}, None),  # a run that diverged also brackets the best
        ({1: 1, 2: 1, 3: 2}, None),
        ({0: 1, 1: 2}, None),
        ({1: 1}, None),
        ({1: None, 2: None}, None),
        ({"a": 1, "true": 2}, None),
    ],
)
def test_a_best_value_at_the_edge_of_a_search_gets_a_warning(losses, edge):
    cells = [Cell(str(rate), str(rate), "value", (f"lr={rate}",), Published()) for rate in losses]
    table = Table("t", [[cell] for cell in cells], is_search=True, searched_keys=("lr",))
    trials = [
        Trial(table, cell, 1, 0, Path(), outcome=Outcome(value=loss, diverged=loss is None))
        for cell, loss in zip(cells, losses.values())
    ]
    study = SimpleNamespace(metric=Metric("loss", "loss"), smallest=True)
    warnings = TableResult(study, table, trials).warnings()
    assert len(warnings) == bool(edge) and all(edge in text for text in warnings)


def test_runs_contribute_their_latest_values():
    lines = [Line("", [2, 4, 8], [2, 4, 8]), Line("", [1, 5], [4, 16])]
    line = mean_of_runs(lines, by_cost=True)
    assert (line.x.tolist(), line.y.tolist()) == ([2, 4, 5, 8], [3, 4, 10, 12])
    assert (line.band[1] - line.y) / math.sqrt(2) == pytest.approx([1, 0, 6, 4])
    assert mean_of_runs(lines, by_cost=False).x.tolist() == [2, 4, 5]


@pytest.mark.parametrize("by_cost", [False, True])
def test_a_mean_of_runs_waits_for_the_slowest(by_cost):
    line = mean_of_runs([Line("", [1], [4]), Line("", [3], [6])], by_cost)
    assert (line.x.tolist(), line.y.tolist()) == ([3], [5])
