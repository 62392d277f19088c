"""A study's table, figure, page, `plot` and DataFrames."""

import itertools
import json
import math
import re
import shutil
import subprocess
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest
from matplotlib.colors import to_hex, to_rgba_array
from matplotlib.figure import Figure
from pytest import approx

import caps_runtime as caps
from caps_runtime._errors import printable
from caps_runtime.figures.lines import Axis, Line, LineChart
from caps_runtime.figures.panels import panels
from caps_runtime.figures.style import PALETTE, to_pdf
from caps_runtime.studies.cell_result import cell_results
from caps_runtime.studies.definition import TARGET_FIELDS, Cell, Objective, Published, Tuning
from caps_runtime.studies.measures import measure_of
from caps_runtime.studies.result_table import ResultTable
from caps_runtime.studies.seed_curves import mean_of_runs
from caps_runtime.studies.trial import Outcome
from report_pages import check_self_contained, elements, texts

DIVERGED, FAILED = Outcome(4, diverged=True), Outcome(1)
ACCURACY = {
    "metric": "mean_test_acc",
    "smallest": False,
    "objective": Objective(),
    "tuning": Tuning([1]),
    "titles": {},
    "functions": {},
}


def reached(accuracy, seconds):
    costs = {"seconds_to_target": seconds, "bytes_to_target": 2e7 * seconds}
    return Outcome(value=accuracy, secondary=costs)


def table_of(outcomes, *, published=(), chosen=(), **keys):
    """Tabulates made-up outcomes. All three tables are keyed by method and setting."""
    published = dict(published)
    cells = {
        key: Cell("/".join(key), *key, None, (), published.get(key, Published()), ())
        for key in outcomes
    }
    study = {
        **ACCURACY,
        "cells": list(cells.values()),
        "methods": list(dict.fromkeys(method for method, _ in cells)),
        "settings": list(dict.fromkeys(setting for _, setting in cells)),
        "seeds": [1, 2],
        "target": None,
        "secondary": (),
        "tolerance": 2,
        **keys,
    }
    finished = SimpleNamespace(
        study=SimpleNamespace(**study),
        trials=[
            SimpleNamespace(cell=cells[key], outcome=outcome)
            for key, own in outcomes.items()
            for outcome in own
        ],
        searches={
            cells[key]: SimpleNamespace(chosen=values, all_diverged=not values)
            for key, values in dict(chosen).items()
        },
    )
    return ResultTable(finished.study, cell_results(finished))


def rows_of(table):
    """Returns the entries of a table without settings, with a star after the best ones."""
    return {
        method: [text + "*" * is_best for text, is_best in entries]
        for method, entries in table.layout().blocks[""].items()
    }


@pytest.fixture
def table():
    outcomes = {
        ("server", "IID"): [reached(0.80, 1.0), reached(0.82, 2.0)],
        ("server", "skewed"): [reached(0.74, 3.0), Outcome(value=0.68)],
        ("A&B_1", "IID"): [reached(0.78, 0.5), reached(0.78, 0.5)],
        ("A&B_1", "skewed"): [Outcome(value=0.6), Outcome(value=0.5)],
    }
    chosen = {key: {"optimizer.lr": 0.1 if key[0] == "server" else 0.005} for key in outcomes}
    return table_of(outcomes, chosen=chosen, target=0.7, secondary=TARGET_FIELDS)


def test_the_console_stacks_settings_that_do_not_fit_side_by_side(table):
    assert table.layout().console().splitlines() == [
        "method  test accuracy  time to 70 %  traffic to 70 %  learning rate",
        "                  (%)           (s)             (MB)",
        "-- IID ------------------------------------------------------------",
        "server     81.0 ± 1.4*  1.50 ± 0.71          30 ± 14            0.1",
        "A&B_1    78.00 ± 0.00   0.50 ± 0.00*      10.0 ± 0.0*         0.005",
        "-- skewed ---------------------------------------------------------",
        "server     71.0 ± 4.2*   3.00 (1/2)       60.0 (1/2)            0.1",
        "A&B_1      55.0 ± 7.1         never            never          0.005",
    ]


def test_the_console_puts_narrow_settings_side_by_side():
    outcomes = {(m, s): [Outcome(value=v)] for m, v in (("a", 0.5), ("b", 0.6)) for s in "xy"}
    assert table_of(outcomes).layout().console().splitlines() == [
        "        ----- x -----  ----- y -----",
        "method  test accuracy  test accuracy",
        "                  (%)            (%)",
        "------------------------------------",
        "a               50.00          50.00",
        "b               60.00*         60.00*",
    ]


