"""A session with a token of any PKCS#11 module. The names of attributes lack CKA_."""
import ctypes
import re
import struct
from ctypes import byref, c_ulong, c_void_p
from pathlib import Path
from typing import Any, Optional, Union

Value = Union[bool, int, str, bytes, dict[str, bool]]
Attributes = dict[str, Value]
HEADER = Path(__file__).resolve().parents[2] / "src/client/quadhsm_constants.h"
NUMBERS = {name: int(number, 16) for name, number in re.findall(r"QUADHSM_(CK\w+) (?:= )?(0x[0-9a-fA-F]+)", HEADER.read_text())}
NUMBERS |= {"CKK_DES2": 0x14, "CKK_DSA": 0x1, "CKO_DOMAIN_PARAMETERS": 0x6, "CKA_PRIME": 0x130, "CKA_SUBPRIME": 0x131,
            "CKA_BASE": 0x132}
TOKEN_INFO_ROOM, LABEL_SIZE, FOUND_MAX = 1024, 32, 1024
SERIAL_AND_WRITING, USER = 6, 1


class Refused(Exception):
    """The module has not returned CKR_OK."""


class Attribute(ctypes.Structure):
    _fields_ = [("type", c_ulong), ("value", c_void_p), ("size", c_ulong)]


def encode(value: Value) -> bytes:
    """A text such as CKO_DATA is a constant."""
    assert not isinstance(value, dict)
    if isinstance(value, str):
        return encode(NUMBERS[value]) if value in NUMBERS else value.encode()
    return value if isinstance(value, bytes) else struct.pack("?" if isinstance(value, bool) else "L", value)


def template(attributes: Attributes) -> Any:
    values = [template(dict(value)) if isinstance(value, dict) else ctypes.create_string_buffer(encode(value), len(encode(value)))
              for value in attributes.values()]
    made: Any = (Attribute * len(values))(*[Attribute(NUMBERS[f"CKA_{name}"], ctypes.addressof(value), ctypes.sizeof(value))
                                            for name, value in zip(attributes, values)])
    made.borrowed = values
    return made


class Module:
    def __init__(self, path: str) -> None:
        self.path, self.library = path, ctypes.CDLL(path)
        self.call("Initialize", None)

    def call(self, function: str, *arguments: Any) -> None:
        value = getattr(self.library, f"C_{function}")(*arguments)
        if value != 0:
            raise Refused(f"C_{function} returns {value:#x}")

    def slot(self, label: str) -> c_ulong:
        slots, count, info = (c_ulong * FOUND_MAX)(), c_ulong(FOUND_MAX), ctypes.create_string_buffer(TOKEN_INFO_ROOM)
        self.call("GetSlotList", 1, slots, byref(count))
        for slot in map(c_ulong, slots[:count.value]):
            self.call("GetTokenInfo", slot, info)
            if info.raw[:LABEL_SIZE].rstrip() == label.encode():
                return slot
        raise Refused(f"there is no token {label}")


class Token:
    def __init__(self, module: Module, label: str, pin: bytes) -> None:
        self.module, self.label, self.session = module, label, c_ulong()
        module.call("OpenSession", module.slot(label), c_ulong(SERIAL_AND_WRITING), None, None, byref(self.session))
        self.ask("Login", c_ulong(USER), pin, c_ulong(len(pin)))

    def ask(self, function: str, *arguments: Any) -> None:
        self.module.call(function, self.session, *arguments)

    def create(self, attributes: Attributes) -> int:
        handle = c_ulong()
        self.ask("CreateObject", template(attributes), c_ulong(len(attributes)), byref(handle))
        return handle.value

    def change(self, handle: int, attributes: Attributes) -> None:
        self.ask("SetAttributeValue", c_ulong(handle), template(attributes), c_ulong(len(attributes)))

    def stored(self) -> list[int]:
        found, count = (c_ulong * FOUND_MAX)(), c_ulong()
        self.ask("FindObjectsInit", template({"TOKEN": True}), c_ulong(1))
        self.ask("FindObjects", found, c_ulong(FOUND_MAX), byref(count))
        self.ask("FindObjectsFinal")
        return list(found[:count.value])

    def read(self, handle: int, name: str) -> Optional[bytes]:
        """A template is only told by its size."""
        attribute = Attribute(NUMBERS[f"CKA_{name}"], None, 0)
        try:
            self.ask("GetAttributeValue", c_ulong(handle), byref(attribute), c_ulong(1))
        except Refused:
            return None
        if name.endswith("_TEMPLATE"):
            return encode(attribute.size)
        room = ctypes.create_string_buffer(attribute.size)
        attribute.value = ctypes.addressof(room)
        self.ask("GetAttributeValue", c_ulong(handle), byref(attribute), c_ulong(1))
        return room.raw
