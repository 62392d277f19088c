"""Hard-codes CUDA in the usual ways. Expects steps of 30 ms, and all ranks on one host."""

import copy
import io
import os

import torch
import torch.distributed as dist
from torch import nn

local_rank = int(os.environ["LOCAL_RANK"])
torch.cuda.set_device(local_rank)
dist.init_process_group("nccl")
device, size = torch.device("cuda", local_rank), dist.get_world_size()
assert torch.cuda.is_available() and torch.cuda.device_count() == size

# A transfer copies, and a tensor that is already there stays the same.
host, gpu = torch.zeros(2), torch.zeros(2, device="cuda")
derived = host + 0
for copied in host.cuda(), host.to(gpu.device), derived.to(0), gpu.cpu(), gpu.to(host.device):
    copied += 1
assert host.sum() == derived.sum() == gpu.sum() == 0
assert gpu.to(device) is gpu and host.cpu() is host
assert gpu.is_cuda and gpu.device == device and not host.is_cuda
for on_gpu in gpu * 2, copy.deepcopy(gpu), torch.cuda.FloatTensor([1]), host.type_as(gpu):
    assert on_gpu.cuda() is on_gpu and on_gpu.type() == "torch.cuda.FloatTensor"
assert derived.is_cpu and torch.from_numpy(host.numpy()).is_cpu and not gpu.is_cpu
dist.all_reduce(total := gpu + 1, async_op=True)
torch.cuda.synchronize()
assert total[0] == size
torch.save(gpu, file := io.BytesIO())
torch.load(io.BytesIO(file.getvalue()), map_location={"cpu": f"cuda:{local_rank}"})

torch.manual_seed(0)
whole = nn.Sequential(nn.Linear(4, 8), nn.BatchNorm1d(8), nn.Tanh(), nn.Linear(8, 1)).cuda()
model = nn.SyncBatchNorm.convert_sync_batchnorm(copy.deepcopy(whole)).to(device)
replica = nn.parallel.DistributedDataParallel(model, device_ids=[local_rank])
replica = torch.compile(replica)
optimizer, scaler = torch.optim.SGD(model.parameters(), lr=0), torch.cuda.amp.GradScaler()
inputs = torch.randn(size, 5, 4, device=device, generator=torch.Generator(device).manual_seed(1))
start, end = (torch.cuda.Event(enable_timing=True) for _ in range(2))
start.record()
loss = replica(inputs[local_rank].cpu().pin_memory().cuda(non_blocking=True)).square().mean()
scaler.scale(loss).backward()
scaler.step(optimizer)
end.record()
torch.cuda.synchronize()
print("=", start.elapsed_time(end))

# The ranks together compute the same as one model on all samples.
whole(inputs.flatten(0, 1)).square().mean().backward()
torch.testing.assert_close(model[0].weight.grad, whole[0].weight.grad)
torch.testing.assert_close(model.state_dict(), whole.state_dict())
