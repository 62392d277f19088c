"""The messages between the runtime and the executor of a Python protocol or compressor.

These are not the messages between nodes. The runtime sends `Load` and `Configure` to learn what the
class declares, and `CallMethod` for each call of a method. The method sends any number of
`Operation`s to its node, gets an `Answer` to each, and ends with `Returned`. Tensors pass through
the arena, a file of shared memory, so a message holds only their `Place`. A string `options` has
the user's keys and values as JSON, and selects the instance of the class.

Each dataclass mirrors a struct of runtime/bridge/protocols/protocol_wire.hpp. The methods in
nodes.py, role_node.py and groups.py document the operations.
"""

from dataclasses import dataclass

from .codec import DType, UInt64

#: Reserved arguments and results of a `Compute`; see models/training/model_function.hpp.
COST_FIELD, PASS_FIELD = "@cost", "@pass"


class Operation[Result]:
    """Base class of the requests that a method sends to its node, which answers with a `Result`."""


@dataclass
class FlagOption:
    value: bool


@dataclass
class IntegerOption:
    value: int
    min: int | None
    max: int | None


@dataclass
class RealOption:
    value: float
    min: float | None
    max: float | None


@dataclass
class TextOption:
    value: str
    choices: list[str]
    is_path: bool


@dataclass
class Option:
    name: str
    doc: str
    domain: FlagOption | IntegerOption | RealOption | TextOption


@dataclass
class Handler:
    name: str
    takes_event: bool
    is_remote: bool


@dataclass
class ClassDescription:
    kind: str
    digest: str
    file_digests: dict[str, str]
    options: list[Option]
    handlers: list[Handler]
    attributes: list[str]


@dataclass
class Load:
    entry_point: str


@dataclass
class StateField:
    name: str
    initial: str
    value: FlagOption | IntegerOption | RealOption
    per_neighbor: bool
    reset_on_view_change: bool
    copied_on_join: bool | None
    shape: list[int]
    dtype: DType | None


@dataclass
class MessageField:
    name: str
    #: An extent of None stands for the number of parameters.
    shape: list[int | None]
    dtype: DType | None
    is_bounded: bool
    is_optional: bool


@dataclass
class Optimizer:
    #: The class attribute that declares it, such as "server_state".
    attribute: str
    name: str
    key: str
    learning_rate: float
    momentum: float
    nesterov: bool


@dataclass
class FieldSize:
    name: str
    rule: str


@dataclass
class Capabilities:
    elastic_membership: bool | None
    client_privacy: bool | None
    data_independent: bool | None
    needs_gradients: bool | None
    needs_shared_parameters: bool | None
    uniform_rounds: bool | None
    magnifies_updates: bool | None
    changeable_options: list[str] | None
    non_iid_bias: str | None


@dataclass
class PeerTraits:
    order: str
    message_vectors: float
    same_message_to_all: bool
    compressible: bool
    only_averages: bool
    fresh_messages_only: bool
    tolerates_drops: bool
    needs_undirected_graph: bool
    needs_tree: bool
    needs_every_step: bool
    uses_mixing: bool
    uses_optimizer: bool
    uses_duals: bool
    zero_sum: str
    zero_sum_sign: float


@dataclass
class FederatedTraits:
    asynchronous: bool
    broadcast_vectors: float
    upload_vectors: float
    compressible: bool
    uses_server_optimizer: bool


@dataclass
class RoleTraits:
    group: str
    reported_weights: str
    reported_buffers: str
    messages: dict[str, list[MessageField] | None]
    compressible: bool
    compressed_messages: list[str]
    aggregates: bool
    steps_per_round: int
    fragment_count: int
    message_vectors: float
    uses_mixing: bool
    asynchronous: bool
    workers_update: bool
    hierarchical: bool
    sites: int
    tolerates_drops: bool
    needs_whole_tensors: bool
    optimizers: list[Optimizer]


