"""An MkDocs hook that generates the references of the plugin API and of the command line.

Each reference replaces a line `<!-- manual: NAME -->` of a guide.
"""

import logging
import re
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from mkdocs.structure.files import File

log = logging.getLogger("mkdocs.hooks")
DOXYGEN_PAGES = "plugin_api"


def on_files(files, config):
    """Adds Doxygen's pages for the headers that an installation provides."""
    root, output = Path(config.config_file_path).parent, doxygen_output(config)
    shutil.rmtree(output, ignore_errors=True)
    output.mkdir(parents=True)
    # Only CMake knows which headers are installed, so a small script prints the list.
    script = output / "headers.cmake"
    script.write_text(
        "include(${CMAKE_SOURCE_DIR}/cmake/caps_plugin_headers.cmake)\n"
        "caps_plugin_headers(${CMAKE_SOURCE_DIR} headers)\n"
        "execute_process(COMMAND echo ${headers})\n"
    )
    settings = (
        f"{Path(__file__).with_name('Doxyfile').read_text()}"
        f"INPUT += {run('cmake', '-P', script, cwd=root)}\n"
        f'OUTPUT_DIRECTORY = "{output}"\n'
        f"HTML_OUTPUT = {DOXYGEN_PAGES}\n"
        f'WARN_LOGFILE = "{output}/warnings.txt"\n'
    )
    run("doxygen", "-", input=settings, cwd=root)
    for path in (output / DOXYGEN_PAGES).rglob("*.*"):
        files.append(File(path.relative_to(output).as_posix(), str(output), config.site_dir, False))
    return files


def on_page_markdown(markdown, page, config, files):
    generators = {"classes": class_index, "commands": command_reference}
    return re.sub(
        r"(?m)^<!-- manual: (\w+) -->$", lambda match: generators[match[1]](page, config), markdown
    )


def class_index(page, config):
    """Lists the plugin API's classes by directory, so that the site's search finds them."""
    pages = "../" * page.file.src_uri.count("/") + DOXYGEN_PAGES
    rows = {}
    xml = doxygen_output(config) / "xml"
    for path in [*xml.glob("class*.xml"), *xml.glob("struct*.xml")]:
        compound = ElementTree.parse(path).find("compounddef")
        name = compound.findtext("compoundname").removeprefix("caps::")
        if "::" in name or "<" in name:  # a nested name, or a template specialization
            continue
        brief = " ".join("".join(compound.find("briefdescription").itertext()).split())
        brief = brief.replace("<", "&lt;").replace("|", "&#124;")
        folder = Path(compound.find("location").get("file")).parent.as_posix()
        rows.setdefault(folder, []).append(f"| [`{name}`]({pages}/{path.stem}.html) | {brief} |\n")
    lines = [
        f"See also the [functions]({pages}/namespacecaps.html) and [headers]({pages}/files.html).\n"
    ]
    for folder in sorted(rows, key=lambda name: (not name.startswith("actors/protocols"), name)):
        lines += [f"\n## {folder}\n\n| class | purpose |\n|---|---|\n", *sorted(rows[folder])]
    return "".join(lines)


def command_reference(page, config):
    """Returns the help of each command, grouped as in the man page. It needs the program."""
    program = Path(config.config_file_path).parent / "build/caps_runtime"
    if not program.exists():
        log.info("build/caps_runtime does not exist, so the commands' options are left out")
        return "To list all options here, run `./bootstrap run --version`, then `./bootstrap docs`."
    parts = [f"## caps_runtime\n\n```text\n{run(program, '--help-all')}\n```"]
    headings = re.findall(r"(?m)^\.S(?:H COMMANDS: (.*)|S (.*))", run(program, "document", "man"))
    for group, command in headings:
        if group:
            parts.append(f"## {group}")
        else:
            command = command.replace("\\", "")
            parts.append(f"### {command}\n\n```text\n{run(program, command, '--help')}\n```")
    return "\n\n".join(parts)


def doxygen_output(config):
    return Path(config.site_dir).with_name("doxygen")


def run(*command, **options):
    """Returns the output of a command that must succeed."""
    result = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **options)
    return result.stdout.strip()
