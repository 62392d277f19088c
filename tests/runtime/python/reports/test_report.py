"""`caps_runtime report`, `Run.plot` and `compare`, against the output files of real runs."""

import csv
import functools
import gzip
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter

import matplotlib
import numpy as np
import pytest
from pytest import approx

import caps_runtime as caps
from caps_runtime.report import curves, tables
from caps_runtime.report.contents import RunReport
from caps_runtime.report.data import parse, read_metrics
from fashion_files import official_files
from report_pages import check_self_contained, elements, texts

SCENARIO = """name = "small"
nodes.count = 3
data = { name = "fashion_mnist", samples_per_node = 160 }
model.name = "logistic"
training = { epochs = 2, batch_size = 16 }
optimizer.lr = 0.02
evaluation.test_samples = 300
"""
ASYNCHRONOUS = ["protocol.name=async_sgd", "compute.step_time_std=4ms", "link.latency=3ms"]


def train(sandbox, *settings, **options):
    (sandbox.path / "small.toml").write_text(SCENARIO)
    return sandbox.train("small", *settings, **options)


def report(sandbox, *arguments):
    """Returns the JSON output, and fails on a warning."""
    return json.loads(sandbox.command("report", *arguments, "--json", "--force"))


def report_data(sandbox, *arguments):
    """Returns the contents of a report, without the time to draw it."""
    return json.loads(sandbox.command("report-data", *arguments, "--quiet"))


def read(sandbox, name):
    return (sandbox.path / name).read_text()


def rows(sandbox, name):
    return list(csv.DictReader(read(sandbox, name).splitlines()))


def summary(sandbox, out="out"):
    return json.loads(read(sandbox, f"{out}/summary.json"))


@pytest.fixture(scope="module")
def runs(shared_sandbox):
    """Holds the runs "out" (a ring, on the whole test set) and "async" (a parameter server)."""
    train(shared_sandbox, "evaluation.rounds=1", "evaluation.test_samples=0")
    train(shared_sandbox, *ASYNCHRONOUS, "seed=2", "optimizer.lr=0.05", out="async")
    return shared_sandbox


@pytest.fixture
def copy(runs, sandbox):
    """Holds a copy of the ring without a report, to modify."""
    ignored = shutil.ignore_patterns("report.html")
    shutil.copytree(runs.path / "out", sandbox.path / "out", ignore=ignored)
    return sandbox


@pytest.fixture(scope="module")
def ring(runs):
    return report(runs, "out", "--threads=1", "--tables=tables", "--charts=charts")


@pytest.fixture(scope="module")
def comparison(runs):
    exports = ["--tables=both", "--charts=both"]
    return report(runs, "out", *exports, "async/run.caps", "--classify=mean")


@pytest.mark.long
def test_a_comparison_says_that_a_fork_differs(copy):
    copy.command("fork", "out", "--at=50ms", "--set=optimizer.lr=0.1", "--out=forked", "--quiet")
    report(copy, "out", "forked", "--out=both.html", "--classify=none")
    (remark,) = [
        text for text in texts(read(copy, "both.html"), "p") if "its settings midway" in text
    ]
    assert "forked" in remark and "optimizer.lr=0.1" in remark


def test_report_matches_the_output_files(runs, ring):
    page, expected, (run,) = read(runs, "out/report.html"), summary(runs), ring["runs"]
    assert ring["report"] == "out/report.html"
    assert ring["bytes"] == len(page.encode())
    keys = ["mean_test_acc", "worst_test_acc", "mean_model_test_acc", "consensus_distance"]
    for key in [*keys, "bytes_sent", "virtual_seconds"]:
        assert run[key] == expected[key]
    assert (run["problem"], run["remarks"]) == (None, [])
    assert run["time_breakdown"]["nodes"][0]["compute"] == approx(0.2)
    assert f"{100 * expected['mean_test_acc']:.2f} %</b>" in page
    assert expected["version"] in page
    # With zero latency and equal speeds, nodes never wait, so these charts would show constants.
    assert {row["value"] for row in report_data(runs, "out")["analysis"]["idle_times"]} == {0}
    assert not (runs.path / "charts/waiting.svg").exists()
    assert "Time breakdown" in texts(page, "h2")
    nodes, edges = rows(runs, "tables/nodes.csv"), rows(runs, "tables/edges.csv")
    assert (len(nodes), len(edges)) == (3, 6)
    for node, last in zip(nodes, runs.metrics()[3:]):
        assert (node["node"], node["steps"]) == (f"node {last['node']}", last["step"])
        for key in ("train_loss", "test_loss", "test_acc", "train_acc", "bytes_sent", "lr"):
            assert float(node[key]) == float(last[key])
    for edge, last in zip(edges, rows(runs, "out/edges.csv")[6:]):
        assert float(edge["weight"]) == approx(1 / 3)
        for key in ("from", "to", "distance", "bytes_sent", "missed"):
            assert float(edge[key]) == float(last[key])


