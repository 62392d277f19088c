"""Compute time, utilization and throughput, on runs whose answer can be worked out by hand."""

import json
import sqlite3
from contextlib import closing
from xml.etree import ElementTree

import pytest
from pytest import approx

NODES = 4
STEPS = 12
STEP_TIME = 0.02
SCENARIO = f"""
nodes.count = {NODES}
data = {{name = "synthetic", height = 50, width = 50, train = 64, test = 16, classes = 10}}
model.name = "logistic"
training = {{steps = {STEPS}, batch_size = 4}}
optimizer.lr = 0.001
protocol.name = "allreduce_sgd"
"""
# A step time that the scenario sets, instead of one from FLOPs or from a measurement.
GIVEN = "compute.step_time=20ms"
VECTOR_BYTES = 4 * (50 * 50 + 1) * 10
# One pass over the parameters then takes 1 ms.
PASS_TIME = 0.001
MEMORY = f"compute.memory_bandwidth={VECTOR_BYTES / PASS_TIME:.0f}B/s"
# An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream.
FRAMING = 1514 / 1448


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def run(box, *settings, out="out", threads=1):
    box.train("s", *settings, out=out, threads=threads, flags=["--force"])
    return summary(box, out)


def events(box, out):
    with closing(sqlite3.connect(box.path / out / "run.caps")) as database:
        columns = "time, kind, source, destination, digest, state"
        return database.execute(f"SELECT {columns} FROM event ORDER BY sequence").fetchall()


def assert_repeatable(box):
    """Replay and a fork from a snapshot reproduce the run in `out`."""
    original = events(box, "out")
    middle = len(original) * 2 // 3
    box.command("replay", "--verify", f"--resume-at={middle}", "out/run.caps")
    box.command("fork", "out/run.caps", f"--at={middle}", "--out=fork", "--force", "--quiet")
    assert events(box, "fork") == original
    for key in "virtual_seconds", "compute_utilization", "tokens_per_second", "bytes_sent":
        assert summary(box, "fork")[key] == summary(box)[key]


# -- step time ------------------------------------------------------------------------------------


def test_flops_per_node(box):
    """The ring waits for the node with a third of the rate."""
    result = run(
        box,
        "compute={flops=3e12, peak_tflops=300, mfu=0.5}",
        "node=[{id=1, peak_tflops=100}]",
        "training.accumulation_steps=2",
    )
    assert result["step_time_source"] == "flops"
    assert result["virtual_seconds"] == approx(STEPS * 2 * 3e12 / (100e12 * 0.5))
    assert result["compute_utilization"] == approx((1 + 3 / 3) / NODES)
    assert result["tokens_per_second"] is result["bytes_between_sites"] is None


def test_flops_and_tokens_of_a_text_model(box):
    (box.path / "text").write_text("Six operations per parameter and token. " * 40)
    result = run(
        box,
        "data={name='text', path='text', context_length=8}",
        "model={name='gpt', layers=1, heads=2, width=8}",
        "compute={peak_tflops=1e-5, mfu=0.25}",
        "training.drop_last=true",
    )
    per_node = 1e7 * 0.25 / (6 * result["parameters"])
    assert result["tokens_per_second"] == approx(NODES * per_node)


def test_measurement_is_recorded(box):
    result = run(box, "compute.measure=true", "node=[{id=1, slowdown=2}]")
    assert result["step_time_source"] == "measured"
    assert_repeatable(box)
    box.train("out/scenario", out="again")
    assert events(box, "again") == events(box, "out")
    resolved = json.loads(box.command("check", "out/scenario.toml", "--json"))["scenario"]
    given = f"compute.step_time={resolved['compute']['measured_step_time']}"
    run(box, given, "node=[{id=1, slowdown=2}]", out="given")
    assert events(box, "given") == events(box, "out")


