"""The steps of run-lagging.sh, in its folder.

    lagging.py BUILD ROUND STEP [ARGUMENT...]

The state of the cluster is a set of lines. Each step leaves its results in a file for the step "judge".
LAGGING_ONLY is a pattern that chooses cases by their line and history.
"""
import json
import os
import re
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import wire
from lagging_table import DOCUMENTED, ROUNDS, USES, Case, History, cases, command_of
from native import Library, Value, read

BUILD, ROUND = sys.argv[1:3]
CASES = [case for case in cases(ROUND)
         if re.search(os.environ.get("LAGGING_ONLY", ""), f"{case.line}, {case.history.title}")]
SHARED = ["apps", *["store", "store-old"] * (ROUND == "plain")]  # the partitions in which several cases have keys and users
SO = "--password-file so.password"
ATTRIBUTES = "CLASS STATE DISABLED TAGS NAME VERSION MIN_DECRYPT_VERSION UNIQUE_ID TRUSTED FOLDER EXTRACTABLE".split()
PASSING = re.compile("unix|revision|serial|(?<!ref)used|failed|seen|expires|^(address|condition|connected|state|entries_behind)$|_ms$")
DRAWN = re.compile(r'[0-9a-f]{10,}|[0-9-]+ [0-9:]+ UTC|(?<=shares": ")[\w-]+|(?<=check_value": ")\w+|(?<="epoch": )\d+')
WIDTH = 16  # Commands mostly wait, for the disk or for the stopped node.
OPENING = threading.Lock()
libraries: dict[str, Library] = {}


def report(sentence: str, faults: list[str], verdict: str = "FAILED:") -> None:
    print(verdict if faults else "ok:", sentence)
    for fault in faults:
        print("   ", " ".join(fault.split())[:400])


def store(name: str, value: Any) -> None:
    with open(f"{ROUND}-{name}.json", "w", encoding="ascii") as file:
        json.dump(value, file)


def load(name: str) -> Any:
    return json.loads(read(f"{ROUND}-{name}.json"))


# ---- lines

def library(partition: str) -> Library:
    with OPENING:  # Each one writes the same file.
        if partition not in libraries:
            libraries[partition] = Library(BUILD, partition)
        return libraries[partition]


def start(words: list[str], output: str) -> "subprocess.Popen[bytes]":
    client = "other" if words[0] == "other" else "admin"
    with open(output, "wb") as file:
        return subprocess.Popen([f"{BUILD}/quadhsm", *words[client == "other":]], stdin=subprocess.DEVNULL, stdout=file,
                                stderr=file, env={**os.environ, "QUADHSM_CONFIG": f"{client}/client.yaml", "QUADHSM_LOG": "stderr,trace"})


def said(output: str) -> str:
    return " ".join(line for line in read(output).decode().splitlines() if not re.search(r"^quadhsm: [0-9:.]+Z ", line))


def attempt(words: list[str], output: str) -> tuple[bool, str]:
    """The cases run side by side, so a change may lose against the others. Each change of the policy needs an approval."""
    while words[0] != "Transit":
        worked = start(words, output).wait() == 0
        asked = re.search(r"approval sign (\w+)", said(output))
        if not worked and asked and words[:2] == ["approval", "policy"]:
            if start(["approval", "sign", asked[1], "--key", "anna.pem", "--yes"], output).wait() != 0:
                return False, said(output)
        elif worked or "others keep changing" not in said(output):
            return worked, said(output)
    with wire.connect() as link:
        link.settimeout(None)  # The gateway has a deadline.
        body = "".join(words[3:]).encode()
        answer = wire.exchange(link, wire.request(words[1], f"transit/{words[2]}", wire.token_of("shop"), body))
    return answer.status < 300, str(answer)


def ask(line: str) -> Any:
    client = "other" if line.startswith("other ") else "admin"
    return json.loads(subprocess.check_output([f"{BUILD}/quadhsm", *line.removeprefix("other ").split(), "--json"],
                                              env={**os.environ, "QUADHSM_CONFIG": f"{client}/client.yaml"}))


def partition_of(case: Case) -> str:
    return case.history.partition.format(x=case.name)


