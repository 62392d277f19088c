"""The bytes of every built-in protocol and compressor, against the formulas of traffic.md."""

import json
from pathlib import Path

import pandas as pd
import pytest
from pytest import approx

from methods.test_feature_table import FEDERATED, PROGRAMS, program

GUIDE = Path(__file__).parents[4] / "runtime/docs/reference/traffic.md"
# The symbols of traffic.md: N nodes with K neighbors each, and a model of D parameters in M bytes.
# A round has H local steps.
N, K, H = 6, 2, 2
ROWS, COLUMNS = 256, 1024
D = ROWS * COLUMNS + ROWS
M = 4 * D
SCENARIO = f"""
nodes.count = {N}
data = {{name = "synthetic", classes = {ROWS}, height = 32, width = 32, train = 258, test = 8}}
model.name = "logistic"
training.batch_size = 1
recording.level = "off"
"""
ALLREDUCE = 2 * (N - 1) / N
ROUND = f"local_steps={H}"
CHUNKS = ROWS * COLUMNS / 64**2

#: The protocol, its options, and the bytes per node and step or federated round, with the replies.
PROTOCOLS = [
    ("allreduce_sgd", "", ALLREDUCE * M),
    *(
        (name, f"{ROUND} collective={collective}", ALLREDUCE * M / H)
        for name in ("local_sgd", "diloco", "slowmo", "streaming_diloco")
        for collective in ("ring", "butterfly")
    ),
    *((name, ROUND, K * M / H) for name in ("local_sgd", "diloco", "slowmo")),
    ("sparta", "ratio=0.1", K * 0.1 * M),
    ("demo", "top_k=32", (N - 1) * 32 * (CHUNKS * (32 + 12) + ROWS / 64 * (32 + 6)) / 8),
    ("sparseloco", f"{ROUND} top_k=256 bits=2", (N - 1) * 256 * CHUNKS * (2 + 12) / 8 / H),
    ("noloco", ROUND, 2 * M / H),
    *((name, "", K * M) for name in ("dsgd", "gossip_sgd", "d_squared", "exact_diffusion")),
    *((name, "", K * M) for name in ("push_sum", "c_admm")),
    *((name, "piw=1", K * M) for name in ("pdmm_isvr", "admm_isvr")),
    ("choco_sgd", "compressor=half", K * M / 2),
    ("gradient_tracking", "", 2 * K * M),
    *((name, "rho=0.1", 2 * K * M) for name in ("pdmm_sgd", "admm_sgd")),
    ("sync_sgd", "", M),  # see bytes_per_step
    ("async_sgd", "", 2 * M),
    ("ringmaster_asgd", "delay_threshold=100", 2 * M),
    *((name, ROUND, 2 * M / H) for name in ("async_diloco", "easgd")),
    *((name, ROUND, 2 * M) for name in ("fedavg", "fedprox")),
    ("fedbuff", f"{ROUND} buffer_size={N}", 2 * M),
    ("hierarchical_fedavg", f"{ROUND} sites=2 site_rounds=3", 2 * M * (3 + 2 / N)),
    ("scaffold", ROUND, 4 * M),
]
#: The formulas count the bytes per exchange.
REQUIRED = {name: ["communication.kind=every_step"] for name in ("admm_sgd", "admm_isvr")}

#: The compressor, its options, the bytes of a message, and the number of such messages that a node
#: sends in a collective.
COMPRESSORS = [
    ("none", "", M, ALLREDUCE),
    ("half", "", 2 * D, ALLREDUCE),
    ("quantize8", "block=64", D + 4 * D / 64, ALLREDUCE),
    ("quantize4", "block=64", D / 2 + 4 * D / 64, ALLREDUCE),
    ("powersgd", "rank=32", 4 * (32 * (ROWS + COLUMNS) + ROWS), ALLREDUCE),
    ("sign", "block=64", D / 8 + 4 * D / 64, N - 1),
    ("top_k", "ratio=0.05", 0.05 * D * (4 + 1), N - 1),
    ("random_k", "ratio=0.05", 0.05 * M, N - 1),
    ("caps", "block=0 precision='full'", M, ALLREDUCE),
]


@pytest.fixture(scope="module")
def sandbox(shared_sandbox):
    return shared_sandbox


def bytes_per_step(sandbox, name, options):
    """Returns the bytes per node and step, or per client and round.

    It subtracts a short run from a longer one, which leaves out the first and last messages.
    """
    (sandbox.path / "s.toml").write_text(SCENARIO)
    settings = [f"protocol.{pair}" for pair in f"name={name} {options}".split()] + REQUIRED.get(
        name, []
    )
    unit = "rounds" if name in FEDERATED else "steps"
    totals = []
    for length in 2, 6:
        sandbox.train("s", *settings, f"training.{unit}={length}", flags=["--force"])
        totals.append(json.loads((sandbox.path / "out/summary.json").read_text())["bytes_sent"])
    # The server's uncompressed replies would hide an error in a compressor's bytes.
    replies = M if name == "sync_sgd" else 0
    return (totals[1] - totals[0]) / 4 / N - replies


@pytest.mark.parametrize(("kind", "rows"), [("protocols", PROTOCOLS), ("compressors", COMPRESSORS)])
def test_every_built_in_has_a_formula(kind, rows):
    names = {entry["name"] for entry in json.loads(program("list", kind, "--json"))["components"]}
    names -= {*PROGRAMS, "python"}
    assert names - {"ad_psgd"} == {name for name, *_ in rows}  # it has its own test
    assert not [name for name in names - {"none"} if f"`{name}`" not in GUIDE.read_text()]


def cases():
    yield from PROTOCOLS
    for name, options, size, messages in COMPRESSORS:
        compressor = f"compressor={name} {options}"
        yield "sync_sgd", compressor, size
        for collective in "ring", "butterfly":
            yield "allreduce_sgd", f"collective={collective} {compressor}", messages * size


@pytest.mark.long
@pytest.mark.parametrize(("name", "options", "expected"), list(cases()))
def test_bytes_follow_the_formula(sandbox, name, options, expected):
    assert bytes_per_step(sandbox, name, options) == approx(expected, rel=0.02)


def test_a_run_warns_if_compression_sends_more(sandbox):
    def output(ratio):
        protocol = f"protocol={{name='allreduce_sgd', compressor='random_k', ratio={ratio}}}"
        settings = "training.epochs=2", "target.parameters=1e6", protocol
        return sandbox.train("tiny", *settings, flags=["--force"])

    assert "times the bytes of an" in output(0.8)
    assert "times the bytes of an" not in output(0.3)


def test_ad_psgd_sends_two_models_per_average_and_one_per_refusal(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    sandbox.train("s", "protocol.name=ad_psgd", "training.steps=6", flags=["--force"])
    rows = pd.read_csv(sandbox.path / "out/protocol.csv")
    pairs = rows.groupby(["name", "node"]).value.last().groupby("name").sum()
    assert pairs.pairs_refused > 0
    # Both partners count an average.
    expected = (pairs.pairs_averaged + pairs.pairs_refused) * M
    sent = json.loads((sandbox.path / "out/summary.json").read_text())["bytes_sent"]
    assert sent == approx(expected, rel=0.002)
