#!/usr/bin/env python3
"""Writes the golden trajectories derived from the papers' formulas.

    python3 tests/reference/make_papers.py

All values are computed element by element in double precision. The only inputs
from this project are the problems in
ecl_dsgd_ring3.json and ecl_dsgd_chain3.json (and, for sparta, the random
numbers that select elements). In each of the steps k = 0, 1, ... all nodes i
take a local step from w_i with the gradient A_i^T (A_i w_i - b_i); then, after
every step or every H-th, all nodes simultaneously compute

    x_i = sum_j W_ij w_j

with W uniform on the ring and Metropolis-Hastings weights on the chain:

    local_sgd        w_i = x_i                                     Stich 2019
    diloco           theta_i = outer(theta_i, theta_i - x_i), w_i = theta_i
                                                        Douillard et al. 2023
    slowmo           u_i = beta u_i + (theta_i - x_i) / lr,
                     theta_i = theta_i - alpha lr u_i, w_i = theta_i
                                                             Wang et al. 2020
    sparta           w_i = x_i, only for the step's random subset
                                                            Beton et al. 2025

where theta_i is w_i at the start of the round. Inner and outer optimizer state
persists across rounds. The other protocols are:

    exact_diffusion  psi = the local step, phi = psi + w - previous psi
                     (initially w), w_i = sum_j (I + W)_ij/2 phi_j
                                                             Yuan et al. 2019

    easgd            the center c starts at the initial weights; in every H-th step
                     the workers exchange with it in order:
                     d = alpha (w_i - c), c = c + d, and w_i - d takes the step
                     with the gradient at w_i                Zhang et al. 2015
    async_diloco     the server holds theta; in every H-th step the workers push
                     theta_i - w_i one after the other, in order, the server
                     applies each, and the worker continues from the result
                                                              Liu et al. 2024
    streaming_diloco the vector is cut into P fragments of equal size, and a
                     server has theta_p of each. Fragment p is synchronized after
                     the steps t = (p + 1) H/P, H more, and so on, and after the
                     final step, which replaces its last regular synchronization:
                     theta_p = outer(theta_p, mean of theta_p - w_ip), and tau
                     steps later (none at the end)
                     w_ip = alpha w_ip + (1 - alpha) theta_p
                                                        Douillard et al. 2025
    ad_psgd          two nodes: both set x = (w_0 + w_1)/2 while they compute,
                     and step from there with the gradient at w_i
                                                              Lian et al. 2018
"""

import json
import pathlib

FOLDER = pathlib.Path(__file__).parent


class Sgd:
    """v = momentum v + g; a step along v, or along g + momentum v."""

    def __init__(self, lr, momentum=0.0, nesterov=False):
        self.lr, self.momentum, self.nesterov = lr, momentum, nesterov
        self.velocity = None

    def step(self, w, g):
        if self.velocity is None:
            self.velocity = [0.0] * len(w)
        self.velocity = [self.momentum * v + d
                         for v, d in zip(self.velocity, g)]
        direction = self.velocity
        if self.nesterov:
            direction = [d + self.momentum * v for d, v in zip(g, self.velocity)]
        return [x - self.lr * d for x, d in zip(w, direction)]


class DelayedNesterov:
    """Applies each gradient at once; updates momentum every N gradients."""

    def __init__(self, lr, beta, delay, activation):
        self.lr, self.beta = lr, beta
        self.delay, self.activation = delay, activation
        self.count = 0
        self.m = self.total = None

    def step(self, w, g):
        if self.m is None:
            self.m, self.total = [0.0] * len(w), [0.0] * len(w)
        n, c = self.delay, self.activation
        self.count += 1
        self.total = [t + d for t, d in zip(self.total, g)]
        share = c
        if self.count % n == 0:
            self.m = [self.beta * m + t / n for m, t in zip(self.m, self.total)]
            self.total = [0.0] * len(w)
            share = 1 - c * n + c
        return [x - self.lr * (share * self.beta * m + d / n)
                for x, m, d in zip(w, self.m, g)]


