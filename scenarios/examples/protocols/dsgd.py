"""Decentralized SGD (Lian et al. 2017): an average with the neighbors, and a local step."""

import caps_runtime as caps


class DSGD(caps.PeerProtocol):
    mix = caps.option(
        "before_step",
        "average before the local step, or average its fresh results",
        choices=["before_step", "fresh"],
    )

    modes = ("sync", "async", "overlap")
    same_message_to_all = True
    only_averages = True
    fresh_messages_only = True

    @property
    def order(self):
        return "exchange_within_update" if self.mix == "fresh" else "update_then_exchange"

    def local_step(self, node):
        if self.mix == "fresh":
            node.optimizer_step(node.gradient)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        node.average_weights()
        if self.mix == "before_step":
            node.optimizer_step(node.gradient)
