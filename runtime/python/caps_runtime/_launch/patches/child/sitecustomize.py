"""Makes a child process of a launched program report its failure, and refuse to be a rank.

Such a child, as of a data loader, has no simulated node, so it cannot create a process group.

A new interpreter imports this file through PYTHONPATH, so it needs only the standard library.
A forked process inherits the same patches.

For the versions that were tested, see `hooks.PYTHON` and `hooks.PYTORCH`.
"""

import contextlib
import importlib.util
import os
import sys
from types import ModuleType
from typing import Any, Callable

#: Names the pipe to the program's watchdog.
REPORTS_VARIABLE = "CAPS_LAUNCH_REPORTS"
#: Tells a child of `multiprocessing` why it is not a rank.
REASON_VARIABLE = "CAPS_LAUNCH_NOT_A_RANK"


def refusal() -> str:
    """Returns the error for a child process that creates a process group."""
    reason = os.environ.get(
        REASON_VARIABLE,
        "multiprocessing did not start it; launch the script of the ranks directly",
    )
    return (
        "caps_runtime launch does not support init_process_group in this child process. "
        f"It cannot be a rank, because {reason}"
    )


class AfterImport:
    """Patches a module as soon as it has been imported."""

    def __init__(self, name: str, patch: Callable[[ModuleType], None]) -> None:
        self._name, self._patch, self._is_searching = name, patch, False
        if name in sys.modules:
            patch(sys.modules[name])
        else:
            sys.meta_path.insert(0, self)

    def find_spec(self, name: str, *_: Any) -> Any:
        if name != self._name or self._is_searching:
            return None
        # This object is on `sys.meta_path`, so the search for the real module calls it again.
        self._is_searching = True
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self._is_searching = False
        if spec and spec.loader:
            loader: Any = spec.loader
            execute = loader.exec_module
            loader.exec_module = lambda module: (execute(module), self._patch(module))
        return spec


def report_exit_codes(process: ModuleType) -> None:
    """Patches `multiprocessing.process` so that a child reports a nonzero exit code."""
    bootstrap = process.BaseProcess._bootstrap

    def checked(child: Any, *arguments: Any, **options: Any) -> int:
        if code := bootstrap(child, *arguments, **options):
            _report(f"child process '{child.name}' failed with exit code {code}; see its output")
        return code

    process.BaseProcess._bootstrap = checked


def _report(text: str) -> None:
    with contextlib.suppress(OSError, KeyError):  # the run has ended
        os.write(os.open(os.environ[REPORTS_VARIABLE], os.O_WRONLY), text.encode() + b"\0")


def _refuse_process_groups(c10d: ModuleType) -> None:
    def refuse(*_: Any, **__: Any) -> None:
        _report(refusal())
        os._exit(1)

    vars(c10d).update(rendezvous=refuse, _new_process_group_helper=refuse)


def _report_exception(kind: type, error: BaseException, traceback: Any) -> None:
    sys.__excepthook__(kind, error, traceback)
    # Report only the user's scripts. Libraries probe the machine with commands that may fail.
    script = getattr(sys.modules["__main__"], "__file__", "")
    if script and "/lib/python" not in script and "/lib64/python" not in script:
        _report(f"the child process {script} raised {kind.__name__}: {error}")


def _run_hidden_module() -> None:
    """Imports the interpreter's own sitecustomize, if any, which this file hides on the path."""
    sys.path.remove(os.path.dirname(__file__))
    own = sys.modules.pop(__name__)
    with contextlib.suppress(ImportError):
        importlib.import_module(__name__)
    sys.modules.setdefault(__name__, own)


if __name__ == "sitecustomize":
    AfterImport("multiprocessing.process", report_exit_codes)
    AfterImport("torch.distributed.distributed_c10d", _refuse_process_groups)
    sys.excepthook = _report_exception
    _run_hidden_module()
