"""Communicates from threads in the usual ways. Expects steps of 30 ms, and a latency of 5 ms."""

import contextlib
import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import torch
import torch.distributed as dist

dist.init_process_group("gloo")
rank, size = dist.get_rank(), dist.get_world_size()
model = torch.nn.Linear(8, 8)
optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
# The seconds of a ring all-reduce: 2 (size - 1) messages in sequence.
ALL_REDUCE = 2 * (size - 1) * 0.005


def step():
    optimizer.zero_grad()
    model(torch.randn(4, 8)).square().mean().backward()
    optimizer.step()


def total(value):
    dist.all_reduce(result := torch.full([size], float(value)))
    return result[0].item()


@contextlib.contextmanager
def takes(seconds):
    dist.barrier()
    start = time.monotonic()
    yield
    assert abs(time.monotonic() - start - seconds) < 2e-3, time.monotonic() - start


step()

with takes(5 * 0.03 + ALL_REDUCE):  # a queue; only the last all-reduce is exposed
    outbox, sums = queue.Queue(), []
    sender = threading.Thread(target=lambda: sums.extend(map(total, iter(outbox.get, None))))
    sender.start()
    for value in range(5):
        step()
        outbox.put(value)
    outbox.put(None)
    sender.join()
    assert sums == [size * value for value in range(5)] and not sender.is_alive()

with takes(4 * 0.03), ThreadPoolExecutor() as pool:  # several rounds during the computation
    future = pool.submit(lambda: [total(1) for _ in range(5)])
    for _ in range(4):
        step()
    assert future.result() == [size] * 5

with takes(3600):  # timeouts
    threading.Timer(3600, (fired := threading.Event()).set).start()
    with contextlib.suppress(queue.Empty):
        queue.Queue().get(timeout=1000)
    assert not fired.wait(2000) and fired.wait(2000)

with takes(ALL_REDUCE):  # polling
    done = threading.Event()
    threading.Thread(target=lambda: (total(1), done.set())).start()
    while not done.is_set():
        pass


def average_forever():
    while True:
        with lock:
            dist.all_reduce(model.weight.data, dist.ReduceOp.AVG, background)


lock, background = threading.RLock(), dist.new_group()
threading.Thread(target=average_forever, daemon=True).start()
for _ in range(3 + rank):
    with lock:
        step()
dist.barrier()
print("=", model.weight.sum().item())
