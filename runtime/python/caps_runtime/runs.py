"""The main Python interface: `run` trains a scenario, and `load` opens an earlier run.

Both return a `Run`, which reads the results and can fork, resume or replay the run. All
training happens in the `caps_runtime` executable, which this module starts as a child process.
"""

from __future__ import annotations

import ast
import errno
import itertools
import json
import os
import stat
import sys
import time
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _files, _pickled, _private_tasks, _program, _scenario
from ._callbacks import Callback, CallbackServer
from ._errors import DataError, InputError, RunError, printable, with_trust_hint
from ._executor import linux
from .cursor import Cursor
from .task import Task
from .viewer import Viewer

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes


class Run:
    """The results of a run: its metrics, weights and recording. `run` and `load` return it.

    The files in the run directory are read on first use. Reading them never executes the run's
    code. If a file is missing, its property raises `FileNotFoundError` with the likely reason.

    Attributes:
        folder: The absolute path of the directory.
        trust: Whether `fork`, `resume`, `replay` and `viewer` may execute the run's
            Python code and plugins.
    """

    def __init__(self, folder: Path, *, trust: bool = False) -> None:
        self.folder = folder.absolute()
        self.trust = trust
        #: The task of a private run, which its directory does not have.
        self._tasks: list[_private_tasks.Held] = []

    def __repr__(self) -> str:
        return f"<Run in {self.folder}>"

    @cached_property
    def summary(self) -> dict[str, Any]:
        """The status and final metrics (summary.json)."""
        file = self._file(
            "summary.json", "the run is in progress, or was killed and needs resume()"
        )
        return json.loads(file.read_bytes())

    @cached_property
    def metrics(self) -> pd.DataFrame:
        """One row per node and evaluation (metrics.csv). Times are in seconds."""
        import pandas as pd

        file = self._file("metrics.csv", "training has not started")
        if tuple(map(int, pd.__version__.split(".")[:2])) >= (3, 1):
            return pd.read_csv(file)  # exact by default; the option below is deprecated
        return pd.read_csv(file, float_precision="round_trip")

    @cached_property
    def events(self) -> pd.DataFrame:
        """One row per recorded event, indexed by event number. Times are in nanoseconds."""
        return _read_events(self._recording())

    def plot(
        self,
        metric: str | None = None,
        *,
        x: str | None = None,
        label: str | None = None,
        ax: Axes | None = None,
        **styles: Any,
    ) -> Axes:
        """Plot a metric for each node and their mean, as the report does, and return the axes.

        Args:
            metric: A column of `metrics`, such as "train_loss", "lr" or "consensus_distance", or
                a name in protocol.csv. By default the primary test metric.
            x: "time" (seconds), "bytes" (sent by all nodes), "step", or by default the unit in
                which the run counts, such as "epoch". A run evaluated by time has only
                "time", its default, and "bytes".
            label: Plot only the mean, under this name and in a band from the minimum to the
                maximum over nodes. Use it to overlay runs in the same `ax`.
            ax: The axes to draw into, whose color cycle continues; by default those of a new
                pyplot figure.
            styles: As for matplotlib's `plot`, such as `color="black"` or `linestyle="--"`.

        Raises:
            ValueError: The run has no such metric; the message lists those it has.
            RunError: The run's files are missing or corrupt.
        """
        from .report import data, plot

        chart = plot.run_chart(data.read_metrics(self.folder), metric, x, label)
        return plot.show(chart, ax, label, styles)

    def state_dict(self, node: int | None = None) -> dict[str, Any]:
        """Return a node's final weights, on the CPU, for `Module.load_state_dict`.

        `node` defaults to the first entry of ``summary["result"]["nodes"]``, which is the server,
        or a peer that stayed to the end. ``summary["nodes"]`` has the scores of each node.

        If the task has parts, the run has only the joined model, so pass no `node`.

        If each node trains a personal model, you must pass `node` to choose one, because no single
        model is the result of such a run.

        With ``checkpoint.tensors = "trained"``, the frozen tensors are absent, so call
        ``load_state_dict`` with ``strict=False``.

        Raises:
            FileNotFoundError: The run has no final weights of that node.
            RunError: The run has several personal models, and `node` is None.
        """
        return self._read_weights(node)[1]

    def save_pretrained(
        self, model: Any, folder: str | os.PathLike[str], node: int | None = None
    ) -> None:
        """Load a node's final weights into `model`, and call its ``save_pretrained(folder)``.

        For a PEFT model, this writes the adapter, which ``PeftModel.from_pretrained`` reads. It
        includes the other tensors that training changes, such as batch statistics.

        Args:
            model: The task's Hugging Face model, with the frozen tensors that the run had.
            node: As for `state_dict`.

        Raises:
            FileNotFoundError: The run has no final weights of that node.
            RunError: The weights do not match `model`.
        """
        from ._executor.errors import TaskError
        from ._executor.model.checkpoint import SavedModel

        saved = SavedModel(*self._read_weights(node))
        try:
            saved.load(model)
        except TaskError as error:
            raise InputError(str(error)) from None
        model.save_pretrained(os.fspath(folder))
        for text in saved.complete_adapter(model, Path(folder)):
            warnings.warn(text, stacklevel=2)

    def _read_weights(self, node: int | None) -> tuple[dict[str, str], dict[str, Any], str]:
        """Return the metadata, the state dictionary and the name of a node's weight file."""
        from safetensors import safe_open
        from safetensors.torch import load_file

        file = self._weight_file(node)
        with safe_open(file, "pt") as content:
            metadata = content.metadata() or {}
        # safetensors holds only tensors, so the other entries of a state dictionary are metadata.
        extra_state = ast.literal_eval(metadata.get("extra_state", "{}"))
        return metadata, load_file(file) | extra_state, str(file)

    def _weight_file(self, node: int | None) -> Path:
        result = self.summary.get("result", {})  # a launched program has none
        if result.get("models") == "joined":
            if node is not None:
                raise FileNotFoundError(
                    f"{self.folder}: the task has parts, so only the joined model is saved; "
                    "pass no node"
                )
            return self._file("model.safetensors", "a part of the model was lost")
        nodes, are_personal = result.get("nodes", []), result.get("models") == "personal"
        if node is None:
            if not nodes:
                raise FileNotFoundError(f"{self.folder}: the run has no final model")
            if are_personal and len(nodes) > 1:
                raise InputError(
                    f"{self.folder}: the run's result is {len(nodes)} personal models; "
                    f"choose one, as in node={nodes[0]}"
                )
            node = nodes[0]
        reason = (
            f"node {node} does not exist, never trained or did not finish, "
            "or a server holds its weights"
        )
        if nodes:
            reason += f"; try state_dict({nodes[0]})"
        file = self._file(f"{node}.safetensors", reason)
        if node not in nodes:
            warnings.warn(
                f"the model of node {node} is not a result of the run; see summary['result']",
                stacklevel=4,
            )
        return file

    def fork(
        self,
        at: int | str,
        overrides: Mapping[str, Any] | None = None,
        *,
        out: str | os.PathLike[str] | None = None,
        force: bool = False,
        threads: int | None = None,
        quiet: bool = False,
    ) -> Run:
        """Return a new run that equals this one up to `at`, and continues with `overrides`.

        `at` is the number of an event (an index of `events`), or a text such as "1.5s", "step 40",
        "round 2", "epoch 1" or "start". Some settings cannot change during a run, and can be
        overridden only at "start". The other arguments and the exceptions are those of `run`.
        """
        command = ["fork", str(self._recording()), *_set_flags(overrides)]
        with _output_folder(out, f"{self.folder.name}-fork", force) as folder:
            command += _program.flags(at=at, out=folder, force=force, threads=threads, quiet=quiet)
            result = Run(folder, trust=self.trust)
            result._tasks = self._tasks
            return _train(command + _program.flags(trust=self.trust), result)

    def resume(
        self,
        overrides: Mapping[str, Any] | None = None,
        *,
        threads: int | None = None,
        quiet: bool = False,
    ) -> Run:
        """Continue an interrupted or killed run in its directory and return it, updated.

        An override can only raise "training.steps", "training.rounds" or "training.duration", or
        choose another "model.device".
        The other arguments and the exceptions are those of `run`.
        """
        for cached in ("summary", "metrics", "events"):
            vars(self).pop(cached, None)
        flags = _program.flags(trust=self.trust, threads=threads, quiet=quiet)
        return _train(["resume", str(self.folder), *flags, *_set_flags(overrides)], self)

    def replay(self, *, threads: int | None = None, time_limit: float = 600) -> Cursor[Run]:
        """Open the recording in the debugger, and return a cursor before its first event.

        Args:
            threads: Compute threads for re-execution; by default one per core.
            time_limit: The seconds that one call of the cursor may take.

        Raises:
            FileNotFoundError: The run has no recording.
            RunError: The recording is corrupt.
        """
        flags = _program.flags(trust=self.trust, threads=threads)
        return Cursor(self, [str(self._recording()), *flags, f"--time-limit={time_limit:f}s"])

    def viewer(
        self,
        *,
        at: int | str | None = None,
        port: int | None = None,
        open_browser: bool | None = None,
    ) -> Viewer:
        """Serve the browser viewer in the background. A notebook displays the result inline.

        Args:
            at: The position to show first, as for `fork`.
            port: The TCP port on the loopback interface; by default a free one.
            open_browser: Whether to open a browser tab; by default only outside a notebook.

        Raises:
            FileNotFoundError: The run has no recording.
            RuntimeError: The server could not start.
        """
        if open_browser is None:
            open_browser = "ipykernel" not in sys.modules
        flags = _program.flags(trust=self.trust, at=at, port=port, open=open_browser)
        return Viewer([str(self._recording()), *flags])

    def _recording(self) -> Path:
        return self._file("run.caps", 'recording.level is "off", or the run has not finished')

    def _file(self, name: str, reason: str) -> Path:
        file = self.folder / name
        if not file.is_file():
            raise FileNotFoundError(f"{file} is missing: {reason}")
        return file


