"""The library, the PKCS#11 module and the command of a build, in the partition "apps". It runs in the folder of cluster.sh.

Library and Module have the same methods for what both can do. Each refusal is a Refused with the interface's own code.
A named user has the PIN of its role as its password.
"""
import ctypes
import json
import os
import re
import struct
import subprocess
from ctypes import byref, c_bool, c_char_p, c_int, c_size_t, c_uint32, c_uint64, c_ulong, c_void_p
from typing import Any, NamedTuple, Optional, Union

Value = Union[bool, int, str, bytes]
SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
KINDS = ["sign", "verify", "encrypt", "decrypt"]
ROOM = 1024  # for an output, beyond the size of the input
IV = bytes(12)
AS_PO = ["--partition", "apps", "--pin-file", "pins/po"]
SECRET: dict[str, Value] = {"CLASS": "CKO_SECRET_KEY", "KEY_TYPE": "CKK_GENERIC_SECRET", "TOKEN": False}


def read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def source(path: str) -> str:
    return read(f"{SOURCE}/{path}").decode()


NUMBERS = {name: int(number, 0) for name, number in re.findall(
    r"QUADHSM_(\w+) (?:= )?(0x[0-9a-fA-F]+|\d+)", source("src/client/quadhsm.h") + source("src/client/quadhsm_constants.h"))}
ERRORS = {number: name for name, number in NUMBERS.items() if name.startswith("E")}
RETURN_VALUES = {
    0x07: "ARGUMENTS_BAD", 0x11: "ATTRIBUTE_SENSITIVE", 0x1B: "ACTION_PROHIBITED", 0x30: "DEVICE_ERROR", 0x62: "KEY_SIZE_RANGE",
    0x67: "KEY_INDIGESTIBLE", 0x68: "KEY_FUNCTION_NOT_PERMITTED", 0x69: "KEY_NOT_WRAPPABLE", 0x6A: "KEY_UNEXTRACTABLE",
    0x70: "MECHANISM_INVALID", 0x71: "MECHANISM_PARAM_INVALID", 0xD1: "TEMPLATE_INCONSISTENT",
    0xE2: "TOKEN_WRITE_PROTECTED", 0x200: "FUNCTION_REJECTED"}


class Refused(Exception):
    """TEXT is None if the interface has no room for a reason."""

    def __init__(self, code: str, text: Optional[str] = None) -> None:
        super().__init__(f"{code}: {text}")
        self.code, self.text = code, text


def client_config(folder: str, timeout_ms: int) -> str:
    """Writes the configuration of a client once more, with this timeout."""
    lines = [line for line in read(f"{folder}/client.yaml").decode().splitlines() if not line.startswith("timeout_ms:")]
    with open(f"{folder}/client-{timeout_ms}.yaml", "w", encoding="ascii") as file:
        file.write("\n".join([*lines, f"timeout_ms: {timeout_ms}", ""]))
    return os.path.abspath(file.name)


def structure(**fields: Any) -> Any:
    return type("Structure", (ctypes.Structure,), {"_fields_": list(fields.items())})


Attribute = structure(type=c_uint64, value=c_char_p, size=c_size_t)
Mechanism = structure(
    type=c_uint64, hash=c_uint64, mgf=c_uint64, salt_size=c_uint32, tag_bits=c_uint32, iv=c_char_p, iv_size=c_size_t,
    aad=c_char_p, aad_size=c_size_t, label=c_char_p, label_size=c_size_t, counter_bits=c_uint32, key_bits=c_uint32, kdf=c_uint64,
    public_data=c_char_p, public_data_size=c_size_t, shared_data=c_char_p, shared_data_size=c_size_t, extract=c_bool,
    expand=c_bool, hkdf_salt=c_char_p, hkdf_salt_size=c_size_t, hkdf_salt_key=c_void_p, info=c_char_p, info_size=c_size_t)
Use = structure(kind=c_int, name=c_char_p, version=c_uint32, mechanism=c_void_p, data=c_char_p, data_size=c_size_t,
                signature=c_char_p, signature_size=c_size_t)