def test_report_is_one_self_contained_file(runs, ring):
    page = read(runs, "out/report.html")
    check_self_contained(page)
    assert set(texts(page)) >= {
        "Test accuracy",
        "Test accuracy by time",
        "Training loss",
        "Consensus distance",
        "Consensus distance by round",
        "Cumulative bytes sent per node",
        "mean of all nodes",
        "averaged model",
        "Graph: ring of 3 nodes",
    }
    assert "Learning rate" not in texts(page)  # it is constant
    assert "Membership" not in texts(page, "h2")
    for text in [
        "every edge has weight 0.3333",
        "spectral gap 1",
        "samples_per_node = 160",
        "caps_runtime --scenario out/scenario.toml --out out-again",
        "caps_runtime replay --verify out/run.caps",
    ]:
        assert text in page


@pytest.mark.long
def test_report_is_deterministic_and_belongs_to_the_run(runs, ring, copy):
    manifest = copy.path / "out/files.txt"
    manifest.write_text(manifest.read_text().replace("report.html\n", ""))
    assert copy.command("report", "out", "--threads=2").startswith("out/report.html: 1 run, ")
    assert read(copy, "out/report.html") == read(runs, "out/report.html")
    assert "report.html\n" in manifest.read_text()
    train(copy, flags=["--force"])
    assert not (copy.path / "out/report.html").exists()


@pytest.mark.long
def test_report_leaves_other_files_named_like_the_manifest_alone(runs, sandbox):
    shutil.copy(runs.path / "out/run.caps", sandbox.path / "alone.caps")
    own = sandbox.path / "files.txt"
    own.write_text("b/c\na\n")
    sandbox.command("report", "alone.caps", "--classify=none")
    assert own.read_text() == "b/c\na\n"


@pytest.mark.parametrize("out", ["out", "async"])
def test_recording_alone_gives_the_same_report(runs, sandbox, out):
    shutil.copy(runs.path / out / "run.caps", sandbox.path / "alone.caps")
    whole, alone = report_data(runs, out), report_data(sandbox, "alone.caps")
    for data in whole, alone:
        data["rows"].sort(key=lambda row: (row["position"], row["node"]))
    for key in ("name", "status", "warnings", "problem", "final", "rows", "analysis"):
        assert alone[key] == whole[key]


def test_comparison_overlays_runs(runs, comparison):
    assert comparison["report"] == "report.html"
    page = read(runs, "report.html")
    check_self_contained(page)
    final = rows(runs, "both/final.csv")
    assert [row["seed"] for row in final] == ["1", "2"]
    for row, out in zip(final, ["out", "async"]):
        for key in ("mean_test_acc", "bytes_sent"):
            assert float(row[key]) == summary(runs, out)[key]
    expected = {"small (out)", "small (async/run.caps)", "Test accuracy by total bytes sent"}
    assert expected <= set(texts(page))
    results = page.partition('<section id="results">')[2].partition("</section>")[0]
    headers = [re.findall(r">([^<]*)</th>", table) for table in results.split("<table>")[1:]]
    assert all(header[0] == "run" and len(header) <= 9 for header in headers)
    assert {"protocol", "test loss", "status"} <= {title for header in headers for title in header}
    assert "<td>optimizer.lr</td><td>0.02</td><td>0.05</td>" in page
    for name in ("test_accuracy", "run1_test_accuracy", "run2_graph", "run1_confusion_mean"):
        assert len(elements(read(runs, f"both/{name}.svg"), "*")) > 10
    for name in ("run1_nodes.md", "run1_classification_mean.tex", "differences.csv"):
        assert read(runs, f"both/{name}")
    assert len(comparison["runs"][0]["classification"]) == 1


