"""One random fault schedule for each protocol."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from run_schedules import PROTOCOLS, run_seed


@pytest.mark.usefixtures("namespaces")
def test_random_schedules(tmp_path_factory):
    seeds = range(len(PROTOCOLS))
    directories = [tmp_path_factory.mktemp(f"seed{seed}-") for seed in seeds]
    # The nodes mostly sleep.
    with ThreadPoolExecutor(3) as pool:
        reports = list(pool.map(run_seed, directories, seeds))
    print(*reports, sep="\n")
    assert not [report.seed for report in reports if report.violations]
