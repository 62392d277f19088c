"""Runs clang-tidy on new C++ files, or on all that are in the given paths.

check_cpp.py BUILD [PATH...]

Most of the time goes into the headers of LibTorch and CAF. So the files that the build compiles as
one unit are checked as one, too.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections import defaultdict
from itertools import pairwise
from pathlib import Path

from new_files import ROOT, git, new_files

SUFFIXES = ".cpp", ".hpp"


def units_of(build):
    """Returns the compiler's arguments for each source. Those of a unit are the same object."""
    result = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file, arguments = Path(entry["file"]), tuple(shlex.split(entry["command"]))
        if file.parent.name == "Unity":
            members = re.findall(r'#include "(.*)"', file.read_text())
            result.update(dict.fromkeys(map(Path, members), arguments))
        elif not file.is_relative_to(build):
            result[file] = arguments
    return result


def nearest_source(file, sources):
    """Returns the source whose flags suit `file`, which may be a header."""
    if (own := file.with_suffix(".cpp")) in sources:
        return own
    return max(sources, key=lambda source: len(os.path.commonpath([source, file])))


def clang_flags(arguments):
    """Returns the flags of a GCC command that decide what the code means, with GCC's libraries."""

    def ask_gcc(option):
        return subprocess.check_output([arguments[0], option], text=True).strip()

    flags = [
        f"--gcc-install-dir={Path(ask_gcc('-print-libgcc-file-name')).parent}",
        f"--sysroot={ask_gcc('-print-sysroot')}",
        f"-idirafter{Path(arguments[0]).parents[1] / 'include'}",
    ]
    for previous, argument in pairwise(arguments):
        if argument.startswith(("-D", "-I", "-isystem", "-std=")) or previous == "-isystem":
            flags.append(argument)
    return flags


def is_clean(files, arguments):
    """Prints the findings in `files`."""
    with tempfile.NamedTemporaryFile("w", suffix=".cpp") as unit:
        unit.writelines(f'#include "{file}" // NOLINT\n' for file in files)
        unit.flush()
        names = "|".join(re.escape(str(file)) for file in files)
        options = "--quiet", f"--config-file={ROOT}/.clang-tidy", f"--header-filter=^({names})$"
        command = ["clang-tidy-22", *options, unit.name, "--", *clang_flags(arguments)]
        return subprocess.call(command) == 0


def main(build, *paths):
    files = [ROOT / name for name in git("ls-files", "--", *paths)] if paths else new_files()
    units = units_of(Path(build).resolve())
    groups = defaultdict(list)
    for file in files:
        if file.suffix in SUFFIXES:
            groups[units[nearest_source(file, units)]].append(file)
    if paths and not groups:
        sys.exit(f"error: no C++ files in {' '.join(paths)}")
    failures = sum(not is_clean(members, arguments) for arguments, members in groups.items())
    print(f"{failures} of {len(groups)} units have findings")
    return failures > 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