def test_the_console_continues_columns_that_do_not_fit():
    name = "中文 with a name that is too long for one line"
    fields = dict.fromkeys(["first_count", "second_count", "third_count", "fourth_count"], 12345678)
    outcomes = {(method, ""): [Outcome(value=0.5, secondary=fields)] for method in (name, "中")}
    assert table_of(outcomes, secondary=tuple(fields)).layout().console().splitlines() == [
        "method                                    test     first    second     third",
        "                                      accuracy     count     count     count",
        "                                           (%)",
        "----------------------------------------------------------------------------",
        "中文 with a name",
        "  that is too long",
        "  for one line                           50.00* 12345678  12345678  12345678",
        "中                                       50.00* 12345678  12345678  12345678",
        "",
        "method                                fourth count",
        "--------------------------------------------------",
        "中文 with a name",
        "  that is too long",
        "  for one line                            12345678",
        "中                                        12345678",
    ]


def test_latex_uses_booktabs(table):
    font, *lines = table.layout().latex().splitlines()
    assert font.startswith(r"{\footnotesize")
    assert lines[:4] == [
        r"\begin{tabular}{@{}lrrrrrrrr@{}}",
        r"\toprule",
        r" & \multicolumn{4}{c}{IID} & \multicolumn{4}{c}{skewed} \\",
        r"\cmidrule(lr){2-5} \cmidrule(lr){6-9}",
    ]
    costs = r" & 70 \% (s) & 70 \% (MB) & rate"
    assert lines[4:8] == [
        "method" + 2 * " & test & time to & traffic to & learning" + r" \\",
        rf" & accuracy (\%){costs} & accuracy{costs} \\",
        r" &  &  &  &  & (\%) &  &  &  \\",
        r"\midrule",
    ]
    assert lines[9].startswith(r"A\&B\_1 & 78.00$\pm$0.00 & \textbf{0.50$\pm$0.00} & ")
    assert lines[10:] == [r"\bottomrule", r"\end{tabular}}"]


def test_latex_spells_out_greek_letters():
    latex = table_of({("λ ≤ 1", "β = 0.3"): [Outcome(value=0.5)]}).layout().latex()
    assert r"{$\beta$ = 0.3}" in latex
    assert r"$\lambda$ $\leq$ 1 & 50.00" in latex


def test_latex_compiles_with_any_name(tmp_path):
    if not shutil.which("pdflatex") or subprocess.call(["kpsewhich", "booktabs.sty"]):
        pytest.skip("needs pdflatex with booktabs")
    characters = "".join(map(chr, range(0x20, 0x180))) + "中✓✗→…€😀ж\u2013\u2212\u0301"
    names = printable(characters)
    outcomes = {
        (names[at : at + 20], "中"): [Outcome(value=0.5)] for at in range(0, len(names), 20)
    }
    latex = table_of(outcomes).layout().latex()
    assert latex.startswith("% pdfLaTeX prints") and "[U+4E2D]" in latex
    (tmp_path / "paper.tex").write_text(
        rf"\documentclass{{article}}\usepackage{{booktabs}}\begin{{document}}{latex}\end{{document}}"
    )
    subprocess.run(["pdflatex", "-interaction=nonstopmode", "paper"], cwd=tmp_path, check=True)


def test_markdown_names_the_setting_of_each_column(table):
    header, _, server, other, _, caption = table.markdown().splitlines()
    assert header.startswith("| method | IID: test accuracy (%) | IID: time to 70 % (s) | ")
    assert server.startswith("| server | **81.0 ± 1.4** | 1.50 ± 0.71 | ")
    assert other.startswith(r"| A\&B\_1 | 78.00 ± 0.00 | **0.50 ± 0.00** | ")
    assert caption == (
        "Mean ± standard deviation over seeds 1, 2. Bold: best. "
        "Tuned on validation data: learning rate. (k/n): only k of n runs reached the target."
    )


def test_many_settings_are_stacked_on_a_page():
    outcomes = {("a", f"setting {index}"): [Outcome(value=0.5)] for index in range(12)}
    layout = table_of(outcomes).layout()
    assert layout.latex().count(r"\multicolumn{2}{l}{\emph{setting ") == 12
    assert "| *setting 11* |  |\n| a | 50.00 |\n" in layout.markdown()