@pytest.mark.parametrize(
    "setting, message",
    [
        ("compute.peak_tflops=100", "tokens are unknown; set compute.flops"),
        ("compute={peak_tflops=1, flops=1e30}", "a mini-batch would take"),
        ("compute={peak_tflops=1, flops=1, measure=true}", "set only one of them"),
        ("compute.memory_bandwidth=fast", "is not a valid bandwidth"),
        ("node=[{id=0, memory_bandwidth='1kB/s'}]", "at least 1MB/s"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_keys(box, setting, message):
    assert message in box.train("s", setting, code=2)


def test_fork_cannot_measure(box):
    run(box)
    fork = "fork", "out/run.caps", "--at=20", "--out=fork", "--set=compute.measure=true"
    assert "a replay would differ" in box.command(*fork, code=2)


# -- optimizer steps and compression --------------------------------------------------------------

ADAM = "optimizer.name=adam"
SERVER = "protocol.name=sync_sgd"


@pytest.mark.parametrize(
    "settings, passes_before_sending, passes_after",
    [
        ([], 0, 3),
        (["optimizer.momentum=0.9"], 0, 5),
        ([ADAM], 0, 7),
        ([ADAM, SERVER], 0, 7),
        ([ADAM, SERVER, "protocol.servers=2"], 0, 7 / 2),
        # The server decodes each worker's message.
        ([SERVER, "protocol.compressor=top_k"], 3, NODES + 3),
        ([SERVER, "protocol.compressor=caps"], 3 + 2, NODES + 3),
        (
            [SERVER, "protocol.compressor=caps", "protocol.block=0", "protocol.detection=random"],
            3 + 0.1,
            NODES + 3,
        ),
    ],
)
@pytest.mark.matrix(3)
def test_memory_traffic_takes_time(box, settings, passes_before_sending, passes_after):
    """The numbers of passes over the parameters are those of runtime/docs/reference/cost_rules.md.

    The last update is not charged, because the run ends when it begins.
    """
    result = run(box, GIVEN, MEMORY, *settings)
    passes = STEPS * passes_before_sending + (STEPS - 1) * passes_after
    seconds = STEPS * STEP_TIME + passes * PASS_TIME
    assert result["virtual_seconds"] == approx(seconds, rel=1e-4)
    assert result["compute_utilization"] == approx(STEPS * STEP_TIME / seconds, rel=1e-4)


def test_work_during_a_gradient_is_not_free(box):
    """D-SGD encodes before it computes, and decodes two messages that arrive meanwhile."""
    settings = GIVEN, MEMORY, "protocol={name='dsgd', compressor='top_k'}", "topology.kind=ring"
    result = run(box, *settings, "link.latency=5ms")
    seconds = STEPS * STEP_TIME + (STEPS - 1) * (3 + 3 + 2) * PASS_TIME
    assert result["virtual_seconds"] == approx(seconds, rel=0.01)


@pytest.mark.parametrize(
    "settings",
    [
        ["protocol={name='async_sgd', compressor='top_k'}", "compute.step_time_std=5ms"],
        ["protocol.name=dsgd", "fault=[{node=1, kind='restart', at='50ms', duration='60ms'}]"],
        ["protocol={name='fedavg', compressor='quantize8'}"],
        ["protocol={name='sparseloco', local_steps=2}", "link.message_loss=0.1"],
    ],
)
@pytest.mark.matrix(2)
def test_queued_messages_are_recorded(box, settings):
    settings = GIVEN, MEMORY, "network.uplink=100Mbit/s", "recording.snapshot_every=1", *settings
    run(box, *settings)
    assert_repeatable(box)
    run(box, *settings, out="threads", threads=2)
    assert events(box, "threads") == events(box, "out")


# -- utilization and traffic ----------------------------------------------------------------------


def test_utilization_agrees_with_the_time_breakdown(box):
    """A ring all-reduce sends 2 (n - 1) / n vectors over each edge; two edges join the sites."""
    result = run(
        box,
        GIVEN,
        "network={uplink='8Mbit/s', queueing='fair'}",
        "host=[{nodes=[0], site='a'}, {nodes=[1], site='a'}, {nodes=[2], site='b'},"
        " {nodes=[3], site='b'}]",
        "site=[{name='a'}, {name='b'}]",
    )
    edge_bytes = 2 * (NODES - 1) / NODES * VECTOR_BYTES
    utilization = STEP_TIME / (STEP_TIME + edge_bytes * FRAMING / 1e6)
    assert result["compute_utilization"] == approx(utilization, rel=0.04)
    assert result["bytes_between_sites"] == approx(2 * STEPS * edge_bytes, rel=0.01)
    output = box.command("report-data", "out", "--quiet", "--classify=none")
    mean = json.loads(output[output.index("{") :])["analysis"]["time_breakdown"]["overview"][0]
    assert result["compute_utilization"] == approx(mean["compute"] / result["virtual_seconds"])


def test_pause_is_not_compute_time(box):
    pause = "fault=[{node=1, kind='pause', at='110ms', duration='1s'}]"
    result = run(box, GIVEN, pause, "recording.snapshot_every=1")
    assert result["virtual_seconds"] > 1
    assert result["compute_utilization"] * result["virtual_seconds"] == approx(STEPS * STEP_TIME)
    assert_repeatable(box)


def test_target_in_the_setting_of_intellect_1(box):
    """DiLoCo on 14 nodes with eight H100 GPUs each (arXiv 2412.01152), on uniform links."""
    nodes, parameters, tokens, local_steps = 14, 10e9, 128 * 8192, 100
    result = run(
        box,
        f"nodes.count={nodes}",
        f"target={{parameters={parameters}, tokens_per_step={tokens}, timing_only=true}}",
        "compute={peak_tflops=7912, mfu=0.43, memory_bandwidth='26.8TB/s'}",
        "network={uplink='2Gbit/s', queueing='fair'}",
        f"protocol={{name='diloco', local_steps={local_steps}, collective='ring',"
        " allreduce_dtype='int8'}",
        f"training={{steps={2 * local_steps}, batch_size=1, accumulation_steps=2}}",
        "optimizer.name=adamw",
        "evaluation.every=1000steps",
    )
    compute = local_steps * 6 * parameters * tokens / (7912e12 * 0.43)
    optimizer = local_steps * 7 * 4 * parameters / 26.8e12
    allreduce = 2 * (nodes - 1) / nodes * parameters * FRAMING / (2e9 / 8)
    seconds = compute + optimizer + allreduce
    assert result["compute_utilization"] == approx(compute / seconds, abs=0.002)
    assert result["tokens_per_second"] == approx(nodes * local_steps * tokens / seconds, rel=0.002)


def test_memory_traffic_has_the_size_of_the_target(box):
    result = run(box, GIVEN, "compute.memory_bandwidth=1TB/s", "target.parameters=1e9", ADAM)
    assert result["virtual_seconds"] == approx(STEPS * STEP_TIME + (STEPS - 1) * 7 * 4e9 / 1e12)
    refusal = box.train("s", "target.parameters=1e9", "compute.measure=true", out="x", code=2)
    assert "would time the proxy" in refusal


def test_outputs_name_the_assumption(box):
    console = box.train("s", "network.uplink=8Mbit/s", "report.html=true")
    utilization = f"{100 * summary(box)['compute_utilization']:.1f} %"
    assert (
        f"compute utilization {utilization}, with ideal host costs (assuming the default" in console
    )
    page = (box.path / "out/report.html").read_text()
    assert utilization in page and "10 ms is the default" in page

    from caps_runtime.report.data import read_metrics

    assert read_metrics(box.path / "out/run.caps").assumes_step_time
    for settings in [GIVEN], ["compute={flops=1e9, peak_tflops=1}"], ["clock.kind=real"]:
        assert run(box, *settings)["step_time_source"] != "default"
        assert not read_metrics(box.path / "out").assumes_step_time


def test_a_step_time_that_the_user_sets_is_no_assumption(box):
    from caps_runtime.report.data import read_metrics

    run(box, "compute.step_time=10ms")
    box.command("fork", "out", "--at", "5", "--out", "fork", "--quiet")
    for folder in "out", "fork":
        assert not read_metrics(box.path / folder).assumes_step_time


@pytest.mark.long
def test_compare_by_protocol_and_bandwidth(box):
    output = box.command(
        "compare",
        "s.toml",
        "--set=compute={measure=true, measured_step_time='1ms'}",
        "--vary=protocol={name='allreduce_sgd'},{name='diloco', local_steps=6}",
        "--vary=network.uplink=1Mbit/s,10Mbit/s",
        "--figure",
        "--threads=1",
        "--out=out",
        "--json",
    )
    cells = json.loads(output)["cells"]
    assert [cell["setting"].split()[-1] for cell in cells] == ["1Mbit/s", "10Mbit/s"] * 2
    runs = [box.path / "out" / cell["name"] / "seed-1/summary.json" for cell in cells]
    rows = [json.loads(file.read_text()) for file in runs]
    utilization = [row["compute_utilization"] for row in rows]
    assert utilization[0] < utilization[1] < utilization[3] > utilization[2] > utilization[0]
    # All rows share one measurement.
    compute = [fraction * row["virtual_seconds"] for fraction, row in zip(utilization, rows)]
    assert compute == approx([compute[0]] * 4, rel=1e-9)
    figure = "".join(ElementTree.parse(box.path / "out/utilization.svg").getroot().itertext())
    assert "allreduce_sgd" in figure and "diloco" in figure


def test_compare_does_not_let_each_run_measure_its_own_step_time(box):
    output = box.command("compare", "s.toml", "--set=compute.measure=true", "--out=out", code=2)
    assert "set the compute.measured_step_time" in output


@pytest.mark.parametrize(
    "flags, message",
    [
        (["--vary=seed"], "expected key=value,value"),
        (["--vary=seed=1,"], "expected key=value,value"),
        (["--vary=seed=1", "--vary=seed=2"], "list all values in one option"),
        (["--vary=protocol.name=dsgd,rabbit"], "rabbit"),
        (["--figure"], "must list limited bandwidths"),
        (["--figure", "--vary=seed=1,2"], "must list limited bandwidths"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_comparisons(box, flags, message):
    assert message in box.command("compare", "s.toml", "--out=out", *flags, code=2)
    assert not (box.path / "out").exists()
