"""Early stopping, the cost of a target, and the choice of a search, on made-up results."""

import math
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

from caps_runtime.studies.definition import Candidate, Cell, Objective, Published, Tuning
from caps_runtime.studies.stopping import MedianStopping, SuccessiveHalving
from caps_runtime.studies.target_cost import cost_of_target
from caps_runtime.studies.trial import Outcome, Trial
from caps_runtime.studies.tuning import Search

ACCURACY, LOSS = Objective(), Objective("loss", minimize=True)


def trial(*values, candidate="candidate", length=3, **fields):
    """Returns a trial with values after epochs 1, 2, ..."""
    values = dict(enumerate(values, 1))
    return Trial(
        "t", None, 1, Path(), "", (), "", candidate, length=length, values=values, **fields
    )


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
        trial(candidate=str(index), outcome=Outcome(diverged=True))
        if value is None
        else trial(value, candidate=str(index))
        for index, value in enumerate(values)
    ]
    assert SuccessiveHalving(trials, ACCURACY, 3).due() == [trials[index] for index in promoted]


def test_a_failed_trial_halts_successive_halving():
    trials = [trial(0.1, candidate="a"), trial(candidate="b", outcome=Outcome(1))]
    assert SuccessiveHalving(trials, ACCURACY, 2).due() == []
    assert trials[0].stopped_at is None


def test_successive_halving_ranks_configurations_by_their_mean():
    trials = [trial(candidate=str(index // 2), length=4) for index in range(8)]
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


def search(outcomes):
    """Returns a search for the smallest loss, given the outcomes of each rate's trials."""
    candidates = tuple(Candidate({"lr": rate}) for rate in outcomes)
    trials = [
        trial(candidate=candidate, outcome=outcome)
        for candidate, own in zip(candidates, outcomes.values())
        for outcome in own
    ]
    cell = Cell("c", "c", "", Path(), (), Published(), candidates)
    return Search(SimpleNamespace(tuning=Tuning([1], objective=LOSS)), cell, trials)


def ended(*losses):
    return [Outcome(value=loss, diverged=loss is None) for loss in losses]


def test_a_search_chooses_the_best_mean_among_candidates_that_never_diverged():
    assert search({1: ended(1, 5), 2: ended(2, 3), 3: ended(0, None)}).chosen == {"lr": 2}
    assert search({1: ended(None), 2: ended(None)}).all_diverged


@pytest.mark.parametrize("outcome", [None, Outcome(1)], ids=["pending", "failed"])
def test_a_search_with_a_missing_result_chooses_nothing(outcome):
    undecided = search({1: ended(1), 2: [outcome]})
    assert (undecided.chosen, undecided.all_diverged) == ({}, False)


@pytest.mark.parametrize(
    ("losses", "edge"),
    [
        ({1: 3, 2: 2, 10: 1}, "lr, 10, is the largest"),
        ({2: 2, 1e-5: 1, 3: None}, "lr, 1e-05, is the smallest"),
        ({1: 2, 2: 1, 3: None}, None),  # a run that diverged also brackets the best
        ({1: 1, 2: 1, 3: 2}, None),
        ({0: 1, 1: 2}, None),
        ({1: 1}, None),
        ({"a": 1, "true": 2}, None),
    ],
)
def test_a_best_value_at_the_edge_of_a_search_gets_a_warning(losses, edge):
    warnings = search({rate: ended(loss) for rate, loss in losses.items()}).warnings
    assert len(warnings) == bool(edge) and all(edge in text for text in warnings)
