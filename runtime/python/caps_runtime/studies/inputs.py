"""Decides whether a trial's directory was made from the same inputs that the trial has now.

Besides its scenario, a trial depends on files. The scenario names some, such as plugins and
datasets, and the study may declare more. The executors of the user's Python code log what it reads
to `READS_FILE`; see _executor/user_code/read_log.py. Files are compared by content, so touching one
changes nothing. Another version of the runtime is no reason to repeat a trial.
"""

from __future__ import annotations

import glob
import hashlib
import json
import os
import re
import shutil
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from .. import _files, _pickled, _program, _scenario
from .._errors import DataError, RunError
from .._executor.user_code.read_log import file_state
from .._executor.user_code.sources import FIXED_ATTRIBUTES
from .packages import Packages
from .program import READS_FILE, Queries
from .source import tomllib

_STAMP_FILE = "inputs.json"
#: Scenario keys whose paths a run writes to. Their files are no inputs.
_OUTPUT_KEYS = ("ledger", "directory")
#: The kinds of reads whose names are paths.
_PATH_KINDS = ("file", "directory")


class Inputs:
    """Saves and compares the inputs of trials. It reads each version of a file only once.

    In the methods, `folder` is a trial's directory, `scenario` its resolved TOML, and `declared`
    the files and directories of the study's key `inputs`.
    """

    def __init__(self, queries: Queries, study_folder: Path) -> None:
        self._queries = queries
        self._study_folder = study_folder.resolve()
        self._digests: dict[tuple[str, int, int, int], str] = {}
        self._packages = Packages()

    def begin(self, folder: Path, scenario: str, declared: Sequence[str]) -> None:
        """Discard the results in `folder`, and save the inputs of a new run."""
        # In this order, so that old results never stand next to the new inputs.
        for name in (_STAMP_FILE, "scenario.toml", "summary.json", READS_FILE):
            _files.remove(folder / name)
        files = self._known_inputs(scenario, declared)
        _write(folder, {"files": files, "python": _python(), "read": {}})

    def end(self, folder: Path) -> None:
        """Add the digests of what the run's Python code has read, unless it has changed since."""
        with suppress(DataError, LookupError, TypeError, ValueError):  # then it is never reused
            stamp = _files.read_json(folder / _STAMP_FILE)
            for (kind, name), states in _reads(folder).items():
                if kind not in _PATH_KINDS or all(state == file_state(name) for state in states):
                    stamp["read"][f"{kind} {name}"] = self._digest_of_read(kind, name, states)
                elif not os.path.lexists(name):  # it was a temporary one
                    stamp["read"][f"{kind} {name}"] = None
            _write(folder, stamp)

    def are_unchanged(self, folder: Path, scenario: str, declared: Sequence[str]) -> bool:
        """Return whether the run in `folder`, which may be unfinished, had today's inputs."""
        try:
            earlier, reads = self.scenario_of(folder, scenario), _reads(folder)
            has_stamp = os.path.lexists(folder / _STAMP_FILE)
            essence = _pickled.without_layout if has_stamp else _essence_of_schema_9
            if essence(earlier) != essence(scenario):
                return False
            files = self._known_inputs(earlier, declared)
            if has_stamp:
                stamp = _files.read_json(folder / _STAMP_FILE)
            else:  # a run of schema 9 has no digests, so its inputs must be older than it
                began = (folder / "scenario.toml").stat().st_mtime
                older = {file: files[file] for file in files if os.stat(file).st_mtime <= began}
                stamp = {"files": older, "python": _python(), "read": {}}
            digests, python = stamp["read"], stamp["python"]
            return (
                _by_name(stamp["files"]) == _by_name(files)
                and (not reads or python == _python())
                and all(self._is_unchanged(*read, reads[read], digests) for read in reads)
                and all(self._digest(file) == digest for file, digest in _sources(folder))
            )
        except (AttributeError, DataError, LookupError, OSError, TypeError, ValueError):
            return False

    def runs_of_schema_9(self, name: str) -> list[Path]:
        """Return the directories "table/row/column/`name`" in which such a study has left runs."""
        folder = self._study_folder
        return [
            _files.beneath(folder, file.parent.relative_to(folder))
            for file in sorted(folder.glob(f"*/*/*/{name}/summary.json"))
            if not os.path.lexists(file.with_name(_STAMP_FILE))
        ]

    def scenario_of(self, folder: Path, scenario: str) -> str:
        """Return the scenario of the run in `folder`; if it is valid, with today's keys."""
        stored = _files.read_text(folder / "scenario.toml")
        if _pickled.without_layout(stored) != _pickled.without_layout(scenario):
            with suppress(RunError):
                return self._queries.stored(folder, scenario)
        return stored

    def _is_unchanged(self, kind: str, name: str, states: list, digests: dict[str, Any]) -> bool:
        if (key := f"{kind} {name}") in digests:
            return digests[key] in (None, self._digest_of_read(kind, name, states))
        # The input changed during the run, or the study was killed before it saved the digests. One
        # file of each package is in the log, and the log has no values of variables.
        if kind in _PATH_KINDS:
            return all(state == file_state(name) for state in states)
        return kind == "package"

    def _known_inputs(self, scenario: str, declared: Sequence[str]) -> dict[str, str]:
        """Return the digests of the files that are known in advance."""
        tables = tomllib.loads(scenario)
        tables.pop("name", None)
        # A resolved scenario has absolute paths, in which "{node}" stands for each node's id.
        patterns = [glob.escape(path).replace("{node}", "*") for path in _paths(tables)]
        patterns += map(glob.escape, [*_dataset_folders(tables), *declared])
        paths = (path for pattern in patterns for path in glob.glob(pattern))
        files = sorted(file for path in paths for file in self._walk(path))
        return {file: self._digest(file) for file in files}

    def _walk(self, path: str) -> Iterator[str]:
        """Yield a file, or the files in a directory, without hidden ones and outputs of runs."""
        if not os.path.isdir(path):
            yield path
        skipped = {self._study_folder, Path("runs").resolve()}
        for parent, directories, files in os.walk(path, followlinks=True):
            skipped.add(Path(parent).resolve())  # a link may lead back to it
            directories[:] = [
                name
                for name in sorted(directories)
                if not name.startswith((".", "__pycache__"))
                and Path(parent, name).resolve() not in skipped
            ]
            yield from (os.path.join(parent, name) for name in files if name[0] != ".")

    def _digest_of_read(self, kind: str, name: str, states: list) -> str:
        if kind == "file":
            return self._digest(name)
        if kind == "package":
            value: Any = self._packages.records(name, sorted(set().union(*states)))
        else:
            value = self._listing(name) if kind == "directory" else os.environ.get(name)
        return hashlib.sha256(ascii(value).encode()).hexdigest()

    def _listing(self, directory: str) -> list[str] | None:
        """Return the names in a directory, without what Python and the study itself add."""
        path = Path(directory).resolve()
        if path.is_relative_to(self._study_folder):
            return []
        with suppress(OSError):
            names = set(os.listdir(path)) - {"__pycache__", *self._output_in(path)}
            return sorted(name for name in names if not name.startswith(_scenario.TEMPORARY_PREFIX))
        return None

    def _output_in(self, directory: Path) -> tuple[str, ...]:
        """Return the entry of `directory` that is or contains the study's folder, if any."""
        is_inside = self._study_folder.is_relative_to(directory)
        return self._study_folder.relative_to(directory).parts[:1] if is_inside else ()

    def _digest(self, file: str) -> str:
        """Return the SHA-256 of a file; empty if it is not a readable, regular file."""
        try:
            status = os.stat(file)
            key = (file, status.st_size, status.st_mtime_ns, status.st_ctime_ns)
            if key not in self._digests:
                digest = hashlib.sha256()
                with _files.open_regular(Path(file)) as stream:
                    # Only up to its size, because some files in /proc never end.
                    while stream.tell() < status.st_size and (block := stream.read(1 << 20)):
                        digest.update(block)
                self._digests[key] = digest.hexdigest()
            return self._digests[key]
        except (DataError, OSError):
            return ""


