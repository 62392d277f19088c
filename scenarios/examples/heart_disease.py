"""Reproduce FedAvg and FedAdam on FLamby's Fed-Heart-Disease (Ogier du Terrail et al. 2022).

The data are the four files processed.*.data of UCI Heart Disease (Janosi, Steinbrunn, Pfisterer
and Detrano 1988, CC BY 4.0): https://archive.ics.uci.edu/dataset/45/heart+disease
"""

import argparse
from pathlib import Path

import pandas as pd
import torch
from sklearn.model_selection import train_test_split
from torch.nn import functional
from torch.utils.data import TensorDataset

import caps_runtime as caps

HOSPITALS = ("cleveland", "hungarian", "switzerland", "va")
METHODS = {"FedAvg": {}, "FedAdam": {"task.options.fedadam": True, "optimizer.lr": 0.01}}
# FLamby's experiment with DP-SGD at each hospital. It needs dp-accounting.
DP_SGD = {"privacy.level": "sample", "privacy.clip_norm": 1.1, "privacy.delta": 1e-4}
PRIVATE_METHODS = {
    f"epsilon {epsilon}": {**DP_SGD, "privacy.target_epsilon": epsilon} for epsilon in (5, 1, 0.1)
}
SEEDS = range(42, 47)


def read_hospital(file):
    """Return the training and the test set, standardized by the statistics of the training set.

    A sample is 13 features and a label, which is 1 for heart disease.
    """
    table = pd.read_csv(file, header=None, na_values="?").drop(columns=[10, 11, 12]).dropna()
    diseased = table.pop(13) > 0
    # Chest pain and resting ECG are categories, so encode them one-hot, without the first level.
    for column, levels in {2: (2, 3, 4), 6: (1, 2)}.items():
        values = table.pop(column)
        for level in levels:
            table[f"{column}={level}"] = values == level
    features = torch.tensor(table.to_numpy("float32"))
    labels = torch.tensor(diseased.to_numpy("float32"))
    stratify = diseased if diseased.value_counts().min() > 2 else None
    train, test = train_test_split(
        range(len(labels)), train_size=0.66, random_state=43, stratify=stratify
    )
    features = (features - features[train].mean(0)) / (features[train].std(0) + 1e-9)
    return (
        TensorDataset(features[train], labels[train]),
        TensorDataset(features[test], labels[test]),
    )


def loss(model, batch):
    logits, labels = model(batch[0]).squeeze(1), batch[1]
    accuracy = ((logits > 0) == labels).float().mean()
    return functional.binary_cross_entropy_with_logits(logits, labels), {"accuracy": accuracy}


class FedAdam(torch.optim.Optimizer):
    """Adam without bias correction, as in FLamby and in Reddi et al. (2021)."""

    def __init__(self, parameters):
        super().__init__(parameters, {"lr": 0.01})

    @torch.no_grad()
    def step(self):
        for group in self.param_groups:
            for weight in (weight for weight in group["params"] if weight.grad is not None):
                state = self.state[weight]
                state["m"] = 0.9 * state.get("m", 0) + 0.1 * weight.grad
                state["v"] = 0.999 * state.get("v", 0) + 0.001 * weight.grad**2
                weight -= group["lr"] * state["m"] / (state["v"].sqrt() + 1e-8)


def make_task(folder, fedadam=False):
    train, test = zip(
        *(read_hospital(Path(folder, f"processed.{hospital}.data")) for hospital in HOSPITALS)
    )
    return caps.Task(
        model=torch.nn.Linear(13, 1),
        train=lambda node: train[node],
        test=lambda node: test[node],
        loss=loss,
        outer_optimizer=(lambda model: FedAdam(model.parameters())) if fedadam else None,
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="directory of the data")
    parser.add_argument("--out", type=Path, default="runs/heart_disease", help="[%(default)s]")
    parser.add_argument("--private", action="store_true", help="run FedAvg with DP-SGD instead")
    args = parser.parse_args()
    methods = PRIVATE_METHODS if args.private else METHODS

    def mean_accuracy(method, seed):
        run = caps.run(
            Path(__file__).with_suffix(".toml"),
            overrides={"seed": seed, "task.options.folder": str(args.folder), **methods[method]},
            out=args.out / f"{method}-{seed}".replace(" ", "-"),
            force=True,
            quiet=True,
        )
        return pd.read_csv(run.folder / "clients.csv")["test_acc"].mean()

    for method in methods:
        percent = pd.Series([100 * mean_accuracy(method, seed) for seed in SEEDS])
        print(f"{method}: {percent.mean():.1f} ± {percent.std():.1f} %")


if __name__ == "__main__":
    main()
