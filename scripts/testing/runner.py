"""Runs the jobs of one stage of scripts/test, and adds a record of each to a journal.

    runner.py JOURNAL LANE=WIDTH... <JOBS

The lanes run side by side. Each starts its jobs in their order, WIDTH at a time. A job is a line of fields with tabs
between them, as job() of jobs.sh prints it. No job is tried twice. The exit status is 3 if all jobs ran and some failed.
"""

import os
import resource
import signal
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

from outcome import FAILED_CHECK, Record, judge, log_lines

STATUS_FAILED = 3  # Python itself ends with 1 after an exception
STATUS_UNFINISHED = 2
LOG_LINES_SHOWN = 200
FAILURE_LINES_SHOWN = 15
KILL_AFTER_SECONDS = 10


@dataclass
class Job:
    lane: str
    seconds_max: int
    command: list[str]
    record: Record
    start: float = 0.0


def job_parse(line: str) -> Job:
    lane, seconds_max, part, kind, name, log, repeat, *command = line.rstrip("\n").split("\t")
    return Job(lane, int(seconds_max), command, Record(part, kind, name, log, repeat))


def job_start(job: Job) -> subprocess.Popen[bytes]:
    """timeout gives the job a process group, and passes each signal on to the whole group."""
    path = Path(job.record.log)
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.exists():  # it may tell of a rare failure, which this job is to repeat
        path.replace(f"{path}.before")
    job.start = time.monotonic()
    with path.open("wb") as log:
        command = ["timeout", "-k", str(KILL_AFTER_SECONDS), str(job.seconds_max), *job.command]
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def log_show(record: Record) -> None:
    """The logs of a scenario's nodes follow its first failure, and would push that out of sight."""
    lines = log_lines(record.log)
    first = [at for at, line in enumerate(lines[:-LOG_LINES_SHOWN]) if FAILED_CHECK.search(line)][:1]
    parts = [("its first failure", lines[at : at + FAILURE_LINES_SHOWN]) for at in first]
    for title, part in [*parts, (f"its last {LOG_LINES_SHOWN} lines", lines[-LOG_LINES_SHOWN:])]:
        print(f"   ---- {record.log}, {title}")
        for line in part:
            print(f"   | {line}")


def job_end(job: Job, status: int, usage: resource.struct_rusage) -> Record:
    record = job.record
    record.seconds = time.monotonic() - job.start
    record.processor_seconds = usage.ru_utime + usage.ru_stime
    judge(record, status, timed_out=status != 0 and record.seconds >= job.seconds_max)
    word = "FAILED" if record.failed else "skipped" if record.skips and not record.passed else "ok"
    print(f"{word:7} {record.part:12} {record.name:52} {record.seconds:4.0f} s")
    for skip in record.skips:
        print(f"{'':20} skipped: {skip}")
    if record.failed:
        log_show(record)
    sys.stdout.flush()
    return record


class Stage:
    def __init__(self, jobs: list[Job], widths: dict[str, int]) -> None:
        self.waiting = jobs
        self.widths = widths
        self.running: dict[int, tuple[subprocess.Popen[bytes], Job]] = {}
        self.interrupted = False

    def interrupt(self, _number: int = 0, _frame: FrameType | None = None) -> None:
        self.interrupted = True
        for process_id in list(self.running):
            try:
                os.kill(process_id, signal.SIGTERM)
            except ProcessLookupError:
                pass

    def fill(self) -> None:
        busy = Counter(job.lane for _, job in self.running.values())
        for job in list(self.waiting):
            if busy[job.lane] < self.widths[job.lane] and not self.interrupted:
                busy[job.lane] += 1
                self.waiting.remove(job)
                process = job_start(job)
                self.running[process.pid] = process, job
        if self.interrupted:  # the signal may have come while a job started
            self.interrupt()

    def run(self, journal: Path) -> bool:
        good = True
        self.fill()
        while self.running:
            process_id, status, usage = os.wait4(-1, 0)
            process, job = self.running.pop(process_id)
            process.returncode = os.waitstatus_to_exitcode(status)
            if not self.interrupted:
                record = job_end(job, process.returncode, usage)
                record.append_to(journal)
                good = good and not record.failed
                self.fill()
        return good


def main() -> int:
    widths = {lane: int(width) for lane, width in (word.split("=") for word in sys.argv[2:])}
    jobs = [job_parse(line) for line in sys.stdin]
    if shared := [log for log, count in Counter(job.record.log for job in jobs).items() if count > 1]:
        sys.exit(f"two jobs would write {shared[0]}: give their rows of parts.sh different names")
    stage = Stage(jobs, widths)
    signal.signal(signal.SIGINT, stage.interrupt)
    signal.signal(signal.SIGTERM, stage.interrupt)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as under nohup
        signal.signal(signal.SIGHUP, stage.interrupt)
    try:
        good = stage.run(Path(sys.argv[1]))
    except OSError as error:
        stage.interrupt()
        print(f"the tests cannot go on: {error}", file=sys.stderr)
        return STATUS_UNFINISHED
    return STATUS_UNFINISHED if stage.interrupted or stage.waiting else 0 if good else STATUS_FAILED


if __name__ == "__main__":
    sys.exit(main())
