"""Keeps the records of all runs and the files of failed jobs in $QH_CACHE, where they outlast the checkout.

The history only tells shake.py which jobs to repeat first. No verdict depends on it.
"""

import os
import re
import secrets
import time
from pathlib import Path

from outcome import Record, journal_read


def cache_folder(name: str) -> Path:
    return Path(os.environ["QH_CACHE"], name)


def failure_folder(record: Record) -> Path:
    """Names a new folder, and does not make it."""
    name = re.sub(r"\W+", "-", record.name.removeprefix("tests/").removesuffix(".sh"))
    return cache_folder("failures") / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}-{secrets.token_hex(2)}"


def history_add(record: Record) -> None:
    """Each day has a journal, so that cache.sh can remove the oldest ones."""
    cache_folder("history").mkdir(exist_ok=True)
    record.append_to(cache_folder("history") / time.strftime("%Y%m%d"))


def history_read() -> list[Record]:
    """Leaves out a day that is damaged, or whose records another commit has written with other fields."""
    records = []
    for journal in sorted(cache_folder("history").glob("*")):
        try:
            records += journal_read(journal)
        except (OSError, TypeError, ValueError):
            pass
    return records
