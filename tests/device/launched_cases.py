"""The script that test_launch.py launches on two ranks: `launched_cases.py GROUP FOLDER`.

It runs the cases of one group, and each rank saves their values, simulated times and errors in
FOLDER/RANK.json. The inputs are drawn on the CPU, so they are the same on real and emulated GPUs.
"""

import collections
import functools
import hashlib
import json
import sys
import threading
import time
import traceback
from pathlib import Path

import torch
import torch.distributed as dist
from torch import nn
from torch.nn import functional
from torch.nn.parallel import DistributedDataParallel
from torch.utils.checkpoint import checkpoint

from caps_runtime.ddp import compress_gradients

GROUPS = collections.defaultdict(dict)


def case(group, **variants):
    """Adds a function to a group, once for each variant, which has its keyword arguments."""

    def add(function):
        for name, options in (variants or {"": {}}).items():
            GROUPS[group][f"{function.__name__} {name}".strip()] = functools.partial(
                function, **options
            )
        return function

    return add


def own(*shape):
    """Returns numbers on the GPU that differ among the ranks."""
    return torch.randn(2, *shape)[dist.get_rank()].cuda()


def plain(value):
    if isinstance(value, (list, tuple)):
        return [plain(item) for item in value]
    return value.detach().cpu().double().tolist() if torch.is_tensor(value) else value


def train(model, batch, steps=2, dtype=None):
    optimizer, losses = torch.optim.SGD(model.parameters(), 0.05), []
    for _ in range(steps):
        optimizer.zero_grad()
        with torch.autocast("cuda", dtype, enabled=dtype is not None):
            output = model(batch)
        losses.append(output.float().square().mean())
        losses[-1].backward()
        optimizer.step()
    return losses


def mlp(*middle):
    return nn.Sequential(nn.Linear(16, 32), *middle, nn.Tanh(), nn.Linear(32, 4)).cuda()


# -- collectives

BACKENDS = {name: {"backend": name} for name in ("nccl", "gloo", "cpu:gloo,cuda:nccl")}


@case("collectives")
def default_backend():
    assert dist.get_backend() == "nccl" and dist.get_backend_config() == "cuda:nccl"


@case("collectives", **BACKENDS)
def reductions(backend):
    group, results = dist.new_group(backend=backend), []
    for dtype in torch.float32, torch.bfloat16, torch.int32:
        for op in map(functools.partial(getattr, dist.ReduceOp), ("SUM", "AVG", "MAX", "PRODUCT")):
            terms = (4 * own(2, 3)).round().to(dtype)
            dist.reduce_scatter_tensor(part := terms.new_zeros(1, 3), terms, op, group)
            dist.reduce(at_root := terms.clone(), 1, op, group)
            dist.all_reduce(terms.t(), op, group)
            results += [part, at_root, terms]
    dist.all_reduce(flags := own(8) > 0, dist.ReduceOp.MAX, group)
    return results, flags


@case("collectives")
def copies():
    rank, parts, swapped = dist.get_rank(), list(own(2, 3)), list(own(2, 3))
    dist.broadcast(shared := own(3), 1)
    dist.all_gather(parts, own(3))
    dist.all_gather_into_tensor(whole := own(6), whole[3 * rank :][:3])
    dist.all_to_all(swapped, list(own(2, 3)))
    dist.all_to_all_single(uneven := own(4)[: 2 + 2 * rank], own(3), [1 + rank] * 2, [1, 2])
    dist.gather(own(3), None if rank else parts)
    dist.scatter(part := own(3), None if rank else swapped)
    dist.all_reduce(own(0))
    return shared, parts, whole, swapped, uneven, part


@case("collectives")
def point_to_point():
    peer, sent, first, second = 1 - dist.get_rank(), own(5), own(5), own(2, 3).t()
    dist.send(sent, peer) if peer else dist.recv(first)
    batch = [dist.P2POp(dist.isend, own(3, 2), peer), dist.P2POp(dist.irecv, second, peer)]
    for work in dist.batch_isend_irecv(batch):
        work.wait()
    return first, second


@case("collectives")
def objects():
    dist.all_gather_object(gathered := [None, None], "x" * dist.get_rank())
    dist.broadcast_object_list(shared := [dist.get_rank()], 1)
    dist.scatter_object_list(part := [None], ["a", "b"])
    return gathered, shared, part


@case("collectives")
def split_groups():
    dist.all_reduce(alone := own(3), group=dist.split_group(split_ranks=[[0], [1]]))
    dist.all_reduce(both := own(3), group=dist.split_group(split_ranks=[[0, 1]]))
    return alone, both


