"""The noise of differential privacy is Gaussian, and its low bits reveal nothing."""

import csv
import math

import numpy as np
import pytest
from scipy import stats

from tasks.codes import PRIVATE_CODES

SCENARIO = """
nodes.count = 1
task.python = "codes.py:task"
optimizer.lr = 1
training.batch_size = 0
privacy.clip_norm = 1
report.html = false
"""
ROUND = ["privacy.level=client", "protocol={name='fedavg', local_steps=1}", "training.rounds=1"]
#: For each place that adds noise: its settings, and the denominator of its sum.
MODES = {
    "sample": (["privacy.level=sample", "protocol.name=sync_sgd", "training.steps=1"], 32),
    "server": (ROUND, 1),
    "clients": ([*ROUND, "privacy.noise_at=clients"], 1),
}
GRID_POINTS_PER_DEVIATION = 4096


@pytest.fixture
def noised_sum(sandbox):
    """Returns the table's part of the released sum, [rows, 64], as the final weights show it."""
    (sandbox.path / "s.toml").write_text(SCENARIO)

    def run(mode, deviation, *settings):
        own, denominator = MODES[mode]
        sandbox.train("s", *own, f"privacy.noise_multiplier={deviation}", *settings)
        return -denominator * sandbox.weights(node=1)["0.weight"].double().numpy()

    return run


def box_muller(first, second, deviation):
    """Returns the two noise values for two 53-bit integers."""
    radius, angle = math.sqrt(-2 * math.log(first / 2**53)), 2 * math.pi * (second / 2**53)
    return deviation * (radius * math.cos(angle)), deviation * (radius * math.sin(angle))


def is_pure_noise(x, y, deviation):
    """Whether the sampler can produce this pair. That is rare once a value has been added."""
    first = round(math.exp(-(x * x + y * y) / deviation**2 / 2) * 2**53)
    second = round(math.atan2(y, x) / (2 * math.pi) % 1 * 2**53)
    return any(
        box_muller(i, j, deviation) == (x, y)
        for i in range(first - 6, min(first + 6, 2**53) + 1)
        for j in range(second - 3, second + 4)
    )


def attack(table, deviation):
    """Inverts the sampler (Mironov 2012; Jin et al. 2022) to find the codes that samples have.

    Returns the true and false positive rates. A pair of the sampler may begin at any column.
    """

    def is_unused(row):
        return any(
            all(is_pure_noise(x, y, deviation) for x, y in zip(row[start::2], row[start + 1 :: 2]))
            for start in (0, 1)
        )

    found = np.array([not is_unused(row) for row in table.tolist()])
    is_private = np.isin(np.arange(len(table)), PRIVATE_CODES)
    return found[is_private].mean(), found[~is_private].mean()


def test_the_attack_reads_all_codes_from_noise_without_a_grid():
    integers = np.random.default_rng(0).integers(1, 2**53, size=(200 * 32, 2)).tolist()
    table = np.reshape([box_muller(*pair, 100) for pair in integers], (200, 64))
    table[PRIVATE_CODES] += 0.01
    true_rate, false_rate = attack(table, 100)
    assert true_rate == 1
    assert false_rate < 0.05


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.matrix(3)
def test_inverting_the_sampler_reveals_no_code(noised_sum, mode):
    """Epsilon is below 0.1, which limits the ratio of the two rates for any attack."""
    true_rate, false_rate = attack(noised_sum(mode, 100), 100)
    assert true_rate <= math.exp(0.1) * false_rate


@pytest.mark.matrix(3)
@pytest.mark.parametrize(
    ("mode", "dtype", "deviation"),
    [
        ("sample", "float64", 2**19),
        ("server", "float32", 1),
        ("clients", "bfloat16", 64),
        ("server", "float64", 2**-20),
        ("sample", "bfloat16", 1),
        ("clients", "float32", 2**19),
    ],
)
def test_every_value_is_on_the_same_grid(noised_sum, mode, dtype, deviation):
    """Without a grid, a small sum of a value and noise has fewer bits than small pure noise.

    That is the precision-based attack of Haney et al. 2022. The deviations are powers of two, so
    that rounding to the model's dtype keeps a value on the grid.
    """
    table = noised_sum(mode, deviation, f"task.options.dtype={dtype}")
    points = table / deviation * GRID_POINTS_PER_DEVIATION
    assert (points == points.round()).all()
    assert (points % 2 == 1).any()


@pytest.mark.parametrize("mode", ["server", "clients"])
def test_the_votes_of_adaptive_clipping_are_on_a_grid(sandbox, noised_sum, mode):
    adaptive = "clip_quantile=0.5", "clip_count_noise=64", "clip_lr=0.01"
    noised_sum(mode, 0.01, "training.rounds=20", *(f"privacy.{key}" for key in adaptive))
    with open(sandbox.path / "out/protocol.csv") as file:
        norms = [float(row["value"]) for row in csv.DictReader(file) if "clip_norm" in row.values()]
    votes = np.diff(np.log(norms)) / -0.01
    points = votes / 64 * GRID_POINTS_PER_DEVIATION
    assert abs(points - points.round()).max() < 0.01
    assert 30 < votes.std() < 100


def test_the_noise_is_normal_also_in_its_tails(noised_sum):
    noise = noised_sum("server", 1e6, "task.options.rows=30000").flatten() / 1e6
    assert stats.kstest(noise, "norm").pvalue > 1e-3
    for limit in 1, 2, 3, 4:
        count = (abs(noise) > limit).sum()
        assert stats.binomtest(count, len(noise), 2 * stats.norm.sf(limit)).pvalue > 1e-3
    # Half the squared length of a pair is exponential. The sampler draws its tail separately.
    halves = (noise.reshape(-1, 2) ** 2).sum(axis=1) / 2
    assert stats.kstest(halves[halves > 5] - 5, "expon").pvalue > 1e-3
    assert stats.binomtest((halves > 12).sum(), len(halves), math.exp(-12)).pvalue > 1e-3
