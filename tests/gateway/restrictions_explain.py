"""Compares `quadhsm rights explain` with the real request of a path.

Each question starts a process, so only about one in EXPLAIN_EVERY is asked, and always the same ones.
"""
import json
import os
import zlib
from typing import Optional

from native import AS_PO, Command
from restrictions_model import STEPS, Restriction, Use
from restrictions_paths import Key, Path

EVERY = int(os.environ.get("EXPLAIN_EVERY", 12))
WORDS = {"be wrapped": "export", "hand out": "hand-out", "rotate": "create"}


def can_ask(use: Use) -> bool:
    """The command knows only stored keys and the node's work, and has no word for these verbs."""
    if use.looks_up and "public" in use.part:
        return False  # only the search needs a right
    return "session" not in use.part and not use.in_module and use.verb not in ("copy", "join", "read")


def question(use: Use, key: Key) -> tuple[str, ...]:
    if use.newest or use.verb == "rotate":
        target = key.name
    else:
        target = f"{key.name}:v1" if use.by_name else key.objects[use.part].id.hex()
    mechanism = ["--mechanism", f"CKM_{use.mechanism}"] * bool(use.mechanism)
    return WORDS.get(use.verb, use.verb), target, *mechanism, *["--caller-iv"] * (use.caller_iv and use.verb == "encrypt")


class Explainer:
    """Many paths have the same question, so it keeps the answers. Make a new one after each change."""

    def __init__(self, command: Command, restriction: Restriction) -> None:
        self.command, self.restriction = command, restriction
        self.answers: dict[tuple[str, ...], Optional[str]] = {}

    def refused_by(self, words: tuple[str, ...]) -> Optional[str]:
        if words not in self.answers:
            done = self.command.attempt("rights", "explain", "clerk", *words, "--json", *AS_PO)
            self.answers[words] = json.loads(done.stdout).get("refused_by", done.stdout.decode())
            assert done.returncode == (self.answers[words] is not None), done
        return self.answers[words]

    def fault(self, path: Path, key: Key, reason: Optional[str]) -> Optional[str]:
        """REASON is that of the real refusal. The command judges one key, so it cannot know a reason in a second one."""
        if not all(map(can_ask, path.uses)) or reason == "bystander":
            return None
        if zlib.crc32(f"{self.restriction} {path.uses[0][:3]}".encode()) % EVERY != 0:
            return None
        step = next(filter(None, [self.refused_by(question(use, key)) for use in path.uses]), "allowed")
        if step in (STEPS[reason].split() if reason else ["allowed"]):
            return None
        return f"it {f'is refused as {reason}' if reason else 'works'}, but explain says {step}"
