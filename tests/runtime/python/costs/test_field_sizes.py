"""`field_sizes`: the traffic of fields that are not the model, under [target]."""

import json
from pathlib import Path

import pytest
from pytest import approx

SCENARIO = """
nodes.count = 2
data = {name = "synthetic", train = 160, test = 20, height = 4, width = 4}
model = {name = "mlp", hidden = [6]}
training = {steps = 3, batch_size = 10}
"""
#: The target has 1,000 times the 172 parameters of the proxy, and its last tensor is 7 times as
#: large as the proxy's.
TARGET = "target.shapes=['17193x10', '70']"
#: Both nodes send ten floats in each step.
PAYLOAD = 2 * 3 * 40
AVERAGE = "protocol.field='average/start'"
SENDERS = {
    "ring": ["protocol.python='sized.py:Ring'", AVERAGE],
    "robust ring": [
        "protocol.python='sized.py:Ring'",
        AVERAGE,
        "protocol.aggregation='centered_clipping'",
    ],
    "neighbors": ["protocol.python='sized.py:Neighbors'", AVERAGE],
    "all-gather": ["protocol.python='sized.py:Gather'"],
    "preset": ["protocol.python='sized.py:Peer'"],
    "compressor": [
        "protocol={name='allreduce_sgd', compressor='python', compressor_class='sized.py:Head'}"
    ],
}


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def traffic(box, *settings, scenario="s"):
    box.train(scenario, *settings, flags=["--force"])
    return json.loads((box.path / "out/summary.json").read_text())["bytes_sent"]


def size(value):
    return f"protocol.size={json.dumps(value)}"


def test_a_constant_shape_is_fixed(box):
    sent = traffic(box, "protocol.python='sized.py:Posts'", "target.parameters=1e9")
    # Each of the six messages has an envelope of less than 200 bytes.
    assert PAYLOAD < sent < PAYLOAD + 6 * 200


@pytest.mark.parametrize(("entry", "warns"), [("x", False), ("X", True)])
@pytest.mark.parametrize(
    "sender",
    [
        "protocol.python='sized.py:Weights'",
        "protocol={name='allreduce_sgd', compressor='python', compressor_class='sized.py:Whole'}",
    ],
)
def test_a_misspelled_entry_gets_a_warning(box, sender, entry, warns):
    output = box.train("s", sender, f"protocol.field={entry}", TARGET)
    assert ("field_sizes matched nothing" in output) == warns


@pytest.mark.long
def test_a_protocol_that_shares_no_parameters_keeps_its_traffic(box):
    fedmd = Path(__file__).parents[4] / "scenarios/examples/protocols/fedmd"
    sent = [
        traffic(box, "training.rounds=2", *target, scenario=fedmd)
        for target in ([], ["target.parameters=1e8"])
    ]
    assert sent[0] == sent[1]


@pytest.mark.long
@pytest.mark.parametrize("sender", SENDERS)
def test_declared_sizes(box, sender):
    settings = SENDERS[sender]
    headers = traffic(box, *settings) - PAYLOAD
    for declared, growth in [
        ("'fixed'", 1),
        ("'proportional'", 1000),
        ("lambda shapes: shapes[-1][0]", 1000 if sender == "compressor" else 7),
    ]:
        assert traffic(box, *settings, TARGET, size(declared)) == headers + growth * PAYLOAD
    output = box.train("s", *settings, TARGET, "protocol.field='other'", out="refused", code=1)
    name = "average/start" if AVERAGE in settings else "x"
    assert f'add field_sizes = {{"{name}": "fixed"}}' in output


@pytest.mark.long
@pytest.mark.parametrize(
    ("declared", "target", "message"),
    [
        ("'linear'", TARGET, "'field_sizes' must map names to"),
        ("lambda shapes: None", TARGET, "must return a number of elements"),
        ("len", "target.parameters=1e9", "depends on the shapes"),
    ],
)
def test_invalid_declarations(box, declared, target, message):
    assert message in box.train("s", *SENDERS["preset"], size(declared), target, code=2)


@pytest.mark.long
def test_estimates(box):
    def check(sender):
        settings = [f"--set={setting}" for setting in (*SENDERS[sender], TARGET)]
        return box.command("check", "s.toml", "--trust", *settings)

    assert "2 messages and 560 B per round" in check("all-gather")
    assert "assuming that all fields are proportional" in check("preset")


@pytest.mark.long
@pytest.mark.parametrize(("dtype", "width"), [("full", 4), ("bfloat16", 2)])
def test_an_allreduce_does_not_scale_buffers(box, dtype, width):
    (box.path / "t.py").write_text(
        "import caps_runtime, torch\n"
        "def make():\n"
        "    data = torch.utils.data.TensorDataset(torch.randn(16, 2), torch.arange(16) % 2)\n"
        "    return caps_runtime.Task(torch.nn.BatchNorm1d(2), data)\n"
    )
    (box.path / "t.toml").write_text("task.python = 't.py:make'\ntarget.parameters = 1e9")
    protocol = f"protocol={{name='allreduce_sgd', allreduce_dtype='{dtype}'}}"
    sent = traffic(box, "nodes.count=2", "training={steps=3, batch_size=4}", protocol, scenario="t")
    assert sent == approx(2 * 3 * width * 1e9, rel=1e-5)


def test_check_refuses_gathered_factors_of_fragments(box):
    protocol = "protocol={name='streaming_diloco', fragments=2, compressor='powersgd'}"
    command = "check", "s.toml", "--set=nodes.count=3", f"--set={TARGET}", f"--set={protocol}"
    box.command(*command)
    output = box.command(*command, "--set=protocol.aggregation=median", code=2)
    assert "cannot project the PowerSGD factors of fragments" in output
