"""Lists the files that the linters and the type checker cover: those added since release 0.1.0."""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RELEASE = "a0124260"
#: Makes ctest report an entry as skipped.
SKIPPED = 77


def git(*arguments):
    """Returns the paths that a command prints."""
    # In a container, the clone often belongs to another user.
    command = ["git", "-c", f"safe.directory={ROOT}", "-C", ROOT, *arguments]
    return subprocess.check_output(command, text=True).splitlines()


def new_files():
    """Returns their paths, without older files that have moved. Exits if git cannot tell."""
    try:
        added = git("diff", "--name-only", "--diff-filter=A", "--find-renames", "-l0", RELEASE)
    except (FileNotFoundError, subprocess.CalledProcessError):
        with open(os.environ.get("CAPS_SKIPPED_TESTS", "/dev/stderr"), "a") as skipped:
            print(f"checks of new files: need git, and a clone with commit {RELEASE}", file=skipped)
        sys.exit(SKIPPED)
    return [ROOT / name for name in added + git("ls-files", "--others", "--exclude-standard")]