@dataclass
class CompressorTraits:
    unbiased: bool
    retained_fraction: float
    fixed_size: bool


@dataclass
class InstanceDescription:
    traits: PeerTraits | FederatedTraits | RoleTraits | CompressorTraits
    capabilities: Capabilities
    states: dict[str, list[StateField]]
    modes: list[str]
    field_sizes: list[FieldSize]


@dataclass
class Configure:
    options: str


@dataclass
class Integer:
    value: int


@dataclass
class CountElements:
    options: str
    field: str
    shapes: list[list[int]]


@dataclass
class FunctionLocator:
    """Tells a task's executor where to find the method that ``node.compute`` got."""

    entry_point: str
    file_digests: dict[str, str]
    options: str
    name: str


@dataclass
class Place:
    """A contiguous tensor in the arena; `offset` is in bytes."""

    dtype: DType
    shape: list[int]
    offset: UInt64


@dataclass
class NamedPlace:
    name: str
    value: Place


@dataclass
class CommonNode:
    id: int
    learning_rate: float
    state: list[str]


@dataclass
class Neighbor:
    id: int
    weight: float
    fresh: bool
    active: bool
    state: list[str]
    message: list[str]


@dataclass
class PeerNode:
    common: CommonNode
    nodes: int
    step: int
    self_weight: float
    neighbors: list[Neighbor]


@dataclass
class Message:
    #: Its Python expression, such as "client.received", by which `GetValue` finds its fields.
    label: str
    names: list[str]


@dataclass
class FederatedClient:
    common: CommonNode
    clients: int
    round: int
    steps: int
    received: list[str]


@dataclass
class ClientUpload:
    id: int
    weight: float
    steps: int
    staleness: int
    content: Message


@dataclass
class FederatedServer:
    common: CommonNode
    clients: int
    round: int
    uploads: list[ClientUpload]


@dataclass
class Progress:
    step: int
    round: int
    learning_rate: float
    is_finished: bool
    is_computing: bool
    #: In seconds; None if client-level differential privacy hides the time.
    now: float | None


@dataclass
class RoleNode:
    common: CommonNode
    #: The class attribute that declares this node's state, such as "server_state".
    attribute: str
    progress: Progress
    nodes: int
    steps_total: int
    is_late_joiner: bool
    #: The offset at which each fragment of the parameters ends.
    fragment_ends: list[int]


@dataclass
class ReceivedMessage:
    content: Message
    sender: int
    step: int
    version: UInt64
    round: int


@dataclass
class RequestId:
    sender: int
    number: int


@dataclass
class Event:
    cause: ReceivedMessage
    received: list[ReceivedMessage]
    missing: list[int]
    kept: list[str]
    request: RequestId | None
    steps: int
    samples: int
    correct: int | None


@dataclass
class CompressorInput:
    numel: int
    dtype: DType


@dataclass
class NodeSetting:
    id: int
    nodes: int
    is_server: bool
    in_neighbors: list[int]
    out_neighbors: list[int]
    directed: bool
    shared_init: bool
    learning_rate: float
    shapes: list[list[int]]


@dataclass
class TextLines:
    lines: list[str]


@dataclass
class ScenarioDefaults:
    options: str
    nodes: int


@dataclass
class ScenarioWarnings:
    options: str
    setting: NodeSetting


@dataclass
class Nothing:
    pass


@dataclass
class Refusal:
    """The node has refused an operation, which raises `ProtocolError` in the method."""

    text: str


@dataclass
class Flag:
    value: bool


@dataclass
class Real:
    value: float


@dataclass
class Seed:
    value: UInt64


@dataclass
class NodeList:
    ids: list[int]


@dataclass
class NameList:
    names: list[str]


@dataclass
class MixingWeights:
    by_node: dict[int, float]


@dataclass
class Parameter:
    name: str
    shape: list[int]


@dataclass
class ParameterList:
    parameters: list[Parameter]


