"""Pipeline parallelism: node i runs the submodule i of an ``nn.Sequential``.

`GPipe` (Huang et al. 2019) is synchronous. `PipeDream` (Narayanan et al. 2019) is asynchronous,
with the schedule 1F1B and weight stashing. They differ only in when a stage runs a forward pass,
and in how many micro-batches make an update.

A parameter may be tied across stages, as an embedding often is. Its gradient then travels back to
its first stage, which updates it and sends the new value forward.
"""

import copy
import itertools

import torch
from torch.nn.functional import cross_entropy

import caps_runtime as caps

#: What a stage keeps of each micro-batch until its backward pass, in one of `SLOTS` slots.
STASH, SLOTS = ("x", "y", "weights", "pass_id"), 32
#: Marks the name of a tied parameter whose new value a later stage needs.
SHARED = "shared:"


def message_of(event):
    if event.missing:
        raise RuntimeError(f"stage {event.missing[0]} is lost; swarm.py shows how to survive that")
    return event.received[0]


def pack(model, tensors):
    """Flattens one tensor each for some parameters, after a mask that says for which."""
    parameters = list(model.parameters())
    mask = torch.tensor([float(p in tensors) for p in parameters], device=parameters[0].device)
    return torch.cat([mask, *(tensors[p].detach().flatten() for p in parameters if p in tensors)])


def unpack(model, vector):
    """Returns the tensors of `pack` by parameter."""
    parameters = list(model.parameters())
    chosen = list(itertools.compress(parameters, vector[: len(parameters)].tolist()))
    pieces = vector[len(parameters) :].split([parameter.numel() for parameter in chosen])
    return {parameter: piece.view(parameter.shape) for parameter, piece in zip(chosen, pieces)}


def assign(weights):
    for parameter, value in weights.items():
        parameter.data.copy_(value)


def sum_of(model, gradients, *vectors):
    """Adds results of `pack`, or None, to `gradients`. The sums have at least 32 bits."""
    total = {
        p: g.to_dense().to(torch.promote_types(g.dtype, torch.float32))
        for p, g in gradients.items()
    }
    for vector in vectors:
        for parameter, gradient in {} if vector is None else unpack(model, vector).items():
            total[parameter] = total.get(parameter, 0) + gradient
    return total


def trainable(*stages):
    return {p: p for stage in stages for p in stage.parameters() if p.requires_grad}


def loss_of(local, output, y):
    """Applies the task's loss to the output of the last stage, which does not have the inputs."""
    if local.task.loss is None:
        return cross_entropy(output, y)
    model = copy.copy(local.model)
    model.forward = lambda _: output
    result = local.task.loss(model, (None, y))
    return result[0] if isinstance(result, tuple) else result


def run_backward_pass(local, stage, values):
    """Repeats a stage's forward pass. Returns its gradients, and the values for other nodes."""
    x, results = values["x"], {}
    x.requires_grad_(stage is not local.model[0] and x.is_floating_point())
    output = stage(x.clone())  # a layer may work in place
    if stage is local.model[-1]:
        results["loss"] = output = loss_of(local, output, values["y"])
    # Nothing needs a gradient if the stage is frozen, or a later one has detached its input.
    if output.requires_grad and ("loss" in results or "gradient" in values):
        output.backward(values.get("gradient"))
    gradients = {p: p.grad for p in local.model.parameters() if p.grad is not None}
    if gradients.keys() - set(stage.parameters()):
        raise ValueError("the loss uses parameters of another stage, which only that stage has")
    return gradients, results | ({} if x.grad is None else {"gradient": x.grad})


def descend(local, gradients, count):
    """Takes an optimizer step with the mean of `count` gradients, if there is anything to train."""
    local.optimizer.zero_grad()
    for parameter, total in gradients.items():
        parameter.grad = (total / count).to(parameter.dtype)
    if gradients:
        local.optimizer.step()


