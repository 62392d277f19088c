"""Runs the ctest entries that have not passed on the current sources, and keeps their results.

Succeeds once every selected entry has passed or been skipped on these sources.
"""

import argparse
import collections
import contextlib
import fcntl
import hashlib
import itertools
import json
import math
import os
import re
import select
import signal
import subprocess
import sys
import textwrap
import time
import uuid
from pathlib import Path

import psutil

START_LINE = re.compile(r" +Start +\d+: (\S+)$")
RESULT_LINE = re.compile(r" *\d+/\d+ Test +#\d+: (\S+) \.*(?: +|\*\*\*)(\w+)")
RESULTS = {"Passed": "passed", "Skipped": "skipped"}
FILTERS = ("-R", "-E", "-L", "-LE")
#: A variable that identifies the tests' processes, even after their parents have ended.
MARKER = f"CAPS_TEST_RUN_{uuid.uuid4().hex}"
CLEANUP_SECONDS = 20


def current_commit(source):
    """Returns an identifier of the sources: the commit, plus a digest of uncommitted changes.

    Without Git, each call returns a new identifier, so that no earlier result is reused.
    """

    def git(*arguments):
        return subprocess.check_output(["git", *arguments], cwd=source, stderr=subprocess.DEVNULL)

    try:
        commit = git("rev-parse", "HEAD").decode()[:8]
        changes = git("diff", "--binary", "--no-ext-diff", "HEAD")
        untracked = git("ls-files", "-z", "--others", "--exclude-standard").split(b"\0")[:-1]
    except (OSError, subprocess.CalledProcessError):
        return f"unknown+{uuid.uuid4().hex[:6]}"
    for name in untracked:
        changes += b"%s %d" % (name, (source / os.fsdecode(name)).lstat().st_mtime_ns)
    return f"{commit}+{hashlib.sha256(changes).hexdigest()[:6]}" if changes else commit


def marked_processes():
    result = set()
    for process in psutil.process_iter():
        with contextlib.suppress(psutil.Error):
            if MARKER in process.environ():
                result |= {process, *process.children(recursive=True)}
    return result


def is_alive(process):
    with contextlib.suppress(psutil.Error):
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    return False


def stop_tests(ctest):
    """Ends ctest and every process that the tests have started.

    SIGINT precedes SIGKILL, so that tests can remove their mounts and network namespaces.
    """
    processes = marked_processes()
    # While it is stopped, ctest starts nothing, but the tests can still write to its pipes.
    ctest.send_signal(signal.SIGSTOP)
    for number in (signal.SIGINT, signal.SIGKILL):
        processes = {
            process for process in processes | marked_processes() if process.pid != ctest.pid
        }
        for process in processes:
            with contextlib.suppress(psutil.Error):
                process.send_signal(number)
        end = time.monotonic() + CLEANUP_SECONDS
        while any(map(is_alive, processes)) and time.monotonic() < end:
            time.sleep(0.1)
    ctest.kill()


