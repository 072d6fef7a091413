"""Compares the table of findings with the alerts, the errors and the flags, and writes its tables into the manual.

usage: findings.py TREE [--write]

* Each alert reports a finding of src/health/kinds.h, or has a reason here why no program notices its fault.
* Each error is explained by a finding, or is listed here as one that the state of the cluster does not cause.
* Each flag of a node has its finding.
* The tables in doc/findings.md are those that --write makes.

It then plants one breach of each rule in a copy in memory, which must be found.
"""
import re
from collections.abc import Iterator
from typing import NamedTuple

from pages import Planted, Tree, main, with_table

KINDS = "src/health/kinds.h"
FLAGS = "src/base/node_flag.h"
ERRORS = "src/base/err.h"
RULES = "conf/monitoring/quadhsm.rules.yml"
GUIDE = "doc/findings.md"

ALERTS_WITHOUT_FINDING = {
    "Prometheus is set up wrongly": "NoMetrics NotScraped ClustersMixed",
    "they compare with the past or read sensors, and no call fails yet": "SlowNetwork DiskSlow WrongPins Hardware",
    "only the gateway knows the certificates of its ports": "GatewayCertificate",
}
ERRORS_WITHOUT_FINDING = {
    "the request is wrong": "EINVAL EMALFORMED EEXIST EPINRANGE ENOLOGIN EMECHANISM EPARAMETER EKEYTYPE EKEYSIZE ECURVE EDATA "
                            "EDATASIZE ESIGNATURE ESIGNATURESIZE ECIPHERTEXT ECIPHERTEXTSIZE ETEMPLATE EINCOMPLETE EATTRIBUTE "
                            "EATTRVALUE EROOM EWRAPPED EWRAPPEDSIZE",
    "another caller has changed the same object": "ECONFLICT",
    "the owner's rules refuse it": "EKEYUSE EREADONLY EUNEXTRACTABLE ENOTWRAPPABLE EPOLICY EWRAPTEMPLATE EAPPROVAL",
    "this client is set up wrongly, which `quadhsm client check` says": "ECONFIG EVERSION ENOTENROLLED ENOPIN",
    "only nodes get them": "EGENERATION EROLLEDBACK",
}
FLAGS_WITHOUT_FINDING = {"it only excuses the late voters of a leader": "commits_slowly"}


class Finding(NamedTuple):
    name: str
    degrades: bool
    alerts: list[str]
    errors: list[str]
    meaning: str


def rows(header: str, *tables: str) -> Iterator[list[str]]:
    """Yields the strings and booleans of each row of these X-macros."""
    text = re.sub(r'" +"', "", header.replace("\\\n", " "))
    for table in tables:
        for row in re.split(r"\bX\(", text.split(f"#define {table}(X)")[1].split("\n")[0])[1:]:
            yield [string or word for string, word in re.findall(r'"([^"]*)"|\b(true|false),', row)]


def findings(tree: Tree) -> list[Finding]:
    return [Finding(row[0], row[1] == "true", row[2].split(), row[3].split(), row[4])
            for row in rows(tree[KINDS], "FINDING_KINDS", "FINDING_FLAGS")]


def errors(tree: Tree) -> dict[str, str]:
    return dict(re.findall(r'X\(QH_(E\w+), \d+, "(.*)"\)', tree[ERRORS]))


def code(names: list[str], prefix: str = "") -> str:
    return ", ".join(f"`{prefix}{name}`" for name in names)


def tables(tree: Tree) -> dict[str, list[str]]:
    known = findings(tree)
    kinds = ["| finding | meaning | alert |", "| --- | --- | --- |"]
    for degrades, title in (True, "These degrade the cluster"), (False, "These leave it healthy"):
        kinds.append(f"| **{title}** | | |")
        kinds += [f"| `{one.name}` | {one.meaning} | {code(one.alerts, 'Quadhsm')} |" for one in known if one.degrades == degrades]
    causes = {message: [one.name for one in known if error in one.errors] for error, message in errors(tree).items()}
    return {"findings": kinds,
            "errors": ["| error | findings |", "| --- | --- |",
                       *(f"| {message} | {code(names)} |" for message, names in causes.items() if names)],
            "notices": ["| notice | meaning |", "| --- | --- |",
                        *(f"| `{name}` | {meaning} |" for name, meaning in rows(tree[KINDS], "NOTICE_KINDS"))]}


def guide(tree: Tree) -> str:
    text = tree[GUIDE]
    for name, lines in tables(tree).items():
        marker = f"<!-- The table of {name} is made from {KINDS} by tests/checks/findings.py. -->\n\n"
        text = with_table(text, marker, lines)
    return text


def compare(what: str, existing: set[str], covered: set[str], exempt: dict[str, str]) -> Iterator[str]:
    excused = set(" ".join(exempt.values()).split())
    for name in sorted(existing - covered - excused):
        yield f"the {what} {name} needs a finding in {KINDS}, or a reason in this check"
    for name in sorted((covered | excused) - existing):
        yield f"there is no {what} {name}"
    for name in sorted(covered & excused):
        yield f"the {what} {name} has a finding, so it needs no reason in this check"


def breaches(tree: Tree) -> Iterator[str]:
    known = findings(tree)
    flags = {row[0] for row in rows(tree[FLAGS], "NODE_FLAGS")}
    yield from compare("alert", set(re.findall(r"alert: Quadhsm(\w+)", tree[RULES])),
                       {alert for one in known for alert in one.alerts}, ALERTS_WITHOUT_FINDING)
    yield from compare("error", set(errors(tree)), {error for one in known for error in one.errors}, ERRORS_WITHOUT_FINDING)
    yield from compare("flag", flags, flags & {one.name for one in known}, FLAGS_WITHOUT_FINDING)
    if guide(tree) != tree[GUIDE]:
        yield f"{GUIDE} is out of date: run python3 tests/checks/findings.py . --write"


PLANTED = [
    Planted(breaches, RULES, "alert: QuadhsmFrozen", "alert: QuadhsmNew\n alert: QuadhsmFrozen", "the alert New needs"),
    Planted(breaches, RULES, "alert: QuadhsmFrozen", "", "there is no alert Frozen"),
    Planted(breaches, ERRORS, "X(QH_EIO,", 'X(QH_ENEW, 99, "new")\n X(QH_EIO,', "the error ENEW needs"),
    Planted(breaches, FLAGS, "X(OVERLOADED,", 'X(NEW, "new") X(OVERLOADED,', "the flag new needs"),
    Planted(breaches, GUIDE, "| `no_quorum` |", "| `quorum` |", "out of date"),
]


if __name__ == "__main__":
    main([KINDS, FLAGS, ERRORS, RULES, GUIDE], GUIDE, guide, PLANTED)
