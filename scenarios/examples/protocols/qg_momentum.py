"""Quasi-global momentum, QG-DSGDm (Lin et al. 2021, algorithm 1)."""

import caps_runtime as caps


class QgMomentumProtocol(caps.PeerProtocol):
    beta = caps.option(0.9, "weight of the momentum in the local step", min=0, max=1)
    mu = caps.option(0.9, "decay of the momentum", min=0, max=1)
    state = {"momentum": caps.State("zeros"), "previous": caps.State("weights")}

    def local_step(self, node):
        node.state["previous"] = node.weights
        node.optimizer_step(self.beta * node.state["momentum"] + node.gradient)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        node.weights = node.average(node.weights, "weights")
        # The momentum follows the whole step, including the averaging.
        if node.learning_rate > 0:
            direction = (node.state["previous"] - node.weights) / node.learning_rate
            node.state["momentum"] = self.mu * node.state["momentum"] + (1 - self.mu) * direction