@case("collectives")
def default_device():
    with torch.device("cuda"):
        dist.reduce_scatter_tensor(part := torch.zeros(2), torch.ones(4))
    assert part.is_cuda and part.tolist() == [2, 2]


# -- streams and events


@case("streams", cuda={"module": torch.cuda}, accelerator={"module": torch.accelerator})
def synchronize(module):
    dist.all_reduce(total := torch.ones(64, device="cuda"), async_op=True)
    module.synchronize()
    assert total[0].item() == 2


@case("streams", cuda={"module": torch.cuda}, generic={"module": torch})
def events(module):
    first, last = (module.Event(enable_timing=True) for _ in range(2))
    start = time.time()
    first.record()
    train(mlp(), own(64, 16))
    dist.all_reduce(own(64))
    torch.cuda.current_stream().record_event(last)
    last.synchronize()
    milliseconds = first.elapsed_time(last)
    assert abs(milliseconds - 1000 * (time.time() - start)) < 0.01, milliseconds
    return milliseconds


@case("streams")
def side_stream():
    """The output is still being filled on another stream when the data arrives."""
    side, sent = torch.cuda.Stream(), own(1000)
    with torch.cuda.stream(side):
        busy = torch.ones(1 << 22, device="cuda")
        for _ in range(100):
            busy.mul_(1)
        work = dist.broadcast(
            tensor := torch.zeros_like(sent) if dist.get_rank() else sent, 0, async_op=True
        )
    doubled = work.get_future().then(lambda done: 2 * done.value()[0]).wait()
    torch.cuda.current_stream().wait_stream(side)
    return tensor[:4], doubled[:4]


@case("streams")
def graphs_are_refused():
    try:
        torch.cuda.CUDAGraph()
    except NotImplementedError as error:
        return str(error)
    raise AssertionError("created a graph")


@case("streams")
def backward_in_a_thread():
    model, batch, losses = DistributedDataParallel(mlp(), [0]), own(8, 16), []
    thread = threading.Thread(target=lambda: losses.extend(train(model, batch)))
    thread.start()
    thread.join()
    return losses


# -- parallel training


@case(
    "ddp",
    plain={},
    buckets={"bucket_cap_mb": 0.001, "gradient_as_bucket_view": True},
    unused={"find_unused_parameters": True},
    static={"static_graph": True},
)
def ddp(**options):
    return train(DistributedDataParallel(mlp(), [0], **options), own(8, 16), steps=3)


@case("ddp")
def sync_batch_norm():
    model = mlp(norm := nn.SyncBatchNorm(32))
    batch = own(8, 16)[: 5 + 3 * dist.get_rank()]
    return train(DistributedDataParallel(model, [0]), batch), norm.running_mean, norm.running_var


@case("ddp")
def compression():
    model = compress_gradients(DistributedDataParallel(mlp(), [0]))
    return train(model, own(8, 16))


@case("ddp")
def pinned_batches():
    model = DistributedDataParallel(mlp(), [0])
    loader = torch.utils.data.DataLoader(torch.randn(16, 16), 8, num_workers=1, pin_memory=True)
    return [train(model, batch.cuda(non_blocking=True), steps=1) for batch in loader]


@case("ddp")
def zero():
    from torch.distributed.optim import ZeroRedundancyOptimizer

    model = DistributedDataParallel(mlp(), [0])
    optimizer = ZeroRedundancyOptimizer(model.parameters(), torch.optim.SGD, lr=0.1)
    model(own(8, 16)).square().mean().backward()
    optimizer.step()
    return model.module[0].bias


@case("sharded")
def fsdp():
    from torch.distributed.fsdp import FullyShardedDataParallel, wrap

    policy = wrap.ModuleWrapPolicy([nn.Linear])
    model = FullyShardedDataParallel(mlp(), auto_wrap_policy=policy, device_id=0)
    return train(model, own(8, 16), steps=3)


@case("sharded", float32={"dtype": None}, bfloat16={"dtype": torch.bfloat16})
def fsdp2(dtype):
    from torch.distributed.fsdp import MixedPrecisionPolicy, fully_shard

    model = mlp()
    for module in model[0], model[2], model:
        fully_shard(module, mp_policy=MixedPrecisionPolicy(dtype))
    results = train(model, own(8, 16), steps=3), model[0].bias.full_tensor()
    return None if dtype else results


@case("sharded")
def tensor_parallel():
    from torch.distributed.tensor import parallel

    plan = {"0": parallel.ColwiseParallel(), "2": parallel.RowwiseParallel()}
    model = parallel.parallelize_module(mlp(), dist.init_device_mesh("cuda", (2,)), plan)
    return train(model, torch.randn(8, 16).cuda())