class Adam:
    """Adam with decoupled weight decay (AdamW)."""

    def __init__(self, lr, beta1, beta2, eps, weight_decay=0.0):
        self.lr, self.beta1, self.beta2 = lr, beta1, beta2
        self.eps, self.weight_decay = eps, weight_decay
        self.mean = self.square = None
        self.steps = 0

    def step(self, w, g):
        if self.mean is None:
            self.mean, self.square = [0.0] * len(w), [0.0] * len(w)
        self.steps += 1
        self.mean = [self.beta1 * m + (1 - self.beta1) * d
                     for m, d in zip(self.mean, g)]
        self.square = [self.beta2 * s + (1 - self.beta2) * d * d
                       for s, d in zip(self.square, g)]
        result = []
        for x, m, s in zip(w, self.mean, self.square):
            m_hat = m / (1 - self.beta1 ** self.steps)
            s_hat = s / (1 - self.beta2 ** self.steps)
            x -= self.lr * self.weight_decay * x
            result.append(x - self.lr * m_hat / (s_hat ** 0.5 + self.eps))
        return result


def gradient(a, b, w):
    rest = [sum(c * x for c, x in zip(row, w)) - t for row, t in zip(a, b)]
    return [sum(row[i] * r for row, r in zip(a, rest)) for i in range(len(w))]


def mixing(neighbors, kind):
    n = len(neighbors)
    w = [[0.0] * n for _ in range(n)]
    for i in range(n):
        for j in neighbors[i]:
            if kind == "uniform":
                w[i][j] = 1 / (len(neighbors[i]) + 1)
            else:
                w[i][j] = 1 / (1 + max(len(neighbors[i]), len(neighbors[j])))
        w[i][i] = 1 - sum(w[i])
    return w


def inner_optimizer(hyper):
    if hyper.get("inner") == "adamw":
        return Adam(hyper["lr"], hyper["beta1"], hyper["beta2"], hyper["eps"],
                    hyper["weight_decay"])
    return Sgd(hyper["lr"], hyper.get("momentum", 0.0))


def outer_optimizer(hyper):
    if hyper["outer"] == "delayed_nesterov":
        return DelayedNesterov(hyper["outer_lr"], hyper["outer_momentum"],
                               hyper["outer_delay"],
                               hyper["outer_activation"])
    if hyper["outer"] == "adam":
        return Adam(hyper["outer_lr"], hyper["outer_beta1"],
                    hyper["outer_beta2"], hyper["outer_eps"])
    return Sgd(hyper["outer_lr"], hyper.get("outer_momentum", 0.0),
               hyper.get("outer_nesterov", False))


class SlowMo:
    """Steps along delta = theta - x, normalized by the local learning rate."""

    def __init__(self, lr, alpha, beta):
        self.lr, self.alpha, self.beta = lr, alpha, beta
        self.u = None

    def step(self, theta, delta):
        if self.u is None:
            self.u = [0.0] * len(theta)
        self.u = [self.beta * v + d / self.lr for v, d in zip(self.u, delta)]
        return [t - self.alpha * self.lr * v for t, v in zip(theta, self.u)]


def average(weights, w):
    n = len(w)
    return [[sum(weights[i][j] * w[j][e] for j in range(n))
             for e in range(len(w[i]))] for i in range(n)]


def local_steps(problem, inner, w):
    return [rule.step(x, gradient(a, b, x)) for rule, x, a, b
            in zip(inner, w, problem["A"], problem["b"])]


def run_rounds(problem, weights, hyper, outer, steps):
    """Rounds of local steps; `outer` makes an outer optimizer, or is None."""
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    rules = [outer() for _ in w] if outer else None
    theta = w
    trajectory = [w]
    for k in range(steps):
        w = local_steps(problem, inner, w)
        if (k + 1) % hyper["local_steps"] == 0:
            w = average(weights, w)
            if rules:
                w = [rule.step(t, [a - b for a, b in zip(t, x)])
                     for rule, t, x in zip(rules, theta, w)]
            theta = w
        trajectory.append(w)
    return trajectory