def load(
    folder: str | os.PathLike[str],
    *,
    trust: bool = False,
    task: Task | Callable[..., Task] | None = None,
) -> Run:
    """Open the results of an earlier run.

    Args:
        folder: The run directory, or the run.caps in it.
        trust: Allow `fork`, `resume`, `replay` and `viewer` to execute the run's Python
            code and plugins.
        task: The `Task` or function with which a run with ``[privacy]`` was started. Such a run
            does not store it, so those four methods need it again.

    Raises:
        FileNotFoundError: `folder` is not a run directory.
        RunError: The run needs no `task`, or had other training data.
    """
    path = Path(folder).expanduser()
    if path.name == "run.caps":
        path = path.parent
    if not any((path / name).is_file() for name in ("metrics.csv", "run.caps", "summary.json")):
        raise FileNotFoundError(f"{path}: not a run directory; expected summary.json or run.caps")
    result = Run(path, trust=trust)
    if task is not None:
        result._tasks.append(_pickled.hold_again(task, path))
    return result


def run(
    scenario: str | os.PathLike[str] | Mapping[str, Any],
    task: Task | Callable[..., Task] | str | None = None,
    overrides: Mapping[str, Any] | None = None,
    *,
    protocol: type | str | None = None,
    compressor: type | str | None = None,
    callbacks: Sequence[Callback] = (),
    out: str | os.PathLike[str] | None = None,
    force: bool = False,
    threads: int | None = None,
    processes: int | None = None,
    quiet: bool = False,
    args: Sequence[str] = (),
) -> Run:
    """Run a scenario to its end, showing its progress.

    Args:
        scenario: A TOML file, or a dict with the same tables.
        task: Replaces the scenario's model and data. Pass a `Task`, a function that returns one, or
            "file.py:function". Each Python executor calls the function with `task.options` as
            keyword arguments. A `Task` or function is pickled into the run directory, so training
            does not modify the caller's model. With ``[privacy]``, the pickle is not stored, and
            exists only as long as the returned `Run`; see `load`.
        overrides: Settings that take precedence, such as `{"optimizer.lr": 0.1}`.
        protocol: Replaces the scenario's protocol: a subclass of `Protocol`, `PeerProtocol` or
            `FederatedProtocol`, which is pickled like a task, or "file.py:Class".
        compressor: Replaces the protocol's compressor: a subclass of `Compressor`, or
            "file.py:Class".
        callbacks: Functions that are called in this thread with each new row of metrics.csv, as
            a dictionary without the empty columns. Returning True ends the run successfully,
            as early stopping does. An exception interrupts the run and propagates.
        out: The run directory; by default runs/<name>-<time>.
        force: Replace earlier results in `out`.
        threads: The number of compute threads; by default one per core. Each has a Python executor,
            a process with its own copy of the task.
        processes: Distribute the nodes over this many processes, on the real clock.
        quiet: Print only errors and the task's own output. Warnings go to `warnings.warn`.
        args: Further command-line arguments, such as `["--hosts", "hosts.toml"]`.

    Raises:
        RunError: The scenario is invalid, or training failed or diverged.
        KeyboardInterrupt: After Ctrl-C, once the partial results are saved.
        SystemExit: With code 130 after SIGTERM or SIGHUP, once the partial results are saved.
        FileExistsError: `out` is not empty and `force` is not set.
        FileNotFoundError: The `caps_runtime` executable was not found.
        TypeError: A setting has no TOML representation, or a task or class cannot be pickled.
    """
    _refuse_in_executor("run")
    with ExitStack() as stack:
        server = stack.enter_context(closing(CallbackServer(callbacks))) if callbacks else None
        # The runtime is a separate process, so a dict must become a file, and Python objects must
        # become pickles that the scenario's keys refer to.
        if isinstance(scenario, Mapping):
            name = str(scenario.get("name", "run"))
            file = stack.enter_context(_scenario.temporary_file({**scenario, "name": name}))
        elif isinstance(scenario, (str, os.PathLike)):
            name, file = Path(scenario).stem, os.path.expanduser(scenario)
        else:
            raise TypeError(
                f"scenario: expected a TOML file or a dict, found {type(scenario).__name__}; "
                "to train a task with the default settings, call run({}, task)"
            )
        folder = stack.enter_context(_output_folder(out, name, force))
        command = _program.flags(scenario=file, threads=threads, processes=processes, quiet=quiet)
        # The pickles make the directory nonempty, so the runtime needs --force. `_output_folder`
        # has already applied the caller's `force`.
        command += _program.flags(out=folder, force=True)
        command += _set_flags(_pickled.settings(folder, protocol=protocol, compressor=compressor))
        command += _set_flags(overrides)
        given = scenario if isinstance(scenario, Mapping) else {"include": scenario}
        privacy = _pickled.Privacy(_private_tasks.sets_privacy([given, overrides, args]))
        command += _set_flags(_pickled.settings(folder, privacy, task=task))
        result = Run(folder, trust=True)
        result._tasks = privacy.tasks
        return _train([*command, *args], result, server)


