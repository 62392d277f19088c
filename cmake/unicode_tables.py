"""Writes the tables of messages/base/unicode_text.cpp, from Python's Unicode database.

unicode_tables.py OUTPUT
"""

import sys
import unicodedata
from collections.abc import Iterable
from pathlib import Path

#: A replacement has at most this many characters. Only ligatures of whole words have more.
REPLACEMENT_MAX = 4
HANGUL_SYLLABLES = range(0xAC00, 0xD7A4)


def table(name: str, width: int, rows: Iterable[str]) -> str:
    """Return a sorted C++ array. Each row holds the code points of one string."""
    lines = "".join(f"{{{','.join(str(ord(c)) for c in row)}}},\n" for row in sorted(rows))
    return f"constexpr std::array<char32_t, {width}> {name}[] = {{\n{lines}}};\n"


def pair_of(composed: str) -> str:
    """Return the two characters that combine to `composed`."""
    if ord(composed) not in HANGUL_SYLLABLES:
        return "".join(chr(int(code, 16)) for code in unicodedata.decomposition(composed).split())
    letters = unicodedata.normalize("NFD", composed)
    return unicodedata.normalize("NFC", letters[:-1]) + letters[-1]


def main(output: Path) -> None:
    classes, decompositions, compositions, foldings = [], [], [], []
    for character in map(chr, range(1, sys.maxunicode + 1)):
        category = unicodedata.category(character)
        if category in ("Cn", "Co", "Cs"):
            continue
        if combining := unicodedata.combining(character):
            classes.append(character + chr(combining))
        if (parts := unicodedata.normalize("NFD", character)) != character:
            if ord(character) not in HANGUL_SYLLABLES:  # these have no accents to sort
                decompositions.append(character + parts)
            if unicodedata.is_normalized("NFC", character):
                compositions.append(pair_of(character) + character)
        folded = "" if category == "Cf" else unicodedata.normalize("NFKC", character).casefold()
        if folded != character and len(folded) <= REPLACEMENT_MAX:
            foldings.append(character + folded)
    output.write_text(
        table("combining_classes", 2, classes)
        + table("decompositions", 1 + REPLACEMENT_MAX, decompositions)
        + table("compositions", 3, compositions)
        + table("foldings", 1 + REPLACEMENT_MAX, foldings)
    )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
