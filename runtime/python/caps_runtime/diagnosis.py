"""The result of `Run.diagnose`: why a recorded run diverged or degraded.

This module only holds the result. The runtime computes it (runtime/recording/debugger/diagnosis).
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Finding:
    """One problem that `Run.diagnose` found, with the first event at which it shows.

    The diagnosis tests a suspected cause by forking the run with a changed setting. If the forks
    single out no cause, the finding is only an observation of what went wrong.

    Attributes:
        cause: "data", "byzantine", "protocol", "compression", "staleness", "learning_rate",
            "setting", "partition" or "node_failure". The summary then begins with "The cause is".
            For an observation, the cause is "unknown".
        summary: The cause or the observation, in one line.
        event: The first abnormal event, as an index of `Run.events`.
        node: The node of that event, if known. A finding with a cause names a node only if the node
            is at fault.
        step: The step of that event, counted from 1.
        layer: The parameter whose gradient is largest, wrong or not finite.
        handler: The protocol's handler that changed the weights abnormally in that event. It is set
            only for an observation, because the handler may merely have received a wrong value.
        batch: The samples in that event's batch, as indices into the training set; may be empty.
        samples: The samples of `batch` whose loss or gradient is extreme.
        message: The message that is at fault, or that first carried the damage to another node, as
            the columns of its event.
        evidence: Sentences that support the summary, with the result of each fork.
        spread: Sentences on how the damage spread.
        advice: What to do; may be empty.
        command: The shell command that opens the debugger at the event.
    """

    cause: str
    summary: str
    event: int
    node: int | None
    step: int | None
    layer: str | None
    handler: str | None
    batch: list[int]
    samples: list[int]
    message: dict[str, Any] | None
    evidence: list[str]
    spread: list[str]
    advice: str
    command: str


@dataclass(frozen=True, repr=False)
class Diagnosis:
    """Why a run diverged or degraded. It prints as the command `diagnose` does.

    Attributes:
        findings: In event order; empty for a healthy run.
        remark: Why the diagnosis is incomplete, if it is.
        text: The whole diagnosis as readable text.
    """

    findings: list[Finding]
    remark: str | None
    text: str

    @classmethod
    def _from_json(cls, fields: dict[str, Any]) -> Diagnosis:
        return cls(
            [Finding(**finding) for finding in fields["findings"]], fields["remark"], fields["text"]
        )

    def __repr__(self) -> str:
        return self.text.rstrip()
