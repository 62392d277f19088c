"""`launch` on the idioms of real scripts: their use of GPUs, processes, threads and clocks."""

import json
import multiprocessing
import re
import subprocess
import sys
from pathlib import Path

import pytest
import torch
from pytest import approx

from launching import SLOW, launch, launch_code, printed, summary, warnings

IMPORTS = "import os, sys, time, torch, torch.distributed as dist\n\n"
ALONE = "nodes.count=1"
THREAD = "import threading as t; "
DEVICE_TESTS = Path(__file__).resolve().parents[3] / "device"
long = pytest.mark.long


# -- no silent success


@pytest.mark.parametrize(
    ("source", "text"),
    [
        (THREAD + "t.Thread(target=lambda: 1 / 0).start()", "thread .* raised ZeroDivisionError"),
        ("import concurrent.futures as f; f.ThreadPoolExecutor().submit(int, 'x')", "ValueError"),
        (THREAD + "t.Event().wait()", r"deadlock.*\n.*MainThread: .*script.py:3"),
        (THREAD + "x = [1]; t.Thread(target=x.pop).start()\nwhile x: pass", r"yields at \S+py:4"),
        ("torch.multiprocessing.Process(target=int, args='x').start()", "child process .* failed"),
        ("os.wait() if os.fork() else dist.barrier()", "communication in a child process"),
        ("import multiprocessing.pool as p; p.ThreadPool(1).apply(dist.barrier)", "a library"),
        ("from mpi4py import MPI\nMPI.COMM_WORLD.rank == 0", "py:4: .* does not support mpi4py"),
        ("try: dist.rpc.init_rpc('a')\nexcept BaseException: pass", "torch.distributed.rpc"),
        ("import horovod.torch as hvd; hvd.init()", "does not support Horovod"),
        ("dist.ProcessGroupGloo(dist.HashStore(), 0, 1)", "creating a ProcessGroupGloo"),
        ("dist.TCPStore('localhost', 1).get('weights')", "py:3: .* through a Store"),
        ("import socket; socket.create_server(('localhost', 0)).accept()", "through sockets"),
        (
            "os.system(f'{sys.executable} scripts/collectives.py')",
            "in this child process.* did not start it",
        ),
        (
            THREAD + "t.Thread(target=lambda: [*iter(dist.barrier, 1)]).start(); time.sleep(1)",
            "takes no simulated time",
        ),
        ("torch.multiprocessing.Pool(1).apply_async(int, 'x').wait()", "pool raised ValueError"),
        ("import concurrent.futures as f; f.ProcessPoolExecutor(1).submit(int, 'x')", "ValueError"),
        ("import atexit; atexit.register(lambda: 1 / 0)", "atexit callback raised"),
        ("dist.barrier(async_op=True).get_future().then(int)", "future raised TypeError"),
        (
            "p = torch.multiprocessing.Process(target=lambda: os.kill(os.getpid(), 9))\n"
            "p.start(); p.join()",
            "exit code -9",
        ),
        ("import socketserver as s; s.UDPServer(('localhost', 0), 0).get_request()", "sockets"),
        ("import http.server as s; s.HTTPServer(('localhost', 0), 0).get_request()", "sockets"),
        ("import multiprocessing.managers as m; m.BaseManager('a').connect()", "sockets"),
        (
            THREAD + "beat = lambda: [*iter(lambda: time.sleep(1), 1)]\n"
            "t.Thread(target=beat, daemon=True).start(); t.Event().wait()",
            "probable deadlock.*script.py:4",
        ),
    ],
)
@pytest.mark.matrix(4)
def test_failures_and_refusals_end_the_run(sandbox, source, text):
    output = launch_code(sandbox, source, ALONE, code=1)
    assert re.search(text, output), output


@long
def test_a_thread_that_waits_for_the_system_is_named(sandbox):
    source = THREAD + "t.Thread(target=lambda: os.read(os.pipe()[0], 1), name='reader').start()"
    output = launch_code(sandbox, source, ALONE, "protocol.python_timeout=30s", code=1)
    assert re.search(r"thread 'reader' never yields at \S+script.py:3", output)