@dataclass
class SliceStatus:
    offset: int
    numel: int
    version: UInt64
    is_pending: bool
    is_finished: bool


@dataclass
class SliceList:
    slices: list[SliceStatus]


@dataclass
class Worker:
    id: int
    steps: int
    is_active: bool
    is_waiting: bool


@dataclass
class WorkerList:
    workers: list[Worker]


@dataclass
class RoundOptions:
    per_round: int
    buffer_size: int
    site_rounds: int


@dataclass
class Returned:
    values: list[NamedPlace]
    #: Entry i lists the labels that the method read after i operations, not counting `GetValue`.
    reads: list[list[str]]


@dataclass
class CallMethod:
    options: str
    method: str
    arguments: list[
        PeerNode
        | Neighbor
        | Message
        | FederatedClient
        | FederatedServer
        | RoleNode
        | Event
        | CompressorInput
        | NodeSetting
    ]
    seed: UInt64
    returns: bool
    #: The offset of the arena's unused part.
    free: UInt64
    #: The values that the method will probably read before its next operation, by label.
    prefetched: dict[str, Place]


@dataclass
class Answer:
    outcome: (
        Nothing
        | Refusal
        | Place
        | Flag
        | Integer
        | Real
        | Seed
        | NodeList
        | NameList
        | MixingWeights
        | ParameterList
        | Progress
        | SliceList
        | WorkerList
        | RoundOptions
    )
    free: UInt64
    prefetched: dict[str, Place]


@dataclass
class GetValue(Operation[Place]):
    label: str
    free: UInt64


@dataclass
class SetValue(Operation[Nothing]):
    label: str
    value: Place


@dataclass
class OptimizerStep(Operation[Nothing]):
    direction: Place


@dataclass
class Layout(Operation[ParameterList]):
    pass


@dataclass
class SharedSeed(Operation[Seed]):
    purpose: str


@dataclass
class Average(Operation[Place]):
    field: str
    own: Place


@dataclass
class AverageWeights(Operation[Nothing]):
    pass


@dataclass
class AverageState(Operation[Nothing]):
    field: str


@dataclass
class RecordFlow(Operation[Nothing]):
    neighbor: int
    field: str
    factor: float
    own: Place


@dataclass
class SetMessage(Operation[Nothing]):
    neighbor: int
    values: list[NamedPlace]


@dataclass
class MeanOfField(Operation[Place]):
    field: str


@dataclass
class MeanOfValues(Operation[Place]):
    values: list[Place]


@dataclass
class Continuation:
    """The handler to call once an operation has completed, and the values to pass on to it."""

    handler: str
    kept: list[NamedPlace]


@dataclass
class WaitLimits:
    quorum: int | None
    grace_nanoseconds: int
    deadline_nanoseconds: int | None


@dataclass
class GetProgress(Operation[Progress]):
    pass


@dataclass
class InNeighbors(Operation[MixingWeights]):
    pass


@dataclass
class OutNeighbors(Operation[NodeList]):
    pass


@dataclass
class IsAvailable(Operation[Flag]):
    node: int


@dataclass
class StateOf(Operation[NameList]):
    neighbor: int


@dataclass
class OptimizerState(Operation[Place]):
    name: str


@dataclass
class SetOptimizerState(Operation[Nothing]):
    name: str
    value: Place


@dataclass
class LogMetric(Operation[Nothing]):
    name: str
    value: float


@dataclass
class OuterStep(Operation[Place]):
    optimizer: str
    #: None for all parameters.
    fragment: UInt64 | None
    weights: Place
    direction: Place


@dataclass
class Aggregate(Operation[Place]):
    vectors: list[Place]
    center: Place


@dataclass
class Gradient(Operation[Nothing]):
    same_batch: bool
    then: Continuation


@dataclass
class Compute(Operation[Nothing]):
    method: str
    cost: float
    batches: int
    same_batch: bool
    values: list[NamedPlace]
    then: Continuation


