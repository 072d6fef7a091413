"""The cases of run-lagging.sh: each command, after each history of what it acts on.

A line is a command of `quadhsm`, unless lagging.py has a step with its first word. In a line, {x} is a name that only this case
has, {p} is its partition, and {co}, {po} and {so} log in. No row says what must happen, because a current node shows that.

As a program, this checks that no command in the output of `quadhsm help --all`, on standard input, is forgotten.
"""
import re
import sys
from typing import Iterator, NamedTuple


class History(NamedTuple):
    """The lagging node has seen BEFORE, and has missed MEANWHILE. Semicolons separate their lines."""
    title: str
    before: str
    meanwhile: str
    partition: str = "apps"


class Case(NamedTuple):
    """MARK is in each line of the cluster's state that the case may change."""
    line: str
    history: History
    name: str
    mark: str


def made(partition: str) -> str:
    return (f"partition create {partition} {{so}}; role init --partition {partition} --role po --new-pin-file pins/po {{so}};"
            f"role init --partition {partition} --role co --new-pin-file pins/co --pin-file pins/po")


def renamed(partition: str) -> str:
    return f"partition delete {partition} --force --yes {{so}}; trash restore-partition {partition} --name {partition}-old {{so}}"


# ---- keys

def extractable(lines: str) -> str:
    return re.sub("make [A-Z]+", r"\g<0> EXTRACTABLE", lines)


DESTROY = "key destroy {x} --yes {co}"
OF_KEYS = [
    History("the key is new", "", "make LABEL"),
    History("the label has gone to another key", "make LABEL", "relabel; make LABEL"),
    History("a second key has got the label", "make LABEL", "make LABEL"),
    History("the key has got a name and a version", "make LABEL", "key rotate {x} {co}"),
    History("the name has got a version", "make NAME", "key rotate {x} {co}"),
    History("the name has gone to another key", "make NAME", f"{DESTROY}; make NAME"),
    History("the key was destroyed", "make LABEL", DESTROY),
    History("the key was undeleted", f"make LABEL; {DESTROY}", "trash restore {x} {po}"),
    History("the trash has got a second key with the label", f"make LABEL; {DESTROY}", f"make LABEL; {DESTROY}"),
    History("the key was disabled and tagged", "make NAME", "key disable {x} {co}; key tag {x} --set other=1 {co}"),
    History("the key was enabled", "make NAME; key disable {x} {co}", "key enable {x} {co}"),
    History("the name has gone to another partition", "make NAME", "make NAME", "store")]
OF_EXTRACTABLE = [History(title, extractable(before), extractable(meanwhile), partition)
                  for title, before, meanwhile, partition in OF_KEYS]
KEY_LINES = [
    DESTROY, "key disable {x} {co}", "key enable {x} {co}", "key state {x} compromised --yes {co}", "key rotate {x} {co}",
    "key tag {x} --set owner=me {co}", "key name {x} {co}", "key set {x} --min-decrypt-version 2 {co}", "trash restore {x} {po}",
    "trash purge {x} --yes {po}", "zeroize key {x} --whole --yes {co}", "key generate --type aes:256 --name {x} {co}",
    "backup restore-key before.qhbackup {x} --partition {p} --recovery recovery.txt {so}"]
ALLOW = 'Transit POST keys/{x}/config {{"deletion_allowed":true}}'
DELETABLE = f"make NAME; {ALLOW}"
OF_TRANSIT = [
    History("the name has got a version", DELETABLE, "key rotate {x} {co}"),
    History("the name has gone to another key", DELETABLE, f"{DESTROY}; make NAME"),
    History("deletion was forbidden", DELETABLE, ALLOW.replace("true", "false")),
    History("the key was destroyed", DELETABLE, DESTROY),
    History("the key is new", "", DELETABLE)]
