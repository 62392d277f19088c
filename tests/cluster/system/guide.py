"""Extracts commands from the guide to schedulers."""

import re
from pathlib import Path

GUIDE = Path(__file__).resolve().parents[3] / "runtime/cluster/launchers.md"


def code_block(containing):
    """Returns the only code block with this text."""
    blocks = re.findall(r"^```\w+\n(.*?)^```$", GUIDE.read_text(), re.DOTALL | re.MULTILINE)
    (block,) = (x for x in blocks if containing in x)
    return block
