"""Turns Flower's rounds into steps of the server, and its metrics into rows of metrics.csv."""

from __future__ import annotations

import functools
import numbers
import re
from collections.abc import Callable, Mapping
from typing import Any

from flwr.server import History
from flwr.serverapp.strategy import Result

from .node import Node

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


class Rounds:
    """Observes messages and results instead of a strategy, because apps replace its loop.

    A round ends when the next one sends a "train" message or records a metric.

    Attributes:
        is_open: Whether a round has begun that is not yet counted.
    """

    def __init__(self, node: Node) -> None:
        self.is_open = False
        self._node = node
        self._has_received = False
        #: Flower's number of the round, and the `group_id` of its training, if known.
        self._number: int | None = None
        self._group = ""
        _observe_results(self._log)
        for method, split in _HISTORY_METHODS.items():
            _observe_history(method, functools.partial(self._log, split))

    def send_training(self, group: str) -> None:
        """Exchanges with the same `group_id`, as in secure aggregation, are one round."""
        if self._has_received and not (group and group == self._group):
            self._close()
        self.is_open, self._has_received, self._group = True, False, group

    def receive(self) -> None:
        self._has_received = True

    def _close(self) -> None:
        if self.is_open:
            self._node.count_step()
        self.is_open, self._number = False, None

    def _log(self, split: str, number: int, metrics: Mapping[str, Any]) -> None:
        if number == 0:  # the initial model has no row
            return
        if self._number not in (None, number):
            self._close()
        self.is_open, self._number = True, number
        self._node.log(
            {_column(split, name): x for name, x in metrics.items() if isinstance(x, numbers.Real)}
        )


def _column(split: str, name: str) -> str:
    """Maps the "eval_accuracy" of federated evaluation to "val_acc", for example."""
    name = re.sub(rf"^({split}|eval)[_-]" if split != "train" else "^train[_-]", "", name)
    return f"{split}_{'acc' if name == 'accuracy' else name}"


class _ObservedDict(dict):
    def __init__(self, items: Mapping[int, Any], observe: Callable[[int, Any], None]) -> None:
        super().__init__(items)
        self._observe = observe

    def __setitem__(self, number: int, metrics: Any) -> None:
        super().__setitem__(number, metrics)
        self._observe(number, metrics or {})

    def __reduce__(self) -> tuple[Any, ...]:
        """Apps pickle their results."""
        return dict, (dict(self),)


def _observe_results(log: Callable[[str, int, Any], None]) -> None:
    initialize = Result.__init__

    def observed(result: Result, *arguments: Any, **options: Any) -> None:
        initialize(result, *arguments, **options)
        for field, split in _RESULT_FIELDS.items():
            items = _ObservedDict(getattr(result, field), functools.partial(log, split))
            setattr(result, field, items)

    Result.__init__ = observed


def _observe_history(method: str, log: Callable[[int, Any], None]) -> None:
    add = getattr(History, method)

    def observed(history: History, server_round: int, *arguments: Any, **options: Any) -> None:
        add(history, server_round, *arguments, **options)
        [value] = *arguments, *options.values()
        log(server_round, {"loss": value} if method.startswith("add_loss") else value)

    setattr(History, method, observed)
