"""The runtime's requests to the executor of a task, and its replies.

An executor is a Python process with the user's model and data, which serves any node. The large
vectors stay in shared memory: an integer field such as `weights`, `buffers`, `gradient` or `values`
is the byte offset of one. A parameter is given by its index in `Description.parameters`.

Each dataclass mirrors a struct of runtime/bridge/tasks/task_wire.hpp, which has further details.
"""

from dataclasses import dataclass, field
from typing import ClassVar

import torch

from .codec import DType, UInt64
from .tensors import Tensors


@dataclass
class HoldoutChecks:
    #: Whether the scenario holds out training samples for validation, and for testing.
    takes_validation: bool = False
    takes_tests: bool = False
    #: Whether the run's seed differs from `data.split_seed`.
    has_other_seed: bool = False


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
    #: Each node's sample count if only its own host has its data; else empty.
    node_sizes: list[int] = field(default_factory=list)
    drop_last: bool = False
    accumulation_steps: int = 1
    #: The unit of differential privacy: "none", "sample" or "client".
    privacy_level: str = "none"
    #: Whether clients add the noise of differential privacy themselves.
    noises_uploads: bool = False
    #: Whether a failed pass of a private run counts as zero, as on the real clock.
    hides_failures: bool = False
    #: Whether an optimizer may get only some of the tensors, as on one of several servers.
    splits_optimizer: bool = False
    is_federated: bool = False
    saves_frozen: bool = True
    device_slot: UInt64 = 0
    holdouts: HoldoutChecks = field(default_factory=HoldoutChecks)


@dataclass
class Loaded:
    device: str = ""
    device_count: int = 0
    free_bytes: int = 0
    #: If set, the task should rather run within the runtime's process, on this libpython.
    python_library: str = ""
    python_program: str = ""
    has_unchecked_split: bool = False


@dataclass
class Load:
    settings: Settings
    runtime_devices: list[str] = field(default_factory=list)
    runtime_library: str = ""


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
    #: Whether nodes keep it to themselves by default, instead of averaging it.
    is_local: bool
    is_averageable: bool


@dataclass
class FrozenTensor:
    name: str
    shape: list[int]


@dataclass
class Part:
    name: str
    tensors: list[str]
    owners: list[int]


@dataclass
class SplitDescription:
    size: int
    digest: UInt64
    node_sizes: list[int]
    labels: torch.Tensor | None = None


@dataclass
class LoaderDescription:
    has_sampler: bool
    has_batch_sampler: bool
    #: For streams, each node's samples per pass, or 0 if unknown; empty for other data.
    stream_sizes: list[int]
    #: The number of batches that the runtime announces in advance, for prefetching.
    lookahead: int
    shares_stream: bool
    is_aligned: bool


@dataclass
class OptimizerDescription:
    name: str
    rate: float
    #: Whether a step is exactly weights - lr * gradient.
    is_plain: bool
    interval: str | None
    #: The size of the state, in multiples of the weights.
    state_vectors: float
    state_names: list[str]
    #: Whether one tensor's update depends on others, as through a global norm.
    couples_tensors: bool
    sgd_momentum: float


@dataclass
class OpacusSettings:
    noise_multiplier: float
    clip_norm: float
    #: What Opacus has chosen the noise for; 0 if the task has set the noise.
    target_epsilon: float = 0.0
    delta: float = 0.0


@dataclass
class Description:
    dtype: DType
    parameters: list[Parameter]
    buffers: list[Buffer]
    #: The elements that follow the buffers, and encode the modules' flags and numbers.
    attribute_numel: int
    frozen: list[FrozenTensor]
    parts: list[Part]
    train: SplitDescription
    validation: SplitDescription | None
    test: SplitDescription | None
    loader: LoaderDescription
    has_perplexity: bool
    has_whole_set_metrics: bool
    is_on_device: bool
    has_custom_step: bool
    clips_per_sample: bool
    has_plain_state_dict: bool
    privacy: OpacusSettings | None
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
    """Asks for the model as the previous request has left it, in the given vectors."""

    model: ModelVectors


