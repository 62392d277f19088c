"""The fork server of a Python interpreter; see request.hpp.

    python python_server.py LIBRARY CLIENT [MODULE...]

It imports the modules that are installed, and then forks. Each fork interprets its arguments as
the interpreter would. LIBRARY is built from server.cpp. CLIENT is built from client.cpp. It
becomes `sys.executable`, so that further interpreters are forks too.
"""

import atexit
import contextlib
import ctypes
import gc
import importlib
import io
import itertools
import os
import runpy
import signal
import sys
import types


def main(library, client, *modules):
    if sys.path[0] == os.path.dirname(os.path.realpath(__file__)):
        del sys.path[0]
    preload(modules)
    arguments = fork(library)[1:]
    flags = list(itertools.takewhile({"-B", "-u"}.__contains__, arguments))
    sys.executable = client
    sys.dont_write_bytecode |= "-B" in flags
    sys.orig_argv = [client, *arguments]
    adopt_environment()
    adopt_ignored_signals()
    reopen_streams(is_buffered="-u" not in flags)
    seed_generators()
    run(*arguments[len(flags) :])


def preload(modules):
    # Searching these modules for garbage would make each fork copy their pages.
    gc.disable()
    preloaded = []
    atexit.register(skip_teardown, preloaded)  # the first handler runs last
    for name in modules:
        with contextlib.suppress(ImportError):
            importlib.import_module(name)
    preloaded += [name for name in sys.modules if name.partition(".")[0] in modules]
    gc.freeze()
    gc.enable()


def skip_teardown(modules):
    """Hides the large libraries from the interpreter's shutdown, which takes 0.5 s with them."""
    for name in modules:
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(sys.modules.pop(name, None)))


def fork(library):
    """Returns only in a fork, with its arguments."""
    serve = ctypes.PyDLL(library).caps_serve_forks
    serve.restype = ctypes.POINTER(ctypes.c_char_p)
    ctypes.pythonapi.PyOS_BeforeFork()
    arguments = serve()
    ctypes.pythonapi.PyOS_AfterFork_Child()
    libc = ctypes.CDLL(None)
    libc.on_exit(libc._exit, None)  # skips the static destructors of the preloaded libraries
    return [os.fsdecode(argument) for argument in strings(arguments)]


def strings(array):
    """Returns the elements of a null-terminated C array."""
    return list(itertools.takewhile(lambda element: element is not None, array))


def adopt_environment():
    """Loads the client's environment into `os.environ`, which still has the server's."""
    entries = strings(ctypes.POINTER(ctypes.c_char_p).in_dll(ctypes.CDLL(None), "environ"))
    os.environb.clear()
    os.environb.update(entry.split(b"=", 1) for entry in entries)
    importlib.invalidate_caches()


def adopt_ignored_signals():
    """Tells `signal` which signals the client ignores; it still has the server's handlers."""
    handler_of = ctypes.pythonapi.PyOS_getsig
    for number in range(1, 32):
        if handler_of(number) == signal.SIG_IGN:
            signal.signal(number, signal.SIG_IGN)


def reopen_streams(is_buffered):
    for number, name in enumerate(["stdin", "stdout", "stderr"]):
        old = getattr(sys, name)
        is_raw = number > 0 and not is_buffered
        file = open(number, "wb" if number else "rb", 0 if is_raw else -1, closefd=False)  # noqa: SIM115
        stream = io.TextIOWrapper(
            file, old.encoding, old.errors, line_buffering=number == 2, write_through=is_raw
        )
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)


def seed_generators():
    """Reseeds NumPy and PyTorch, or all forks would draw the same numbers.

    The module `random` reseeds itself after a fork.
    """
    if numpy := sys.modules.get("numpy"):
        numpy.random.seed()
    if torch := sys.modules.get("torch"):
        torch.default_generator.seed()


def run(first, *rest):
    """Runs `-c CODE`, `-m MODULE` or a script, with its arguments."""
    sys.modules["_fork_server_main"] = sys.modules["__main__"]
    module = sys.modules["__main__"] = types.ModuleType("__main__")
    folder = {"-c": "", "-m": os.getcwd()}.get(first, os.path.dirname(os.path.realpath(first)))
    if not os.environ.get("PYTHONSAFEPATH"):
        sys.path.insert(0, folder)
    if first == "-c":
        sys.argv = [first, *rest[1:]]
        exec(compile(rest[0], "<string>", "exec"), vars(module))
    elif first == "-m":
        sys.argv = [first, *rest[1:]]
        runpy._run_module_as_main(rest[0])
    else:
        sys.argv = [first, *rest]
        module.__file__ = os.path.abspath(first)
        with open(first, "rb") as file:
            code = compile(file.read(), module.__file__, "exec")
        exec(code, vars(module))


if __name__ == "__main__":
    main(*sys.argv[1:])
