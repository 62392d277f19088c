"""Saves reading a node's `Attributes` from a device before each step, which would wait for it.

Most tasks never change them. So a step guesses that they are the initial ones, and verifies that
when it reads its loss. Once the executor has seen other values, it always reads them first. A guess
is thus wrong at most once, if other values come from a snapshot or from another executor.
"""

from __future__ import annotations

import contextlib

import torch


class AttributeGuess:
    """Decides whether a step may guess.

    Attributes:
        deviation: For the latest guess, a number on the device that is 0 if it is right. None
            without a guess, or once that is known.
    """

    def __init__(self) -> None:
        self.deviation: torch.Tensor | None = None
        self._has_seen_changes = False
        #: The first step reads them, because a resumed run most likely has changes in all nodes.
        self._is_first = True

    def begin(self, encoded: torch.Tensor) -> bool:
        """Returns whether to guess that `encoded`, on the device, has only zeros."""
        may_guess, self._is_first = not (self._is_first or self._has_seen_changes), False
        self.deviation = encoded.sum() if may_guess else None
        return may_guess

    def note(self, are_changed: bool) -> None:
        """Call it for the attributes of each node that the host gets to know."""
        self._has_seen_changes |= are_changed

    def was_wrong(self) -> bool:
        """Ends the latest guess. This waits for the device."""
        deviation, self.deviation = self.deviation, None
        with contextlib.suppress(RuntimeError):  # the step has made the device unusable
            if deviation is not None and deviation.item():
                self._has_seen_changes = True
                return True
        return False
