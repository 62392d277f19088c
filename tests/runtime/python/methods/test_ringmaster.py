"""Compares ringmaster_asgd with an event loop in NumPy."""

import collections
import heapq

import numpy as np
import pytest
from safetensors.numpy import load_file, save_file

from faults.test_recovery import summary

# No two workers finish a gradient at the same time within a run.
STEP_MICROSECONDS = [10_007, 13_001, 29_009, 71_023]
WORKERS = len(STEP_MICROSECONDS)
STEPS = 10
LEARNING_RATE = 0.01

SCENARIO = f"""
nodes.count = {WORKERS}
data = {{ name = "npz", path = "data.npz", mean = [0], std = [1] }}
partition.kind = "contiguous"
training = {{ steps = {STEPS}, batch_size = 0 }}
optimizer.lr = {LEARNING_RATE}
protocol.name = "ringmaster_asgd"
compute.step_time = "1ms"

[model]
name = "least_squares"
intercept = false
dtype = "float64"
init_from = "start.safetensors"
""" + "".join(
    f'[[node]]\nid = {worker}\ndelay = "{time - 1000}us"\n'
    for worker, time in enumerate(STEP_MICROSECONDS)
)


def ringmaster(shards, threshold):
    """Returns the final parameters and the number of discarded gradients by worker."""
    x, version = np.zeros(3), 0
    arrivals = [(time, worker, x, 0) for worker, time in enumerate(STEP_MICROSECONDS)]
    discarded = collections.Counter()
    while version < WORKERS * STEPS:
        now, worker, point, pulled = heapq.heappop(arrivals)
        if version - pulled < threshold:
            features, targets = shards[worker]
            x, version = x - LEARNING_RATE * features.T @ (features @ point - targets), version + 1
        else:
            discarded[str(worker)] += 1
        heapq.heappush(arrivals, (now + STEP_MICROSECONDS[worker], worker, x, version))
    return x, discarded


@pytest.mark.parametrize(("threshold", "discards"), [(1, True), (5, True), (100, False)])
def test_matches_an_independent_event_loop(sandbox, threshold, discards):
    random = np.random.default_rng(0)
    features = random.normal(size=(6 * WORKERS, 3)).astype("float32")
    targets = random.normal(size=6 * WORKERS).astype("float32")
    np.savez(
        sandbox.path / "data.npz",
        x_train=features,
        y_train=targets,
        x_test=features,
        y_test=targets,
    )
    save_file({"fc.weight": np.zeros((1, 3))}, sandbox.path / "start.safetensors")
    (sandbox.path / "ringmaster.toml").write_text(SCENARIO)
    sandbox.train("ringmaster", f"protocol.delay_threshold={threshold}")

    shards = list(
        zip(np.split(features.astype(float), WORKERS), np.split(targets.astype(float), WORKERS))
    )
    expected, discarded = ringmaster(shards, threshold)
    assert bool(discarded) == discards
    weights = load_file(sandbox.path / "out" / f"{WORKERS}.safetensors")["fc.weight"]
    np.testing.assert_allclose(weights.ravel(), expected, rtol=1e-12)
    metrics = summary(sandbox)["protocol_metrics"][str(WORKERS)]
    assert metrics.get("discarded_gradients", {}) == discarded