def _refuse_in_executor(function: str) -> None:
    """Keep a script from starting another run when a Python executor imports it."""
    if "_caps_runtime" in sys.modules:  # the name of this package within an executor
        raise RuntimeError(
            f"caps_runtime.{function} was called in an executor, which imports the file of "
            'the task or protocol; move the call under `if __name__ == "__main__":`'
        )


def _set_flags(settings: Mapping[str, Any] | None) -> list[str]:
    return [f"--set={assignment}" for assignment in _scenario.assignments(settings or {})]


def _train(command: list[str], result: Run, callbacks: CallbackServer | None = None) -> Run:
    """Run a command that writes to `result.folder`; raise unless it succeeds."""
    # The directory may hold the summary of an earlier run. Only a rewritten one is a result.
    earlier = _summary_time(result.folder)
    outcome = _program.call(command, callbacks)
    has_results = _summary_time(result.folder) not in (None, earlier)
    if outcome.interrupted:
        hint = f"caps_runtime.load({str(result.folder)!r}, trust=True) opens the partial results"
        raise KeyboardInterrupt(hint if has_results else "")
    if outcome.exit_code != 0:
        message = outcome.error if result.trust else with_trust_hint(outcome.error)
        raise RunError(message, outcome.exit_code, result if has_results else None)
    if has_results and "--quiet" in command:  # the runtime has not printed them
        for text in json.loads((result.folder / "summary.json").read_text())["warnings"]:
            warnings.warn(text, RuntimeWarning, stacklevel=_caller_level())
    return result