Used = structure(size=c_size_t, version=c_uint32, id=ctypes.c_uint8 * 16, created=c_uint64)
Item = structure(use=Use, key=c_void_p, out=c_void_p, room=c_size_t, reference=c_char_p, detail=c_void_p, detail_room=c_size_t,
                 error=c_int, used=Used)


def template(attributes: dict[str, Value]) -> tuple[Any, c_size_t]:
    """The names lack CKA_. A text such as CKO_DATA is a constant. The layout is also that of PKCS#11."""
    def encode(value: Value) -> bytes:
        if isinstance(value, str):
            return encode(NUMBERS[value]) if value in NUMBERS else value.encode()
        return value if isinstance(value, bytes) else struct.pack("<?" if isinstance(value, bool) else "<Q", value)

    values = {NUMBERS[f"CKA_{name}"]: encode(value) for name, value in attributes.items()}
    return (Attribute * len(values))(*[(kind, value, len(value)) for kind, value in values.items()]), c_size_t(len(values))


class Object(NamedTuple):
    """A struct quadhsm_object, which is never freed."""
    pointer: int

    @property
    def id(self) -> bytes:
        return ctypes.string_at(self.pointer, 16)

    @property
    def _as_parameter_(self) -> c_void_p:
        return c_void_p(self.pointer)


class Mech(NamedTuple):
    """NAME lacks CKM_. DATA and SECOND are parameters of derivations. For AES-GCM, DATA replaces the IV of zeroes."""
    name: str
    data: bytes = b""
    second: Optional[Object] = None
    node_iv: bool = False


