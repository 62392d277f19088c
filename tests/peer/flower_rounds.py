"""Records three rounds of Flower's strategies for tests/runtime/python/methods/test_federated.py.

Flower's server loop and strategies run in this process, with the PyTorch clients and the
SCAFFOLD server of its niid_bench baseline. Needs flwr and hydra-core:

    PYTHONPATH=flower/baselines/niid_bench python3 tests/peer/flower_rounds.py \
        > tests/peer/flower_rounds.json
"""

import importlib
import json
import math
import tempfile
import typing
from collections import OrderedDict

import flwr
import flwr.common.typing
import torch
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import Server, SimpleClientManager, strategy
from flwr.server.client_proxy import ClientProxy
from niid_bench.client_fedavg import FlowerClientFedAvg
from niid_bench.client_fedprox import FlowerClientFedProx
from niid_bench.client_scaffold import FlowerClientScaffold
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

# The baseline imports names that flwr.common.typing no longer has.
for name in (
    "Callable",
    "Dict",
    "GetParametersIns",
    "List",
    "NDArrays",
    "Optional",
    "Tuple",
    "Union",
):
    setattr(flwr.common.typing, name, getattr(typing, name, None) or getattr(flwr.common, name))
ScaffoldServer = importlib.import_module("niid_bench.server_scaffold").ScaffoldServer
ScaffoldStrategy = importlib.import_module("niid_bench.strategy").ScaffoldStrategy

ROUNDS = 3
CLASSES = [[0, 1, 2, 0, 0, 1, 0], [2, 2, 1], [1, 2, 1, 1, 1]]
LOCAL = {"num_epochs": 4, "learning_rate": 0.1, "momentum": 0.9, "weight_decay": 0.01}
MU = 0.5

torch.set_default_dtype(torch.float64)
torch.manual_seed(1)


def make_model():
    return nn.Sequential(OrderedDict(fc1=nn.Linear(3, 4), relu=nn.ReLU(), fc2=nn.Linear(4, 3)))


START = {name: tensor.round(decimals=2) for name, tensor in make_model().state_dict().items()}
SHARDS = [
    ((torch.randn(len(labels), 3) + torch.eye(3)[labels]).round(decimals=2), torch.tensor(labels))
    for labels in CLASSES
]


class LocalProxy(ClientProxy):
    """Calls a client in this process."""

    def __init__(self, cid, client):
        super().__init__(str(cid))
        self.client = client.to_client()

    def fit(self, ins, timeout, group_id=None):
        return self.client.fit(ins)

    def get_parameters(self, ins, timeout, group_id=None):
        return self.client.get_parameters(ins)

    get_properties = evaluate = reconnect = None


class PaperFedAdam(strategy.FedAdam):
    """Cancels the factor that Flower applies to eta; Reddi et al. have none."""

    def aggregate_fit(self, server_round, results, failures):
        eta, t = self.eta, server_round + 1
        self.eta = eta * (1 - self.beta_1**t) / math.sqrt(1 - self.beta_2**t)
        result = super().aggregate_fit(server_round, results, failures)
        self.eta = eta
        return result


class LegacyScaffoldServer(ScaffoldServer):
    """The baseline predates the argument `server_round`."""

    def _get_initial_parameters(self, server_round, timeout):
        return super()._get_initial_parameters(timeout)


def run(server, make_client):
    for cid, shard in enumerate(SHARDS):
        model = make_model()
        model.load_state_dict(START)
        loader = DataLoader(TensorDataset(*shard), batch_size=len(shard[1]))
        common = {"net": model, "trainloader": loader, "valloader": None, "device": "cpu"}
        server.client_manager().register(LocalProxy(cid, make_client(cid, **common, **LOCAL)))
    server.fit(ROUNDS, timeout=None)
    return dict(zip(START, (array.tolist() for array in parameters_to_ndarrays(server.parameters))))


def server_of(kind, **options):
    start = ndarrays_to_parameters([tensor.numpy().copy() for tensor in START.values()])
    rule = kind(fraction_evaluate=0, initial_parameters=start, **options)
    return Server(client_manager=SimpleClientManager(), strategy=rule)


def plain_client(cid, **options):
    return FlowerClientFedAvg(**options)


def main(folder):
    results = {
        "fedavg": run(server_of(strategy.FedAvg), plain_client),
        "fedavgm": run(
            server_of(strategy.FedAvgM, server_learning_rate=0.7, server_momentum=0.9), plain_client
        ),
        "fedadam": run(
            server_of(PaperFedAdam, eta=0.1, beta_1=0.9, beta_2=0.99, tau=1e-3), plain_client
        ),
        "fedprox": run(
            server_of(strategy.FedProx, proximal_mu=MU),
            lambda cid, **options: FlowerClientFedProx(proximal_mu=MU, **options),
        ),
        "scaffold": run(
            LegacyScaffoldServer(ScaffoldStrategy(fraction_evaluate=0), model=None),
            lambda cid, **options: FlowerClientScaffold(cid, save_dir=folder, **options),
        ),
    }
    recorded = {
        "flwr": flwr.__version__,
        "start": {name: tensor.tolist() for name, tensor in START.items()},
        "shards": [{"x": x.tolist(), "y": y.tolist()} for x, y in SHARDS],
        "results": results,
    }
    print(json.dumps(recorded))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as control_variates:
        main(control_variates)
