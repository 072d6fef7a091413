"""Prints the failed uses of keys that every node had, and fails if there are any: uses.py FOLDER [LOG...], of a game day.

A recovery or a restore leaves no node for a time. A replica may lack a key that is younger than the faults before the use.
Such a failure is rare and a seed does not repeat it, so each comes with the history of its key, the faults and the logs.
So do the findings in the checker's verdict, which is the standard input.
"""
import json
import re
import sys
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

CATCH_UP_S = 5
TOLD_S = 30  # of faults and logs before a failed use
TOLD_USES_MAX = 3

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


def stamp(time: float) -> str:
    return datetime.fromtimestamp(time, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


def circumstances(use: dict[str, Any]) -> list[str]:
    """The lines begin with the time, as those of the logs do."""
    first, last = use["start"] - TOLD_S, use["end"] + 1
    lines = [f"{stamp(call['start'])} {call['file']} {call['client']}: {call['op']} {call['result']} at {call.get('node', '?')}, "
             f"value {call.get('found', {}).get(use['key'], call.get('value', '?'))}, until {stamp(call['end'])}"
             for call in calls if use["key"] in (call.get("key"), *call.get("found", ())) and call["start"] <= last
             and (call["op"] not in ("sign", "read", "list") or call["end"] >= first)]
    lines += [f"{stamp(fault['time'])} fault: {fault['fault']} {fault['target']} until {stamp(fault['end'])}"
              for fault in faults if fault["end"] >= first and fault["time"] <= last]
    since, until = stamp(first), stamp(last)
    lines += [line.replace(" ", f" {log.stem}: ", 1) for log in map(Path, sys.argv[2:])
              for line in log.read_text(errors="replace").splitlines() if since <= line <= until and " audit: done:" not in line]
    return sorted(lines)


created = {call["key"]: call["end"] for call in calls if call["op"] == "create" and call["result"] == "ok"
           and not any(meets(call, fault) for fault in losses)}
destroyed = dict(sorted(((call["key"], call["start"]) for call in calls if call["op"] == "destroy"), reverse=True))  # the first
failed = [call for call in calls if call["op"] == "sign" and call["result"] not in ("ok", "absent") and call["key"] in created
          and destroyed.get(call["key"], float("inf")) > call["end"] and not any(meets(call, fault) for fault in losses)
          and all(created[call["key"]] + CATCH_UP_S < fault.get("since", fault["time"])
                  for fault in faults if meets(call, fault))]
for use in failed:
    print(use)
for use in failed[:TOLD_USES_MAX]:
    print(f"Before call {use['call']} of {use['file']}:", *circumstances(use), sep="\n")
for key, name, number in re.findall(r": key (\S+)\n +\S*/(\w+)\.jsonl:(\d+)", sys.stdin.read())[:TOLD_USES_MAX]:
    line = files[name][int(number) - 1]
    times = {"start": line["start"] / 1e6, "end": line.get("end", line["start"]) / 1e6}
    print(f"Before line {number} of {name}:", *circumstances({**times, "key": key}), sep="\n")
sys.exit(1 if failed else 0)
