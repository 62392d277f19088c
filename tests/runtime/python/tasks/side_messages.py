"""Protocols for test_compressors.py that send one vector through their group, and one beside it."""

import caps_runtime as caps


class Workers(caps.Protocol):
    """Each worker sends its gradient to the server twice: in a message and as a push."""

    group = "servers"
    asynchronous = True

    def start(self, node):
        node.servers.pull(then=self.compute)

    def compute(self, node):
        node.gradient(then=self.push)

    def push(self, node):
        node.send(node.nodes - 1, self.side, {"gradient": node.last_gradient})
        node.servers.push(node.last_gradient, then=self.compute)

    @caps.on_message
    def side(self, node):
        pass

    def receive_push(self, node, event):
        node.optimizer_step(event["gradient"])
        node.finish_step()
        node.workers.reply(event.sender)


class Clients(caps.Protocol):
    """Clients send their gradient as a reply in even rounds, and as an upload in odd ones."""

    group = "clients"
    messages = {"side": None}

    def start_server(self, node):
        values = {"replies": node.step % 2 == 0}
        node.clients.gather(node.clients.sample(), self.fit, values, then=self.apply)

    @caps.on_message
    def fit(self, node, event):
        node.gradient(then=self.answer if event["replies"] else self.upload)

    def answer(self, node):
        node.reply({"gradient": node.last_gradient}, kind="side")

    def upload(self, node):
        node.upload({"gradient": node.last_gradient})

    def apply(self, node, event):
        node.weights -= 0.1 * node.clients.mean(event.received, "gradient")
        if node.finish_step():
            self.start_server(node)


class ListingWorkers(Workers):
    compressed_messages = ["side"]


class ListingClients(Clients):
    compressed_messages = ["side"]


class CompressibleWorkers(ListingWorkers):
    compressible = True


class CompressibleClients(ListingClients):
    compressible = True
