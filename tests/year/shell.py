"""The shell that runs a year, line by line. The lines that it has run are the script of that year."""

import os
import shlex
import subprocess
import time
from pathlib import Path

SERVE = Path(__file__).resolve().with_name("serve.sh")
MARK = "-- exit status "


class Failure(Exception):
    """A line has ended the shell. The argument is what the shell printed."""


class Shell:
    """A bash that has read steps.sh."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.verbose = False
        self.began = time.monotonic()
        self._process = subprocess.Popen(
            [SERVE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, errors="replace", bufsize=1)

    def _send(self, line: str) -> int:
        assert self._process.stdin is not None and self._process.stdout is not None
        self._process.stdin.write(f"{line}\n")
        printed = ""
        for answer in self._process.stdout:
            if answer.startswith(MARK):
                return int(answer[len(MARK):])
            if " Killed  " not in answer:  # bash reports each process that a line has killed
                printed += answer
        raise Failure(printed)

    def _record(self, line: str) -> None:
        self.lines.append(line)
        if self.verbose:
            print(f"{time.monotonic() - self.began:5.1f} {line.strip()}", flush=True)

    def comment(self, text: str) -> None:
        self._record(f"\n# {text}")

    def drop_comment(self) -> None:
        """Removes the last comment if no line has followed it."""
        if self.lines[-1].startswith("\n#"):
            self.lines.pop()

    def run(self, line: str) -> int:
        self._record(line)
        return self._send(line)

    def must(self, command: str) -> None:
        self.run(f"must {command}")

    def may(self, command: str) -> bool:
        """Returns whether the product accepts the command. The script then expects the same."""
        accepted = self.run(f"may {command}") == 0
        self.lines[-1] = f"must {command} # a refusal would be right too" if accepted else f"refused {command}"
        if self.verbose and not accepted:
            print("    refused", flush=True)
        return accepted

    def close(self) -> None:
        """Ends the shell, which ends its nodes and removes its files."""
        self._process.communicate()

    def script(self, title: str) -> str:
        build = shlex.quote(os.path.abspath(os.environ.get("top_builddir", ".")))
        source = shlex.quote(str(SERVE.parents[2]))
        return "\n".join([
            "#!/bin/bash",
            f"# {title}",
            f"top_builddir=${{top_builddir:-{build}}}",
            f"top_srcdir=${{top_srcdir:-{source}}}",
            '. "$top_srcdir/tests/year/steps.sh"',
            *self.lines,
            "finish\n"])