def test_mpi4py_is_refused_at_its_first_use(sandbox):
    (sandbox.path / "optional.py").write_text("import mpi4py.MPI")
    source = """
        from mpi4py import MPI
        import horovod.torch as hvd, importlib.util, typing
        world: tuple[MPI.Comm | None, typing.Optional[MPI.Comm]] = MPI.COMM_WORLD
        assert not importlib.util.find_spec("mpi4py")
        try: import optional
        except ImportError: world.Get_rank()
    """
    output = launch_code(sandbox, source, ALONE, code=1)
    assert "script.py:8: caps_runtime launch does not support mpi4py" in output


def test_idle_ranks_and_entropy_get_warnings(sandbox):
    source = """
        if rank == 0:
            torch.ones(17, requires_grad=True).sum().backward()
        dist.all_reduce(torch.tensor(list(os.urandom(8))))
    """
    launch_code(sandbox, source)
    for text in "no training step", "almost nothing", "script.py:5 uses the system's entropy":
        assert warnings(sandbox).count(text) == 1
    assert "entropy" in sandbox.command("replay", "--verify", "out", "--trust", code=1)


def test_a_tiny_model_is_not_taken_for_a_metric(sandbox):
    source = """
        model = torch.nn.parallel.DistributedDataParallel(torch.nn.Linear(2, 1))
        model(torch.ones(2)).backward()
    """
    launch_code(sandbox, source)
    assert "almost nothing" not in warnings(sandbox)


def test_doubtful_results_get_warnings(sandbox):
    source = """
        import multiprocessing.pool, multiprocessing.shared_memory, signal
        model = torch.nn.Linear(8, 8).cuda()
        model(torch.ones(1 + rank, 8)).sum().backward()
        multiprocessing.pool.ThreadPool(1).map(model, [torch.ones(1, 8)])
        multiprocessing.shared_memory.SharedMemory(create=True, size=1).unlink()
        signal.alarm(0)
        while not os.path.exists("script.py"): pass
        dist.all_reduce((kept := model.bias.data.erf()).cuda())
    """
    launch_code(sandbox, source, "nodes.count=2", flags="--emulate-cuda")
    for text in (
        "differed in their work",
        "a thread outside the simulation",
        "py:7: multiprocessing.shared_memory is not simulated",
        "py:8: alarm of signal keeps the real clock",
        "py:9: waiting for a file",
        "py:10: a transfer copied",
    ):
        assert text in warnings(sandbox)


@pytest.mark.parametrize(
    ("write", "read"),
    [
        ("torch.save(x, p + '~'); os.replace(p + '~', p)", "torch.load(p)"),
        ("torch.save(x, p)", "torch.load(os.path.abspath(p))"),
        ("os.mkdir(t := p + '~'); torch.save(x, t + '/x'); os.rename(t, p)", "open(p + '/x')"),
        ("numpy.lib.format.open_memmap(p, 'w+', shape=(1,))", "numpy.load(p)"),
        ("numpy.savez(p, x)", "numpy.load(p + '.npz')"),
        ("pathlib.Path(p + '\\udcff').write_text('1')", "open(os.fsencode(p) + b'\\xff').read()"),
        ("open(p, 'w').close()", "os.path.exists(p)"),
        (
            "import safetensors.torch as s; s.save_file({'x': x}, p)",
            "import safetensors.torch as s; s.load_file(p)",
        ),
    ],
)
def test_only_an_exchange_through_files_gets_a_warning(sandbox, write, read):
    source = f"""
        import numpy, pathlib
        x = torch.ones(99)
        def write(p): {write}
        def read_input(p): {read}
        def receive(p): {read}
        if rank == 0: write("dataset")
        torch.nn.Linear(99, 1)(x).backward()
        write(f"state{{rank}}")
        dist.all_reduce(x)
        read_input("dataset"), read_input(f"state{{rank}}")
        receive(f"state{{1 - rank}}")
    """
    launch_code(sandbox, source, "nodes.count=2")
    assert re.findall(r"py:(\d+): reads a file that another", warnings(sandbox)) == ["7"]


@long
def test_files_that_stay_open(sandbox):
    source = """
        import numpy
        mapped, stream = numpy.memmap(f"map{rank}", mode="w+", shape=1), open(f"text{rank}", "w")
        mapped[0] = 1
        torch.nn.Linear(1, 1)(torch.ones(1)).backward()
        mapped[0] = 2; print(2, file=stream, flush=True); print(2, file=open("log", "a+"))
        dist.barrier()
        open(f"map{1 - rank}")
        open(f"text{1 - rank}")
        os.path.exists("log"), os.open("lock", os.O_RDWR | os.O_CREAT)
    """
    launch_code(sandbox, source, "nodes.count=2")
    assert set(re.findall(r"py:(\d+): reads a file", warnings(sandbox))) == {"9", "10"}