def test_statistics_have_words_and_units(table):
    rows = table.statistics().set_index(["method", "setting"])
    assert rows.loc["server", "IID"].to_dict() == approx(
        {
            "test accuracy (%)": 81,
            "standard deviation of test accuracy (%)": math.sqrt(2),
            "time to 70 % (s)": 1.5,
            "standard deviation of time to 70 % (s)": math.sqrt(0.5),
            "traffic to 70 % (MB)": 30,
            "standard deviation of traffic to 70 % (MB)": math.sqrt(200),
            "learning rate": 0.1,
            "completed runs": 2,
            "runs that reached the target": 2,
            "diverged runs": 0,
            "failed runs": 0,
            "degraded runs": 0,
        }
    )
    assert rows["runs that reached the target"].tolist() == [2, 1, 2, 0]


def test_only_cells_whose_runs_all_completed_can_be_best():
    good = Outcome(value=0.9)
    outcomes = {
        "poor": [Outcome(value=0.5)] * 2,
        "a little better": [Outcome(value=0.50001)] * 2,
        "tied": [Outcome(value=0.50001)] * 2,
        "unstable": [good, DIVERGED],
        "broken": [good, FAILED],
        "unfinished": [good, None],
        "diverged": [DIVERGED] * 2,
        "not started": [None] * 2,
        "no candidate": [],
    }
    table = table_of(
        {(name, ""): own for name, own in outcomes.items()}, chosen={("no candidate", ""): {}}
    )
    assert [text for (text,) in rows_of(table).values()] == [
        *("50.00 ± 0.00", "50.00 ± 0.00*", "50.00 ± 0.00*"),
        *("90.00, 1 NC", "90.00, 1 failed", "90.00, 1 pending", "NC", "-", "NC"),
    ]
    assert table.means()[""].notna().tolist() == [True] * 3 + [False] * 6


@pytest.mark.parametrize(("smallest", "marks"), [(True, ["*", ""]), (None, ["", ""])])
def test_the_best_value_follows_the_direction_of_the_metric(smallest, marks):
    outcomes = {("a", ""): [Outcome(value=1.0)], ("b", ""): [Outcome(value=2.0)]}
    table = table_of(outcomes, metric="mean_test_loss", smallest=smallest)
    assert rows_of(table) == {"a": ["1.0000" + marks[0]], "b": ["2.0000" + marks[1]]}


def test_published_values_that_differ_are_marked():
    papers = {
        "close": Published((81.5,)),
        "far": Published((90.0,)),
        "noisy": Published((70.0, 98.0)),
        "diverged": Published(diverged=1),
    }
    published = {(name, ""): values for name, values in papers.items()}
    ours = [Outcome(value=0.80), Outcome(value=0.81)]
    table = table_of(dict.fromkeys(published, ours), published=published)
    shown = [entries[1] for entries in rows_of(table).values()]
    assert shown == ["81.50", "90.00†", "84 ± 20", "NC†"]


def test_columns_that_no_run_has_are_omitted():
    timed = Outcome(value=math.nan, secondary={"virtual_seconds": 12.0})
    table = table_of({("a", ""): [timed]}, secondary=("epsilon", "virtual_seconds"))
    assert [heading.text for heading in table.layout().headings] == ["simulated time (s)"]


@pytest.mark.parametrize(
    ("field", "value", "header", "text"),
    [
        ("mean_val_acc", 0.5, "validation accuracy (%)", "50.00"),
        ("worst_test_top_5", 0.5, "worst node's test top 5", "0.5000"),
        ("mean_test_perplexity", 1e80, "test perplexity", "1.00e+80"),
        ("bytes_sent", 2.5e9, "traffic (GB)", "2.50"),
        ("bytes_to_target", 12345, "traffic to loss 2.5 (kB)", "12.3"),
        ("virtual_seconds", 0.00123, "simulated time (s)", "0.00123"),
        ("compute_utilization", 0.25, "compute utilization (%)", "25.0"),
        ("steps", 40, "steps", "40"),
    ],
)
def test_fields_get_words_and_units(field, value, header, text):
    study = SimpleNamespace(**{**ACCURACY, "objective": Objective("loss")}, target=2.5)
    measure = measure_of(study, field, [value])
    assert (measure.header, measure.text([value])) == (header, text)


def test_the_mean_of_runs_is_that_of_their_straight_lines():
    lines = [Line("", [2, 4, 8], [2, 4, 8]), Line("", [1, 5], [4, 16])]
    line = mean_of_runs(lines, by_cost=True)
    assert (line.x.tolist(), line.y.tolist()) == ([2, 4, 5, 8], [4.5, 8.5, 10.5, 12])
    assert (line.band[1] - line.y) * math.sqrt(2) == approx([5, 9, 11, 8])
    assert mean_of_runs(lines, by_cost=False).x.tolist() == [2, 4, 5]


@pytest.mark.parametrize("by_cost", [False, True])
def test_the_mean_of_runs_waits_for_the_slowest(by_cost):
    line = mean_of_runs([Line("", [1], [4]), Line("", [3], [6])], by_cost)
    assert (line.x.tolist(), line.y.tolist()) == ([3], [5])


