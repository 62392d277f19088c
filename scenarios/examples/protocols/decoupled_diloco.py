"""Decoupled DiLoCo (Douillard et al. 2026): learners never wait, and a syncer merges fragments.

runtime/docs/how_to/fragments.md explains it, and lists the differences from the paper.
"""

from typing import Any

import torch
from torch.nn.functional import normalize

import caps_runtime as caps
from caps_runtime import Event, RoleNode


class DecoupledDiLoCo(caps.Protocol):
    group = "servers"
    workers_update = elastic_membership = True
    needs_whole_tensors = False
    non_iid_bias = "radial-directional averaging is no mean; set protocol.radial = false"
    compressed_messages = ("reply",)
    field_sizes = {"delta": "proportional", "merged": "proportional"}
    fragment_count = caps.option(8, "fragments, which are merged in turn", min=1, max=10**4)
    quorum = caps.option(1, "learners that a merge waits for", min=1, max=10**6)
    grace = caps.option(0.01, "seconds that it then waits for the others", min=0, max=10**6)
    radial = caps.option(True, "average the norms and directions separately")
    server_state = {"outer": caps.Optimizer(0.7, 0.9, nesterov=True), "steps": caps.State(0)}

    @property
    def state(self) -> dict[str, caps.State]:  # type: ignore[override]
        return {
            "anchor": caps.State("weights"),  # the syncer's parameters, as last received
            "work": caps.State(0, shape=(self.fragment_count, 2)),  # steps and samples since then
            "request": caps.State("empty"),  # the unanswered request, and its fragment
        }

    def start(self, node: RoleNode) -> None:
        node.servers.pull(then=self.begin)

    def begin(self, node: RoleNode) -> None:
        node.state["anchor"] = node.weights
        node.train(1, then=self.end_step)

    def end_step(self, node: RoleNode, event: Event) -> None:
        node.state["work"] += torch.tensor([1, event.samples])
        if len(node.state["request"]):
            *request, index = node.state["request"].tolist()
            part, (steps, samples) = node.fragments[index], node.state["work"][index].tolist()
            delta = node.state["anchor"][part] - node.weights[part]
            values = {"fragment": index, "delta": delta, "steps": steps, "samples": samples}
            node.reply(values, to=request)
            node.state["request"] = torch.empty(0)
        node.train(1, then=self.end_step)

    @caps.on_message
    def synchronize(self, node: RoleNode, event: Event) -> None:  # runs while the learner computes
        if "merged" in event:
            index = (event["fragment"] - 1) % self.fragment_count
            part = node.fragments[index]
            node.weights[part] = node.state["anchor"][part] = event["merged"]
            node.state["work"][index] = 0
        assert event.request  # the syncer sends only requests
        node.state["request"] = torch.tensor([*event.request, event["fragment"]])

    def start_server(self, node: RoleNode, **values: Any) -> None:
        values["fragment"] = node.step % self.fragment_count
        limits: dict[str, Any] = {"quorum": self.quorum, "grace": self.grace}
        node.gather(range(node.nodes - 1), self.synchronize, values, then=self.merge, **limits)

    def merge(self, node: RoleNode, event: Event) -> None:
        if not (replies := event.received):  # all learners are down
            node.after(1, then=self.start_server)
            return
        # Radial-directional averaging, weighted by the samples times the samples per step.
        deltas = torch.stack([reply["delta"] for reply in replies])
        shares = deltas.new_tensor([reply["samples"] ** 2 / reply["steps"] for reply in replies])
        shares /= shares.sum()
        mean = shares @ deltas
        if self.radial:
            mean = (shares @ deltas.norm(dim=1)) * normalize(shares @ normalize(deltas), dim=0)
        index = node.step % self.fragment_count
        part = node.fragments[index]
        node.weights[part] = node.state["outer"].step(node.weights[part], mean, fragment=index)
        node.state["steps"] += sum(reply["steps"] for reply in replies)
        node.log_metric("merged_steps", node.state["steps"] / self.fragment_count)
        if node.finish_step():
            self.start_server(node, merged=node.weights[part])

    def cost(self, setting: caps.NodeSetting) -> dict[str, float]:
        messages = len(setting.out_neighbors)
        return {"messages": messages, "vectors": messages / self.fragment_count}

    def scenario_defaults(self, nodes: int) -> dict[str, int]:
        return {"protocol.min_workers": 1}