def _python() -> list[str]:
    """Return what decides where the user's code finds its packages and relative paths."""
    command = shutil.which(_program.interpreter()) or ""
    # The interpreters of virtual environments are links to the same file, in different directories.
    places = [os.path.dirname(command), command]
    return [*map(os.path.realpath, places), os.environ.get("PYTHONPATH", ""), os.getcwd()]


def _essence_of_schema_9(scenario: str) -> dict[str, Any]:
    """Parse a scenario without what a study of schema 9 resolved differently for the same cell."""
    tables = tomllib.loads(_pickled.without_layout(scenario))
    tables.pop("name", None)
    tables.get("task", {}).get("options", {}).pop(FIXED_ATTRIBUTES, None)
    if (communication := tables.get("communication", {})).get("timeout") == "auto":
        communication["timeout"] = "10s"  # its default
    return tables


def _by_name(digests: dict[str, str]) -> list[tuple[str, str]]:
    """Omit the directories of files, which differ in a project that has moved."""
    return [(os.path.basename(file), digest) for file, digest in digests.items()]


def _write(folder: Path, stamp: dict[str, Any]) -> None:
    _files.write(folder / _STAMP_FILE, json.dumps(stamp, indent=1) + "\n")


def _paths(value: Any) -> Iterator[str]:
    """Yield the absolute paths in a scenario's value."""
    if isinstance(value, str) and os.path.isabs(value) and value.strip("/"):
        yield value
    elif isinstance(value, list):
        for item in value:
            yield from _paths(item)
    elif isinstance(value, dict):
        # Options and arguments mean something only to the user's code, whose reads are logged.
        ignored = (*_OUTPUT_KEYS, "options", "args")
        yield from _paths([item for key, item in value.items() if key not in ignored])


def _dataset_folders(scenario: dict[str, Any]) -> list[str]:
    """Return where a published dataset may be; see models/data/published_data.hpp."""
    data = scenario.get("data", {})
    if data.get("path") or not data.get("name") or scenario.get("task", {}).get("python"):
        return []
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    roots = [os.environ.get("CAPS_DATA_DIR") or f"{cache}/caps/datasets", "/usr/share/datasets"]
    # A folder may be spelled as its publisher does, such as "FashionMNIST" or "cifar-10-batches".
    pattern = re.compile(
        "[-_]?".join(map(re.escape, data["name"].replace("_", ""))) + r"(?!\d)", re.I
    )
    entries = (entry for root in roots for entry in Path(root).absolute().glob("*"))
    return [str(entry) for entry in entries if pattern.match(entry.name)]


def _reads(folder: Path) -> dict[tuple[str, str], list[Any]]:
    """Return the kind and name of all that a run has read, with the states that were logged."""
    reads = defaultdict(list)
    if (folder / READS_FILE).exists():
        for line in _files.read_text(folder / READS_FILE).splitlines():
            kind, name, state = json.loads(line)
            if not Path(name).is_relative_to(folder):
                reads[kind, name].append(state)
    return reads


def _sources(folder: Path) -> Iterator[tuple[str, str]]:
    """Yield the path and digest of each Python file of which a run has kept a copy."""
    if (index := folder / "sources/sha256sums.txt").exists():
        for line in _files.read_text(index).splitlines():
            digest, _, file = line.partition("  ")
            yield file, digest
