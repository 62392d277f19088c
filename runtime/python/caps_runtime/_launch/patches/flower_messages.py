"""Lets a launched Flower app create messages without a SuperLink, Flower's central server.

Newer versions of Flower take a new message's run and sender from `TaskIdentity`, which Flower's own
processes set. The simulation starts none of those, so this module sets it.

For the versions that were tested, see `hooks.FLOWER`.
"""

from __future__ import annotations

import contextlib

from flwr.common.constant import SUPERLINK_NODE_ID


def install(run_id: int) -> None:
    with contextlib.suppress(ImportError):  # older versions have no sender in a new message
        from flwr.supercore.task_identity import TaskIdentity

        TaskIdentity.task_id, TaskIdentity.run_id = 1, run_id
        TaskIdentity.node_id = SUPERLINK_NODE_ID
