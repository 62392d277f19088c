"""The charts, tables and pages that reports are made of. Nothing here starts the program."""

import math
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest

from caps_runtime.figures import bars, graph
from caps_runtime.figures.confusion import confusion_matrix
from caps_runtime.figures.lines import Axis, Line, LineChart
from caps_runtime.figures.picture import label
from caps_runtime.report import curves, formats, page
from caps_runtime.report.protocol_curves import metric_chart
from caps_runtime.report.table import Column, Table
from report_pages import check_self_contained, elements, texts

# A warning would reach the user of `report`.
pytestmark = pytest.mark.filterwarnings("error::UserWarning", "error::RuntimeWarning")


def chart(x, y, scale="linear", name="node 'one'"):
    return LineChart("c", 'a <b> & "c"', Axis("x", scale), Axis("y", scale), [Line(name, x, y)])


def axes_of(picture):
    assert picture.svg  # places the ticks
    return picture.figure.axes[0]


def visible_ticks(axis):
    low, high = axis.get_view_interval()
    return [
        tick_label.get_text()
        for tick_label, at in zip(axis.get_ticklabels(), axis.get_ticklocs())
        if low <= at <= high
    ]


def render(tmp_path, content, **context):
    template = tmp_path / "test.html"
    template.write_text(
        '{% extends "page.html" %}{% import "macros.html" as macros %}'
        f"{{% block content %}}{content}{{% endblock %}}"
    )
    return page.render(
        template, **{"title": "t", "subtitle": "", "program_version": "v", **context}
    )


@pytest.mark.parametrize(
    ("scale", "values", "ticks"),
    [
        ("linear", [0, 10], "0,2,4,6,8,10"),
        ("linear", [1, 10], "0,2,4,6,8,10"),  # close to zero
        ("percent", [0, 1], "0,20,40,60,80,100"),
        ("integer", [2, 4], "2,3,4"),
        ("integer", [1, 1], "1"),
        ("bytes", [1e9, 2e9], "0 B,500 MB,1 GB,1.5 GB,2 GB"),
    ],
)
def test_ticks_are_round_numbers(scale, values, ticks):
    assert visible_ticks(axes_of(chart(values, values, scale).picture()).yaxis) == ticks.split(",")


@pytest.mark.parametrize(("low", "scale"), [(0.0004, "log"), (1, "linear"), (0, "linear")])
def test_only_wide_positive_ranges_are_logarithmic(low, scale):
    assert chart([1, 2], [low, 5], "log").picture().figure.axes[0].get_yscale() == scale


@pytest.mark.parametrize(
    ("values", "scale"),
    [
        ([2.3, 1, 0.5, 0.3], "linear"),
        ([2.3, 2e34, 1e34, 5e33, 4e33, 3e33], "log"),
        ([2.3, 0, 1, 1e9], "symlog"),
    ],
)
def test_axis_becomes_logarithmic_if_values_would_be_hidden(values, scale):
    assert axes_of(chart(range(len(values)), values, "auto").picture()).get_yscale() == scale


def test_outliers_are_far_from_the_other_nodes():
    rows = [(node, step, 1 / step + 0.01 * (node % 5)) for node in range(50) for step in (1, 2, 3)]
    values = pd.DataFrame(rows, columns=["node", "position", "value"])
    assert curves.outliers(values) == []
    values.loc[values["node"] == 17, "value"] += 1
    values.loc[values["node"] == 31, "value"] += 3
    assert curves.outliers(values) == [31, 17]


@pytest.mark.parametrize("scale", ["linear", "percent", "bytes", "log"])
@pytest.mark.parametrize(
    "values",
    [(0.2, 0.9), (0, 0), (3, 3), (1e-9, 1e12), (-5, 17), (1e-300, 1e100), (1e20, 1e20 + 16384)],
)
@pytest.mark.matrix(3)
def test_axes_cover_the_data(scale, values):
    axes = axes_of(chart(values, values, scale).picture())
    for low, high in axes.get_xlim(), axes.get_ylim():
        assert low <= values[0] <= values[1] <= high
        assert low < high
    assert 1 <= len(visible_ticks(axes.yaxis)) <= 14