class Library:
    def __init__(self, build: str, partition: str = "apps", role: str = "co", user: str = "") -> None:
        self.lib = ctypes.CDLL(f"{build}/.libs/libquadhsm.so")
        self.lib.quadhsm_error_detail.restype = self.lib.quadhsm_error_message.restype = c_char_p
        self.lib.quadhsm_object_attribute.restype = ctypes.POINTER(structure(type=c_uint64, value=c_void_p, size=c_size_t))
        self.handle, self.token, pin = c_void_p(), c_void_p(), read(f"pins/{role}")
        assert self.lib.quadhsm_open(client_config("admin", 60000).encode(), byref(self.handle)) == 0
        assert self.lib.quadhsm_token_open_name(self.handle, partition.encode(), byref(self.token)) == 0
        if user:
            self.call("login_user", NUMBERS[role.upper()], user.encode(), pin, c_size_t(len(pin)))
        else:
            self.call("login", NUMBERS[role.upper()], pin, c_size_t(len(pin)))

    def set_timeout(self, timeout_ms: int) -> None:
        assert self.lib.quadhsm_set_timeout(self.handle, timeout_ms) == 0

    def refusal(self, error: int, detail: bytes) -> Refused:
        return Refused(ERRORS[error], (self.lib.quadhsm_error_message(error) + b": " + detail).decode())

    def call(self, function: str, *arguments: Any) -> None:
        error = getattr(self.lib, f"quadhsm_{function}")(self.token, *arguments)
        if error != 0:
            raise self.refusal(error, self.lib.quadhsm_error_detail())

    def make(self, function: str, *arguments: Any) -> Object:
        made = c_void_p()
        self.call(function, *arguments, byref(made))
        return Object(made.value or 0)

    def output(self, function: str, *arguments: Any, room: int = ROOM, last: tuple[Any, ...] = ()) -> bytes:
        out, size = ctypes.create_string_buffer(room), c_size_t()
        self.call(function, *arguments, out, c_size_t(room), byref(size), *last)
        return out.raw[:size.value]

    @staticmethod
    def mechanism(mech: Mech) -> Any:
        made = Mechanism(NUMBERS[f"CKM_{mech.name}"], hkdf_salt_key=mech.second.pointer if mech.second else None)
        if mech.name == "AES_GCM":
            made.iv, made.iv_size, made.tag_bits = None if mech.node_iv else mech.data or IV, len(IV), 128
        elif mech.name in ("AES_CBC", "AES_CBC_PAD"):
            made.iv, made.iv_size = bytes(16), 16
        elif mech.name in ("RSA_PKCS_OAEP", "RSA_AES_KEY_WRAP"):
            made.hash, made.mgf = NUMBERS["CKM_SHA256"], NUMBERS["CKG_MGF1_SHA256"]
            made.key_bits = 256 * (mech.name == "RSA_AES_KEY_WRAP")
        elif mech.name == "HKDF_DERIVE":
            made.hash, made.extract = NUMBERS["CKM_SHA256"], True
        elif mech.name == "ECDH1_DERIVE":
            made.kdf, made.public_data, made.public_data_size = NUMBERS["CKD_NULL"], mech.data, len(mech.data)
        elif mech.data:
            made.shared_data, made.shared_data_size = mech.data, len(mech.data)
        return ctypes.pointer(made)

    def attribute(self, key: Object, name: str) -> Optional[bytes]:
        found = self.lib.quadhsm_object_attribute(key, c_uint64(NUMBERS[f"CKA_{name}"]))
        return ctypes.string_at(found[0].value, found[0].size) if found else None

    def find(self, **attributes: Value) -> list[Object]:
        found, count = ctypes.POINTER(c_void_p)(), c_size_t()
        self.call("find", *template(attributes), c_size_t(0), byref(found), byref(count))
        return [Object(pointer) for pointer in found[:count.value]]

    def find_key(self, label: str) -> Object:
        return self.make("find_key", c_uint64(NUMBERS["CKO_SECRET_KEY"]), label.encode())

    def create(self, **attributes: Value) -> Object:
        return self.make("create", *template(attributes))

    def make_pair(self, mech: Mech, public: dict[str, Value], private: dict[str, Value]) -> tuple[Object, Object]:
        first = c_void_p()
        second = self.make("generate_pair", self.mechanism(mech), *template(public), *template(private), byref(first))
        return Object(first.value or 0), second

    def change(self, key: Object, **attributes: Value) -> Object:
        return self.make("set_attributes", key, *template(attributes))

    def value_in(self, key: Object) -> bytes:
        value = self.attribute(key, "VALUE")
        if value is None:
            raise Refused("no value")
        return value

    def use_name(self, kind: str, name: str, version: int, mech: Mech, data: bytes, signature: bytes) -> bytes:
        mechanism, out, used = self.mechanism(mech), ctypes.create_string_buffer(ROOM), Used()
        use = Use(KINDS.index(kind), name.encode(), version, ctypes.addressof(mechanism.contents), data, len(data),
                  signature or None, len(signature))
        self.call("use_name", byref(use), out, c_size_t(ROOM), byref(used))
        return out.raw[:used.size]

    def use_many(self, uses: list[tuple[str, Union[Object, str], Mech, bytes, bytes]]) -> list[Union[bytes, Refused]]:
        """A name means its version 1."""
        items = (Item * len(uses))()
        kept = [(self.mechanism(use[2]), ctypes.create_string_buffer(ROOM), ctypes.create_string_buffer(ROOM)) for use in uses]
        for item, (kind, key, _, data, signature), (mechanism, out, detail) in zip(items, uses, kept):
            name = key.encode() if isinstance(key, str) else None
            item.use = Use(KINDS.index(kind), name, bool(name), ctypes.addressof(mechanism.contents), data, len(data),
                           signature or None, len(signature))
            item.key = key.pointer if isinstance(key, Object) else None
            item.out, item.room, item.detail, item.detail_room = ctypes.addressof(out), ROOM, ctypes.addressof(detail), ROOM
        self.lib.quadhsm_use_many(self.token, items, c_size_t(len(uses)))
        return [self.refusal(item.error, detail.value) if item.error else out.raw[:item.used.size]
                for item, (_, out, detail) in zip(items, kept)]

    def use(self, kind: str, key: Object, mech: Mech, data: bytes, signature: bytes = b"") -> bytes:
        arguments = (key, self.mechanism(mech), data, c_size_t(len(data)))
        if kind != "verify":
            return self.output(kind, *arguments, room=ROOM + len(data) * (kind != "sign"))
        self.call(kind, *arguments, signature, c_size_t(len(signature)))
        return b""

    def wrap(self, wrapping: Object, mech: Mech, key: Object) -> bytes:
        return self.output("wrap", wrapping, self.mechanism(mech), key, room=2 * ROOM)

    def unwrap(self, key: Object, mech: Mech, wrapped: bytes) -> None:
        self.make("unwrap", key, self.mechanism(mech), wrapped, c_size_t(len(wrapped)), *template(SECRET))

    def derive(self, key: Object, mech: Mech) -> None:
        self.make("derive", key, self.mechanism(mech), *template(SECRET))

    def copy(self, key: Object, token: bool = False) -> Object:
        return self.make("copy", key, *template({"TOKEN": token, "LABEL": "copy", "ID": os.urandom(8)}))

    def value(self, key: Object) -> bytes:
        return self.value_in(self.make("read", key.id))


