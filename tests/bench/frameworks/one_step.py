"""The task of one_step.toml. As a script, prints the seconds that a second run of it takes."""

import tempfile
import time
from pathlib import Path

import caps_runtime as caps


def make_task():
    import torch  # only in the executors

    data = torch.utils.data.TensorDataset(torch.randn(64, 4), torch.randint(2, (64,)))
    return caps.Task(torch.nn.Linear(4, 2), data)


def timed_run():
    with tempfile.TemporaryDirectory() as out:
        start = time.monotonic()
        caps.run(Path(__file__).with_suffix(".toml"), out=out, quiet=True)
        return time.monotonic() - start


if __name__ == "__main__":
    timed_run()
    print(timed_run())
