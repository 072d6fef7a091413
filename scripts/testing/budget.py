"""Holds the weights of the jobs of CI against the budgets of tests/checks/budget.sh.

    budget.py PROCESSOR-SECONDS ALONE-SECONDS JOB-SECONDS LANE=WIDTH,POLICY... <JOBS

Prints each breach, then "N passed, N failed".
"""

import sys
from collections.abc import Iterator

from runner import jobs_read
from schedule import Job
from weights import weights_read

REMEDY = "make tests cheaper without dropping a check, and weigh them again"


def weight_breaches(jobs: list[Job]) -> Iterator[str]:
    for job in jobs:
        if job.weight is None:
            weigh = "scripts/test --weigh --clean" if job.record.function == "prepare" else "scripts/test --weigh"
            yield f"{job.record.name} has no weight: run {job.record.repeat.replace('scripts/test', weigh)}"
    for key in sorted(weights_read().keys() - {job.record.key for job in jobs}):
        yield f'"{key}" is no job of CI: remove its line from tests/weights.txt'


def budget_breaches(jobs: list[Job], processor_max: int, alone_max: int, job_max: int) -> Iterator[str]:
    weighed = [(job, job.weight) for job in jobs if job.weight is not None]
    processor = sum(weight.processor_seconds for _, weight in weighed)
    alone = sum(weight.seconds for job, weight in weighed if job.lane.name == "alone")
    print(f"{len(jobs)} jobs weigh {processor:.0f} of {processor_max} processor seconds, and {alone:.0f} of {alone_max} s alone")
    if processor > processor_max:
        yield f"the jobs weigh {processor - processor_max:.1f} processor seconds more than the budget: {REMEDY}"
    if alone > alone_max:
        yield f"the jobs that run alone weigh {alone - alone_max:.1f} seconds more than their budget: {REMEDY}"
    for job, weight in weighed:
        if job.lane.policy == "load" and weight.seconds > job_max:
            yield f"{job.record.name} weighs more than {job_max} seconds: split it"


def main() -> int:
    jobs = jobs_read(sys.argv[4:])
    breaches = [*weight_breaches(jobs), *budget_breaches(jobs, *map(int, sys.argv[1:4]))]
    for breach in breaches:
        print(f"FAILED: {breach}")
    print("0 passed, 1 failed" if breaches else "1 passed, 0 failed")
    return int(bool(breaches))


if __name__ == "__main__":
    sys.exit(main())
