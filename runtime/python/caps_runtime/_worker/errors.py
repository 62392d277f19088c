"""Error reports for the user."""

import os
import traceback


class TaskError(Exception):
    """An invalid or unsupported task. The message says how to fix it."""


class CorruptModelError(TaskError):
    """A value that all nodes share has changed, so the worker must be replaced."""


def format_error(error: BaseException) -> str:
    """Returns a summary line and the traceback without the worker's own frames."""
    if isinstance(error, TaskError):
        return str(error)
    report = traceback.TracebackException.from_exception(error)
    internal = (os.path.dirname(__file__), "<frozen importlib")
    report.stack[:] = [x for x in report.stack if not x.filename.startswith(internal)]
    return f"the task raised {type(error).__name__}\n" + "".join(report.format()).rstrip()
