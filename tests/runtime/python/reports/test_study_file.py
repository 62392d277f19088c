"""Parsing of study files, and the studies in scenarios/."""

from contextlib import closing
from pathlib import Path

import pytest

from caps_runtime import RunError
from caps_runtime.studies import study_file
from caps_runtime.studies.definition import Objective, Published
from caps_runtime.studies.planning import Options, check_options
from caps_runtime.studies.program import Queries
from caps_runtime.studies.source import Document
from caps_runtime.studies.text import shortest

STEPS = """
base = "base.toml"
seeds = [3, 4]
metric = "steps"
scale = 2
digits = 1
[[table]]
title = "Number of steps"
set = ["optimizer.lr=0.1"]
[[table.column]]
name = "1 epoch"
set = ["training.epochs=1"]
[[table.column]]
name = "2 epochs"
set = [
  "training.epochs=2",
]
[[table.row]]
name = "small"
set = ["training.batch_size=10"]
published = [10.5, "NC"]
[[table.row]]
name = "large, broken"
set = ["training.batch_size=20"]
published = ["NC", ""]
"""
ONE_TABLE = 'base = "b"\nseeds = [1]\n[[table]]\ntitle = "t"\n'
GRID = "grid = {lr = [1, 2]}\n"


def objective(_base, _cells, metric):
    return Objective(metric or "acc")


def accept_metric(_entry, _base, _tables):
    pass


def parse(text):
    return study_file.parse(Document(text, Path("x.toml")), "x", objective, accept_metric)


def row_settings(keys):
    return [row[0].settings for row in parse(ONE_TABLE + keys).tables[0].rows]


def test_a_study_has_a_cell_for_each_row_and_column():
    study = parse(STEPS)
    assert study.seeds == [3, 4]
    ((first, second), (third, fourth)) = study.tables[0].rows
    assert second.name == "number-of-steps/small/2-epochs"
    assert second.settings == ("optimizer.lr=0.1", "training.batch_size=10", "training.epochs=2")
    assert third.name == "number-of-steps/large-broken/1-epoch"
    assert first.published == Published((10.5,))
    assert second.published == Published(diverged=1)
    assert not fourth.published


def test_tables_share_rows_and_columns():
    shared, own = parse("""
        base = "base.toml"
        seeds = [1]
        column = [{name = "1 epoch", set = ["training.epochs=1"]}]
        row = [{name = "small", published = [10]}, {name = "large"}]
        table = [{title = "All", set = ["a=1"]}, {title = "Own row", row = [{name = "tiny"}]}]
    """).tables
    small, large = shared.cells
    assert small.published.values == (10,)
    assert (large.name, large.settings) == ("all/large/1-epoch", ("a=1", "training.epochs=1"))
    assert [cell.name for cell in own.cells] == ["own-row/tiny/1-epoch"]


@pytest.mark.parametrize(
    ("old", "new", "place", "message"),
    [
        ("metric =", "metri =", ":4", "did you mean 'metric'?"),
        ('base = "base.toml"', "", "", "base is missing"),
        ('title = "Number of steps"', "", ":7", "title is missing"),
        ("[3, 4]", "[]", ":3", "one or more"),
        ("[3, 4]", "[3, 3]", ":3", "distinct"),
        ("[3, 4]", '[3, "4"]', ":3", "seeds: expected an integer"),
        ('"training.epochs=2"', "2", ":15", "set: expected a string"),
        ('[10.5, "NC"]', "[10.5]", ":21", "an array of 2 values"),
        ('[10.5, "NC"]', '[10.5, "good"]', ":21", 'a number, "NC"'),
        ('[10.5, "NC"]', "[10.5, [[1]]]", ":21", 'a number, "NC"'),
        ('"2 epochs"', '"1 epoch"', ":18", "duplicate cell name"),
        ('"steps"', '"bytes_to_target"', ":4", "to a [[secondary]] table"),
        ("digits = 1", "digits = 10", ":6", "from 0 to 9"),
        ("[[table.row]]", "[[table.rows]]", ":18", "unknown key 'rows'"),
        ("scale = 2", "scale = ", ":5:9", "Invalid value"),
        ("scale = 2", "scale = " + "[" * 5000, "", "nested"),
        ("scale = 2", "target = 0.8", ":5", "target is unused"),
        ("scale = 2", "target = 80", ":5", "in (0, 1]"),
        ("scale = 2", 'secondary = [{metric = "bytes_to_target"}]', ":5", "top-level key target"),
        ("scale = 2", 'row = [{name = "unused"}]', ":5", "every table defines its own rows"),
    ],
    ids=lambda value: value[:20],
)
def test_mistakes_are_reported_with_their_line(old, new, place, message):
    with pytest.raises(RunError) as caught:
        parse(STEPS.replace(old, new, 1))
    assert caught.value.exit_code == 2
    assert str(caught.value).startswith(f"x.toml{place}: ")
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("folds = 1", "2 or more"),
        ("grid = 3", "a table of keys"),
        ("grid = {lr = []}", "an array of values"),
        ("grid = {lr = [[2020-01-01]]}", "a number, a string, a boolean or an array"),
        (
            "[table.grid]\n" + "".join(f"k{index} = [1, 2]\n" for index in range(17)),
            "at most 100000",
        ),
        ("trials = 3", "must be given together"),
        ("random = {lr = [1]}", "must be given together"),
        ("trials = 3\nrandom = {lr = {from = 0, to = 1, log = true}}", "0 < a"),
        ("trials = 3\nrandom = {lr = {from = 0, up = 1}}", "from, to and log"),
        (GRID + 'stopping = "soon"', '"halving" or "none"'),
        (GRID + "min_epochs = 2", "min_epochs: requires stopping"),
        (GRID + 'stopping = "median"\neta = 2', "eta: requires stopping"),
        ('stopping = "median"', "requires a search"),
    ],
    ids=lambda value: value[:20],
)
def test_invalid_searches_are_rejected(keys, message):
    with pytest.raises(RunError, match=message):
        parse(ONE_TABLE + keys)


