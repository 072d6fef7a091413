"""Repeats jobs beside busy loops, and pauses one of their nodes now and then, to provoke rare failures.

    shake.py JOURNAL MINUTES named|any LANE=WIDTH,POLICY... <JOBS

Named jobs are repeated in rounds. Otherwise changed tests come first, then those that have ever failed, and then those that were
shaken least. No job starts after MINUTES, except in the first round of named jobs. The exit status is that of runner.py.
"""

import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from history import history_read
from processes import processes_of
from runner import Runner, jobs_read
from schedule import Job

CHANGED_ROUNDS = 10
ROUND_JOBS = 12
PAUSE_EVERY_SECONDS = 5.0
PAUSE_SECONDS_MAX = 0.3  # a node may take a longer silence for a fault


def changed_files() -> set[str]:
    """The files that differ from the branch main: that of origin if there is one, or else the local one."""

    def git(*words: str) -> list[str]:
        try:
            return subprocess.run(["git", *words], capture_output=True, text=True).stdout.splitlines()
        except FileNotFoundError:
            return []

    base = git("merge-base", "HEAD", "origin/main") or git("merge-base", "HEAD", "main") or ["HEAD"]
    return {*git("diff", "--name-only", base[0]), *git("ls-files", "--others", "--exclude-standard")}


def has_changed(job: Job, files: set[str]) -> bool:
    test = Path(job.record.name)
    return str(test) in files or test.name == "unit" and any(Path(file).parent == test.parent for file in files)


def rounds_by_history(jobs: list[Job]) -> Iterator[list[Job]]:
    history, files = history_read(), changed_files()
    failed = {record.key for record in history if record.failed}
    shaken = Counter(record.key for record in history if record.shaken)
    changed = [job for job in jobs if has_changed(job, files)]
    print(f"Changed since main: {' '.join(sorted({job.record.name for job in changed})) or 'no test'}", flush=True)
    yield from [changed] * CHANGED_ROUNDS
    yield [job for job in jobs if job.record.key in failed]
    while True:
        chosen = sorted(jobs, key=lambda job: shaken[job.record.key])[:ROUND_JOBS]
        shaken.update(job.record.key for job in chosen)
        yield chosen


def stop_is_pending(process_id: int) -> bool:
    """A SIGSTOP to a process that has already stopped stays pending."""
    lines = Path(f"/proc/{process_id}/status").read_text().splitlines()
    return any(line.startswith("ShdPnd:") and int(line.split()[1], 16) >> (signal.SIGSTOP - 1) & 1 for line in lines)


def node_pause(groups: set[int]) -> None:
    """A node that its scenario has frozen, before or during the pause, stays frozen."""
    nodes = [process for process in processes_of(groups) if process.name == "quadhsmd" and process.state in "RS"]
    if not nodes:
        return
    node = random.choice(nodes).id
    with contextlib.suppress(OSError):  # it has ended
        os.kill(node, signal.SIGSTOP)
        time.sleep(random.uniform(PAUSE_SECONDS_MAX / 3, PAUSE_SECONDS_MAX))
        if not stop_is_pending(node):
            os.kill(node, signal.SIGCONT)


class Shaker(Runner):
    def __init__(self, journal: Path, seconds: float) -> None:
        super().__init__(journal)
        self.end = time.monotonic() + seconds
        self.may_stop = True
        self.paused = time.monotonic()
        self.runs: Counter[str] = Counter()

    def is_over(self) -> bool:
        return self.interrupted or self.may_stop and time.monotonic() >= self.end

    def fill(self) -> None:
        if self.is_over():
            self.waiting.clear()
        super().fill()

    def tick(self) -> None:
        super().tick()
        if time.monotonic() - self.paused >= PAUSE_EVERY_SECONDS:
            node_pause({run.process.pid for run in self.running if run.job.lane.policy == "load"})
            self.paused = time.monotonic()

    def repetition(self, job: Job) -> Job:
        """Each repetition has a log of its own."""
        self.runs[job.record.log] += 1
        log = f"{job.record.log.removesuffix('.log')}.{self.runs[job.record.log]}.log"
        return replace(job, record=replace(job.record, log=log, weighs=False, shaken=True, skips=[], failures=[]))

    def round_run(self, jobs: list[Job]) -> None:
        """A job that must run alone still gets the busy loops."""
        for alone in False, True:
            self.run([self.repetition(job) for job in jobs if (job.lane.name == "alone") == alone])


def main() -> int:
    jobs, named = jobs_read(sys.argv[4:]), sys.argv[3] == "named"
    shaker = Shaker(Path(sys.argv[1]), 60 * int(sys.argv[2]))
    loop = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
    loops = [subprocess.Popen(loop) for _ in os.sched_getaffinity(0)]
    try:
        shaker.may_stop = not named
        for jobs_of_round in itertools.repeat(jobs) if named else rounds_by_history(jobs):
            shaker.round_run(jobs_of_round)
            shaker.may_stop = True
            if shaker.is_over():
                break
    finally:
        for process in loops:
            process.kill()
            process.wait()
    return shaker.status()


if __name__ == "__main__":
    sys.exit(main())