TRANSIT_LINES = ["Transit DELETE keys/{x}", "Transit POST keys/{x}", "Transit POST keys/{x}/rotate", ALLOW]
IMPORT = "key import secret --secret aes --label {x} {co}"
WRAPPING = "key wrapping-key --label {x} --bits 2048 --out {x}.{run} {co}"
TRUST, DISTRUST = "key trust {x}.pub --label {x} {po}", "key distrust {x}.pub {po}"
OF_TRUST = [History("the key has become trusted", "public", TRUST), History("the trust was withdrawn", f"public; {TRUST}", DISTRUST)]
MIGRATE = "migrate pkcs11 --module {module} --source-pin-file pins/co --pin-file pins/co"
OUTWARDS = f"{MIGRATE} --token {{x}} --config other/client.yaml --partition apps"
INWARDS = f"other {MIGRATE} --token {{x}} --config admin/client.yaml --partition apps"
EXTRACTABLE = "key generate --type aes:256 --label {x} --extractable --partition {x} --pin-file pins/co"

# ---- partitions

FILLED = made("{x}") + "; make LABEL"
DELETE = "partition delete {x} --force --yes {so}"
RENAMED = History("the name has gone to another partition", FILLED, f"{renamed('{x}')}; {FILLED}", "{x}")
OF_DELETED = [History("a second partition of this name was deleted", f"{FILLED}; {DELETE}", f"{made('{x}')}; {DELETE}", "{x}"),
              History("the partition was deleted", FILLED, DELETE, "{x}")]
ZEROIZE = "zeroize partition {x} --confirm {x} {so}"
RESTORE = "backup restore-partition before.qhbackup {x} --recovery recovery.txt --yes {so}"

# ---- users and clients

USER = "user add {x} --role co --new-password-file pins/cu {po}"
PROGRAM = "user add {x} --role co --program {po}"
LIMITED, MAY_VERIFY = f"{PROGRAM} --allow sign:{{x}}", "rights grant {x} verify {x} --yes {po}"
OVERLAP = "role init --role co --new-pin-file pins/cu --overlap 1h --yes {po}"
CREDENTIAL = "credential add {x} --role co --token {po}"
ISSUER = "issuer add {x} --url {x} --refresher gateway {po}"
GATEWAY = "client enroll {x} --gateway --partition apps --out {x}.{run} {so}; user add {x} --role co --gateway {x} {po}"
CLIENT = "client enroll {x} --partition apps --out {x}.{run} {so}"
GRANT, DENY = "client grant {x} --partition {p} --yes {so}", "client deny {x} --partition {p} --yes {so}"
REMOVE, REVOKE = "user remove {x} --role co --yes {po}", "client revoke {x} --yes {so}"


def of_users(add: str) -> list[History]:
    return [History("the user is new", "", add), History("the user was removed", add, REMOVE),
            History("the name has gone to another partition", add, add, "store")]


def setting(mark: str, line: str, other: str) -> tuple[list[str], list[History], str]:
    return [line], [History("the setting was changed", line, other)], mark