@long
def test_an_ordinary_script_gets_no_warning(sandbox):
    launch(sandbox, "scripts/train.py ddp --out weights")
    assert warnings(sandbox) == ""


def test_backward_inside_a_module(sandbox):
    source = """
        class Step(torch.nn.Sequential):
            def forward(self, x):
                self[0](x).sum().backward()
        layer = torch.nn.Linear(1, 1)
        Step(torch.nn.parallel.DistributedDataParallel(layer))(torch.tensor([1.0 + rank]))
        print("=", layer.weight.grad.item())
    """
    assert printed(launch_code(sandbox, source)) == approx([2] * 3)


def test_every_clock_is_simulated(sandbox):
    source = """
        import calendar, timeit
        from datetime import datetime
        clocks = [timeit.default_timer, time.process_time, lambda: datetime.now().timestamp()]
        clocks += [lambda: time.clock_gettime(0), lambda: calendar.timegm(time.gmtime())]
        starts = [x() for x in clocks]
        print("=", timeit.timeit(lambda: time.sleep(3600), number=1))
        for clock, start in zip(clocks, starts):
            print("=", clock() - start)
    """
    assert printed(launch_code(sandbox, source, ALONE)) == approx([3600] * 6, abs=1e-3)


# -- CUDA


def test_cuda_is_emulated(sandbox):
    output = launch(sandbox, "--emulate-cuda scripts/needs_cuda.py", "host=[{nodes=[0,1,2]}]")
    assert printed(output) == approx([30] * 3, abs=0.1)
    assert "CUDA" not in warnings(sandbox)


@pytest.mark.parametrize(
    "group", ["streams", "collectives", "ddp", "sharded", "recurrent", "attention", "unseeded"]
)
@pytest.mark.matrix(4)
def test_the_cases_for_a_real_gpu_pass_on_the_emulated_one(sandbox, group):
    script = DEVICE_TESTS / "launched_cases.py"
    launch(sandbox, f"--emulate-cuda {script} {group} .", "nodes.count=2", "link.latency=1ms")
    results = json.loads((sandbox.path / "1.json").read_text())
    assert results and not [result["error"] for result in results.values() if "error" in result]


def test_reductions_accept_the_tensors_of_a_device(sandbox):
    source = f"""
        sys.path.append({str(DEVICE_TESTS)!r})
        import emulated_accelerator
        terms = torch.arange(3.0).to("emulated")
        group = dist.new_group(backend="nccl")
        dist.reduce_scatter_tensor(part := terms[:1] + 0, terms, group=group)
        dist.all_reduce(flags := terms == rank, dist.ReduceOp.MAX)
        assert flags.cpu().all()
        print("=", part.cpu().item())
    """
    assert printed(launch_code(sandbox, source)) == [0, 3, 6]


def test_real_gpus_get_their_seeds_when_cuda_starts(sandbox):
    source = """
        import types
        torch.cuda.default_generators = [types.SimpleNamespace(manual_seed=lambda x: print("=", x))]
        torch.cuda.random.device_count = lambda: 1
        for call, _ in filter(None, torch.cuda._lazy_seed_tracker.get_calls()):
            call()
    """
    sandbox.environment["PYTHONPATH"] = str(DEVICE_TESTS / "pretend_cuda")
    first, again = (printed(launch_code(sandbox, source)) for _ in range(2))
    assert first == again and len(set(first)) == 3


def test_sync_batch_norm_has_the_collectives_of_a_gpu(sandbox):
    source = """
        layer = torch.nn.SyncBatchNorm(125_000).cuda()
        output = layer(torch.randn(2, 125_000, device="cuda", requires_grad=True))
        print("=", time.monotonic())
        output.sum().backward()
        print("=", time.monotonic())
    """
    settings = "nodes.count=2", "link={bandwidth='8Mbit/s', latency='1s'}"
    # Each pass sends two floats per channel: an all-gather in one hop, and an all-reduce in two.
    output = launch_code(sandbox, source, *settings, flags="--emulate-cuda")
    assert printed(output) == approx([2, 2, 5, 5], rel=0.02)


