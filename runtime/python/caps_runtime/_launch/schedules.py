"""The algorithms of a launched script's collectives, as the sends and receives of one rank.

The rank's simulated node executes such a schedule; see runtime/bridge/programs/rank_operation.hpp.

Ranks count within the group. A slot names a tensor, and "" a message without data. A receive
blocks the rest of the schedule, and a send does not. Costs are for n ranks and tensors of B bytes.
"""

from __future__ import annotations

from collections.abc import Iterator

#: "send" or "receive", the peer, and the slot. With the peer None, a receive accepts any rank, and
#: a send goes to the sender of the last received message.
Action = tuple[str, int | None, str]


def broadcast(rank: int, size: int, root: int) -> Iterator[Action]:
    """Spreads slot "0" from `root` along a binomial tree, in log n rounds of B bytes."""
    # The `reach` ranks from the root on have the data, and each round doubles their number.
    distance, reach = (rank - root) % size, 1
    while reach < size:
        if distance < reach and distance + reach < size:
            yield "send", (rank + reach) % size, "0"
        elif reach <= distance < 2 * reach:
            yield "receive", (rank - reach) % size, "0"
        reach *= 2


def all_gather(rank: int, size: int) -> Iterator[Action]:
    """Passes each rank's slot around a ring, in n - 1 rounds of B bytes."""
    for hop in range(size - 1):
        yield "send", (rank + 1) % size, str((rank - hop) % size)
        yield "receive", (rank - 1) % size, str((rank - hop - 1) % size)


def all_to_all(rank: int, size: int) -> Iterator[Action]:
    """Sends slot "to i" to rank i, and receives slot "i" from it: one round of (n - 1) B."""
    peers = [(rank + i) % size for i in range(1, size)]
    yield from (("send", peer, f"to {peer}") for peer in peers)
    yield from (("receive", peer, str(peer)) for peer in peers)


def gather(rank: int, size: int, root: int) -> Iterator[Action]:
    """Each rank sends its slot to the root."""
    if rank == root:
        yield from (("receive", peer, str(peer)) for peer in range(size) if peer != root)
    else:
        yield "send", root, str(rank)


def scatter(rank: int, size: int, root: int) -> Iterator[Action]:
    """The root sends each rank its slot."""
    for action, peer, slot in gather(rank, size, root):
        yield "send" if action == "receive" else "receive", peer, slot


def barrier(rank: int, size: int) -> Iterator[Action]:
    """Dissemination (Hensgen, Finkel and Manber 1988): log n rounds without data."""
    reach = 1
    while reach < size:
        yield "send", (rank + reach) % size, ""
        yield "receive", (rank - reach) % size, ""
        reach *= 2


def send(peer: int) -> list[Action]:
    """Sends slot "0". As in Gloo, it completes only once the peer has called its receive."""
    return [("send", peer, "0"), ("receive", peer, "")]


def receive(peer: int | None) -> list[Action]:
    """Receives slot "0" from `peer`, or from any rank if None, and acknowledges it."""
    return [("receive", peer, "0"), ("send", None, "")]