def test_report_shows_gradient_staleness(runs, comparison):
    page = read(runs, "report.html")
    assert set(texts(page)) >= {
        "Staleness of received messages",
        "Staleness by time",
        "Cumulative waiting time",
        "Graph: 3 workers, 1 parameter server",
        "worker 0",
    }
    assert "server 3" in texts(page, "td")
    # The bars are the server's normalized histogram.
    counts = Counter()
    for histogram in summary(runs, "async")["protocol_metrics"]["3"]["staleness"].values():
        counts.update(histogram)
    assert len(counts) > 1
    bars = texts(read(runs, "both/run2_staleness.svg"), "title")
    for updates, count in counts.items():
        assert f"{updates}: {100 * count / sum(counts.values()):.4g} %" in bars


def test_report_of_a_hierarchy(sandbox):
    protocol = "protocol={name='hierarchical_fedavg', sites=2, site_rounds=2, local_steps=2}"
    rounds = "training={rounds=3, batch_size=16}"
    train(sandbox, protocol, rounds, "nodes.count=10", "node=[{id=3, slowdown=2.5}]")
    run = parse(sandbox.command("report-data", "out", "--quiet", "--classify=none").encode())
    tiles, accuracy = dict(RunReport(run, "").headlines()), summary(sandbox)["mean_test_acc"]
    assert [title for title in tiles if tiles[title] == f"{100 * accuracy:.2f} %"] == [
        "test accuracy"
    ]
    assert "consensus distance" not in tiles
    assert tables.concise_final_table([run]).cells()[0].count(f"{100 * accuracy:.2f}") == 1
    # Sites are neither outliers nor part of the clients' mean.
    (sent,) = [chart for chart in curves.run_charts(run) if chart.name == "bytes_sent"]
    names = {line.name for line in sent.lines}
    assert names == {"clients", "sites", "server 10", "mean of sampled clients"}
    lowest, highest = curves.mean_line(run, "bytes_sent", "time").band
    clients = [node["bytes_sent"] for node in summary(sandbox)["nodes"][:10]]
    assert (lowest.iloc[-1], highest.iloc[-1]) == (min(clients), max(clients))
    assert run.analysis.time_breakdown["overview"][0]["compute"] == approx(0.12 * 1.15)
    (mean,) = [line for line in curves.step_loss_chart(run).lines if line.weight == "bold"]
    assert list(mean.y) == approx(list(run.curve_by_position("train_loss")["mean"]))


@functools.cache
def fashion_test_set():
    """Returns the pixels, normalized with the statistics of the training set, and the labels."""
    files = official_files()

    def content(name, header):
        return np.frombuffer(gzip.decompress(files[f"{name}-ubyte.gz"]), np.uint8, offset=header)

    levels = np.arange(256)
    parts = np.split(content("train-images-idx3", 16), 60)
    counts = sum(np.bincount(part, minlength=256) for part in parts)
    mean = np.average(levels, weights=counts)
    deviation = np.average((levels - mean) ** 2, weights=counts) ** 0.5
    pixels = content("t10k-images-idx3", 16).reshape(10000, -1)
    return (pixels - mean) / deviation, content("t10k-labels-idx1", 8)


def confusion_of(runs, nodes):
    """Classifies the test set with the mean of the nodes' saved logistic regressions."""
    from safetensors.numpy import load_file

    saved = [load_file(runs.path / f"out/{node}.safetensors").values() for node in nodes]
    weight, bias = (
        np.mean(
            [tensor for model in saved for tensor in model if tensor.ndim == rank],
            axis=0,
            dtype=float,
        )
        for rank in (2, 1)
    )
    pixels, labels = fashion_test_set()
    return Counter(zip(labels.tolist(), (pixels @ weight.T + bias).argmax(axis=1).tolist()))