def run_exact_diffusion(problem, weights, hyper, steps):
    n = len(weights)
    halved = [[(weights[i][j] + (i == j)) / 2 for j in range(n)]
              for i in range(n)]
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    before = w
    trajectory = [w]
    for _ in range(steps):
        psi = local_steps(problem, inner, w)
        phi = [[p + x - q for p, x, q in zip(*rows)]
               for rows in zip(psi, w, before)]
        w, before = average(halved, phi), psi
        trajectory.append(w)
    return trajectory


def run_sparta(problem, weights, hyper, steps):
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    count = max(1, round(hyper["share"] * len(w[0])))
    trajectory = [w]
    for k in range(steps):
        w = local_steps(problem, inner, w)
        x = average(weights, w)
        chosen = drawn_elements(k, count, len(w[0]))
        w = [[b if e in chosen else a for e, (a, b) in enumerate(zip(p, q))]
             for p, q in zip(w, x)]
        trajectory.append(w)
    return trajectory


def run_easgd(problem, hyper, steps):
    """Returns the workers' weights per step and the center per round."""
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    c = list(w[0])
    alpha = hyper["moving_rate"] / len(w)
    trajectory, center = [list(w)], [c]
    for k in range(steps):
        meets = (k + 1) % hyper["local_steps"] == 0
        for i, x in enumerate(w):
            g = gradient(problem["A"][i], problem["b"][i], x)
            if meets:
                d = [alpha * (a - b) for a, b in zip(x, c)]
                c = [b + e for b, e in zip(c, d)]
                x = [a - e for a, e in zip(x, d)]
            w[i] = inner[i].step(x, g)
        trajectory.append(list(w))
        if meets:
            center.append(c)
    return trajectory, center


def run_async_diloco(problem, hyper, steps):
    """Returns the workers' weights per step and theta per round."""
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    outer = outer_optimizer(hyper)
    theta = list(w[0])
    begun = [theta for _ in w]
    trajectory, center = [list(w)], [theta]
    for k in range(steps):
        w = local_steps(problem, inner, w)
        if (k + 1) % hyper["local_steps"] == 0:
            for i, x in enumerate(w):
                theta = outer.step(theta,
                                   [a - b for a, b in zip(begun[i], x)])
                w[i] = begun[i] = theta
            center.append(theta)
        trajectory.append(list(w))
    return trajectory, center


