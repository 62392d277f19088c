"""DiLoCo (Douillard et al. 2023): local steps, then an outer step with the mean pseudo-gradient."""

import caps_runtime as caps


class DiLoCo(caps.Protocol):
    group = "ring"
    compressible = aggregates = True
    elastic_membership = data_independent = True
    steps_per_round = caps.option(10, "local steps between two outer steps", min=1, max=10**6)
    state = {
        "anchor": caps.State("weights"),  # the global model, from which each round starts
        "outer": caps.Optimizer(lr=0.7, momentum=0.9, nesterov=True),
    }
    reported_weights = "anchor"

    def start(self, node):
        node.train(then=self.synchronize)

    def synchronize(self, node):
        node.ring.average(node.state["anchor"] - node.weights, then=self.outer_step)

    def outer_step(self, node, event):
        node.weights = node.state["outer"].step(node.state["anchor"], event["mean"])
        node.state["anchor"] = node.weights
        self.start(node)