def test_autocast_sends_activations_in_16_bits(sandbox):
    source = """
        from torch.utils.checkpoint import checkpoint
        layer = torch.nn.Linear(8, 1000).cuda()
        def block(input):
            assert torch.is_autocast_enabled()
            return layer(input)
        for dtype in torch.bfloat16, torch.float16:
            input = torch.randn(250, 8, device="cuda", requires_grad=True)
            with torch.autocast("cuda", dtype):
                output = checkpoint(block, input, use_reentrant=True)
                normalized = torch.nn.functional.layer_norm(output, [1000])
            assert not torch.is_autocast_enabled()
            torch.testing.assert_close(output.float(), layer(input), atol=0.05, rtol=0)
            normalized.sum().backward()
            for activation in output, normalized:
                start = time.time()
                dist.all_reduce(activation.detach())
                rank or print("=", time.time() - start)
    """
    settings = "nodes.count=2", "link.bandwidth=8Mbit/s"
    output = launch_code(sandbox, source, *settings, flags="--emulate-cuda")
    assert printed(output) == approx([0.5, 0.5, 1, 1], rel=0.01)


@pytest.mark.skipif(not torch.backends.cuda.is_built(), reason="needs a PyTorch built for CUDA")
def test_autocast_has_the_dtypes_of_cuda(sandbox):
    command = [sys.executable, "scripts/autocast.py", "fake"]
    expected = subprocess.check_output(command, cwd=sandbox.path, text=True).splitlines()
    output = launch(sandbox, "--emulate-cuda scripts/autocast.py", ALONE)
    assert re.findall("^: .*", output, re.MULTILINE) == expected


def test_the_gpu_has_its_own_generator(sandbox):
    source = """
        from torch.utils.checkpoint import checkpoint
        torch.manual_seed(0)
        x = torch.ones(50 + rank, device="cuda", requires_grad=True)
        (mask := checkpoint(torch.nn.Dropout(), x, use_reentrant=True)).sum().backward()
        assert x.grad.equal(mask)
        print("=", torch.rand(()).item())
        torch.cuda.manual_seed(rank // 2)
        with torch.random.fork_rng([0]):
            torch.randn_like(x)
        print("=", 1 + torch.rand((), device="cuda").item())
    """
    draws = printed(launch_code(sandbox, source, flags="--emulate-cuda"))
    assert (len(set(draws[:3])), len(set(draws[3:]))) == (1, 2)


def test_mixed_precision_converts_inputs_and_skips_overflows(sandbox):
    source = """
        with torch.device("cuda"):
            model = torch.nn.Linear(2, 2)
        optimizer, scaler = torch.optim.SGD(model.parameters(), lr=1), torch.amp.GradScaler()
        with torch.autocast("cuda"):
            loss = model(torch.ones(2).cuda().half()).sum() / 0
        scaler.scale(loss).backward()
        scaler.step(optimizer)
        assert model.weight.is_cuda and model.weight.isfinite().all()
    """
    launch_code(sandbox, source, ALONE, flags="--emulate-cuda")


def test_each_thread_has_its_own_default_device(sandbox):
    source = """
        import threading
        in_thread = []
        with torch.device("cuda"):
            thread = threading.Thread(target=lambda: in_thread.append(torch.ones(1)))
            thread.start()
            thread.join()
            assert torch.ones(1).is_cuda
        assert not in_thread[0].is_cuda
        assert not torch.ones(1).pin_memory(device="cuda").is_cuda
    """
    launch_code(sandbox, source, ALONE, flags="--emulate-cuda")


@pytest.mark.skipif(torch.cuda.is_available(), reason="needs a machine without a GPU")
def test_a_missing_gpu_names_the_option(sandbox):
    assert "add --emulate-cuda" in launch(sandbox, "scripts/needs_cuda.py", ALONE, code=1)


# -- starting ranks


def test_a_module_gets_its_place_from_every_launcher(sandbox):
    (package := sandbox.path / "package").mkdir()
    (package / "names.py").write_text(
        "NAMES = 'LOCAL_RANK LOCAL_WORLD_SIZE GROUP_RANK SLURM_PROCID OMPI_COMM_WORLD_LOCAL_RANK'"
    )
    (package / "__main__.py").write_text(
        f"{IMPORTS}from .names import NAMES\n"
        "dist.init_process_group('mpi'); dist.barrier(dist.new_group())\n"
        "print('=', dist.get_rank(), *map(os.getenv, NAMES.split()), sys.argv[1])"
    )
    output = launch(sandbox, "-m package {rank}/{world_size}{x}", "host=[{nodes=[1,2]}]")
    places = ["0 0 1 0 0 0 0/3{x}", "1 0 2 1 1 0 1/3{x}", "2 1 2 1 2 1 2/3{x}"]
    assert sorted(re.findall("^= (.*)", output, re.MULTILINE)) == places
    assert "--trust" in sandbox.command("replay", "--verify", "out", code=2)


