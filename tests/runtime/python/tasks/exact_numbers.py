"""Protocols for test_exact_numbers.py, which assert that numbers keep their types and values."""

import numpy as np
import torch

import caps_runtime as caps

SEED = 2**62 + 12345
#: By field name, a value to send and the value that must arrive.
NUMBERS = {
    "seed": (SEED, SEED),
    "least": (-(2**63), -(2**63)),
    "most": (2**63 - 1, 2**63 - 1),
    "like_nan": (0x7FF0000000000001, 0x7FF0000000000001),
    "small": (3, 3),
    "real": (3.0, 3.0),
    "yes": (True, True),
    "no": (False, False),
    "numpy_int": (np.uint64(SEED), SEED),
    "numpy_bool": (np.bool_(True), True),
    "numpy_real": (np.float32(0.5), 0.5),
    "array": (np.array(SEED), SEED),
    "tensor": (torch.tensor(SEED), SEED),
    "short_tensor": (torch.tensor(-7, dtype=torch.int16), -7),
    "bool_tensor": (torch.tensor(True), True),
}
SENT = {name: sent for name, (sent, _) in NUMBERS.items()}


def check(values):
    for name, (_, expected) in NUMBERS.items():
        assert repr(values[name]) == repr(expected), f"{name} is {values[name]!r}"


class Everywhere(caps.Protocol):
    """In each step, passes the numbers through every operation that carries values."""

    elastic_membership = True
    seed = caps.option(SEED, "a large integer")
    state = {
        "count": caps.State(SEED),
        "flag": caps.State(True),
        "list": caps.State(SEED, shape=(2,), dtype=torch.int64),
        **{name: caps.State(0.0, copied_on_join=True) for name in NUMBERS},
    }

    def start(self, node):
        assert repr(self.seed) == repr(SEED + 2)
        assert node.state["flag"] is True
        assert node.state["list"].tolist() == [SEED, SEED]
        if node.step > 0:
            check(node.state)
        if not node.is_late_joiner:
            assert repr(node.state["count"]) == repr(SEED + node.step)
        for name, value in SENT.items():
            node.state[name] = value
        node.send(1 - node.id, self.take, SENT)
        node.request(1 - node.id, self.echo, SENT, then=self.answered, kept=SENT, required=False)

    @caps.on_message
    def take(self, node, event):
        check(event)

    @caps.on_message
    def echo(self, node, event):
        node.reply(event)

    def answered(self, node, event):
        if not event.missing:
            check(event)
        check(event.kept)
        node.compute(self.mirror, SENT, then=self.computed, cost=1)

    def mirror(self, local, values):
        check(values)
        return {**SENT, "loss": 1}

    def computed(self, node, event):
        check(event)
        node.state["count"] += 1
        if node.finish_step():
            self.start(node)


class Peers(caps.PeerProtocol):
    def message(self, node, neighbor):
        return {**SENT, "id": node.id}

    def update(self, node):
        check(node.neighbors[0].message)
        assert node.average(node.id, "id") == 0.5


class Federated(caps.FederatedProtocol):
    def broadcast(self, server):
        return {**SENT, "weights": server.weights}

    def upload(self, client):
        check(client.received)
        return {**SENT, "id": client.id}

    def aggregate(self, server):
        check(server.uploads[0].message)
        assert server.mean("id") == server.mean(upload.message["id"] for upload in server.uploads)
        assert server.mean("id") == 0.5


class Packed(caps.Compressor):
    def compress(self, value):
        return {**SENT, "value": value}

    def decompress(self, parts, numel):
        check(parts)
        return parts["value"]
