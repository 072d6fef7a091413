"""Prints the failed uses of keys that every node had, and fails if there are any: uses.py FOLDER, of a game day.

A recovery or a restore leaves no node for a time. A replica may lack a key that is younger than the faults before the use.
"""
import json
import sys
from pathlib import Path

CATCH_UP_S = 5

files = {path.stem: [json.loads(line) for line in path.read_text().splitlines()] for path in Path(sys.argv[1]).glob("*.jsonl")}
faults = files.pop("faults")
calls = [{**call, "start": call["start"] / 1e6, "end": call["end"] / 1e6, "file": name}
         for name, lines in files.items() for call in lines if "end" in call]
losses = [fault for fault in faults if fault["fault"] in ("recover", "restore")]
# A node cannot catch up between two of its faults that follow each other at once, so the second began with the first.
for earlier, later in zip(faults, faults[1:]):
    follows = later["target"] == earlier["target"] and later["time"] < earlier["end"] + 1
    later["since"] = earlier.get("since", earlier["time"]) if follows else later["time"]


def meets(call: dict[str, float], fault: dict[str, float]) -> bool:
    return call["end"] >= fault["time"] and call["start"] <= fault["end"] + CATCH_UP_S


created = {call["key"]: call["end"] for call in calls if call["op"] == "create" and call["result"] == "ok"
           and not any(meets(call, fault) for fault in losses)}
destroyed = dict(sorted(((call["key"], call["start"]) for call in calls if call["op"] == "destroy"), reverse=True))  # the first
failed = [call for call in calls if call["op"] == "sign" and call["result"] not in ("ok", "absent") and call["key"] in created
          and destroyed.get(call["key"], float("inf")) > call["end"] and not any(meets(call, fault) for fault in losses)
          and all(created[call["key"]] + CATCH_UP_S < fault.get("since", fault["time"])
                  for fault in faults if meets(call, fault))]
for use in failed:
    print(use)
sys.exit(1 if failed else 0)
