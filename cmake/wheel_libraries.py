"""Bundles the program's conda-forge libraries and their licenses for the wheel.

    wheel_libraries.py BUILD TOOLCHAIN STAGE

Adds STAGE/install/lib and STAGE/licenses to the installation in STAGE/install. LibTorch stays out:
the program runs on that of the user's PyTorch.

auditwheel does not fit: it refuses to bundle the newer C++ library that conda-forge's packages
need, and it renames libraries that plugins link. The renaming is unnecessary here: only the
program loads the bundled libraries.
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
    b"/ssl/cert.pem": b"/etc/pki/tls/cert.pem",  # OpenSSL's defaults, for an embedded Python
    b"/ssl/certs": b"/etc/ssl/certs",
    b"": b"/nonexistent",
}
#: Libraries that conda.sh builds from source, so no conda package holds their licenses.
UNPACKAGED = ("caf", "jemalloc", "libcsv")
LIBTORCH = ("libtorch_cpu.so", "libc10.so")


def fail(message):
    sys.exit(f"bootstrap: error: {message}")


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, **options)
    if result.returncode != 0:
        fail(f"{command[0]} failed: {result.stderr.strip()}")
    return result.stdout + result.stderr


def needed_libraries(program, folder):
    """Returns the libraries in `folder` that the program needs, directly or through each other."""
    found, pending = set(), [program]
    while pending:
        needed = [
            folder / name for name in run("patchelf", "--print-needed", pending.pop()).split()
        ]
        new = {file.resolve() for file in needed if file.exists()} - found
        found |= new
        pending += new
    return found


def check_bundle(program, glibc, bundle):
    """Fails if the program needs anything but the bundle, LibTorch and the glibc in `glibc`."""
    needed = run("patchelf", "--print-needed", program).split()
    problems = [
        name
        for name in needed
        if name not in LIBTORCH and not (bundle / name).exists() and not (glibc / name).exists()
    ]
    # As for `ldd -r`, the dynamic loader lists the libraries and resolves all symbols.
    trace = {"LD_TRACE_LOADED_OBJECTS": "1", "LD_BIND_NOW": "1", "LD_WARN": "1"}
    for library in bundle.glob("*.so*"):
        output = run(glibc / "ld-linux-x86-64.so.2", "--library-path", glibc, library, env=trace)
        files = {Path(path).resolve() for path in re.findall(r"=> (.+) \(0x", output)}
        problems += re.findall(r".*(?:not found|undefined symbol).*", output)
        problems += [str(file) for file in files if file.parent not in (bundle, glibc)]
    if problems:
        fail("\n".join([f"{program} needs more than {bundle} and the oldest glibc:", *problems]))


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
    # Wheels have no symbolic links, such as the one from libsqlite3.so to its soname.
    for needed in run("patchelf", "--print-needed", file).split():
        soname = sonames.get((folder / needed).resolve(), needed)
        if soname != needed:
            run("patchelf", "--replace-needed", needed, soname, file)
    # RPATH, unlike RUNPATH, has priority over LD_LIBRARY_PATH.
    path = "$ORIGIN" if file.parent.name == "lib" else "$ORIGIN/../lib:$ORIGIN/../../torch/lib"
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


def main(build, prefix, stage):
    glibc = Path(run(prefix / "bin/g++", "-print-sysroot").strip(), "lib64").resolve()
    program, bundle = stage / "install/bin/caps_runtime", stage / "install/lib"
    owners = packages_by_file(prefix)
    libraries = needed_libraries(program, prefix / "lib")
    sonames = {
        file: run("patchelf", "--print-soname", file).strip() or file.name for file in libraries
    }
    copy_licenses(libraries | compiled_files(build), owners, prefix, stage / "licenses")
    bundle.mkdir(exist_ok=True)
    for library, soname in sonames.items():
        run("strip", "-o", bundle / soname, library)
        link_to_bundle(bundle / soname, sonames, library.parent)
        if library in owners:
            remove_prefix(bundle / soname, os.fsencode(library.parent.parent))
    use_system_terminfo_layout(bundle / "libtinfo.so.6")
    link_to_bundle(program, sonames, prefix / "lib")
    check_bundle(program, glibc, bundle)


if __name__ == "__main__":
    main(*(Path(argument).resolve() for argument in sys.argv[1:]))
