"""Draws tiny scenarios, as dictionaries with dotted keys. Simpler choices come first."""

import json
import tomllib

from hypothesis import strategies as st

from generated.declarations import SELECTORS
from methods.test_feature_table import FEDERATED, PROGRAMS, SETTINGS

#: The classes of composed.py, and the built-in protocol whose keys each is offered.
COMPOSED = {
    "Ring": "allreduce_sgd",
    "Neighbors": "dsgd",
    "Servers": "sync_sgd",
    "Clients": "fedavg",
    "Sites": "hierarchical_fedavg",
    "FreeSites": "hierarchical_fedavg",
}


def to_toml(scenario):
    """Writes one key per line, so that the line of an error identifies the key."""

    def inline(value):
        if isinstance(value, dict):
            pairs = (
                f"{k if k.isidentifier() else inline(k)} = {inline(x)}" for k, x in value.items()
            )
            return f"{{ {', '.join(pairs)} }}"
        return (
            f"[{', '.join(map(inline, value))}]" if isinstance(value, list) else json.dumps(value)
        )

    return "".join(f"{key} = {inline(value)}\n" for key, value in scenario.items())


def from_toml(lines):
    pairs = (x.split("=", 1) for x in lines if x and not x.startswith("#"))
    return {key.strip(): tomllib.loads(f"x = {value}")["x"] for key, value in pairs}


def one_of(*values):
    return st.sampled_from(values)


def one_in(n):
    return st.sampled_from(range(n)).map(lambda x: x == n - 1)


@st.composite
def composed_protocols(draw, name):
    def some(words, most):
        return draw(st.lists(st.sampled_from(words.split()), max_size=most))

    keys = {"python": f"composed.py:{name}", "fields": draw(one_of(1, 2, 3, 70))}
    if COMPOSED[name] in FEDERATED:
        operations = ["average", *some("gather average/2 sleep gather/2", 2)]
    else:
        keys["steps"] = draw(one_of(1, 2))
        operations = [draw(one_of("train", "perturb"))]
    if name == "Ring":
        operations += some("average average/3 gather gather/2 perturb overlap sleep", 3)
        operations += [draw(one_of("average", "gather", "overlap"))]
    elif name == "Neighbors":
        # Neighbors have one operation per step.
        operations += some("sleep ask/2 perturb", 2)
        operations += [draw(one_of("average", "gather", "alternate", "gather train average"))]
    elif name == "Servers":
        # A push belongs in the continuation of a computation.
        operations[:0] = some("sleep ask ask/2", 2)
        keys["asynchronous"] = draw(st.booleans())
    elif name.endswith("Sites"):
        keys["sites"] = draw(one_of(1, 2))
    keys["operations"] = " ".join(operations)
    return {f"protocol.{key}": x for key, x in keys.items()}


@st.composite
def models(draw, parts):
    if parts or draw(one_in(4)):
        options = {"batch_norm": draw(st.booleans()), "dropout": draw(one_of(0.0, 0.2))}
        options |= {"annealed": draw(one_in(3)), "parts": parts}
        if draw(st.booleans()):
            options["optimizer"] = draw(one_of("adamw", "momentum"))
        return {"task.python": "composed.py:task", "task.options": options}
    data = {"name": "synthetic", "train": 96, "test": 12, "height": 4, "width": 4, "classes": 3}
    model = {"name": draw(one_of("logistic", "mlp"))}
    if model["name"] == "mlp":
        model |= {"hidden": [5], "batch_norm": draw(st.booleans())}
    return {f"data.{k}": x for k, x in data.items()} | {f"model.{k}": x for k, x in model.items()}


@st.composite
def settings_of(draw, declarations, table, scenario):
    """Draws a few keys of a table, after the components that declare them."""
    result = {}
    for key, values in declarations.values(table, scenario).items():
        if key in SELECTORS and key not in scenario and draw(st.booleans()):
            result[key] = draw(st.sampled_from(values))
    offered = declarations.values(table, scenario | result)
    if keys := [x for x in offered if x not in SELECTORS]:
        starts = st.lists(
            st.sampled_from(range(len(keys))), min_size=0 if result else 1, max_size=2
        )
        for start in draw(starts):
            # Keys that need each other are declared next to each other.
            for key in keys[start : start + draw(one_of(1, 2))]:
                result[key] = draw(st.sampled_from(offered[key]))
    if table in declarations.arrays:
        required = {
            "node": {"id": 0},
            "edge": {"from": 0, "to": 1},
            "host": {"nodes": [0, 1]},
            "site": {"name": "b"},
        }
        entry = required.get(table, {}) | {k.split(".")[1]: x for k, x in result.items()}
        hosts = {"host": [{"nodes": [0], "site": "b"}]} if table == "site" else {}
        return hosts | {table: [entry]}
    return result


