"""Checks that each command in the output of `quadhsm help --all`, on standard input, is drawn or exempt."""

import re
import sys

from table import DRAWS, EXEMPT, RESEAL_DRAWS, VERSION_DRAWS


def main() -> int:
    found = re.findall(r"^  quadhsm ([a-z]+) +([a-z0-9-]+ )?", sys.stdin.read(), re.MULTILINE)
    listed = {f"{group} {name}".strip() for group, name in found}
    drawn = {draw.command for draw in DRAWS + VERSION_DRAWS + RESEAL_DRAWS if draw.command and draw.weight > 0}
    exempt = {name for name, reason in EXEMPT.items() if reason}
    faults = [
        *(f"`{name}` is neither drawn nor exempt: add it to tests/year/table.py" for name in listed - drawn - exempt),
        *(f"`{name}` is no command: remove it from tests/year/table.py" for name in (drawn | exempt) - listed),
        *(f"`{name}` is drawn: remove it from EXEMPT" for name in drawn & exempt)]
    print("\n".join(sorted(faults)))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
