"""Bundles the program's conda-forge libraries and their licenses for the wheel.

    wheel_libraries.py BUILD STAGE

Adds STAGE/install/lib and STAGE/licenses to the installation in STAGE/install.

auditwheel does not fit: it refuses to bundle the newer C++ library that conda-forge's packages
need, and it renames libraries that plugins link. The renaming is unnecessary here: Python never
loads the bundled libraries, so they cannot clash with those of other wheels.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

#: The libraries contain paths below the prefix of the conda environment. This maps the ones that
#: they need to system paths. Any other path must lead nowhere, because on another machine a
#: stranger could create it and configure OpenSSL.
SYSTEM_PATHS = {
    b"/share/terminfo": b"/etc/terminfo:/lib/terminfo:/usr/share/terminfo",
    b"/ssl/cacert.pem": b"/etc/ssl/cert.pem",
    b"": b"/nonexistent",
}
#: Libraries that conda.sh builds from source, so no conda package holds their licenses.
UNPACKAGED = ("caf", "jemalloc", "libcsv")


def fail(message):
    sys.exit(f"bootstrap: error: {message}")


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, **options)
    if result.returncode != 0:
        fail(f"{command[0]} failed: {result.stderr.strip()}")
    return result.stdout + result.stderr


def loaded_libraries(program, glibc, folder):
    """Returns the libraries in `folder` that the program loads.

    Fails if the program needs anything but `folder` and the directory `glibc`, which holds the
    oldest supported glibc.
    """
    # As for `ldd -r`, the dynamic loader lists the libraries and resolves all symbols.
    trace = {"LD_TRACE_LOADED_OBJECTS": "1", "LD_BIND_NOW": "1", "LD_WARN": "1"}
    output = run(glibc / "ld-linux-x86-64.so.2", "--library-path", glibc, program, env=trace)
    files = {Path(path).resolve() for path in re.findall(r"=> (.+) \(0x", output)}
    problems = re.findall(r".*(?:not found|undefined symbol).*", output)
    problems += [
        str(file) for file in files if not file.is_relative_to(folder) and file.parent != glibc
    ]
    if problems:
        fail("\n".join([f"{program} needs more than {folder} and the oldest glibc:", *problems]))
    return {file for file in files if file.parent != glibc}


def remove_prefix(library, prefix):
    """Replaces the environment's path in the strings of a library; see `SYSTEM_PATHS`.

    conda wrote the prefix over a long placeholder, and filled the rest with null bytes. A new path
    can therefore be longer than the old one without moving anything in the file.
    """

    def rewrite(match):
        text = match[1]
        for path, replacement in SYSTEM_PATHS.items():
            text = text.replace(prefix + path, replacement)
        if len(text) >= len(match[0]):
            fail(f"{library} has no room for the path {os.fsdecode(text)}")
        return text.ljust(len(match[0]), b"\0")

    strings = b"(%b[^\0]*)\0+" % re.escape(prefix)
    library.write_bytes(re.sub(strings, rewrite, library.read_bytes()))


def use_system_terminfo_layout(library):
    """conda-forge's ncurses looks for 78/xterm, where Linux distributions have x/xterm."""
    library.write_bytes(library.read_bytes().replace(b"%s/./%02x/%s\0", b"%s/././%c/%s\0"))


def link_to_bundle(file, sonames, folder):
    """Makes a program or library load its dependencies from the wheel, instead of `folder`."""
    # Wheels have no symbolic links, such as the one from libblas to OpenBLAS.
    for needed in run("patchelf", "--print-needed", file).split():
        soname = sonames.get((folder / needed).resolve(), needed)
        if soname != needed:
            run("patchelf", "--replace-needed", needed, soname, file)
    # RPATH, unlike RUNPATH, has priority over LD_LIBRARY_PATH.
    path = "$ORIGIN" if file.parent.name == "lib" else "$ORIGIN/../lib"
    run("patchelf", "--force-rpath", "--set-rpath", path, file)


def packages_by_file(prefix):
    packages = (json.loads(record.read_bytes()) for record in prefix.glob("conda-meta/*.json"))
    return {prefix / file: package for package in packages for file in package["files"]}


def compiled_files(build):
    """Returns the headers and static libraries that have become part of the program."""
    inputs = run("ninja", "-t", "inputs", "--no-shell-escape", "caps_runtime", cwd=build)
    objects = [file for file in inputs.splitlines() if file.endswith((".o", ".gch"))]
    headers = re.findall(r"(?m)^ +(.+)", run("ninja", "-t", "deps", *objects, cwd=build))
    return {(build / file).resolve() for file in {*headers, *re.findall(r"(?m)^.+\.a$", inputs)}}


def license_folder(package, prefix):
    folder = Path(package["extracted_package_dir"], "info/licenses")
    if not folder.is_dir():
        fail(
            f"cannot find the license of {package['name']} in {folder}; "
            f"if the package cache was cleaned, delete {prefix} and try again"
        )
    return folder


def copy_licenses(files, owners, prefix, folder):
    for name in (*UNPACKAGED, "gcc"):
        shutil.copytree(prefix / "share/licenses" / name, folder / name)
    # Two licenses have no text to copy. GCC's packages include only their exception to the GPL, so
    # take the GPL from the linker's package. SQLite ("blessing") is in the public domain.
    shutil.copy(license_folder(owners[prefix / "bin/ld"], prefix) / "COPYING3", folder / "gcc")
    without_text = ("GPL-3.0-only WITH GCC-exception-3.1", "blessing")
    index = ["The conda-forge packages in this wheel. Their recipes name their sources.", ""]
    packages = {owners[file]["name"]: owners[file] for file in files if file in owners}
    for name, package in sorted(packages.items()):
        index.append("{name}={version}={build}: {license}".format_map(package))
        if package["license"] not in without_text:
            shutil.copytree(license_folder(package, prefix), folder / name)
    (folder / "packages.txt").write_text("\n".join(index) + "\n")


def main(build, stage):
    prefix, torch_prefix = build / "toolchain", build / "conda"
    glibc = Path(run(prefix / "bin/g++", "-print-sysroot").strip(), "lib64").resolve()
    program, bundle = stage / "install/bin/caps_runtime", stage / "install/lib"
    owners = packages_by_file(prefix) | packages_by_file(torch_prefix)
    libraries = loaded_libraries(build / "caps_runtime", glibc, build)
    sonames = {
        file: run("patchelf", "--print-soname", file).strip() or file.name for file in libraries
    }
    copy_licenses(libraries | compiled_files(build), owners, prefix, stage / "licenses")
    bundle.mkdir()
    for library, soname in sonames.items():
        run("strip", "-o", bundle / soname, library)
        link_to_bundle(bundle / soname, sonames, library.parent)
        if library in owners:
            remove_prefix(bundle / soname, os.fsencode(library.parent.parent))
    use_system_terminfo_layout(bundle / "libtinfo.so.6")
    link_to_bundle(program, sonames, prefix / "lib")
    loaded_libraries(program, glibc, bundle)  # fails unless the bundle is complete


if __name__ == "__main__":
    main(*(Path(argument).resolve() for argument in sys.argv[1:]))
