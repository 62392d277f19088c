"""The records of launched programs; runtime/bridge/program_wire.hpp documents them."""

from dataclasses import dataclass
from typing import Optional, Union

import torch

from .codec import UInt64
from .tensors import Tensors


@dataclass
class Settings:
    node: int
    nodes: int
    seed: UInt64
    directory: str
    start_time: float
    hosts: list[list[int]]
    timeout: float
    emulate_cuda: bool
    measure: bool
    seconds_per_flop: float
    arguments: list[str]
    script: str
    module: str
    app: str
    run_config: str


@dataclass
class RunProgram:
    settings: Settings
    is_server: bool


@dataclass
class Ring:
    rank: int
    size: int
    predecessor: int
    successor: int
    reduction: str


@dataclass
class Transfer:
    sends: bool
    peer: Optional[int]
    slot: str


@dataclass
class Schedule:
    transfers: list[Transfer]


@dataclass
class Collective:
    group: int
    size: int
    signature: str


@dataclass
class RankCall:
    key: int
    kind: str
    text: str
    call_site: str
    collective: Optional[Collective]
    algorithm: Union[Ring, Schedule]
    slots: Tensors
    step_flops: float


@dataclass
class SimulationStart:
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
    source: Optional[int]
    is_unavailable: bool


@dataclass
class StartOperation:
    id: int
    operation: Union[RankCall, SimulationStart, ClientRequest]


@dataclass
class Workload:
    steps: float
    flops: float
    cpu_seconds: float


@dataclass
class Compute:
    work: Workload
    id: Optional[int]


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
    operations: list[int]
    call: str
    seconds: Optional[float]
    is_for_any: bool


@dataclass
class Resume:
    now: int
    completed: dict[int, OperationResult]
    absent_clients: list[int]


@dataclass
class FileReport:
    written: list[str]
    read: dict[str, str]


@dataclass
class EndNode:
    uncounted_steps: int
    warnings: list[str]
    files: FileReport


@dataclass
class ClientResult:
    message: torch.Tensor
    state: Optional[torch.Tensor]
    work: Workload
    slept: float
    completed_steps: int
    step_flops: float
    warnings: list[str]
    files: FileReport


@dataclass
class RunClientApp:
    settings: Settings
    now: int
    step_time: float
    step_flops: float
    message: torch.Tensor
    client_app: Optional[torch.Tensor]
    state: Optional[torch.Tensor]
