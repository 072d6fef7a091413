"""Measures the users "unlimited" and "limited" in turn, for run-rights.sh.

    rights.py MODULE PASSWORD sign PID FOLDER    the node runs under callgrind, which writes into FOLDER
    rights.py MODULE PASSWORD search COUNT       the partition has the keys of qh-keys
"""
import ctypes
import random
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from ctypes import byref, c_ulong
from pathlib import Path

ROUNDS, CALLS = 5, 300
CKA_CLASS, CKA_LABEL, CKO_PRIVATE_KEY, CKO_SECRET_KEY, CKM_ECDSA, CKU_USER, CKF_SERIAL_SESSION = 0, 3, 3, 4, 0x1041, 1, 4
module, password = ctypes.CDLL(sys.argv[1]), sys.argv[2].encode()
session = c_ulong()


class Triple(ctypes.Structure):
    """A CK_ATTRIBUTE or a CK_MECHANISM."""
    _fields_ = [("type", c_ulong), ("value", ctypes.c_char_p), ("size", c_ulong)]


def call(name: str, *arguments: object) -> None:
    code = getattr(module, name)(*(c_ulong(each) if isinstance(each, int) else each for each in arguments))
    if code != 0:
        sys.exit(f"{name} has failed with {code:#x}")


def find(kind: int, label: bytes) -> int:
    key, count = c_ulong(), c_ulong()
    template = (Triple * 2)(Triple(CKA_CLASS, bytes(c_ulong(kind)), ctypes.sizeof(c_ulong)), Triple(CKA_LABEL, label, len(label)))
    call("C_FindObjectsInit", session, template, 2)
    call("C_FindObjects", session, byref(key), 1, byref(count))
    call("C_FindObjectsFinal", session)
    assert count.value == 1, label
    return key.value


def callgrind(*words: str) -> None:
    subprocess.run(["vgdb", f"--pid={sys.argv[4]}", "--max-invoke-ms=0", *words], check=True, capture_output=True)


def instructions_of_signature() -> float:
    key, room = find(CKO_PRIVATE_KEY, b"many-signatures"), ctypes.create_string_buffer(64)
    callgrind("instrumentation", "on")
    for _ in range(CALLS):
        call("C_SignInit", session, byref(Triple(CKM_ECDSA, None, 0)), key)
        call("C_Sign", session, random.randbytes(32), 32, room, byref(c_ulong(len(room))))
    callgrind("dump")
    callgrind("instrumentation", "off")
    newest = max(Path(sys.argv[5]).glob("callgrind.*"), key=lambda path: int(path.suffix[1:]))
    return int(re.findall(r"^totals: (\d+)", newest.read_text(), re.MULTILINE)[0]) / CALLS


def microseconds_of_search() -> float:
    times = []
    for number in random.sample(range(int(sys.argv[4])), CALLS):
        began = time.perf_counter()
        find(CKO_SECRET_KEY, b"many-%d" % number)
        times.append(time.perf_counter() - began)
    return 1e6 * statistics.median(times)


def compare(what: str, measure: Callable[[], float]) -> None:
    figures: dict[bytes, list[float]] = {b"unlimited": [], b"limited": []}
    for user in ROUNDS * list(figures):
        call("C_LoginUser", session, CKU_USER, password, len(password), user, len(user))
        figures[user].append(measure())
        call("C_Logout", session)
    unlimited, limited = (statistics.median(each) for each in figures.values())
    print(f"{what}: {unlimited:.0f} unlimited, {limited:.0f} with 32 rights, ratio {limited / unlimited:.3f}")


slot = c_ulong()
call("C_Initialize", 0)
call("C_GetSlotList", 1, byref(slot), byref(c_ulong(1)))
call("C_OpenSession", slot, CKF_SERIAL_SESSION, 0, 0, byref(session))
if sys.argv[3] == "sign":
    compare("the node's instructions for a P-256 signature", instructions_of_signature)
else:
    compare("microseconds of a search by label", microseconds_of_search)
