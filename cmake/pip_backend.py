"""pip's build backend: compiles the program with bootstrap's code, and lets scikit-build-core pack.

    pip install .                      the program, the Python package and the examples
    pip install . -C program=false     only the Python package

CAPS_WHEEL_TORCH tells pyproject.toml that build/wheel holds a program, and for which version of
PyTorch. `./bootstrap wheel` sets it, because it has compiled the program itself.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from importlib import metadata
from typing import Any

import find_torch
from conda_environment import check_system
from release_archives import SetupError

try:
    from scikit_build_core import build as packer
except ImportError:
    sys.exit("error: with --no-build-isolation, first run `pip install 'scikit-build-core>=1.2'`")

#: What pip installs for an isolated build. The workflow builds a wheel for each of these releases.
SUPPORTED_TORCH = "torch>=2.10,<2.17"

_IS_STAGED = "CAPS_WHEEL_TORCH" in os.environ

Settings = dict[str, Any]

build_sdist = packer.build_sdist
get_requires_for_build_sdist = packer.get_requires_for_build_sdist
# An editable installation is only the Python package.
build_editable = packer.build_editable
get_requires_for_build_editable = packer.get_requires_for_build_editable


def get_requires_for_build_wheel(config_settings: Settings | None = None) -> list[str]:
    must_compile, settings = _read(config_settings)
    return packer.get_requires_for_build_wheel(settings) + [SUPPORTED_TORCH] * must_compile


def prepare_metadata_for_build_wheel(
    metadata_directory: str, config_settings: Settings | None = None
) -> str:
    must_compile, settings = _read(config_settings)
    if must_compile:
        os.environ["CAPS_WHEEL_TORCH"] = _torch_version()
    return packer.prepare_metadata_for_build_wheel(metadata_directory, settings)


def build_wheel(
    wheel_directory: str,
    config_settings: Settings | None = None,
    metadata_directory: str | None = None,
) -> str:
    must_compile, settings = _read(config_settings)
    if not must_compile:
        return packer.build_wheel(wheel_directory, settings)
    from pip_workspace import compiled_copy  # needs Python 3.12

    os.environ["CAPS_WHEEL_TORCH"] = _torch_version()
    wheel_directory = os.path.abspath(wheel_directory)
    with compiled_copy():
        return packer.build_wheel(wheel_directory, settings)


def dynamic_metadata(settings: Mapping[str, Any], project: Mapping[str, Any]) -> Settings:
    """For pyproject.toml: a wheel with the program requires its PyTorch, and is named after it."""
    if torch := os.environ.get("CAPS_WHEEL_TORCH"):
        version = f"{project['version']}+torch{torch}"
        return {"version": version, "dependencies": [f"torch=={torch}"]}
    return {"dependencies": ["torch>={}.{}".format(*find_torch.OLDEST_TORCH)]}


def dynamic_wheel(settings: Mapping[str, Any]) -> dict[str, bool]:
    """For pyproject.toml: the dependencies of a source archive are not final."""
    return {"dependencies": True}


def _read(config_settings: Settings | None) -> tuple[bool, Settings]:
    """Returns whether to compile the program, and the settings for scikit-build-core."""
    settings = dict(config_settings or {})
    program = settings.pop("program", "true")
    if program not in ("true", "false"):
        sys.exit(f"error: -C program: expected true or false, found {program!r}")
    if program == "false" or _IS_STAGED:
        return False, settings
    try:
        find_torch.require_python()
        check_system()
    except LookupError as problem:
        sys.exit(f"error: {problem}; use a newer one, such as that of conda or uv")
    except SetupError as problem:
        sys.exit(f"error: {problem}, or install only the Python package with -C program=false")
    return True, settings


def _torch_version() -> str:
    """Returns the version of PyTorch, without a label such as +cpu: one program serves them all."""
    try:
        find_torch.find()
    except LookupError as problem:
        sys.exit(f"error: {problem}; install '{SUPPORTED_TORCH}', or omit --no-build-isolation")
    return metadata.version("torch").partition("+")[0]
