"""The script of scenarios/studies/caps, for a few steps on a short text."""

import os
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest

STUDY = Path(__file__).resolve().parents[4] / "scenarios/studies/caps/study.py"


def test_caps_skips_the_unused_rows_of_an_embedding(tmp_path):
    words = ["a" * i + "b" * j for i in range(1, 41) for j in range(50)]
    text = tmp_path / "text.txt"
    text.write_text(" ".join(words + words[:8] * 250))
    command = [sys.executable, STUDY, text, "--program", os.environ["CAPS_RUNTIME"]]
    command += ["--out", tmp_path, "--only", "word2vec", "--methods", "bfloat16"]
    settings = ["training.steps=8", "training.batch_size=16", "evaluation.every=4steps"]
    subprocess.run([*command, *(f"--set={setting}" for setting in settings)], check=True)

    results = pd.read_csv(tmp_path / "results.csv", index_col="method")
    dense, traffic = results.loc["float32"], results.mb_per_step
    model_mb = 2 * len(words) * 32 * 4 / 1e6
    assert traffic["float32"] == pytest.approx(4 * model_mb, rel=0.01)  # two pushes, two pulls
    assert traffic["bfloat16"] == pytest.approx(2 * model_mb, rel=0.01)
    assert traffic["CaPS"] < traffic["float32"] / 20
    assert dense.loss < dense.initial_loss - 0.1
    assert results.loss["CaPS"] == pytest.approx(dense.loss, abs=0.01)
    assert "word2vec" in (tmp_path / "loss_by_traffic.svg").read_text()