class Module:
    """It takes the objects of a Library, and finds each handle once."""

    def __init__(self, build: str, library: Library, timeout_ms: int = 60000, user: str = "") -> None:
        self.library, self.session, pin = library, c_ulong(), read("pins/co")
        self.handles: dict[Object, c_ulong] = {}
        self.lib = ctypes.CDLL(f"{build}/.libs/libquadhsm-pkcs11.so")
        self.lib.C_Finalize(None)
        os.environ["QUADHSM_CONFIG"] = client_config("admin", timeout_ms)
        slot, count = c_ulong(), c_ulong(1)
        self.call("Initialize", None)
        self.call("GetSlotList", 1, byref(slot), byref(count))
        self.call("OpenSession", slot, c_ulong(6), None, None, byref(self.session))
        if user:
            self.ask("LoginUser", c_ulong(1), pin, c_ulong(len(pin)), user.encode(), c_ulong(len(user)))
        else:
            self.ask("Login", c_ulong(1), pin, c_ulong(len(pin)))

    def call(self, function: str, *arguments: Any) -> None:
        value = getattr(self.lib, f"C_{function}")(*arguments)
        if value != 0:
            raise Refused(RETURN_VALUES.get(value, hex(value)))

    def ask(self, function: str, *arguments: Any) -> None:
        self.call(function, self.session, *arguments)

    def output(self, function: str, *arguments: Any) -> bytes:
        out, size = ctypes.create_string_buffer(2 * ROOM), c_ulong(2 * ROOM)
        self.ask(function, *arguments, out, byref(size))
        return out.raw[:size.value]

    def handle(self, key: Object) -> c_ulong:
        if key not in self.handles:
            found, count = c_ulong(), c_ulong()
            self.ask("FindObjectsInit", *template({"UNIQUE_ID": self.library.attribute(key, "UNIQUE_ID") or b""}))
            try:
                self.ask("FindObjects", byref(found), c_ulong(1), byref(count))
            finally:
                self.ask("FindObjectsFinal")
            if count.value == 0:
                raise Refused("no object")
            self.handles[key] = found
        return self.handles[key]

    def mechanism(self, mech: Mech) -> Any:
        def address(data: bytes) -> int:
            return ctypes.cast(c_char_p(data), c_void_p).value or 0

        words = {"AES_GCM": [address(mech.data or IV), len(IV), 8 * len(IV), 0, 0, 128],
                 "RSA_PKCS_OAEP": [NUMBERS["CKM_SHA256"], NUMBERS["CKG_MGF1_SHA256"], 1, 0, 0],
                 "ECDH1_DERIVE": [NUMBERS["CKD_NULL"], 0, 0, len(mech.data), address(mech.data)],
                 "AES_ECB_ENCRYPT_DATA": [address(mech.data), len(mech.data)]}.get(mech.name, [])
        words += [self.handle(mech.second).value] if mech.second else []
        parameter = struct.pack(f"{len(words)}L", *words)
        return ctypes.pointer(Attribute(NUMBERS[f"CKM_{mech.name}"], parameter or None, len(parameter)))

    def use(self, kind: str, key: Object, mech: Mech, data: bytes, signature: bytes = b"") -> bytes:
        self.ask(f"{kind.title()}Init", self.mechanism(mech), self.handle(key))
        if kind != "verify":
            return self.output(kind.title(), data, c_ulong(len(data)))
        self.ask("Verify", data, c_ulong(len(data)), signature, c_ulong(len(signature)))
        return b""

    def use_in_parts(self, kind: str, key: Object, mech: Mech, data: bytes, signature: bytes = b"") -> bytes:
        verb, out = kind.title(), b""
        self.ask(f"{verb}Init", self.mechanism(mech), self.handle(key))
        for part in (data[:5], data[5:]):
            if kind in ("sign", "verify"):
                self.ask(f"{verb}Update", part, c_ulong(len(part)))
            else:
                out += self.output(f"{verb}Update", part, c_ulong(len(part)))
        if kind != "verify":
            return out + self.output(f"{verb}Final")
        self.ask("VerifyFinal", signature, c_ulong(len(signature)))
        return b""

    def wrap(self, wrapping: Object, mech: Mech, key: Object) -> bytes:
        return self.output("WrapKey", self.mechanism(mech), self.handle(wrapping), self.handle(key))

    def unwrap(self, key: Object, mech: Mech, wrapped: bytes) -> None:
        self.ask("UnwrapKey", self.mechanism(mech), self.handle(key), wrapped, c_ulong(len(wrapped)), *template(SECRET),
                 byref(c_ulong()))

    def derive(self, key: Object, mech: Mech) -> None:
        self.ask("DeriveKey", self.mechanism(mech), self.handle(key), *template(SECRET), byref(c_ulong()))

    def copy(self, key: Object) -> None:
        self.ask("CopyObject", self.handle(key), *template({"TOKEN": False}), byref(c_ulong()))

    def value(self, key: Object) -> bytes:
        out = ctypes.create_string_buffer(ROOM)
        attribute = Attribute(NUMBERS["CKA_VALUE"], ctypes.cast(out, c_char_p), ROOM)
        self.ask("GetAttributeValue", self.handle(key), byref(attribute), c_ulong(1))
        return out.raw[:attribute.size]

    def digest(self, key: Object) -> None:
        handle = self.handle(key)
        self.ask("DigestInit", self.mechanism(Mech("SHA256")))
        try:
            self.ask("DigestKey", handle)
        finally:
            self.output("DigestFinal")


