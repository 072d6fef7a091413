"""Checks that this build's command accepts and prints everything that a released command did. Prints each loss.

    same-commands.py options RELEASED NOW       two programs
    same-commands.py fields RELEASED DIR DIR    the released program, and the JSON that each build has printed
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Iterator

WITHOUT_JSON = {
    "approval cancel",  # prints none
    "audit receipt",  # needs an application
    "bench",  # runs only on request
    "deploy recover", "deploy replace", "deploy reseal", "deploy restore",
    "deploy apply", "deploy relay", "deploy restart", "deploy status", "deploy upgrade",  # need ssh
    "node replace", "node unlock",  # need a dead or a locked node
}
# These fields count objects, although text output counts a key pair once.
COUNTS = (".keys", ".objects", ".usable")
# These fields are null until something was measured or seen, which may be sooner in one cluster than in the other.
MEASURED = {
    "clock_ms": "int", "entries_behind": "int", "heard_ms_ago": "int", "last_seen_unix_s": "int", "revision": "int",
    "jitter_ms": "float", "round_trip_ms": "float",
}


def run(program: str, *words: str) -> tuple[int, str]:
    done = subprocess.run([program, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, done.stdout


def commands(program: str) -> list[str]:
    found = re.findall(r"^  quadhsm ([a-z]+) +([a-z0-9-]+ )?", run(program, "--help")[1], re.MULTILINE)
    assert len(found) == 89, found
    return [f"{group} {name}".strip() for group, name in found]


def usage(text: str) -> tuple[set[str], int]:
    """Returns the required options and the number of required arguments."""
    line = text.splitlines()[0]
    arguments = re.sub(r"--\S+ \S+|\[\S+", "", line)
    return set(re.findall(r"--[a-z-]+", line)), len(re.findall(r" (?:[A-Z]\S*|on\|off)", arguments))


def lost_options(released: str, now: str, command: str) -> Iterator[str]:
    """With --help, a command parses all its options and arguments, and does nothing."""
    words = command.split()
    old_help = run(released, *words, "--help")[1]
    old_required, old_arguments = usage(old_help)
    options = re.findall(r"^  (--[a-z-]+)(\[=| (?=\S)|).*?( \(may be repeated\))?$", old_help, re.MULTILINE)
    low: dict[str, str] = {name: f"{name}=x" if value else name for name, value, _ in options}
    high = dict(low)
    extra = [low[name] for name, _, repeated in options if repeated]
    extra += ["x"] * (old_arguments + (" [" in old_help.splitlines()[0].removesuffix(" [options]")))

    # The help does not say which options are numbers, but the refusal does.
    while limits := re.search(r"(--\S+) must be a number, (\d+) to (\d+)", run(released, *words, *low.values())[1]):
        low[limits[1]], high[limits[1]] = f"{limits[1]}={limits[2]}", f"{limits[1]}={limits[3]}"
    for line in {(*low.values(), *extra), (*high.values(), *extra)}:
        status, text = run(now, *words, *line)
        if status != 0 or not text.startswith(f"usage: quadhsm {command} "):
            yield f"{command} {' '.join(line)}: {text.splitlines()[0]}"
            return
    required, arguments = usage(text)
    old_arguments += len([name for name in old_required if f"{name} is an old form of the argument" in text])
    if not required <= old_required or arguments > old_arguments:
        yield f"{command} requires more than before: {text.splitlines()[0]}"
    yield from (f"{command} --help does not name {name}" for name in low if not re.search(rf"{name}(?![a-z-])", text))


def shapes(value: object, path: str = "") -> Iterator[str]:
    """Yields the path and type of each value. Null says only that the field exists."""
    yield path
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from shapes(inner, f"{path}.{re.sub('^rtt_.*', 'rtt_NODE', name)}")
    elif isinstance(value, list):
        for inner in value:
            yield from shapes(inner, f"{path}[]")
    elif isinstance(value, int) and path.endswith(COUNTS):
        yield f"{path} = {value}"
    elif value is not None:
        yield f"{path} as {type(value).__name__}"
    elif kind := MEASURED.get(path.rpartition(".")[2]):
        yield f"{path} as {kind}"


def read_shapes(file: Path) -> set[str]:
    """A file has one value, or one on each line."""
    text = file.read_text().strip()
    found: set[str] = set()
    while text:
        value, end = json.JSONDecoder().raw_decode(text)
        found |= set(shapes(value))
        text = text[end:].lstrip()
    return found


def lost_fields(released: str, old: Path, new: Path) -> Iterator[str]:
    for command in commands(released):
        file = old / f"{command}.json"
        if not file.exists() or not read_shapes(file):
            if command not in WITHOUT_JSON:
                yield f"{command}: the scenario has no JSON of it"
        else:
            yield from (f"{command}: {shape}" for shape in sorted(read_shapes(file) - read_shapes(new / file.name)))


def main() -> int:
    if sys.argv[1] == "options":
        losses = [loss for command in commands(sys.argv[2]) for loss in lost_options(sys.argv[2], sys.argv[3], command)]
    else:
        losses = list(lost_fields(sys.argv[2], Path(sys.argv[3]), Path(sys.argv[4])))
    print("\n".join(losses))
    return 1 if losses else 0


if __name__ == "__main__":
    sys.exit(main())
