"""Computes differential-privacy guarantees for the runtime, with the library dp-accounting.

The runtime starts this module as a subprocess. Each request is a line of JSON on a socket, and
names a method of `Accountant`. The reply is a number, or null for None and infinity. See
runtime/engine/planning/accountant.hpp.
"""

from __future__ import annotations

import collections
import functools
import json
import logging
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import dp_accounting
import numpy as np
from dp_accounting.pld import privacy_loss_distribution

#: The noise multiplier, sampling rate and steps of a Poisson-subsampled Gaussian mechanism.
Event = Sequence[Any]

#: The file descriptor on which the runtime passes the socket.
_SOCKET = 3
#: Noise multipliers are searched in steps of 1 / this, that is, to four decimals.
_NOISE_RESOLUTION = 10_000
#: With less noise, epsilon exceeds 10^11, and the library overflows and may return 0.
_MIN_NOISE = 1e-6
_MAX_NOISE = 10**6
_MAX_STEPS = 10**12
#: Beyond these, a privacy loss distribution takes gigabytes. RDP is a valid bound instead.
_MAX_PLD_EPSILON = 200
_MAX_PLD_STEPS = 10**8


@dataclass(frozen=True)
class Accountant:
    """Computes epsilon at a given `delta`, for adding or removing one sample or client.

    `method` is "rdp" (Renyi differential privacy) or "pld" (privacy loss distributions).
    """

    method: str
    delta: float

    def epsilon(self, events: Sequence[Event]) -> float:
        """Returns the epsilon of all `events` together; infinite if one has almost no noise."""
        # The order of composition does not matter, so steps with equal settings are merged.
        steps: dict[tuple[float, float], int] = collections.Counter()
        for noise, rate, count in events:
            if count > 0:
                steps[noise, rate] += count
        if not steps:
            return 0.0
        if not all(noise >= _MIN_NOISE for noise, _ in steps):
            return math.inf
        # RDP adds up over steps. It is cheap, and its bound also tells whether PLD is affordable.
        rdp = np.asarray(sum(count * _rdp_of_step(*key).rdp for key, count in steps.items()))
        rdp[np.isnan(rdp)] = math.inf
        orders = _rdp_of_step(*next(iter(steps))).orders
        bound = float(dp_accounting.rdp.compute_epsilon(orders, rdp, self.delta)[0])
        is_tractable = bound <= _MAX_PLD_EPSILON and sum(steps.values()) <= _MAX_PLD_STEPS
        if self.method == "rdp" or not is_tractable:
            return bound
        # Both methods give upper bounds, so the smaller result is valid.
        parts = [_pld_of_step(*key).self_compose(count) for key, count in steps.items()]
        total = functools.reduce(lambda composed, part: composed.compose(part), parts)
        return min(bound, float(total.get_epsilon_for_delta(self.delta)))

    def noise_multiplier(self, target: float, rate: float, steps: int) -> float | None:
        """Returns the least noise that keeps epsilon within `target`; None if none is enough.

        `rate` is the sampling rate of each of the `steps` steps.
        """

        def suffices(units: int) -> bool:
            return units > 0 and self.epsilon([(units / _NOISE_RESOLUTION, rate, steps)]) <= target

        units = _smallest(suffices, _NOISE_RESOLUTION, _MAX_NOISE * _NOISE_RESOLUTION)
        return None if units is None else units / _NOISE_RESOLUTION

    def spare_steps(self, limit: float, events: Sequence[Event]) -> int | None:
        """Returns how many more steps each event can take before epsilon exceeds `limit`.

        The result is None if epsilon exceeds the limit already.
        """

        def exceeds(extra: int) -> bool:
            grown = [(noise, rate, steps + extra) for noise, rate, steps in events]
            return not self.epsilon(grown) <= limit

        if exceeds(0):
            return None
        return (_smallest(exceeds, 1, _MAX_STEPS) or _MAX_STEPS) - 1


@functools.lru_cache(maxsize=4096)
def _rdp_of_step(noise: float, rate: float) -> Any:
    event = dp_accounting.PoissonSampledDpEvent(rate, dp_accounting.GaussianDpEvent(noise))
    return dp_accounting.rdp.RdpAccountant().compose(event)


@functools.lru_cache(maxsize=64)
def _pld_of_step(noise: float, rate: float) -> Any:
    return privacy_loss_distribution.from_gaussian_mechanism(noise, sampling_prob=rate)


def _smallest(holds: Callable[[int], bool], guess: int, limit: int) -> int | None:
    """Returns the smallest positive integer for which a monotonic predicate holds.

    It doubles `guess` until the predicate holds, and then bisects. It gives up and returns None if
    the predicate still fails above `limit`.
    """
    low, high = 0, guess
    while not holds(high):
        if high > limit:
            return None
        low, high = high, 2 * high
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (low, middle) if holds(middle) else (middle, high)
    return high


def main(_: Sequence[str]) -> None:
    logging.getLogger("absl").setLevel(logging.ERROR)  # it lists the RDP orders that it skips
    with open(_SOCKET) as requests, open(_SOCKET, "w", closefd=False) as replies:
        for line in requests:
            method, delta, function, arguments = json.loads(line)
            result = getattr(Accountant(method, delta), function)(**arguments)
            is_number = result is not None and math.isfinite(result)
            print(json.dumps(result if is_number else None), file=replies, flush=True)
