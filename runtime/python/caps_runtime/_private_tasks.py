"""Keeps a pickled task, which may hold training samples, out of the directory of a private run.

People share run directories. With ``[privacy]``, the pickle is therefore an unnamed file of this
process, which only its user can open. An environment variable tells the executors its path.
"""

from __future__ import annotations

import hmac
import os
import re
import secrets
import tempfile
import tomllib
import weakref
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ._executor import linux


class Held:
    """A pickle that executors can load from `path` as long as this object exists."""

    def __init__(self, data: memoryview) -> None:
        file = tempfile.TemporaryFile()  # noqa: SIM115
        weakref.finalize(self, file.close)
        file.write(data)
        file.flush()
        self.path = linux.path_for_other_processes(file.fileno())


_HELD: weakref.WeakValueDictionary[str, Held] = weakref.WeakValueDictionary()


def hold(loader: str, data: memoryview) -> Held:
    """Provide the pickle for the Python file with the stem `loader`, unless it has one."""
    return _HELD.setdefault(f"CAPS_{loader.upper()}", Held(data))


def variables() -> dict[str, str]:
    """Return the environment variables with the paths of all pickles that are held."""
    return {name: held.path for name, held in _HELD.copy().items()}


def digest(data: bytes | memoryview) -> str:
    """Return a digest with the user's secret key. A plain one would confirm a guess of the data."""
    state = Path(os.environ.get("XDG_STATE_HOME") or "~/.local/state").expanduser()
    file = state / "caps/privacy/task.key"
    if not file.exists():
        file.parent.mkdir(0o700, parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=file.parent) as new, suppress(FileExistsError):
            new.write(secrets.token_bytes(32))
            new.flush()
            os.link(new.name, file)  # another process may be first
    return hmac.digest(file.read_bytes(), data, "sha256").hex()


def sets_privacy(settings: Any, key: str = "", folder: Path = Path(), depth: int = 0) -> bool:
    """Return whether a scenario, study or list of flags sets ``privacy.level``.

    Follows the TOML files that they name. The runtime reports those that are invalid.
    """
    if isinstance(settings, Mapping):
        items = settings.items()
        return any(sets_privacy(value, f"{key}.{name}", folder, depth) for name, value in items)
    if isinstance(settings, Sequence) and not isinstance(settings, str):
        return any(sets_privacy(item, key, folder, depth) for item in settings)
    if ".privacy.level" in key:
        return settings != "none"
    if not isinstance(settings, (str, os.PathLike)):
        return False
    if re.search(r"\bprivacy(\.level)?\s*=(?!\W*none)", os.fspath(settings)):
        return True
    if depth < 20 and key.endswith((".include", ".base")):
        with suppress(OSError, ValueError):
            file = folder / os.path.expanduser(settings)
            # A pipe can be read only once.
            text = file.read_text("utf-8-sig") if file.is_file() else ""
            return sets_privacy(tomllib.loads(text), "", file.parent, depth + 1)
    return False
