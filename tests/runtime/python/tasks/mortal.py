"""A task and a protocol that kill their own executor, to test the recovery from its loss.

A test selects a place in the code by creating the file `die-<place>`. The executor deletes the file
before it dies, so it dies there only once.
"""

import os
import signal
import sys
from pathlib import Path

from peers import Noisy
from small import make_task


def is_due(place):
    try:
        os.remove(f"die-{place}")
    except FileNotFoundError:
        return False
    return True


def die(place, how=signal.SIGKILL):
    if is_due(place):
        os.kill(os.getpid(), how)


def task():
    die("load")
    Path("task.pid").write_text(str(os.getpid()))
    result = make_task()

    def loss(model, batch):
        value = model(batch[0]).square().mean()  # updates the buffers in shared memory
        if model[1].num_batches_tracked == 4 and model.training:
            die("gradient")
            if is_due("memory"):
                raise MemoryError
        if model[1].num_batches_tracked >= 4 and not model.training and is_due("evaluate"):
            sys.exit(0)
        return 2 * value if Path("diverge").exists() else value

    result.loss = loss
    return result


class Protocol(Noisy):
    def update(self, node):
        super().update(node)
        node.weights *= 0.9  # in shared memory, but not yet in the node
        if node.step == 1:
            die("update", signal.SIGINT)
        node.optimizer_step(node.gradient)
        if node.step == 1:
            die("later")
        if node.step == 2 and is_due("idle"):
            os.kill(int(Path("task.pid").read_text()), signal.SIGKILL)
