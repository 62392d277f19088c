"""Compiles the code that handles devices against the current CUDA build of PyTorch."""

import subprocess
from pathlib import Path

import pytest
from torch.utils.cpp_extension import include_paths

ROOT = Path(__file__).resolve().parents[2]
SOURCES = [
    "models/data/device_samples.cpp",
    "models/kernels/device/device.cpp",
    "models/kernels/device/thread_stream.cpp",
    "models/kernels/fused_pass.cpp",
]
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-error=deprecated-declarations"]


@pytest.mark.parametrize("source", SOURCES)
def test_device_code_compiles(source):
    includes = [f"-I{ROOT}", *(f"-isystem{folder}" for folder in include_paths())]
    flags = ["-std=c++23", "-fsyntax-only", "-DAT_PER_OPERATOR_HEADERS", *WARNINGS]
    subprocess.run(["c++", *flags, *includes, ROOT / source], check=True)
