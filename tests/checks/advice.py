"""Checks that each command which a message or a help text suggests parses with what the text gives.

usage: advice.py TREE QUADHSM

A command is what follows "quadhsm " in a string of the source, up to its closing backquote or to the first word of prose. Words
in capitals and conversions such as %s stand for values. `quadhsm __parse` judges the command, and runs nothing.

A text may also refer to a command, as in "the output of `quadhsm key encrypt`". A word of REFERRING before the command shows
that. Such a command and its options must exist, but it need not be complete. Neither kind may have an old name.

The check then plants one breach of each rule, which must be found.
"""
import functools
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

from texts import STRING, code_of

REFERRING = {"a", "as", "by", "for", "from", "in", "of", "same", "that", "the", "undo", "unless", "unlike", "what", "which"}
# Released programs recognize these texts, so they never change.
FIXED = ("src/wire/detail.c", "src/wire/kept.h")
# The parser accepts these without a further word, but the commands do not.
NEED_MORE = {"key generate": 0, "key import": 0, "key set": 1, "key tag": 1, "rights set": 1, "trash purge": 0, "trash restore": 0}
# After these words, "quadhsm" is the program, its package or its user.
PROSE = {"and", "as", "command", "has", "or", "quadhsm"}
# In prose, these words are still part of a command.
CHOICES = r"--[a-z-]+ on(?! (?:a|it|the)\b)|--role (?:so|po|co|cu)|(?<=monitor )on|active|deactivated|allow|member|-"
# The last kind ends its string, before PRIu64.
CONVERSION = r"%(?:[-.*\d]*(?:z|l|ll)?[csud]|$)"
VALUE = rf"(?:{CONVERSION}|[A-Z][A-Z_]*\b)"
IN_PROSE = rf"[a-z]+(\s[a-z][a-z\d-]*)?(\s(({CHOICES})(?![\w-])|--[a-z-]+|{VALUE}[^\s,;]*|\d\w*))*"


def commands_in(text: str) -> Iterator[tuple[re.Match[str], list[str], bool]]:
    """Yields the place of each command, its words after "quadhsm", and whether it must be complete."""
    for found in re.finditer(r"(?<![\w/.-])(?<!usage: )quadhsm\s(?=[a-z])", text):
        before, rest = text[:found.start()], text[found.end():]
        complete = not set(re.findall(r"\w+(?=\s`?$)", before.lower())) & REFERRING
        if before.endswith("`"):
            line = rest.partition("`")[0]
            complete = complete and "`" in rest  # Otherwise a macro or another string continues it.
        elif re.search(r"(^|\n) *(sudo (-u \w+ )?)?$|<\($", before) and not re.match(r".*(, |; | (is|shows|names|makes) )", rest):
            line = rest.replace("\\\n", " ").partition("\n")[0]  # an example
        else:
            line = next(re.finditer(IN_PROSE, rest))[0]
            complete = complete and rest != f"{line} "  # Another string continues it.
        words = re.findall(r"""(?:'[^']*'|"[^"]*"|\S)+""", re.split(r" [|>]|\)$", line)[0])
        if words[0] not in PROSE:
            yield found, words, complete


@functools.cache
def parse(*words: str) -> str:
    """Returns the refusal, or "". A value that stands for a number gets the lowest one."""
    done = subprocess.run([sys.argv[2], "__parse", *words], capture_output=True, text=True, check=False)
    number = re.search(r"(--\S+) must be a number, (\d+)", done.stderr)
    at = words.index(number[1]) + 1 if number and number[1] in words else 0
    if number and at and re.match(VALUE, words[at]):
        return parse(*words[:at], number[2], *words[at + 1:])
    if '"%s" is one argument too many' in done.stderr and words[-1] == "%s" and words[-3].startswith("--"):
        return parse(*words[:-1])  # a further option
    if "This is an old form" in done.stdout:
        return "it has an old name"
    return done.stderr.removeprefix("quadhsm: ").partition("\n")[0].partition("; `quadhsm")[0] if done.returncode != 0 else ""


def judge(words: list[str], complete: bool) -> str:
    if words[0] == "help":
        return ""
    if len(words) == 1 or re.match(VALUE, words[1]) and not parse(words[0], "help"):  # a group, or any of its commands
        return parse(words[0], "--help")
    # A conversion that touches a word may add options, or be the name of one.
    words = [re.sub(rf"^(-*[a-z][a-z-]*)({CONVERSION})+$", r"\1", word) for word in words]
    if "--%s" in words:
        return judge(words[:words.index("--%s")], complete)
    if not complete or "--help" in words:
        words = [word for word in words if word != "--help"]
        return parse(*words, "--help") and parse(*words, "1", "--help")  # An option may stand without its value.
    if len(words) - 2 <= NEED_MORE.get(" ".join(words[:2]), -1):
        return "it needs a further word"
    return parse(*words)


def texts_of(code: str) -> Iterator[str]:
    for literal in re.findall(STRING, re.sub(r'"\s*PRIu(?:32|64)\s*"', "u", code_of(code))):
        if "quadhsm" in literal:
            yield re.sub(r"\\(.)", lambda escape: "\n" if escape[1] == "n" else escape[1], literal[1:-1])


def breaches(path: str, code: str) -> Iterator[str]:
    for text in texts_of(code):
        for found, words, complete in commands_in(text):
            if found.start() == 0 and not path.startswith("src/cli/"):
                continue  # the label of a hash or a signature
            if refusal := judge(words, complete):
                yield f"{path}: `quadhsm {' '.join(words)}`: {refusal}"


# A text, and what the check must say about it.
PLANTED = [
    ("see `quadhsm key frobnicate`", "no command"),
    ('first run `quadhsm node "\n"promote`', "NAME is missing"),
    ("run quadhsm client grant %s, and try again", "--partition P is missing"),
    ("as `quadhsm key sign --fast` does", "no option --fast"),
    ("quadhsm key list site", "one argument too many"),
    ("see `quadhsm key deleted`", "old name"),
    ("restore it with `quadhsm trash restore`", "further word"),
]


def main() -> int:
    top = pathlib.Path(sys.argv[1])
    paths = sorted(str(path.relative_to(top)) for folder in ("src", "raft-glue") for path in top.glob(f"{folder}/**/*.[ch]"))
    sources = {path: (top / path).read_text(encoding="utf-8") for path in paths if path not in FIXED}
    results = [[breach for path, code in sources.items() if "quadhsm" in code for breach in breaches(path, code)]]
    results.append([] if parse.cache_info().currsize > 300 else ["most commands were not found"])
    for text, expected in PLANTED:
        found = any(expected in breach for breach in breaches("src/cli/x.c", f'say("{text}");'))
        results.append([] if found else [f"a planted breach is not found: {text!r}"])
    for result in results:
        print(*result, sep="\n", end="\n" if result else "")
    failed = sum(1 for result in results if result)
    print(f"{len(results) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
