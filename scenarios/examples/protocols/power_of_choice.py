"""Power-of-choice (Cho et al. 2020, pow-d): FedAvg that trains the clients with the highest loss.

The server draws d candidates, asks each for its loss, and selects those with the highest.
Each round costs one broadcast to the candidates and a pass over their data, besides FedAvg's.
"""

import torch

import caps_runtime as caps


class PowerOfChoice(caps.Protocol):
    group = "clients"
    compressible = True
    candidates = caps.option(10, "clients d that report their loss", min=1, max=10**9)

    def start_server(self, node):
        """Draws the candidates without replacement, in proportion to their data."""
        drawn = clients = node.clients.available
        if len(clients) > self.candidates:
            sizes = torch.tensor([node.clients.weight(client) for client in clients])
            drawn = [clients[index] for index in torch.multinomial(sizes, self.candidates)]
        node.clients.gather(drawn, self.measure, then=self.select)

    def select(self, node, event):
        ranked = sorted(event.received, key=lambda reply: -reply["loss"])
        chosen = [reply.sender for reply in ranked[: node.clients.per_round]]
        node.clients.gather(chosen, self.fit, then=self.aggregate)

    def aggregate(self, node, event):
        if event.received:  # unweighted, since the draw was weighted
            node.weights -= node.aggregate(upload["delta"] for upload in event.received)
            node.finish_step()
        self.start_server(node)

    @caps.on_message
    def measure(self, node):
        node.evaluate(then=self.report)

    def report(self, node, event):
        node.reply({"loss": event.loss})

    @caps.on_message
    def fit(self, node):
        node.train(then=self.upload, kept={"start": node.weights})

    def upload(self, node, event):
        node.upload({"delta": event.kept["start"] - node.weights})

    def cost(self, setting):
        """An upper bound: as if all candidates were chosen."""
        share = min(1, self.candidates / (setting.nodes - 1))
        called = share * (setting.nodes - 1) if setting.is_server else share
        return {"messages": 2 * called, "vectors": (2 if setting.is_server else 1) * called}
