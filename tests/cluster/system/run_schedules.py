"""Runs seeded fault schedules on five hosts and checks the invariants of each run.

A seed determines the protocol and the faults, but not the timing of the run.
The environment variable CAPS_RUNTIME names the program.
"""

import argparse
import statistics
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import checks
import cluster
import faults

# Four workers, so that the server is alone on the last host.
WITH_SERVER = ["nodes.count=4", "training.batch_size=80", "protocol.min_workers=1"]
PROTOCOLS = {
    "dsgd": [],
    "pdmm_sgd": ["protocol.mu=5"],
    "push_sum": ["topology.kind=exponential", "topology.directed=true"],
    "sync_sgd": WITH_SERVER,
    "async_sgd": WITH_SERVER,
    "allreduce_sgd": [],
    "diloco": ["protocol.local_steps=20", "topology.kind=full"],
    "fedavg": ["nodes.count=4", "training.batch_size=80"],
}
# As in scenario.toml.
SAMPLES = 20 * 3200
SECONDS = 20


def protocol_settings(protocol):
    return [f"protocol.name={protocol}", *PROTOCOLS[protocol]]


@dataclass
class Report:
    seed: int
    protocol: str
    outcome: cluster.Outcome
    violations: list
    status: str = "unfinished"
    accuracy_change: float = 0
    goodput: float = 0

    def __str__(self):
        line = (
            f"seed {self.seed:<4} {self.protocol:<9} {self.status:<10} "
            f"accuracy {100 * self.accuracy_change:+5.1f}  goodput {self.goodput:4.0%}  "
            f"longest stall {self.outcome.longest_stall:4.1f} s  "
            f"exit codes {self.outcome.exit_codes}"
        )
        if self.outcome.merged_manually:
            line += "  merged manually"
        return "\n    ".join([line, *self.violations[:5]])


def goodput(outcome):
    """Returns the training throughput relative to nodes that never wait or lose a step."""
    # A server's rows include the samples of its workers, which are not evaluated.
    rows = [row for row in cluster.read_metrics(outcome.results) if row["test_loss"]]
    samples = sum(int(row["train_samples"] or 0) for row in rows)
    return samples / outcome.seconds / (SAMPLES / SECONDS)


def run_seed(directory, seed, layout=cluster.Cluster, kinds=faults.KINDS):
    protocol = list(PROTOCOLS)[seed % len(PROTOCOLS)]
    settings = protocol_settings(protocol)
    schedule = faults.random_schedule(
        seed, layout.hosts, cluster.AGENTS, layout.targets, SECONDS, kinds
    )
    undisturbed = cluster.simulate(directory, settings)
    outcome = cluster.run(directory, settings, schedule, layout=layout)
    report = Report(seed, protocol, outcome, checks.violations(outcome, undisturbed))
    if outcome.exit_codes[-1:] == [0]:
        summary, expected = map(cluster.read_summary, (outcome.results, undisturbed))
        report.status = summary["status"]
        report.accuracy_change = summary["mean_test_acc"] - expected["mean_test_acc"]
        report.goodput = goodput(outcome)
    return report


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path, help="directory for the logs and results of each seed")
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--jobs", type=int, default=1, help="concurrent schedules")
    parser.add_argument("--kinds", nargs="+", choices=faults.KINDS, default=faults.KINDS)
    parser.add_argument("--etcd", action="store_true", help="elect the head in etcd")
    options = parser.parse_args()
    layout = cluster.ElectedCluster if options.etcd else cluster.Cluster

    def run(seed):
        directory = options.out.resolve() / str(seed)
        directory.mkdir(parents=True)
        report = run_seed(directory, seed, layout, options.kinds)
        print(report, flush=True)
        return report

    with ThreadPoolExecutor(options.jobs) as pool:
        reports = list(pool.map(run, options.seeds))
    failed = sum(bool(report.violations) for report in reports)
    print(f"median goodput {statistics.median(report.goodput for report in reports):.0%}")
    print(f"{len(reports) - failed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
