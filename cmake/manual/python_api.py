"""Writes runtime/docs/reference/python_api.md from the docstrings of the Python package.

With --check, it only fails if the page is out of date. It imports nothing of the package.
"""

import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

import griffe

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "runtime/docs/reference/python_api.md"
COMMAND = "build/venv/bin/python cmake/manual/python_api.py"
INTRODUCTION = f"""# Python API

`import caps_runtime as caps`. This page has the same text as `help(caps.run)` and the other
docstrings. Do not edit it by hand: `{COMMAND}` generates it.
"""
#: These come first. The other names follow in alphabetical order.
MAIN_NAMES = ["run", "Task", "Run", "load", "compare", "study"]


def page() -> str:
    package = griffe.load(
        "caps_runtime",
        search_paths=[ROOT / "runtime/python"],
        extensions=griffe.load_extensions("griffe_sphinx"),  # reads the "#:" comments
        allow_inspection=False,
    )
    names = MAIN_NAMES + sorted(set(map(str, package.exports or [])) - set(MAIN_NAMES))
    anchors = {name: ("class-" if package[name].is_class else "") + name.lower() for name in names}
    index = ",\n".join(f"[`{name}`](#{anchor})" for name, anchor in anchors.items())
    blocks = [INTRODUCTION.strip(), f"{index},\n[`groups`](#groups)"]
    for name in names:
        blocks += describe(package[name].final_target, name, "##")
    blocks += describe(package["groups"], "groups", "##")
    return "\n\n".join(blocks) + "\n"


def describe(item: griffe.Object, title: str, heading: str) -> Iterator[str]:
    """Yields the Markdown blocks of a module, class or function, and of its public members."""
    kind = "class " if item.is_class else ""
    yield f"{heading} {kind}{title}"
    if code := signature(item):
        yield f"```python\n{code}\n```"
    yield from docstring(item)
    for base in item.mro() if isinstance(item, griffe.Class) else []:
        yield from docstring(base, only_attributes=True)
    members = public_members(item)
    attributes = [
        attribute(member) for member in members if member.is_attribute and member.docstring
    ]
    if attributes:
        yield "\n".join(attributes)
    for member in members:
        if not member.is_attribute and (member.docstring or item.is_class):
            yield from describe(member, f"{item.name}.{member.name}", heading + "#")


def public_members(item: griffe.Object) -> list[griffe.Object]:
    """Returns the public members, also the inherited ones, but not the imported names."""
    inherited = [alias.final_target for alias in item.inherited_members.values()]
    own = [member for member in item.members.values() if isinstance(member, griffe.Object)]
    return [member for member in own + inherited if not member.name.startswith("_")]


def signature(item: griffe.Object) -> str:
    """Returns how to call a function or construct a class, or "" for other objects."""
    function = item.members.get("__init__") if item.is_class else item
    if not isinstance(function, griffe.Function):
        return ""
    text = function.signature(name=item.name).replace("(self, ", "(").replace("(self)", "()")
    if re.search(r"\bwire\.|Link\b", text):  # only the runtime constructs these
        return ""
    text = text.removesuffix(" -> None")
    # Lines break only between parameters.
    text = re.sub(r" (?!\*|\w+[:=,)])|(?<!,) ", "\0", text)
    text = textwrap.fill(text, 100, subsequent_indent="    ", break_long_words=False)
    return text.replace("\0", " ")


def docstring(item: griffe.Object, only_attributes: bool = False) -> Iterator[str]:
    for section in item.docstring.parse("google", warnings=False) if item.docstring else []:
        if only_attributes and not isinstance(section, griffe.DocstringSectionAttributes):
            continue
        if isinstance(section, griffe.DocstringSectionText):
            yield markdown(section.value)
        elif isinstance(section, griffe.DocstringSectionAdmonition):
            yield f"**{section.title}:**\n\n{markdown(section.value.description)}"
        else:
            title = "inherited attributes" if only_attributes else section.kind.value
            yield f"**{title.capitalize()}:**"
            yield "\n".join(
                bullet(str(getattr(entry, "name", entry.annotation)), entry.description)
                for entry in section.value
            )


def attribute(item: griffe.Object) -> str:
    """Returns the list item of a documented attribute or property."""
    label = item.name
    if annotation := getattr(item, "annotation", None):
        label += f": {annotation}"
    if "class-attribute" in item.labels and (default := getattr(item, "value", None)):
        label += f" = {default}"
    return bullet(label, "\n\n".join(docstring(item)))


def bullet(label: str, text: str) -> str:
    lead = f"`{label}`: " if label else ""
    return "- " + textwrap.indent(lead + markdown(text), "    ").lstrip()


def markdown(text: str) -> str:
    """Converts the reStructuredText that the docstrings use: code spans and literal blocks."""
    return re.sub(r"(?m)::$", ":", re.sub(r"(?<!`)``(?!`)", "`", text))


if __name__ == "__main__":
    if sys.argv[1:] != ["--check"]:
        PAGE.write_text(page(), "utf-8")
    elif PAGE.read_text("utf-8") != page():
        sys.exit(f"{PAGE} is out of date; run {COMMAND}")
