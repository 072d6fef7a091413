"""Checks that refusals name their limits, and that the documents agree with the source.

usage: texts.py TREE

* QH_ELIMIT comes only from explain_limit(), from the limit of a field, or together with a text of explain_text(), and the text has a value.
* A message that calls something "too long", "too many" or the like has a value.
* doc/limits.md has each constant of such texts, and each value of its summary and its tables is that of the source.
* The source has each message and each PKCS#11 error that doc/troubleshooting.md quotes.

It then plants one breach of each rule in a copy in memory, which must be found.
"""
import functools
import pathlib
import re
import sys
from collections.abc import Callable, Iterator

Tree = dict[str, str]

LIMITS = "doc/limits.md"
PROTO = "proto/access.proto"
TROUBLE = "doc/troubleshooting.md"
# Programs for tests of clusters, which report their own limits.
OTHER_PROGRAMS = ("src/chaos/", "src/history/")
# Files whose QH_ELIMIT needs no text from explain_limit().
WITHOUT_TEXT = {
    "src/base/err.h": "defines it",
    "src/base/explain.h": "makes it",
    "src/client/quadhsm.h": "defines it",
    "src/pkcs11/client/ckr.c": "translates it",
    "src/gateway/kmip/fault.c": "translates it",
    "src/ksp/status.c": "translates it",
    "src/wire/detail.c": "recognizes it",
    "src/node/resources.c": "writes the values and the setting into ret_why",
    "src/cli/use/usekey.c": "writes the limit of the key's mechanism into the detail",
    "src/node/audit/blocks.c": "begins the next block",
    "src/base/promtext.c": "the page has a bounded size",
    "src/client/cluster/endpoints_file.c": "the list has a bounded size",
    "src/store/store_snapshot.c": "raft-glue/log/fsm.c logs the limit",
}
# Uses of the words that do not refuse anything for a limit.
NO_REFUSALS = ("too many wrong P", "too many wrong p", "too short or too long", "too much is under way", "offline for too long",
               "the version is too long", "damaged: its point", "its list of partitions is too long", "an ACL that is",
               "one argument too many", "took too long", "too long for this key and hash", "too long to be known", "the maximum number of keys and other")
UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 1, "second": 1, "minute": 60, "hour": 3600, "day": 86400}
STRING = r'"(?:[^"\\\n]|\\.)*"'
# See src/node/request/shape.h.
SHAPE_LIMIT = rf"\b(?:AT_MOST\(([^,()]+),|(?:ZERO_OR_)?BETWEEN\([^,()]+,[^,()]+,)\s*(\w+),\s*((?:\w+\s*)?{STRING})([^()]*)\)"


def call_of(limit: re.Match[str]) -> str:
    maximum, error, text, figures = limit.groups()
    call = "explain_limit(NULL, " if error == "QH_ELIMIT" else "explain_text("
    return f"; {call}{text}{f', {maximum}' if maximum and '%u' in text else figures});"


@functools.cache
def code_of(text: str) -> str:
    """Without comments, with adjacent strings joined, and with the limits of shapes as the calls that they lead to."""
    text = re.sub(rf"({STRING}|'(?:[^'\\\n]|\\.)')|/\*.*?\*/", lambda found: found[1] or " ", text, flags=re.S)
    text = re.sub(r'(?<!\\)"\s*\n\s*"', "", text.replace("\\\n", "\n"))
    return re.sub(SHAPE_LIMIT, call_of, text) if "AT_MOST(" in text or "BETWEEN(" in text else text


def sources(tree: Tree) -> Iterator[tuple[str, str]]:
    for path, text in tree.items():
        if path.startswith("src/") and not path.startswith(OTHER_PROGRAMS):
            yield path, code_of(text)


@functools.cache
def statements(code: str) -> list[str]:
    wanted = r"ELIMIT|explain_(limit|text)|too (many|long|large|much|big|deep)|maximum number"
    return [" ".join(one.split()) for one in re.findall(rf'(?:{STRING}|\'.\'|[^;{{}}"]+)+', code) if re.search(wanted, one)]


