"""Runs ShellCheck on new shell scripts."""

import re
import subprocess
import sys

from new_files import ROOT, new_files


def is_shell_script(file):
    with file.open("rb") as content:
        return file.suffix == ".sh" or re.match(rb"#!.*\b(ba)?sh\b", content.readline(100))


scripts = [file for file in new_files() if file.is_file() and is_shell_script(file)]
sys.exit(subprocess.call(["shellcheck", "--shell=bash", *scripts], cwd=ROOT))