def test_classification_matches_the_predictions(runs, ring):
    models, expected = ring["runs"][0]["classification"], summary(runs)
    assert [model["parameters"] for model in models[1:]] == ["node 0", "node 1", "node 2"]
    accuracies = [
        expected["mean_model_test_acc"],
        *(node["test_acc"] for node in expected["nodes"]),
    ]
    assert [model["correct"] / 10000 for model in models] == accuracies
    written = {model["parameters"]: {} for model in models}
    for cell in rows(runs, "tables/confusion.csv"):
        written[cell["parameters"]][int(cell["actual"]), int(cell["predicted"])] = int(
            cell["samples"]
        )
    counts = confusion_of(runs, [1])
    assert written["node 1"] == counts
    assert written["mean of all parameters"] == confusion_of(runs, [0, 1, 2])
    *classes, macro, _ = rows(runs, "tables/classification_1.csv")
    assert len(classes) == 10
    f1_sum = 0
    for label, row in enumerate(classes):
        hits, predicted = counts[label, label], sum(counts[actual, label] for actual in range(10))
        assert row["class"].startswith(f"{label} ")
        assert row["samples"] == "1000"
        assert float(row["recall"]) == approx(hits / 1000)
        assert (
            float(row["precision"]) == approx(hits / predicted)
            if predicted
            else not row["precision"]
        )
        f1_sum += 2 * hits / (predicted + 1000)
    assert float(macro["f1"]) == approx(f1_sum / 10)
    assert report_data(runs, "out", "--classify=none")["analysis"]["models"] == []


@pytest.mark.long
def test_regression_with_a_hostile_name(sandbox):
    name = "<script>alert('&')</script>$x^$\x1b]0;x"
    settings = ["data.name=least_squares", "model.name=least_squares", "optimizer.lr=1e-4"]
    (sandbox.path / "s.toml").write_text(f"name = {json.dumps(name)}")
    sandbox.train("s", *settings)
    (run,) = report(sandbox, "out", "--charts=charts", "--png")["runs"]
    assert run.get("mean_test_acc") is None
    assert run["classification"] == run["remarks"] == []
    page = read(sandbox, "out/report.html")
    check_self_contained(page)
    assert texts(page, "h1") == [name.replace("\x1b", "\ufffd")]
    assert "Classification" not in page
    assert (sandbox.path / "charts/graph.png").read_bytes().startswith(b"\x89PNG")


@pytest.mark.long
def test_files_are_overwritten_only_with_force(copy):
    (copy.path / "out/report.html").write_text("mine")
    assert copy.command("report", "out", code=2) == (
        "error: --out out/report.html: already exists; choose another path, "
        "or overwrite it with --force\n"
    )
    (copy.path / "charts").mkdir()
    (copy.path / "charts/graph.svg").write_text("mine")
    arguments = ["out", "--out=x.html", "--charts=charts", "--classify=none"]
    assert "charts/graph.svg: already exists" in copy.command("report", *arguments, code=2)
    assert not (copy.path / "x.html").exists()
    assert [file.read_text() for file in (copy.path / "charts").iterdir()] == ["mine"]
    assert "is a directory" in copy.command("report", "out", "--out=charts", code=2)


@pytest.mark.parametrize("arguments", ["", "out --png", "out --threads=0", "out --classify=some"])
@pytest.mark.matrix(2)
def test_invalid_options(sandbox, arguments):
    assert sandbox.command("report", *arguments.split(), code=2).startswith("error: ")


@pytest.mark.long
def test_missing_and_corrupt_runs(copy):
    copy.command("report", "nowhere", code=3)
    (copy.path / "empty").mkdir()
    error = copy.command("report", "empty", code=3)
    assert error == "error: empty: not a run directory: scenario.toml is missing\n"
    metrics = read(copy, "out/metrics.csv")
    (copy.path / "out/metrics.csv").write_text(metrics[:-40] + "\n")
    error = copy.command("report", "out", code=3)
    assert error.startswith("error: out/metrics.csv:7: malformed CSV: ")
    (copy.path / "out/metrics.csv").write_text(metrics)
    (copy.path / "out/summary.json").write_text('{"exit_code": ')
    error = copy.command("report", "out", code=3)
    assert error.startswith("error: out/summary.json: corrupt file: ")
    assert not (copy.path / "out/report.html").exists()


