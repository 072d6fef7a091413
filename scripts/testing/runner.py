"""Runs the jobs of one stage of scripts/test, and adds a record of each to a journal.

    runner.py JOURNAL LANE=WIDTH,POLICY... <JOBS

A job is a line of fields with tabs between them, as job() of jobs.sh prints it. schedule.py decides when it starts. No job
is tried twice. The exit status is 3 if all jobs ran and some failed.
"""

import contextlib
import os
import resource
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

from history import failure_folder, history_add
from outcome import FAILED_CHECK, Record, judge, log_lines
from processes import processes_of
from schedule import Job, Lane, longest_first, next_job
from weights import weights_read

STATUS_FAILED = 3  # Python itself ends with 1 after an exception
STATUS_UNFINISHED = 2
LOG_LINES_SHOWN = 200
FAILURE_LINES_SHOWN = 15
KILL_AFTER_SECONDS = 10
TICK_SECONDS = 0.5
LOOK_SECONDS = 3.0  # between two looks at the processes of a job in the background


def jobs_read(lane_words: list[str]) -> list[Job]:
    lanes = {}
    for word in lane_words:
        name, width, policy = word.replace("=", ",").split(",")
        lanes[name] = Lane(name, int(width), policy)
    weights = weights_read()
    jobs = []
    for line in sys.stdin:
        lane, seconds_max, weighs, function, part, kind, name, log, repeat, *command = line.rstrip("\n").split("\t")
        record = Record(part, kind, name, log, repeat, function, weighs == "yes", lanes[lane].policy == "background")
        jobs.append(Job(lanes[lane], int(seconds_max), command, record, weights.get(record.key)))
    if shared := [log for log, count in Counter(job.record.log for job in jobs).items() if count > 1]:
        sys.exit(f"two jobs would write {shared[0]}: give their rows of parts.sh different names")
    return jobs


def log_show(record: Record) -> None:
    """The logs of a scenario's nodes follow its first failure, and would push that out of sight."""
    lines = log_lines(record.log)
    first = [at for at, line in enumerate(lines[:-LOG_LINES_SHOWN]) if FAILED_CHECK.search(line)][:1]
    parts = [("its first failure", lines[at : at + FAILURE_LINES_SHOWN]) for at in first]
    for title, part in [*parts, (f"its last {LOG_LINES_SHOWN} lines", lines[-LOG_LINES_SHOWN:])]:
        print(f"   ---- {record.log}, {title}")
        for line in part:
            print(f"   | {line}")


def record_show(record: Record) -> None:
    word = "FAILED" if record.failed else "skipped" if record.skips and not record.passed else "ok"
    print(f"{word:7} {record.part:12} {record.name:52} {record.seconds:4.0f} s")
    for skip in record.skips:
        print(f"{'':20} skipped: {skip}")
    if record.failed:
        log_show(record)
    sys.stdout.flush()


def lower_priority() -> None:
    """Under SCHED_IDLE, any other process that wakes up gets the processor at once. Some sandboxes refuse it."""
    os.nice(19)
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


@dataclass
class Run:
    """A job that has started."""

    job: Job
    process: subprocess.Popen[bytes]
    folder: Path  # for its files, if it fails
    looked: float
    asleep_seconds: float = 0.0
    overdue: bool = False

    def has_used_its_time(self, now: float) -> bool:
        """A job in the background may wait for a processor without end. Only its computing and its sleep count."""
        if self.job.lane.policy != "background":
            return now - self.job.start >= self.job.seconds_max
        if now - self.looked < LOOK_SECONDS:
            return False
        processes = processes_of({self.process.pid})
        if not any(process.is_awake() for process in processes):
            self.asleep_seconds += now - self.looked
        self.looked = now
        return self.asleep_seconds + sum(process.processor_seconds for process in processes) >= self.job.seconds_max

    def stop(self) -> None:
        """Popen's own functions would wait for the process, and lose its processor time."""
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.process.pid, signal.SIGTERM)

    def end(self, status: int, usage: resource.struct_rusage) -> Record:
        record = self.job.record
        self.process.returncode = os.waitstatus_to_exitcode(status)
        record.seconds = time.monotonic() - self.job.start
        record.processor_seconds = usage.ru_utime + usage.ru_stime
        judge(record, self.process.returncode, timed_out=self.overdue)
        if record.failed:
            self.folder.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(record.log, self.folder / "log")
            record.kept = str(self.folder)
        else:  # a test may expect the failure of a scenario that it starts
            shutil.rmtree(self.folder, ignore_errors=True)
        return record


def run_start(job: Job) -> Run:
    """timeout has no limit here. It gives the job a process group, and passes each signal on to the whole group."""
    path = Path(job.record.log)
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.exists():  # it may tell of a rare failure, which this job is to repeat
        path.replace(f"{path}.before")
    folder = failure_folder(job.record)
    job.start = time.monotonic()
    with path.open("wb") as log:
        process = subprocess.Popen(
            ["timeout", "-k", str(KILL_AFTER_SECONDS), "0", *job.command],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env=os.environ | {"QH_FAILURE_FOLDER": str(folder)},
            preexec_fn=lower_priority if job.lane.policy == "background" else None,
        )
    return Run(job, process, folder, job.start)


class Runner:
    def __init__(self, journal: Path) -> None:
        self.journal = journal
        self.waiting: list[Job] = []
        self.running: list[Run] = []
        self.interrupted = False
        self.good = True
        signal.signal(signal.SIGINT, self.interrupt)
        signal.signal(signal.SIGTERM, self.interrupt)
        if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as under nohup
            signal.signal(signal.SIGHUP, self.interrupt)

    def interrupt(self, _number: int = 0, _frame: FrameType | None = None) -> None:
        self.interrupted = True
        for run in self.running:
            run.stop()

    def fill(self) -> None:
        processors = len(os.sched_getaffinity(0))
        while not self.interrupted:
            job = next_job(self.waiting, [run.job for run in self.running], processors, time.monotonic())
            if job is None:
                break
            self.waiting.remove(job)
            self.running.append(run_start(job))
            if self.interrupted:  # the signal has come while the job started
                self.running[-1].stop()

    def sleep(self) -> None:
        """Returns when a child ends, or after a tick. The signal is blocked only here, because jobs would inherit that."""
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
        if os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
            signal.sigtimedwait([signal.SIGCHLD], TICK_SECONDS)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGCHLD])

    def tick(self) -> None:
        for run in list(self.running):
            process_id, status, usage = os.wait4(run.process.pid, os.WNOHANG)
            if process_id != 0:
                self.running.remove(run)
                if self.interrupted:  # that is no failure of the job
                    shutil.rmtree(run.folder, ignore_errors=True)
                else:
                    self.note(run.end(status, usage))
            elif not run.overdue and run.has_used_its_time(time.monotonic()):
                run.overdue = True
                run.stop()

    def note(self, record: Record) -> None:
        record_show(record)
        record.append_to(self.journal)
        history_add(record)
        self.good = self.good and not record.failed

    def run(self, jobs: list[Job]) -> None:
        self.waiting = longest_first(jobs)
        try:
            self.fill()
            while self.running:
                self.sleep()
                self.tick()
                self.fill()
        except OSError as error:
            self.interrupt()
            print(f"the tests cannot go on: {error}", file=sys.stderr)

    def status(self) -> int:
        return STATUS_UNFINISHED if self.interrupted or self.waiting else 0 if self.good else STATUS_FAILED


def main() -> int:
    runner = Runner(Path(sys.argv[1]))
    runner.run(jobs_read(sys.argv[2:]))
    return runner.status()


if __name__ == "__main__":
    sys.exit(main())
