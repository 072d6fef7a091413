"""What the claims of tests/rights share. It runs in the folder of lib.sh.

A claim is a function whose name is a sentence. `library` and `command` have the shared PIN of co, which is never limited.
"""
import ctypes
import functools
import os
import re
import sys
import traceback
from contextlib import contextmanager
from typing import Callable, Iterator

from cryptography.hazmat.primitives.asymmetric import rsa

import cryptoki
from cryptoki import Struct
from native import NUMBERS, RETURN_VALUES, Command, Library, Mech, Object, Refused, Value, client_config, read, template

BUILD = os.environ["top_builddir"]
TEXT = b"the number of a credit card, 32."
GCM, KWP, OAEP = Mech("AES_GCM", node_iv=True), Mech("AES_KEY_WRAP_KWP"), Mech("RSA_PKCS_OAEP")
NOT_PERMITTED = "KEY_FUNCTION_NOT_PERMITTED"
ALL_FLAGS = "ENCRYPT DECRYPT SIGN VERIFY WRAP UNWRAP DERIVE EXTRACTABLE"
AES: dict[str, Value] = {"CLASS": "CKO_SECRET_KEY", "KEY_TYPE": "CKK_AES", "TOKEN": True}
library, command = Library(BUILD), Command(BUILD)


# ---- claims

def check(sentence: str, step: Callable[[], object]) -> None:
    try:
        step()
    except (AssertionError, Refused, cryptoki.Refused):
        print("FAILED:", sentence)
        traceback.print_exc(file=sys.stdout)
    else:
        print("ok:", sentence)


def claim(function: Callable[[], None]) -> None:
    check(function.__name__.replace("_", " "), function)


@contextmanager
def refused(code: str, words: str = "") -> Iterator[None]:
    """Both are regular expressions. The module has no words."""
    try:
        yield
    except Refused as refusal:
        assert re.fullmatch(code, refusal.code) and (refusal.text is None or re.search(words, refusal.text)), (code, words)
    except cryptoki.Refused as refusal:
        assert re.fullmatch(code, RETURN_VALUES.get(refusal.code, hex(refusal.code))), f"not {code}"
    else:
        raise AssertionError(f"it works, and must be refused as {code}: {words}")


def lacks(uses: str, pattern: str) -> str:
    """The words of a refusal. Without USES, the user has no right at all."""
    return f"{f'lacks the right {uses}' if uses else 'has no right'} on '{re.escape(pattern)}'"


@contextmanager
def under_rule() -> Iterator[None]:
    command.officer("partition", "rules", "apps", "--fixed-keys", "on")
    try:
        yield
    finally:
        command.officer("partition", "rules", "apps", "--fixed-keys", "off")


# ---- keys

def flags(names: str, value: bool = True) -> dict[str, Value]:
    return dict.fromkeys(names.split(), value)


def make_aes(uses: str = "ENCRYPT DECRYPT", by: Library = library, **attributes: Value) -> Object:
    """Generates the key, unless it has a VALUE."""
    whole = AES | flags(ALL_FLAGS, False) | flags(uses) | attributes
    if "VALUE" in whole:
        return by.create(**whole)
    return by.make("generate", by.mechanism(Mech("AES_KEY_GEN")), *template(whole | {"VALUE_LEN": 32}))


@functools.cache
def rsa_key() -> rsa.RSAPrivateKey:
    return rsa.generate_private_key(65537, 2048)


