#!/usr/bin/python3
"""An application that logs in once, and keeps its session keys.

    holder.py MODULE PIN-FILE

It answers each line of its input with a PKCS#11 return value in hexadecimal. "make NAME" generates a session key, and "use NAME"
checks that the key encrypts as it did at first."""
import ctypes
import sys
from ctypes import byref, c_ulong

# The positions in CK_FUNCTION_LIST, after the version.
FUNCTIONS = {"Initialize": 1, "GetSlotList": 5, "OpenSession": 13, "Login": 19, "EncryptInit": 30, "Encrypt": 31, "GenerateKey": 59}
CKF_RW_SERIAL, CKU_USER, CKA_VALUE_LEN, CKM_AES_KEY_GEN, CKM_AES_ECB = 6, 1, 0x161, 0x1080, 0x1081

table = ctypes.POINTER(ctypes.c_void_p)()
session = c_ulong()
keys: dict[str, tuple[c_ulong, bytes]] = {}


class Refused(Exception):
    pass


def call(name: str, *arguments: object) -> None:
    function = ctypes.CFUNCTYPE(c_ulong)(table[FUNCTIONS[name]])
    result = function(*(c_ulong(each) if isinstance(each, int) else each for each in arguments))
    if result != 0:
        raise Refused(hex(result))


def triple(*fields: int) -> object:
    """A CK_MECHANISM or a CK_ATTRIBUTE."""
    return (c_ulong * 3)(*fields)


def encrypt(key: c_ulong) -> bytes:
    output = ctypes.create_string_buffer(16)
    call("EncryptInit", session, triple(CKM_AES_ECB), key)
    call("Encrypt", session, bytes(16), 16, output, byref(c_ulong(16)))
    return output.raw


def make(name: str) -> None:
    key, size = c_ulong(), c_ulong(32)
    template = triple(CKA_VALUE_LEN, ctypes.addressof(size), ctypes.sizeof(size))
    call("GenerateKey", session, triple(CKM_AES_KEY_GEN), template, 1, byref(key))
    keys[name] = key, encrypt(key)


def use(name: str) -> None:
    key, expected = keys[name]
    assert encrypt(key) == expected


def main(module: str, pin_path: str) -> None:
    slots = (c_ulong * 8)()
    with open(pin_path, "rb") as file:
        pin = file.read()
    ctypes.CDLL(module).C_GetFunctionList(byref(table))
    call("Initialize", None)
    call("GetSlotList", 1, slots, byref(c_ulong(len(slots))))
    call("OpenSession", slots[0], CKF_RW_SERIAL, None, None, byref(session))
    call("Login", session, CKU_USER, pin, len(pin))
    for line in sys.stdin:
        action, name = line.split()
        try:
            {"make": make, "use": use}[action](name)
            print("0x0", flush=True)
        except Refused as refusal:
            print(refusal, flush=True)


main(*sys.argv[1:])
