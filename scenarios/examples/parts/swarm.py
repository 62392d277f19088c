"""A pipeline with two replicas of each stage, which routes around a lost one, as in SWARM
(Ryabinin et al. 2023).

Node 0 has the data and owns nothing. In each step, it sends micro-batches to the first stage. Each
stage passes a micro-batch on to a live replica of the next, and answers with the gradient of its
input. Then the replicas of each stage average their gradients and update.
"""

import torch
from pipeline import descend, run_backward_pass, trainable

import caps_runtime as caps
from stages import clusters, network

STAGES, REPLICAS = 3, 2


def stage_of(node):
    return (node - 1) // REPLICAS


def live_replicas(node, stage):
    first = 1 + stage * REPLICAS
    return [other for other in range(first, first + REPLICAS) if node.is_available(other)]


def task(dropout=0.1):
    return caps.Task(
        network(STAGES, dropout),
        train=lambda node: clusters(4096, seed=1) if node == 0 else None,
        test=clusters(1000, seed=2),
        parts=lambda node: f"{stage_of(node)}" if node > 0 else None,
    )


class Swarm(caps.Protocol):
    micro_batches = caps.option(4, "micro-batches per update", min=1)
    uses_mixing = False
    elastic_membership = True
    # The micro-batches that have returned in this step, and the sum of their gradients.
    state = {"count": caps.State(0), "sum": caps.State("empty")}

    def scenario_defaults(self, nodes):
        return {"topology.kind": "full"}

    def start(self, node):
        for number in range(self.micro_batches if node.id == 0 else 0):
            node.compute(self.read, {"number": number}, cost=0, then=self.send_forward)

    def read(self, local, values):
        return {"output": local.batch[0], "y": local.batch[1], **values}

    @caps.on_message
    def receive(self, node, event):
        node.compute(self.forward, event, batches=0, cost=1 / 3 / STAGES, then=self.send_forward)

    def forward(self, local, values):
        output = local.model[stage_of(local.id)](values["x"].clone())
        return {"output": output, "pass_id": local.pass_id, **values}

    def send_forward(self, node, kept):
        if stage_of(node.id) == STAGES - 1:
            return self.run_backward(node, kept)
        live = live_replicas(node, stage_of(node.id) + 1)
        values = {"x": kept["output"], "y": kept["y"], "number": kept["number"]}
        to = live[kept["number"] % len(live)]
        node.request(to, self.receive, values, required=False, then=self.returned, kept=kept)

    def returned(self, node, event):
        if event.missing:  # try another replica
            self.send_forward(node, event.kept)
        elif node.id > 0:
            self.run_backward(node, {**event.kept, **event})
        else:
            node.state["count"] += 1
            if node.state["count"] == self.micro_batches:
                node.gather(node.out_neighbors, self.share, then=self.end_step)

    def run_backward(self, node, values):
        work = {"repeat": values["pass_id"], "cost": 2 / 3 / STAGES}
        node.compute(self.backward, values, **work, then=self.send_backward)

    def backward(self, local, values):
        stage = local.model[stage_of(local.id)]
        gradients, results = run_backward_pass(local, stage, values)
        # The vector begins with a flag for each parameter that says whether it has a gradient.
        used = torch.tensor([float(p in gradients) for p in trainable(stage)], device=local.device)
        pieces = [
            gradients.get(p, torch.zeros_like(p)).to_dense().flatten() for p in trainable(stage)
        ]
        return results | {"own": torch.cat([used, *pieces])}

    def send_backward(self, node, event):
        node.state["sum"] = event["own"] + (node.state["sum"] if node.state["count"] else 0)
        node.state["count"] += 1
        node.reply({"gradient": event["gradient"]} if "gradient" in event else {})

    @caps.on_message
    def share(self, node):
        own = {"sum": node.state["sum"], "count": node.state["count"]}
        node.exchange(live_replicas(node, stage_of(node.id)), own, then=self.average, kept=own)

    def average(self, node, event):
        shares = [share for share in (event.kept, *event.received) if share["count"]]
        if not shares:  # the replica that had all micro-batches is lost
            return self.end_step(node)
        mean = sum(share["sum"] for share in shares) / sum(share["count"] for share in shares)
        node.compute(self.update, {"mean": mean}, batches=0, cost=0, then=self.end_step)

    def update(self, local, values):
        parameters = trainable(local.model[stage_of(local.id)])
        used, *pieces = values["mean"].split([len(parameters), *(p.numel() for p in parameters)])
        mean = {p: piece.view(p.shape) for p, flag, piece in zip(parameters, used, pieces) if flag}
        descend(local, mean, 1)

    def end_step(self, node):
        if node.id > 0:
            node.reply()
        node.state["count"] = 0
        node.finish_step()
        self.start(node)