def test_the_variables_agree_with_the_hosts(sandbox):
    source = """
        import socket
        names = os.environ["SLURM_JOB_NODELIST"].split(",")
        assert len(set(names)) == int(os.environ["SLURM_NNODES"]) == 3
        assert names[0] == os.environ["MASTER_ADDR"]
        own = {socket.gethostname(), os.uname().nodename, os.environ["SLURMD_NODENAME"]}
        assert own == {names[int(os.environ["GROUP_RANK"])]}
        assert os.environ["SLURM_TASKS_PER_NODE"] == "2,1(x2)"
        assert os.environ["SLURM_GTIDS"] == ["0,2", "1", "0,2", "3"][rank]
        assert not {"PMI_RANK", "SLURM_NTASKS_PER_NODE"} & set(os.environ)
    """
    sandbox.environment |= {"PMI_RANK": "0", "SLURM_NTASKS_PER_NODE": "1"}
    launch_code(sandbox, source, "nodes.count=4", "host=[{nodes=[0,2]}]")
    assert "not consecutive" in warnings(sandbox)


@pytest.mark.parametrize(
    ("source", "text"),
    [
        ("queue = mp.Queue(); start().join()", "the script has a multiprocessing queue or pipe;"),
        ("kept = torch.ones(1).share_memory_(); start().join()", "has a tensor in shared memory;"),
        ("child = start(); join(); child.join()", "its parent is a rank"),
        ("mp.Pool(1).apply(join)", "a pool or another library started it"),
        ("join(rank=0, world_size=2)", "world size of 2, but nodes.count is 1"),
        ("join(rank=1, world_size=1)", "asks for rank 1, but this is rank 0"),
    ],
)
@pytest.mark.matrix(3)
def test_a_refused_rank_learns_which_condition_failed(sandbox, source, text):
    helpers = f"""
        import multiprocessing as mp
        def join(**place): dist.init_process_group("gloo", **place)
        def start(): (child := mp.Process(target=join)).start(); return child
        {source}
    """
    assert text in launch_code(sandbox, helpers, ALONE, prolog=IMPORTS, code=1)


def test_spawned_processes_are_the_ranks(sandbox):
    assert printed(launch(sandbox, "scripts/spawned.py", SLOW)) == [6] * 3
    assert 8 < summary(sandbox)["virtual_seconds"] < 8.8  # twice 4/3 of 3 MB


def test_ranks_get_the_state_of_one_parent(sandbox):
    source = """
        def member(options):
            assert os.environ["INDEX"] == str(options["rank"])
            dist.init_process_group("gloo", rank=options["rank"], world_size=3)
            print("=", options.pop("draw"))
            print("=", 1 + torch.rand(()).item())
        options, children = {"draw": torch.rand(()).item()}, []
        if __name__ == "__main__":
            torch.manual_seed(0)
        context = torch.multiprocessing.get_context("spawn")
        for rank in range(3):
            options["rank"], os.environ["INDEX"] = rank, str(rank)
            children.append(context.Process(target=member, args=[options]))
            children[-1].start()
            assert children[-1].is_alive()
        children[0].join()
        assert "draw" in options
    """
    draws = printed(launch_code(sandbox, source, prolog=IMPORTS))
    assert (len(set(draws[:3])), len(set(draws[3:]))) == (1, 3)
    assert "random numbers" not in warnings(sandbox)
    launch(sandbox, "-m script")
    assert "differed among the ranks" in warnings(sandbox)


@long
def test_a_watched_helper_is_no_rank(sandbox):
    source = """
        import signal
        (helper := torch.multiprocessing.Process(target=signal.pause)).start()
        assert helper.pid != os.getpid() and helper.is_alive() and helper.is_alive()
        helper.kill()
        helper.join()
    """
    launch_code(sandbox, source, prolog=IMPORTS)


@long
def test_another_number_of_processes_is_refused(sandbox):
    assert "is 3, but nodes.count is 1" in launch(sandbox, "scripts/spawned.py", ALONE, code=1)