def _caller_level() -> int:
    """Return the `stacklevel` of the first frame outside this package."""
    frame, level = sys._getframe(1), 1
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame, level = frame.f_back, level + 1
    return level


def _summary_time(folder: Path) -> int | None:
    file = folder / "summary.json"
    return file.stat().st_mtime_ns if file.exists() else None


@contextmanager
def _output_folder(out: str | os.PathLike[str] | None, name: str, force: bool) -> Iterator[Path]:
    """Yield the directory for a run, and leave nothing behind if the run does not start."""
    folder = _new_folder(name) if out is None else Path(out).expanduser()
    existed = out is not None and folder.exists()
    if existed and not force and any(folder.iterdir()):
        raise FileExistsError(f"{folder} is not empty; choose another `out`, or pass force=True")
    try:
        yield folder
    finally:
        _pickled.remove_unused(folder, [folder / "scenario.toml"])
        if not existed:
            with suppress(OSError):  # not empty
                folder.rmdir()


def _new_folder(name: str) -> Path:
    """Create a unique directory in runs/, also if several runs start at once."""
    stem = name.replace("/", "_") + time.strftime("-%Y%m%d-%H%M%S")
    # Users may link "runs" to a larger disk. But if the working directory is itself a run, the link
    # may come from another person, and could redirect the output anywhere.
    if Path("runs").is_symlink() and any(map(os.path.exists, ("files.txt", "run.caps"))):
        raise FileExistsError("runs is a symbolic link in a run directory; remove it or pass `out`")
    Path("runs").mkdir(exist_ok=True)
    folder, suffixes = Path("runs", stem), itertools.count(2)
    while True:
        try:
            folder.mkdir()
            return folder
        except FileExistsError:
            folder = Path("runs", f"{stem}-{next(suffixes)}")


