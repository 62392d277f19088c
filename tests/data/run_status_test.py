"""Checks that whole runs either learn or report why they cannot."""

import json
import os
import subprocess

from support import FolderTest

CLASSIFICATION = """
nodes.count = 6
data = {name = "synthetic", height = 4, width = 4, train = 3840, test = 200}
model.name = "logistic"
training.epochs = 25
evaluation.every = 25
compute.step_time = "60ms"
optimizer.lr = 0.2
"""

REGRESSION = """
nodes.count = 1
data = {name = "csv", path = "data.csv", regression = true}
model.name = "least_squares"
"""


class RunStatus(FolderTest):
    def summary(self, scenario, *settings):
        self.write("s.toml", scenario)
        command = [
            os.environ["CAPS_RUNTIME"],
            "--scenario",
            "s.toml",
            "--out",
            "out",
            "--force",
            "--threads",
            "1",
        ]
        for setting in settings:
            command += ["--set", setting]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stderr)
        summary = json.loads((self.folder / "out/summary.json").read_text())
        summary["warnings"] = "\n".join(summary["warnings"])
        return summary

    def write_line(self):
        self.write("data.csv", "x,y\n" + "".join(f"{x},{2 * x + 100}\n" for x in range(32)))

    def test_a_waiting_async_node_does_not_stop_its_neighbors(self):
        undisturbed = self.summary(CLASSIFICATION, "communication.mode=async")
        self.assertEqual(undisturbed["warnings"], "")
        for fault in "fault=[{node=2, at='3s'}]", "link.message_loss=0.01":
            with self.subTest(fault):
                got = self.summary(CLASSIFICATION, "communication.mode=async", fault)
                self.assertGreater(got["mean_test_acc"], undisturbed["mean_test_acc"] - 0.05)
                self.assertEqual((got["status"], got["warnings"]), ("ok", ""))
                self.assertIn("excludes stalled node", (self.folder / "out/log.txt").read_text())

    def test_a_planned_pause_explains_a_lack_of_progress(self):
        got = self.summary(
            CLASSIFICATION.replace("training.epochs = 25", 'training.duration = "3s"'),
            "protocol.name=allreduce_sgd",
            "evaluation.every=200ms",
            "communication.timeout=1h",
            "membership.failure_timeout=1h",
            "fault=[{node=2, kind='pause', at='500ms', duration='4s'}]",
        )
        self.assertEqual(got["steps"], 6 * 8)  # until the pause
        self.assertEqual(got["warnings"], "")

    def test_a_steadily_slow_async_node_is_kept(self):
        got = self.summary(
            CLASSIFICATION,
            "communication.mode=async",
            "training.epochs=3",
            "node=[{id=2, slowdown=15}]",
        )
        self.assertEqual(got["warnings"], "")
        self.assertNotIn("excludes", (self.folder / "out/log.txt").read_text())

    def test_latency_above_the_timeout(self):
        for mode, warns in ("sync", False), ("async", True), ("overlap", False):
            got = self.summary(
                CLASSIFICATION, "training.epochs=1", "link.latency=6s", f"communication.mode={mode}"
            )
            self.assertEqual("exceeds the communication timeout" in got["warnings"], warns)

    def test_classes_without_a_node(self):
        got = self.summary(
            CLASSIFICATION,
            "training.epochs=1",
            "partition={kind='class_windows', classes_per_node=3, shift=1}",
        )
        self.assertRegex(got["warnings"], r"assigns the classes \d, \d to no node")

    def test_a_finite_exploding_loss_degrades(self):
        self.write_line()
        got = self.summary(REGRESSION, "training.epochs=8", "optimizer.lr=0.2")
        self.assertEqual(got["status"], "degraded")
        self.assertIn("the test loss grew", got["warnings"])

    def test_large_targets_of_an_mlp(self):
        self.write_line()
        self.assertEqual(self.summary(REGRESSION)["warnings"], "")
        self.assertNotIn("standardized", self.summary(REGRESSION, "model.name=mlp")["warnings"])
        command = [os.environ["CAPS_RUNTIME"], "check", "s.toml", "--set", "model.name=mlp"]
        output = subprocess.check_output(command, cwd=self.folder, text=True)
        self.assertRegex(output, "# note: .*not standardized")
