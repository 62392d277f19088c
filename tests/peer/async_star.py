#!/usr/bin/env python3
"""Simulates asynchronous PDMM-ISVR (Niwa et al. 2021) on a star in NumPy.

The other settings are those of scenarios/reproductions/p2p/staleness.study.toml. The ends
of an edge initiate in alternate rounds, and the initiator waits for the reply.
"""

import gzip
import heapq
import itertools

import numpy as np

NODES, ROUND, STEPS, BATCH, LR, STEP_MS = 8, 8, 800, 100, 0.01, 10
NEIGHBORS = [range(1, NODES)] + [[0]] * (NODES - 1)


def load(split):
    def read(name, offset):
        with gzip.open(f"/usr/share/datasets/fashion-mnist/{split}-{name}-ubyte.gz") as file:
            return np.frombuffer(file.read(), np.uint8, offset=offset)

    pixels = (read("images-idx3", 16).reshape(-1, 784).astype("f4") / 255 - 0.286) / 0.353
    return np.pad(pixels, [(0, 0), (0, 1)], constant_values=1), read("labels-idx1", 8)


def gradient(w, x, y):
    p = np.exp(x @ w)
    p /= p.sum(axis=1, keepdims=True)
    p[range(len(y)), y] -= 1
    return x.T @ p / len(y)


def train(x, y, latency_ms):
    """Returns the final weights of each node, of shape [785, 10]."""
    random = np.random.default_rng(1)
    shards = [np.flatnonzero((y >= i) & (y < i + 3)) for i in range(NODES)]
    shards = [random.choice(shard, 2000, replace=False) for shard in shards]
    w = [np.zeros((785, 10), "f4")] * NODES
    received = {(i, j): w[0] for i in range(NODES) for j in NEIGHBORS[i]}
    prepared = dict(received)
    steps, queue, order = [0] * NODES, [], itertools.count()

    def post(time, *event):
        heapq.heappush(queue, (time, next(order), *event))

    def exchange(now, i, j, dual, is_request):
        received[i, j] = dual
        if is_request:
            post(now + latency_ms, exchange, j, i, prepared[i, j], False)

    def step(now, i):
        degree, sign = len(NEIGHBORS[i]), 1 if i else -1
        eta = 1 / (LR * (ROUND * degree + ROUND - degree))
        batch = random.choice(shards[i], BATCH)
        pull = eta * sign * sum(received[i, j] for j in NEIGHBORS[i])
        w[i] = (w[i] / LR - gradient(w[i], x[batch], y[batch]) + pull) / (1 / LR + degree * eta)
        number, position = divmod(steps[i], ROUND)
        wait = STEP_MS
        for j in NEIGHBORS[i]:
            prepared[i, j] = received[i, j] - 2 * sign * w[i]
            if position == i + j - 1 and number % 2 == (i > j) and steps[j] < STEPS:
                post(now + latency_ms, exchange, j, i, prepared[i, j], True)
                wait = max(STEP_MS, 2 * latency_ms + 1)
        steps[i] += 1
        if steps[i] < STEPS:
            post(now + wait, step, i)

    for i in range(NODES):
        post(STEP_MS, step, i)
    while queue:
        now, _, handler, *arguments = heapq.heappop(queue)
        handler(now, *arguments)
    return w


if __name__ == "__main__":
    data, (images, labels) = load("train"), load("t10k")
    for latency in 1, 320:
        correct = [(images @ w).argmax(axis=1) == labels for w in train(*data, latency)]
        print(f"{latency} ms: {100 * np.mean(correct):.1f} %")
