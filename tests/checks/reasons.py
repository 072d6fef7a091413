"""Checks that programs branch on reason codes (src/wire/detail.h), and that older clients still find their phrases.

usage: reasons.py TREE

* Each detail that a node marks with a reason has a phrase of that reason, and each reason is marked somewhere.
* No code searches the text of an error for words.

It then plants breaches of both rules in a copy in memory, which must be found.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

from texts import STRING, Check, Tree, code_of

TABLE = "src/wire/detail.c"
ONLY_OLDER_NODES = {"OBJECT_PRESENT"}
# Details from a table, and the macro that words those on which older clients depend.
FROM_TABLES = {"formats_advise(directory, features[feature].refusal)": "UPGRADE_BEFORE"}
SEARCH = r"\b(?:strstr|strcasestr|strn?(?:case)?cmp|memmem|text_(?:contains|begins|equals))\("
ERROR_TEXT = r"(?:\w*(?:detail|why|problem)(?:\(\))?|message|error|err|log)"
FOREIGN_WORDS = {'"sudo"', '"Permission denied"'}


def arguments(code: str, start: int) -> list[str]:
    """The arguments of the call whose opening parenthesis is just before start."""
    found, depth = [""], 0
    for token in re.compile(rf"{STRING}|'\\?.'|.", re.S).finditer(code, start):
        depth += (token[0] == "(") - (token[0] == ")")
        if depth < 0:
            break
        if token[0] == "," and depth == 0:
            found.append("")
        else:
            found[-1] += token[0]
    return [argument.strip() for argument in found]


def constants(text: str) -> dict[str, str]:
    return dict(re.findall(rf"(?:#define|const char) (\w+)(?:\(\w+\)|\[\] =)?\s+({STRING})", code_of(text)))


def wording(expression: str, known: dict[str, str]) -> str:
    tokens = re.findall(rf"{STRING}|\w+", FROM_TABLES.get(expression, expression))
    return "".join((token if token[0] == '"' else known.get(token, ""))[1:-1] for token in tokens)


def has_phrase(detail: str, match: str, phrases: list[str]) -> bool:
    return any({"WHOLE": detail == phrase, "PREFIX": detail.startswith(phrase), "ANYWHERE": phrase in detail}[match]
               for phrase in phrases)


def check_phrases(tree: Tree) -> Iterator[str]:
    table = code_of(tree[TABLE])
    rows = {}
    for call in re.finditer(r"\bROW\((?=[A-Z])", table):
        reason, _, _, match, *phrases = arguments(table, call.end())
        rows[reason] = (match, [phrase[1:-1] for phrase in phrases if phrase != "NULL"])
    shared = {name: value for path, text in tree.items() if path.endswith(".h") for name, value in constants(text).items()}
    unmarked = set(rows) - ONLY_OLDER_NODES
    for path, text in tree.items():
        code = code_of(text)
        for call in re.finditer(r"\bdetail_(?:mark|explain_limit)\(\s*DETAIL_REASON_", code):
            reason, expression, *_ = arguments(code, call.end())
            detail = wording(expression, shared | constants(text))
            match, phrases = rows[reason]
            unmarked.discard(reason)
            if phrases and not has_phrase(detail, match, phrases):
                yield f"{path}: older clients need a phrase of {reason} from {TABLE} in \"{detail}\""
    for reason in sorted(unmarked):
        yield f"{TABLE}: no node gives the reason {reason}"


def check_searches(tree: Tree) -> Iterator[str]:
    for path, text in tree.items():
        code = code_of(text)
        for call in re.finditer(SEARCH, code):
            subject, *others = arguments(code, call.end())
            words = [other for other in others if re.search(r'"[^"]*[a-z]{3}|^DETAIL_|err_message\(', other)]
            if re.search(rf"\b{ERROR_TEXT}$", subject) and set(words) - FOREIGN_WORDS:
                yield f"{path}: {subject} is searched for {words[0]}: use a reason of src/wire/detail.h"


# The check, the file, what is added to it, and what the check must then say.
PLANTED: list[tuple[Check, str, str, str]] = [
    (check_phrases, "src/node/x.c", 'detail_mark(DETAIL_REASON_PARTITION_GONE, "it is gone");', "need a phrase"),
    (check_phrases, "src/node/x.c", 'detail_mark(DETAIL_REASON_PIN_WRONG, DETAIL_PIN_WRONG ": wait");', "need a phrase"),
    (check_phrases, TABLE, 'ROW(MOON, "moon", ANY_ERROR, WHOLE, NULL)', "no node gives"),
    (check_searches, "src/cli/x.c", 'strstr(quadhsm_error_detail(), "is full")', "is searched"),
    (check_searches, "src/cli/x.c", "strcmp(answer->detail, DETAIL_PIN_WRONG)", "is searched"),
]


def main() -> int:
    top = pathlib.Path(sys.argv[1])
    tree = {str(path.relative_to(top)): path.read_text(encoding="utf-8") for path in sorted(top.glob("src/**/*.[ch]"))}
    results = [list(check(tree)) for check in (check_phrases, check_searches)]
    for check, path, text, expected in PLANTED:
        small = {name: tree[name] for name in (TABLE, "src/wire/detail.h")}
        found = set(check({**small, path: small.get(path, "") + text})) - set(check(small))
        results.append([] if any(expected in breach for breach in found) else [f"a planted breach is not found: {text!r}"])
    for breaches in results:
        for breach in breaches:
            print(breach)
    failed = sum(1 for breaches in results if breaches)
    print(f"{len(results) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
