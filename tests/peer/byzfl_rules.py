"""Records ByzFL's aggregation rules for tests/runtime/python/methods/test_robust.py.

Node i has the loss |w - x_i|^2 / 2. All nodes start at w = 0 and take STEPS steps of SGD.

    pip install byzfl==0.0.11
    python3 tests/peer/byzfl_rules.py > tests/runtime/python/methods/byzfl_rules.json
"""

import json

import numpy as np
from byzfl.aggregators.aggregators import CenteredClipping, Median, TrMean

STEPS, LR, FEATURES = 3, 0.5, 4
RULES = {
    'aggregation="median"': Median,
    'aggregation="trimmed_mean", trim=2': lambda: TrMean(f=2),
    'aggregation="centered_clipping", clip_radius=0.8': lambda: CenteredClipping(tau=0.8),
    'aggregation="centered_clipping", clip_radius=1.5, clip_iterations=3': lambda: CenteredClipping(
        tau=1.5, L=3
    ),
}


def with_server(make_rule, x):
    """ByzFL centers each clipping on its previous result."""
    rule, w = make_rule(), np.zeros(FEATURES)
    for _ in range(STEPS):
        w = w - LR * rule(w - x)
    return w


def with_peers(make_rule, x):
    """Returns the weights of node 0 on a complete graph. A peer clips around its own."""
    w = np.zeros_like(x)
    for _ in range(STEPS):
        sent = w - LR * (w - x)
        for i in range(len(x)):
            rule = make_rule()
            rule.m = sent[i]
            with np.errstate(divide="ignore"):
                w[i] = rule(sent)
    return w[0]


def problem(nodes):
    x = np.random.default_rng(nodes).normal(size=(nodes, FEATURES)).round(3)
    x[-1] *= 64
    results = {
        options: {"server": with_server(rule, x).tolist(), "peers": with_peers(rule, x).tolist()}
        for options, rule in RULES.items()
    }
    return {"x": x.tolist(), "steps": STEPS, "lr": LR, "results": results}


print(json.dumps([problem(7), problem(10)]))
