"""An application that logs in once, and then signs or makes keys until it is killed. It never repeats a call.

usage: application.py MODULE PIN_FILE sign|make

It prints "ok NAME" or "failed NAME: WHY" for each attempt. NAME is also the label of a new key.
"""
import ctypes
import itertools
import pathlib
import sys
import time
from ctypes import byref, c_char_p, c_ulong
from typing import Any

CKA_CLASS, CKA_TOKEN, CKA_LABEL, CKA_VALUE_LEN = 0, 1, 3, 0x161
CKM_ECDSA, CKM_AES_KEY_GEN = 0x1041, 0x1080
CKF_RW_SESSION, CKF_SERIAL_SESSION = 2, 4
CKO_PRIVATE_KEY, CKU_USER = 3, 1


class Typed(ctypes.Structure):
    """A CK_ATTRIBUTE or a CK_MECHANISM."""
    _fields_ = [("type", c_ulong), ("value", c_char_p), ("size", c_ulong)]


def template(values: dict[int, bytes]) -> tuple[Any, c_ulong]:
    return (Typed * len(values))(*[Typed(kind, value, len(value)) for kind, value in values.items()]), c_ulong(len(values))


class Application:
    def __init__(self, module: str, pin: bytes) -> None:
        self.module, self.session, self.key = ctypes.CDLL(module), c_ulong(), c_ulong()
        slot = c_ulong()
        self.call("C_Initialize", None)
        self.call("C_GetSlotList", 1, byref(slot), byref(c_ulong(1)))
        self.call("C_OpenSession", slot, c_ulong(CKF_RW_SESSION | CKF_SERIAL_SESSION), None, None, byref(self.session))
        self.call("C_Login", self.session, c_ulong(CKU_USER), pin, c_ulong(len(pin)))
        self.call("C_FindObjectsInit", self.session, *template({CKA_CLASS: bytes(c_ulong(CKO_PRIVATE_KEY)), CKA_LABEL: b"key"}))
        self.call("C_FindObjects", self.session, byref(self.key), c_ulong(1), byref(c_ulong()))
        self.call("C_FindObjectsFinal", self.session)

    def call(self, function: str, *arguments: Any) -> None:
        result = getattr(self.module, function)(*arguments)
        if result != 0:
            raise RuntimeError(f"{function} returns {result:#x}")

    def sign(self, name: bytes) -> None:
        self.call("C_SignInit", self.session, byref(Typed(CKM_ECDSA)), self.key)
        self.call("C_Sign", self.session, name.ljust(32), c_ulong(32), ctypes.create_string_buffer(64), byref(c_ulong(64)))

    def make(self, name: bytes) -> None:
        wanted = template({CKA_TOKEN: b"\1", CKA_LABEL: name, CKA_VALUE_LEN: bytes(c_ulong(32))})
        self.call("C_GenerateKey", self.session, byref(Typed(CKM_AES_KEY_GEN)), *wanted, byref(c_ulong()))


def main(module: str, pin_file: str, verb: str) -> None:
    application = Application(module, pathlib.Path(pin_file).read_bytes())
    action, pause = {"sign": (application.sign, 0.05), "make": (application.make, 0.5)}[verb]
    for number in itertools.count():
        name = f"{verb}-{number}"
        try:
            action(name.encode())
            print(f"ok {name}", flush=True)
        except RuntimeError as error:
            print(f"failed {name}: {error}", flush=True)
        time.sleep(pause)


main(*sys.argv[1:])