# Each line runs after each history of its row. A row with a mark has a single case.
PLAIN: list[tuple[list[str], list[History], str]] = [
    (KEY_LINES, OF_KEYS, ""),
    (["key restrict {x} --yes {co}"], OF_EXTRACTABLE, ""),
    (TRANSIT_LINES, OF_TRANSIT, ""),
    ([IMPORT], [History("the key was destroyed", IMPORT, DESTROY), History("the key is new", "", IMPORT)], ""),
    ([WRAPPING], [History("the key was destroyed", WRAPPING, DESTROY), History("the key is new", "", WRAPPING)], ""),
    ([TRUST, DISTRUST], OF_TRUST, ""),
    (["key set {x} --folder f {co}"], OF_KEYS[:3], ""),
    ([OUTWARDS], [History("the source has got a key", made("{x}"), EXTRACTABLE)], ""),
    ([INWARDS], [History("the copy was destroyed", ";".join(f"other {line}" for line in [*made("{x}").split(";"), EXTRACTABLE])
                         + f"; {INWARDS}", DESTROY)], ""),
    ([DELETE, ZEROIZE, RESTORE, "partition reset {x} --yes --pin-file pins/po", "partition rules {x} --fips on {so}",
      "role init --role cu --new-pin-file pins/cu {po}", "role passwd --role co --new-pin-file pins/cu {co}"], [RENAMED], ""),
    ([RESTORE], [History("a key was purged", FILLED, "key destroy {x} --yes {co}; trash purge {x} --yes {po}", "{x}")], ""),
    (["trash purge-partition {x} --yes {so}", "trash restore-partition {x} {so}", "partition create {x} {so}", RESTORE], OF_DELETED, ""),
    (["partition rules {x} --fips on {so}"],
     [History("other rules were set", "partition create {x} {so}", "partition rules {x} --export never --rsa-min 3072 {so}")], ""),
    ([OVERLAP], [History("the same command has run", made("{x}"), OVERLAP, "{x}"),
                 History("another overlap has begun", made("{x}"), OVERLAP.replace("pins/cu", "pins/po"), "{x}"),
                 History("the same PIN was set and replaced", f"{made('{x}')}; {OVERLAP}",
                         "role init --role co --new-pin-file pins/co --yes {po}", "{x}")], ""),
    (["role unlock --role co {po}"], [History("the role was locked", made("{x}"), "guess {x}", "{x}")], ""),
    ([USER, REMOVE, "user reset {x} --role co --key anna.pem {po}",
      "user passwd {x} --role co --partition {p} --password-file pins/cu --new-password-file pins/co"], of_users(USER), ""),
    (["user unlock {x} --role co {po}"], [History("the user was locked", USER, "guess apps --user {x}")], ""),
    ([CREDENTIAL, "user gateways {x} --role co --gateway gateway {po}"], of_users(PROGRAM), ""),
    (["rights grant {x} encrypt {x} --yes {po}", "rights revoke {x} verify {x} {po}", "rights set {x} --unlimited --yes {po}"],
     [History("the user is new", "", LIMITED), History("the user has got a right", LIMITED, MAY_VERIFY)], ""),
    (["credential remove {credential} --yes {po}"], [History("the credential is new", PROGRAM, CREDENTIAL)], ""),
    ([ISSUER, "issuer change {x} --leeway 2m {po}", "issuer remove {x} --yes {po}"],
     [History("the issuer is new", "", ISSUER), History("the issuer was removed", ISSUER, "issuer remove {x} --yes {po}")], ""),
    (["gateway reassign --gateway {x} --decline {po}"], [History("the gateway was revoked", GATEWAY, REVOKE)], ""),
    ([CLIENT, REVOKE], [History("the client is new", "", CLIENT), History("the client was revoked", CLIENT, REVOKE)], ""),
    ([GRANT, DENY], [History("access was granted", CLIENT, GRANT, "spare"),
                     History("access was denied", f"{CLIENT}; {GRANT}", DENY, "spare"),
                     History("the name has gone to another partition", f"{CLIENT}; {GRANT}", GRANT, "store")], ""),
    setting("keep_s", "trash keep 7d {so}", "trash keep 30d {so}"),
    setting("cluster limits", "cluster limits --store-mib 1000 {so}", "cluster limits --store-mib 900 --partitions 63 {so}"),
    setting("cluster prefer", "cluster prefer --none {so}", "cluster prefer east {so}"),
    setting("cluster repair", "cluster repair --off --yes {so}", "cluster repair --after 30d --yes {so}"),
    setting("cluster format", "cluster format --hold {so}", "cluster format --auto --yes {so}"),
    setting("node list", "node undrain rho {so}", "node drain rho {so}"),
    (["cluster unlock-shares --need 2 --of 3 --out {x}.{run} {so}"], [History("nothing has changed", "", "")], "unlock-policy")]