def test_a_grid_varies_the_alphabetically_last_key_first():
    rows = parse(ONE_TABLE + 'grid = {"a.on" = [true, "x"], "a.lr" = [0.1, 1e-4]}').tables[0].rows
    names = ["lr 0.1, on true", "lr 0.1, on x", "lr 1e-04, on true", "lr 1e-04, on x"]
    assert [row[0].row for row in rows] == names
    assert rows[1][0].settings == ("a.lr=0.1", "a.on=x")


def test_a_grid_can_vary_an_array():
    assert row_settings('grid = {a = [[1, 2], ["b"]]}') == [("a=[1, 2]",), ('a=["b"]',)]


def test_numbers_name_directories_as_the_program_prints_them():
    texts = ["0", "1", "0.001", "5e-04", "0.00125", "1e+05", "120000", "1e+300", "-2.5", "nan"]
    assert [shortest(float(text)) for text in texts] == texts


def test_exponents_of_opposite_sign_name_different_directories():
    (table,) = parse(ONE_TABLE + "grid = {rho = [1e-5, 1e5]}").tables
    assert [cell.name for cell in table.cells] == ["t/rho-1e-05/value", "t/rho-1e05/value"]
    assert [cell.matches("rho 1e+05") for cell in table.cells] == [False, True]


def test_a_random_search_is_reproducible_and_extensible():
    space = "random = {lr = {from = 1e-3, to = 1, log = true}, n = {from = 1, to = 9}}\n"
    rows = row_settings(space + "trials = 2")
    assert rows == [("lr=0.0178", "n=7"), ("lr=0.001", "n=3")]
    assert row_settings(space + "trials = 3")[:2] == rows


def test_rounding_keeps_random_values_in_their_range():
    rows = row_settings("trials = 20\nrandom = {beta = {from = 0.999, to = 0.9999}}")
    assert all(0.999 <= float(setting.removeprefix("beta=")) <= 0.9999 for (setting,) in rows)


def test_tables_do_not_overwrite_each_others_results():
    with pytest.raises(RunError, match=r"x.toml:7: title: another table also writes to .* 't'"):
        parse(ONE_TABLE + GRID + '[[table]]\ntitle = "T*"\ngrid = {lr = [3]}')


@pytest.mark.parametrize(
    "text",
    [
        "scale = nan\n" + ONE_TABLE + GRID,
        "tolerance = inf\n" + ONE_TABLE + GRID,
        ONE_TABLE + 'row = [{name = "a", published = [nan]}]',
    ],
)
def test_numbers_that_json_lacks_are_rejected(text):
    with pytest.raises(RunError, match="expected a finite number"):
        parse(text)


def test_a_random_search_skips_repeated_configurations():
    rows = row_settings("trials = 50\ngrid = {lr = [0.1]}\nrandom = {lr = [0.1, 0.2]}")
    assert rows == [("lr=0.1",), ("lr=0.2",)]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (Options(settings=("seed=3",)), "sets the seed"),
        (Options(seeds=3), "lists only 2"),
        (Options(only=("small", "typo")), "--only typo:"),
        (Options(settings=("training={batch_size=5}",)), "distinguish"),
    ],
)
def test_options_that_a_study_cannot_honor_are_rejected(options, message):
    with pytest.raises(RunError, match=message):
        check_options(parse(STEPS), options)


@pytest.mark.parametrize("text", ["Small/2_epochs", "Small / 2 epochs", "/small/2-"])
def test_cells_are_selected_by_label_or_path(text):
    cells = parse(STEPS).tables[0].cells
    assert [cell.matches(text) for cell in cells] == [False, True, False, False]


def test_every_cell_of_the_shipped_studies_is_valid():
    files = list((Path(__file__).parents[4] / "scenarios").rglob("*.study.toml"))
    assert len(files) > 10
    with closing(Queries([])) as queries:
        for file in files:
            study = study_file.parse(Document.read(file), "x", objective, accept_metric)
            check_options(study, Options())
            for cell in (cell for table in study.tables for cell in table.cells):
                queries.scenario(study.base, cell.settings)


def test_a_search_needs_the_direction_of_its_metric():
    search = 'metric = "virtual_seconds"\n' + ONE_TABLE + GRID
    with pytest.raises(RunError, match='add best = "smallest" or'):
        parse(search)
    assert parse('best = "smallest"\n' + search).smallest
