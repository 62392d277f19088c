"""FedMD (Li and Wang 2019): clients keep their models, and share only logits on public data.

The handlers are named after the paper's phases. In each round, a client fits its logits to the
consensus (digest), trains on its private data (revisit), and uploads its new logits (communicate).
The server averages these into the next consensus.

All parameters must be personal, and the module has the public inputs in its attribute `public`.
"""

from torch.nn.functional import l1_loss

import caps_runtime as caps


class FedMD(caps.Protocol):
    group = "clients"
    needs_shared_parameters = False
    digest_steps = caps.option(2, "steps toward the consensus in each round", min=1, max=1000)
    public_cost = caps.option(1.0, "the size of the public data, in mini-batches", min=0, max=1e6)
    server_state = {"consensus": caps.State("empty")}
    field_sizes = {"consensus": "fixed", "logits": "fixed"}

    def start_server(self, node):
        node.clients.gather(node.clients.sample(), self.fit, node.state, then=self.aggregate)

    def aggregate(self, node, event):
        if event.received:
            node.state["consensus"] = node.clients.mean(event.received, "logits")
            node.finish_step()
        self.start_server(node)

    @caps.on_message
    def fit(self, node, event):
        assert len(node.weights) == 0, 'FedMD needs model.tensors = { "*" = "personal" }'
        if len(event["consensus"]) == 0:  # the first round has no consensus yet
            return self.revisit(node)
        cost = self.digest_steps * self.public_cost
        node.compute(self.digest, event, batches=0, cost=cost, then=self.revisit)

    def digest(self, local, values):
        for _ in range(self.digest_steps):
            l1_loss(local.model(local.model.public), values["consensus"]).backward()
            local.optimizer.step()

    def revisit(self, node):
        node.train(then=self.communicate)

    def communicate(self, node):
        # A forward pass costs about a third of a gradient.
        node.compute(self.predict, batches=0, cost=self.public_cost / 3, then=self.upload)

    def predict(self, local):
        return {"logits": local.model.eval()(local.model.public)}

    def upload(self, node, event):
        node.upload(event)
