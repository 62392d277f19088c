"""The package's errors, and helpers for the text of their messages.

Each error carries the exit code that `caps_runtime --help-all` documents.
"""

from __future__ import annotations

import re
from typing import Any


class RunError(RuntimeError):
    """The runtime rejected the input, or training failed or diverged.

    Attributes:
        exit_code: The exit code of `caps_runtime`; negative for a signal.
        run: The `Run` with the results up to the failure, or None if there are none.
    """

    def __init__(self, message: str, exit_code: int = 1, run: Any = None) -> None:
        super().__init__(message)
        self.exit_code = exit_code
        self.run = run


class InputError(RunError):
    """An option or a key is out of range, has the wrong type, or conflicts with another."""

    def __init__(self, message: str) -> None:
        super().__init__(message, exit_code=2)


class DataError(RunError):
    """A file is missing, truncated or corrupt."""

    def __init__(self, message: str) -> None:
        super().__init__(message, exit_code=3)


def with_trust_hint(message: str) -> str:
    """Add the Python spelling of --trust to an error message that suggests it.

    That option allows the runtime to execute the Python code and plugins of a saved run.
    """
    hint = "\nIn Python, open the run with load(folder, trust=True)."
    return message + hint if "--trust" in message else message


def printable(text: str) -> str:
    """Replace control characters by "?", so that untrusted text cannot control the terminal."""
    return re.sub("[\x00-\x09\x0b-\x1f\x7f-\x9f\ud800-\udfff]", "?", text)