@st.composite
def faults(draw, declarations, nodes):
    kind = draw(one_of("restart", "restart", *declarations.choices("fault.kind")))
    fault = {"kind": kind, "at": f"{draw(st.sampled_from(range(1, 100)))}ms"}
    node = draw(st.sampled_from(range(nodes)))
    if kind == "partition":
        pair = [node, (node + 1) % nodes]
        fault |= draw(one_of({"nodes": [node]}, {"nodes": pair}, {"link": pair}))
    elif kind != "heal":
        fault["nodes"] = [node]
    if kind in ("restart", "pause", "partition"):
        fault["duration"] = draw(one_of("20ms", "3ms", "50ms", "1500ms"))
    if kind == "byzantine" or draw(one_in(10)):
        [more] = draw(settings_of(declarations, "fault", {}))["fault"]
        # A refused key would take all faults with it.
        fault |= {
            k: x for k, x in more.items() if (k in ("attack", "scale")) == (kind == "byzantine")
        }
    return fault


@st.composite
def scenarios(draw, declarations):
    """Returns a valid scenario, and further settings that it may refuse."""
    parts = draw(one_in(20))
    nodes = 3 if parts else draw(one_of(2, 3, 4, 5))
    base = {"seed": draw(st.sampled_from(range(1000))), "nodes.count": nodes, **draw(models(parts))}
    if parts:
        name = "dsgd"  # whose keys it is offered
        base["protocol.python"] = f"pipeline.py:{draw(one_of('GPipe', 'PipeDream'))}"
    elif draw(one_in(3)):
        composed = draw(one_of("Ring", *COMPOSED))
        name = COMPOSED[composed]
        base |= draw(composed_protocols(composed))
    else:
        names = dict.fromkeys([*declarations.choices("protocol.name"), *SETTINGS])
        variant = draw(st.sampled_from([x for x in names if x not in PROGRAMS]))
        name = variant.partition(",")[0]
        base |= {"protocol.name": name, **from_toml(SETTINGS.get(variant, ()))}
    offered = declarations.values("protocol", {"protocol.name": name})
    if "protocol.local_steps" in offered:
        base["protocol.local_steps"] = draw(one_of(2, 3))
    base["training.batch_size"] = 8
    extra = {}
    if draw(one_in(5)):
        base["training.duration"] = draw(one_of("120ms", "175ms"))
    elif name in FEDERATED:
        base["training.rounds"] = draw(one_of(3, 5))
    elif draw(one_in(4)):
        base["training.epochs"] = draw(one_of(2, 3))
    else:
        base["training.steps"] = draw(one_of(6, 13, 16))
        extra["recording.snapshot_every"] = draw(one_of("2 steps", "3 steps", "5 steps"))
    if draw(st.booleans()):
        extra["link.latency"] = draw(one_of("2ms", "5ms"))
    if draw(st.booleans()):
        has_server = name in FEDERATED or "protocol.min_workers" in offered
        extra["fault"] = draw(
            st.lists(faults(declarations, nodes + has_server), min_size=1, max_size=3)
        )
        if parts:  # a Byzantine fault cannot corrupt a protocol's functions
            extra["fault"] = [x for x in extra["fault"] if x["kind"] != "byzantine"]
        if "protocol.min_workers" in offered and not draw(one_in(4)):
            extra["protocol.min_workers"] = 1
    if draw(one_in(3 if name in FEDERATED else 15)):
        extra["availability.file"] = draw(one_of("changes.csv", "intervals.csv"))
    if draw(one_in(10)):
        extra["devices.file"] = "devices.csv"
    for table in declarations.tables:
        odds = {"protocol": 2, "topology": 3, "communication": 3, "link": 3}.get(table, 7)
        if table not in ("fault", *["topology"] * parts) and draw(one_in(odds)):
            extra |= draw(settings_of(declarations, table, base | {"protocol.name": name}))
    if any(key.startswith("target.") for key in extra):
        extra = {"target.parameters": 1e4} | extra
    # Accounting imports SciPy, which takes longer than all properties.
    if any(key.startswith("privacy.") for key in extra) and draw(one_in(6)):
        level = "client" if name in FEDERATED else "sample"
        extra = {"privacy.level": level, "privacy.noise_multiplier": 1.0} | extra
    return base, extra