def words_of(line: str, case: Case, run: str) -> list[str]:
    partition = partition_of(case)
    ids = {kind: load("ids")[case.name] for kind in ("credential", "approval") if f"{{{kind}}}" in line}
    return line.format(x=case.name, p=partition, run=run, so=SO, module=f"{BUILD}/.libs/libquadhsm-pkcs11.so", **ids,
                       **{role: f"--partition {partition} --pin-file pins/{role}" for role in ("co", "po")}).split()


def prepare(case: Case, lines: str, run: str) -> None:
    for words in filter(None, [words_of(line, case, run) for line in lines.split(";")]):
        output = f"{case.name}.out"
        if words[0] == "make":
            more: dict[str, Value] = {words[1]: case.name, **dict.fromkeys(words[2:], True)}
            library(partition_of(case)).create(CLASS="CKO_SECRET_KEY", KEY_TYPE="CKK_AES", TOKEN=True, ID=os.urandom(8),
                                               VALUE=os.urandom(32), **more)
        elif words[0] == "public":
            private = subprocess.check_output(["openssl", "genrsa", "2048"])
            subprocess.run(["openssl", "pkey", "-pubout", "-out", f"{case.name}.pub"], input=private, check=True)
        elif words[0] == "relabel":
            (key,) = library("apps").find(LABEL=case.name)
            library("apps").change(key, LABEL=f"{case.name}-old")
        elif words[0] == "guess":
            guess = ["key", "list", "--pin-file", "so.password", "--partition", *words[1:]]
            wire.wait_for(lambda: start(guess, output).wait() != 0 and bool(re.search("(?<!and it) is locked", said(output))))
        else:
            worked, text = attempt(words, output)
            assert worked, f"{words}: {text}"


def prepare_all(part: str, first: str) -> None:
    prepare(Case("", History("", "", ""), "round", ""), first, part)
    with ThreadPoolExecutor(WIDTH) as pool:
        list(pool.map(lambda case: prepare(case, getattr(case.history, part), part), CASES))


def before() -> None:
    for name in ("anna.pem", "ben.pem"):
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", name], check=True)
    with open("secret", "wb") as file:
        file.write(bytes(range(128, 160)))
    prepare_all("before", ROUNDS[ROUND][1])
    if ROUND == "plain":
        ask("backup create before.qhbackup")


def meanwhile() -> None:
    prepare_all("meanwhile", ROUNDS[ROUND][2])
    listed = [*ask("credential list --partition apps --pin-file pins/po"), *ask("approval list")]
    store("ids", {case.name: item["id"] for case in CASES for item in listed if case.name in json.dumps(item)})


# ---- the cases

def only_reads(case: Case) -> bool:
    return ROUND == "reads" or command_of(case) in ("approval list", "approval show")


def waits(case: Case) -> bool:
    """The client's trace has each request that a node has turned away."""
    output = f"{case.name}.lagging.out"
    return case.line.startswith("Transit") or os.path.exists(output) and b" fails: " in read(output)


def outlast_brief_waits() -> None:
    """Some commands go on without a majority after a while. The search for a missing key does so too, and begins later."""
    for _ in range(2):
        start("key show missing --partition apps --pin-file pins/co".split(), "missing.out").wait()


def act(run: str, batch: str = "0", batches: str = "1", leader: str = "") -> None:
    """A frozen LEADER thaws when each command has read what it can, so that the changes that they have chosen arrive."""
    chosen = CASES[int(batch)::int(batches)]
    with ThreadPoolExecutor(len(chosen) + 1 if leader else WIDTH) as pool:
        results = {case: pool.submit(attempt, words_of(case.line, case, run), f"{case.name}.{run}.out") for case in chosen}
        if leader:
            try:
                wire.wait_for(lambda: all(result.done() or not only_reads(case) and waits(case)
                                          for case, result in results.items()))
                outlast_brief_waits()
            finally:
                os.kill(int(leader), signal.SIGCONT)
    earlier = load(f"{run}-results") if int(batch) > 0 else {}
    store(f"{run}-results", earlier | {case.name: result.result() for case, result in results.items()})


# ---- the state

def lasting(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: lasting(its) for name, its in value.items() if not PASSING.search(name)}
    return [lasting(its) for its in value] if isinstance(value, list) else value


def listed(line: str) -> Iterator[str]:
    answer = lasting(ask(line))
    for item in answer if isinstance(answer, list) else [{name: value} for name, value in answer.items()]:
        if line == "partition list" and item["name"] in SHARED:
            del item["keys"]
        yield f"{line.split(' --p')[0]} {re.findall('--partition ([^ ]+)', line)}: {json.dumps(item)}"


