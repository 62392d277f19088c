"""Federated protocols that use the whole interface."""

import torch

import caps_runtime as caps


class Scaffold(caps.FederatedProtocol):
    """The built-in scaffold."""

    server_state = client_state = {"control": caps.State(reset_on_view_change=True)}
    broadcast_vectors = upload_vectors = 2
    compressible = False

    def broadcast(self, server):
        return {**super().broadcast(server), "control": server.state["control"]}

    def local_step(self, client):
        super().local_step(client)
        correction = client.received["control"] - client.state["control"]
        client.weights.sub_(correction, alpha=client.learning_rate)

    def upload(self, client):
        delta = super().upload(client)["delta"]
        change = delta / (client.steps * client.learning_rate) - client.received["control"]
        client.state["control"] += change
        return {"delta": delta, "change": change}

    def aggregate(self, server):
        super().aggregate(server)
        change = server.mean(upload.message["change"] for upload in server.uploads)
        server.state["control"] += sum(upload.weight for upload in server.uploads) * change


class Private(caps.FederatedProtocol):
    """Adds noise to the uploads, and checks what the server is told about them."""

    asynchronous = caps.option(False, "whether rounds overlap")

    def upload(self, client):
        delta = super().upload(client)["delta"] + 0.01 * torch.randn_like(client.weights)
        return {"delta": delta, "id": client.id, "steps": client.steps, "round": client.round}

    def aggregate(self, server):
        for upload in server.uploads:
            assert (upload.id, upload.steps) == (upload.message["id"], upload.message["steps"])
            assert upload.staleness == server.round - upload.message["round"]
        assert server.clients == 4
        super().aggregate(server)


class Overwriting(caps.FederatedProtocol):
    def upload(self, client):
        return {"delta": client.received["weights"].sub_(client.weights)}
