#!/usr/bin/env python3
"""Shows in NumPy where published decentralized methods become unstable.

Node i of a ring minimizes |x - TARGETS[i]|^2 / 2. Each line gives the final RMS distance
of the nodes from the minimizer of the total loss; the initial distance is about 1.
"""

import numpy as np

NODES, SIZE, STEPS, LR = 6, 200, 1000, 0.01
TARGETS = np.random.default_rng(1).normal(1, 0.1, (NODES, SIZE))


def neighbor_sum(x):
    return np.roll(x, 1, axis=0) + np.roll(x, -1, axis=0)


def choco(gamma):
    """CHOCO-SGD with top-1 % sparsification (Koloskova et al. 2019, algorithm 2)."""
    x, public = np.zeros((2, NODES, SIZE))
    for _ in range(STEPS):
        x -= LR * (x - TARGETS)
        for own, copy in zip(x, public):
            largest = np.argsort(abs(own - copy))[-SIZE // 100 :]
            copy[largest] = own[largest]
        x += gamma * (neighbor_sum(public) - 2 * public) / 3
    return x


def push_sum(drop, step_on):
    """Stochastic gradient push (Assran et al. 2019, algorithm 1) with message loss."""
    random = np.random.default_rng(1)
    eye = np.eye(NODES)
    x, y = np.zeros((NODES, SIZE)), np.ones((NODES, 1))
    for _ in range(STEPS):
        x -= LR * (x / y - TARGETS) * (y if step_on == "ratio" else 1)
        mixing = (eye + neighbor_sum(eye) * (random.random(eye.shape) >= drop)) / 3
        x, y = mixing @ x, mixing @ y
    return x / y


def d_squared(staleness):
    """D2 (Tang et al. 2018) with lazy weights and messages that are `staleness` steps old."""
    x = previous = np.zeros((NODES, SIZE))
    sent = [x] * staleness
    for _ in range(STEPS):
        local = x - LR * (x - TARGETS)
        sent.append(local + x - previous)
        x, previous = sent[-1] * 2 / 3 + neighbor_sum(sent[-1 - staleness]) / 6, local
    return x


def c_admm(staleness, rho=1, mu=1 / LR):
    """Linearized consensus ADMM (Ling et al. 2015) with stale messages."""
    x, multiplier = np.zeros((2, NODES, SIZE))
    sent = [x] * staleness
    for _ in range(STEPS):
        sent.append(x)
        received = neighbor_sum(sent[-1 - staleness])
        multiplier += rho * (2 * x - received)
        x = (mu * x - (x - TARGETS) - multiplier + rho * (2 * x + received)) / (mu + 4 * rho)
    return x


def show(method, **options):
    with np.errstate(all="ignore"):
        error = np.sqrt(np.mean((method(**options) - TARGETS.mean(axis=0)) ** 2))
    print(f"{method.__name__} {options}: {error:.2g}")


if __name__ == "__main__":
    show(choco, gamma=0.5)
    show(choco, gamma=0.05)
    show(push_sum, drop=0, step_on="sum")
    show(push_sum, drop=0.05, step_on="sum")
    show(push_sum, drop=0.05, step_on="ratio")
    for steps in 0, 1:
        show(d_squared, staleness=steps)
        show(c_admm, staleness=steps)
