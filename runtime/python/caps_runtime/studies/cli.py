"""The command line of `caps_runtime study`: parses the options, and prints the results."""

from __future__ import annotations

import argparse
import json
import signal
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._commands import ArgumentParser

if TYPE_CHECKING:
    from .runner import Finished


def main(arguments: list[str]) -> int:
    parsed = _parser().parse_args(arguments)
    # Imported only now, so that --help is fast.
    from .planning import Options
    from .runner import read_file, run_study

    # Treat these like Ctrl-C, unless they are ignored, as SIGHUP is under nohup.
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) == signal.SIG_DFL:
            signal.signal(number, signal.default_int_handler)
    options = Options(
        settings=tuple(parsed.set),
        out=parsed.out,
        only=tuple(parsed.only),
        seeds=parsed.seeds,
        jobs=parsed.jobs,
        threads=parsed.threads,
        plugins=tuple(parsed.plugin),
        slurm=parsed.slurm,
    )
    log = (lambda line: None) if parsed.json else _print_progress
    finished = run_study(*read_file(parsed.study), options, log)
    text = json.dumps(_json(finished), indent=2) + "\n" if parsed.json else f"\n{finished.markdown}"
    print(text, end="", flush=True)
    return finished.failure()[0]


def _parser() -> ArgumentParser:
    parser = ArgumentParser(
        "study",
        "Run or resume a parameter sweep and tabulate its results next to published values.",
    )
    add = parser.add_argument
    repeatable: dict[str, Any] = {"action": "append", "default": []}
    add("study", type=Path, help="Study file (TOML)")
    add(
        "--set",
        **repeatable,
        metavar="KEY=VALUE",
        help="Override a key in every scenario; repeatable",
    )
    add(
        "--out",
        type=Path,
        metavar="PATH",
        help="Output directory; completed runs in it are reused [runs/<study>]",
    )
    add(
        "--only",
        **repeatable,
        metavar="TEXT",
        help="Run only cells whose name (table/row/column) contains this text; "
        "/row/ matches a row exactly; repeatable",
    )
    add(
        "--seeds",
        type=_up_to(1000),
        metavar="N",
        help="Use only the first N seeds of the study [all]",
    )
    add("--jobs", type=_up_to(1024), metavar="N", help="Number of concurrent runs [1]")
    add("--threads", type=_up_to(1024), metavar="N", help="Compute threads per run [cores / jobs]")
    add(
        "--slurm",
        action="store_true",
        help="Start each run as a step of the current Slurm job, whose --ntasks and "
        "--cpus-per-task are then the defaults of --jobs and --threads",
    )
    add(
        "--plugin",
        **repeatable,
        metavar="PATH",
        help="Load components from a plugin (shared library); repeatable",
    )
    add("--json", action="store_true", help="Print the result as JSON")
    return parser


def _up_to(limit: int) -> Callable[[str], int]:
    def convert(text: str) -> int:
        if not text.isdecimal() or not 1 <= int(text) <= limit:
            raise argparse.ArgumentTypeError(f"expected an integer from 1 to {limit}, found {text}")
        return int(text)

    return convert


def _print_progress(line: str) -> None:
    with suppress(OSError):  # a closed pipe or terminal must not end the training
        print(line, flush=True)


def _json(finished: Finished) -> dict[str, Any]:
    from .summary import sample_json, table_json, wall_seconds

    study = finished.study
    return {
        "study": study.name,
        "folder": str(finished.folder),
        "exit_code": finished.failure()[0],
        "value": study.metric.name,
        "scale": study.metric.scale,
        "seeds": study.seeds,
        "tolerance": study.tolerance,
        "runs_made": finished.runs_made,
        "runs_before": finished.runs_before,
        "tables": [table_json(study, table) for table in finished.tables],
        "wall_seconds": sample_json(wall_seconds(finished.trials)),
    }