def _remote_lock_holder(folder: Path) -> str | None:
    """Return the other host that is writing to `folder`, if any; see directory_lock.hpp."""
    with suppress(DataError, ValueError), _files.open_regular(folder / ".caps-lock") as file:
        boot, host = file.read(255).decode().split()
        try:
            if linux.boot_id() not in ("", boot):
                os.lockf(file.fileno(), os.F_TEST, 0)
        except OSError as error:
            return printable(host) if error.errno in (errno.EACCES, errno.EAGAIN) else None
    return None


def _read_only_uri(recording: Path) -> str:
    """Return a URI that opens an untrusted recording read-only, as recording_file.cpp does.

    Even a reader of an SQLite database may write to the side files of its write-ahead log. If one
    of them were a link, that would change a file elsewhere.
    """
    target = recording.resolve()
    uri, log = f"{target.as_uri()}?mode=ro", Path(f"{target}-wal")
    # Without a log to read, SQLite can treat the file as immutable, and opens no side file.
    if not all(file.is_file() and file.stat().st_size for file in (target, log)):
        return f"{uri}&immutable=1"
    if host := _remote_lock_holder(target.parent):
        raise RunError(
            f"{recording}: is being written on host {host}, and SQLite cannot share it between "
            "hosts; read it there, or wait for the run to end"
        )
    for suffix in ("-wal", "-shm", "-journal"):
        with suppress(FileNotFoundError):
            entry = os.lstat(f"{target}{suffix}")
            if not stat.S_ISREG(entry.st_mode) or entry.st_nlink > 1:
                raise OSError(f"{target}{suffix} is a link or special file; replace it with a copy")
    return f"{uri}&readonly_shm=1" if recording.is_symlink() else uri


def _read_events(recording: Path) -> pd.DataFrame:
    """Read the table `event` (see runtime/recording/format/schema.hpp)."""
    import sqlite3

    import pandas as pd

    with closing(sqlite3.connect(_read_only_uri(recording), uri=True)) as database:
        # In an untrusted file, `event` could be a view that never terminates.
        if database.execute("SELECT 1 FROM sqlite_master WHERE type = 'view'").fetchone():
            raise sqlite3.DatabaseError(f"{recording}: not a recording")
        # A column that may hold NULL needs pandas' nullable "Int64".
        dtypes = {
            name: {"INTEGER": "int64" if required or key else "Int64", "REAL": float}.get(kind, str)
            for _, name, kind, required, _, key in database.execute("PRAGMA table_info(event)")
        }
        rows = database.execute("SELECT * FROM event").fetchall()
    # pandas.read_sql would round 64-bit hashes to floats in columns that contain NULL.
    events = pd.DataFrame(rows, columns=list(dtypes), dtype=object)
    return events.astype(dtypes).set_index("sequence")
