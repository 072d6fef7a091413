"""Runs a linter on the files that it has not yet found clean.

    verdicts.py [OPTION]... -- LINTER ARGUMENT... <FILES       the argument {} stands for some of the files

A clean verdict is kept in $QH_CACHE/verdicts under a hash of everything that decides it: the linter's program and version,
its arguments, the file, and the other files that the linter reads for it. A finding is never kept. Without QH_CACHE every
file is read. The output is that of the runs that failed, and the exit status is then 1.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from hashlib import sha256
from pathlib import Path


def arguments_parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--batch", type=int, default=16, help="how many files one run of the linter gets")
    parser.add_argument("--config", action="append", default=[], help="name of settings in a file's folder or above it")
    parser.add_argument("--also", action="append", default=[], help="a file that the linter reads for every file")
    parser.add_argument("--includes", type=Path, help="rules of make that name the headers of each file")
    parser.add_argument("--build", help="the build directory, whose path does not count")
    parser.add_argument("command", nargs="+")
    return parser.parse_args()


def includes_read(rules: Path) -> dict[str, list[str]]:
    """The first prerequisite of a rule is the source file."""
    includes = {}
    for rule in rules.read_text().replace("\\\n", " ").splitlines():
        if words := [word.replace("\\ ", " ") for word in re.findall(r"(?:\\ |\S)+", rule.partition(": ")[2])]:
            includes[os.path.abspath(words[0])] = words[1:]
    return includes


class Verdicts:
    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options = options
        self.folder = folder
        self.includes = includes_read(options.includes) if options.includes else None
        program = shutil.which(options.command[0]) or options.command[0]
        version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
        status = os.stat(program)
        self.linter = f"{version} {status.st_size} {status.st_mtime_ns} {list(map(self.neutral, options.command))}"
        self.content = cache(self.content_now)
        folder.mkdir(parents=True, exist_ok=True)

    def neutral(self, text: str) -> str:
        """The same text for each checkout."""
        if self.options.build:
            text = text.replace(self.options.build, "BUILD")
        return text.replace(os.getcwd() + "/", "")

    def content_now(self, file: str) -> str:
        try:
            return f"{self.neutral(file)} {sha256(Path(file).read_bytes()).hexdigest()}"
        except FileNotFoundError:
            return ""

    def place(self, file: str) -> Path | None:
        """Where the verdict is kept. A file with unknown headers has no place."""
        headers = [] if self.includes is None else self.includes.get(os.path.abspath(file))
        if headers is None:
            return None
        configs = [str(folder / name) for folder in Path(file).absolute().parents for name in self.options.config]
        contents = filter(None, map(self.content, [file, *headers, *configs, *self.options.also]))
        return self.folder / sha256("\n".join([self.linter, *contents]).encode()).hexdigest()

    def has(self, file: str) -> bool:
        place = self.place(file)
        if place is None or not place.exists():
            return False
        place.touch()  # the verdicts that were used longest ago are removed first
        return True

    def keep(self, files: list[str], places: dict[str, Path | None]) -> None:
        """A file that was edited while the linter ran has another place now, and gets no verdict."""
        self.content.cache_clear()
        for file in files:
            if (place := places[file]) is not None and place == self.place(file):
                place.touch()


def lint(command: list[str], files: list[str]) -> str:
    """Returns the findings. A linter that fails without a word has not found the files clean."""
    at = command.index("{}")
    run = subprocess.run(command[:at] + files + command[at + 1 :], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if run.returncode == 0:
        return ""
    text = run.stdout.decode(errors="replace")
    if run.returncode != 1 or not text.strip():
        text += f"{files[0]}:1: error: {command[0]} ended with status {run.returncode} on {' '.join(files)}\n"
    return text


def main() -> int:
    options = arguments_parse()
    files = sys.stdin.read().splitlines()
    verdicts = Verdicts(options, Path(os.environ["QH_CACHE"], "verdicts")) if os.environ.get("QH_CACHE") else None
    unknown = [file for file in files if not verdicts or not verdicts.has(file)]
    places = {file: verdicts.place(file) if verdicts else None for file in unknown}
    batches = [unknown[first : first + options.batch] for first in range(0, len(unknown), options.batch)]
    found = False
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for batch, findings in zip(batches, pool.map(lambda batch: lint(options.command, batch), batches)):
            print(findings, end="")
            found = found or bool(findings)
            if verdicts and not findings:
                verdicts.keep(batch, places)
    print(f"{options.command[0]} read {len(unknown)} of {len(files)} files", file=sys.stderr)
    return int(found)


if __name__ == "__main__":
    sys.exit(main())