@pytest.mark.parametrize(("count", "width"), [(1, 3.25), (2, 6.75), (5, 6.75)])
def test_the_figure_has_the_size_and_fonts_of_a_paper(count, width):
    names = [f"a method with a long name {index}" for index in range(7)]
    lines = [Line(name, [1, 2], [1, index], color=index) for index, name in enumerate(names)]
    chart = LineChart("c", "setting", Axis("x"), Axis("y"), lines)
    figure = panels("figure", "title", [chart] * count, None).figure
    pdf = to_pdf(figure)
    assert b"/Type3" not in pdf
    assert b"CreationDate" not in pdf
    assert (figure.get_figwidth(), len(figure.axes)) == (width, count)
    (legend,) = figure.legends
    assert [(text.get_text(), text.get_size()) for text in legend.texts] == [(n, 8) for n in names]
    box = legend.get_window_extent()
    assert 0 <= box.x0 < box.x1 <= figure.bbox.x1
    for axes in figure.axes:
        assert box.y1 <= axes.get_tightbbox().y0
        looks = [(own.get_color(), own.get_linestyle(), own.get_drawstyle()) for own in axes.lines]
        assert looks == [(color, "-", "default") for color in PALETTE]


#: The linear RGB that a deuteranope and a protanope see (Machado, Oliveira and Fernandes 2009).
RED_GREEN_BLINDNESS = [
    [[0.367, 0.861, -0.228], [0.280, 0.673, 0.047], [-0.012, 0.043, 0.969]],
    [[0.152, 1.053, -0.205], [0.115, 0.786, 0.099], [-0.004, -0.048, 1.052]],
]


@pytest.mark.parametrize("vision", RED_GREEN_BLINDNESS)
def test_the_colors_differ_for_colorblind_readers(vision):
    linear = ((to_rgba_array(PALETTE)[:, :3] + 0.055) / 1.055) ** 2.4
    to_xyz = [[0.434, 0.376, 0.190], [0.213, 0.715, 0.072], [0.018, 0.109, 0.873]]  # white is 1
    x, y, z = np.cbrt(to_xyz @ np.clip(vision @ linear.T, 0, 1))
    cielab = zip(116 * y, 500 * (x - y), 200 * (y - z))
    assert min(itertools.starmap(math.dist, itertools.combinations(cielab, 2))) > 15


METHODS = ["sync_sgd", "async_sgd", "ad_psgd"]
TARGET = 0.3


@pytest.fixture(scope="module")
def results(tmp_path_factory):
    base = {
        "nodes.count": 3,
        "model.name": "logistic",
        "training.duration": "300ms",
        "evaluation.every": "100ms",
        "recording.level": "off",
        "data": {"name": "synthetic", "samples_per_node": 320},
    }
    study = {
        "base": base,
        "seeds": [1, 2],
        "target": TARGET,
        "methods": {name: {"protocol.name": name} for name in METHODS},
        "settings": {"fast": {"optimizer.lr": 0.1}, "slow": {"optimizer.lr": 0.01}},
    }
    return caps.study(study, out=tmp_path_factory.mktemp("study"), threads=1, quiet=True)


@pytest.fixture
def pyplot():
    from matplotlib import pyplot

    pyplot.switch_backend("agg")
    yield pyplot
    pyplot.close("all")


def test_the_files_agree_with_the_runs(results):
    table = pd.read_csv(results.folder / "table.csv").set_index(["method", "setting"])
    for key, runs in results.runs.groupby(["method", "setting"]):
        summaries = [json.loads((folder / "summary.json").read_text()) for folder in runs.folder]
        values = [100 * summary["mean_test_acc"] for summary in summaries]
        assert table.loc[key].iloc[:2].tolist() == approx([np.mean(values), np.std(values, ddof=1)])
        assert results.table.loc[key] == approx(np.mean(values))
        # The digits depend on the spread.
        rounded = [f"{np.mean(values):.{digits}f}" for digits in range(4)]
        for name in ("table.md", "table.tex", "study.html"):
            numbers = re.findall(r"\d+(?:\.\d+)?", (results.folder / name).read_text())
            assert set(rounded) & set(numbers)
    assert (results.folder / "figure.pdf").read_bytes().startswith(b"%PDF")


def test_the_page_starts_with_the_figure_and_the_table(results):
    page = (results.folder / "study.html").read_text()
    check_self_contained(page)
    (main,) = elements(page, "main")
    assert [child.get("class") for child in main][:2] == ["paper", "table results"]
    labels = texts((results.folder / "figure.svg").read_text())
    assert {"fast", "slow", "test accuracy (%)", "training time (s)", *METHODS} <= set(labels)
    assert texts(page)[: len(labels)] == labels


