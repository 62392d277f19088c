"""No scenario or study in scenarios/ warns, unless the warning is what it demonstrates.

`check` covers every scenario and every cell of a study. Some warnings appear only in a run, so the
scenarios with faults, stragglers and message loss also run.
"""

import json
import os
import tomllib
from contextlib import ExitStack, closing, contextmanager
from fnmatch import fnmatch
from pathlib import Path

import pytest

from caps_runtime.studies import study_file
from caps_runtime.studies.definition import Objective
from caps_runtime.studies.program import Queries
from caps_runtime.studies.source import Document
from conftest import LONG_TESTS, matrix_cases

FOLDER = Path(__file__).parents[4] / "scenarios"
FILES = sorted(str(file.relative_to(FOLDER)) for file in FOLDER.rglob("*.toml"))
STUDIES = [name for name in FILES if name.endswith(".study.toml")]
SCENARIOS = [
    name for name in FILES if not name.endswith((".study.toml", ".base.toml", "pyproject.toml"))
]

OVERRUN = "lr_schedule.length: is never completed"
#: Parts of the warnings that files demonstrate, by pattern of the file's name.
DEMONSTRATED = {
    # The baseline that loses 3 to 16 points of accuracy against CaPS.
    "reproductions/caps/*/random_k.toml": ["random_k may lose accuracy"],
    # Two flaws of the published schedule: it outlasts the run, and a warm-up of 1 epoch is none.
    "reproductions/lars/small.toml": [OVERRUN],
    "reproductions/lars/large.study.toml": [OVERRUN],
    "reproductions/lars/warmup.study.toml": [OVERRUN, "lr_schedule.warmup: has no effect"],
    # The published program combines momentum with stale gradients, and these show the result.
    **{
        f"reproductions/ps/{name}.study.toml": ["async_sgd may be unstable"]
        for name in ("compensation", "delays", "momentum", "slower", "speed", "spread")
    },
    "studies/frontier/async_diloco.study.toml": ["async_diloco may be unstable"],
}

TEXT = ["data.name=text", "data.path=/usr/share/games/fortunes/cookie"]
#: Replacements for the datasets that `bootstrap` does not install.
STAND_INS = {
    **{name: ["data.name=fashion_mnist"] for name in ("mnist", "cifar10", "cifar100")},
    "text": TEXT,
    "tiny_shakespeare": TEXT,
}
#: These tasks need other packages or the user's files. A linear model replaces them, so that the
#: other settings are checked. The tests in third_party/ run the tasks themselves.
FOREIGN_TASKS = (
    "caps_tasks.py",
    "heart_disease.py",
    "image_folder.py",
    "torchvision_ring.py",
    "lars_task.py",
    "gpt_task.py",
)
STAND_IN_TASK = [
    f"task.python={Path(__file__).parents[1]}/tasks/stand_in.py:make_task",
    "evaluation.per_client=false",
]
PLUGINS = {
    "examples/protocols/relay_sgd/scenario.toml": "CAPS_RELAY_SGD",
    "examples/protocols/walkman/scenario.toml": "CAPS_WALKMAN",
}


@pytest.fixture(scope="module")
def queries():
    with closing(Queries([])) as result:
        yield result


def replacements(queries, file, settings):
    """Returns the settings that let a scenario run with only the test dependencies."""
    if variable := PLUGINS.get(str(file.relative_to(FOLDER))):
        return [f"plugins.load=['{os.environ[variable]}']"]
    resolved = tomllib.loads(queries.scenario(file, settings)["toml"])
    if task := resolved.get("task", {}).get("python"):
        return STAND_IN_TASK if any(name in task for name in FOREIGN_TASKS) else []
    return STAND_INS.get(resolved.get("data", {}).get("name"), [])


def overrides(queries, file, settings):
    return [f"--set={text}" for text in [*settings, *replacements(queries, file, settings)]]


def checked_warnings(box, queries, file, settings=()):
    flags = ["--json", "--trust", *overrides(queries, file, settings)]
    output = box.command("check", str(file), *flags)
    return json.loads(output[output.index("{") :])["warnings"]


def run_warnings(box, queries, file, settings=()):
    flags = ["--out=out", "--force", "--quiet", "--threads=1", "--set=recording.level=metrics"]
    box.command(f"--scenario={file}", *flags, *overrides(queries, file, settings))
    return json.loads((box.path / "out/summary.json").read_text())["warnings"]


@contextmanager
def cells_of(name):
    """Yields the base scenario and the settings of each cell of a study, by the cell's name.

    A cell that is tuned gets the middle one of its candidates.
    """
    with ExitStack() as stack:  # a base that is a table is a temporary file
        study = study_file.parse(
            Document.read(FOLDER / name),
            "study",
            lambda _cells, metric: Objective(metric or "acc"),
            lambda *_: None,
            before=(),
            after=(),
            stack=stack,
        )
        result = {}
        for cell in study.cells:
            tuned = cell.candidates[len(cell.candidates) // 2].settings if cell.candidates else ()
            # The shipped studies are run from the top of the repository.
            settings = [text.replace('="scenarios/', f'="{FOLDER}/') for text in cell.settings]
            result[cell.name] = cell.base.resolve(), [*settings, *tuned]
        yield result


def assert_only_demonstrated(name, warnings, is_complete=True):
    """`warnings` has a list for each cell, or for the scenario."""
    shown = next((parts for key, parts in DEMONSTRATED.items() if fnmatch(name, key)), [])
    found = [f"{cell}: {text}" for cell, texts in warnings.items() for text in texts]
    others = [line for line in found if not any(part in line for part in shown)]
    assert not others, "\n".join(others)
    for part in shown if is_complete else []:
        assert any(part in line for line in found), f"no longer demonstrates: {part}"


@pytest.mark.parametrize("name", SCENARIOS)
@pytest.mark.matrix(26)
def test_check_of_a_scenario(shared_sandbox, queries, name):
    assert_only_demonstrated(name, {name: checked_warnings(shared_sandbox, queries, FOLDER / name)})


@pytest.mark.parametrize("name", STUDIES)
@pytest.mark.matrix(16)
def test_check_of_every_cell(shared_sandbox, queries, name):
    with cells_of(name) as cells:
        warnings = {
            cell: checked_warnings(shared_sandbox, queries, *scenario)
            for cell, scenario in matrix_cases(20, cells.items())
        }
    assert_only_demonstrated(name, warnings, is_complete=LONG_TESTS)


#: The scenarios that take seconds or a few minutes: the top folder and the example protocols.
RUNS = [name for name in SCENARIOS if "/" not in name or name.startswith("examples/protocols/")]
#: Those among them that plan faults, stragglers or message loss, and take only seconds.
SHORT_RUNS = ["stragglers.toml", "examples/protocols/walkman/scenario.toml"]


@pytest.mark.parametrize(
    "name",
    [name if name in SHORT_RUNS else pytest.param(name, marks=pytest.mark.long) for name in RUNS],
)
def test_run_of_a_scenario(shared_sandbox, queries, name):
    assert_only_demonstrated(name, {name: run_warnings(shared_sandbox, queries, FOLDER / name)})


@pytest.mark.long
@pytest.mark.parametrize("name", ["stragglers.study.toml", "bench/orphans.study.toml"])
def test_run_of_every_cell(shared_sandbox, queries, name):
    with cells_of(name) as cells:
        warnings = {
            cell: run_warnings(shared_sandbox, queries, *scenario)
            for cell, scenario in cells.items()
        }
    assert_only_demonstrated(name, warnings)