class Session:
    """One invocation of test-all: runs entries until a deadline, and saves each result at once."""

    def __init__(self, build, commit, seconds):
        self.build, self.commit, self.seconds = build, commit, seconds
        self.deadline = time.monotonic() + seconds
        self.file = build / "test-all.json"
        self.entries = collections.defaultdict(dict)
        try:
            self.entries.update(json.loads(self.file.read_text()))
        except FileNotFoundError:
            pass
        except ValueError as error:
            sys.exit(f"error: {self.file}: {error}; delete the file to start over")

    def interrupt(self, *_):
        self.deadline = -math.inf

    def has_time(self):
        return time.monotonic() < self.deadline

    def save(self):
        temporary = self.file.with_suffix(".tmp")
        temporary.write_text(json.dumps(self.entries, indent=1, sort_keys=True))
        temporary.replace(self.file)

    def current_result(self, name):
        entry = self.entries[name]
        return entry["result"] if entry.get("commit") == self.commit else None

    def priority(self, name):
        """Returns the sort key of an entry; entries with smaller keys run first.

        An entry that was interrupted after more than half of the time limit runs last: it may never
        fit into the limit, and must not keep the others from running. Of the rest, those without a
        result on the current sources run first, beginning with those that did not pass before.
        """
        entry = self.entries[name]
        return (
            entry.get("interrupted_after", 0) > self.seconds / 2,
            self.current_result(name) is not None,
            entry.get("result") == "passed",
        )

    def lines(self, pipe):
        """Yields the lines of `pipe`. Polls, to notice the deadline while the tests are silent."""
        rest = b""
        while self.has_time():
            if select.select([pipe], [], [], 0.2)[0]:
                if not (block := os.read(pipe.fileno(), 1 << 16)):
                    return
                *lines, rest = (rest + block).split(b"\n")
                yield from (line.decode(errors="replace") for line in lines)

    def run(self, names, jobs):
        pattern = f"^({'|'.join(map(re.escape, names))})$"
        started = {}
        with (
            open(self.build / "test-all.log", "a", buffering=1) as log,
            subprocess.Popen(
                ["ctest", "--output-on-failure", "--parallel", str(jobs), "-R", pattern],
                cwd=self.build,
                env=os.environ | {"CAPS_LONG_TESTS": "1", "CLICOLOR_FORCE": "0", MARKER: "1"},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                start_new_session=True,  # Ctrl-C must not turn into failed tests
            ) as ctest,
        ):
            try:
                for line in self.lines(ctest.stdout):
                    self.record(line, started)
                    print(line, file=log)
                    print(line, flush=True)
            finally:
                now = time.monotonic()
                stop_tests(ctest)
                for name, start in started.items():
                    self.entries[name]["interrupted_after"] = round(now - start, 1)
                self.save()

    def record(self, line, started):
        if found := START_LINE.match(line):
            started[found[1]] = time.monotonic()
        elif found := RESULT_LINE.match(line):
            name, word = found.groups()
            started.pop(name, None)
            self.entries[name] = {"result": RESULTS.get(word, "failed"), "commit": self.commit}
            self.save()

    def report(self, names):
        print(f"\nResults in {self.file}; the sources are at {self.commit}")
        for result in ("passed", "skipped", "failed", "never run"):
            by_commit = collections.defaultdict(list)
            for name in names:
                entry = self.entries[name]
                if entry.get("result", "never run") == result:
                    note = " (interrupted)" if "interrupted_after" in entry else ""
                    by_commit[entry.get("commit")].append(name + note)
            print(f"{sum(map(len, by_commit.values()))} {result}")
            for commit, group in by_commit.items():
                text = (f"at {commit}: " if commit else "") + ", ".join(group)
                print(textwrap.fill(text, 100, initial_indent="  ", subsequent_indent="    "))


def parse_options():
    parser = argparse.ArgumentParser("./bootstrap test-all", description=__doc__)
    parser.add_argument("source", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("build", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--minutes", type=float, default=math.inf, help="0 only prints the results")
    parser.add_argument("-j", "--parallel", type=int, default=1, metavar="JOBS", help="as in ctest")
    for flag in FILTERS:
        parser.add_argument(flag, action="append", default=[], metavar="REGEX", help="as in ctest")
    options = parser.parse_args()
    if not options.minutes >= 0:
        parser.error(f"--minutes: expected 0 or more, found {options.minutes}")
    return options


def selected_entries(options):
    command = ["ctest", "--show-only=json-v1"]
    for flag in FILTERS:
        for pattern in getattr(options, flag[1:]):
            command += [flag, pattern]
    listing = subprocess.run(command, cwd=options.build, stdout=subprocess.PIPE, text=True).stdout
    # ctest prints its complaints about a pattern before the listing.
    if not listing.startswith("{") or not (tests := json.loads(listing)["tests"]):
        sys.exit(f"error: no entry matches; `ctest --test-dir {options.build} -N` lists them")
    return sorted(test["name"] for test in tests)


def lock_results(build):
    """Holds a lock until the process ends, where the file system has locks."""
    with contextlib.suppress(OSError):
        file = os.open(build / "test-all.log", os.O_WRONLY | os.O_CREAT, 0o666)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"error: test-all is already running in {build}; wait for it, or stop it")


def main():
    options = parse_options()
    names = selected_entries(options)
    if options.minutes > 0:
        lock_results(options.build)
    session = Session(options.build, current_commit(options.source), 60 * options.minutes)
    signal.signal(signal.SIGINT, session.interrupt)
    signal.signal(signal.SIGTERM, session.interrupt)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as under nohup
        signal.signal(signal.SIGHUP, session.interrupt)
    # ctest chooses its own order, so each priority needs a separate call.
    queue = sorted((session.priority(name), name) for name in names)
    for _, batch in itertools.groupby(queue, key=lambda entry: entry[0]):
        missing = [name for _, name in batch if session.current_result(name) != "passed"]
        if missing and session.has_time():
            session.run(missing, options.parallel)
    session.report(names)
    return 0 if all(session.current_result(name) in RESULTS.values() for name in names) else 1


if __name__ == "__main__":
    sys.exit(main())