def test_curves_are_one_tidy_frame(results):
    curves = results.curves
    assert list(curves) == ["method", "setting", "seed", "metric", "value", "time", "bytes"]
    for run in results.runs.itertuples():
        own = curves.query(
            "method == @run.method and setting == @run.setting and seed == @run.seed "
            "and metric == 'test_acc'"
        )
        measured = caps.load(run.folder).metrics.groupby("interval").test_acc.mean().dropna()
        assert own.value.tolist() == approx(measured.tolist())
        # The cost of the target is that of a measured point, although the figure joins them.
        first = own[own.value >= TARGET].time.min()
        assert run.seconds_to_target == approx(first, nan_ok=True)
    assert results.runs.seconds_to_target.notna().any()


def test_each_row_of_the_curves_has_both_costs_and_progress(tmp_path):
    base = {
        "nodes.count": 2,
        "model.name": "logistic",
        "data": {"name": "synthetic", "train": 40, "test": 20},
        "training": {"batch_size": 10, "epochs": 3},
        "protocol.name": "gossip_sgd",
        "node": [{"id": 1, "step_time": "30ms"}],
    }
    results = caps.study({"base": base}, out=tmp_path, threads=1, quiet=True)
    assert not results.curves.isna().any(axis=None)
    own = results.curves.query("metric == 'test_loss'")
    rows = caps.load(results.runs.folder[0]).metrics.groupby("epoch")
    assert (own.epoch.tolist(), own.step.tolist()) == ([1, 2, 3], [2, 4, 6])
    assert own.value.tolist() == approx(rows.test_loss.mean().tolist())
    assert own.time.tolist() == approx(rows.virtual_time.max().tolist())


def test_plot_draws_the_mean_and_deviation_over_seeds(results):
    axes = results.plot("test_loss", methods="ad_psgd", settings="slow", ax=Figure().subplots())
    own = results.curves.query(
        "method == 'ad_psgd' and setting == 'slow' and metric == 'test_loss'"
    )
    values = own.groupby("time").value
    assert axes.lines[0].get_ydata() == approx(values.mean().tolist())
    (band,) = axes.collections
    assert band.get_paths()[0].vertices[:, 1].max() == approx((values.mean() + values.std()).max())


def test_plot_continues_the_color_cycle(results):
    axes = Figure().subplots()
    axes.set(title="mine", xlabel="seconds")
    axes.plot([0.1], [0.5], label="before")
    for method in reversed(METHODS):
        assert results.plot(methods=method, settings="fast", ax=axes) is axes
    axes.plot([0.1], [0.5])
    assert [to_hex(line.get_color()) for line in axes.lines] == [to_hex(f"C{i}") for i in range(5)]
    assert [text.get_text() for text in axes.get_legend().texts] == ["before", *reversed(METHODS)]
    assert (axes.get_title(), axes.get_xlabel()) == ("mine", "seconds")


def test_plot_takes_a_label_and_styles(results):
    axes = Figure().subplots()
    results.plot(
        methods="ad_psgd", settings="fast", ax=axes, label=r"$\eta$", c="red", ls=":", lw=3
    )
    (line,) = axes.lines
    assert (line.get_label(), line.get_linestyle(), line.get_linewidth()) == (r"$\eta$", ":", 3)
    assert to_hex(line.get_color()) == to_hex(axes.collections[0].get_facecolor()[0]) == "#ff0000"
    run = caps.load(results.runs.folder[0])
    assert run.plot(label="run", ax=axes, marker="x").lines[-1].get_marker() == "x"
    assert to_hex(axes.lines[-1].get_color()) == to_hex("C0")


def test_a_method_keeps_its_color_in_new_axes(results, pyplot):
    axes = results.plot(methods=["ad_psgd", "async_sgd"])
    assert [line.get_color() for line in axes.lines] == [PALETTE[2], PALETTE[1]] * 2
    assert [line.get_linestyle() for line in axes.lines] == ["-", "-", "--", "--"]
    assert axes.lines[-1].get_label() == "async_sgd, slow"
    assert axes.plot([0.1], [0.5])[0].get_color() == PALETTE[0]


@pytest.mark.parametrize("argument", ["metric", "x", "methods", "settings"])
def test_plot_lists_the_choices(results, argument):
    with pytest.raises(ValueError, match=r"(they have|expected).*(test_acc|time|sync_sgd|fast)"):
        results.plot(**{argument: "typo"})
