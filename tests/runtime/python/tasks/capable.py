"""Protocols that declare capabilities, for test_capabilities.py."""

import caps_runtime as caps
import roles


class Gossip(roles.Gossip):
    elastic_membership = data_independent = True
    modes = ("sync", "async")

    def answer_neighbor(self, node, event):
        assert event.sender in node.in_neighbors
        return {"weights": node.weights}


class Private(roles.FedAvg):
    """Replaces one statement of FedAvg with that of an option."""

    client_privacy = True
    calling = caps.option("gather(node.clients.sample())")
    fitting = caps.option("train()")
    answering = caps.option("node.upload({'delta': delta})")

    def start_server(self, node):
        def gather(clients, **options):
            node.clients.gather(clients, self.fit, then=self.aggregate, **options)

        eval(self.calling)
        assert node.clients.available == node.clients.sample() == [0, 1, 2, 3]

    def aggregate(self, node, event):
        assert [message.sender for message in event.received] == [node.id]
        assert not (event.missing or event.steps or event.samples)
        super().aggregate(node, event)

    def fit(self, node):
        def train(*steps):
            node.train(*steps, then=self.upload, kept={"start": node.weights})

        eval(self.fitting)

    def upload(self, node, event):
        delta = event.kept["start"] - node.weights
        eval(self.answering, {"self": self, "node": node, "delta": delta})


class Uncounted(roles.Uncounted):
    client_privacy = True


class Chained(roles.FedAvg):
    """Passes the mean through two optimizers."""

    server_state = {"first": caps.Optimizer(momentum=0.5), "outer": caps.Optimizer(lr=0.5)}

    def aggregate(self, node, event):
        mean = node.clients.mean(event.received, "delta")
        direction = -node.state["first"].step(0 * mean, mean)
        node.weights = node.state["outer"].step(node.weights, direction)
        node.finish_step()
        self.start_server(node)


class ActiveSites(caps.Protocol):
    """The server only waits for the steps of its sites."""

    group = "clients"
    hierarchical = True
    sites = 2
    server_state = {"outer": caps.Optimizer(lr=2.0)}
    site_state = {"site": caps.Optimizer(lr=3.0)}

    def start_server(self, node):
        node.weights = 0 * node.weights

    @caps.on_message
    def update(self, node, event):
        node.weights = node.state["outer"].step(node.weights, event["delta"])
        node.finish_step()

    def start_site(self, node):
        zeros = node.weights.new_zeros(node.weights.shape)
        node.send(4, self.update, {"delta": node.state["site"].step(zeros, zeros + 1)})
        node.after(0.01, then=self.start_site)
