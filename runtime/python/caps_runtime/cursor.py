"""Steps through a recorded run and reads the state of its nodes."""

from __future__ import annotations

import operator
import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, fields
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol, Self

from ._debugger import Debugger
from ._errors import InputError

if TYPE_CHECKING:
    import torch

    from ._node_state import NodeState
    from .viewer import Viewer

Unit = Literal["event", "step", "round", "epoch"]


@dataclass(frozen=True, repr=False)
class RecordedEvent:
    """A message, gradient or timer that one node handled; a row of `Run.events`.

    Attributes:
        sequence: The event's number, from 1.
        time: Simulated or elapsed nanoseconds since the run began.
        kind: "gradient_ready" for the node's own gradient, or the kind of a message or timer.
        node: The node that handled it.
        node_step: The number of steps that `node` had completed after the event.
        source: The node that sent a message.
        step: The sender's step.
        version: The version of the sender's parameters.
        staleness: How old that version was, in updates of the receiver.
        bytes: The size of a message in bytes.
        loss: The batch loss of a gradient; None if it was not finite, or with ``[privacy]``.
        norm: The L2 norm of a gradient.
        cause: The number of the event that sent the message or started the computation.
        sent: The time of the event `cause`, in nanoseconds.
        state: A digest of the node's new parameters; None if they did not change.
    """

    sequence: int
    time: int
    kind: str
    node: int
    node_step: int
    source: int
    step: int
    version: int
    staleness: int | None
    bytes: int
    loss: float | None
    norm: float | None
    cause: int | None
    sent: int | None
    state: str | None

    def __repr__(self) -> str:
        sender = f"from node {self.source} " if self.source not in (-1, self.node) else ""
        values = {"loss": self.loss, "norm": self.norm, "staleness": self.staleness}
        details = "".join(
            f", {name} {value:.6g}" for name, value in values.items() if value is not None
        )
        return (
            f"<event {self.sequence} at {self.time / 1e9:.6g} s: {self.kind} {sender}"
            f"at node {self.node}, step {self.node_step}{details}>"
        )


class CommandResult(dict):
    """The result of `Cursor.command`: a dict as with ``replay --json``, displayed as text.

    Attributes:
        text: What the debugger's prompt prints.
    """

    def __init__(self, result: Mapping[str, Any], text: str) -> None:
        super().__init__(result)
        self.text = text

    def __repr__(self) -> str:
        return self.text.rstrip("\n")


class _RecordedRun(Protocol):
    """The methods of `Run` that a cursor calls. Importing `Run` here would be a cycle."""

    folder: Path

    def fork(
        self,
        at: int,
        overrides: Mapping[str, Any] | None,
        *,
        out: str | os.PathLike[str] | None,
        force: bool,
        threads: int | None,
        quiet: bool,
    ) -> Self: ...

    def viewer(self, *, at: int, port: int | None, open_browser: bool | None) -> Viewer: ...


