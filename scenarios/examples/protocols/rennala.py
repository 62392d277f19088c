"""Rennala SGD (Tyurin and Richtarik 2023): minibatch SGD whose batch the fastest workers fill.

No worker waits. The server discards each gradient that was computed before its last update.
"""

import caps_runtime as caps


class Rennala(caps.Protocol):
    group = "servers"
    asynchronous = compressible = True
    batch = caps.option(4, "gradients per update", min=1, max=10**6)
    server_state = {"sum": caps.State("zeros"), "count": caps.State(0)}

    def start(self, node):
        node.servers.pull(then=self.compute)

    def compute(self, node):
        node.gradient(then=self.push)

    def push(self, node):
        node.servers.push(node.last_gradient, then=self.compute)

    def receive_push(self, node, event):
        if event.version == node.step:  # computed at the current parameters, so not stale
            node.state["sum"] += node.workers.weighted(event.sender, event["gradient"])
            node.state["count"] += 1
        if node.state["count"] >= self.batch:
            node.optimizer_step(node.state["sum"] / node.state["count"])
            node.state["sum"].zero_()
            node.state["count"] = 0
            node.workers.finish_update(self.batch)
        node.workers.reply(event.sender)
