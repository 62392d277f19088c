"""The package's Linux-specific helpers for child processes, file descriptors and memory maps.

`command_tied_to_thread` also runs this file as a script, so it imports only the standard library.
With the arguments PARENT PROGRAM [ARGUMENTS], the script asks the kernel for SIGTERM when the
thread that started it ends, and then executes PROGRAM. PARENT is the parent's process id.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import functools
import mmap
import os
import resource
import signal
import stat
import struct
import sys

_PR_SET_PDEATHSIG = 1
_PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, _PR_SET_NO_NEW_PRIVS = 22, 2, 38

#: System calls of x86-64: truncate, rename, mkdir, rmdir, creat, link, unlink, symlink, mkdirat,
#: unlinkat, renameat, linkat, symlinkat, renameat2 and openat2.
_FILE_CHANGING_CALLS = 76, 82, 83, 84, 85, 86, 87, 88, 258, 263, 264, 265, 266, 316, 437
#: open and openat, with the place of their flags in `struct seccomp_data`.
_OPENING_CALLS = {2: 24, 257: 32}
_MADV_POPULATE_READ = 22
#: Each page has a 64-bit entry in /proc/PID/pagemap, whose top byte holds flags. With these values
#: of that byte, the page has no private copy: it is neither present (0x80) nor swapped (0x40), or
#: it still belongs to the file (0x20).
_UNCOPIED_PAGES = bytes(flags for flags in range(256) if flags < 0x40 or flags & 0x20)


def boot_id() -> str:
    """Identifies the running kernel, which containers on one machine share; empty if unknown."""
    with contextlib.suppress(OSError), open("/proc/sys/kernel/random/boot_id") as file:
        return file.read().strip()
    return ""


def die_with_parent(parent: int, by: signal.Signals) -> None:
    """Asks the kernel to send the signal `by` when the thread that forked this process ends."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(by))
    # The parent may have died before the request, in which case no signal would come.
    if os.getppid() != parent:
        os._exit(1)


def forbid_new_file_contents() -> None:
    """Keeps this thread and its children from creating, replacing, extending or removing files.

    These calls then fail as on a read-only disk. Devices, such as a GPU, can still be opened.
    Raises OSError if the kernel has no seccomp filters.
    """
    load, jump_if_equal, jump_if_any, answer = 0x20, 0x15, 0x45, 0x06
    allow, refuse = (answer, 0, 0, 0x7FFF0000), (answer, 0, 0, 0x50000 | errno.EROFS)
    program = [(load, 0, 0, 0)]
    for call in _FILE_CHANGING_CALLS:
        program += [(jump_if_equal, 0, 1, call), refuse]
    for call, flags_offset in _OPENING_CALLS.items():
        test = jump_if_any, 0, 1, os.O_CREAT | os.O_TRUNC | os.O_APPEND
        program += [(jump_if_equal, 0, 4, call), (load, 0, 0, flags_offset), test, refuse, allow]
    program.append(allow)
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in program))
    header = struct.pack("HP", len(program), ctypes.addressof(code))
    prctl, zero = ctypes.CDLL(None, use_errno=True).prctl, ctypes.c_ulong(0)
    if prctl(_PR_SET_NO_NEW_PRIVS, ctypes.c_ulong(1), zero, zero, zero) or prctl(
        _PR_SET_SECCOMP, ctypes.c_ulong(_SECCOMP_MODE_FILTER), header
    ):
        raise OSError(ctypes.get_errno(), "cannot install a seccomp filter")


def survive_sigterm() -> None:
    """Makes this process, but not its children, ignore SIGTERM.

    A scheduler sends that signal to every process of a job, and the runtime then needs its
    executors to save the run. Their children must still end on `terminate()`, as libraries such as
    `multiprocessing` expect.
    """
    # Unlike SIG_IGN, a handler does not survive `exec`.
    signal.signal(signal.SIGTERM, lambda *_: None)
    signal.siginterrupt(signal.SIGTERM, False)
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))


def command_tied_to_thread(command: list[str], name: str = "") -> list[str]:
    """Wraps a command so that it receives SIGTERM when the thread that starts it ends.

    `preexec_fn` is unsafe with threads, and RHEL 8 has no `setpriv --pdeathsig`. `name` replaces
    the program's path in its arguments.
    """
    return [sys.executable, "-I", "-S", __file__, str(os.getpid()), name or command[0], *command]


def path_for_other_processes(file: int | str) -> str:
    """Returns a path by which other processes can open a file of this process.

    `file` is a descriptor, or a path that may begin with /proc/self.
    """
    path = f"/proc/self/fd/{file}" if isinstance(file, int) else file
    return path.replace("/proc/self/", f"/proc/{os.readlink('/proc/self')}/", 1)


def kill_group_on_hangup(read_end: int, group: int) -> None:
    """Makes the kernel kill a process group when the write end of a pipe closes."""
    fcntl.fcntl(read_end, fcntl.F_SETOWN, -group)
    fcntl.fcntl(read_end, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(read_end, fcntl.F_SETFL, os.O_ASYNC)


def set_process_name(name: str) -> None:
    with contextlib.suppress(OSError), open("/proc/self/comm", "w") as file:
        file.write(name)


def adopt_limits(process: int) -> None:
    """Takes another process's umask, limits and scheduling, as far as the system allows."""
    for name, limit in vars(resource).items():
        if name.startswith("RLIMIT_"):
            with contextlib.suppress(OSError, ValueError):
                resource.setrlimit(limit, resource.prlimit(process, limit))
    with contextlib.suppress(OSError, KeyError):
        os.umask(_umask(process))
    with contextlib.suppress(OSError):
        os.sched_setaffinity(0, os.sched_getaffinity(process))
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.sched_getscheduler(process), os.sched_getparam(process))
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, os.getpriority(os.PRIO_PROCESS, process))


