"""Runs a command on a terminal, and answers its questions as a person would. Prints what the terminal shows.

usage: typist.py ANSWERS COMMAND...

The file ANSWERS has pairs of a pattern and a text, each followed by a zero byte. A text is typed when its pattern matches the
whole last line. Later pairs come first. A question without an answer ends the command, and the exit status is then 125.
"""
import os
import pty
import re
import select
import signal
import sys

PATIENCE_S = 10


def converse(terminal: int, process: int, answers: list[tuple[bytes, bytes]]) -> bool:
    """Returns False if the command waits for an answer that is missing."""
    shown = b""
    while True:
        ready = select.select([terminal, process], [], [], PATIENCE_S)[0]
        if ready == [process]:  # a child in the background may keep the terminal open
            return True
        if not ready:
            if shown.endswith((b": ", b"] ")):
                return False
            continue
        try:
            more = os.read(terminal, 65536).replace(b"\r", b"")
        except OSError:  # Linux reports the end as EIO
            return True
        sys.stdout.buffer.write(more)
        sys.stdout.buffer.flush()
        shown += more
        line = shown.rstrip().rpartition(b"\n")[2]
        for pattern, text in reversed(answers):
            if re.fullmatch(pattern, line):
                os.write(terminal, text + b"\n")
                shown = b""
                break


def main() -> int:
    with open(sys.argv[1], "rb") as file:
        fields = file.read().split(b"\0")
    pid, terminal = pty.fork()
    if pid == 0:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it
        os.execvp(sys.argv[2], sys.argv[2:])
    if not converse(terminal, os.pidfd_open(pid), list(zip(fields[0::2], fields[1::2]))):
        os.killpg(pid, signal.SIGKILL)
        print("\nthe scenario has no answer to this question")
        return 125
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
