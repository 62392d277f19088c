"""The messages that every kind of Python executor exchanges with the runtime.

Each dataclass mirrors a struct of runtime/bridge/transport/channel_wire.hpp, with the same order of
fields.
"""

from dataclasses import dataclass

from .codec import UInt64


@dataclass
class KeptSources:
    """The first message to an executor: the source files that an earlier run has saved.

    A replay or a resumed run imports these instead of the files on disk.
    """

    #: The contents by path; empty for a new run.
    files: dict[str, bytes]
    #: The directory of the earlier run; empty for a new run. A pickled object is loaded from there
    #: if the run has been moved.
    run: str


@dataclass
class LoadedSource:
    """A source file that the executor has imported, which the runtime saves with the run."""

    path: str
    content: bytes


@dataclass
class TakenDevice:
    """The device of a task's model, which the runtime prints. Not sent for the CPU."""

    name: str
    slot: UInt64


@dataclass
class GpuUsage:
    """The GPU of a task's model, and the most memory that PyTorch has reserved there so far."""

    description: str
    peak_bytes: int
    #: Why the steps do not run as CUDA graphs; empty if nothing is known.
    obstacle: str = ""


@dataclass
class NondeterministicOperator:
    """An operator that training has used, and that has no deterministic kernel."""

    name: str


@dataclass
class FailedPass:
    """Replaces the reply after `FailedPassError`."""

    id: UInt64


@dataclass
class WrongGuess:
    """Replaces the reply if the runtime must repeat the request; see `AttributeGuess`."""


@dataclass
class Done:
    """The reply to a request without a result."""


@dataclass
class Failure:
    """A Python exception, which the executor may send in place of any message."""

    text: str
    #: Whether the executor has become unusable, so that the runtime must replace it.
    is_fatal: bool
