"""`RoleNode`, through which the handlers of a `Protocol` compute and communicate.

Its methods forward each call to the runtime, where runtime/bridge/protocols/python_role executes
it.
"""

from __future__ import annotations

import itertools
import operator
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ._executor.errors import ProtocolError
from ._executor.protocols.role_link import RoleLink, nanoseconds, wait_limits
from ._executor.transport import protocol_wire as wire
from .groups import Clients, Handler, Neighbors, Ring, Servers, Values, Workers
from .nodes import Node, StateTable, Value

if TYPE_CHECKING:
    import torch

    from ._executor.protocols.handlers import Handlers
    from ._executor.protocols.node_link import NodeLink


class OuterOptimizer:
    """A node's instance of a declared `Optimizer`."""

    def __init__(self, link: NodeLink, name: str, fragments: int) -> None:
        self._link, self._name, self._fragments = link, name, fragments

    def step(
        self, weights: torch.Tensor, direction: torch.Tensor, *, fragment: int | None = None
    ) -> torch.Tensor:
        """Return `weights` after a step with `direction` as the gradient. All have shape [P].

        With `fragment`, an index of `RoleNode.fragments`, all have the length of that fragment. The
        step then leaves the optimizer's state for the other fragments unchanged.
        """
        if fragment is not None and fragment not in range(self._fragments):
            raise ProtocolError(
                f"there is no fragment {fragment}; the indices are 0 to {self._fragments - 1}, and "
                "the class attribute 'fragment_count' sets their number"
            )
        index = None if fragment is None else int(fragment)
        places = self._link.put("weights", weights), self._link.put("direction", direction)
        return self._link.fetch(wire.OuterStep(self._name, index, *places))


class _RoleState(StateTable):
    """``node.state`` of a `RoleNode`, whose entries may also be optimizers."""

    __slots__ = ("_optimizers",)

    def __init__(
        self, link: NodeLink, names: Sequence[str], optimizers: Mapping[str, OuterOptimizer]
    ) -> None:
        super().__init__(link, "node.state", [*names, *optimizers])
        self._optimizers = optimizers

    def __getitem__(self, name: str) -> Any:
        if name in self._optimizers:
            return self._optimizers[name]
        return super().__getitem__(name)

    def __setitem__(self, name: str, value: Value) -> None:
        if name in self._optimizers:
            raise ProtocolError(f"node.state['{name}'] is an optimizer; call its method step")
        super().__setitem__(name, value)


def _progress(name: str, doc: str) -> Any:
    """Return a read-only property for one field of the node's progress."""
    return property(lambda node: getattr(node._role.progress, name), doc=doc)


