"""The executor's exceptions, and their formatting as error messages for the user."""

import os
import traceback
from collections.abc import Sequence


class TaskError(Exception):
    """An invalid or unsupported task or protocol. The message says how to fix it."""


class CorruptModelError(TaskError):
    """A value that all nodes share has changed, so the executor must be replaced."""


class FailedPassError(BaseException):
    """A pass of a private run has made the device unusable, so only a new executor can go on.

    It is no `Exception`, because the handlers of those would use the device.
    """

    def __init__(self, pass_id: int) -> None:
        self.pass_id = pass_id


class ProtocolError(Exception):
    """The runtime has refused an operation of a protocol's method."""


def format_error(error: BaseException, role: str = "task") -> str:
    """Returns a summary line and the traceback without the executor's own frames.

    `role` names the user's code in the summary, as in "the task raised ValueError". The executor's
    own errors get no traceback: a `TaskError` is only its message, and a `ProtocolError` also names
    the user's line.
    """
    if isinstance(error, TaskError):
        return str(error)
    report = traceback.TracebackException.from_exception(error)
    internal = (os.path.dirname(os.path.dirname(__file__)) + os.sep, "<frozen ")
    report.stack[:] = [frame for frame in report.stack if not frame.filename.startswith(internal)]
    if isinstance(error, ProtocolError):
        place = "".join(f"{frame.filename}:{frame.lineno}: " for frame in report.stack[-1:])
        return place + str(error)
    return f"the {role} raised {type(error).__name__}\n" + "".join(report.format()).rstrip()


def list_names(names: Sequence[str], shown: int = 4) -> str:
    """Quotes the first names and counts the others."""
    more = f" and {len(names) - shown} more" if len(names) > shown else ""
    return ", ".join(f"'{name}'" for name in names[:shown]) + more