@pytest.mark.parametrize("content", ["half", b"no recording", b""])
@pytest.mark.matrix(3)
def test_corrupt_recording_removes_only_its_statistics(copy, content):
    file = copy.path / "out/run.caps"
    file.write_bytes(
        file.read_bytes()[: file.stat().st_size // 2] if content == "half" else content
    )
    assert copy.command("report", "out/run.caps", code=3).startswith("error: out/run.caps")
    assert not (copy.path / "out/report.html").exists()
    analysis = report_data(copy, "out")["analysis"]
    (remark,) = analysis["remarks"]
    assert remark.startswith("Statistics from the recording are unavailable: ")
    assert len(analysis["models"]) == 4


def test_metrics_that_are_not_finite_differ_from_missing_ones(copy):
    table = copy.metrics()
    table[-1] |= {"test_loss": "nan", "train_loss": "inf", "lr": ""}
    lines = [table[0], *(row.values() for row in table)]
    (copy.path / "out/metrics.csv").write_text("".join(",".join(cells) + "\n" for cells in lines))
    (node,) = tables.node_table(read_metrics(copy.path / "out")).csv().splitlines()[3:]
    assert node.startswith("node 2,2,20,inf,")
    assert ",nan," in node
    assert ",," in node


def test_outputs_agree_on_the_roles(sandbox):
    federated = "protocol.name=hierarchical_fedavg", "protocol.sites=2", "training.rounds=1"
    output = train(sandbox, *federated, "report.tensorboard=true")
    names = ["client 0", "client 1", "client 2", "server 3", "site 4", "site 5"]
    (sandbox.path / "out/summary.json").unlink()  # as if it was killed
    for source in "out", "out/run.caps":
        run = parse(sandbox.command("report-data", source, "--classify=none", "--quiet").encode())
        assert run.nodes_text == "3 clients, 2 sites, 1 server" and run.nodes_text in output
        assert [run.node_name(node) for node in range(6)] == names
        assert [node["name"] for node in run.analysis.time_breakdown["nodes"]] == names
    folders = {path.name for path in (sandbox.path / "out/tensorboard").glob("*-[0-9]")}
    assert folders == {name.replace(" ", "-") for name in names}


@pytest.mark.long
def test_run_without_metrics(copy):
    header = read(copy, "out/metrics.csv").splitlines(keepends=True)[0]
    # A run that is killed during a write leaves a partial line.
    (copy.path / "out/metrics.csv").write_text(f"{header}0,1,5,0.")
    for file in (copy.path / "out").iterdir():
        if file.name not in ("metrics.csv", "outline.json", "scenario.toml"):
            file.unlink()
    (run,) = report(copy, "out")["runs"]
    assert (run["epochs"], run.get("mean_test_acc"), run["classification"]) == (0, None, [])
    (remark,) = run["remarks"]
    assert "the run saved no final parameters" in remark
    page = read(copy, "out/report.html")
    check_self_contained(page)
    assert "Graph: ring of 3 nodes" in texts(page)


@pytest.mark.long
def test_interrupted_run_whose_dataset_is_missing(sandbox):
    (sandbox.path / "small.toml").write_text(SCENARIO)
    log = sandbox.path / "out/log.txt"
    with sandbox.start(
        "--scenario=small.toml", "--out=out", "--set=training.epochs=1000000"
    ) as run:
        while not (log.exists() and log.read_text().count("finished epoch 2") >= 3):
            assert run.poll() is None
            time.sleep(0.02)
        run.send_signal(signal.SIGINT)
        run.communicate()
    assert run.returncode == 130
    scenario = sandbox.path / "out/scenario.toml"
    scenario.write_text(scenario.read_text().replace('path = ""', 'path = "nowhere"', 1))
    remark, problem, _ = sandbox.command("report", "out").splitlines()[-3:]
    assert remark.startswith("warning: out: Mixing weights and classification metrics are unav")
    assert "nowhere" in remark
    assert problem == "warning: out: the run ended with code 130: interrupted"
    page = read(sandbox, "out/report.html")
    assert "<b>small</b> is incomplete: the run ended with code 130: interrupted." in page
    assert "Mixing weights and classification metrics" in page
    assert "Classification" not in texts(page, "h2")
    assert "Graph: ring of 3 nodes" in texts(page)
    (sandbox.path / "out/summary.json").unlink()  # as if it was killed
    data = report_data(sandbox, "out", "--metrics-only")
    assert data["problem"] == "the run is in progress or was killed: summary.json is missing"
    assert data["final"]["mean_test_acc"] > 0


@pytest.fixture
def pyplot():
    matplotlib.use("agg")
    from matplotlib import pyplot

    yield pyplot
    pyplot.close("all")


def test_plot_draws_each_node_and_their_mean(runs, pyplot):
    run = caps.load(runs.path / "out")
    axes = run.plot()
    lines = {line.get_label(): line for line in axes.lines}
    assert list(lines) == ["node 0", "node 1", "node 2", "mean of all nodes", "averaged model"]
    own = run.metrics[run.metrics.node == 1]
    assert lines["node 1"].get_xydata().tolist() == own[["epoch", "test_acc"]].values.tolist()
    assert lines["mean of all nodes"].get_ydata()[-1] == run.summary["mean_test_acc"]
    assert (axes.get_title(), axes.get_xlabel()) == ("Test accuracy", "epoch")
    assert axes.figure is pyplot.gcf()
    with pytest.raises(ValueError, match=r"no metric 'test_f1'; it has: test_acc, test_loss"):
        run.plot("test_f1")
    with pytest.raises(ValueError, match="expected one of epoch, step, time, bytes"):
        run.plot(x="round")


def test_plot_overlays_runs(runs, pyplot):
    _, axes = pyplot.subplots()
    for out in ("out", "async"):
        assert caps.load(runs.path / out).plot("train_loss", x="step", label=out, ax=axes) is axes
    assert [text.get_text() for text in axes.get_legend().texts] == ["out", "async"]
    ring, served = axes.lines
    assert ring.get_color() != served.get_color()
    assert ring.get_xydata()[-1].tolist() == [20, approx(summary(runs)["mean_train_loss"])]


def test_compare_tabulates_runs(runs):
    table = caps.compare(caps.load(runs.path / "out"), runs.path / "async/run.caps")
    expected = [summary(runs, out)["mean_test_acc"] for out in ("out", "async")]
    assert table["mean_test_acc"].tolist() == expected
    assert table["optimizer.lr"].tolist() == [0.02, 0.05]
    assert table["protocol.name"].tolist() == ["dsgd", "async_sgd"]
    assert "model.name" not in table
    with pytest.raises(caps.RunError, match="nowhere") as error:
        caps.compare(runs.path / "nowhere")
    assert error.value.exit_code == 3
    with pytest.raises(ValueError, match="only to scenario files"):
        caps.compare(runs.path / "out", seeds=2)
    with pytest.raises(ValueError, match="either runs or scenario files"):
        caps.compare(runs.path / "out", runs.path / "small.toml")
    with pytest.raises(TypeError, match="separate arguments"):
        caps.compare([runs.path / "out", runs.path / "async"])


@pytest.mark.long
def test_compare_runs_scenarios(runs, tmp_path):
    overrides = {"seed": 9, "training.epochs": 1}
    table = caps.compare(runs.path / "small.toml", overrides=overrides, seeds=2, out=tmp_path / "c")
    assert table[["seed", "epochs"]].values.tolist() == [[9, 1], [10, 1]]
    assert table.test_loss.tolist() == [
        caps.load(source).summary["mean_test_loss"] for source in table.source
    ]


def test_importing_the_package_loads_no_plotting_library():
    code = "import sys, caps_runtime; print({'pandas', 'matplotlib', 'jinja2'} & set(sys.modules))"
    new = os.environ | {"CAPS_TEST_NO_FORK": "1"}  # a fork has imported them already
    assert subprocess.check_output([sys.executable, "-c", code], env=new, text=True) == "set()\n"