def check_refusals(tree: Tree) -> Iterator[str]:
    for path, code in sources(tree):
        for statement in statements(code):
            texts = " ".join(re.findall(STRING, statement))
            made = re.search(r"\b(QH|QUADHSM)_ELIMIT", re.sub(r"(==|!=|case) (QH|QUADHSM)_ELIMIT", "", statement))
            # The store only decodes what a node has built within the limits.
            decodes = path == "src/store/txn.c" and statement == "return QH_ELIMIT"
            if made and path not in WITHOUT_TEXT and not decodes and not re.search(r"explain_(text|take_limit)\(", statement):
                yield f"{path}: QH_ELIMIT without explain_limit(): {statement}"
            refuses = re.search(r"too (many|long|large|much|big|deep)|maximum number", texts) or (
                "explain_limit(" in statement and texts)
            if refuses and not re.search(r"%z?l*[ud]|%\"|\d", re.sub(r"%\.\d+s", "", texts)) and not any(
                    words in texts for words in NO_REFUSALS):
                yield f"{path}: the text has no value: {texts}"


def definitions(tree: Tree) -> dict[str, dict[str, str]]:
    """Constants, values of enums in the protocol, and defaults of configuration keys: name, file, expression."""
    found: dict[str, dict[str, str]] = {}
    glue = [(path, code_of(text)) for path, text in tree.items() if path.startswith("raft-glue/") and path.endswith(".h")]
    for path, code in [*sources(tree), *glue]:
        pairs = re.findall(r"^#define (\w+) +(.+)", code, re.M) if "#define" in code else []
        if path.startswith("src/config/"):
            pairs += re.findall(r'\{"(\w+)", value_number,[^{}]*?\.preset = "(\d+)"', code)
        for name, expression in pairs:
            found.setdefault(name, {})[path] = expression
    for name, expression in re.findall(r"^ *([A-Z_]+) = (\d+);", tree[PROTO], re.M):
        found.setdefault(name, {})[PROTO] = expression
    return found


def value_of(defined: dict[str, dict[str, str]], name: str, path: str = "") -> int:
    (expression,) = {text for place, text in defined[name].items() if path in ("", place)}
    expression = re.sub(r"\b(\d+)u\b", r"\1", expression.replace("UINT64_C", ""))
    expression = re.sub(r"\b[A-Z]\w+", lambda other: str(value_of(defined, other[0])), expression)
    if not re.fullmatch(r"[\d\s()*+<-]+", expression):
        raise ValueError(expression)
    return int(eval(expression.strip()))  # only digits and operators


def check_limits(tree: Tree) -> Iterator[str]:
    defined = definitions(tree)
    listed = set()
    # An item of the summary is read like a row. A comment at its end has the sources.
    items = re.findall(r"^\* (.*?)(?: <!-- (.*) -->)?$", tree[LIMITS].split("\n## ")[0].replace("**", ""), re.M)
    summary = [f"{text} | {text} | {names}" for text, names in items]
    for row in summary + re.findall(r"^\| (?!what |--- )(.*) \|$", tree[LIMITS], re.M):
        cells = [cell.strip() for cell in row.split("|")]
        names = re.findall(r"`(\w+)`(?: in `([^`]+)`)?", cells[-1])
        figures = re.findall(rf"(\d+(?:,\d{{3}})*)(?: ({'|'.join(UNITS)}))?", cells[1])
        if not names or len(names) != len(figures):
            yield f"{LIMITS}: {cells[0]}: {len(figures)} values and {len(names)} sources"
        for (name, path), (figure, unit) in zip(names, figures):
            listed.add(name)
            written = int(figure.replace(",", "")) * UNITS.get(unit, 1)
            in_seconds = name.upper().endswith("_MS") and unit != "ms"
            written = written * 1000 if in_seconds else written >> 20 if name.endswith("_MIB") else written
            try:
                if value_of(defined, name, path) != written:
                    yield f"{LIMITS}: {cells[0]}: {name} is {value_of(defined, name, path)}, not {written}"
            except (KeyError, ValueError):
                yield f"{LIMITS}: {cells[0]}: the source does not give {name} one value"
    for path, code in sources(tree):
        for statement in statements(code):
            arguments = re.search(r"explain_(?:limit|text)\((.*)", re.sub(STRING, "", statement))
            for name in re.findall(r"\b[A-Z][A-Z_]+\b", arguments[1] if arguments else ""):
                if name in defined and re.search(r"_MAX|_MIN|_ROOM", name) and name not in listed:
                    yield f"{LIMITS}: lacks {name}, which a message of {path} names"