# ---- approvals, in a round of their own, because a policy would stop other cases

MARKED = "make LABEL APPROVAL"
ASK = "approval ask {x} {co}"
APPROVALS: list[tuple[list[str], list[History], str]] = [
    ([ASK], [History("the label has gone to another key", "make LABEL", f"relabel; {MARKED}"),
             History("a second key has got the label", MARKED, MARKED),
             History("the key is new", "", MARKED)], ""),
    (["approval sign {approval} --key anna.pem --yes", "approval refuse {approval} --key anna.pem --yes",
      "approval cancel {approval} {so}", "approval list", "approval show {approval}"],
     [History("the request is new", MARKED, ASK)], ""),
    (["approval policy --need 1 --for nodes {so}"],
     [History("the policy has got a kind", "", "approval policy --need 1 --for nodes --for restore {so}")], "approval policy")]

# ---- commands that change nothing, in a round of their own, because other cases would change their lists


def of_uses(kind: str, last: str = "") -> list[History]:
    """The line LAST makes the command's input with the newest key."""
    make = f"key generate --type {kind} --name {{x}} {{co}}"
    return [History(f"the {kind} key is new", "", f"{make}; {last}"),
            History(f"the {kind} key was rotated", make, f"key rotate {{x}} {{co}}; {last}"),
            History(f"the name has gone to another {kind} key", make, f"{DESTROY}; {make}; {last}")]


ENCRYPT = "key encrypt {x} --in secret --out {x}.{run} {co}"
SIGN = ENCRYPT.replace("encrypt", "sign")
READS: list[tuple[list[str], list[History], str]] = [
    (["key show {x} {co}"], OF_KEYS, ""),
    (["key versions {x} {co}", "key public {x} {co}", SIGN, "key request {x} --subject /CN=x --out {x}.{run} {co}",
      "key export {x} --public --out {x}.{run} {co}", "key uri {x} {co}"], of_uses("ec:P-256"), ""),
    (["key verify {x} --in secret --signature {x}.meanwhile {co}"], of_uses("ec:P-256", SIGN), ""),
    ([ENCRYPT], of_uses("aes:256"), ""),
    (["key decrypt {x} --in {x}.meanwhile --out {x}.{run} {co}"], of_uses("aes:256", ENCRYPT) + of_uses("rsa:2048", ENCRYPT), ""),
    (["key list {co}", "trash list {po}"],
     [History("a key was destroyed", "make LABEL", DESTROY)], ""),
    (["key trusted {po}"], OF_TRUST[:1], ""),
    (["partition show {x}", "partition rules {x}", "partition list", "key list {co}"],
     [History("the partition is new", "", made("{x}"), "{x}")], ""),
    (["trash list-partitions"], [History("a partition was deleted", FILLED, DELETE, "{x}")], ""),
    (["user list {po}", "key list --partition {p} --user {x} --pin-file pins/cu"], of_users(USER), ""),
    (["credential list {po}"], [History("the credential is new", PROGRAM, CREDENTIAL)], ""),
    (["rights list {x} {po}", "rights who {x} {po}", "rights explain {x} manage {x} {po}"],
     [History("the user has got a right", f"make LABEL; {LIMITED}", "rights grant {x} manage {x} {po}")], ""),
    (["issuer list {po}"], [History("the issuer is new", "", ISSUER)], ""),
    (["gateway revoked"], [History("a gateway was revoked", GATEWAY, REVOKE)], ""),
    (["client list", "cluster removed", "audit list --operation client_revoke {so}"],
     [History("a client was revoked", CLIENT, REVOKE)], ""),
    (["cluster stolen"], [History("a host was stolen", "", "cluster stolen --add {x}=192.0.2.3 {so}")], ""),
    (["cluster exposure --json {so}"], [History("the list was acknowledged", "", "cluster exposure --acknowledge {so}")], ""),
    (["backup show", "trash keep"], [History("the setting was changed", "", "trash keep 30d {so}")], ""),
    (["cluster limits"], [History("the setting was changed", "", "cluster limits --store-mib 900 {so}")], ""),
    (["cluster format"], [History("the format was held", "cluster format --auto --yes {so}", "cluster format --hold {so}")], ""),
    (["cluster prefer"], [History("the setting was changed", "", "cluster prefer east {so}")], ""),
    (["cluster repair"], [History("the setting was changed", "", "cluster repair --after 30d --yes {so}")], "")]
