"""Starts the executable that pip has installed in this package, and the CMake for its plugins.

The command `caps_runtime` and the build backend load this file without the package, so it imports
only the standard library.
"""

import os
import runpy
import signal
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import NoReturn

_PACKAGE = Path(__file__).resolve().parent
PROGRAM = _PACKAGE / "bin/caps_runtime"


def workspace() -> Path:
    """Return the directory in which pip compiles the executable. Plugins use its toolchain."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    folder = Path(cache, "caps/pip").resolve()
    problem = "conda-forge's compiler cannot work in a path with spaces"
    if not any(map(str.isspace, str(folder))):
        try:
            folder.mkdir(parents=True, exist_ok=True)
            return folder
        except OSError as error:
            problem = str(error.strerror)
    sys.exit(f"error: cannot build in {folder}: {problem}; set XDG_CACHE_HOME to another directory")


def loader_variables() -> dict[str, str]:
    """Return the environment variables with which the executable finds this interpreter's PyTorch.

    Raises:
        ImportError: PyTorch is missing, or has another release than the executable needs.
    """
    wanted = (_PACKAGE / "share/caps/torch_release").read_text().strip()
    advice = (
        f"caps_runtime was built for PyTorch {wanted}, but {{}}; install torch=={wanted}, or "
        "rebuild the runtime: repeat its `pip install` with --no-build-isolation --no-cache-dir"
    )
    try:
        release, libraries = runpy.run_path(str(_PACKAGE / "lib/cmake/caps/find_torch.py"))[
            "find"
        ]()
    except LookupError as problem:
        raise ImportError(advice.format(problem)) from None
    if release != wanted:
        raise ImportError(advice.format(f"{sys.executable} has {release}"))
    if libraries == (_PACKAGE.parent / "torch/lib").resolve():
        return {}  # the executable looks there by itself
    # conda, or a cluster's module. $ORIGIN is the directory of the executable that starts, so this
    # path leads nowhere for a child such as ssh, which conda's libraries would break.
    ours = "share/caps/cmake"
    path = f"$ORIGIN/../{ours}/{os.path.relpath(libraries, _PACKAGE / ours)}"
    others = os.environ.get("LD_LIBRARY_PATH", "").split(":")
    return {"LD_LIBRARY_PATH": ":".join(dict.fromkeys(filter(None, [path, *others])))}


def run_program() -> NoReturn:
    """Replace this process with the executable."""
    try:
        variables = loader_variables()
    except ImportError as problem:
        print(f"error: {problem}", file=sys.stderr)
        sys.exit(2)
    interpreter = os.environ.get("CAPS_PYTHON") or sys.executable
    # The executable prints this name in the commands that it suggests.
    folder, name = os.path.split(sys.argv[0])
    command = [name if folder in os.get_exec_path() else sys.argv[0]]
    _replace_process(PROGRAM, command, {**variables, "CAPS_PYTHON": interpreter})


def run_cmake() -> NoReturn:
    """Replace this process with the toolchain's CMake, after installing that if it is missing."""
    script = """
        source "$1"
        release=$2/build
        locked use_toolchain
        export CAPS_TOOLCHAIN=$release/toolchain
        exec cmake "${@:3}"
    """
    # `python3` may be missing from the path of an environment that is not active.
    path = f"{os.environ.get('PATH', os.defpath)}:{os.path.dirname(sys.executable)}"
    _replace_process(
        "bash",
        ["bash", "-c", script, "bash", str(_PACKAGE / "share/caps/bootstrap"), str(workspace())],
        {"PATH": path, "CAPS_PYTHON": sys.executable, "caps_ROOT": str(_PACKAGE)},
    )


def _replace_process(
    file: Path | str, command: list[str], variables: Mapping[str, str]
) -> NoReturn:
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execvpe(file, [*command, *sys.argv[1:]], {**os.environ, **variables})
