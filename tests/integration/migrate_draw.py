"""Draws the objects of a token that is to be migrated. A token may refuse some of them, and then lacks these."""
import subprocess
from functools import cache
from random import Random
from typing import Callable, NamedTuple

from migrate_token import Attributes, encode

P256, ED25519 = bytes.fromhex("06082a8648ce3d030107"), bytes.fromhex("06032b6570")
GENERATOR = bytes.fromhex("0441046b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
                          "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5")
SUBJECT = bytes.fromhex("300c310a300806035504030c0161")
EXPONENT = 65537
USES = {"CKO_SECRET_KEY": "ENCRYPT DECRYPT SIGN VERIFY WRAP UNWRAP DERIVE",
        "CKO_PRIVATE_KEY": "DECRYPT SIGN SIGN_RECOVER UNWRAP DERIVE", "CKO_PUBLIC_KEY": "ENCRYPT VERIFY VERIFY_RECOVER WRAP"}
HIDDEN, KEYS = ("CKO_SECRET_KEY", "CKO_PRIVATE_KEY"), tuple(USES)
CERTIFICATES = ("CKO_CERTIFICATE",)
ALL = (*KEYS, *CERTIFICATES, "CKO_DATA")


class Thing(NamedTuple):
    content: Attributes
    settings: Attributes