class RoleNode(Node):
    """A node of a `Protocol`: a peer, worker, client, server or site aggregator.

    A method with the argument `then` starts an operation, and returns at once. When the operation
    has completed, the runtime calls `then`, which must be a method of the protocol. That handler
    finds the tensors and numbers of the argument `kept` in ``event.kept``. Several operations may
    be pending at once, but only one computation, such as `gradient` or `train`.

    A node can send messages only to nodes with which it shares an edge. A message is a dict of
    numbers and tensors. A tensor may have any shape, and the dtype float16, bfloat16, float32,
    float64, uint8, or int8 to int64. A bool, int or float arrives with the same type and value, and
    an int must fit into int64. An invalid call raises an exception that ends the run.

    In shapes, P is the number of parameters of the model.

    Attributes:
        nodes: The number of nodes in the run, including servers and sites.
        steps_total: The number of steps after which training ends, or of rounds at a federated
            server. If ``training.duration`` limits the run, this is a placeholder of at least
            10**12, so do not derive a schedule from it.
        is_late_joiner: Whether the node has joined a run in progress.
    """

    nodes: int
    steps_total: int
    is_late_joiner: bool
    # `_role.operate` differs from `_link.call` only in that it drops the cached progress (step,
    # round, learning rate, time and status), because the operation may change it.
    _role: RoleLink
    _attribute: str
    _fragment_ends: list[int]

    step: int = _progress("step", "The steps counted so far.")
    round: int = _progress("round", "In a federated run, the rounds before the current one.")
    learning_rate: float = _progress("learning_rate", "The rate of the scenario's optimizer.")
    is_finished: bool = _progress("is_finished", "Whether training has ended at this node.")
    is_computing: bool = _progress("is_computing", "Whether a computation is pending.")

    def __init__(self, link: NodeLink, handlers: Handlers, node: wire.RoleNode) -> None:
        super().__init__(
            link,
            node.common,
            nodes=node.nodes,
            steps_total=node.steps_total,
            is_late_joiner=node.is_late_joiner,
            _fragment_ends=node.fragment_ends,
            _role=RoleLink(link, handlers, node),
            _attribute=node.attribute,
        )
        own = {
            declared.name: OuterOptimizer(link, declared.name, len(node.fragment_ends))
            for declared in handlers.optimizers
            if declared.attribute == node.attribute
        }
        vars(self).update(state=_RoleState(link, node.common.state, own))

    # -- the node ----------------------------------------------------------------------------------

    @property
    def now(self) -> float:
        """Simulated or elapsed seconds since training started."""
        if (seconds := self._role.progress.now) is None:
            raise ProtocolError(
                "node.now would reveal the secret sample of client-level privacy; use node.round"
            )
        return seconds

    @property
    def fragments(self) -> list[slice]:
        """The ranges into which `Protocol.fragment_count` splits the parameters, in order.

        They are the same on all nodes. ``node.weights[node.fragments[0]]`` is the first fragment.
        """
        return [slice(*ends) for ends in itertools.pairwise([0, *self._fragment_ends])]

    @property
    def last_gradient(self) -> torch.Tensor:
        """The latest mini-batch gradient, [P]. It can be changed like `weights`.

        Using it while the next computation is pending is an error.
        """
        return self._link.get("node.last_gradient")

    @last_gradient.setter
    def last_gradient(self, value: torch.Tensor) -> None:
        self._link.set("node.last_gradient", value)

    def optimizer_state(self, name: str) -> torch.Tensor:
        """Return a copy of one vector of the optimizer's state, [P]; zero before the first step.

        The names are those of torch.optim, such as "exp_avg" or "momentum_buffer", also for a
        built-in optimizer. An unknown one is an error that lists them.
        """
        return self._link.fetch(wire.OptimizerState(str(name)))

    def set_optimizer_state(self, name: str, value: torch.Tensor) -> None:
        """Replace one vector of the optimizer's state, [P], named as in `optimizer_state`.

        No computation may be pending. The optimizer's step count does not change.
        """
        self._link.call(wire.SetOptimizerState(str(name), self._link.put("value", value)))

    @property
    def in_neighbors(self) -> dict[int, float]:
        """The nodes that send to this one, with their mixing weights, by ascending id."""
        return self._link.call(wire.InNeighbors()).by_node

    @property
    def out_neighbors(self) -> list[int]:
        """The nodes that this one sends to, by ascending id."""
        return self._link.call(wire.OutNeighbors()).ids

    def is_available(self, node: int) -> bool:
        """Whether a neighbor is in the membership view, and neither lost nor finished."""
        return self._role.operate(wire.IsAvailable(self._role.node(node))).value

    def state_of(self, neighbor: int) -> StateTable:
        """Return this node's state for one neighbor, as declared with ``per_neighbor=True``."""
        neighbor = operator.index(neighbor)
        names = self._link.call(wire.StateOf(neighbor)).names
        return StateTable(self._link, f"node.state_of({neighbor})", names)

    def log_metric(self, name: str, value: Value) -> None:
        """Set a metric of this node. Each evaluation writes the latest value to protocol.csv."""
        self._link.call(wire.LogMetric(str(name), float(value)))

    def aggregate(
        self, vectors: Iterable[torch.Tensor], center: torch.Tensor | None = None
    ) -> torch.Tensor:
        """Combine equally weighted vectors into one, by the rule ``protocol.aggregation``.

        The default rule is the mean.

        Args:
            vectors: At least one vector, [P].
            center: The starting point, [P], of the rule centered clipping; by default, zero.
        """
        # `vectors` may be a generator that calls the runtime, so exhaust it before the first `put`.
        values = {f"vectors[{index}]": vector for index, vector in enumerate(vectors)}
        if not values:
            raise ProtocolError("aggregate needs at least one vector")
        center = self.weights.new_zeros(self.weights.shape) if center is None else center
        places = [self._link.put(name, vector) for name, vector in values.items()]
        return self._link.fetch(wire.Aggregate(places, self._link.put("center", center)))

    # -- groups ------------------------------------------------------------------------------------

    @property
    def neighbors(self) -> Neighbors:
        """A peer's neighbors in ``[topology]``, with ``group = "neighbors"``."""
        return self._group(Neighbors, "neighbors", "state")

    @property
    def ring(self) -> Ring:
        """All peers, with ``group = "ring"``."""
        return self._group(Ring, "ring", "state")

    @property
    def servers(self) -> Servers:
        """A worker's parameter servers, with ``group = "servers"``."""
        return self._group(Servers, "servers", "state")

    @property
    def workers(self) -> Workers:
        """A parameter server's workers, with ``group = "servers"``."""
        return self._group(Workers, "servers", "server_state")

    @property
    def clients(self) -> Clients:
        """The clients of a server or site, with ``group = "clients"``."""
        return self._group(Clients, "clients", "server_state", "site_state")

    # -- computation -------------------------------------------------------------------------------
    # Starting a computation first counts the step of the previous gradient, unless `finish_step`
    # has done so. Once training has ended, these methods do nothing, so a loop of handlers needs no
    # exit condition.

    def gradient(self, *, then: Handler, kept: Values = None, same_batch: bool = False) -> None:
        """Compute the gradient of the next mini-batch, without updating the parameters.

        `then` finds the gradient in `last_gradient`, and the loss in ``event.loss``.

        With `same_batch`, the node computes another gradient within the same step, as SAM needs. It
        uses the current parameters, with the previous samples and random numbers. This second
        gradient does not change buffers, personal parameters or training metrics. It is refused
        under DP-SGD.
        """
        self._role.operate(wire.Gradient(bool(same_batch), self._role.then(then, kept)))

    def compute(
        self,
        function: Callable[..., Values],
        values: Values = None,
        *,
        then: Handler,
        cost: float | None,
        batches: int = 1,
        same_batch: bool = False,
        repeat: torch.Tensor | None = None,
        kept: Values = None,
    ) -> None:
        """Run a method of the protocol with the node's PyTorch module. It needs a Python task.

        Use it for your own forward pass or loss. The function runs in a Python executor, the
        process that holds the task. It starts after any pending computation, and later computations
        wait for it. It is refused under ``[privacy]``.

        If the function steps the optimizer, once or several times, that counts as one step of the
        node. Unlike `gradient`, this call counts the node's previous step only if it draws new
        batches.

        Args:
            function: A method that takes ``(self, local)`` or ``(self, local, values)``, where
                ``local`` is a `LocalModel`. It returns tensors and numbers by name, or None.
            values: Tensors and numbers, of which the function gets copies.
            then: The next handler, whose event holds the function's results. A result named "loss"
                is also ``event.loss``, and is reported as a training loss.
            cost: The simulated time of the function, where 1 is the time of one mini-batch
                gradient. A forward pass is about 1/3. With None, the function must return its own
                as the result "cost", as for an episode of unknown length.
            batches: How many mini-batches to draw from the node's data. It must be 0 at a server,
                and at any other node without data.
            same_batch: Repeat the batches and random numbers that the node drew last.
            repeat: The ``local.pass_id`` of an earlier call, whose batches, random numbers and
                initial buffers the function gets again, as a backward pass needs. The forward pass
                does not update buffers, such as BatchNorm's statistics, a second time.
            kept: Values to pass on to `then`, as ``event.kept``.
        """
        if cost is not None and not 0 <= cost <= 1e9:
            raise ProtocolError(f"the cost must be from 0 to 1e9 gradients, not {cost}")
        if not 0 <= operator.index(batches) <= 10**6:
            raise ProtocolError(f"batches must be from 0 to 1e6, not {batches}")
        if same_batch and batches != 1:
            raise ProtocolError("same_batch determines the batches; remove the argument batches")
        reserved: dict[str, Any] = {}
        if repeat is not None:
            if same_batch or batches > 1:
                raise ProtocolError("repeat determines the batches; remove same_batch and batches")
            reserved[wire.PASS_FIELD], batches = repeat, 0
        if cost is None:
            reserved[wire.COST_FIELD], cost = True, 1
        name = self._role.handlers.name_of(function, "function")
        work = float(cost), int(batches), bool(same_batch)
        arguments = self._role.values(values) + self._role.values(reserved)
        self._role.operate(wire.Compute(name, *work, arguments, self._role.then(then, kept)))

    def train(
        self,
        steps: int | None = None,
        *,
        then: Handler,
        update: Handler | None = None,
        kept: Values = None,
    ) -> None:
        """Train locally for `steps` optimizer steps, or fewer if the run ends before that.

        Args:
            steps: By default, a client's `local_steps`, or else `Protocol.steps_per_round`.
            then: The next handler. It runs before the last step is counted, so an evaluation of
                that step sees the handler's changes.
            update: A handler that runs after each gradient, in place of the optimizer step. Without
                it, a Python task takes all steps within its executor, which is faster.
            kept: Values to pass on to `then` and `update`, as ``event.kept``.
        """
        if steps is None:
            is_client = self._role.handlers.group == "clients"
            steps = self.local_steps if is_client else self._role.handlers.steps_per_round
        name = self._role.handler(update, "update")
        self._role.operate(wire.Train(operator.index(steps), name, self._role.then(then, kept)))

    def evaluate(self, batches: int | None = None, *, then: Handler, kept: Values = None) -> None:
        """Measure the loss on the node's next training batches, without taking a step.

        By default, this is one pass over the node's data. `then` finds the result in
        ``event.loss``.

        The model is in evaluation mode, as after ``model.eval()``. Each batch takes the simulated
        time of a gradient, but leaves `last_gradient` unchanged.
        """
        count = None if batches is None else operator.index(batches)
        self._role.operate(wire.Evaluate(count, self._role.then(then, kept)))

    def interrupt(self, *, then: Handler, kept: Values = None) -> None:
        """Discard the pending computation, and call `then` once it has stopped."""
        self._role.operate(wire.Interrupt(self._role.then(then, kept)))

    def finish_step(self) -> bool:
        """Count a step, or a server's update. Returns whether training continues."""
        return self._role.operate(wire.FinishStep()).value

    def finish(self) -> None:
        """End training at this node early. No further handler runs."""
        self._role.operate(wire.Finish())

    # -- messages ----------------------------------------------------------------------------------
    # A method that waits for messages or a timer returns an id, which `cancel` accepts.

    def send(self, to: int, handler: Handler, values: Values = None) -> None:
        """Call an `on_message` handler of another node. The message may be lost."""
        self._role.operate(
            wire.Send(
                self._role.node(to),
                self._role.handlers.remote_name_of(handler),
                self._role.values(values),
            )
        )

    def request(
        self,
        to: int,
        handler: Handler,
        values: Values = None,
        *,
        then: Handler,
        kept: Values = None,
        deadline: float | None = None,
        required: bool = True,
    ) -> int:
        """Call an `on_message` handler of the node `to`, and pass its `reply` to `then`.

        Unlike with `send`, the handler runs exactly once, even if messages are lost. Returns an id
        for `cancel`.

        By default, the run fails if the other node is lost, has finished, or does not reply within
        `deadline` seconds. With ``required=False``, `then` runs anyway, and finds that node in
        ``event.missing``.
        """
        operation = wire.Request(
            self._role.node(to),
            self._role.handlers.remote_name_of(handler),
            wait_limits(None, deadline),
            bool(required),
            self._role.values(values),
            self._role.then(then, kept),
        )
        return self._role.operate(operation).value

    def gather(
        self,
        group: Iterable[int],
        handler: Handler,
        values: Values = None,
        *,
        then: Handler,
        kept: Values = None,
        quorum: int | None = None,
        grace: float = 0,
        deadline: float | None = None,
    ) -> int:
        """Send a `request` to each node of `group`, and call `then` once with all replies.

        By default, the wait ends when every node has replied or is lost. It ends earlier after
        `quorum` replies or `deadline` seconds. With `grace`, it goes on for up to that many seconds
        after the quorum, so that slower nodes can join. `then` finds the replies in
        ``event.received``, and the other nodes in ``event.missing``. A node that has finished
        training is missing too. Returns an id for `cancel`.
        """
        operation = wire.Gather(
            self._role.nodes(group),
            self._role.handlers.remote_name_of(handler),
            wait_limits(quorum, deadline, grace),
            self._role.values(values),
            self._role.then(then, kept),
        )
        return self._role.operate(operation).value

    def reply(
        self, values: Values = None, *, to: Sequence[float] | None = None, kind: str = "reply"
    ) -> None:
        """Answer a request. At a federated client, an answer to the server also ends the round.

        Call it in the handler that received the request, or in a `then` handler that follows from
        it. A second reply to the same request is an error. A reply to a request that was canceled
        or has timed out is dropped.

        Args:
            values: The fields of the reply.
            to: A saved ``event.request``, to answer that request from an unrelated handler.
            kind: Selects the declaration in `Protocol.messages`, and names it in recordings.
        """
        request = None if to is None else wire.RequestId(int(to[0]), int(to[1]))
        self._role.operate(
            wire.Reply(request, self._role.handlers.kind(kind), self._role.values(values))
        )

    def post(
        self,
        group: Iterable[int],
        values: Values,
        *,
        kind: str = "post",
        round: int | None = None,
        best_effort: bool = False,
    ) -> None:
        """Send a message that calls no handler, but is stored until its receiver calls `collect`.

        Args:
            group: The receivers.
            values: The fields.
            kind: "post" or a key of `Protocol.messages`.
            round: The number by which `collect` selects the message; by default, `step`. It must
                increase from post to post for each kind and receiver.
            best_effort: Never retransmit the message.
        """
        operation = wire.Post(
            self._role.nodes(group),
            self._role.handlers.kind(kind),
            self._round(round),
            bool(best_effort),
            self._role.values(values),
        )
        self._role.operate(operation)

    def collect(
        self,
        group: Iterable[int],
        *,
        then: Handler,
        kept: Values = None,
        kind: str = "post",
        round: int | None = None,
        quorum: int | None = None,
        grace: float = 0,
        deadline: float | None = None,
        best_effort: bool = False,
    ) -> int:
        """Wait until each node of `group` has sent its `post` of this `kind` and `round`.

        `quorum`, `grace`, `deadline`, the event of `then` and the result are as in `gather`. With
        `best_effort`, the wait ends after ``communication.timeout``, and late posts are delivered
        too.
        """
        operation = wire.Collect(
            self._role.nodes(group),
            self._role.handlers.kind(kind),
            self._round(round),
            bool(best_effort),
            wait_limits(quorum, deadline, grace),
            self._role.then(then, kept),
        )
        return self._role.operate(operation).value

    def exchange(
        self,
        group: Iterable[int],
        values: Values,
        *,
        then: Handler,
        kept: Values = None,
        kind: str = "post",
        round: int | None = None,
        quorum: int | None = None,
        grace: float = 0,
        deadline: float | None = None,
        best_effort: bool = False,
    ) -> int:
        """`post` to other nodes, and `collect` their posts."""
        group, round = list(group), self._round(round)
        self.post(group, values, kind=kind, round=round, best_effort=best_effort)
        return self.collect(
            group,
            then=then,
            kept=kept,
            quorum=quorum,
            grace=grace,
            deadline=deadline,
            kind=kind,
            round=round,
            best_effort=best_effort,
        )

    def after(self, seconds: float, *, then: Handler, kept: Values = None) -> int:
        """Call `then` after 0 to 1e9 `seconds` on the run's clock. Returns an id for `cancel`."""
        operation = wire.After(nanoseconds(float(seconds)), self._role.then(then, kept))
        return self._role.operate(operation).value

    def cancel(self, operation: float) -> None:
        """Cancel a wait or a timer, so that its `then` handler never runs.

        `operation` is the id that `request`, `gather`, `collect`, `exchange` or `after` returned.
        Nothing happens if the operation has already ended.
        """
        self._role.operate(wire.Cancel(int(operation)))

    # -- clients and sites, from the handler that `Clients.gather` calls until they answer ---------

    @property
    def local_steps(self) -> int:
        """The steps of this client's round, from ``protocol.local_steps`` or ``local_epochs``."""
        return self._link.call(wire.LocalSteps()).value

    @property
    def was_accepted(self) -> bool:
        """Whether the client's previous upload arrived in time; True before the first."""
        return self._link.call(wire.WasAccepted()).value

    def upload(self, values: Values) -> None:
        """Send the result of a client's or site's round, as the answer to `Clients.gather`.

        Use it in place of `reply` after training. The node releases its model afterward.

        The model's buffers and the training metrics of the round are sent along.
        ``protocol.compressor`` applies to the fields of shape [P].
        """
        self._role.operate(wire.Upload(self._role.values(values)))

    # -- implementation ----------------------------------------------------------------------------

    def _group(self, kind: type, group: str, *attributes: str) -> Any:
        """Return a group of the class `kind`, or raise ProtocolError if this node has none.

        The protocol must declare `group`. The node's role is known by the protocol's attribute that
        declares its state, such as "server_state", which must be one of `attributes`.
        """
        name = f"node.{kind.__name__.lower()}"
        if self._role.handlers.group != group:
            raise ProtocolError(f'{name} needs the class attribute group = "{group}"')
        if self._attribute not in attributes:
            who = "training nodes" if "state" in attributes else "servers"
            raise ProtocolError(f"node {self.id} has no {name}; only {who} do")
        return kind(self._role)

    def _round(self, round: int | None) -> int:
        return self.step if round is None else operator.index(round)
