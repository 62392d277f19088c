"""Checks that results carry their preprocessing and data digest."""

import json
import os
import subprocess

import numpy as np
import pandas as pd
from numpy.testing import assert_allclose

from support import FolderTest

SCENARIO = """
nodes.count = 2
model.name = "logistic"
data = {name = "csv", path = "data", label = "fruit", categorical = ["color"]}
training = {epochs = 2, batch_size = 5}
optimizer.lr = 0.5
checkpoint.every = 1
"""


class SavedMetadata(FolderTest):
    def setUp(self):
        super().setUp()
        self.frame = pd.DataFrame({
            "mass": self.random.normal([180, 220] * 20, 3),
            "color": self.random.choice(["green", "red"], 40),
            "fruit": ["quince", "medlar"] * 20})
        self.write("s.toml", SCENARIO)
        self.write_data(self.frame)

    def write_data(self, frame, splits=("train", "test")):
        for split in splits:
            self.write(f"data/{split}.csv", frame.to_csv(index=False))

    def caps(self, command, code=0):
        result = subprocess.run([os.environ["CAPS_RUNTIME"], *command.split()],
                                cwd=self.folder, capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stderr)
        return result

    def read_weights(self, name):
        with open(self.folder / name, "rb") as file:
            header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
            data = file.read()
        saved = json.loads(header.pop("__metadata__")["preprocessing"])
        return saved, {
            key: np.frombuffer(data[slice(*entry["data_offsets"])], "<f4").reshape(entry["shape"])
            for key, entry in header.items()}

    def test_weights_suffice_to_predict(self):
        self.caps("--scenario s.toml --out out")
        features = pd.get_dummies(self.frame[["mass", "color"]]).to_numpy(float)
        for name in "out/0.safetensors", "out/checkpoints/epoch-00001/1.safetensors":
            saved, weights = self.read_weights(name)
            assert_allclose([saved["mean"], saved["std"]],
                            [features.mean(axis=0), features.std(axis=0)])
            self.assertEqual(saved["columns"][1]["categories"], ["green", "red"])
            inputs = (features / saved["divisor"] - saved["mean"]) / saved["std"]
            logits = inputs @ weights["fc.weight"].T + weights["fc.bias"]
            self.assertEqual([saved["class_names"][label] for label in logits.argmax(axis=1)],
                             list(self.frame.fruit))

    def test_validation_samples_are_not_fitted(self):
        # The bits of a sum of masses identify the rows that it includes.
        mass = self.frame["mass"] = 2.0 ** np.arange(40)
        self.write_data(self.frame)
        self.caps("--scenario s.toml --out out --set data.folds=5")
        saved, _ = self.read_weights("out/0.safetensors")
        fitted = mass[mass.astype(int) & round(saved["mean"][0] * 32) > 0]
        self.assertEqual(len(fitted), 32)
        assert_allclose([saved["std"][0], saved["columns"][0]["fill"]],
                        [fitted.std(), fitted.mean()])
        result = self.caps("evaluate out/0.safetensors --split train --json")
        self.assertEqual(json.loads(result.stdout)["files"][0]["samples"], 32)

    def test_loaded_weights_bring_their_preprocessing(self):
        self.caps("--scenario s.toml --out out")
        # Fitting again would change the statistics, classes, categories and order.
        self.write_data(self.frame.query("fruit == 'quince' and color == 'red'").iloc[:, ::-1])
        result = self.caps("evaluate out/0.safetensors --json")
        self.assertEqual(json.loads(result.stdout)["files"][0]["accuracy"], 1)
        self.assertIn("has changed", result.stderr)
        start = "--set model.init_from=out/0.safetensors"
        self.caps(f"--scenario s.toml --out tuned {start}")
        self.assertEqual(self.read_weights("tuned/0.safetensors")[0],
                         self.read_weights("out/0.safetensors")[0])
        self.write_data(self.frame.replace("quince", "apple"))
        message = 'trained on the classes "medlar", "quince"'
        self.assertIn(message, self.caps("evaluate out/0.safetensors", code=3).stderr)
        self.assertIn(message, self.caps(f"check s.toml {start}").stdout)

    def test_recordings_refuse_changed_data(self):
        changed = self.frame.copy()
        changed.loc[17, "mass"] += 1e-9
        for out, options, split in ("one", "", "train"), ("two", "--processes 2", "test"):
            self.caps(f"--scenario s.toml --out {out} {options}")
            (self.folder / out / "summary.json").unlink()  # Marks the run as unfinished.
            self.write_data(changed, [split])
            for command in f"resume {out}", f"fork {out}/run.caps --at 5 --out fork":
                self.assertIn(f"{split}.csv) has changed", self.caps(command, code=3).stderr)
            self.write_data(self.frame)
            self.caps(f"resume {out}")
