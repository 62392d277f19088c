"""The messages between a launched program's process and its simulated node in the runtime.

A launched program is an unmodified torch.distributed script or Flower app. It sends commands, which
the node executes in order: `StartOperation`, `Compute`, `CountStep`, `LogMetrics`, `Wait` and
`EndNode`. Only `Wait` has an answer, `Resume`. Times are in seconds, except that `now` is in
simulated nanoseconds since the start of the run.

Each dataclass mirrors a struct of runtime/bridge/programs/program_wire.hpp, which has further
details.
"""

from dataclasses import dataclass

import torch

from .codec import UInt64
from .tensors import Tensors


@dataclass
class Settings:
    node: int
    nodes: int
    seed: UInt64
    directory: str
    #: The real Unix time at which the run began.
    start_time: float
    #: The nodes of each [[host]].
    hosts: list[list[int]]
    #: `protocol.python_timeout`, in real time; 0 for none.
    timeout: float
    emulate_cuda: bool
    #: Whether compute times are measured CPU times, instead of modeled.
    measure: bool
    seconds_per_flop: float
    arguments: list[str]
    script: str
    module: str
    app: str
    run_config: str
    #: Selects a real GPU; see devices.py.
    device_slot: UInt64


@dataclass
class RunProgram:
    """Asks the process to run a rank, or with `is_server`, Flower's server, to its end."""

    settings: Settings
    is_server: bool


@dataclass
class Ring:
    """This rank's place in a ring all-reduce of the slot "sum"."""

    rank: int
    size: int
    predecessor: int
    successor: int
    reduction: str


@dataclass
class Transfer:
    """A send or a receive of the tensor named `slot`, or of no data if that is empty."""

    sends: bool
    #: If None, it receives from any node, or sends to the last source.
    peer: int | None
    slot: str


@dataclass
class Schedule:
    transfers: list[Transfer]


@dataclass
class Collective:
    """The properties of a collective call on which all its ranks must agree."""

    group: int
    size: int
    signature: str


@dataclass
class RankCall:
    """One rank's part in a torch.distributed call."""

    #: The same on all ranks that take part, so that the runtime can match their calls.
    key: int
    kind: str
    text: str
    call_site: str
    collective: Collective | None
    algorithm: Ring | Schedule
    #: The tensors to send, by name.
    slots: Tensors
    #: The FLOPs that take `compute.step_time`; 0 if unknown.
    step_flops: float


@dataclass
class SimulationStart:
    """A Flower script has started its simulation. `client_app` is the pickled ClientApp."""

    client_app: torch.Tensor


@dataclass
class ClientRequest:
    client: int
    kind: str
    time_to_live: float
    message: torch.Tensor


@dataclass
class OperationResult:
    tensors: Tensors
    source: int | None
    is_unavailable: bool


@dataclass
class StartOperation:
    id: int
    operation: RankCall | SimulationStart | ClientRequest


@dataclass
class Workload:
    """Three measures of the same computation. The scenario's [compute] table selects one."""

    #: In multiples of `compute.step_time`.
    steps: float
    flops: float
    cpu_seconds: float


@dataclass
class Compute:
    """Advances the node's simulated time by the duration of `work`."""

    work: Workload
    #: If set, the work runs as an operation with this id, and later commands do not wait for it.
    id: int | None


@dataclass
class CountStep:
    pass


@dataclass
class Metric:
    name: str
    value: float


@dataclass
class LogMetrics:
    metrics: list[Metric]


@dataclass
class Wait:
    """Waits for `operations`, but at most `seconds`. Without operations, it is a sleep."""

    operations: list[int]
    call: str
    seconds: float | None
    is_for_any: bool


@dataclass
class Resume:
    now: int
    completed: dict[int, OperationResult]
    #: The Flower clients that are currently unavailable.
    absent_clients: list[int]


@dataclass
class FileReport:
    """A node's file accesses, from which the runtime warns if nodes exchange data through files."""

    written: list[str]
    #: Maps each file to the source line that has read it.
    read: dict[str, str]


@dataclass
class EndNode:
    #: The steps for which no `CountStep` was sent.
    uncounted_steps: int
    warnings: list[str]
    files: FileReport


@dataclass
class ClientResult:
    message: torch.Tensor
    state: torch.Tensor | None
    work: Workload
    #: The simulated seconds that the ClientApp has spent in `time.sleep`.
    slept: float
    completed_steps: int
    step_flops: float
    warnings: list[str]
    files: FileReport


@dataclass
class RunClientApp:
    """Asks the process to handle one Flower message of one client, and return a `ClientResult`."""

    settings: Settings
    now: int
    step_time: float
    step_flops: float
    message: torch.Tensor
    client_app: torch.Tensor | None
    state: torch.Tensor | None
