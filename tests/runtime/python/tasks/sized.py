"""Protocols and compressors for test_field_sizes.py. Each sends ten floats."""

import torch

import caps_runtime as caps


class Sized:
    field = caps.option("x", "the key in field_sizes")
    size = caps.option("'fixed'", "its value")

    @property
    def field_sizes(self):
        return {self.field: eval(self.size)}


class Posts(caps.Protocol):
    messages = {"counts": {"x": caps.Field(shape=(10,))}}

    def start(self, node):
        node.train(1, then=self.share)

    def share(self, node):
        node.exchange(node.out_neighbors, {"x": torch.ones(10)}, kind="counts", then=self.start)


class Neighbors(Sized, caps.Protocol):
    aggregates = True

    def start(self, node):
        node.train(1, then=self.share)

    def share(self, node):
        getattr(node, self.group).average(torch.ones(10), then=self.start)


class Ring(Neighbors):
    group = "ring"


class Gather(Ring):
    def share(self, node):
        node.ring.all_gather({"x": torch.ones(10)}, then=self.start)

    def cost(self, setting):
        return {"messages": 1, "vectors": 0, "bytes": 4 * setting.shapes[-1][0]}


class Peer(Sized, caps.PeerProtocol):
    def message(self, node, neighbor):
        return {"x": torch.ones(10)}

    def update(self, node):
        node.optimizer_step(node.gradient)


class Weights(Peer):
    """Sends the model instead, whose growth the runtime can infer."""

    def message(self, node, neighbor):
        return {"x": node.weights}


class Head(Sized, caps.Compressor):
    def compress(self, value):
        return {"x": value[:10]}

    def decompress(self, parts, numel):
        return torch.cat([parts["x"], torch.zeros(numel - 10)])


class Whole(Sized, caps.Compressor):
    """Sends the whole vector instead, whose growth the runtime can infer."""

    def compress(self, value):
        return {"x": value}

    def decompress(self, parts, numel):
        return parts["x"]
