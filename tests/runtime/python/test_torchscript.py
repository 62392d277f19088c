"""TorchScript files on built-in datasets, against plain PyTorch."""

import numpy as np
import pytest
import torch
from torch import nn
from torch.jit._script import script  # no longer public in recent versions
from torch.nn import functional
from torch.testing import assert_close

INPUTS = torch.randn(32, 4, generator=torch.Generator().manual_seed(1)) + 1
LABELS = (INPUTS[:, 0] > 1).long()


class FrozenBatchNorm(nn.Module):
    def __init__(self):
        super().__init__()
        self.register_buffer("mean", torch.zeros(4))
        self.register_buffer("variance", torch.ones(4))

    def forward(self, x):
        return functional.batch_norm(x, self.mean, self.variance, training=False)


def train(sandbox, model, *settings, targets=LABELS, code=0):
    script(model).save(str(sandbox.path / "net.pt"))
    np.savez(sandbox.path / "data", x_train=INPUTS, y_train=targets, x_test=INPUTS, y_test=targets)
    data = "data={name='npz', path='data.npz', mean=[0], std=[1]}"
    return sandbox.train(
        "single", "model={name='torchscript', file='net.pt'}", data, *settings, code=code
    )


@pytest.mark.parametrize(
    ("outputs", "targets", "criterion"),
    [
        (2, LABELS, functional.cross_entropy),
        (1, LABELS, lambda x, y: functional.binary_cross_entropy_with_logits(x[:, 0], y.float())),
        (1, INPUTS.sum(1), lambda x, y: functional.mse_loss(x[:, 0], y)),
    ],
)
@pytest.mark.matrix(3)
def test_frozen_tied_and_normalized_layers_match_pytorch(sandbox, outputs, targets, criterion):
    first, tied, frozen = (nn.Linear(4, 4) for _ in range(3))
    tied.weight = first.weight
    frozen.requires_grad_(False)
    model = nn.Sequential(
        FrozenBatchNorm(), first, nn.BatchNorm1d(4), tied, frozen, nn.Linear(4, outputs)
    )
    train(sandbox, model, targets=targets)
    optimizer = torch.optim.SGD(model.parameters(), lr=0.01)
    for _ in range(10):
        optimizer.zero_grad()
        criterion(model(INPUTS), targets).backward()
        optimizer.step()
    assert_close(sandbox.weights(), model.state_dict())
    expected = criterion(model.eval()(INPUTS), targets).item()
    assert float(sandbox.metrics()[-1]["test_loss"]) == pytest.approx(expected, rel=1e-5)


def test_fresh_resets_standard_layers_and_keeps_a_prelu_slope(sandbox):
    model = nn.Sequential(nn.LayerNorm(4), nn.PReLU(), nn.Linear(4, 2))
    for parameter in [*model[0].parameters(), *model[2].parameters()]:
        parameter.data.fill_(7)
    train(sandbox, model, "model.fresh=true", "optimizer.lr=0", "report.html=true")
    weights = sandbox.weights()
    assert weights["0.weight"].tolist() == [1] * 4
    assert weights["1.weight"] == 0.25
    assert 0 < weights["2.weight"].abs().max() <= 0.5
    assert 0 < weights["2.bias"].abs().max() <= 0.5
    assert (sandbox.path / "out" / "confusion.csv").exists()


def test_unsuitable_files_are_refused(sandbox):
    assert "expected shape [2, 2]" in train(sandbox, nn.Linear(4, 3), code=2)
    assert "torch.jit.save" in train(sandbox, nn.Linear(4, 2), "model.file=data.npz", code=2)
