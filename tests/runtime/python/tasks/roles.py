"""Subclasses of `Protocol` for test_protocol_model.py."""

import os
import signal
from pathlib import Path

import torch

import caps_runtime as caps


class Gossip(caps.Protocol):
    """The built-in local_sgd among neighbors."""

    compressible = aggregates = True
    steps_per_round = caps.option(2, "local steps", min=1, max=100)

    def start(self, node):
        node.train(then=self.synchronize)

    def synchronize(self, node):
        node.neighbors.average(node.weights, then=self.adopt)

    def adopt(self, node, event):
        node.weights = event["mean"]
        self.start(node)


class AsyncSgd(caps.Protocol):
    group = "servers"
    asynchronous = compressible = True

    def start(self, node):
        node.servers.pull(then=self.compute)

    def compute(self, node):
        node.gradient(then=self.push)

    def push(self, node):
        node.servers.push(node.last_gradient, then=self.compute)

    def receive_push(self, node, event):
        node.optimizer_step(node.workers.weighted(event.sender, event["gradient"]))
        if node.finish_step():
            node.workers.reply(event.sender)


class SyncSgd(AsyncSgd):
    asynchronous = False
    server_state = {"pushed": caps.State(per_neighbor=True)}

    def receive_push(self, node, event):
        node.state_of(event.sender)["pushed"] = event["gradient"]
        active = [worker for worker in node.workers.members if worker.is_active]
        if all(worker.is_waiting for worker in active):
            gradients = {worker.id: node.state_of(worker.id)["pushed"] for worker in active}
            node.optimizer_step(node.workers.aggregate(gradients))
            if node.finish_step():
                for worker in active:
                    node.workers.reply(worker.id)


class FedAvg(caps.Protocol):
    group = "clients"
    compressible = True
    hierarchical = caps.option(False, "whether there are sites")
    messages = {"fit": {"weights": caps.Field()}}

    def start_server(self, node):
        clients = node.clients.members if self.hierarchical else node.clients.sample()
        handler = self.relay if self.hierarchical else self.fit
        node.clients.gather(clients, handler, then=self.aggregate)

    def aggregate(self, node, event):
        node.weights -= node.clients.mean(event.received, "delta")
        node.finish_step()
        self.start_server(node)

    @caps.on_message
    def relay(self, node):
        node.clients.gather(node.clients.sample(), self.fit, then=self.forward)

    def forward(self, node, event):
        node.upload({"delta": node.clients.mean(event.received, "delta")})

    @caps.on_message
    def fit(self, node):
        node.train(then=self.upload, kept={"start": node.weights})

    def upload(self, node, event):
        node.upload({"delta": event.kept["start"] - node.weights})


class Uncounted(FedAvg):
    def aggregate(self, node, event):
        node.weights -= node.clients.mean(event.received, "delta")
        self.start_server(node)


class OneRound(FedAvg):
    def aggregate(self, node):
        node.finish_step()


class Everything(caps.Protocol):
    """Has a computation, requests, posts and timers pending at once, and draws random numbers."""

    uses_mixing = False
    kill_at = caps.option(-1, "the step in which the executor is killed once", min=-1, max=100)
    state = {
        "losses": caps.State("empty"),
        "answers": caps.State(0, shape=(2, 4), dtype=torch.int32),
        "asked": caps.State(-1, shape=(2,), dtype=torch.int64),
        "heard": caps.State(0, per_neighbor=True),
    }
    messages = {
        "sparse": {
            "index": caps.Field((9,), torch.int16, bounded=True),
            "value": caps.Field((9,), torch.bfloat16, bounded=True),
        }
    }

    def start(self, node):
        node.gradient(then=self.share)

    def share(self, node, event):
        node.optimizer_step(node.last_gradient)
        node.state["losses"] = torch.cat([node.state["losses"], torch.tensor([event.loss])])
        node.log_metric("losses", len(node.state["losses"]))
        index = torch.randperm(len(node.weights))[: node.step % 10]
        values = {"index": index.short(), "value": node.weights[index].bfloat16()}
        node.exchange(node.out_neighbors, values, kind="sparse", then=self.mix)
        if node.step == self.kill_at and not Path("killed").exists():
            Path("killed").touch()
            os.kill(os.getpid(), signal.SIGKILL)
        if node.step % 4 == 0:
            right = (node.id + 1) % node.nodes
            node.request(right, self.ask, then=self.count, kept={"step": node.step})
        node.cancel(node.after(0, then=self.never))

    def mix(self, node, event):
        for message in event.received:
            index = message["index"].long()
            node.weights[index] = (node.weights[index] + message["value"]) / 2
            node.state_of(message.sender)["heard"] += 1
        self.start(node)

    @caps.on_message
    def ask(self, node, event):
        node.state["asked"] = torch.tensor(event.request)
        node.after(0.002, then=self.answer)

    def answer(self, node):
        node.reply({"id": node.id}, to=node.state["asked"].tolist())

    def count(self, node, event):
        node.state["answers"][int(event.kept["step"] > 0), int(event["id"])] += 1

    def never(self, node):
        raise AssertionError("the timer was canceled")