class Command:
    def __init__(self, build: str, timeout_ms: int = 60000, user: str = "") -> None:
        self.program, self.config = f"{build}/quadhsm", client_config("admin", timeout_ms)
        self.user = ["--user", user] if user else []

    def attempt(self, *arguments: str, data: bytes = b"") -> "subprocess.CompletedProcess[bytes]":
        return subprocess.run([self.program, *arguments], input=data, capture_output=True, check=False,
                              env={**os.environ, "QUADHSM_CONFIG": self.config})

    def run(self, *arguments: str, data: bytes = b"") -> bytes:
        done = self.attempt(*arguments, data=data)
        if done.returncode != 0:
            raise Refused(f"exit {done.returncode}", done.stderr.decode())
        return done.stdout

    def key(self, *arguments: str, data: bytes = b"", role: str = "co") -> bytes:
        return self.run("key", *arguments, "--partition", "apps", "--pin-file", f"pins/{role}", *self.user, data=data)

    def po(self, *arguments: str) -> bytes:
        return self.run(*arguments, *AS_PO)

    def limit(self, user: str, *rights: str) -> None:
        """Replaces the user's rights. Each is USES:PATTERN."""
        with open("rights.json", "w", encoding="ascii") as file:
            json.dump({"rights": [dict(zip(("uses", "pattern"), right.split(":", 1))) for right in rights]}, file)
        self.po("rights", "set", user, "--from", file.name, "--yes")

    def unlimit(self, user: str) -> None:
        self.po("rights", "set", user, "--unlimited", "--yes")

    def officer(self, *arguments: str) -> bytes:
        return self.run(*arguments, "--password-file", "so.password")