class Cursor[RunType: _RecordedRun]:
    """A position in a recorded run, as returned by `Run.replay`.

    A cursor controls the debugger of ``caps_runtime replay``, which runs as a child process. Moving
    the cursor only reads the recording. To read tensors, the debugger re-executes the run from the
    nearest snapshot, and checks each event against the recording. If the run has Python code or
    plugins, that requires `Run.trust`.

    The returned tensors are exact copies on the CPU. A `node` argument defaults to the node that
    handled the current event.

    An invalid argument or an unavailable state raises `RunError`. After an error or Ctrl-C, the
    cursor stays where it was. The child process ends when you call `close`, leave the ``with``
    block, or drop the last reference to the cursor.

    Attributes:
        run: The recorded run.
    """

    def __init__(self, run: RunType, arguments: Sequence[str]) -> None:
        self.run = run
        self._debugger = Debugger(arguments)
        reply = self._debugger.request({"command": "where"})
        # The position is kept here and sent with each request. It thus survives a restart of the
        # debugger's process.
        # "place" holds the number of the last handled event ("position"), and its row ("event").
        self._place, self._event_count = reply["place"], reply["result"]["events"]

    @property
    def position(self) -> int:
        """The number of the last handled event; 0 at the start."""
        return self._place["position"]

    @property
    def event(self) -> RecordedEvent | None:
        """The last handled event; None at the start."""
        if (row := self._place["event"]) is None:
            return None
        row = {**row, "node": row["destination"]}
        return RecordedEvent(**{field.name: row[field.name] for field in fields(RecordedEvent)})

    @property
    def time(self) -> float:
        """Simulated or elapsed seconds since the run began."""
        return self.event.time / 1e9 if self.event else 0.0

    def step(self, n: int = 1, unit: Unit = "event") -> RecordedEvent | None:
        """Move forward, and return the new event, or None if the recording ended first.

        Args:
            n: The number of units, at least 1.
            unit: An "event", a "step" of any node, or a "round" or "epoch" of all nodes.
        """
        # The debugger adds a note to its result if it has reached the end of the recording.
        return None if "note" in self.command(f"step {operator.index(n)} {unit}") else self.event

    def back(self, n: int = 1, unit: Unit = "event") -> RecordedEvent | None:
        """Move backward like `step`, and return the new event, or None at the start."""
        self.command(f"back {operator.index(n)} {unit}")
        return self.event

    def goto(
        self,
        event: int | RecordedEvent | Literal["start", "end"] | None = None,
        *,
        time: float | None = None,
        step: int | None = None,
        node: int | None = None,
        round: int | None = None,
        epoch: int | None = None,
    ) -> RecordedEvent | None:
        """Jump to a position, and return the event there, or None at the start.

        Pass exactly one of `event`, `time`, `step`, `round` and `epoch`.

        Args:
            event: An event or its number, "start" (or 0), or "end".
            time: Seconds since the run began; selects the last event up to then. It must not be
                after the run's last event.
            step: Selects the event at which `node` completed this step, counted from 1.
            node: Only with `step`. By default, the server, or the last node to complete the step.
            round: Selects the event at which the last node completed this round.
            epoch: Likewise for an epoch.

        Raises:
            TypeError: There is not exactly one target, or `node` comes without `step`.
        """
        targets = {"event": event, "time": time, "step": step, "round": round, "epoch": epoch}
        given: list[tuple[str, Any]] = [
            (unit, value) for unit, value in targets.items() if value is not None
        ]
        if len(given) != 1 or (node is not None and step is None):
            raise TypeError("goto: expected one of event, time, step (with node), round or epoch")
        unit, value = given[0]
        if isinstance(value, RecordedEvent):
            value = value.sequence
        if node is not None:
            unit, value = "event", self._find_step(operator.index(node), operator.index(value))
        if unit == "time":
            self.command(f"goto {value:.9f}s")
        elif isinstance(value, str):
            self.command(f"goto {value}")
        else:
            self.command(f"goto {unit} {operator.index(value)}")
        return self.event

    def until(
        self,
        condition: str | Callable[[Cursor[RunType]], Any],
        *,
        backward: bool = False,
        unit: Unit = "event",
    ) -> RecordedEvent | None:
        """Move to the next event that meets a condition, and return that event.

        If no event meets the condition, the cursor stays where it was and the result is None.

        Args:
            condition: An SQL expression over the columns of events and metrics, such as
                ``"node = 2 and loss > 10"`` (see ``command("help conditions")``). Or a function
                of this cursor, which is called after each `unit`, and may read tensors and move.
            backward: Search toward the start.
            unit: As for `step`; only for a function.

        Raises:
            RunError: The SQL expression is invalid.
            TypeError: `condition` is neither a string nor a function, or is a string with `unit`.
        """
        if isinstance(condition, str):
            if unit != "event":
                raise TypeError("until: `unit` applies only to a function")
            found = self.command(f"{'until-back' if backward else 'until'} {condition}")["found"]
            return self.event if found else None
        if not callable(condition):
            raise TypeError(f"until: expected a string or a function, found {condition!r}")
        # The condition may move the cursor or raise. The search therefore continues from a saved
        # position, and always ends at `result`: the match, or else the starting point.
        move, result = self.back if backward else self.step, self._place
        try:
            while event := move(1, unit):
                candidate = self._place
                if condition(self):
                    result = candidate
                    return event
                self._place = candidate
            return None
        finally:
            self._place = result

    def bisect(self, condition: str) -> RecordedEvent | None:
        """Find by binary search the first event after which the weights meet a condition.

        The search covers the whole run. Like `until`, it moves to that event and returns it, or
        returns None if there is no such event.

        Args:
            condition: Such as ``"nan(any) > 0"`` or ``"norm(2.fc1.weight) > 50"`` (see
                ``command("help bisect")``). Once met, it must stay true.
        """
        return self.event if self.command(f"bisect {condition}")["found"] else None

    def weights(self, node: int | None = None) -> dict[str, Any]:
        """Return a node's parameters and buffers for `Module.load_state_dict`.

        The keys are those of `Run.state_dict`. If there are several parameter servers, each has
        only its slice of the parameters, and a tensor that the slice covers only in part is
        returned flat. Between its rounds, a federated client has only its personal tensors.
        """
        if result := self._read("weights", node).state_dict():
            return result
        raise InputError(
            f"node {self._node(node)} holds no weights after event {self.position}, because it is "
            "a client between two rounds; move into one of its rounds, or read the server's weights"
        )

    def gradient(self, node: int | None = None) -> dict[str, torch.Tensor]:
        """Return the last gradient that a node computed, by parameter name.

        This is the gradient of the node's last "gradient_ready" event. To see the weights at which
        it was computed, go to that event's `cause`. Gradient accumulation, clipping and any
        Byzantine attack have already been applied. With ``Task.step``, the result is the
        pseudo-gradient, which stands for the change of the weights in that step.
        """
        return self._read_computation("gradient", node)

    def batch(self, node: int | None = None) -> list[int]:
        """Return the samples behind a node's last `gradient`, as indices into the training set.

        With gradient accumulation, the list holds all mini-batches in order. For an
        ``IterableDataset``, the numbers are positions in the stream.
        """
        return self._read_computation("batch", node)["samples"].tolist()

    def optimizer_state(self, node: int | None = None) -> dict[str, dict[str, Any]]:
        """Return a node's optimizer state like ``Optimizer.state``, but by parameter name.

        Built-in optimizers use the keys of torch.optim, as in ``state["fc.weight"]["exp_avg"]``.
        The result is empty for plain SGD and for a client between its rounds. An outer or server
        optimizer that belongs to the protocol is in `protocol_state`.
        """
        return self._read("optimizer", node).optimizer()

    def protocol_state(
        self, node: int | None = None, *, everything: bool = False
    ) -> dict[str, Any]:
        """Return the state of a node's protocol, by field name.

        A field is a tensor, or a dict of tensors by parameter name if it is a vector like the
        parameters. State per neighbor is first indexed by its id, as in ``state["dual"][2]``.
        The fields are those of the debugger's ``show NODE state``.

        Args:
            node: The node's id.
            everything: Return all fields of its snapshot under their full names, including
                counters, timers and the state of compressors.
        """
        if everything:
            return self._read("snapshot", node).snapshot()
        return self._read("protocol", node).protocol()

    def command(self, line: str) -> CommandResult:
        """Execute a command of the debugger's prompt, such as "why" or "when 2 fc.weight".

        The debugger's commands for branches are not available, because a cursor always stays in its
        own run. Use `fork` instead.

        Ctrl-C during a call restarts the debugger's process. This clears the bookmarks, the
        breakpoints and the setting "exact".
        """
        reply = self._debugger.request({"command": line, "position": self.position})
        self._place = reply["place"]
        return CommandResult(reply["result"], reply["text"])

    def fork(
        self,
        overrides: Mapping[str, Any] | None = None,
        *,
        out: str | os.PathLike[str] | None = None,
        force: bool = False,
        threads: int | None = None,
        quiet: bool = False,
    ) -> RunType:
        """Branch the run after the current event and train it to its end; see `Run.fork`."""
        return self.run.fork(
            self.position, overrides, out=out, force=force, threads=threads, quiet=quiet
        )

    def viewer(self, *, port: int | None = None, open_browser: bool | None = None) -> Viewer:
        """Open the viewer at the current event; see `Run.viewer`. It outlives the cursor."""
        return self.run.viewer(at=self.position, port=port, open_browser=open_browser)

    def close(self) -> None:
        """End the debugger's process."""
        self._debugger.close()

    def __enter__(self) -> Cursor[RunType]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __repr__(self) -> str:
        place = f"after {repr(self.event)[1:-1]}" if self.event else "at the start"
        state = "closed " if self._debugger.is_closed else ""
        return f"<{state}Cursor in {self.run.folder.name} ({self._event_count} events) {place}>"

    def _node(self, node: int | None) -> int:
        if node is not None:
            return operator.index(node)
        if self.event is None:
            raise InputError("the cursor is before the first event; pass a node, as in weights(0)")
        return self.event.node

    def _read(self, kind: str, node: int | None) -> NodeState:
        from ._node_state import NodeState

        request = {"tensors": kind, "node": self._node(node), "position": self.position}
        return NodeState(self._debugger.request(request))

    def _read_computation(self, kind: str, node: int | None) -> dict[str, torch.Tensor]:
        if result := self._read(kind, node).tensors:
            return result
        raise InputError(
            f"node {self._node(node)} has computed no gradient up to event {self.position}; "
            "until(\"kind = 'gradient_ready'\") finds the next one, and servers compute none"
        )

    def _find_step(self, node: int, step: int) -> int:
        """Return the event at which a node completed a step."""
        self.command(f"show {node}")  # rejects an unknown node
        if step < 0:
            raise InputError(f"step {step}: expected 0 or more")
        search = f"until node = {node} and node_step >= {step}"
        reply = self._debugger.request({"command": search, "position": 0})
        if not reply["result"]["found"]:
            raise InputError(f"node {node} did not complete step {step}")
        return reply["place"]["position"]
