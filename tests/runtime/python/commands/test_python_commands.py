"""How the program hands commands over to Python."""

import os
import subprocess
import venv
from pathlib import Path
from xml.etree import ElementTree

import pytest

from caps_runtime.figures import style
from caps_runtime.figures.series import series_figure


@pytest.fixture(scope="module")
def bare_python(tmp_path_factory):
    """An interpreter without any library."""
    folder = tmp_path_factory.mktemp("bare")
    venv.create(folder, symlinks=True)
    return folder / "bin/python3"


@pytest.mark.parametrize("command", ["report", "compare", "study"])
@pytest.mark.matrix(3)
def test_python_parses_the_options(sandbox, command):
    assert f"\n  {command} " in sandbox.command("--help-all")
    manual = sandbox.command("document", "man")
    assert rf"caps_runtime {command} \-\-help" in manual
    output = sandbox.command(command, "x", "--no-such-option", code=2)
    assert output.startswith("error: ") and output.count("\n") == 1
    assert f"--no-such-option; see caps_runtime {command} --help" in output
    assert "must follow the command" in sandbox.command("--seed=1", command, "x", code=2)


def test_bash_completes_the_options(sandbox):
    script = sandbox.command("document", "bash")
    script += (
        'COMP_WORDS=(caps_runtime report --t); COMP_CWORD=2; _caps_runtime; echo "${COMPREPLY[@]}"'
    )
    path = f"{Path(os.environ['CAPS_RUNTIME']).parent}:{os.environ['PATH']}"
    environment = {**sandbox.environment, "PATH": path}
    options = subprocess.check_output(["bash", "-c", script], env=environment, text=True)
    assert {"--tables", "--threads", "--trust"} <= set(options.split())


def test_nothing_is_loaded_from_the_current_directory(sandbox):
    for module in ("argparse", "caps_runtime", "linecache", "matplotlib", "pandas"):
        (sandbox.path / f"{module}.py").write_text("import os; os._exit(77)")
    (sandbox.path / "matplotlibrc").write_bytes(b"\xff")  # reading it fails
    assert "--charts" in sandbox.command("report", "--help")


def test_missing_python_is_explained(sandbox):
    sandbox.environment["CAPS_PYTHON"] = "/missing"
    output = sandbox.command("study", "x", code=2)
    assert "CAPS_PYTHON: cannot start /missing" in output and "pandas" in output
    sandbox.environment["CAPS_PYTHON"] = "false"
    assert "false cannot import the package" in sandbox.command("study", "x", code=2)


def test_missing_libraries_are_named(sandbox, bare_python):
    sandbox.environment["CAPS_PYTHON"] = str(bare_python)
    output = sandbox.command("report", "x", code=2)
    assert output.startswith("error: ") and output.count("\n") == 1
    assert f"`{bare_python} -m pip install pandas matplotlib jinja2`" in output
    assert "or set CAPS_PYTHON to another interpreter" in output


def test_the_builds_python_stands_in_for_one_without_the_libraries(sandbox, bare_python):
    del sandbox.environment["CAPS_PYTHON"]
    sandbox.environment["PATH"] = str(bare_python.parent)
    sandbox.environment["VIRTUAL_ENV"] = str(bare_python.parents[1])
    assert "--charts" in sandbox.command("report", "--help")


def test_a_series_figure_shows_untrusted_text_as_it_is():
    series = [{"node": 0, "points": [[0, 1], [1, 0.5]]}, {"node": -1, "points": [[2, None]]}]
    plot = {"metric": "</text> $\\bad$\0!", "axis": "step", "series": series}
    figure = series_figure(plot)
    assert figure.axes[0].lines[0].get_xydata().tolist() == series[0]["points"]
    svg = style.to_svg(figure, plot["metric"])
    texts = set(ElementTree.fromstring(svg).itertext())
    assert {"</text> $\\bad$ !", "step", "node 0", "all nodes"} <= texts
    assert style.to_svg(series_figure(plot), plot["metric"]) == svg


@pytest.mark.long
def test_the_debugger_saves_plots(sandbox):
    sandbox.train("tiny", "training.epochs=1")
    plots = ["--command=plot loss --png a", "--command=plot loss --svg b"]
    assert "plotted loss into b" in sandbox.command("replay", "out", *plots)
    assert (sandbox.path / "a").read_bytes().startswith(b"\x89PNG")
    assert "node 0" in ElementTree.parse(sandbox.path / "b").getroot().itertext()
    assert "a: file already exists" in sandbox.command("replay", "out", plots[0], code=2)
    sandbox.command("replay", "out", "--command=plot loss --svg --force a")
    assert not (sandbox.path / "a").read_bytes().startswith(b"\x89PNG")