def test_line_chart_draws_its_points():
    picture = chart([1, 2, 3], [2, 4, 3]).picture()
    (line,) = axes_of(picture).lines
    assert (line.get_xydata().tolist(), line.get_marker()) == ([[1, 2], [2, 4], [3, 3]], "o")
    assert 'a <b> & "c"' in texts(picture.svg)
    assert texts(picture.svg, "title") == ["node 'one': 3 at the end"]


@pytest.mark.parametrize("value", [math.nan, math.inf, 1e308])
def test_values_of_a_diverged_run_leave_a_gap(value):
    broken = chart([0, 1, 2, 4, 5], [1, 2, value, 5, 6])
    assert not broken.is_empty()
    (line,) = [
        group for group in elements(broken.picture().svg, "g") if group.find("{*}title") is not None
    ]
    outline = line.find("{*}path").get("d")
    assert (outline.count("M"), outline.count("L"), len(line.findall(".//{*}use"))) == (2, 2, 4)
    assert chart([1], [value]).is_empty()


def test_a_constant_needs_two_points():
    assert chart([1, 2, 3], [0.1 + 0.2, 0.3, math.nan]).is_constant()
    assert chart([1, 2], [0, 0]).is_constant()
    assert not chart([1, 2], [1e-12, 2e-12]).is_constant()
    assert not chart([1], [2]).is_constant()
    assert not chart([], []).is_constant()


def test_chart_without_points():
    for empty in chart([], []), chart([1], [math.nan], "log"):
        assert empty.is_empty()
        assert "x" in texts(empty.picture().svg)


def test_long_lines_are_downsampled():
    x = np.arange(100_000)
    (line,) = axes_of(chart(x, np.sin(x / 1000)).picture()).lines
    assert (len(line.get_xdata()), line.get_marker()) == (800, "None")
    assert line.get_ydata() == pytest.approx(np.sin(line.get_xdata() / 1000), abs=1e-3)


@pytest.mark.parametrize("name", ["$a_b^$ %s%n \\", "</text><script/>&x;", '_a id="b"', "例 🙂"])
def test_names_are_neither_formulas_nor_markup(tmp_path, name):
    picture = LineChart("c", name, Axis(name), Axis(name), [Line(name, [1], [2])]).picture()
    html = render(tmp_path, "{{ macros.figure_grid([p, p]) }}", p=picture)
    check_self_contained(html)
    assert [text.strip() for text in texts(html)].count(name) == 2 * 4


def test_text_is_sanitized_and_shortened(tmp_path):
    html = render(tmp_path, "", title="<'&\">ä 例 🙂\n\0\x1b\x9b\udcff\uffff")
    assert texts(html, "h1") == ["<'&\">ä 例 🙂\n" + 5 * "\ufffd"]
    assert (label("äöüß", 4), label("äöüßx", 4)) == ("äöüß", "äöü…")


def test_staleness_histogram_is_normalized_and_rebinned():
    assert texts(bars.staleness_histogram({0: 1, 1: 3}).svg, "title") == ["0: 25 %", "1: 75 %"]
    wide = texts(bars.staleness_histogram({0: 1, 1: 1, 59: 2}).svg, "title")
    assert (len(wide), wide[0], wide[-1]) == (30, "0-1: 50 %", "58-59: 50 %")


def test_graph_shows_directions_and_unequal_weights():
    nodes = [graph.Node(f"node {number}") for number in range(3)]
    weights = {(0, 1): 0.5, (1, 0): 0.125, (1, 2): 0.25}
    picture = graph.diagram("g", "graph", nodes, weights)
    shapes = sorted(type(patch).__name__ for patch in axes_of(picture).patches)
    assert shapes == 3 * ["Circle"] + 2 * ["PathPatch"] + ["Polygon"]
    assert {"0.5 | 0.125", "0.25"} <= set(texts(picture.svg))
    assert "0 to 1: weight 0.5; 1 to 0: weight 0.125" in texts(picture.svg, "title")
    equal = graph.diagram("g", "graph", nodes, dict.fromkeys(weights, 0.25))
    assert "0.25" not in texts(equal.svg)