@dataclass
class Train(Operation[Nothing]):
    steps: int
    update: str
    then: Continuation


@dataclass
class Evaluate(Operation[Nothing]):
    batches: int | None
    then: Continuation


@dataclass
class Interrupt(Operation[Nothing]):
    then: Continuation


@dataclass
class FinishStep(Operation[Flag]):
    pass


@dataclass
class Finish(Operation[Nothing]):
    pass


@dataclass
class Send(Operation[Nothing]):
    to: int
    handler: str
    values: list[NamedPlace]


@dataclass
class Request(Operation[Integer]):
    to: int
    handler: str
    limits: WaitLimits
    required: bool
    values: list[NamedPlace]
    then: Continuation


@dataclass
class Gather(Operation[Integer]):
    nodes: list[int]
    handler: str
    limits: WaitLimits
    values: list[NamedPlace]
    then: Continuation


@dataclass
class Reply(Operation[Nothing]):
    to: RequestId | None
    kind: str
    values: list[NamedPlace]


@dataclass
class Post(Operation[Nothing]):
    nodes: list[int]
    kind: str
    round: int
    best_effort: bool
    values: list[NamedPlace]


@dataclass
class Collect(Operation[Integer]):
    nodes: list[int]
    kind: str
    round: int
    best_effort: bool
    limits: WaitLimits
    then: Continuation


@dataclass
class After(Operation[Integer]):
    nanoseconds: int
    then: Continuation


@dataclass
class Cancel(Operation[Nothing]):
    wait: int


@dataclass
class LocalSteps(Operation[Integer]):
    pass


@dataclass
class WasAccepted(Operation[Flag]):
    pass


@dataclass
class Upload(Operation[Nothing]):
    values: list[NamedPlace]


@dataclass
class GroupAverage(Operation[Nothing]):
    own: Place
    then: Continuation


@dataclass
class AllGather(Operation[Nothing]):
    values: list[NamedPlace]
    then: Continuation


@dataclass
class Exchange(Operation[Nothing]):
    values: list[NamedPlace]
    then: Continuation


@dataclass
class ExchangeEach(Operation[Nothing]):
    values: dict[int, list[NamedPlace]]
    then: Continuation


@dataclass
class Pull(Operation[Nothing]):
    then: Continuation


@dataclass
class Push(Operation[Nothing]):
    merge: str
    vector: Place
    then: Continuation


@dataclass
class PseudoGradient(Operation[Place]):
    pass


@dataclass
class RoundLength(Operation[Integer]):
    steps: int


@dataclass
class ListSlices(Operation[SliceList]):
    pass


@dataclass
class SliceParameters(Operation[Place]):
    slice_index: UInt64


@dataclass
class PushTo(Operation[Nothing]):
    slice_index: UInt64
    values: Place
    then: Continuation


@dataclass
class ListWorkers(Operation[WorkerList]):
    pass


@dataclass
class ReplyToWorker(Operation[Nothing]):
    worker: int
    values: list[NamedPlace]


@dataclass
class WeighGradient(Operation[Place]):
    worker: int
    gradient: Place


@dataclass
class AggregateWorkers(Operation[Place]):
    vectors: dict[int, Place]


@dataclass
class FinishUpdate(Operation[Flag]):
    steps: int


@dataclass
class GetRoundOptions(Operation[RoundOptions]):
    pass


@dataclass
class ListClients(Operation[NodeList]):
    pass


@dataclass
class AvailableClients(Operation[NodeList]):
    pass


@dataclass
class SampleClients(Operation[NodeList]):
    count: int


@dataclass
class ClientWeight(Operation[Real]):
    client: int


@dataclass
class GatherClients(Operation[Nothing]):
    clients: list[int]
    handler: str
    limits: WaitLimits
    send_model: bool
    values: list[NamedPlace]
    then: Continuation


@dataclass
class MeanOfClients(Operation[Place]):
    clients: list[int]
    field: str
    values: list[Place]