@dataclass
class SavedTensor:
    name: str
    shape: list[int]
    #: None if it is the range of the weights that begins at the element `start`.
    value: torch.Tensor | None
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
    """A vector in shared memory; `offset` is in bytes."""

    dtype: DType
    numel: int
    offset: int = 0


@dataclass
class SkipPasses:
    """Lists the passes that count as zero, because each has ended an earlier attempt."""

    ids: list[UInt64]


@dataclass
class OptimizerInput:
    """A node's optimizer state. `field` is "optimizer" or "outer_optimizer", as in `Task`."""

    field: str
    parameters: list[int] | None
    steps: int
    #: The state apart from its tensors' values, as JSON. It is empty before the first step, and
    #: None if it equals the last one that this executor has received or returned.
    structure: bytes | None
    vectors: dict[str, Place]


@dataclass
class OptimizerOutput:
    steps: int
    structure: bytes | None = None
    #: Set if the state has outgrown its vectors. The runtime then sends `StoreOptimizerState`.
    needed_vectors: dict[str, Place] | None = None
    applied_rate: float | None = None


@dataclass
class StoreOptimizerState:
    vectors: dict[str, Place]


@dataclass
class StepRates:
    #: The index into the learning rate schedule.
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
    #: For each parameter of the optimizer, whether it has no gradient.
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
    #: Negative for a dry run.
    node: int
    split: str
    samples: list[int]
    upcoming: list[LaterBatch] = field(default_factory=list)
    data_digest: UInt64 | None = None


@dataclass
class TrainingStep:
    batches: list[TrainingBatch]
    number: int = 0
    max_grad_norm: float = 0
    measures_norm: bool = False
    #: The indices of the parameters that the node trains but never shares.
    personal: list[int] = field(default_factory=list)
    frozen: list[int] = field(default_factory=list)
    rates: StepRates | None = None


@dataclass
class BatchScores:
    count: float
    loss: float
    metrics: dict[str, float]


@dataclass
class StepReport:
    batches: list[BatchScores]
    norm: float
    #: For each parameter, whether it got no gradient.
    missing: list[bool]
    #: Whether the numbers above are placeholders; see `LaneWork`.
    is_pending: bool = False


@dataclass
class LaneWork:
    """Says that a request has only queued its work on a CUDA stream.

    Each pending step writes its norm, its loss and its sorted metrics to a row of `scores`.
    """

    row_size: ClassVar[int] = 64

    stream: int
    lanes: int


@dataclass
class ComputedGradient:
    report: StepReport
    #: Whether the model has changed its own weights. The runtime then sends `StoreModel`.
    has_new_weights: bool
    optimizer_state: OptimizerOutput | None
    lane: LaneWork | None = None


@dataclass
class Gradient:
    model: ModelVectors
    result: Place
    step: TrainingStep
    #: If positive, the norm to which DP-SGD clips each sample's gradient.
    clip_norm: float = 0
    optimizer_state: OptimizerInput | None = None
    scores: int = 0


@dataclass
class SessionStart:
    """Gives the executor a node's model for a session: several local steps in a row."""

    model: ModelVectors
    gradient: int
    optimizer_states: list[OptimizerInput]
    #: The center and, in `mu`, the strength of FedProx's proximal term.
    center: Place | None
    mu: float
    #: SCAFFOLD's correction, which each step subtracts times the learning rate.
    drift: Place | None


@dataclass
class TakenSteps:
    reports: list[StepReport]
    optimizer_states: list[OptimizerOutput] | None
    lane: LaneWork | None = None


@dataclass
class Train:
    """Takes the first of `steps`, and as many others as begin within `seconds` of real time."""

    start: SessionStart | None
    steps: list[TrainingStep]
    seconds: float
    is_last: bool
    scores: int = 0


@dataclass
class FunctionValues:
    values: Tensors
    has_stepped: bool
    report: StepReport
    optimizer_states: list[OptimizerOutput]


@dataclass
class UpdateNeeded:
    """Asks the runtime to step its built-in optimizer, in the middle of a `Compute`."""

    missing: list[bool]


@dataclass
class Compute:
    """Runs the protocol's method that ``node.compute`` got, and that `locator` identifies."""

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
    batch_size: int


@dataclass
class TryEvaluation:
    model: ModelVectors
    split: str
    batch_size: int
    may_enlarge: bool
