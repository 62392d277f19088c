"""Actors play episodes with a stale policy, and a learner trains on them, as in IMPALA (Espeholt et
al. 2018). Truncated importance weights correct for the staleness.

The actors are clients, and the learner is their server. An episode's length decides its time.
"""

import torch
from torch import nn

import caps_runtime as caps

#: An actor plays this many episodes at once, of at most this many actions.
EPISODES, HORIZON = 8, 20


@torch.no_grad()
def play(policy):
    """A cart in a gusty wind must stay within [-1, 1]. Each action that it survives earns 1."""
    state, alive, rows = torch.zeros(EPISODES, 2), torch.ones(EPISODES), []
    while alive.any() and len(rows) < HORIZON:
        actions = torch.distributions.Categorical(logits=policy(state))
        action = actions.sample()
        rows.append((state, action, actions.log_prob(action), alive))
        speed = state[:, 1] + 0.15 * (2 * action - 1) + 0.05 * torch.randn(EPISODES)
        state = torch.stack([state[:, 0] + speed, speed], 1)
        alive = alive * (state[:, 0].abs() < 1)
    return dict(zip(("state", "action", "behavior", "alive"), map(torch.stack, zip(*rows))))


def policy_loss(policy, episodes):
    actions = torch.distributions.Categorical(logits=policy(episodes["state"]))
    score, reward = actions.log_prob(episodes["action"]), episodes["alive"].sum(0)
    ratio = (score - episodes["behavior"]).exp().clamp(max=1).detach()
    return -(ratio * score * episodes["alive"] * (reward - reward.mean())).mean()


def task():
    """There is no training set. Each other sample stands for one call of `play`."""

    def score(policy, batch):
        reward = torch.stack([play(policy)["alive"].sum(0).mean() for _ in batch]).mean()
        return HORIZON - reward, {"reward": reward}

    policy = nn.Sequential(nn.Linear(2, 16), nn.Tanh(), nn.Linear(16, 2))
    return caps.Task(policy, validation=range(16), test=range(16), loss=score)


class ActorLearner(caps.Protocol):
    group = "clients"
    asynchronous = True

    def scenario_defaults(self, nodes):
        return {"protocol.buffer_size": 1}

    def start_server(self, node):
        for actor in node.clients.available:
            node.clients.gather([actor], self.act, then=self.receive)

    @caps.on_message
    def act(self, node):
        node.compute(self.generate, batches=0, cost=None, then=self.upload)

    def generate(self, local):
        episodes = play(local.model)
        return {**episodes, "cost": 0.1 * len(episodes["action"])}

    def upload(self, node, event):
        node.upload(event)

    def receive(self, node, event):
        for upload in event.received:
            kept = {"actor": upload.sender, "version": upload.version}
            node.compute(self.learn, upload, batches=0, cost=0.7, then=self.publish, kept=kept)

    def learn(self, local, values):
        loss = policy_loss(local.model, values)
        loss.backward()
        local.optimizer.step()
        return {"loss": loss}

    def publish(self, node, event):
        node.log_metric("policy_lag", node.step - event.kept["version"])
        node.finish_step()
        node.clients.gather([event.kept["actor"]], self.act, then=self.receive)
