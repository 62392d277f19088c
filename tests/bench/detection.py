#!/usr/bin/env python3
"""Measures failure detection and recovery times of a multi-process run.

    tests/bench/detection.py SIGNAL TIMES OUT PROGRAM --scenario FILE --processes N ...

Sends SIGNAL (KILL or STOP) to a random node process and waits for its nodes to
rejoin, TIMES times. Writes the run's results to the new directory OUT. Prints the
seconds from the signal until the head detects the failure and until a node rejoins.
"""

import csv
import datetime
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import time

LINE = re.compile(r"\[([^\]]+)\] \[caps\] \[\w+\] (.*)")


def lines(log):
    """Yields the timestamp and message of each log line."""
    for line in log.read_text().splitlines():
        if found := LINE.match(line):
            at = datetime.datetime.strptime(found[1], "%Y-%m-%d %H:%M:%S.%f")
            yield at.timestamp(), found[2]


def wait_for(log, text, after=0.0):
    """Returns the time of the first log message since `after` that contains `text`."""
    deadline = time.time() + 120
    while time.time() < deadline:
        if log.exists():
            for at, output in lines(log):
                if at >= after and text in output:
                    return at
        time.sleep(0.05)
    sys.exit(f"'{text}' was not logged within two minutes")


def children(pid):
    output = subprocess.run(["pgrep", "-P", str(pid), "caps_runtime"], stdout=subprocess.PIPE,
                          text=True, check=False).stdout
    return [int(child) for child in output.split()]


def report(what, seconds):
    seconds = sorted(seconds)
    p99 = seconds[min(len(seconds) - 1, int(len(seconds) * 0.99))]
    print(f"{what}: median {seconds[len(seconds) // 2]:.3f} s, 99th percentile "
          f"{p99:.3f} s, of {len(seconds)}")


def main():
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    what = getattr(signal, "SIG" + sys.argv[1])
    times, out = int(sys.argv[2]), pathlib.Path(sys.argv[3])
    log = out / "log.txt"
    run = subprocess.Popen([*sys.argv[4:], "--quiet", "--out", str(out), "--set",
                            "membership.elastic=true"], stderr=subprocess.DEVNULL)
    start = wait_for(log, "all nodes start")
    signals, back = {}, []
    for _ in range(times):
        victim = random.choice(children(run.pid))
        signals[victim] = now = time.time()
        os.kill(victim, what)
        back.append(wait_for(log, "begins in view", now) - now)
        time.sleep(0.5)
    run.send_signal(signal.SIGINT)
    run.wait()
    noticed = []
    for row in csv.DictReader((out / "views.csv").open()):
        for pid in re.findall(r"\(pid (\d+)\)? (?:was|has|killed|exited|sent|closed)", row["cause"]):
            noticed.append(start + float(row["noticed"]) - signals[int(pid)])
    report("detection", noticed)
    report("recovery", back)


if __name__ == "__main__":
    main()
