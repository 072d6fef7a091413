"""Reads and writes tests/weights.txt, which has the usual times of each job of CI.

    weights.py JOURNAL    writes the times of the jobs that have passed there without an unusual skip, and keeps the other weights

Weights decide when a job starts, and never whether it runs.
"""

import math
import sys
from dataclasses import dataclass
from pathlib import Path

from outcome import Record, journal_read

FILE = Path(__file__).parents[2] / "tests" / "weights.txt"
SECONDS_MIN = 0.5  # shorter times are mostly noise
OVERWEIGHT = 1.5
WAIT_SECONDS_IGNORED = 30  # the time on the clock also depends on the other jobs


@dataclass(frozen=True)
class Weight:
    seconds: float
    processor_seconds: float

    @property
    def load(self) -> float:
        """How many processors the job keeps busy on average."""
        return self.processor_seconds / self.seconds

    def is_exceeded_by(self, record: Record) -> bool:
        slow = record.seconds >= max(OVERWEIGHT * self.seconds, self.seconds + WAIT_SECONDS_IGNORED)
        return (slow and not record.background) or record.processor_seconds >= OVERWEIGHT * self.processor_seconds


def file_lines() -> list[str]:
    return FILE.read_text().splitlines() if FILE.exists() else []


def is_comment(line: str) -> bool:
    return line.lstrip().startswith("#") or not line.strip()


def weights_read() -> dict[str, Weight]:
    """The keys are those of Record.key."""
    weights: dict[str, Weight] = {}
    for number, line in enumerate(file_lines(), 1):
        if is_comment(line):
            continue
        try:
            function, name, *words = line.split()
            seconds, processor_seconds = map(float, words)
        except ValueError:
            seconds = processor_seconds = math.nan
        if not (0 < seconds < math.inf and 0 < processor_seconds < math.inf):
            sys.exit(f"tests/weights.txt:{number}: write a function, a job, and two times above 0, or remove the line")
        if f"{function} {name}" in weights:
            sys.exit(f"tests/weights.txt:{number}: {name} has two weights: remove one of the lines")
        weights[f"{function} {name}"] = Weight(seconds, processor_seconds)
    return weights


def weights_write(weights: dict[str, Weight]) -> None:
    lines = [line for line in file_lines() if is_comment(line)]
    lines += [f"{key:64} {w.seconds:7.1f} {w.processor_seconds:7.1f}" for key, w in sorted(weights.items())]
    new = FILE.with_suffix(".new")
    new.write_text("\n".join(lines) + "\n")
    new.replace(FILE)


def main() -> None:
    records = [record for record in journal_read(Path(sys.argv[1])) if record.weighs and record.complete and not record.failed]
    measured = {r.key: Weight(max(r.seconds, SECONDS_MIN), max(r.processor_seconds, SECONDS_MIN)) for r in records}
    weights_write(weights_read() | measured)
    print(f"tests/weights.txt has new weights for {len(measured)} jobs.")


if __name__ == "__main__":
    main()