def test_edge_of_a_grid_curves_around_the_node_in_between():
    weights = dict.fromkeys([(0, 1), (1, 0), (0, 2), (2, 0)])
    picture = graph.diagram("g", "graph", 3 * [graph.Node("")], weights, columns=3)
    straight, curved = (edge.get_path().vertices[:, 1] for edge in axes_of(picture).patches[:2])
    assert np.ptp(straight) == 0 < np.ptp(curved)


def test_confusion_matrix_shows_counts_unless_it_is_large():
    counts = [(0, 0, 777), (1, 2, 444)]
    small = confusion_matrix("c", "matrix", ["0", "1", "2"], counts)
    assert len(axes_of(small).patches) == 2
    assert "444 of 444 samples of class 1 predicted as 2" in texts(small.svg, "title")
    assert "777" in texts(small.svg)
    large = texts(confusion_matrix("c", "matrix", list(map(str, range(100))), counts).svg)
    assert "777" not in large
    assert len(large) < 60


def test_layers_of_a_large_model_are_grouped_by_module():
    def means(blocks):
        rows = [
            {
                "position": 1,
                "name": "skipped_share",
                "subject": f"layer{block // 4}.{block % 4}.{layer}.weight",
                "value": block / 4,
                "node": 0,
            }
            for block in range(blocks)
            for layer in ("conv1", "conv2")
        ]
        return {line.name: line.y[1] for line in metric_chart(rows, "skipped_share", "epoch").lines}

    assert len(means(6)) == len(means(12)) == 12
    assert means(12)["layer2.3"] == 2.75
    assert (len(means(16)), means(16)["layer1"]) == (4, 1.375)


def test_primary_metric_comes_first():
    run = SimpleNamespace(
        tested_nodes=[0],
        metrics=["loss", "acc", "perplexity", "f1"],
        primary_metric="perplexity",
        charts=[],
    )
    names = [quantity.name for quantity in curves.quantities([run])]
    assert names[:5] == ["test_perplexity", "test_loss", "test_accuracy", "test_f1", "train_loss"]


def test_names_of_metrics_cannot_leave_the_directory():
    assert formats.Metric('a/b, "c"\n').file_stem == "a%2Fb%2C%20%22c%22%0A"
    rows = [{"node": 0, "position": 1, "name": "../x", "subject": "", "value": 1}]
    assert metric_chart(rows, "../x", "epoch").name == "protocol____x"


TABLE = Table(
    "t",
    "A table",
    [
        Column("run", "run"),
        Column("acc %", "acc", formats.Metric("acc").text),
        Column("sent", "bytes", formats.size),
    ],
    [
        {"run": 'a|b, "c" & <d>_{e}', "acc": 0.81234, "bytes": 1234567.0},
        {"run": "plain", "bytes": 0},
    ],
)


def test_csv_has_full_precision():
    assert TABLE.csv() == 'run,acc,bytes\n"a|b, ""c"" & <d>_{e}",0.81234,1234567\nplain,,0\n'


def test_table_as_markdown_latex_and_html(tmp_path):
    assert TABLE.markdown().splitlines() == [
        "| run | acc % | sent |",
        "|---|---:|---:|",
        r'| a\|b, "c" \& \<d>\_{e} | 81.23 | 1.2 MB |',
        "| plain | - | 0 B |",
    ]
    assert TABLE.latex().splitlines() == [
        r"\begin{tabular}{lrr}",
        r"\hline",
        r"run & acc \% & sent \\",
        r"\hline",
        r'a\textbar{}b, "c" \& \textless{}d\textgreater{}\_\{e\} & 81.23 & 1.2 MB \\',
        r"plain & - & 0 B \\",
        r"\hline",
        r"\end{tabular}",
    ]
    cells = texts(render(tmp_path, "{{ macros.table(t) }}", t=TABLE), "td")
    assert cells == ['a|b, "c" & <d>_{e}', "81.23", "1.2 MB", "plain", "-", "0 B"]


def test_a_latex_row_does_not_begin_with_a_bracket():
    table = Table("t", "A table", [Column("run", "run")], [{"run": "a"}, {"run": "[b] x"}])
    assert r"{}[b] x \\" in table.latex().splitlines()


def test_durations():
    expected = ["59.0 s", "2 min 05 s", "1 h 01 min", "inf s"]
    assert [formats.duration(seconds) for seconds in (59, 125, 3660, math.inf)] == expected
