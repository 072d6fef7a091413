"""Prints the names of some jobs of a journal.

    journal.py JOURNAL unprepared    what tests need, and could not be made
    journal.py JOURNAL incomplete    the jobs that have skipped what CI may not skip
"""

import sys
from pathlib import Path

from outcome import journal_read

for record in journal_read(Path(sys.argv[1])):
    if {"unprepared": record.part == "prepare" and record.failed, "incomplete": not record.complete}[sys.argv[2]]:
        print(record.name)
