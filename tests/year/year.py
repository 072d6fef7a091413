"""Runs the generated year of one seed. A year that fails is printed, and written to a file, as a shell script."""

import argparse
import sys
import time
from pathlib import Path

import story
from owner import Owner
from shell import Failure, Shell


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int)
    parser.add_argument("--script", type=Path, help="write the script to this file, also if the year passes")
    parser.add_argument("--verbose", action="store_true", help="print each line and its time before it runs")
    parser.add_argument("--tangles", dest="live", action="store_const", const=story.live_tangles,
                        help="draw each row of TANGLE_DRAWS once, and nothing else")
    parser.add_argument("--reseals", dest="live", action="store_const", const=story.live_reseals, help="the same for RESEAL_DRAWS")
    arguments = parser.parse_args()
    shell, failure = Shell(), None
    shell.verbose = arguments.verbose
    try:
        (arguments.live or story.live)(Owner(shell), arguments.seed)
    except Failure as error:
        failure = str(error)
    finally:
        shell.close()
    script = shell.script(f"The generated year of seed {arguments.seed}.")
    file = arguments.script or (Path(f"year-{arguments.seed}.sh") if failure is not None else None)
    if file is not None:
        file.write_text(script)
        file.chmod(0o755)
    if failure is not None:
        # The scenario has the one line with the counts.
        print(*(line for line in failure.splitlines() if not line.endswith(" failed")), sep="\n")
        print(f"---- {file} fails in the same way:\n{script}----")
        print(failure.split("\n---- ")[0])
    print(f"seed {arguments.seed}: {len(shell.lines)} lines in {time.monotonic() - shell.began:.0f} s")
    return 0 if failure is None else 1


if __name__ == "__main__":
    sys.exit(main())