@long
@pytest.mark.parametrize("method", [None, "fork", "forkserver"])
def test_only_forked_ranks_inherit_the_parents_seed(sandbox, method):
    """Helpers are forked by default, but ranks get the generators of the interpreter's default."""
    source = f"""
        import multiprocessing as mp
        def member(rank):
            dist.init_process_group("gloo", rank=rank, world_size=3)
            print("=", torch.rand(1).item())
        if __name__ == "__main__":
            mp.set_start_method({method!r})
            torch.manual_seed(1)
            ranks = [mp.Process(target=member, args=(rank,)) for rank in range(3)]
            for process in ranks: process.start()
            for process in ranks: process.join()
    """
    is_forked = (method or multiprocessing.get_all_start_methods()[0]) == "fork"
    draws = set(printed(launch_code(sandbox, source, prolog=IMPORTS)))
    assert len(draws) == (1 if is_forked else 3)


def test_each_host_spawns_its_ranks(sandbox):
    source = """
        def member(index):
            rank = 2 * int(os.environ["SLURM_NODEID"]) + index
            dist.init_process_group("nccl", rank=rank, world_size=4)
            print("=", dist.get_rank())
        torch.multiprocessing.spawn(member, nprocs=torch.cuda.device_count())
    """
    hosts = "nodes.count=4", "host=[{nodes=[0,1]}, {nodes=[2,3]}]"
    output = launch_code(sandbox, source, *hosts, prolog=IMPORTS, flags="--emulate-cuda")
    assert printed(output) == [0, 1, 2, 3]


# -- threads


def test_threads_overlap_and_repeat(sandbox):
    weights = printed(launch(sandbox, "scripts/threads.py", "link.latency=5ms"))
    assert len(weights) == 3
    assert printed(sandbox.command("replay", "--verify", "out", "--trust")) == weights


def test_operations_complete_without_a_wait(sandbox):
    source = """
        import threading
        for idle in lambda: time.sleep(1), torch.ones(1, requires_grad=True).backward:
            dist.all_reduce(x := torch.ones(1), async_op=True)
            idle()
            assert x == 3
        done, start = threading.Event(), time.time()
        dist.all_reduce(torch.ones(3), async_op=True).get_future().then(lambda _: done.set())
        assert done.wait(10)
        print("=", time.time() - start)
    """
    assert printed(launch_code(sandbox, source, "link.latency=1ms")) == approx([4e-3] * 3, abs=1e-5)


@long
def test_pools_repeat(sandbox):
    source = """
        import concurrent.futures as f, random
        def draw():
            return random.random()
        print("=", torch.multiprocessing.Pool(1).apply(draw))
        with f.ThreadPoolExecutor() as pool:
            futures = [pool.submit(str, i) for i in range(10)]
        print("=", "".join(x.result() for x in f.as_completed(futures)))
    """
    first, second = (printed(launch_code(sandbox, source, ALONE)) for _ in range(2))
    assert first == second and len(first) == 2


@long
def test_threads_replay_with_measured_times(sandbox):
    source = """
        import threading
        model = torch.nn.Linear(64, 64)
        def average():
            for _ in range(20):
                dist.all_reduce(model.bias.data, dist.ReduceOp.AVG)
        (helper := threading.Thread(target=average)).start()
        while helper.is_alive():
            model(torch.ones(64)).sum().backward()
            model.bias.data += rank
    """
    launch_code(sandbox, source, "compute.measure=true", "link.latency=1ms")
    sandbox.command("replay", "--verify", "out", "--trust")


# -- compute time


def test_time_follows_the_work_and_not_the_code(sandbox):
    source = """
        model, x = torch.nn.Sequential(*[torch.nn.Linear(8, 8)] * 5), torch.ones(16, 8)
        optimizer = torch.optim.SGD(model.parameters(), lr=0)
        for call, batches in (model, x.chunk(4)), (model.forward, [x]), (model, [x, x]):
            start = time.time()
            for batch in batches:
                call(batch).sum().backward()
            optimizer.step()
            print("=", time.time() - start)
    """
    assert printed(launch_code(sandbox, source, ALONE)) == approx([0.03, 0.03, 0.06], abs=1e-5)
    assert sandbox.metrics()[-1]["step"] == "3"