def run_streaming_diloco(problem, hyper, steps):
    """Returns the workers' weights and theta per step."""
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    count, h = hyper["fragments"], hyper["local_steps"]
    numel = len(w[0])
    cuts = [p * numel // count for p in range(count + 1)]
    parts = [range(a, b) for a, b in zip(cuts, cuts[1:])]
    turns = []
    for p in range(count):
        own = list(range((p + 1) * h // count, steps + 1, h))
        while own and own[-1] + h > steps:
            own.pop()
        turns.append(own + [steps])
    outer = [outer_optimizer(hyper) for _ in parts]
    theta = list(w[0])
    in_flight = {}
    trajectory, center = [list(w)], [list(theta)]
    for t in range(1, steps + 1):
        w = local_steps(problem, inner, w)
        for p, part in enumerate(parts):
            if t not in turns[p]:
                continue
            old = [theta[e] for e in part]
            mean = [sum(theta[e] - x[e] for x in w) / len(w) for e in part]
            for e, x in zip(part, outer[p].step(old, mean)):
                theta[e] = x
            due = min(t + hyper["overlap"], steps)
            in_flight.setdefault(due, []).append(
                (part, [theta[e] for e in part]))
        for part, values in in_flight.pop(t, []):
            for x in w:
                for e, new in zip(part, values):
                    x[e] = hyper["mix"] * x[e] + (1 - hyper["mix"]) * new
        trajectory.append([list(x) for x in w])
        center.append(list(theta))
    return trajectory, center


def run_ad_psgd(problem, hyper, steps):
    w = [list(x) for x in problem["x0"]]
    inner = [inner_optimizer(hyper) for _ in w]
    trajectory = [w]
    for _ in range(steps):
        gradients = [gradient(a, b, x)
                     for a, b, x in zip(problem["A"], problem["b"], w)]
        mean = [(x + y) / 2 for x, y in zip(*w)]
        w = [rule.step(mean, g) for rule, g in zip(inner, gradients)]
        trajectory.append(w)
    return trajectory


# -- which elements SPARTA averages ---------------------------------------------

WORD = 2 ** 64 - 1


def split_mix(x):
    """splitmix64: returns the next state and its output."""
    x = (x + 0x9E3779B97F4A7C15) & WORD
    z = x
    z = ((z ^ (z >> 30)) * 0xBF58476D1CE4E5B9) & WORD
    z = ((z ^ (z >> 27)) * 0x94D049BB133111EB) & WORD
    return x, z ^ (z >> 31)


def seed_of(purpose, seed=1, node=-1):
    """Derives the seed of a named random stream that all nodes share."""
    h = 0xCBF29CE484222325
    for c in purpose.encode():
        h = ((h ^ c) * 0x100000001B3) & WORD
    x, result = split_mix(seed)
    x ^= ((node & WORD) * 0xD6E8FEB86659FD93) & WORD
    x, part = split_mix(x)
    result ^= part
    return result ^ split_mix(x ^ h)[1]


def rotate(x, k):
    return ((x << k) | (x >> (64 - k))) & WORD


class Xoshiro:
    """xoshiro256**."""

    def __init__(self, seed):
        self.s = []
        for _ in range(4):
            seed, word = split_mix(seed)
            self.s.append(word)

    def next(self):
        s = self.s
        result = (rotate((s[1] * 5) & WORD, 7) * 9) & WORD
        t = (s[1] << 17) & WORD
        s[2] ^= s[0]
        s[3] ^= s[1]
        s[1] ^= s[2]
        s[0] ^= s[3]
        s[2] ^= t
        s[3] = rotate(s[3], 45)
        return result

    def below(self, bound):
        rejected = 2 ** 64 % bound
        while True:
            x = self.next()
            if x >= rejected:
                return x % bound


def drawn_elements(step, count, numel):
    """Floyd's method."""
    stream = Xoshiro(seed_of(f"elements of step {step}"))
    result = set()
    for i in range(numel - count, numel):
        x = stream.below(i + 1)
        result.add(i if x in result else x)
    return result


# -- the files ------------------------------------------------------------------


def run(protocol, problem, weights, hyper, steps):
    if protocol == "exact_diffusion":
        return run_exact_diffusion(problem, weights, hyper, steps)
    if protocol == "ad_psgd":
        return run_ad_psgd(problem, hyper, steps)
    if protocol == "sparta":
        return run_sparta(problem, weights, hyper, steps)
    outer = None
    if protocol == "diloco":
        def outer():
            return outer_optimizer(hyper)
    elif protocol == "slowmo":
        def outer():
            return SlowMo(hyper["lr"], hyper["slow_lr"],
                          hyper["slow_momentum"])
    return run_rounds(problem, weights, hyper, outer, steps)


def write(name, protocol, topology, hyper, steps=36, nodes=3):
    source = json.loads((FOLDER / f"ecl_dsgd_{topology}3.json").read_text())
    neighbors = [[j for j in source["neighbours"][str(i)] if j < nodes]
                  for i in range(nodes)]
    problem = {key: all[:nodes] for key, all in source["problem"].items()}
    kind = "uniform" if topology == "ring" else "metropolis_hastings"
    result = {
        "protocol": protocol,
        "layout": source["layout"],
        "topology": topology,
        "nodes": nodes,
        "neighbours": {str(i): x for i, x in enumerate(neighbors)},
        "mixing": kind,
        "hyper": hyper,
        "problem": problem,
    }
    served = {"easgd": run_easgd, "async_diloco": run_async_diloco,
              "streaming_diloco": run_streaming_diloco}
    if protocol in served:
        result["trajectory"], result["center"] = served[protocol](
            problem, hyper, steps)
    else:
        result["trajectory"] = run(protocol, problem,
                                   mixing(neighbors, kind), hyper, steps)
    (FOLDER / f"paper_{name}.json").write_text(json.dumps(result) + "\n")


def main():
    adamw = {"lr": 0.01, "inner": "adamw", "beta1": 0.9, "beta2": 0.999,
             "eps": 1e-8, "weight_decay": 0.1}
    nesterov = {"outer": "sgd", "outer_lr": 0.7, "outer_momentum": 0.9,
                "outer_nesterov": True}
    write("local_sgd_ring3", "local_sgd", "ring",
          {"lr": 0.05, "momentum": 0.9, "local_steps": 4})
    write("local_sgd_chain3", "local_sgd", "chain",
          {"lr": 0.05, "local_steps": 3})
    write("diloco_ring3", "diloco", "ring",
          {**adamw, **nesterov, "local_steps": 4})
    write("diloco_chain3", "diloco", "chain",
          {"lr": 0.05, **nesterov, "local_steps": 5})
    write("diloco_adam_ring3", "diloco", "ring",
          {**adamw, "local_steps": 3, "outer": "adam", "outer_lr": 0.1,
           "outer_beta1": 0.9, "outer_beta2": 0.95, "outer_eps": 0.1})
    write("diloco_sgd_ring3", "diloco", "ring",
          {"lr": 0.05, "local_steps": 4, "outer": "sgd", "outer_lr": 0.5})
    slow = {"slow_lr": 0.9, "slow_momentum": 0.6}
    write("slowmo_ring3", "slowmo", "ring",
          {"lr": 0.05, "momentum": 0.5, "local_steps": 4, **slow})
    write("slowmo_chain3", "slowmo", "chain",
          {**adamw, "local_steps": 3, **slow})
    write("easgd", "easgd", "ring",
          {"lr": 0.05, "momentum": 0.5, "local_steps": 4, "moving_rate": 0.9})
    write("async_diloco", "async_diloco", "ring",
          {**adamw, "local_steps": 4, "outer": "delayed_nesterov",
           "outer_lr": 0.7, "outer_momentum": 0.9, "outer_delay": 3,
           "outer_activation": 0.0})
    write("async_diloco_active", "async_diloco", "ring",
          {"lr": 0.05, "local_steps": 3, "outer": "delayed_nesterov",
           "outer_lr": 0.7, "outer_momentum": 0.6, "outer_delay": 4,
           "outer_activation": 0.1})
    write("streaming_diloco", "streaming_diloco", "ring",
          {**adamw, **nesterov, "local_steps": 7, "fragments": 4,
           "overlap": 2, "mix": 0.5})
    write("sparta_ring3", "sparta", "ring",
          {**adamw, "local_steps": 1, "share": 0.3})
    write("sparta_chain3", "sparta", "chain",
          {"lr": 0.05, "local_steps": 1, "share": 0.6})
    write("exact_diffusion_ring3", "exact_diffusion", "ring",
          {"lr": 0.05, "local_steps": 1})
    write("exact_diffusion_chain3", "exact_diffusion", "chain",
          {"lr": 0.05, "momentum": 0.5, "local_steps": 1})
    write("ad_psgd", "ad_psgd", "chain",
          {"lr": 0.05, "momentum": 0.5, "local_steps": 1}, nodes=2)


if __name__ == "__main__":
    main()
