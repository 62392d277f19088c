"""Decentralized SGD (Lian et al. 2017): a local update, then an average with the neighbors."""

import caps_runtime as caps


class DSGD(caps.PeerProtocol):
    mix = caps.option(
        "last",
        "neighbor parameters to average: the last received, or fresh ones from the same step",
        choices=["last", "fresh"],
    )

    modes = ("sync", "async", "overlap")
    same_message_to_all = True
    only_averages = True

    @property
    def order(self):
        return "exchange_within_update" if self.mix == "fresh" else "update_then_exchange"

    def local_step(self, node):
        node.optimizer_step(node.gradient)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        node.average_weights()
