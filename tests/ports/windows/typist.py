"""Runs a command on a terminal, and answers its prompts: typist.py PROMPT ANSWER ... -- COMMAND...

Prints what the terminal showed, without escape sequences, and exits with the command's status.
"""
import os
import pty
import re
import select
import signal
import sys
import termios
import time

PATIENCE_S = 200


def plain(shown: bytes) -> str:
    # Wine's console moves the cursor in place of a blank.
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", re.sub(r"\x1b\[[0-9]*C", " ", shown.decode(errors="replace")))


def await_reader(terminal: int) -> None:
    """Wine's console takes the echo over from the terminal only when the program begins to read."""
    end = time.monotonic() + PATIENCE_S
    while termios.tcgetattr(terminal)[3] & termios.ECHO and time.monotonic() < end:
        time.sleep(0.02)


def main() -> int:
    end = sys.argv.index("--")
    dialogue, command = sys.argv[1:end], sys.argv[end + 1:]
    pid, terminal = pty.fork()
    if pid == 0:
        termios.tcsetwinsize(0, (50, 200))
        os.execvp(command[0], command)
    shown = b""
    while True:
        if not select.select([terminal], [], [], PATIENCE_S)[0]:
            os.kill(pid, signal.SIGKILL)
            break
        try:
            more = os.read(terminal, 4096)
        except OSError:  # the command has closed the terminal
            break
        if not more:
            break
        shown += more
        if dialogue and dialogue[0] in plain(shown):
            await_reader(terminal)
            os.write(terminal, dialogue[1].encode() + b"\r")
            dialogue = dialogue[2:]
    print(plain(shown))
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


sys.exit(main())