class Streaming(SyncSgd):
    """The built-in streaming_diloco, with a server per fragment and without faults."""

    workers_update = True
    steps_per_round = caps.option(4, "steps between two pushes of a fragment", min=2, max=100)
    server_state = {
        "pushed": caps.State(per_neighbor=True),
        "outer": caps.Optimizer(lr=0.7, momentum=0.9, nesterov=True),
    }
    #: By fragment, the step after which its reply is merged; 0 for none.
    state = {"merge_at": caps.State(0, shape=(2,), dtype=torch.int64)}

    def next_push(self, node, fragment, version):
        period = self.steps_per_round
        step = version + (((fragment + 1) * period // 2 - version) % period or period)
        return node.steps_total if step + period > node.steps_total else step

    def compute(self, node):
        node.train(1, then=self.synchronize)

    def synchronize(self, node):
        step, is_blocked = node.step + 1, False
        for fragment, held in enumerate(node.servers.slices):
            if not held.is_pending and 0 < node.state["merge_at"][fragment] <= step:
                node.weights[held.part] = (
                    node.weights[held.part] + node.servers.parameters(fragment)
                ) / 2
                node.state["merge_at"][fragment] = 0
            is_free = node.state["merge_at"][fragment] == 0 and not held.is_finished
            if is_free and step >= self.next_push(node, fragment, held.version):
                delta = node.servers.parameters(fragment) - node.weights[held.part]
                node.servers.push_to(fragment, delta, then=self.receive)
                node.state["merge_at"][fragment] = min(step + 1, node.steps_total)
            is_blocked |= bool(0 < node.state["merge_at"][fragment] <= step)
        if not is_blocked:
            self.compute(node)

    def receive(self, node):
        if not node.is_computing:
            self.synchronize(node)

    def receive_push(self, node, event):
        node.state_of(event.sender)["pushed"] = event["gradient"]
        workers = node.workers.members
        if all(worker.is_waiting for worker in workers):
            mean = node.workers.aggregate(
                {worker.id: node.state_of(worker.id)["pushed"] for worker in workers}
            )
            node.weights = node.state["outer"].step(node.weights, mean)
            version = self.next_push(node, node.id - len(workers), node.step)
            node.workers.finish_update(version - node.step)
            for worker in workers:
                node.workers.reply(worker.id)


class Lagging(SyncSgd):
    """Answers every push, but counts no step."""

    def receive_push(self, node, event):
        node.workers.reply(event.sender)


class Scatter(Gossip):
    """Sends each neighbor its own term of the average; the mixing weights must be symmetric."""

    def synchronize(self, node):
        terms = {
            neighbor: {"term": weight * node.weights}
            for neighbor, weight in node.in_neighbors.items()
        }
        node.neighbors.exchange_each(terms, then=self.adopt)

    def adopt(self, node, event):
        own = 1 - sum(node.in_neighbors.values())
        node.weights = own * node.weights + sum(message["term"] for message in event.received)
        self.start(node)


class Faulty(caps.Protocol):
    """Node 0 runs `code` after its first gradient; the others only answer."""

    code = caps.option("", "a statement")
    messages = {"take": {"x": caps.Field((3,), torch.float32)}}

    def start(self, node):
        if node.id == 0:
            node.gradient(then=self.act)

    def act(self, node, event):
        exec(self.code)

    def loop(self, node):
        node.after(1, then=self.loop)

    @caps.on_message
    def take(self, node, event):
        pass


class Forgetful(Gossip):
    def adopt(self, node, event):
        node.weights = event["mean"]


class NoStart(caps.Protocol):
    group = "clients"


class WrongGroup(Gossip):
    server_state = {"m": caps.State()}


class WrongShape(Gossip):
    state = {"m": caps.State("zeros", shape=(3,))}


class WorkerReport(caps.Protocol):
    group = "servers"
    state = {"own": caps.State("weights")}
    reported_weights = "own"

    def start(self, node):
        pass

    def receive_push(self, node, push):
        pass


class WrongReport(Gossip):
    reported_weights = "personal"


class TwoExchanges(caps.Protocol):
    """Exchanges the step after three steps and after two more."""

    steps_per_round = 5

    def start(self, node):
        node.train(3, then=self.send)

    def send(self, node):
        then = {2: self.first, 4: self.second}[node.step % 5]
        node.neighbors.exchange({"step": node.step}, then=then)

    def check(self, node, event):
        assert all(message["step"] == node.step for message in event.received)
        node.log_metric("received", len(event.received))

    def first(self, node, event):
        self.check(node, event)
        node.train(2, then=self.send)

    def second(self, node, event):
        self.check(node, event)
        self.start(node)


class SeveralQuantities(caps.Protocol):
    """Averages a gradient, zeros and a number in turns."""

    group = "ring"
    aggregates = True
    compressible = True

    def start(self, node):
        self.compute(node)

    def compute(self, node):
        node.gradient(then=self.share)

    def share(self, node):
        vectors = node.last_gradient, torch.zeros_like(node.weights), torch.tensor([0.1])
        handlers = self.compute, self.zeros, self.number
        getattr(node, self.group).average(vectors[node.step % 3], then=handlers[node.step % 3])

    def zeros(self, node, event):
        assert not event["mean"].any()
        self.compute(node)

    def number(self, node, event):
        assert torch.allclose(event["mean"], torch.tensor([0.1]))
        self.compute(node)


class SeveralGossiped(SeveralQuantities):
    group = "neighbors"


class TwoAverages(caps.Protocol):
    """Averages ones in each round and hundreds in every third, also during the next steps."""

    group = "ring"
    steps_per_round = 2
    overlaps = caps.option(False, "whether the next round starts at once")
    state = {"rounds": caps.State(0), "pending": caps.State(0), "seen": caps.State("empty")}

    def start(self, node):
        node.state["pending"] = 1
        node.train(then=self.join)

    def join(self, node):
        node.state["pending"] -= 1
        if node.state["pending"]:
            return
        node.state["rounds"] += 1
        assert node.step + 1 == 2 * node.state["rounds"]
        node.state["seen"] = torch.zeros(node.step)  # a copy has another shape
        node.ring.average(torch.ones_like(node.weights), then=self.ones)
        if self.overlaps:
            node.state["pending"] = 2
            node.train(then=self.join)

    def ones(self, node, event):
        assert (event["mean"] == 1).all()
        if node.state["rounds"] % 3:
            self.proceed(node)
        else:
            node.ring.average(torch.full_like(node.weights, 100), then=self.hundreds)

    def hundreds(self, node, event):
        assert (event["mean"] == 100).all()
        self.proceed(node)

    def proceed(self, node):
        (self.join if self.overlaps else self.start)(node)


class Alternating(caps.Protocol):
    """Neighbors average their ids in even steps, and these plus 100 in odd ones."""

    offset = caps.option(0, "steps by which node 0 is ahead in this order", min=0, max=1)

    def start(self, node):
        node.train(then=self.share)

    def share(self, node):
        is_odd = (node.step + self.offset * (node.id == 0)) % 2
        own = torch.full_like(node.weights, node.id + 100 * is_odd)
        node.neighbors.average(own, then=self.odd if is_odd else self.even)

    def even(self, node, event):
        assert event["mean"][0] < node.nodes
        node.log_metric("mean", float(event["mean"][0]))
        self.start(node)

    def odd(self, node, event):
        assert event["mean"][0] > 99
        self.start(node)
