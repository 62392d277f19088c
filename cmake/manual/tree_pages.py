"""An MkDocs hook that takes the pages from where they are in the source tree.

Every Markdown file is a page. So is every source file, notebook or directory that a page links
to, which lets the same relative link work in the repository and on the site.
"""

import json
import os
import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import File, InclusionLevel
from pygments.lexers import find_lexer_class_for_filename

IMAGES = {".png", ".svg"}
NOT_SOURCES = re.compile(r"\..*|build.*|dist|runs|node_modules|__pycache__")
# Code is matched first, so that text like a link within it stays unchanged.
CODE_OR_LINK = re.compile(
    r"(?ms:^(?P<fence>`{3,}).*?^(?P=fence)$)|`[^`\n]*`|\]\((?P<path>[^)#:\s]+)"
)
NOT_SEARCHED = "---\nsearch:\n  exclude: true\nhide: [toc]\n---\n"


def on_files(files, config):
    """Adds all guides, and a page or an image for each other path that they link to."""
    root = Path(config.config_file_path).parent
    pending = [File(path, str(root), config.site_dir, False) for path in find_guides(root)]
    added = {file.src_uri for file in pending}
    while pending:
        file = pending.pop()
        files.append(file)
        if not file.is_documentation_page():
            continue
        for match in CODE_OR_LINK.finditer(file.content_string):
            path = link_target(root, file, match)
            if path and path not in added:
                added.add(path)
                pending.append(linked_file(root, path, config))
    return files


def on_page_markdown(markdown, page, config, files):
    """Redirects links from source files to their pages."""
    root = Path(config.config_file_path).parent

    def redirect(match):
        path = link_target(root, page.file, match)
        if not path or Path(path).suffix in IMAGES:
            return match[0]
        return "](" + posixpath.relpath(f"{path}.md", posixpath.dirname(page.file.src_uri) or ".")

    return CODE_OR_LINK.sub(redirect, markdown)


def find_guides(root):
    """Yields the Markdown files below `root`, relative to it."""
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = [name for name in subfolders if not NOT_SOURCES.fullmatch(name)]
        for name in names:
            if name.endswith(".md"):
                yield Path(folder, name).relative_to(root).as_posix()


def link_target(root, file, match):
    """Returns the source path that a link names, or None if this hook leaves the match alone.

    It leaves code and links to guides alone, and also broken links, so that MkDocs reports them.
    """
    if not match["path"] or match["path"].endswith(".md"):
        return None
    path = posixpath.normpath(posixpath.join(posixpath.dirname(file.src_uri), match["path"]))
    return path if not path.startswith((".", "/")) and (root / path).exists() else None


def linked_file(root, path, config):
    source = root / path
    if source.suffix in IMAGES:
        return File(path, str(root), config.site_dir, False)
    if source.suffix == ".ipynb":
        content = notebook_page(json.loads(source.read_text()))
    elif source.is_dir():
        names = sorted(
            entry.name for entry in source.iterdir() if not NOT_SOURCES.fullmatch(entry.name)
        )
        content = f"{NOT_SEARCHED}# {path}/\n\n" + "".join(f"- `{name}`\n" for name in names)
    else:
        lexer = find_lexer_class_for_filename(source.name)
        code = code_block(source.read_text(), lexer.aliases[0] if lexer else "text")
        content = f"{NOT_SEARCHED}# {path}\n\n{code}"
    return File.generated(
        config, f"{path}.md", content=content, inclusion=InclusionLevel.NOT_IN_NAV
    )


def notebook_page(notebook):
    """Returns the cells and saved outputs of a notebook as Markdown."""
    parts = []
    for cell in notebook["cells"]:
        source = "".join(cell["source"])
        parts.append(code_block(source, "python") if cell["cell_type"] == "code" else source)
        for output in cell.get("outputs", []):
            data = output.get("data", {})
            if image := "".join(data.get("image/png", "")).replace("\n", ""):
                parts.append(f'<img alt="Figure" src="data:image/png;base64,{image}">')
            elif text := "".join(output.get("text") or data.get("text/plain", "")):
                parts.append(code_block(text, "text"))
    return "\n\n".join(parts)


def code_block(code, language):
    return f"``````{language}\n{code.rstrip()}\n``````\n"