def open_working_directory() -> int:
    """Returns a descriptor for `enter_directory`, even if the directory is unreadable."""
    return os.open(".", os.O_PATH)


def enter_directory(descriptor: int) -> None:
    # Entering a directory needs a permission that staying in it does not.
    if not os.path.samestat(os.stat("/proc/self/cwd"), os.fstat(descriptor)):
        os.fchdir(descriptor)


def reopen_files() -> None:
    """Stops sharing read offsets with the process that forked this one."""
    for name in os.listdir("/proc/self/fd"):
        with contextlib.suppress(OSError):
            inherited = int(name)
            is_read_only = fcntl.fcntl(inherited, fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY
            if is_read_only and stat.S_ISREG(os.fstat(inherited).st_mode):
                own = os.open(f"/proc/self/fd/{name}", os.O_RDONLY)
                os.lseek(own, os.lseek(inherited, 0, os.SEEK_CUR), os.SEEK_SET)
                os.dup2(own, inherited, os.get_inheritable(inherited))
                os.close(own)


def skip_library_destructors() -> None:
    """Makes the process exit without running the static destructors of the loaded libraries.

    Those of PyTorch would take 0.3 s. Exit handlers run in reverse order, so Python and any library
    that is loaded after this call still shut down normally.
    """
    libc = ctypes.CDLL(None)
    libc.on_exit(libc._exit, None)


def remove_openmp_registration() -> None:
    """Removes this process's file of LLVM's OpenMP; see runtime/os/openmp_registration.hpp."""
    with contextlib.suppress(OSError):  # PyTorch uses another OpenMP
        # A forked process creates the file at its first call.
        ctypes.CDLL("libomp.so", os.RTLD_NOLOAD).omp_get_max_threads()
        os.unlink(f"/dev/shm/__KMP_REGISTERED_LIB_{os.getpid()}_{os.getuid()}")


def _umask(process: int) -> int:
    with open(f"/proc/{process}/status", "rb") as file:
        return int(dict(line.split(b":", 1) for line in file)[b"Umask"], 8)


def writable_mappings() -> set[str]:
    """Returns the paths of the files that this process can change through memory."""
    with open("/proc/self/maps", "rb") as lines:
        return {os.fsdecode(line[:-1].split(maxsplit=5)[-1]) for line in lines if b" rw-s " in line}


def prefault(memory: mmap.mmap, start: int, size: int) -> None:
    """Maps the pages of a byte range at once, which is cheaper than a fault for each."""
    before = start % mmap.PAGESIZE
    with contextlib.suppress(OSError):  # before Linux 5.14
        memory.madvise(_MADV_POPULATE_READ, start - before, size + before)


def page_faults() -> int:
    """Counts those of this process. Each first write to a copy-on-write page is one."""
    usage = resource.getrusage(resource.RUSAGE_SELF)
    return usage.ru_minflt + usage.ru_majflt


def has_copied_pages(addresses: range) -> bool:
    """Whether this process has written to these addresses of a copy-on-write file mapping."""
    first, last = addresses[0] // mmap.PAGESIZE, addresses[-1] // mmap.PAGESIZE
    entries = os.pread(_page_map(os.getpid()), 8 * (last + 1 - first), 8 * first)
    return bool(entries[7::8].translate(None, _UNCOPIED_PAGES))


def reports_copied_pages(file: int) -> bool:
    """Whether `has_copied_pages` and `page_faults` work; in some sandboxes they fail.

    `file` must not be empty.
    """
    with contextlib.suppress(OSError), mmap.mmap(file, 1, access=mmap.ACCESS_COPY) as memory:
        address = ctypes.addressof(ctypes.c_char.from_buffer(memory))
        value, page = memory[0], range(address, address + 1)
        before, faults = has_copied_pages(page), page_faults()
        memory[0] = value
        return page_faults() > faults and has_copied_pages(page) and not before
    return False


@functools.cache
def _page_map(_process: int) -> int:
    """The argument is only the key of the cache: a forked process must open its own file."""
    return os.open("/proc/self/pagemap", os.O_RDONLY)


def release_freed_memory() -> None:
    """Gives the pages that ``malloc`` keeps for reuse back to the system."""
    ctypes.CDLL(None).malloc_trim(ctypes.c_size_t(0))


def _exec_tied(parent: str, name: str, *command: str) -> None:
    # Python ignores these signals, which the runtime would inherit.
    for ignored in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored, signal.SIG_DFL)
    die_with_parent(int(parent), signal.SIGTERM)
    try:
        os.execv(command[0], [name, *command[1:]])
    except OSError as error:
        sys.exit(f"error: cannot start {command[0]}: {error.strerror}")


if __name__ == "__main__":
    _exec_tied(*sys.argv[1:])
