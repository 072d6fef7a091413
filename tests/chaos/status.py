"""Compares what `quadhsm cluster status` says during a game day with what a recorded client on the same host gets.

  status.py watch QUADHSM CONFIG STATUSES     asks again and again, and adds each answer to the file STATUSES
  status.py compare STATUSES HISTORY FAULTS   prints each round, and fails if the two disagree
  status.py explain STATUSES HISTORY          fails if a call has failed while the status had no finding for that

A status claims that changes work or wait, and that keys are usable or not. No answer counts as the claim that nothing works.
The nodes need time to notice a fault or its end, so a claim is wrong only if it is repeated after GRACE_S, and in between

* no such call succeeded while calls failed or were stuck, and the claim is that they work; or
* such calls succeeded all the time, and the claim is that they do not.

Nodes and clients cure a narrow path, so changes must also succeed in the last CURED_S of a long one.

A failed call is explained by a status between its start and GRACE_S after its end. That status gives no answer, or has a finding
that can cause errors according to src/health/kinds.h. A call whose login has ended, or that has lost a race, needs no finding.
"""
import itertools
import json
import operator
import pathlib
import subprocess
import sys
import time
from typing import Any, Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "tests/checks"))
import findings  # noqa: E402
import pages  # noqa: E402

Line = dict[str, Any]

INTERVAL_S = 1
GRACE_S = 6
STEADY_S = 2.5  # the longest gap between calls that succeed all the time; each cut of a flap is longer
CURED_S = 10
# QUADHSM_ETICKET, ENOLOGIN and ECONFLICT, and CKR_USER_NOT_LOGGED_IN. The clients change each other's PINs and keys.
OWN_ERRORS = (30, 31, 34, 0x101)
OPERATIONS = {"changes": ("create", "change", "destroy"), "signatures": ("sign",)}


def watch(quadhsm: str, config: str, path: str) -> None:
    with open(path, "a", buffering=1) as file:
        while True:
            start = time.time()
            run = subprocess.run([quadhsm, "cluster", "status", "--json", "--config", config], capture_output=True, text=True)
            status = json.loads(run.stdout) if run.stdout else {"health": "no answer", "verdict": run.stderr, "nodes": []}
            look = {"start": start, "end": time.time(), "health": status["health"], "verdict": status["verdict"],
                    "findings": sorted({finding["finding"] for finding in status.get("findings", [])}),
                    "changes": status["health"] in ("healthy", "degraded"),
                    "signatures": any(node["state"] == "ready" for node in status["nodes"])}
            file.write(json.dumps(look) + "\n")
            time.sleep(INTERVAL_S)


def read(path: str) -> list[Line]:
    with open(path) as file:
        return [json.loads(line) for line in file]


def contradicts(calls: list[Line], what: str, works: bool, start: float, end: float) -> bool:
    """Do the calls between these times contradict the claim?"""
    during = [call for call in calls if call["end"] > start and call["start"] < end]
    tried = [call for call in during if call["op"] in OPERATIONS[what]]
    done = sorted(call["end"] for call in tried if call["result"] == "ok" and call["end"] < end)
    if works:
        # A thread that is stuck in a read tries no change, so any call counts here.
        return not done and any(call["result"] in ("refused", "unknown") or
                                min(call["end"], end) - max(call["start"], start) > GRACE_S / 2 for call in during)
    return all(after - before <= STEADY_S for before, after in zip([start] + done, done + [end]))


def wrong_claims(looks: list[Line], what: str, calls: list[Line]) -> Iterator[tuple[Line, Line]]:
    """Yields the first and the last look of each wrong claim."""
    for works, group in itertools.groupby(looks, operator.itemgetter(what)):
        same = list(group)
        for first in same:
            last = next((look for look in same if look["start"] >= first["start"] + GRACE_S), None)
            if last is not None and contradicts(calls, what, works, first["start"], last["end"]):
                yield first, last


def ended_calls(history: list[Line]) -> list[Line]:
    return [dict(call, start=call["start"] / 1e6, end=call["end"] / 1e6) for call in history if "end" in call]


def explain(looks: list[Line], history: list[Line]) -> bool:
    causes = {finding.name for finding in findings.findings(pages.read(TOP, [findings.KINDS])) if finding.errors}
    failed = [call for call in ended_calls(history)
              if call["result"] in ("refused", "unknown") and call.get("error") not in OWN_ERRORS]
    unexplained = 0
    for call in failed:
        during = [look for look in looks if look["end"] > call["start"] and look["start"] < call["end"] + GRACE_S]
        if not any(look["health"] == "no answer" or causes.intersection(look["findings"]) for look in during):
            unexplained += 1
            print(f"      WRONG: {call} has no finding; the status said: {sorted({look['verdict'] for look in during})}")
    print(f"    {len(failed)} failed calls, {unexplained} without a finding in {len(looks)} statuses")
    return bool(looks) and not unexplained


def compare(looks: list[Line], history: list[Line], faults: list[Line]) -> bool:
    """A round lasts from the beginning of its fault to that of the next."""
    ended = ended_calls(history)
    finish = max(call["end"] for call in ended)
    looks = [look for look in looks if look["end"] < finish]
    changed = [call["end"] for call in ended if call["op"] in OPERATIONS["changes"] and call["result"] == "ok"]
    wrong = [(what, *claim) for what in OPERATIONS for claim in wrong_claims(looks, what, ended)]
    good = bool(faults) and not wrong
    for fault, end in zip(faults, [fault["time"] for fault in faults[1:]] + [finish]):
        start = fault["time"]
        said = [look["health"] for look in looks if start <= look["end"] < end]
        changes = sum(start <= moment < fault["end"] for moment in changed)
        course = ", ".join(health for health, _ in itertools.groupby(said)) or "WRONG: the status command did not end"
        print(f"    {fault['fault']} {fault['target']}: {changes} changes; {course}")
        good = good and bool(said)
        if fault["fault"] == "narrow" and fault["end"] - start > 2 * CURED_S and \
                not any(fault["end"] - CURED_S < moment < fault["end"] - 1 for moment in changed):
            print("      WRONG: changes did not come back on the narrow path")
            good = False
        for what, first, last in wrong:
            if start <= last["end"] < end:
                print(f"      WRONG: {what} {'failed' if last[what] else 'worked'} from second {first['start'] - start:.1f} "
                      f"to {last['end'] - start:.1f}, and the status said: {last['verdict']}")
    return good


if __name__ == "__main__":
    if sys.argv[1] == "watch":
        watch(*sys.argv[2:])
    files = [read(path) for path in sys.argv[2:]]
    sys.exit(not (explain(*files) if sys.argv[1] == "explain" else compare(*files)))
