"""Records which files a node reads and writes, to detect communication through files.

Such an exchange takes no simulated time. The runtime compares the nodes' reports, and warns if one
node read what another wrote; see runtime/bridge/programs/file_exchanges.hpp.
"""

from __future__ import annotations

import contextlib
import os
import stat
from pathlib import Path
from typing import Any

from .._executor import linux
from .._executor.transport import program_wire as wire
from .callers import THREAD_MODULES, caller, is_program_code, source_line

#: A read by these packages counts as a read by their caller. Reads by other libraries are ignored,
#: because the only files that those share between nodes are caches.
_FILE_PACKAGES = THREAD_MODULES | {
    *("bz2", "codecs", "configparser", "dbm", "gzip", "lzma", "pathlib", "shelve", "shutil"),
    *("tarfile", "zipfile", "PIL", "fsspec", "joblib", "numpy", "pandas", "safetensors"),
    *("scipy", "torch.serialization"),
}
#: Ignores a "path" that is invalid, a descriptor or a buffer. If that is an error, the program's
#: own call raises it.
_if_valid = contextlib.suppress(OSError, TypeError, ValueError)


class FileUse:
    """Tracks a node's reads of files that changed in this run, and its writes during training.

    Args:
        start_time: The real Unix time at which the run began.
    """

    def __init__(self, start_time: float) -> None:
        self._start_time = start_time
        self.reset()

    def reset(self) -> None:
        self._is_training = False
        #: Maps each written path to its modification time and size when training began, or to None
        #: if the file counts as changed in any case.
        self._written: dict[str, tuple[int, int] | None] = {}
        self._read: dict[str, str] = {}

    def begin_training(self) -> None:
        """Marks the start of training. Earlier writes, such as a dataset, are not reported."""
        if not self._is_training and self._written:
            # Remember each file's size and time, to see later whether it has changed. A write
            # through a memory map need not change these, so a mapped file always counts as changed.
            for path in self._written.keys() - linux.writable_mappings():
                self._written[path] = _version(path)
        self._is_training = True

    def has_written(self, path: Any) -> bool:
        with _if_valid:
            return _resolve(path) in self._written
        return False

    def note_write(self, path: Any) -> None:
        with _if_valid:
            self._written[_resolve(path)] = None

    def note_read(self, path: Any) -> None:
        with _if_valid:
            status = os.stat(path)
            has_data = stat.S_ISREG(status.st_mode) or stat.S_ISFIFO(status.st_mode)
            is_new = status.st_ctime >= self._start_time
            if has_data and is_new and is_program_code(frame := caller(_FILE_PACKAGES)):
                line = source_line(frame) if frame else "a job of a thread pool"
                self._read.setdefault(_resolve(path), line)

    def note_rename(self, source: Any, destination: Any) -> None:
        """Records a rename as a write to the destination. Call it before the rename happens."""
        if not self.has_written(source):
            self.note_read(source)
        self.note_write(destination)
        with _if_valid:
            for folder, _, names in os.walk(source := _resolve(source)):
                for name in names:
                    self.note_write(Path(_resolve(destination) + folder[len(source) :], name))

    def report(self) -> wire.FileReport:
        """Returns the reads and writes. Paths are escaped, as they need not be valid UTF-8."""
        written = self._written.copy() if self._is_training else {}
        return wire.FileReport(
            written=[
                ascii(path) for path, old in written.items() if not old or old != _version(path)
            ],
            read={ascii(path): line for path, line in self._read.copy().items()},
        )


def _resolve(path: Any) -> str:
    return os.path.realpath(os.fsdecode(path))


def _version(path: str) -> tuple[int, int]:
    with _if_valid:
        status = os.stat(path)
        return status.st_mtime_ns, status.st_size
    return 0, 0
