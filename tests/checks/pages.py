"""The frame of a check that compares pages of the manual with the source, and that can write the tables of one page."""
import pathlib
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

Tree = dict[str, str]  # the text of each file, by its path
Check = Callable[[Tree], Iterator[str]]  # yields the breaches


class Planted(NamedTuple):
    """A breach that is made in a copy in memory, by replacing a text. The check must then say what is expected."""
    check: Check
    path: str
    old: str
    new: str
    expected: str


def read(top: pathlib.Path, patterns: Iterable[str]) -> Tree:
    return {str(path.relative_to(top)): path.read_text(encoding="utf-8") for pattern in patterns for path in top.glob(pattern)}


def with_table(page: str, marker: str, lines: Iterable[str]) -> str:
    """Replaces the table that follows the marker."""
    before, after = page.split(marker)
    return before + marker + "".join(f"{line}\n" for line in lines) + re.sub(r"\A(\|.*\n)*", "", after)


def main(patterns: list[str], page: str, make_page: Callable[[Tree], str], planted: list[Planted]) -> None:
    """Takes the arguments TREE [--write], and runs each check that has a planted breach."""
    top = pathlib.Path(sys.argv[1])
    tree = read(top, patterns)
    if sys.argv[2:] == ["--write"]:
        tree[page] = make_page(tree)
        (top / page).write_text(tree[page], encoding="utf-8")
    failures = [breach for check in dict.fromkeys(one.check for one in planted) for breach in check(tree)]
    for check, path, old, new, expected in planted:
        if not any(expected in breach for breach in check({**tree, path: tree.get(path, "").replace(old, new)})):
            failures.append(f"a planted breach was not found: {expected}")
    for failure in failures:
        print(failure)
    sys.exit(bool(failures))