class GPipe(caps.Protocol):
    micro_batches = caps.option(4, "micro-batches per update", min=1, max=SLOTS)
    uses_mixing = False
    messages = {"activation": None, "gradient": None, "tied": None}
    state = {
        "forwards": caps.State(0),
        "backwards": caps.State(0),
        "sum": caps.State("empty"),  # of the gradients since the last update
        **{f"{name}{slot}": caps.State("empty") for name in STASH for slot in range(SLOTS)},
    }

    def scenario_defaults(self, nodes):
        return {"topology.kind": "chain"}

    def forward_limit(self, node):
        """Returns how many forward passes the stage completes before its next backward pass."""
        return (node.step + 1) * self.micro_batches

    def start(self, node):
        forwards, backwards = node.state["forwards"], node.state["backwards"]
        if forwards < self.forward_limit(node):
            senders = [node.id - 1] if node.id > 0 else []
            node.collect(senders, kind="activation", round=forwards, then=self.run_forward)
        else:
            senders = [node.id + 1] if node.id < node.nodes - 1 else []
            node.collect(senders, kind="gradient", round=backwards, then=self.run_backward)

    def run_forward(self, node, event):
        values, batches = (message_of(event), 0) if node.id > 0 else ({}, 1)
        cost = 1 / 3 / node.nodes
        node.compute(self.forward, values, batches=batches, cost=cost, then=self.send_forward)

    def forward(self, local, values):
        stage = local.model[local.id]
        x, y = local.batch if local.id == 0 else (values["x"], values["y"])
        stash = {"x": x, "y": y, "weights": pack(local.model, trainable(stage))}
        return {"output": stage(x.clone()), "pass_id": local.pass_id, **stash}

    def send_forward(self, node, event):
        number = node.state["forwards"]
        for name in STASH:
            node.state[f"{name}{number % SLOTS}"] = event[name]
        if node.id < node.nodes - 1:
            values = {"x": event["output"], "y": event["y"]}
            node.post([node.id + 1], values, kind="activation", round=number)
        node.state["forwards"] += 1
        self.start(node)

    def run_backward(self, node, event):
        number = node.state["backwards"]
        values = {name: node.state[f"{name}{number % SLOTS}"] for name in STASH}
        values["updates"] = (number + 1) % self.micro_batches == 0
        if number % self.micro_batches > 0:
            values["sum"] = node.state["sum"]
        if node.id < node.nodes - 1:
            values.update(message_of(event))
        work = {"repeat": values["pass_id"], "cost": 2 / 3 / node.nodes}
        node.compute(self.backward, values, **work, then=self.send_backward)

    def backward(self, local, values):
        model = local.model
        # Repeat the forward pass, with the weights that it had then.
        stashed = unpack(model, values["weights"])
        current = {parameter: parameter.data.clone() for parameter in stashed}
        assign(stashed)
        gradients, results = run_backward_pass(local, model[local.id], values)
        assign(current)
        # Gradients do not outlast a function, so the node keeps their sum.
        total = sum_of(model, gradients, values.get("sum"), values.get("tied"))
        if not values["updates"]:
            return results | {"sum": pack(model, total)}
        if theirs := self.tied_before(model, local.id).values():
            results["tied"] = pack(model, {p: total.pop(p) for p in theirs if p in total})
        descend(local, total, self.micro_batches)
        return results | {SHARED + name: True for name in self.tied_before(model, local.id + 1)}

    def tied_before(self, model, index):
        """Returns by name the parameters that the stages before `index` share with the others."""
        stages = list(model)
        earlier = {parameter for stage in stages[:index] for parameter in stage.parameters()}
        tied = earlier & trainable(*stages[index:]).keys()
        return {
            name: parameter for name, parameter in model.named_parameters() if parameter in tied
        }

    def send_backward(self, node, event):
        number = node.state["backwards"]
        if node.id > 0:
            values = {name: event[name] for name in ("gradient", "tied") if name in event}
            node.post([node.id - 1], values, kind="gradient", round=number)
        node.state["backwards"] = number + 1
        shared = {name: True for name in event if name.startswith(SHARED)}
        if "sum" in event:
            node.state["sum"] = event["sum"]
            self.start(node)
        elif "tied" in event:
            node.collect([node.id - 1], kind="tied", then=self.receive_tied, kept=shared)
        else:
            self.end_step(node, shared)

    def receive_tied(self, node, event):
        weights = node.unflatten(node.weights)
        for name, value in message_of(event).items():
            weights[name].copy_(value)
        self.end_step(node, event.kept)

    def end_step(self, node, shared):
        if names := [name.removeprefix(SHARED) for name in shared]:
            weights = node.unflatten(node.weights)  # without those that model.tensors freezes
            values = {name: weights[name] for name in names if name in weights}
            node.post([node.id + 1], values, kind="tied")
        node.finish_step()
        self.start(node)


class PipeDream(GPipe):
    micro_batches = 1
    asynchronous = True

    def tied_before(self, model, index):
        if super().tied_before(model, index):
            raise ValueError("a tied weight would make the stages wait for each other; use GPipe")
        return {}

    def forward_limit(self, node):
        """A stage has one micro-batch in flight for itself, and one for each later stage."""
        return min(node.step + node.nodes - node.id, node.steps_total)

    def validate(self, setting):
        if setting.nodes > SLOTS:
            raise ValueError(f"more than {SLOTS} stages need more SLOTS")