def test_peak_rate_charges_flops(sandbox):
    source = """
        def show(layer, *shape):
            start = time.time()
            result = layer(torch.ones(shape, requires_grad=True))[0]
            result.requires_grad and result.sum().backward()
            print("=", time.time() - start)
        show(torch.nn.Linear(3, 5), 2, 3)
        show(torch.nn.Conv2d(2, 4, 3), 1, 2, 7, 7)
        show(torch.nn.Conv2d(16, 16, 3, groups=16), 1, 16, 7, 7)
        with torch.inference_mode():
            show(torch.nn.LSTM(3, 5), 7, 1, 3)
    """
    one_flop_per_second = "compute={peak_tflops=4e-12, mfu=0.5, slowdown=2}"
    # The multiply-adds of each layer, in the ascending order of `printed`: linear, LSTM,
    # convolution and depthwise convolution. A backward pass triples them.
    products = [3 * 2 * 3 * 5, 7 * 4 * 5 * (3 + 5), 3 * 25 * 4 * 2 * 9, 3 * 25 * 16 * 9]
    output = launch_code(sandbox, source, ALONE, one_flop_per_second)
    assert printed(output) == approx([2 * count for count in products])


def test_fused_attention_costs_its_products(sandbox):
    source = """
        x = torch.ones(1, 2, 16, 8, requires_grad=True)
        torch.nn.functional.scaled_dot_product_attention(x, x, x).sum().backward()
        print("=", time.monotonic())
    """
    output = launch_code(sandbox, source, ALONE, "compute={peak_tflops=1e-12, mfu=1}")
    # Attention has two products in the forward pass and five in the backward pass.
    assert printed(output) == approx([7 * 2 * (2 * 16 * 16 * 8)])


def test_composed_layers_on_a_gpu_cost_as_much_as_fused_ones(sandbox):
    source = """
        constant = torch.ones(1, 2, 16, 8).cuda()
        x = constant.clone().requires_grad_()
        gru, attend = torch.nn.GRU(8, 5).cuda(), torch.nn.functional.scaled_dot_product_attention
        for layer in lambda: gru(constant[0]), lambda: attend(x, constant, x, dropout_p=0.5):
            start = time.time()
            sum(output.sum() for output in layer()).backward()
            print("=", time.time() - start)
    """
    settings = ALONE, "compute={peak_tflops=1e-12, mfu=1}"
    output = launch_code(sandbox, source, *settings, flags="--emulate-cuda")
    assert printed(output) == approx([3 * 2 * 32 * 3 * 5 * (8 + 5), 7 * 2 * (2 * 16 * 16 * 8)])


@long
def test_tiny_operators_on_a_gpu_get_a_warning(sandbox):
    launch(sandbox, "scripts/train.py ddp --out weights", ALONE, "compute={gpu='H100'}")
    assert "far too short" in warnings(sandbox)


def test_tensor_parallel_all_reduce_follows_its_product(sandbox):
    source = """
        from torch.distributed.tensor.parallel import RowwiseParallel, parallelize_module
        mesh = dist.init_device_mesh("cpu", (2,))
        layer = parallelize_module(torch.nn.Linear(4, 4), mesh, RowwiseParallel())
        for _ in range(3):
            start = time.time()
            layer(torch.ones(1, 2)).sum().item()
        print("=", time.time() - start)
    """
    settings = "nodes.count=2", "link.latency=5s", "compute={peak_tflops=1e-12, mfu=1}"
    assert printed(launch_code(sandbox, source, *settings)) == approx([2 * 2 * 4 + 2 * 5] * 2)


def test_reduce_scatter_sends_the_bytes_of_its_backend(sandbox):
    source = """
        for backend in "nccl", "gloo":
            group, start = dist.new_group(backend=backend), time.time()
            parts = [torch.full([250_000], float(i)) for i in range(3)]
            dist.reduce_scatter(own := torch.empty(250_000), parts, group=group)
            assert own[0] == 3 * rank
            rank or print("=", time.time() - start)
    """
    assert printed(launch_code(sandbox, source, SLOW)) == approx([2, 4], rel=0.1)


# -- patches


@long
def test_a_missing_hook_is_refused_at_the_start(sandbox):
    (sandbox.path / "sitecustomize.py").write_text(
        "import torch.distributed\ndel torch.distributed.Reducer._delay_all_reduce"
    )
    sandbox.environment["PYTHONPATH"] = str(sandbox.path)
    output = launch_code(sandbox, "print('= 1')", ALONE, code=1)
    assert re.search("needs Reducer._delay_all_reduce.* tested with PyTorch 2.10", output)
    assert not printed(output)
