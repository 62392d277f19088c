"""Console output as users see it: its width, and the last lines of a run.

All other tests set CAPS_NO_WRAP, so that a line break cannot split a phrase that they search for.
"""

import json
import re

import pytest

import caps_runtime as caps
from caps_runtime._console import WIDTH, unwrapped, wrapped

SCENARIO = """
nodes.count = 4
data = {name = "synthetic", samples_per_node = 320}
model.name = "logistic"
training = {epochs = 2, batch_size = 32}
compute.step_time = "10ms"
"""

RUN = "--scenario=s.toml --force --out=other"
COMMANDS = [
    "list --help",
    "--help",
    "--help-all",
    *(f"{command} --help" for command in ["fork", "launch", "replay", "report", "study"]),
    *(f"list {kind}" for kind in ["protocols", "models", "datasets", "compressors"]),
    "list protocols diloco",
    "topology --nodes=8",
    "check s.toml",
    "check s.toml --set=protocol.name=async_sgd",
    "check s.toml --set=protocol.name=unknown",
    "report out --force",
    "report out missing",
    "evaluate out",
    "check-recording out",
    "replay out --verify",
    "replay out --command=help --command=next --command=why --command=nodes --command=messages",
    "fork out --at=50ms --set=optimizer.lr=0.1 --out=other --force",
    "fork out --at=50ms --set=nodes.count=5",
    "diff out out",
    RUN,
    f"{RUN} --set=protocol.name=fedavg --set=evaluation.per_client=true",
    f"{RUN} --set=protocol.name=async_sgd --set=network.uplink=1Mbit/s",
    f"{RUN} --set=fault=[{{node=1,at='50ms'}},{{node=2,at='1h'}}]",
    f"{RUN} --set=optimizer.lr=1e38",
]


@pytest.fixture(scope="module")
def box(shared_sandbox):
    """A sandbox with the scenario s.toml and a run of it, which wraps its output."""
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    shared_sandbox.environment.pop("CAPS_NO_WRAP", None)
    shared_sandbox.train("s")
    return shared_sandbox


def too_wide(output):
    """Returns the lines that are too wide even without their paths and commands."""
    copied = re.compile(r"\S*caps_runtime \S.*|(?<!\S)\.?/\S+")
    return [line for line in output.splitlines() if len(copied.sub("", line)) > WIDTH]


def conclusion(output):
    """Returns the last lines of a run, by label."""
    lines = unwrapped(output).rpartition("\n\n")[2].splitlines()
    return dict(re.split("  +", line, maxsplit=1) for line in lines)


@pytest.mark.parametrize("command", COMMANDS)
def test_output_fits_the_console(box, command):
    _, output = box.execute(*command.split())
    assert output
    assert too_wide(output) == []


def test_a_long_command_stays_beside_its_label(box):
    output = box.command("--scenario=s.toml", f"--out={'long' * 20}")
    assert re.search(r"^viewer +\S*caps_runtime viewer (long)+ --open$", output, re.MULTILINE)


def test_wrapping_changes_only_spaces(box, monkeypatch):
    broken = box.command("list", "protocols", "diloco")
    monkeypatch.setitem(box.environment, "CAPS_NO_WRAP", "1")
    whole = box.command("list", "protocols", "diloco")
    assert too_wide(whole)
    assert unwrapped(broken) == whole


def test_data_is_never_wrapped(box):
    name = "a long name " * 10
    assert name in box.check("s", f"name={name!r}").partition("\n\n")[2]
    summary = box.train("s", f"name={name!r}", out="named", flags=["--json"])
    assert name in json.loads(summary).values()
    assert json.loads(box.command("list", "protocols", "--json"))


def test_the_comments_of_check_stay_comments(box):
    comments = box.check("s").partition("\n\n")[0].splitlines()
    assert any(line.endswith(" ") for line in comments)
    assert all(line.startswith("# ") for line in comments)


def test_python_wraps_like_the_executable(monkeypatch):
    monkeypatch.delenv("CAPS_NO_WRAP", raising=False)
    for padding in range(30, 75):
        text = f"error: {'x' * padding} took 12.5 ms; run `pip install pandas` and try it again"
        broken = wrapped(text)
        assert too_wide(broken) == []
        assert "12.5 ms" in broken and "`pip install pandas`" in broken
        assert unwrapped(broken) == text


def test_python_raises_whole_messages(monkeypatch, tmp_path):
    monkeypatch.delenv("CAPS_NO_WRAP", raising=False)
    monkeypatch.chdir(tmp_path)
    with pytest.raises(caps.RunError) as raised:
        caps.run({"protocol": {"name": "unknown"}})
    assert len(str(raised.value)) > WIDTH
    assert "\n" not in str(raised.value)


def test_a_path_with_spaces_stays_whole(box):
    out = " ".join(["résultats"] * 9)
    assert f"results in {out}\n" in box.train("s", out=out)


def test_a_run_names_its_straggler(box):
    # On a ring of eight, most nodes wait for the straggler only through their neighbors.
    output = box.train("s", "nodes.count=8", "node.5.slowdown=4", out="slow")
    rows = conclusion(output)
    summary = json.loads((box.path / "slow/summary.json").read_text())
    assert f"accuracy {100 * summary['mean_test_acc']:.2f} %" in rows["result"]
    assert rows["time"].startswith("0.80 s simulated")  # 20 steps of 40 ms
    assert re.fullmatch(r"\d+ % compute, \d+ % waiting", rows["spent on"])
    assert rows["waited for"] == "node 5 (100 % of the waiting time)"
    assert rows["viewer"].endswith("caps_runtime viewer slow --open")
    assert rows["report"].endswith("caps_runtime report slow")


@pytest.mark.parametrize(
    ("settings", "awaited"),
    [
        (["link.latency=50ms"], None),
        (["link.message_loss=0.1"], "timeouts"),
        (["protocol.name=sync_sgd", "node.2.slowdown=3"], "worker 2 (100 %"),
    ],
)
def test_a_run_blames_a_node_only_for_its_work(box, settings, awaited):
    rows = conclusion(box.train("s", *settings, out="waits", flags=["--force"]))
    assert rows["waited for"].startswith(awaited) if awaited else "waited for" not in rows


def test_long_runs_count_hours(box):
    settings = "training.duration=48h", "compute.step_time=2h", "protocol.name=allreduce_sgd"
    output = box.train("s", *settings, "communication.timeout=100h", out="days")
    assert re.search(r"^interval 10/10 at 48.00 h .* %$", output, re.MULTILINE)
    assert conclusion(output)["time"].startswith("48.00 h simulated")


def test_unknown_values_are_left_out(box):
    settings = "training.duration=30ms", "evaluation.every=5ms", "recording.level=off"
    output = box.train("s", *settings, out="bare")
    assert re.search(r"^interval 1/6 at [\d.]+ s  test loss", output, re.MULTILINE)
    assert list(conclusion(output)) == ["result", "time", "report"]