def check_messages(tree: Tree) -> Iterator[str]:
    """A message is in `code` or ``code`` in the first column of a table whose head is "message". It has "..." for what varies."""
    code = "\n".join(code_of(text) for path, text in tree.items() if path.endswith((".c", ".h"))).replace('\\"', '"')
    for table in re.findall(r"^\| message \|.*\n.*\n((?:\|.*\n)+)", tree[TROUBLE], re.M):
        for row in table.splitlines():
            quotes = re.findall(r"(`+) ?(.+?) ?\1", row.split(" | ")[0])
            if not quotes:
                yield f"{TROUBLE}: a row quotes no message: {row}"
            for part in (part.strip() for _, quote in quotes for part in quote.split("...")):
                if part not in code:
                    yield f"{TROUBLE}: the source has no message \"{part}\""
    module = "\n".join(text for path, text in sources(tree) if path.startswith("src/pkcs11/") and not path.endswith("call_log.c"))
    for name in sorted(set(re.findall(r"\bCKR_\w+", tree[TROUBLE])) - set(re.findall(r"\bCKR_\w+", module))):
        yield f"{TROUBLE}: the module never returns {name}"


Check = Callable[[Tree], Iterator[str]]
# The check, the file, what is added to it, and what the check must then say.
PLANTED: list[tuple[Check, str, str, str]] = [
    (check_refusals, "src/node/x.c", "return QH_ELIMIT;", "without explain_limit()"),
    (check_refusals, "src/node/x.c", 'return explain_limit(NULL, "it is full");', "no value"),
    (check_refusals, "src/node/x.c", 'fail("the name is "\n"too long");', "no value"),
    (check_refusals, "src/node/x.c", "FIELD(X, x, AT_MOST(X_MAX, QH_ELIMIT, NULL))", "without explain_limit()"),
    (check_refusals, "src/node/x.c", 'FIELD(X, x, AT_MOST(X_MAX, QH_ELIMIT, "it is full"))', "no value"),
    (check_limits, "src/node/x.c", '#define X_MAX 1u\nFIELD(X, x, AT_MOST(X_MAX, QH_ELIMIT, "%u"))', "lacks X_MAX"),
    (check_limits, "src/node/x.c", '#define X_MAX 1u\nreturn explain_limit(NULL, "%u", X_MAX);', "lacks X_MAX"),
    (check_limits, LIMITS, "| nodes | 17 | `NODES_MAX` |\n", "NODES_MAX is 64, not 17"),
    (check_limits, LIMITS, "| nodes | 16 | `NO_SUCH_MAX` |\n", "does not give NO_SUCH_MAX"),
    (check_limits, LIMITS, "| nodes | 16 or 17 | `NODES_MAX` |\n", "2 values and 1 sources"),
    (check_messages, TROUBLE, "\n| message | x |\n| --- | --- |\n| `the moon ... is full` | x |\n", 'no message "the moon"'),
    (check_messages, TROUBLE, "CKR_MOON", "never returns CKR_MOON"),
]


def main() -> int:
    top = pathlib.Path(sys.argv[1])
    paths = [*top.glob("src/**/*.[ch]"), *top.glob("raft-glue/**/*.[ch]"), top / PROTO, top / LIMITS, top / TROUBLE]
    tree = {str(path.relative_to(top)): path.read_text(encoding="utf-8") for path in sorted(paths)}
    results = [list(check(tree)) for check in (check_refusals, check_limits, check_messages)]
    for check, path, text, expected in PLANTED:
        found = any(expected in breach for breach in check({**tree, path: tree.get(path, "") + text}))
        results.append([] if found else [f"a planted breach is not found: {text!r}"])
    for breaches in results:
        print(*breaches, sep="\n", end="\n" if breaches else "")
    failed = sum(1 for breaches in results if breaches)
    print(f"{len(results) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
