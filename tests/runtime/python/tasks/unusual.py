"""Protocols that use state and messages as no built-in one does."""

import torch

import caps_runtime as caps


class Ticker(caps.Protocol):
    """Sites add 1 to their weights outside any round, and the server adopts them."""

    group = "clients"
    hierarchical = True

    def start_server(self, node):
        node.after(1.0, then=self.start_server)

    @caps.on_message
    def adopt(self, node, event):
        node.weights = event["model"]
        node.finish_step()

    def start_site(self, node):
        node.after(0.01, then=self.tick)

    def tick(self, node):
        node.weights += 1
        node.send(4, self.adopt, {"model": node.weights})
        self.start_site(node)


class Uncalled(Ticker):
    """Clients train outside any round, and apply each gradient in a later event."""

    hierarchical = False

    def start_server(self, node):
        for client in node.clients.members:
            node.send(client, self.compute)
        node.after(10.0, then=self.start_server)

    @caps.on_message
    def compute(self, node):
        node.gradient(then=self.pause)

    def pause(self, node):
        node.after(0.003 * (node.id + 1), then=self.apply)

    def apply(self, node):
        node.optimizer_step(node.last_gradient)
        node.send(4, self.adopt, {"model": node.weights})
        self.compute(node)


class Pieces(caps.Protocol):
    """Averages the weights, which it sends as many fields."""

    pieces = caps.option(1, "fields for the weights")
    padding = caps.option(1, "elements of a further field")
    padding_name = caps.option("size", "its name")

    def start(self, node):
        node.train(1, then=self.share)

    def share(self, node):
        fields = {
            f"p{index}": piece for index, piece in enumerate(node.weights.tensor_split(self.pieces))
        }
        fields[self.padding_name] = torch.zeros(self.padding)
        node.neighbors.all_gather(fields, then=self.adopt)

    def adopt(self, node, event):
        models = [
            torch.cat([message[f"p{index}"] for index in range(self.pieces)])
            for message in event.received
        ]
        node.weights = torch.stack(models).mean(0)
        self.start(node)
