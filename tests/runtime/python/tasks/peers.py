"""Peer protocols that use the whole interface, and some that misuse it."""

import os
import random
import time

import numpy as np
import torch

import caps_runtime as caps


class Tracking(caps.PeerProtocol):
    """The built-in gradient_tracking, written with operations in place."""

    state = {
        "tracker": caps.State(reset_on_view_change=True),
        "previous": caps.State(reset_on_view_change=True),
    }
    modes = ("sync",)
    message_vectors = 2
    compressible = tolerates_drops = False
    zero_sum = "tracker"

    def local_step(self, node):
        node.state["tracker"].add_(node.gradient).sub_(node.state["previous"])
        node.state["previous"].numpy()[:] = node.gradient.numpy()
        node.optimizer_step(node.state["tracker"])

    def message(self, node, neighbor):
        return {"weights": node.weights, "tracker": node.state["tracker"]}

    def update(self, node):
        for neighbor in node.neighbors:
            node.record_flow(neighbor, "tracker", node.state["tracker"], neighbor.weight)
        node.weights *= node.self_weight
        for neighbor, weights in zip(node.neighbors, node.received("weights")):
            node.weights += neighbor.weight * weights
        node.average_state("tracker")


class Noisy(caps.PeerProtocol):
    """Has random numbers, scalars, per-neighbor state and fields of other shapes."""

    noise = caps.option(0.01, "standard deviation", min=0, max=1)
    keep = caps.option(3, "number of indices to send", min=1)
    state = {"count": caps.State(2), "copy": caps.State("weights", per_neighbor=True)}

    def __init__(self):
        if self.keep == 13:
            raise ValueError("keep must not be 13")
        self.generator = np.random.default_rng()

    def validate(self, setting):
        if setting.directed:
            raise ValueError("it needs two-way edges")

    def local_step(self, node):
        scale = self.noise * (random.random() + np.random.rand() + self.generator.random())
        node.gradient += scale * torch.randn_like(node.gradient)
        node.state["count"] += 1

    def message(self, node, neighbor):
        indices = torch.randperm(len(node.weights))[: self.keep]
        return {"weights": node.weights, "indices": indices, "count": node.state["count"]}

    def receive(self, node, neighbor, message):
        neighbor.state["copy"].lerp_(message["weights"], 0.9)
        neighbor.state["copy"][message["indices"]] = message["weights"][message["indices"]]
        neighbor.message = {**message, "weights": neighbor.state["copy"]}
        assert neighbor in node.all_neighbors

    def update(self, node):
        assert node.state["count"] == node.step + 3
        assert abs(node.average(node.state["count"], "count") - node.state["count"]) < 1e-9
        node.weights = node.average(node.weights, "weights")
        node.optimizer_step(node.gradient)
        *_, bias = node.unflatten(node.weights).values()
        bias.fill_(node.shared_seed("bias") % 7 + 1)


calls = 0
history = {"weights": [], "sum": torch.zeros(1000)}


class Faulty(caps.PeerProtocol):
    """Executes `code` in its second update, and `sending` for its messages."""

    code = caps.option("", "a statement")
    sending = caps.option("{'weights': node.weights}", "an expression")
    state = {"m": caps.State()}
    shared = 0

    def __init__(self):
        self.cache = {}

    def message(self, node, neighbor):
        return eval(self.sending)

    def update(self, node):
        node.optimizer_step(node.gradient)
        if node.step == 1:
            exec(self.code, {**globals(), "self": self, "node": node, "j": node.neighbors[0]})
        _ = calls, history, os, time  # only the globals that a method names are watched


class CountingRequests(Faulty):
    """Has three operations and four reads, which are round trips only in the first step."""

    def update(self, node):
        requests, send = [], node._link._request
        node._link._request = lambda operation: requests.append(operation) or send(operation)
        node.state["m"] += node.neighbors[0].message["weights"]
        node.average_weights()
        node.optimizer_step(node.gradient + 0 * node.state["m"])
        assert len(requests) == (3 if node.step else 7), requests


class Returning(Faulty):
    def update(self, node):
        return node.weights


class Misspelled(Faulty):
    same_messages_to_all = True


class WrongTrait(Faulty):
    modes = "sync"


class WrongState(Faulty):
    state = ("m",)


class Colliding(Faulty):
    compressor = caps.option("none")


class Incomplete(caps.PeerProtocol):
    pass
