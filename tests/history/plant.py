"""Prints a recorded history with one fault in it: plant.py lost|refused|forgotten|stale FILE.

The fault goes into a creation whose value a later read has found. That read shows that the key existed until then, so
the checker has only one name for the fault, whatever the other calls did. The last two faults need no linearizable read,
which a gateway does not have: the client of a write reads at once, and finds no key or the value of the creation.
"""
import json
import sys
from typing import Any

Call = dict[str, Any]


def seen_creation(calls: list[Call]) -> tuple[Call, Call]:
    """A successful creation, and a read of its value that began after it."""
    done = [call for call in calls if call.get("result") == "ok"]
    created = {call["value"]: call for call in done if call["op"] == "create"}
    for read in done:
        creation = created.get(read.get("value"))
        if read["op"] == "read" and creation is not None and read["start"] > creation["end"] + 3:
            return creation, read
    sys.exit("no read has found the value of a creation")


def read_after(write: Call, **answer: Any) -> Call:
    return {"client": write["client"], "call": 0, "op": "read", "key": write["key"], "start": write["end"] + 1,
            "end": write["end"] + 2, **answer}


def stale_read(calls: list[Call]) -> Call:
    """A read that misses its own client's change."""
    done = [call for call in calls if call.get("result") == "ok"]
    created = {call["key"]: call for call in done if call["op"] == "create"}
    for change in done:
        creation = created.get(change.get("key"))
        if change["op"] == "change" and creation is not None and change["start"] > creation["end"]:
            return read_after(change, result="ok", count=1, value=creation["value"])
    sys.exit("no change has followed a creation")


def main() -> None:
    fault, path = sys.argv[1:]
    with open(path, encoding="utf-8") as file:
        calls: list[Call] = [json.loads(line) for line in file]
    creation, read = seen_creation(calls)
    if fault == "refused":
        creation["result"] = "refused"
    elif fault == "forgotten":
        calls.append(read_after(creation, result="absent", count=0))
    elif fault == "stale":
        calls.append(stale_read(calls))
    else:
        run = creation["client"].rsplit("-", 1)[0]
        calls.append({"client": f"{run}-999999", "call": 1, "op": "read", "level": "linearizable", "key": read["key"],
                      "start": creation["end"] + 1, "end": creation["end"] + 2, "result": "absent", "count": 0})
    for call in calls:
        print(json.dumps(call, separators=(",", ":")))


main()
