"""Runs Oxlint on new TypeScript and JavaScript files. The argument is a directory for it."""

import subprocess
import sys

from new_files import ROOT, new_files

SUFFIXES = ".js", ".mjs", ".ts", ".tsx"

files = [file for file in new_files() if file.suffix in SUFFIXES]
npx = ["npx", "--yes", "--cache", sys.argv[1], "oxlint@1.101.0"]
sys.exit(subprocess.call([*npx, "--deny-warnings", *files], cwd=ROOT))
