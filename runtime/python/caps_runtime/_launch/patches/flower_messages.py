"""Lets a launched Flower app create messages without a SuperLink, Flower's central server.

Flower takes a new message's run and sender from `TaskIdentity`, which its own processes set.
The simulation starts none of those, so this module sets it.

For the versions that were tested, see `hooks.FLOWER`.
"""

from __future__ import annotations

from flwr.common.constant import SUPERLINK_NODE_ID
from flwr.supercore.task_identity import TaskIdentity


def install(run_id: int) -> None:
    TaskIdentity.task_id, TaskIdentity.run_id = 1, run_id
    TaskIdentity.node_id = SUPERLINK_NODE_ID
