"""Measures one daemon as the user "blue", for run-names.sh.

    names.py BUILD use PID FOLDER    the node runs under callgrind, which writes into FOLDER
    names.py BUILD search COUNT      the partition has the keys of qh-keys
"""
import importlib
import random
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

native: Any = importlib.import_module("native")  # mypy does not look into other folders.
USES, SEARCHES = 200, 3000
library = native.Library(sys.argv[1], user="blue")


def callgrind(*words: str) -> None:
    subprocess.run(["vgdb", f"--pid={sys.argv[3]}", "--max-invoke-ms=0", *words], check=True, capture_output=True)


def use(name: str, count: int) -> None:
    for _ in range(count):
        library.use_name("encrypt", name, 0, native.Mech("AES_GCM", node_iv=True), bytes(32), b"")


def instructions_of_use(name: str) -> float:
    use(name, 1)
    callgrind("instrumentation", "on")
    use(name, USES)
    callgrind("dump")
    callgrind("instrumentation", "off")
    newest = max(Path(sys.argv[4]).glob("callgrind.*"), key=lambda path: int(path.suffix[1:]))
    return int(re.findall(r"^totals: (\d+)", newest.read_text(), re.MULTILINE)[0]) / USES


def microseconds_of_search() -> float:
    label, began = f"many-{random.randrange(int(sys.argv[3]))}", time.perf_counter()
    assert len(library.find(CLASS="CKO_SECRET_KEY", LABEL=label)) == 1
    return 1e6 * (time.perf_counter() - began)


if sys.argv[2] == "use":
    print(f"{instructions_of_use('own'):.0f} instructions for a name in the own folder, {instructions_of_use('other'):.0f} in another")
else:
    print(f"{statistics.median(microseconds_of_search() for _ in range(SEARCHES)):.1f} microseconds for a search by label")
