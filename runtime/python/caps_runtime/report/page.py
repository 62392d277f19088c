"""Renders the HTML pages of `caps_runtime report` and `study`.

They are self-contained, are also well-formed XML, and use no scripts.
"""

from __future__ import annotations

import itertools
import re
from pathlib import Path
from typing import Any

import jinja2

_TEMPLATES = Path(__file__).with_name("templates")
_ID_START = re.compile(r' id="|href="#|url\(#')
_INVALID_IN_XML = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff]")


def render(template: Path, **context: Any) -> str:
    """Render a Jinja template, escaping all values.

    The template extends "page.html" and may import "macros.html", both in templates/.
    """
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader([template.parent, _TEMPLATES]),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    page = environment.get_template(template.name).render(context)
    return _INVALID_IN_XML.sub("\ufffd", _with_unique_ids(page))


def _with_unique_ids(page: str) -> str:
    """Prefix the identifiers in each figure, because matplotlib uses the same ones in all."""
    numbers = itertools.count(1)

    def prefixed(figure: re.Match[str]) -> str:
        replacement = rf"\g<0>f{next(numbers)}-"
        return re.sub("<[^>]*>", lambda tag: _ID_START.sub(replacement, tag[0]), figure[0])

    return re.sub(r"<svg .*?</svg>", prefixed, page, flags=re.DOTALL)
