"""Tests that input whose meaning would have to be guessed gets one error that shows the fix."""

import numpy as np
import pytest
from safetensors.numpy import save_file


def refusal(sandbox, *arguments, code=2):
    [line] = [x for x in sandbox.command(*arguments, code=code).splitlines() if "error: " in x]
    return line


@pytest.mark.parametrize("value", ["100", "1e6", "0", "'100'"])
@pytest.mark.parametrize(
    "setting",
    [
        "link.bandwidth=X",
        "edge=[{from=0, to=1, bandwidth=X}]",
        "network.uplink=X",
        "network.downlink=X",
        "network.connection_rate=X",
        "network.host_rate=X",
        "network.compression_rates.half=X",
        "compute.memory_bandwidth=X",
        "host=[{nodes=[0], uplink=X}]",
    ],
)
@pytest.mark.matrix(3)
def test_a_bandwidth_needs_a_unit(sandbox, setting, value):
    line = refusal(sandbox, "check", "tiny.toml", f"--set={setting.replace('X', value)}")
    assert 'such as "' in line and '/s"' in line


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("communication.timeout=5", 'expected a string, such as "30s"'),
        ("node=[{id=1}, {slowdown=2}]", "node[1].id: is missing; add"),
        ("node=[{idd=1}]", "did you mean 'id'"),
        ("edge=[{to=1}]", "edge[0].from: is missing"),
        ("edge=[{from=1}]", "edge[0].to: is missing"),
        ("host=[{name='a'}]", "list the nodes of this host"),
        ("site=[{latency='1ms'}]", "a site needs a name"),
        ("fault=[{at='1s'}]", "fault[0].node: is missing; name the affected node"),
        ("fault=[{kind='byzantine'}]", "fault[0].node: is missing"),
        ("fault=[{kind='join', nodes=[], at='1s'}]", "fault[0].node: is missing"),
        ("fault=[{kind='partition'}]", "nodes = [0, 1], or one edge"),
        ("fault=[{node=-1}]", "there is no node -1"),
    ],
)
def test_an_entry_must_say_what_it_applies_to(sandbox, setting, message):
    assert message in refusal(sandbox, "check", "tiny.toml", f"--set={setting}")


def test_a_fault_that_needs_no_node_is_saved_without_one(sandbox):
    faults = "fault=[{kind='heal'}, {kind='pause', rate='1 per 1s', duration='1ms'}]"
    sandbox.train("tiny", faults, "training.epochs=1")
    sandbox.command("check", "out/scenario.toml")


def test_a_position_must_be_within_the_recording(sandbox):
    sandbox.train("tiny", "training.epochs=2")  # ten steps of 10 ms
    for position in "101ms", "1 h", "100000", "step 11", "round 11", "epoch 3":
        assert f"--at {position}: " in refusal(sandbox, "fork", "out", f"--at={position}")
    for command in (
        ["fork", "out", "--at=1s"],
        ["viewer", "out", "--at=1s"],
        ["replay", "out", "--at=1s"],
        ["replay", "out", "--command=goto 1s"],
        ["replay", "out", "--command=fork --at 1s"],
    ):
        assert "the recording ends at 100ms; choose an earlier" in refusal(sandbox, *command)
    assert not (sandbox.path / "runs").exists()
    sandbox.command("fork", "out", "--at=100ms")


@pytest.mark.parametrize("array", ["x", "y"])
@pytest.mark.parametrize("reader", ["csv", "npz", "safetensors", "node_path"])
def test_data_must_fit_the_dtype_of_the_model(sandbox, reader, array):
    table = np.random.default_rng(1).normal(size=(40, 3))
    np.savetxt(sandbox.path / "test.csv", table, delimiter=",", header="a,b,y", comments="")
    table[7, 1 if array == "x" else 2] = -4e38
    np.savetxt(sandbox.path / "0.csv", table, delimiter=",", header="a,b,y", comments="")
    arrays = {"x_train": table[:, :2].copy(), "y_train": table[:, 2].copy()}
    np.savez(sandbox.path / "0.npz", **arrays)
    save_file(arrays, sandbox.path / "0.safetensors")
    data = f"name='{reader}', path='0.{reader}'"
    if reader == "node_path":
        data = "name='csv', path='test.csv', node_path='{node}.csv'"
    scenario = f"nodes.count = 1\nmodel.name = 'mlp'\ndata = {{{data}, regression=true}}"
    (sandbox.path / "s.toml").write_text(scenario)
    line = refusal(sandbox, "check", "s.toml", code=3)
    assert "overflows the model's float32" in line and 'model.dtype = "float64"' in line
    assert ("0.csv:9" if "csv" in data else "sample 7") in line
    sandbox.command("check", "s.toml", "--set=model.dtype=float64")
