"""Reads the declared keys from `caps_runtime document`, and gives small values for each.

A new number, time, boolean or choice needs no entry here. Any other key must be listed in
`EXAMPLES` or `NOT_DRAWN`, except for paths.
"""

import collections
import re
import tomllib
from fnmatch import fnmatchcase

#: Keys that select a component, and its kind.
SELECTORS = {
    "protocol.name": "protocols",
    "protocol.compressor": "compressors",
    "model.name": "models",
    "data.name": "datasets",
    "partition.kind": "partitions",
    "optimizer.name": "optimizers",
    "topology.kind": "topologies",
    "communication.kind": "communication",
    "lr_schedule.kind": "schedules",
}

#: Patterns of keys, by the reason.
NOT_DRAWN = {
    "drawn with the structure of a scenario": "seed nodes.* *.python task.options protocol.name "
    "model.name data.name data.train data.height data.width training.epochs training.steps "
    "training.rounds training.duration data.split_seed "
    "fault.node fault.nodes fault.link fault.kind fault.at fault.duration",
    "set by a property": "clock.kind target.shapes",
    "cannot be forked or resumed": "target.extrapolate",
    "re-executes the program": "cpu_kernels intra_op_threads",
    "depends on the machine": "*.measure *.measured_step_time *.device task.timeout",
    "needs a file": "*digest plugins.* availability.* devices.* data.schema data.node_sizes "
    "protocol.compressor_class privacy.ledger",
    "takes seconds": "report.html privacy.accountant privacy.target_epsilon",
}

BANDWIDTHS = ["100Mbit/s", "2Mbit/s"]

#: Values of keys whose type does not tell the valid or meaningful ones.
EXAMPLES = {
    "name": ["a name"],
    "target.name": ["a name"],
    "host.name": ["a"],
    "host.site": ["b"],
    "site.name": ["b"],
    "*.uplink": BANDWIDTHS,
    "*.downlink": BANDWIDTHS,
    "*bandwidth": BANDWIDTHS,
    "network.host_rate": BANDWIDTHS,
    "network.connection_rate": BANDWIDTHS,
    "network.compression_rates": [{"top_k": "1MB/s", "quantize8": "1MB/s", "demo": "1MB/s"}],
    "*.message_loss": [0.05, 0.2],
    "*.packet_loss": [0.01, 0.1],
    "*.flops": [1e9],
    "*.slowdown": [0.5, 3.0],
    "communication.timeout": ["adaptive", "25ms", "200ms"],
    "communication.positions": [[0, 1, 0]],
    "membership.failure_timeout": ["15ms", "100ms"],
    "evaluation.metric": ["loss", "accuracy"],
    "stopping.metric": ["loss", "accuracy"],
    "fault.rate": ["1 per 200ms"],
    "model.parameter_roles": [{"fc2.weight": "matrix"}],
    "model.tensors": [{"*.bias": "personal"}, {"*.bias": "frozen"}, {"*.running_*": "local"}],
    "optimizer.groups": [[{"parameters": ["*.bias"], "lr": 0.05}]],
    "optimizer.adamw_parameters": [["fc2.*"]],
    "recording.budget": [20_000, 200_000],
    "target.parameters": [1e4],
    "topology.edges": [[0, 1, 1, 2], [0, 1, 1, 2, 2, 3, 3, 0]],
}


def matches(key, patterns):
    return any(fnmatchcase(key, x) for x in patterns.split())


def numbers(kind, default):
    """Returns small values in the declared range; engine.extreme_values tries the others."""
    bounds = re.search(r"(>=|>|\[|\() ?([^,]+)(?:, (.+)([])]))?", kind)
    opening, low, high, closing = bounds.groups() if bounds else (">=", 0, None, None)
    low, high = float(low), float(high or "inf")
    if "integer" in kind:
        values = [int(low) + x for x in (0, 1, 2, 3, 8)]
    else:
        values = [0.5, 0.1, 0.0, 1.0, 2.0]
        if isinstance(default, (int, float)) and 0 < default < float("inf"):
            values = [
                default / 2,
                default * 2,
                *(x for x in values[:4] if 0.1 <= default <= 1),
                0.0,
            ]
    return [
        value
        for value in values
        if (value > low or (value == low and opening in (">=", "[")))
        and (value < high or (value == high and closing == "]"))
    ]


def values_of(key, kind, default):
    if kind == "path" or matches(key, " ".join(NOT_DRAWN.values())):
        return []
    for pattern, examples in EXAMPLES.items():
        if matches(key, pattern):
            return examples
    if kind == "boolean":
        return [not default]
    if kind == "interval":
        return [2, "3 steps", "8 steps", "30ms", "60ms"]
    if kind == "time":
        return ["1ms", "7ms", "30ms"]
    if kind.startswith("one of "):
        return [x for x in kind.removeprefix("one of ").split(", ") if x != default]
    if kind.startswith(("integer", "number")):
        return [x for x in numbers(kind, default) if x != default]
    if kind.startswith(("array of integers", "array of numbers")):
        values = numbers(kind, default)
        return [values[1:2], values[:2], values[1:3]]
    raise LookupError(f"{key} ({kind}): add this key to EXAMPLES or NOT_DRAWN in {__file__}")


class Declarations:
    """The keys of all tables and components.

    Attributes:
        tables: The names of the tables; "" has the top-level keys.
        arrays: Those that are arrays of tables.
    """

    def __init__(self, document):
        self.tables, self.arrays = [], set()
        # The type and default of each key, by table or by kind and name of a component.
        self._keys = collections.defaultdict(dict)
        shared_names = {}
        for line in document.splitlines():
            if found := re.match(r"### Shared options of (\w+)", line):
                section = found[1], None
            elif line.startswith("[Shared options]"):
                shared_names[section] = re.findall(r"`(\w+)`", line)
            elif found := re.match(r"It also has these keys of \[+(\w+)", line):
                for name in re.findall(r"`(\w+)`", line):
                    self._keys[section][name] = self._keys[found[1]][name]
            elif found := re.match(r"### (\[*)(\w+)", line):
                section = found[2] if found[1] else ""
                self.tables.append(section)
                if found[1] == "[[":
                    self.arrays.add(section)
            elif found := re.match(r"## (\w+)", line):
                kind = found[1]
            elif found := re.match(r"\*\*`(\w+)`", line):
                section = kind, found[1]
            elif found := re.match(r"\| `(\w+)` \| (.+?) \| `(.+?)` \|", line):
                self._keys[section][found[1]] = found[2], tomllib.loads(f"x = {found[3]}")["x"]
        for (kind, component), names in shared_names.items():
            self._keys[kind, component] |= {name: self._keys[kind, None][name] for name in names}

    def choices(self, key):
        table, name = key.split(".")
        return self._keys[table][name][0].removeprefix("one of ").split(", ")

    def values(self, table, scenario):
        """Returns values by dotted key, for a table with the components that `scenario` selects."""
        keys = dict(self._keys[table])
        for selector, kind in SELECTORS.items():
            owner, name = selector.split(".")
            if owner == table and name in keys and selector in scenario:
                replaced = self._keys[kind, keys[name][1]]
                keys = {k: x for k, x in keys.items() if k not in replaced}
                keys |= self._keys[kind, scenario[selector]]
        dotted = {f"{table}.{name}".lstrip("."): x for name, x in keys.items()}
        return {k: values for k, x in dotted.items() if (values := values_of(k, *x))}
