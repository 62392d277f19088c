"""Checks the result of every kind of call against a formula. Knows nothing of the runtime."""

import torch
import torch.distributed as dist

dist.init_process_group("gloo")
rank, size = dist.get_rank(), dist.get_world_size()
ranks = range(size)
assert dist.get_backend() == "gloo" and "cpu:gloo" in dist.get_backend_config()


def values(of, shape=(2, 3), dtype=torch.float32):
    return (torch.arange(torch.Size(shape).numel()).view(shape) + 2 * of + 1).to(dtype)


def check(actual, expected):
    torch.testing.assert_close(actual, expected, rtol=0, atol=0)


for dtype in (torch.float64, torch.float16, torch.bfloat16, torch.int64, torch.uint8):
    for shape in ((), (0,), (1,), (2, 3)):
        dist.all_reduce(tensor := values(rank, shape, dtype))
        check(tensor, sum(values(other, shape, dtype) for other in ranks))
        dist.broadcast(tensor := values(rank, shape, dtype), src=size - 1)
        check(tensor, values(size - 1, shape, dtype))

everyone = torch.stack([values(other) for other in ranks])
for op, expected in {
    dist.ReduceOp.MIN: everyone.amin(0),
    dist.ReduceOp.MAX: everyone.amax(0),
    dist.ReduceOp.PRODUCT: everyone.prod(0),
    dist.ReduceOp.AVG: everyone.sum(0) / size,
}.items():
    dist.all_reduce(tensor := values(rank), op)
    check(tensor, expected)
dist.all_reduce(tensor := torch.tensor([1 << rank]), dist.ReduceOp.BOR)
assert tensor == 2**size - 1
dist.all_reduce(tensor := values(rank, dtype=torch.int32), dist.ReduceOp.AVG)
check(tensor, everyone.mean(0).int())
dist.all_reduce(tensor := torch.tensor([rank == 0, False]))
assert tensor.tolist() == [True, False]
dist.all_reduce(tensor := values(rank).t())
check(tensor, everyone.sum(0).t())
dist.all_reduce(tensor := values(rank, dtype=torch.complex64))
check(tensor, everyone.sum(0).to(torch.complex64))

for root in ranks:
    dist.broadcast(tensor := values(rank), root)
    check(tensor, values(root))
    dist.reduce(tensor := values(rank), root)
    check(tensor, everyone.sum(0) if rank == root else values(rank))
    parts = [torch.empty(2, 3) for _ in ranks] if rank == root else None
    dist.gather(values(rank), parts, root)
    check(parts, list(everyone) if rank == root else None)
    dist.scatter(tensor := torch.empty(2, 3), parts, root)
    check(tensor, values(rank))

dist.all_gather(parts := [torch.empty(2, 3) for _ in ranks], values(rank))
check(parts, list(everyone))
dist.all_gather_into_tensor(tensor := torch.empty(2 * size, 3), values(rank))
check(tensor, everyone.flatten(0, 1))
dist.reduce_scatter(tensor := torch.empty(2, 3), list(everyone * rank))
check(tensor, values(rank) * sum(ranks))
dist.reduce_scatter_tensor(tensor := torch.empty(2, 3), everyone.flatten(0, 1) * rank)
check(tensor, values(rank) * sum(ranks))
dist.all_to_all(parts, [values(10 * rank + other) for other in ranks])
check(parts, [values(10 * other + rank) for other in ranks])
tensor = torch.empty(size * rank)  # rank i gets i elements from everyone
dist.all_to_all_single(tensor, torch.full((sum(ranks),), float(rank)), [rank] * size, list(ranks))
check(tensor, torch.arange(float(size)).repeat_interleave(rank))

dist.all_gather_object(objects := [None] * size, "x" * rank)
assert objects == ["x" * other for other in ranks]
dist.gather_object({rank}, objects if rank == 0 else None)
dist.broadcast_object_list(objects)
assert objects == [{other} for other in ranks]
dist.scatter_object_list(own := [None], objects[::-1])
assert own == [{size - 1 - rank}]

# Subgroups, with operations that are pending at the same time and are awaited in another order.
groups = [dist.new_group(list(ranks[parity::2])) for parity in range(min(2, size))]
first = dist.all_reduce(tensor := values(rank), group=groups[rank % 2], async_op=True)
second = (
    dist.all_reduce(overall := values(rank), async_op=True)
    .get_future()
    .then(lambda future: -future.value()[0])
)
check(second.wait(), -everyone.sum(0))
while not first.is_completed():
    pass
check(tensor, everyone[rank % 2 :: 2].sum(0))

if size > 1:
    after, before = (rank + 1) % size, (rank - 1) % size
    sends = [dist.isend(values(10 * rank + number), after, tag=number % 2) for number in range(4)]
    for number in (1, 3, 0, 2):
        dist.recv(tensor, before, tag=number % 2)
        check(tensor, values(10 * before + number))
    batch = [dist.P2POp(dist.isend, values(rank), after), dist.P2POp(dist.irecv, tensor, before)]
    for work in sends + dist.batch_isend_irecv(batch):
        work.wait()
    check(tensor, values(before))
    dist.barrier()
    if rank > 0:
        dist.send(values(rank), 0)
    for _ in ranks[1:] if rank == 0 else ():
        source = dist.recv(tensor)
        check(tensor, values(source))

dist.monitored_barrier()
dist.destroy_process_group()
print(f"rank {rank} is done")
