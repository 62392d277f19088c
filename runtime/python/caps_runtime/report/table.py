"""A table of results, as CSV, Markdown or LaTeX. templates/macros.html renders it as HTML."""

from __future__ import annotations

import csv
import io
import math
import re
import unicodedata
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from .._csv_text import with_formula_guard
from .formats import Format

#: Characters that are likely in the name of a method or setting, and that pdfLaTeX does not read.
_MATH_SYMBOLS = {
    **{
        letter: unicodedata.name(letter).split()[-1].lower().replace("lamda", "lambda")
        for letter in map(chr, range(0x3B1, 0x3CA))  # alpha to omega
        if letter != "\N{GREEK SMALL LETTER OMICRON}"
    },
    **{letter: unicodedata.name(letter).split()[-1].title() for letter in "ΓΔΘΞΠΣΦΨΩ"},
    **{"Λ": "Lambda", "±": "pm", "≤": "leq", "≥": "geq", "≈": "approx", "∞": "infty"},
    **{"→": "rightarrow", "←": "leftarrow", "↑": "uparrow", "↓": "downarrow", "≠": "neq"},
    **{"✓": "surd", "✔": "surd", "✗": "times", "✘": "times", "∇": "nabla"},
}
_LATEX_ESCAPES = str.maketrans(
    {
        "\\": r"\textbackslash{}",
        "~": r"\textasciitilde{}",
        "^": r"\textasciicircum{}",
        "<": r"\textless{}",
        ">": r"\textgreater{}",
        "|": r"\textbar{}",
        **{character: f"$\\{name}$" for character, name in _MATH_SYMBOLS.items()},
        "†": r"$^\dagger$",
        "\N{MINUS SIGN}": "$-$",
        "\n": " ",
        **{character: f"\\{character}" for character in "&%$#_{}"},
    }
)
#: Matches what pdfLaTeX cannot print without a package. It has most accented Latin letters.
_FOREIGN_CHARACTER = re.compile(
    "[«»ÐðÞþĄąĐđĘęĦħĮįĸĿŀŉŊŋŦŧŲųſ]|[^\x00-\u017f\u2013\u2014\u2018\u2019\u201c\u201d…€]"
)
#: This command exists in the engines that read all of Unicode.
_IF_UNICODE = r"\ifdefined\Umathchar"


class Column(NamedTuple):
    """A column of a table.

    Attributes:
        key: The name in CSV, and of the field in each row.
        format: Displays a number; None for a column of text.
    """

    title: str
    key: str
    format: Format | None = None


@dataclass
class Table:
    """Rows of values by column key. A missing value is absent or None, and shows as "-".

    Attributes:
        name: The file name, without a suffix.
    """

    name: str
    title: str
    columns: Sequence[Column]
    rows: Sequence[Mapping[str, Any]]

    def cells(self) -> list[list[str]]:
        """Return the rows as they are displayed."""
        return [
            [_display(column, row.get(column.key)) for column in self.columns] for row in self.rows
        ]

    def split(self, width: int) -> list[Table]:
        """Return tables that each have the first column and at most `width` of the others."""
        first, *others = self.columns
        size = math.ceil(len(others) / math.ceil(len(others) / width))
        return [
            replace(self, columns=[first, *others[start : start + size]])
            for start in range(0, len(others), size)
        ]

    def csv(self) -> str:
        """Return the column keys and the values at full precision."""
        text = io.StringIO()
        writer = csv.writer(text, lineterminator="\n")
        writer.writerow(with_formula_guard(column.key) for column in self.columns)
        writer.writerows(
            [_exact(row.get(column.key)) for column in self.columns] for row in self.rows
        )
        return text.getvalue()

    def markdown(self) -> str:
        def line(cells: Sequence[str]) -> str:
            return f"| {' | '.join(map(markdown_text, cells))} |\n"

        rule = "".join("---:|" if column.format else "---|" for column in self.columns)
        header = line([column.title for column in self.columns])
        return f"{header}|{rule}\n" + "".join(map(line, self.cells()))

    def latex(self) -> str:
        """Return a `tabular` environment."""

        def line(cells: Sequence[str]) -> str:
            return latex_row(map(latex_text, cells))

        alignment = "".join("r" if column.format else "l" for column in self.columns)
        parts = [
            f"\\begin{{tabular}}{{{alignment}}}\n",
            line([column.title for column in self.columns]),
            "".join(map(line, self.cells())),
            "\\end{tabular}\n",
        ]
        text = "\\hline\n".join(parts)
        return latex_remedy(text) + text


def markdown_text(text: str) -> str:
    """Escape `text` for a cell of a Markdown table."""
    return re.sub(r"[|\\`*_<[$~&]", r"\\\g<0>", text).replace("\n", " ")


def latex_text(text: str) -> str:
    """Escape `text` for LaTeX. pdfLaTeX prints the code point of a character that it lacks."""
    return _FOREIGN_CHARACTER.sub(
        lambda found: rf"{{{_IF_UNICODE} {found[0]}\else[U+{ord(found[0]):04X}]\fi}}",
        unicodedata.normalize("NFC", text).translate(_LATEX_ESCAPES),
    )


def latex_remedy(latex: str) -> str:
    """Return a comment on the characters that `latex_text` has replaced for pdfLaTeX, if any."""
    return (
        "% pdfLaTeX prints [U+...] for characters that it lacks. To print them, use LuaLaTeX\n"
        "% with a font that has them: \\usepackage{fontspec}\\setmainfont{FONT}\n"
        if _IF_UNICODE in latex
        else ""
    )


def latex_row(cells: Iterable[str]) -> str:
    """Join cells, which are LaTeX already, to a line of a `tabular` environment."""
    text = " & ".join(cells)
    # The previous row's line break would take a leading [ or * for its own argument.
    return ("{}" if text.startswith(("[", "*")) else "") + text + " \\\\\n"


def _display(column: Column, value: Any) -> str:
    return "-" if value is None else (column.format or str)(value)


def _exact(value: Any) -> Any:
    return (
        repr(float(value)).removesuffix(".0")
        if isinstance(value, float)
        else with_formula_guard(value)
    )
