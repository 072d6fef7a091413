"""Decides which jobs of a stage start. It starts no process, and reads no clock.

The longest job comes first. A job that does not fit leaves its place to a shorter one that does. parts.sh describes the lanes.
"""

import math
from dataclasses import dataclass

from outcome import Record
from weights import Weight

SHARE = 0.8  # of the processors, for jobs with deadlines; the rest absorbs their peaks
LOAD_UNKNOWN = 0.25  # of a job without a weight
# Most scenarios begin by founding a cluster, which keeps a processor busy however idle they are afterwards.
START_LOAD = 0.4
START_SECONDS = 3.0


@dataclass(frozen=True)
class Lane:
    name: str
    width: int
    policy: str  # "count", "load" or "background"


@dataclass(eq=False)
class Job:
    lane: Lane
    seconds_max: int
    command: list[str]
    record: Record
    weight: Weight | None
    start: float = 0.0

    def load(self, age: float) -> float:
        if self.weight is None:
            return LOAD_UNKNOWN
        # A job with one busy thread counts as the share of one processor, so that each processor can have one.
        load = min(self.weight.load, SHARE * max(1, round(self.weight.load)))
        return max(load, START_LOAD) if age < START_SECONDS else load


def longest_first(jobs: list[Job]) -> list[Job]:
    """A job without a weight may be the longest. The clock says little about a job that only gets idle processors."""

    def length(job: Job) -> float:
        if job.weight is None:
            return math.inf
        return job.weight.processor_seconds if job.lane.policy == "background" else job.weight.seconds

    return sorted(jobs, key=length, reverse=True)


def next_job(waiting: list[Job], running: list[Job], processors: int, now: float) -> Job | None:
    """Returns the first waiting job that fits beside the running ones."""
    loads = [job.load(now - job.start) for job in running if job.lane.policy == "load"]
    room = round(SHARE * processors - sum(loads), 6) if loads else math.inf
    for job in waiting:
        if sum(other.lane is job.lane for other in running) < job.lane.width:
            if job.lane.policy != "load" or job.load(0) <= room:
                return job
    return None
