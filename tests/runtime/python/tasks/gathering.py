"""Parameter servers that gather, and a task for Decoupled DiLoCo; see test_fragments.py."""

import torch

import caps_runtime as caps

SIZES = {"a": 2, "b": 2, "c": 3}
#: Learner i has i + 1 samples, and minimizes sum(A[i] (x - B[i])^2) / 2.
A, B = 0.5 + torch.rand(2, 4, 7, generator=torch.Generator().manual_seed(0), dtype=torch.float64)


def quadratic(**options):
    def loss(model, batch):
        x = torch.cat(list(model.values()))
        return (A[batch[0]] * (x - B[batch[0]]) ** 2).sum() / 2

    parameters = {name: torch.zeros(size, dtype=torch.float64) for name, size in SIZES.items()}
    model = torch.nn.ParameterDict(parameters)
    return caps.Task(model, train=lambda node: [node] * (node + 1), loss=loss, **options)


def adam(parameters):
    return torch.optim.Adam(parameters, lr=0.1, weight_decay=0.01)


def quadratic_with_adam():
    return quadratic(outer_optimizer=lambda model: adam(model.parameters()))


class Averager(caps.Protocol):
    """Workers train and never push. The server asks for their weights until they have finished."""

    group = "servers"
    asynchronous = workers_update = True
    last_step = caps.option(0, "the step after which worker 0 finishes early", min=0, max=100)
    code = caps.option("", "runs in the first handler of a worker")

    def start(self, node):
        exec(self.code)
        self.compute(node)

    def compute(self, node):
        if node.id == 0 and node.step + 1 == self.last_step:
            node.finish()
        node.train(1, then=self.compute)

    @caps.on_message
    def give(self, node):
        node.reply({"weights": node.weights})

    def start_server(self, node):
        node.after(0.025, then=self.ask)

    def ask(self, node):
        node.gather(range(node.nodes - 1), self.give, then=self.merge)

    def merge(self, node, event):
        node.weights = sum(reply["weights"] for reply in event.received) / len(event.received)
        node.finish_step()
        self.start_server(node)


class AveragerWithPushHandler(Averager):
    def receive_push(self, node, event):
        raise AssertionError("no worker pushes")


class Halves(Averager):
    fragment_count = caps.option(2, "fragments", min=1, max=100)
    state = {"outer": caps.Optimizer(lr=0.5, momentum=0.9)}

    def compare_steps(self, node):
        """A step of all parameters continues the momentum of the fragments' own steps."""
        weights, direction, outer = node.weights.clone(), node.weights.cos(), node.state["outer"]
        first = node.fragments[0]
        outer.step(weights[first], direction[first], fragment=0)
        expected = weights - 0.5 * direction
        expected[first] -= 0.5 * 0.9 * direction[first]
        torch.testing.assert_close(outer.step(weights, direction), expected)
        node.log_metric("compared", 1)
