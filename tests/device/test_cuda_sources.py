"""Compiles the CUDA sources without a GPU, using the CUDA toolkit that PyTorch installs."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import nvidia
import pytest
from cuda.bindings import nvrtc
from torch.utils.cpp_extension import include_paths

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ROOT / "models/kernels/device"
TINY = [
    'data={name="synthetic", train=256, test=8, height=2, width=2}',
    'model={name="logistic", device="privateuseone"}',
    'partition={kind="iid"}',
    "training.batch_size=8",
    "training.epochs=1",
]
# Example scenarios and settings, chosen for their different kernels.
RUNS = [
    ("ring3", 'protocol.compressor="quantize8"', 'model.dtype="float64"'),
    ("ring3", 'optimizer={name="adamw", amsgrad=true}', 'protocol.compressor="half"'),
    ("ring3", 'protocol.compressor="top_k"'),
    ("pdmm_sgd", "communication.steps=1"),
    ("diloco", "protocol.local_steps=2"),
]


@pytest.mark.parametrize("name", ["cuda_kernels.cpp", "cuda_sharing.cpp"])
def test_host_code_compiles(name):
    toolkit = [folder for root in nvidia.__path__ for folder in Path(root).glob("*/include")]
    includes = [f"-isystem{folder}" for folder in [*include_paths(), *toolkit]]
    flags = ["-std=c++20", "-fsyntax-only", "-Wall", "-Wextra", "-Werror", f"-I{ROOT}"]
    subprocess.run(
        ["c++", *flags, "-DAT_PER_OPERATOR_HEADERS", *includes, SOURCES / name], check=True
    )


def generated_kernels(folder):
    """Returns the type and source of the kernels that the emulated device passes to `c++`."""
    spy = folder / "c++"
    spy.write_text(
        f'#!/bin/bash\ncp "${{@: -1}}" "{folder}"\nexec {shutil.which("c++")} "$@" -O0\n'
    )
    spy.chmod(0o755)
    for number, (scenario, *settings) in enumerate(RUNS):
        subprocess.run(
            [
                os.environ["CAPS_RUNTIME"],
                f"--plugin={os.environ['CAPS_FAR_DEVICE']}",
                f"--scenario={ROOT}/scenarios/{scenario}.toml",
                f"--out={folder}/{number}",
                *(f"--set={x}" for x in [*TINY, *settings]),
            ],
            env={**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"},
            check=True,
        )
    # Drop the emulator's preamble and launcher.
    parts = re.compile(r'typedef (\w+) real;.*?add_to_count.*?}(.*)extern "C" void run', re.DOTALL)
    return {parts.search(file.read_text()).groups() for file in folder.glob("*.cpp")}


def test_kernels_compile_with_nvrtc(tmp_path):
    host_code = (SOURCES / "cuda_kernels.cpp").read_text()
    preamble = re.search(r'cuda_preamble = R"\((.*?)\)";', host_code, re.DOTALL)[1]
    options = [b"--gpu-architecture=compute_80", b"--fmad=false", b"--std=c++17"]
    kernels = generated_kernels(tmp_path)
    assert {real for real, _ in kernels} == {"float", "double"}
    for real, source in kernels:
        text = (preamble.format(real) + source).encode()
        _, program = nvrtc.nvrtcCreateProgram(text, b"update_rule.cu", 0, [], [])
        (status,) = nvrtc.nvrtcCompileProgram(program, len(options), options)
        log = b" " * nvrtc.nvrtcGetProgramLogSize(program)[1]
        nvrtc.nvrtcGetProgramLog(program, log)
        assert status == nvrtc.nvrtcResult.NVRTC_SUCCESS, log.decode()
    print(len(kernels), "kernels compiled")
