"""Prints the end of a run of scripts/test from its journals: the parts, what failed, and "N passed, N failed".

    summary.py SECONDS JOURNAL...

The exit status is 0 only if something passed and nothing failed.
"""

import sys
from collections import defaultdict
from pathlib import Path

from outcome import Record, journal_read
from weights import OVERWEIGHT, weights_read

END_LINES_MAX = 60  # some services show no more of a run
LINE_LENGTH_MAX = 200  # for one failed check
SLOWEST_SHOWN = 10


def totals(records: list[Record]) -> tuple[int, int]:
    """A test that ran in several builds counts once, with its most checks and its most failures."""
    checks: dict[str, int] = defaultdict(int)
    failed: dict[str, int] = defaultdict(int)
    for record in records:
        checks[record.name] = max(checks[record.name], record.passed + record.failed)
        failed[record.name] = max(failed[record.name], record.failed)
    return sum(checks.values()) - sum(failed.values()), sum(failed.values())


def times(records: list[Record]) -> str:
    return f"{sum(r.seconds for r in records):5.0f} s {sum(r.processor_seconds for r in records):5.0f} s CPU"


def part_lines(records: list[Record]) -> list[str]:
    parts: dict[str, list[Record]] = defaultdict(list)
    for record in records:
        parts[record.part].append(record)
    return [
        f"  {part:12} {sum(r.passed for r in own):5} passed {sum(r.failed for r in own):3} failed {times(own)}"
        for part, own in parts.items()
    ]


def skip_lines(records: list[Record]) -> list[str]:
    names: dict[str, set[str]] = defaultdict(set)
    for record in records:
        for reason in record.skips:
            names[reason].add(record.name)
    lines = [f"  {why}: {min(of) if len(of) == 1 else f'{len(of)} tests'}" for why, of in names.items()]
    return ["", "Skipped, whole or in part", *lines] if lines else []


def slowest_lines(records: list[Record]) -> list[str]:
    slowest = sorted(records, key=lambda record: -record.processor_seconds)[:SLOWEST_SHOWN]
    return ["", "What took the most processor time", *(f"  {r.part:12} {r.name:48} {times([r])}" for r in slowest)]


def overweight_lines(records: list[Record]) -> list[str]:
    weights = weights_read()
    lines = [
        f"  {r.part:12} {r.name:48} {times([r])}, weight {weight.seconds:.0f} s {weight.processor_seconds:.1f} s CPU"
        for r in records
        if r.weighs and not r.failed and (weight := weights.get(r.key)) and weight.is_exceeded_by(r)
    ]
    return ["", f"What took {OVERWEIGHT} times its weight, or more (builds do with cold caches)", *lines] if lines else []


def kept_lines(records: list[Record]) -> list[str]:
    return ["", "Where the logs and files of failed jobs are kept", *(f"  {record.kept}" for record in records if record.kept)]


def shaken_lines(records: list[Record]) -> list[str]:
    shaken = [record for record in records if record.shaken]
    failed = sum(bool(record.failed) for record in shaken)
    return ["", f"Shaken: {len(shaken)} runs of {len({r.key for r in shaken})} jobs, of which {failed} failed"] if shaken else []


def failure_lines(record: Record, lines_max: int) -> list[str]:
    """With fewer lines than it needs, a failure has several checks in one line."""
    checks = [check[:LINE_LENGTH_MAX] for check in record.failures]
    head = [f"  {record.name}, log: {record.log}", f"    repeat: {record.repeat}"]
    if lines_max <= len(head):
        return [f"{head[0]}, {head[1].strip()}, checks: {' | '.join(checks)}"]
    own = lines_max - len(head) - 1
    rest = [" | ".join(checks[own:])] if checks[own:] else []
    return [head[0], *(f"    - {check}" for check in checks[:own] + rest), head[1]]


def failures_lines(failed: list[Record], lines_max: int) -> list[str]:
    if len(failed) > lines_max:
        rest = " ".join(record.name for record in failed[lines_max - 1 :])
        return [*failures_lines(failed[: lines_max - 1], lines_max - 1), f"  and these, with their logs above: {rest}"]
    for share in range(lines_max, 0, -1):
        lines = [line for record in failed for line in failure_lines(record, share)]
        if len(lines) <= lines_max:
            break
    return lines


def main() -> int:
    seconds = int(sys.argv[1])
    records = [record for journal in sys.argv[2:] for record in journal_read(Path(journal))]
    passed, failed = totals(records)
    head, end = ["", "What failed"], ["", f"{passed} passed, {failed} failed"]
    lines = ["", f"Summary ({seconds // 60} min {seconds % 60} s)"]
    lines += part_lines(records) + skip_lines(records) + overweight_lines(records) + shaken_lines(records)
    if failed:
        lines += kept_lines(records) + head + failures_lines([r for r in records if r.failed], END_LINES_MAX - len(head) - len(end))
    else:
        lines += slowest_lines(records)
    print("\n".join(lines + end))
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