# A successful use asks no other node, so it may have taken an older key.
USES = {"key encrypt", "key request", "key sign"}

# For each round: its rows, and the lines that precede the two parts of the histories.
ROUNDS = {
    "plain": (PLAIN, f"{made('store')}; partition create spare {{so}}", f"{renamed('store')}; {made('store')}"),
    "approvals": (APPROVALS, "user add anna --role so --key anna.pem {so}; user add ben --role so --key ben.pem {so};"
                  "approval policy --need 1 --for nodes {so}", "")}
ROUNDS["reads"] = (READS, *ROUNDS["plain"][1:])

# Limits that the manual states. They are printed, and do not fail the test.
DOCUMENTED = {("Transit POST keys/{x}", "the key was destroyed")}  # doc/guides/transit.md

NO_CASE = {
    "it reads nothing that a change could outdate": """
        audit key, backup contents, backup drill, backup reseal, backup verify, client request, completion, logout, node check,
        node show-admin, random, version""",
    "it describes the nodes, and so says itself that one is cut off": """
        client check, cluster check, cluster status, deploy status, doctor, node list, node status, status, support""",
    "it warns that it has only this node's data, which tests/integration/run-alone.sh checks": "backup create",
    "it asks only Kubernetes and the probe ports": "cluster roll",
    "it runs again each minute, and the twin test has its requests": "issuer refresh",
    "it acts on one machine, or on a stopped node": """
        backup restore, cluster prepare, cluster recover, dev, dev start, dev stop, node clear-crashes, node init, node join,
        node rekey, node unlock, zeroize node""",
    "it chooses nothing: it makes something new, or sends its argument as it is": """
        backup copy, backup handed-out, backup record, backup secret, bench, cluster freeze, cluster monitor, cluster token,
        role reset, zeroize cluster""",
    "it would change the nodes, secrets or clients that the other cases depend on": """
        client renew, cluster transfer, cluster unlock-policy, node demote, node drain, node promote, node remove, node replace""",
    "it combines the requests of commands that have cases": """
        audit export, audit receipt, audit verify, deploy apply, deploy plan, deploy restart,
        deploy recover, deploy replace, deploy reseal, deploy restore, deploy upgrade, gateway connect,
        gateway create, login, migrate softhsm"""}


def cases(round_name: str) -> Iterator[Case]:
    rows = [(line, history, mark) for lines, histories, mark in ROUNDS[round_name][0] for line in lines for history in histories]
    for number, (line, history, mark) in enumerate(rows):
        name = f"{round_name[0]}{number:03}x"
        yield Case(line, history, name, mark or name)


def command_of(case: Case) -> str:
    words = case.line.removeprefix("other ").split()
    return " ".join(words[:3 if words[0] == "Transit" else 2])


def main() -> int:
    found = re.findall(r"^  quadhsm ([a-z]+) +([a-z0-9-]+ )?", sys.stdin.read(), re.MULTILINE)
    present = {f"{group} {name}".strip() for group, name in found}
    known = {*[command_of(case) for name in ROUNDS for case in cases(name) if not case.line.startswith("Transit")],
             *[name.strip() for names in NO_CASE.values() for name in names.split(",")]}
    faults = [*[f"{name}: add a row to lagging_table.py, or a reason to its NO_CASE" for name in sorted(present - known)],
              *[f"{name}: there is no such command, so remove it from lagging_table.py" for name in sorted(known - present)]]
    print(*faults, sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
