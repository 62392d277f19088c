"""Observes the metrics that a launched Flower server records, so that they reach metrics.csv.

It covers the `Result` of Flower's message API, and the `History` of its legacy API.

For the versions that were tested, see `hooks.FLOWER`.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any

from flwr.server import History
from flwr.serverapp.strategy import Result

from .hooks import FLOWER, Function

#: The split of each field of `Result`, and of each method of the legacy `History`.
_RESULT_FIELDS = {
    "train_metrics_clientapp": "train",
    "evaluate_metrics_clientapp": "val",
    "evaluate_metrics_serverapp": "test",
}
_HISTORY_METHODS = {
    "add_metrics_distributed_fit": "train",
    "add_loss_distributed": "val",
    "add_metrics_distributed": "val",
    "add_loss_centralized": "test",
    "add_metrics_centralized": "test",
}


def install(log: Callable[[str, int, Any], None]) -> None:
    """Calls `log` with the split, the round and its metrics."""
    _observe_results(log)
    for method, split in _HISTORY_METHODS.items():
        _observe_history(method, functools.partial(log, split))


class _ObservedDict(dict):
    """A dict of metrics by round that reports each assignment to `observe`."""

    def __init__(self, items: Mapping[int, Any], observe: Callable[[int, Any], None]) -> None:
        super().__init__(items)
        self._observe = observe

    def __setitem__(self, number: int, metrics: Any) -> None:
        super().__setitem__(number, metrics)
        self._observe(number, metrics or {})

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles as a plain dict without the observer, because apps save their results."""
        return dict, (dict(self),)


def _observe_results(log: Callable[[str, int, Any], None]) -> None:
    def observed(initialize: Function, result: Result, *arguments: Any, **options: Any) -> None:
        initialize(result, *arguments, **options)
        for field, split in _RESULT_FIELDS.items():
            items = _ObservedDict(getattr(result, field), functools.partial(log, split))
            setattr(result, field, items)

    FLOWER.wrap(Result, "__init__", observed)


def _observe_history(method: str, log: Callable[[int, Any], None]) -> None:
    def observed(
        add: Function, history: History, server_round: int, *arguments: Any, **options: Any
    ) -> None:
        add(history, server_round, *arguments, **options)
        [value] = *arguments, *options.values()
        log(server_round, {"loss": value} if method.startswith("add_loss") else value)

    FLOWER.wrap(History, method, observed)
