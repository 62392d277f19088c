"""DES-LOC (Iacob et al. 2025): local Adam that averages the weights and both of Adam's moments.

Each of the three has its own period. The moments change slowly, so they are averaged less often.
Each average follows a step.
"""

import caps_runtime as caps

MOMENTS = "exp_avg", "exp_avg_sq"


class DesLoc(caps.Protocol):
    group = "ring"
    elastic_membership = data_independent = True
    steps_per_round = caps.option(10, "the period of the weights", min=1, max=10**6)
    first_period = caps.option(3, "the period of the first moment, in rounds", min=1, max=1000)
    second_period = caps.option(6, "the period of the second moment, in rounds", min=1, max=1000)

    def start(self, node):
        node.train(then=self.synchronize)

    def synchronize(self, node):
        node.ring.average(node.weights, then=self.adopt_weights)

    def adopt_weights(self, node, event):
        node.weights = event["mean"]
        self.average_moments(node, 0)

    def average_moments(self, node, first):
        """Averages the next moment that is due, from the index `first`, or else trains on."""
        # A ring runs one operation at a time, so `adopt_moment` calls this method again. The
        # round's last step has not been counted yet, hence `node.step + 1`.
        for index, period in enumerate([self.first_period, self.second_period]):
            if index >= first and (node.step + 1) % (period * self.steps_per_round) == 0:
                moment = node.optimizer_state(MOMENTS[index])
                return node.ring.average(moment, then=self.adopt_moment, kept={"index": index})
        self.start(node)

    def adopt_moment(self, node, event):
        node.set_optimizer_state(MOMENTS[event.kept["index"]], event["mean"])
        self.average_moments(node, event.kept["index"] + 1)

    def cost(self, setting):
        # A ring all-reduce takes 2 (n - 1) messages per node, each with 1 / n of the vector.
        hops = 2 * (setting.nodes - 1) * (1 + 1 / self.first_period + 1 / self.second_period)
        return {"messages": hops, "vectors": hops / setting.nodes}