def big(**numbers: int) -> Attributes:
    return {name: number.to_bytes((number.bit_length() + 7) // 8, "big") for name, number in numbers.items()}


@cache
def rsa(bits: int) -> Attributes:
    while True:
        p, q = [int(subprocess.check_output(["openssl", "prime", "-generate", "-bits", str(bits // 2)])) for _ in "pq"]
        if (p - 1) * (q - 1) % EXPONENT != 0 and (p * q).bit_length() == bits:
            d = pow(EXPONENT, -1, (p - 1) * (q - 1))
            return big(MODULUS=p * q, PUBLIC_EXPONENT=EXPONENT, PRIVATE_EXPONENT=d, PRIME_1=p, PRIME_2=q, EXPONENT_1=d % (p - 1),
                       EXPONENT_2=d % (q - 1), COEFFICIENT=pow(q, -1, p))


def key(kind: str, key_type: str, content: Attributes) -> Attributes:
    return {"CLASS": f"CKO_{kind}_KEY", "KEY_TYPE": f"CKK_{key_type}", **content}


def des(random: Random, size: int) -> Attributes:
    return {"VALUE": bytes(byte ^ (bin(byte).count("1") + 1) % 2 for byte in random.randbytes(size))}


Content = Callable[[Random], Attributes]
USUAL: list[Content] = [
    lambda random: key("SECRET", "AES", {"VALUE": random.randbytes(random.choice([16, 24, 32]))}),
    lambda random: key("SECRET", "AES", {"VALUE": random.randbytes(32)}),
    lambda random: key("SECRET", "GENERIC_SECRET", {"VALUE": random.randbytes(random.choice([32, 33, 64]))}),
    lambda random: key("PRIVATE", "EC", {"EC_PARAMS": P256, "VALUE": b"\1" + random.randbytes(31)}),
    lambda random: key("PRIVATE", "RSA", rsa(2048)),
    lambda random: key("PUBLIC", "RSA", {name: rsa(2048)[name] for name in ("MODULUS", "PUBLIC_EXPONENT")}),
    lambda random: key("PUBLIC", "EC", {"EC_PARAMS": P256, "EC_POINT": GENERATOR}),
    lambda random: {"CLASS": "CKO_CERTIFICATE", "CERTIFICATE_TYPE": "CKC_X_509", "SUBJECT": SUBJECT,
                    "VALUE": random.randbytes(300)},
    lambda random: {"CLASS": "CKO_DATA", "VALUE": random.randbytes(random.choice([0, 1, 2000]))}]
UNUSUAL: list[Content] = [
    lambda random: key("PRIVATE", "RSA", rsa(1024)),
    lambda random: key("PRIVATE", "EC_EDWARDS", {"EC_PARAMS": ED25519, "VALUE": random.randbytes(32)}),
    lambda random: key("SECRET", "DES3", des(random, 24)),
    lambda random: key("SECRET", "DES2", des(random, 16)),
    lambda random: key("SECRET", "GENERIC_SECRET", {"VALUE": random.randbytes(random.choice([1, 5, 2000]))}),
    lambda random: {"CLASS": "CKO_DATA", "VALUE": random.randbytes(random.choice([60000, 200000]))},
    lambda random: {"CLASS": "CKO_DOMAIN_PARAMETERS", "KEY_TYPE": "CKK_DSA", **big(PRIME=23, SUBPRIME=11, BASE=4)}]

# A row has the classes that an attribute fits. The guide says that a copy keeps these:
KEPT: list[tuple[tuple[str, ...], Attributes]] = [
    ((*KEYS, *CERTIFICATES), {"START_DATE": "20200101", "END_DATE": "20990101"}),
    (KEYS, {"END_DATE": "20210101"}),
    (("CKO_PRIVATE_KEY", "CKO_PUBLIC_KEY"), {"SUBJECT": SUBJECT}),
    (CERTIFICATES, {"ISSUER": SUBJECT, "SERIAL_NUMBER": b"\2\1\7", "CERTIFICATE_CATEGORY": 2}),
    (("CKO_DATA",), {"APPLICATION": "shop", "OBJECT_ID": ED25519}),
    (ALL, {"PRIVATE": True}),
    (ALL, {"MODIFIABLE": False}),
    (ALL, {"COPYABLE": False}),
    (HIDDEN, {"SENSITIVE": False}),
    (KEYS, {"ALLOWED_MECHANISMS": b"".join(map(encode, ["CKM_AES_CBC", "CKM_SHA256_HMAC", "CKM_ECDSA", "CKM_RSA_PKCS"]))})]
# Only our own module knows these. They are also what changes between two runs.
LATER: list[tuple[tuple[str, ...], Attributes]] = [
    (KEYS, {"STATE": 3}), (KEYS, {"STATE": 4}), (KEYS, {"DISABLED": True})]
# These may keep an object or a part of it from moving:
OBSTACLES: list[tuple[tuple[str, ...], Attributes]] = [
    (HIDDEN, {"EXTRACTABLE": False}),
    (HIDDEN, {"WRAP_WITH_TRUSTED": True}),
    (HIDDEN, {"WRAP_WITH_TRUSTED": True, "SENSITIVE": False}),
    (("CKO_PRIVATE_KEY",), {"ALWAYS_AUTHENTICATE": True, "PRIVATE": True}),
    (ALL, {"DESTROYABLE": False}),
    (("CKO_SECRET_KEY", "CKO_PUBLIC_KEY"), {"WRAP": True, "WRAP_TEMPLATE": {"SENSITIVE": True}}),
    (HIDDEN, {"UNWRAP": True, "UNWRAP_TEMPLATE": {"EXTRACTABLE": False}}),
    (HIDDEN, {"DERIVE": True, "DERIVE_TEMPLATE": {"EXTRACTABLE": False}}),
    (CERTIFICATES, {"URL": "file:///a.crt", "HASH_OF_SUBJECT_PUBLIC_KEY": bytes(range(20)),
                    "HASH_OF_ISSUER_PUBLIC_KEY": bytes(range(20, 40))}),
    (CERTIFICATES, {"JAVA_MIDP_SECURITY_DOMAIN": 1}),
    (("CKO_SECRET_KEY",), {"HAND_OUT": True})]


def fitting(rows: list[tuple[tuple[str, ...], Attributes]], content: Attributes) -> list[Attributes]:
    return [attributes for classes, attributes in rows if content["CLASS"] in classes]


def uses_of(content: Attributes) -> list[str]:
    return USES.get(str(content["CLASS"]), "").split()


def draw_thing(random: Random, oddness: float, ours: bool) -> Thing:
    """There are few labels and ids, so that objects share them."""
    content = random.choice(UNUSUAL if random.random() < oddness / 2 else USUAL)(random)
    usable = random.choice([0.2, 0.6, 1] + [0] * (oddness > 0))
    settings: Attributes = {"TOKEN": True, "PRIVATE": False, "LABEL": random.choice(["", "a", "b", "c", "d e", "é"]),
                            **{use: random.random() < usable for use in uses_of(content)}}
    if content["CLASS"] in (*KEYS, *CERTIFICATES):
        settings["ID"] = random.choice([b"", b"\1", b"\2", random.randbytes(20)])
    if content["CLASS"] in HIDDEN:
        settings |= {"SENSITIVE": True, "EXTRACTABLE": True}
    for attributes in fitting(KEPT, content):
        settings |= attributes if random.random() < 0.2 else {}
    if not ours and settings["PRIVATE"] and oddness == 0:  # SoftHSM cannot read the dates of a private object
        settings = {name: value for name, value in settings.items() if not name.endswith("_DATE")}
    obstacles = fitting(OBSTACLES + LATER * ours, content)
    if obstacles and random.random() < oddness:
        settings |= random.choice(obstacles)
    return Thing(content, settings)


def draw_twin(random: Random, thing: Thing) -> Thing:
    """An object with the same label and id, and with another value or other uses."""
    value, uses = thing.content.get("VALUE"), uses_of(thing.content)
    if isinstance(value, bytes) and len(value) > 1 and random.random() < 0.6:
        return Thing({**thing.content, "VALUE": value[:-1] + bytes([value[-1] ^ 6])}, thing.settings)
    return Thing(thing.content, {**thing.settings, **{use: random.random() < 0.5 for use in uses}})


def draw_change(random: Random, thing: Thing, ours: bool) -> Attributes:
    """What the owner does to a key of the source after the first run."""
    changes: list[Attributes] = [{use: not thing.settings[use]} for use in uses_of(thing.content)]
    changes += fitting(LATER, thing.content) * ours
    return random.choice(changes) if changes else {}