# -- FLOPs


class Apply(nn.Module):
    """Calls `function` with a layer and the batch."""

    def __init__(self, layer, function):
        super().__init__()
        self.layer, self.function = layer.cuda(), function

    def forward(self, batch):
        return self.function(self.layer, batch)


@case(
    "recurrent",
    lstm={},
    deep={"num_layers": 2, "bidirectional": True, "batch_first": True},
    projected={"num_layers": 2, "proj_size": 8},
    packed={"is_packed": True},
    autocast={"dtype": torch.float16, "num_layers": 2},
    bfloat16={"dtype": torch.bfloat16},
    gru={"kind": nn.GRU, "num_layers": 2, "bidirectional": True},
    tanh={"kind": nn.RNN, "bias": False},
)
def recurrent(kind=nn.LSTM, dtype=None, is_packed=False, **options):
    def forward(layer, batch):
        if is_packed:
            return layer(nn.utils.rnn.pack_padded_sequence(batch, [6, 4, 4, 1]))[0].data
        return layer(batch)[0]

    losses = train(Apply(kind(16, 24, **options), forward), own(6, 4, 16), dtype=dtype)
    return None if dtype else losses


@case(
    "attention",
    float32={},
    causal={"is_causal": True},
    dropout={"dropout_p": 0.5},
    grouped={"enable_gqa": True},
    masked={"is_masked": True},
    bfloat16={"dtype": torch.bfloat16, "is_causal": True},
    bfloat16_dropout={"dtype": torch.bfloat16, "dropout_p": 0.5},
    float16_masked={"dtype": torch.float16, "is_masked": True},
)
def attention(dtype=None, is_masked=False, **options):
    def forward(layer, batch):
        query = layer(batch)
        key = query[:, :2] if options.get("enable_gqa") else query
        mask = torch.ones(32, 32, device="cuda").tril().bool() if is_masked else None
        return functional.scaled_dot_product_attention(query, key, key, mask, **options)

    losses = train(Apply(nn.Linear(16, 16), forward), own(2, 4, 32, 16), dtype=dtype)
    return None if dtype or "dropout_p" in options else losses


@case("attention")
def transformer():
    layer, batch = nn.TransformerEncoderLayer(32, 2, 64, batch_first=True), own(2, 16, 32)
    with torch.no_grad():
        output = layer.cuda().eval()(batch)
    train(Apply(layer.train(), functools.partial(checkpoint, use_reentrant=False)), batch)
    return output[0, 0]


@case("attention")
def convolutions():
    layers = nn.Conv2d(4, 8, 3), nn.BatchNorm2d(8), nn.ConvTranspose2d(8, 8, 3, groups=8)
    return train(nn.Sequential(*layers).cuda(), own(2, 4, 8, 8))


# -- repetition


def digest(*tensors):
    content = b"".join(tensor.detach().cpu().numpy().tobytes() for tensor in tensors)
    return hashlib.sha256(content).hexdigest()[:16]


@case("unseeded")
def draws():
    return digest(torch.rand(4, device="cuda"))


@case("unseeded", float32={"dtype": None}, bfloat16={"dtype": torch.bfloat16})
def long_attention(dtype):
    layer = nn.TransformerEncoderLayer(64, 1, 64, batch_first=True).cuda()
    train(DistributedDataParallel(layer, [0]), own(1, 1024, 64), dtype=dtype)
    return digest(*layer.parameters())


@case("unseeded")
def atomic_additions():
    torch.backends.cudnn.benchmark = True
    model = nn.Sequential(nn.Conv2d(8, 32, 3), nn.Conv2d(32, 8, 3)).cuda()
    train(model, own(16, 8, 32, 32))
    indices = torch.randint(4, [100_000], device="cuda")
    sums = torch.zeros(4, device="cuda").index_add_(0, indices, own(100_000))
    return digest(sums, *model.parameters())


def main(group, folder):
    torch.backends.cudnn.allow_tf32 = False  # as on the CPU
    dist.init_process_group()
    results = {}
    for name, function in GROUPS[group].items():
        if group != "unseeded":
            torch.manual_seed(0)
        dist.barrier()
        start = time.perf_counter()
        try:
            results[name] = {"values": plain(function())}
        except Exception:
            results[name] = {"error": traceback.format_exc()}
        results[name]["seconds"] = time.perf_counter() - start
        Path(folder, f"{dist.get_rank()}.json").write_text(json.dumps(results))
        # A difference in one case must not delay a rank in the next one.
        time.sleep(1000 - time.perf_counter() % 1000)


if __name__ == "__main__":
    main(*sys.argv[1:])