def login(options: str) -> str:
    return f"login {options}: status {start(['key', 'list', *options.split()], 'login.out').wait()}"


def state() -> Iterator[str]:
    for line in ["partition list", "trash list-partitions", "client list", "backup show", "cluster limits", "cluster prefer",
                 "cluster repair", "cluster format", f"cluster unlock-policy {SO}", "node list", "approval policy", "approval list",
                 "other key list --partition apps --pin-file pins/co"]:
        yield from listed(line)
    for partition in SHARED:
        for line in ("trash list", "user list", "credential list", "issuer list", "rights list"):
            yield from listed(f"{line} --partition {partition} --pin-file pins/po")
        for key in library(partition).find():
            values = {name: library(partition).attribute(key, name) for name in ["LABEL", *ATTRIBUTES]}
            yield f"object of {partition}: " + " ".join(f"{name}={value!r}" for name, value in values.items() if value)
        for case in CASES:
            if case.line.startswith("user passwd"):
                yield login(f"--partition {partition} --user {case.name} --pin-file pins/co")
    for case in CASES:
        if " unlock " in case.line:
            user = f" --user {case.name}" * case.line.startswith("user")
            yield login(f"--partition {partition_of(case)}{user} --pin-file pins/{'cu' if user else 'co'}")
        if "--overlap" in case.line:
            yield from (login(f"--partition {case.name} --pin-file {pin}") for pin in ("pins/co", "pins/cu", "pins/po"))


def look(run: str) -> None:
    """What a case makes has a random id, and a time of its own."""
    text = "\n".join(state())
    if run != "start":
        known = "\n".join(load("start"))
        text = DRAWN.sub(lambda found: found[0] if found[0] in known else "new", text)
    lines = sorted(text.splitlines())
    store(run, [f"{line} #{lines[:index].count(line)}" if lines[index - 1] == line else line for index, line in enumerate(lines)])


# ---- the verdicts

def faults_of(mark: str, worked: bool, states: list[set[str]]) -> list[str]:
    """A command that fails may have done a part."""
    first, current, lagging = [{line for line in lines if mark in line} for lines in states]
    needed, allowed = (current, current) if worked else (first & current, first | current)
    return [*[f"it lacks {line}" for line in sorted(needed - lagging)], *[f"it has {line}" for line in sorted(lagging - allowed)]]


def judge_read(case: Case, current: tuple[bool, str], lagging: tuple[bool, str]) -> None:
    (works, right), (worked, words) = current, lagging
    same = (works, right) == (worked, words.replace(".lagging", ".current")) or worked and command_of(case) in USES
    doubts = "warning: no majority" in words if worked else "no majority of the voters can be reached" in words
    faults = [] if same or doubts else [f"it says: {words}", f"a current node says: {right}"]
    report(f"{command_of(case)}, when {case.history.title}: {'a doubt' if doubts else 'no doubt'}",
           faults + ["it also doubts a current node"] * ("no majority" in right))


def judge() -> None:
    states = [set(load(run)) for run in ("start", "current", "lagging")]
    effective = set()
    current, lagging = load("current-results"), load("lagging-results")
    for case in CASES:
        (works, _), (worked, words) = current[case.name], lagging[case.name]
        if only_reads(case):
            judge_read(case, current[case.name], lagging[case.name])
            effective.update([command_of(case)] * works)
            continue
        faults = faults_of(case.mark, worked, states) + ["a current node refuses it"] * (worked and not works)
        known = (command_of(case), case.history.title) in DOCUMENTED
        report(f"{command_of(case)}, when {case.history.title}: {'done' if worked else 'refused'}",
               [*faults, f"it says: {words}"] if faults else [], "a documented limit:" if known else "FAILED:")
        if works and any(case.mark in line for line in states[0] ^ states[1]):
            effective.add(command_of(case))
    report("each command reads or changes something at a current node", sorted({command_of(case) for case in CASES} - effective))
    report("nothing else differs", [line for line in states[1] ^ states[2] if not any(case.mark in line for case in CASES)])


STEPS: dict[str, Any] = {step.__name__: step for step in (before, meanwhile, act, look, judge)}
STEPS[sys.argv[3]](*sys.argv[4:])
