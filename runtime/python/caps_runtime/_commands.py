"""Runs the commands of `caps_runtime` that are written in Python, such as `report` and `study`.

The runtime calls `main`; see runtime/os/python_command.hpp. To debug a command, run
`python -m caps_runtime._commands COMMAND [ARGUMENTS]`.

A command is a module with `main(arguments) -> int | None`. It reports a failure by raising
`RunError`, which becomes an `error:` line and an exit code, as in the runtime.
"""

from __future__ import annotations

import argparse
import io
import logging
import os
import shlex
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NoReturn

from ._console import wrapped
from ._errors import InputError, RunError, printable
from ._executor import linux

#: Each command's module, and the libraries it needs.
_COMMANDS = {
    "report": (".report.cli", ["pandas", "matplotlib", "jinja2"]),
    "render-report": (".report.after_run", ["pandas", "matplotlib", "jinja2"]),
    "study": (".studies.cli", ["pandas", "matplotlib", "jinja2", "optuna"]),
    "compare": (".studies.compare", ["pandas", "matplotlib", "jinja2"]),
    "draw-landscape": (".figures.landscape", ["pandas", "matplotlib"]),
    "draw-series": (".figures.series", ["matplotlib"]),
    "draw-topologies": (".figures.graph", ["matplotlib"]),
    "accountant": ("._accountant", ["dp_accounting"]),
    "describe-target": ("._target", ["torch"]),
}
_INTERRUPTED = 130


class ArgumentParser(argparse.ArgumentParser):
    """Parses a command's options, and reports mistakes as the runtime does."""

    def __init__(self, command: str, description: str, **options: Any) -> None:
        super().__init__(
            f"caps_runtime {command}", description=description, allow_abbrev=False, **options
        )

    def error(self, message: str) -> NoReturn:
        raise InputError(f"{message}; see {self.prog} --help")


def main(arguments: Sequence[str]) -> int:
    """Run the command `arguments[0]`, and return its exit code."""
    try:
        exit_code = _run(arguments[0], list(arguments[1:])) or 0
        _flush_standard_output()
        return exit_code
    except KeyboardInterrupt:
        return _fail("interrupted", _INTERRUPTED)
    except RunError as error:
        return _fail(str(error), max(error.exit_code, 1))
    except OSError as error:
        return _fail(f"{error.filename}: {error.strerror}" if error.filename else str(error))
    except ImportError as error:
        return _fail(
            f"{sys.executable}: {error}; install or upgrade the library, "
            "or set CAPS_PYTHON to another interpreter"
        )
    except MemoryError:
        return _fail("out of memory")


def _run(command: str, arguments: list[str]) -> int | None:
    if command == "check-libraries":  # the runtime tests candidate interpreters with this command
        _check_libraries(*arguments)
        return None
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # file names need not be UTF-8
    module, libraries = _COMMANDS[command]
    if "matplotlib" in libraries:
        _import_matplotlib()
    return import_module(module, "caps_runtime").main(arguments)


def _check_libraries(command: str) -> None:
    _, libraries = _COMMANDS[command]
    if missing := [library for library in libraries if not find_spec(library)]:
        # dp-accounting 0.7.0 would downgrade typing-extensions, which breaks PyTorch.
        wanted = " ".join(missing).replace("dp_accounting", "'dp-accounting!=0.7.0'")
        raise RunError(
            f"{sys.executable} lacks {', '.join(missing)}; run "
            f"`{shlex.quote(sys.executable)} -m pip install {wanted}`, "
            "or set CAPS_PYTHON to another interpreter"
        )


def _import_matplotlib() -> None:
    """Import matplotlib from within this package's directory.

    On import, matplotlib evaluates a `matplotlibrc` in the working directory, which may be somebody
    else's run.
    """
    logging.getLogger("matplotlib").setLevel(logging.ERROR)  # it warns about its font cache
    current = linux.open_working_directory()
    try:
        os.chdir(Path(__file__).parent)
        import_module("matplotlib")
    finally:
        linux.enter_directory(current)
        os.close(current)


def _flush_standard_output() -> None:
    try:
        sys.stdout.flush()
    except OSError as error:
        # Otherwise, Python tries again at exit, and changes the exit code.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        raise RunError(f"cannot write to standard output: {error.strerror}") from None


def _fail(message: str, exit_code: int = 1) -> int:
    print(wrapped(printable(f"error: {message}")), file=sys.stderr)
    return exit_code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
