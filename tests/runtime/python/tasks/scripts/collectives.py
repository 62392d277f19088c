"""Checks the result of every kind of call against a formula. Knows nothing of the runtime."""

import torch
import torch.distributed as dist

dist.init_process_group("gloo")
rank, size = dist.get_rank(), dist.get_world_size()
ranks = range(size)
assert dist.get_backend() == "gloo"


def values(of, shape=(2, 3), dtype=torch.float32):
    return (torch.arange(torch.Size(shape).numel()).view(shape) + 2 * of + 1).to(dtype)


def check(actual, expected):
    torch.testing.assert_close(actual, expected, rtol=0, atol=0)


for dtype in (torch.float64, torch.float16, torch.bfloat16, torch.int64, torch.uint8):
    for shape in ((), (0,), (1,), (2, 3)):
        dist.all_reduce(x := values(rank, shape, dtype))
        check(x, sum(values(i, shape, dtype) for i in ranks))
        dist.broadcast(x := values(rank, shape, dtype), src=size - 1)
        check(x, values(size - 1, shape, dtype))

everyone = torch.stack([values(i) for i in ranks])
for op, expected in {
    dist.ReduceOp.MIN: everyone.amin(0),
    dist.ReduceOp.MAX: everyone.amax(0),
    dist.ReduceOp.PRODUCT: everyone.prod(0),
    dist.ReduceOp.AVG: everyone.sum(0) / size,
}.items():
    dist.all_reduce(x := values(rank), op)
    check(x, expected)
dist.all_reduce(x := torch.tensor([1 << rank]), dist.ReduceOp.BOR)
assert x == 2**size - 1
dist.all_reduce(x := torch.tensor([rank == 0, False]))
assert x.tolist() == [True, False]
dist.all_reduce(x := values(rank).t())
check(x, everyone.sum(0).t())
dist.all_reduce(x := values(rank, dtype=torch.complex64))
check(x, everyone.sum(0).to(torch.complex64))

for root in ranks:
    dist.broadcast(x := values(rank), root)
    check(x, values(root))
    dist.reduce(x := values(rank), root)
    check(x, everyone.sum(0) if rank == root else values(rank))
    parts = [torch.empty(2, 3) for _ in ranks] if rank == root else None
    dist.gather(values(rank), parts, root)
    check(parts, list(everyone) if rank == root else None)
    dist.scatter(x := torch.empty(2, 3), parts, root)
    check(x, values(rank))

dist.all_gather(parts := [torch.empty(2, 3) for _ in ranks], values(rank))
check(parts, list(everyone))
dist.all_gather_into_tensor(x := torch.empty(2 * size, 3), values(rank))
check(x, everyone.flatten(0, 1))
dist.reduce_scatter(x := torch.empty(2, 3), list(everyone * rank))
check(x, values(rank) * sum(ranks))
dist.reduce_scatter_tensor(x := torch.empty(2, 3), everyone.flatten(0, 1) * rank)
check(x, values(rank) * sum(ranks))
dist.all_to_all(parts, [values(10 * rank + i) for i in ranks])
check(parts, [values(10 * i + rank) for i in ranks])
x = torch.empty(size * rank)  # rank i gets i elements from everyone
dist.all_to_all_single(x, torch.full((sum(ranks),), float(rank)), [rank] * size, list(ranks))
check(x, torch.arange(float(size)).repeat_interleave(rank))

dist.all_gather_object(objects := [None] * size, "x" * rank)
assert objects == ["x" * i for i in ranks]
dist.gather_object({rank}, objects if rank == 0 else None)
dist.broadcast_object_list(objects)
assert objects == [{i} for i in ranks]
dist.scatter_object_list(own := [None], objects[::-1])
assert own == [{size - 1 - rank}]

# Subgroups, with operations that are pending at the same time and are awaited in another order.
groups = [dist.new_group(list(ranks[i::2])) for i in range(min(2, size))]
first = dist.all_reduce(x := values(rank), group=groups[rank % 2], async_op=True)
second = (
    dist.all_reduce(y := values(rank), async_op=True).get_future().then(lambda f: -f.value()[0])
)
check(second.wait(), -everyone.sum(0))
while not first.is_completed():
    pass
check(x, everyone[rank % 2 :: 2].sum(0))

if size > 1:
    after, before = (rank + 1) % size, (rank - 1) % size
    sends = [dist.isend(values(10 * rank + i), after, tag=i % 2) for i in range(4)]
    for i in (1, 3, 0, 2):
        dist.recv(x, before, tag=i % 2)
        check(x, values(10 * before + i))
    batch = [dist.P2POp(dist.isend, values(rank), after), dist.P2POp(dist.irecv, x, before)]
    for work in sends + dist.batch_isend_irecv(batch):
        work.wait()
    check(x, values(before))
    dist.barrier()
    if rank > 0:
        dist.send(values(rank), 0)
    for _ in ranks[1:] if rank == 0 else ():
        source = dist.recv(x)
        check(x, values(source))

dist.monitored_barrier()
dist.destroy_process_group()
print(f"rank {rank} is done")
