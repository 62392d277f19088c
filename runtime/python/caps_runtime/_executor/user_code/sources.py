"""Records the user's source files as an executor loads them, so that the run can save them.

A replay or a resumed run loads those saved copies instead of the files on disk.

A copy is loaded under its original path. See runtime/scenario/source_files.hpp for the other side.
"""

from __future__ import annotations

import hashlib
import importlib.util
import linecache
import os
import re
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

#: The option by which runtime/scenario/scenario_upgrade.cpp marks the task of a run of schema 9.
FIXED_ATTRIBUTES = "_fixed_attributes"


def is_library_file(path: str) -> bool:
    """Whether a source file is in the standard library or packages of any interpreter."""
    return bool(re.search(r"^<frozen|/lib(64)?/python\d|/(site|dist)-packages/", path))


class Sources:
    """An import hook that records the user's modules, or loads their saved copies.

    A module is the user's if it is in the directory of the entry point, or in one that the user's
    code has added to ``sys.path``. A "kept" file is a copy that an earlier run has saved.
    """

    def __init__(self) -> None:
        #: The run that the copies are from; empty for a new run.
        self.run_directory = ""
        #: The top-level names of the user's modules that have been imported.
        self.packages: set[str] = set()
        self._contents: dict[str, bytes] = {}
        self._kept: set[str] = set()
        self._report: Callable[[str, bytes], None] = lambda *_: None
        self._root = ""
        self._main: ModuleType | None = None
        self._installed: set[str] = set()

    def install(
        self, kept: dict[str, bytes], run_directory: str, report: Callable[[str, bytes], None]
    ) -> None:
        """Installs the hook. `report` gets each file that is loaded from disk instead of `kept`."""
        self._contents = {os.path.abspath(path): content for path, content in kept.items()}
        self._kept = set(self._contents)
        self.run_directory, self._report = run_directory, report
        self._installed = set(map(os.path.abspath, sys.path))
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)

    def forget(self) -> None:
        """Undoes `install`, and unloads the user's modules."""
        if self not in sys.meta_path:
            return
        sys.meta_path.remove(self)
        for name, module in list(sys.modules.items()):
            if module is self._main or name.partition(".")[0] in self.packages:
                del sys.modules[name]
        sys.path[:] = [entry for entry in sys.path if os.path.abspath(entry) in self._installed]
        self.packages, self._main = set(), None

    def enter(self, root: str) -> None:
        """Puts the entry point's directory on ``sys.path``, as ``python file.py`` does."""
        self._root = root
        sys.path.insert(0, root)

    def execute(self, path: str, main: ModuleType) -> None:
        """Runs the file of an entry point."""
        self._main = main
        exec(self.compile(path), vars(main))

    def is_kept(self, path: str) -> bool:
        return os.path.abspath(path) in self._kept

    def content(self, path: str) -> bytes | None:
        """Returns a file as it was loaded, else as it is on disk, else None."""
        if (known := self._contents.get(os.path.abspath(path))) is not None:
            return known
        return Path(path).read_bytes() if os.path.isfile(path) else None

    def digest(self, path: str) -> str:
        return hashlib.sha256(self.content(path) or b"").hexdigest()

    def digests(self) -> dict[str, str]:
        """Returns the digest of each file that was loaded from disk, by path."""
        return {path: self.digest(path) for path in self._contents if path not in self._kept}

    def load(self, path: str) -> bytes:
        """Returns the kept copy, or reads and reports the file. Raises OSError."""
        key = os.path.abspath(path)
        if key not in self._kept:
            self._contents[key] = Path(path).read_bytes()
            self._report(path if os.path.isabs(path) else key, self._contents[key])
        return self._contents[key]

    def compile(self, path: str) -> CodeType:
        """Compiles a file from its source, because cached bytecode could be of another version."""
        content = self.load(path)
        code = compile(content, path, "exec", dont_inherit=True)
        # Tracebacks and TorchScript read these lines. An entry without a time never expires.
        lines = [line + "\n" for line in importlib.util.decode_source(content).split("\n")]
        linecache.cache[path] = len(content), None, lines, path
        return code

    def find_spec(self, name: str, path: Sequence[str] | None, _: Any = None) -> ModuleSpec | None:
        """Implements `importlib.abc.MetaPathFinder`."""
        package, stem = name.partition(".")[0], name.rpartition(".")[2]
        # A submodule, for which `path` is set, is the user's only if its package is.
        if package == "caps_runtime" or (path is not None and package not in self.packages):
            return None
        folders = [
            entry for entry in (sys.path if path is None else path) if isinstance(entry, str)
        ]
        bases = [os.path.join(folder or os.getcwd(), stem) for folder in folders]
        files = (base + suffix for base in bases for suffix in ("/__init__.py", ".py"))
        # Prefer a saved copy, since the file on disk may have changed or been deleted.
        if copy := next(filter(self.is_kept, files), None):
            spec = importlib.util.spec_from_file_location(name, copy)
        elif spec := PathFinder.find_spec(name, path):
            places: Sequence[str | None] = spec.submodule_search_locations or [spec.origin]
            if path is None and not any(map(self._is_own, places)):
                return None
        elif deleted := list(filter(self._has_copies_in, bases)):  # a namespace package
            spec = ModuleSpec(name, None, is_package=True)
            spec.submodule_search_locations = deleted
        else:
            return None
        self.packages.add(package)
        if spec and spec.origin and type(spec.loader) is SourceFileLoader:
            spec.loader = _Loader(name, spec.origin)
        return spec

    def _has_copies_in(self, folder: str) -> bool:
        prefix = os.path.abspath(folder) + os.sep
        return any(path.startswith(prefix) for path in self._kept)

    def _is_own(self, place: str | None) -> bool:
        """Whether the file or directory of the top-level module being imported is the user's."""
        if place is None or not self._root or is_library_file(place):
            return False
        folder = os.path.dirname(os.path.abspath(place))
        if folder == os.path.abspath(source_directory(self._main, self._root)):
            return True
        # Libraries also extend the path, for the modules that they generate. A module in such a
        # directory is thus the user's only if one of the user's files imports it.
        frame = sys._getframe()
        while frame.f_globals is globals() or frame.f_globals.get("__package__") == "importlib":
            assert frame.f_back is not None  # some code has started the import
            frame = frame.f_back
        importer = os.path.abspath(frame.f_code.co_filename)
        return folder not in self._installed and importer in self._contents


class _Loader(SourceFileLoader):
    def get_code(self, _: str) -> CodeType:
        return SOURCES.compile(self.path)


def source_directory(main: ModuleType | None, root: str) -> str:
    """Returns `root`, or for a pickled task, the directory of the script that created it."""
    return getattr(main, "__source_directory__", root)


#: A process loads one entry point at a time.
SOURCES = Sources()
