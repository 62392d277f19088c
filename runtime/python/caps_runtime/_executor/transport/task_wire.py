"""The requests to the executor of a task, and its replies; see runtime/bridge/task_wire.hpp."""

from dataclasses import dataclass, field
from typing import Optional

import torch

from .codec import DType, UInt64
from .tensors import Tensors


@dataclass
class Settings:
    seed: int
    nodes: int
    batch_size: int
    dtype: str
    autocast: str
    init_from: str
    entry_point: str = ""
    options: str = "{}"
    node_sizes: list[int] = field(default_factory=list)
    drop_last: bool = False
    accumulation_steps: int = 1
    privacy_level: str = "none"
    noises_uploads: bool = False
    splits_optimizer: bool = False
    is_federated: bool = False
    saves_frozen: bool = True
    executor_index: int = 0


@dataclass
class Load:
    settings: Settings


@dataclass
class Parameter:
    name: str
    shape: list[int]
    role: str
    aliases: list[str]


@dataclass
class Buffer:
    name: str
    shape: list[int]
    is_local: bool
    is_averageable: bool


@dataclass
class FrozenTensor:
    name: str
    shape: list[int]


@dataclass
class SplitDescription:
    size: int
    digest: UInt64
    node_sizes: list[int]
    labels: Optional[torch.Tensor] = None


@dataclass
class LoaderDescription:
    has_sampler: bool
    has_batch_sampler: bool
    stream_sizes: list[int]
    lookahead: int
    shares_stream: bool


@dataclass
class OptimizerDescription:
    name: str
    rate: float
    is_plain: bool
    interval: Optional[str]
    state_vectors: float
    state_names: list[str]
    couples_tensors: bool
    sgd_momentum: float


@dataclass
class OpacusSettings:
    noise_multiplier: float
    clip_norm: float


@dataclass
class Description:
    dtype: DType
    parameters: list[Parameter]
    buffers: list[Buffer]
    frozen: list[FrozenTensor]
    train: SplitDescription
    test: Optional[SplitDescription]
    loader: LoaderDescription
    has_perplexity: bool
    has_whole_set_metrics: bool
    is_on_device: bool
    has_custom_step: bool
    clips_per_sample: bool
    privacy: Optional[OpacusSettings]
    optimizers: dict[str, OptimizerDescription]
    warnings: list[str]


@dataclass
class Describe:
    pass


@dataclass
class LoadedNode:
    digest: UInt64
    is_stream: bool
    warnings: list[str]


@dataclass
class LoadNode:
    node: int


@dataclass
class EpochBatches:
    samples: list[int]
    ends: list[int]


@dataclass
class Batches:
    node: int
    epoch: int
    shard: list[int]


@dataclass
class ModelVectors:
    weights: int
    buffers: int


@dataclass
class StoreModel:
    model: ModelVectors


@dataclass
class SavedTensor:
    name: str
    shape: list[int]
    value: Optional[torch.Tensor]
    start: int


@dataclass
class Checkpoint:
    metadata: dict[str, str]
    tensors: list[SavedTensor]


@dataclass
class StateDict:
    model: ModelVectors


@dataclass
class LoadStateDict:
    model: ModelVectors
    metadata: dict[str, str]
    tensors: Tensors
    origin: str


@dataclass
class Place:
    dtype: DType
    numel: int
    offset: int = 0


@dataclass
class OptimizerInput:
    field: str
    parameters: Optional[list[int]]
    steps: int
    structure: Optional[bytes]
    vectors: dict[str, Place]


@dataclass
class OptimizerOutput:
    steps: int
    structure: Optional[bytes] = None
    needed_vectors: Optional[dict[str, Place]] = None
    applied_rate: Optional[float] = None


@dataclass
class StoreOptimizerState:
    vectors: dict[str, Place]


@dataclass
class StepRates:
    position: int
    factor: float
    learning_rate: float
    hyperparameters: str


@dataclass
class OptimizerStep:
    weights: int
    gradient: int
    optimizer_state: OptimizerInput
    rates: StepRates
    skipped: list[bool]


@dataclass
class ReadOptimizerState:
    values: int
    optimizer_state: OptimizerInput
    name: str


@dataclass
class WriteOptimizerState:
    values: int
    optimizer_state: OptimizerInput
    name: str


@dataclass
class ScheduleTable:
    factors: list[float]
    hyperparameters: list[str]
    is_plain: bool


@dataclass
class OptimizerSchedule:
    field: str
    steps: int


@dataclass
class LaterBatch:
    seed: UInt64
    samples: list[int]


@dataclass
class TrainingBatch:
    seed: UInt64
    node: int
    split: str
    samples: list[int]
    upcoming: list[LaterBatch] = field(default_factory=list)
    data_digest: Optional[UInt64] = None


@dataclass
class TrainingStep:
    batches: list[TrainingBatch]
    number: int = 0
    max_grad_norm: float = 0
    measures_norm: bool = False
    personal: list[int] = field(default_factory=list)
    frozen: list[int] = field(default_factory=list)
    rates: Optional[StepRates] = None


@dataclass
class BatchScores:
    count: float
    loss: float
    metrics: dict[str, float]


@dataclass
class StepReport:
    batches: list[BatchScores]
    norm: float
    missing: list[bool]


@dataclass
class ComputedGradient:
    report: StepReport
    has_new_weights: bool
    optimizer_state: Optional[OptimizerOutput]


@dataclass
class Gradient:
    model: ModelVectors
    result: Place
    step: TrainingStep
    clip_norm: float = 0
    optimizer_state: Optional[OptimizerInput] = None


@dataclass
class SessionStart:
    model: ModelVectors
    gradient: int
    optimizer_states: list[OptimizerInput]
    center: Optional[Place]
    mu: float
    drift: Optional[Place]


@dataclass
class TakenSteps:
    reports: list[StepReport]
    optimizer_states: Optional[list[OptimizerOutput]]


@dataclass
class Train:
    start: Optional[SessionStart]
    steps: list[TrainingStep]
    seconds: float
    is_last: bool


@dataclass
class FunctionValues:
    values: Tensors
    has_stepped: bool
    report: StepReport
    optimizer_states: list[OptimizerOutput]


@dataclass
class UpdateNeeded:
    missing: list[bool]


@dataclass
class Compute:
    start: SessionStart
    step: TrainingStep
    locator: bytes
    arguments: Tensors
    node: int
    seed: UInt64
    learning_rate: float


@dataclass
class Evaluate:
    model: ModelVectors
    split: str
    samples: list[int]


@dataclass
class EvaluateStep:
    model: ModelVectors
    step: TrainingStep


@dataclass
class MetricValues:
    metrics: dict[str, float]


@dataclass
class WholeSetMetrics:
    model: ModelVectors
    split: str
    batches: list[list[int]]


@dataclass
class EvaluationFindings:
    higher_is_better: dict[str, bool]
    warnings: list[str]


@dataclass
class TryEvaluation:
    model: ModelVectors
    split: str
    batch_size: int