def big(**numbers: int) -> dict[str, Value]:
    return {name: number.to_bytes((number.bit_length() + 7) // 8, "big") for name, number in numbers.items()}


def make_private(**attributes: Value) -> Object:
    key = rsa_key().private_numbers()
    return library.create(CLASS="CKO_PRIVATE_KEY", KEY_TYPE="CKK_RSA", **(flags("TOKEN SIGN DECRYPT") | attributes),
                          **big(MODULUS=key.public_numbers.n, PUBLIC_EXPONENT=65537, PRIVATE_EXPONENT=key.d, PRIME_1=key.p,
                                PRIME_2=key.q, EXPONENT_1=key.dmp1, EXPONENT_2=key.dmq1, COEFFICIENT=key.iqmp))


def make_public(by: Library = library, **attributes: Value) -> Object:
    return by.create(CLASS="CKO_PUBLIC_KEY", KEY_TYPE="CKK_RSA", **(flags("TOKEN ENCRYPT WRAP") | attributes),
                     **big(MODULUS=rsa_key().public_key().public_numbers().n, PUBLIC_EXPONENT=65537))


def trust(key: Object) -> Object:
    return Library(BUILD, role="po").change(key, TRUSTED=True)


def purpose_of(key: Object) -> str:
    return ["none", "sign", "encrypt", "general"][(library.attribute(key, "PURPOSE") or b"\0")[0]]


# ---- the module

def how(name: str, parameter: bytes | Struct = b"") -> Struct:
    return cryptoki.mechanism(NUMBERS[f"CKM_{name}"], parameter)


def gcm(iv: bytes, tag_bits: int = 128) -> Struct:
    return Struct(iv or 0, len(iv), 8 * len(iv), 0, 0, tag_bits)


def first_counter(sealed: bytes) -> bytes:
    """With this block, AES-CTR has the key stream of a ciphertext of AES-GCM that begins with its IV."""
    return sealed[:12] + b"\0\0\0\2"


class Program(cryptoki.Session):
    """A program that has just started and logged in. It ends the one before it."""

    def __init__(self, user: str = "", dialect: str = "", build: str = BUILD) -> None:
        in_pin = user != "" and dialect == "cloudhsm"
        lines = [*[f"user: {user}"] * (user != "" and not in_pin), *["pkcs11:", f"  dialect: {dialect}"] * (dialect != ""), ""]
        with open("admin/program.yaml", "wb") as file:
            file.write(read(client_config("admin", 60000)) + "\n".join(lines).encode())
        os.environ["QUADHSM_CONFIG"] = os.path.abspath(file.name)
        self.module = ctypes.CDLL(f"{build}/.libs/libquadhsm-pkcs11.so")
        self.module.C_Finalize(None)
        self.call("C_Initialize", 0)
        self.slot = self.numbers("C_GetSlotList", 1)[0]
        self.handle = self.number("C_OpenSession", self.slot, 6, 0, 0)
        self.log_in(f"{user}:".encode() * in_pin + read("pins/co"))

    def numbers(self, name: str, argument: int) -> list[int]:
        found, count = Struct(*[0] * 256), Struct(256)
        self.call(name, argument, found, count)
        return found.memory[:count.memory[0]]

    def find(self, **attributes: Value) -> list[int]:
        found = Struct(*[0] * 256)
        self.call("C_FindObjectsInit", self.handle, *template(attributes))
        try:
            return found.memory[:self.number("C_FindObjects", self.handle, found, 256)]
        finally:
            self.call("C_FindObjectsFinal", self.handle)

    def key(self, label: str, kind: str = "SECRET") -> int:
        (found,) = self.find(LABEL=label, CLASS=f"CKO_{kind}_KEY")
        return found

    def own_key(self, value: bytes = TEXT) -> int:
        return self.number("C_CreateObject", self.handle, *template(AES | flags(ALL_FLAGS) | {"TOKEN": False, "VALUE": value}))

    def copy(self, key: int, **attributes: Value) -> int:
        return self.number("C_CopyObject", self.handle, key, *template(attributes))

    def into(self, name: str, room: int, *arguments: object, last: tuple[int, ...] = ()) -> bytes:
        """Calls without asking for the size first."""
        out, size = ctypes.create_string_buffer(room), Struct(room)
        self.call(name, self.handle, *arguments, out, size, *last)
        return out.raw[:size.memory[0]]

    def in_parts(self, verb: str, mechanism: Struct, key: int, data: bytes) -> bytes:
        self.call(f"C_{verb}Init", self.handle, mechanism, key)
        parts = [self.into(f"C_{verb}Update", 1024, part, len(part)) for part in (data[:5], data[5:])]
        return b"".join(parts) + self.into(f"C_{verb}Final", 1024)

    def message(self, verb: str, parameter: Struct, key: int, data: bytes, in_parts: bool = False) -> bytes:
        self.call(f"C_Message{verb}Init", self.handle, how("AES_GCM"), key)
        try:
            if not in_parts:
                return self.into(f"C_{verb}Message", 1024, parameter, len(parameter), 0, 0, data, len(data))
            self.call(f"C_{verb}MessageBegin", self.handle, parameter, len(parameter), 0, 0)
            return b"".join(self.into(f"C_{verb}MessageNext", 1024, parameter, len(parameter), part, len(part), last=(is_last,))
                            for is_last, part in enumerate((data[:5], data[5:])))
        finally:
            self.call(f"C_Message{verb}Final", self.handle)


def gcm_forms(program: Program, key: int, iv: bytes, data: bytes) -> dict[str, Callable[[], bytes]]:
    """Each form of the module's calls that encrypts DATA with AES-GCM and the caller's IV."""
    usual, message, own = how("AES_GCM", gcm(iv)), Struct(iv, len(iv), 0, 0, bytes(16), 128), program.own_key(data)
    return {
        "C_Encrypt": lambda: program.use("Encrypt", usual, key, data),
        "a short tag": lambda: program.use("Encrypt", how("AES_GCM", gcm(iv, 96)), key, data),
        "a parameter without ulIvBits": lambda: program.use("Encrypt", how("AES_GCM", Struct(iv, len(iv), 0, 0, 128)), key, data),
        "long data": lambda: program.use("Encrypt", usual, key, data + bytes(2**20)),
        "C_EncryptUpdate": lambda: program.in_parts("Encrypt", usual, key, data),
        "C_EncryptMessage": lambda: program.message("Encrypt", message, key, data),
        "C_EncryptMessageNext": lambda: program.message("Encrypt", message, key, data, True),
        "C_WrapKey": lambda: program.wrap(usual, key, own),
        "CK_GCM_WRAP_PARAMS": lambda: program.wrap(how("AES_GCM", Struct(iv, len(iv), 0, 0, 0, 0, 128)), key, own),
        "C_WrapKeyAuthenticated": lambda: program.output("C_WrapKeyAuthenticated", how("AES_GCM", message), key, own, 0, 0)}
