"""Compares the manual's tables of alerts, metrics and mechanisms with the source, in both directions.

usage: tables.py TREE [--write]

* doc/alerts.md has each alert of the rules once, with its severity and its waiting time.
* doc/metrics.md has each metric of a node once, and doc/guides/gateway.md each metric of a gateway.
* The rules and the dashboard read only metrics that exist.
* doc/guides/monitoring.md has each reason for a change of the leader.
* The table of doc/mechanisms.md is the one that --write makes, and the page names no other mechanism.

It then plants one breach of each rule in a copy in memory, which must be found.
"""
import collections
import functools
import re
import subprocess
from collections.abc import Iterable, Iterator

from pages import Planted, Tree, main, with_table

RULES = "conf/monitoring/quadhsm.rules.yml"
DASHBOARD = "conf/monitoring/grafana-dashboard.json"
REASONS = "raft-glue/lead/reason.h"
TABLE = "src/crypto/mech/table.c"
ALERTS = "doc/alerts.md"
MECHANISMS = "doc/mechanisms.md"
MONITORING = "doc/guides/monitoring.md"
# The page for the metrics of each folder.
METRICS = {"src/node/": "doc/metrics.md", "src/gateway/": "doc/guides/gateway.md"}

METRIC = r"(?:quadhsm|process)_[a-z0-9_]+"
MARKER = f"<!-- This table is made from {TABLE} by tests/checks/tables.py. -->\n\n"
# The flags of PKCS#11, without CKF_, in the order of the manual.
OPERATIONS = ["GENERATE", "GENERATE_KEY_PAIR", "DIGEST", "SIGN", "VERIFY", "ENCRYPT", "DECRYPT", "WRAP", "UNWRAP", "DERIVE",
              "ENCAPSULATE", "DECAPSULATE"]
# The types of keys, without CKK_, in the order of the manual.
KEYS = {"RSA": "RSA", "EC": "EC", "EC_EDWARDS": "Ed25519, Ed448", "EC_MONTGOMERY": "X25519, X448", "ML_DSA": "ML-DSA",
        "SLH_DSA": "SLH-DSA", "ML_KEM": "ML-KEM", "AES": "AES", "DES3": "Triple DES", "GENERIC_SECRET": "secret", "HKDF": "HKDF",
        "CK_UNAVAILABLE_INFORMATION": "none"}


def rows(page: str, head: str) -> Iterator[list[str]]:
    """Yields the cells of each row of the tables whose first column is called @head."""
    for table in re.findall(rf"^\| {head} \|.*\n.*\n((?:\|.*\n)+)", page, re.M):
        for row in table.splitlines():
            yield [cell.strip() for cell in row.strip("|").split("|")]


def compare(page: str, listed: Iterable[str], existing: Iterable[str]) -> Iterator[str]:
    counts, known = collections.Counter(listed), set(existing)
    yield from (f"{page}: lacks {name}" for name in sorted(known - set(counts)))
    yield from (f"{page}: has {name}, which the source lacks" for name in counts if name not in known)
    yield from (f"{page}: has {name} twice" for name, count in counts.items() if count > 1)


def check_alerts(tree: Tree) -> Iterator[str]:
    existing = []
    for rule in tree[RULES].split("- alert: ")[1:]:
        values = dict(re.findall(r"\b(severity|for): (\w+)", rule))
        existing.append(f"{rule.split()[0]} ({values['severity']}, for {values.get('for', '0s')})")
    listed = (f"{row[0].strip('`')} ({row[2]}, for {row[3]})" for row in rows(tree[ALERTS], "alert"))
    yield from compare(ALERTS, listed, existing)


def check_metrics(tree: Tree) -> Iterator[str]:
    known = set()
    for folder, page in METRICS.items():
        existing = {name for path, text in tree.items() if path.startswith(folder) for name in re.findall(f'"({METRIC})"', text)}
        known |= existing
        yield from compare(page, (row[0].strip("`") for row in rows(tree[page], "metric")), existing)
    for path in RULES, DASHBOARD:
        for name in sorted(set(re.findall(rf"\b{METRIC}", tree[path])) - known):
            if re.sub(r"_(bucket|count|sum)$", "", name) not in known:
                yield f"{path}: reads {name}, which no program exports"


def check_reasons(tree: Tree) -> Iterator[str]:
    listed = (name for row in rows(tree[MONITORING], "reason") for name in re.findall(r"`(\w+)`", row[0]))
    yield from compare(MONITORING, listed, re.findall(r'X\(\w+, "(\w+)"\)', tree[REASONS]))


