"""Drives the executor of a task in this process, in place of the program."""

import ctypes
import math
import os

import pytest

from caps_runtime._executor.tasks import executor
from caps_runtime._executor.transport import codec
from caps_runtime._executor.transport import task_wire as wire
from caps_runtime._executor.transport.heap import Heap

SETTINGS = {"seed": 1, "nodes": 1, "batch_size": 4, "dtype": "float32", "autocast": "none"}


def training_batch(samples, seed=0, node=-1, **fields):
    return wire.TrainingBatch(seed, node, "train", list(samples), **fields)


class ExecutorClient:
    """Calls an executor as the program does, with all messages passing through the codec.

    It holds one node's vectors in shared memory: `weights`, `gradient` and `buffers`.
    """

    def __init__(self, make_task, **settings):
        # The Python of conda-forge has no os.memfd_create.
        self.heap, self._end = Heap(ctypes.CDLL(None).memfd_create(b"test", 0)), 0
        os.ftruncate(self.heap.memory_fd, 64 << 20)
        self.executor = executor.Executor(self.heap.memory_fd)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(executor, "load_task", lambda _: (make_task(), []))
            self.call(wire.Load(wire.Settings(init_from="", **SETTINGS | settings)))
        description = self.description = self.call(wire.Describe())
        weights, buffers = (
            sum(math.prod(tensor.shape) for tensor in tensors)
            for tensors in (description.parameters, description.buffers)
        )
        sizes = weights, buffers + description.attribute_numel, weights
        places = [self.allocate(description.dtype, size) for size in sizes]
        self.weights, self.buffers, self.gradient = map(self.heap.at, places)
        self.model = wire.ModelVectors(places[0].offset, places[1].offset)
        self.gradient_place = places[2]
        self.call(wire.StoreModel(self.model))

    def __del__(self):
        os.close(self.heap.memory_fd)

    def allocate(self, dtype, numel):
        result = wire.Place(dtype, numel, self._end)
        # Leaves room for elements of 8 bytes, and keeps each offset a multiple of 64.
        self._end += 64 * (numel // 8 + 1)
        return result

    def call(self, request):
        reply = self.executor.handle(b"".join(codec.encode(request)))
        return codec.decode(b"".join(codec.encode(reply)), type(reply))

    def request_gradient(self, *batches):
        step = wire.TrainingStep(list(batches))
        return self.call(wire.Gradient(self.model, self.gradient_place, step))

    def compute_gradient(self, *batches):
        """Updates the three vectors, and returns the step's report."""
        reply = self.request_gradient(*batches)
        if reply.has_new_weights:
            self.call(wire.StoreModel(self.model))
        return reply.report
