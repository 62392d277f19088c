"""The command `render-report`, with which the runtime writes a report at the end of a run.

It runs if the scenario sets the key `report.html`. Besides the page, it writes confusion.csv if the
run has a confusion matrix.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path

from .. import _files
from . import data
from .contents import Report


def main(arguments: Sequence[str]) -> None:
    """Read the run's data from standard input, and write to the directory `arguments[0]`."""
    folder = Path(arguments[0])
    with _files.pinned(folder):
        report = Report([data.parse(sys.stdin.buffer.read())])
        _files.write(folder / "report.html", report.html())
        if confusion := report.tables().get("confusion"):
            _files.write(folder / "confusion.csv", confusion.csv())