@functools.cache
def mechanisms(source: str) -> list[list[str]]:
    """The fields of each struct mech_info. Without the headers, the preprocessor expands only the table's own macros."""
    code = subprocess.run(["cpp", "-P"], input=re.sub(r"^#include.*", "", source, flags=re.M), text=True, check=True,
                          stdout=subprocess.PIPE).stdout
    return [[field.strip() for field in row.split(",")] for row in re.findall(r"\{\s*(CKM_[^{}]*)\}", code)]


def operations(expression: str) -> str:
    """Puts an expression of flags into words."""
    text = re.sub(r"\(\((\w+)\) == (\w+) \? (\w+) : (\([^()]*\))\)", lambda found: found[3 if found[1] == found[2] else 4], expression)
    text = re.sub(r"CKF_(\w+)", lambda found: "0" if found[1].startswith("EC_") else str(1 << OPERATIONS.index(found[1])),
                  text.replace("(CK_FLAGS)", ""))
    if not re.fullmatch(r"[\d\s()|&~]+", text):
        raise ValueError(f"{TABLE}: this check cannot read the flags {expression}")
    flags = int(eval(text))  # only digits and operators
    return ", ".join(name.lower().replace("_", " ") for bit, name in enumerate(OPERATIONS) if flags >> bit & 1)


def mechanisms_page(tree: Tree) -> str:
    groups: dict[tuple[str, str, str], list[str]] = {}
    for name, _, key, _, _, flags, approved, *_ in mechanisms(tree[TABLE]):
        groups.setdefault((key.removeprefix("CKK_"), operations(flags), operations(approved)), []).append(f"`{name}`")
    table = ["| key | mechanisms | operations | [with `--fips on`](#with---fips-on) |", "| --- | --- | --- | --- |"]
    for (key, offered, allowed), names in sorted(groups.items(), key=lambda group: list(KEYS).index(group[0][0])):
        table.append(f"| {KEYS[key]} | {', '.join(names)} | {offered} | {'all' if allowed == offered else allowed or 'none'} |")
    return with_table(tree[MECHANISMS], MARKER, table)


def check_mechanisms(tree: Tree) -> Iterator[str]:
    if mechanisms_page(tree) != tree[MECHANISMS]:
        yield f"{MECHANISMS} is out of date: run python3 tests/checks/tables.py . --write"
    for name in sorted(set(re.findall(r"\bCKM_\w+", tree[MECHANISMS])) - {row[0] for row in mechanisms(tree[TABLE])}):
        yield f"{MECHANISMS}: names {name}, which {TABLE} lacks"


PLANTED = [
    Planted(check_alerts, RULES, "alert: QuadhsmFrozen", "alert: QuadhsmNew", "lacks QuadhsmNew"),
    Planted(check_alerts, RULES, "alert: QuadhsmFrozen", "alert: QuadhsmNew", "has QuadhsmFrozen"),
    Planted(check_alerts, RULES, "for: 12h", "for: 13h", "for 13h"),
    Planted(check_alerts, RULES, "severity: warning", "severity: mild", "(mild,"),
    Planted(check_metrics, "src/node/x.c", "", '"quadhsm_new"', "metrics.md: lacks quadhsm_new"),
    Planted(check_metrics, "src/gateway/x.c", "", '"quadhsm_new"', "gateway.md: lacks quadhsm_new"),
    Planted(check_metrics, METRICS["src/node/"], "`quadhsm_term`", "`quadhsm_old`", "has quadhsm_old"),
    Planted(check_metrics, METRICS["src/node/"], "`quadhsm_term`", "`quadhsm_frozen`", "quadhsm_frozen twice"),
    Planted(check_metrics, RULES, "quadhsm_leading", "quadhsm_old", "reads quadhsm_old"),
    Planted(check_reasons, REASONS, '"starved"', '"new"', "lacks new"),
    Planted(check_mechanisms, TABLE, "DIGEST(CKM_SHA_1),", "DIGEST(CKM_NEW), DIGEST(CKM_SHA_1),", "out of date"),
    Planted(check_mechanisms, TABLE, "KDF(CKM_HKDF_DERIVE, ALL", "KDF(CKM_HKDF_DERIVE, NONE", "out of date"),
    Planted(check_mechanisms, MECHANISMS, "\n## ", "\n`CKM_OLD`\n## ", "names CKM_OLD"),
]


if __name__ == "__main__":
    main([RULES, DASHBOARD, REASONS, TABLE, ALERTS, MECHANISMS, MONITORING, *METRICS.values(),
          *(f"{folder}**/*.c" for folder in METRICS)], MECHANISMS, mechanisms_page, PLANTED)
