"""Reads from /proc what the processes of jobs do. Each job has a process group of its own."""

import os
from dataclasses import dataclass
from pathlib import Path

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


@dataclass(frozen=True)
class Process:
    id: int
    name: str
    state: str
    group: int
    processor_seconds: float  # with those of the children that it has waited for

    def is_awake(self) -> bool:
        """Does a thread run, or wait for a processor?"""
        try:
            threads = [process_read(folder) for folder in Path(f"/proc/{self.id}/task").iterdir()]
        except OSError:
            return False
        return any(thread is not None and thread.state == "R" for thread in threads)


def process_read(folder: Path) -> Process | None:
    """Returns None for a process that has ended. proc(5) has the fields."""
    try:
        head, _, tail = (folder / "stat").read_text(errors="replace").rpartition(") ")
    except OSError:
        return None
    if not head:
        return None
    number, _, name = head.partition(" (")
    fields = tail.split()
    return Process(int(number), name, fields[0], int(fields[2]), sum(map(int, fields[11:15])) / TICKS_PER_SECOND)


def processes_of(groups: set[int]) -> list[Process]:
    found = []
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            if os.getpgid(int(name)) in groups and (process := process_read(Path("/proc", name))):
                found.append(process)
        except OSError:
            pass
    return found
