"""The table of run-detours.sh: no chain of copies, changes and derivations leads around a key's restriction.

    restrictions_detours.py BUILD DEPTH

The test knows each key's value, so it judges what a descendant computes, and not what its attributes say. The promises are those
of rules.md, of rotation.md, and of the threat model's "Copies of keys".
"""
import os
import re
import sys
from contextlib import suppress
from ctypes import c_size_t
from functools import partial
from itertools import product
from typing import Callable, NamedTuple

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.keywrap import aes_key_wrap_with_padding

from native import SECRET, Library, Mech, Object, Refused, Value, source, template

DEPTH = int(sys.argv[2])
BLOCK = 16
VALUE, WRAPPER, TEXT = os.urandom(BLOCK), os.urandom(BLOCK), b"sixteen bytes..."
RSA = rsa.generate_private_key(65537, 2048).private_numbers()
library, officer = Library(sys.argv[1], "detours"), Library(sys.argv[1], "detours", "po")


def flags(names: str, value: bool = True) -> dict[str, Value]:
    return dict.fromkeys(names.split(), value)


def report(sentence: str, faults: list[str]) -> None:
    print("FAILED:" if faults else "ok:", sentence, flush=True)
    for fault in faults[:5]:
        print("   ", fault)


# ---- the keys

def make_aes(uses: str, value: bytes = VALUE, token: bool = True) -> Object:
    return library.create(CLASS="CKO_SECRET_KEY", KEY_TYPE="CKK_AES", VALUE=value, TOKEN=token, PRIVATE=False,
                          **(flags("ENCRYPT DECRYPT WRAP UNWRAP", False) | flags(f"SENSITIVE DERIVE {uses}")))


def make_rsa() -> Object:
    numbers = {"MODULUS": RSA.public_numbers.n, "PUBLIC_EXPONENT": 65537, "PRIVATE_EXPONENT": RSA.d, "PRIME_1": RSA.p,
               "PRIME_2": RSA.q, "EXPONENT_1": RSA.dmp1, "EXPONENT_2": RSA.dmq1, "COEFFICIENT": RSA.iqmp}
    return library.create(CLASS="CKO_PRIVATE_KEY", KEY_TYPE="CKK_RSA", **flags("TOKEN SIGN"), **flags("DECRYPT UNWRAP", False),
                          **{name: number.to_bytes((number.bit_length() + 7) // 8, "big") for name, number in numbers.items()})


TRUSTED, UNTRUSTED = make_aes("WRAP", WRAPPER), make_aes("WRAP", WRAPPER)
officer.change(TRUSTED, TRUSTED=True)
KNOWN = library.create(**SECRET, VALUE=bytes(8), DERIVE=True, EXTRACTABLE=True)

# ---- the moves

USES = flags("ENCRYPT DECRYPT WRAP UNWRAP DERIVE")
WISHES = [USES, flags("DECRYPT"), flags("UNWRAP"), flags("TRUSTED", False), flags("SENSITIVE", False),
          flags("WRAP_WITH_TRUSTED", False), flags("DISABLED", False), {"STATE": "ACTIVE"}]
Move = Callable[[Object], Object]


def copy(wish: dict[str, Value], key: Object) -> Object:
    return library.make("copy", key, *template({"TOKEN": False, **wish}))


def change_copy(wish: dict[str, Value], key: Object) -> Object:
    return library.change(copy({}, key), **wish)


def derive(mech: Mech, key: Object) -> Object:
    """Makes the longest and loosest AES key that the node allows."""
    for size, extractable in product((32, 24, 16), (True, False)):
        with suppress(Refused):
            return library.make("derive", key, library.mechanism(mech), *template(
                {**SECRET, "KEY_TYPE": "CKK_AES", "VALUE_LEN": size, "EXTRACTABLE": extractable, **USES}))
    raise Refused("no derivation")


MOVES: dict[str, Move] = {
    "a stored copy": partial(copy, flags("TOKEN")),
    **{f"a copy with {wish}": partial(copy, wish) for wish in WISHES},
    **{f"a copy that gets {wish}": partial(change_copy, wish) for wish in WISHES},
    "XOR_BASE_AND_DATA": partial(derive, Mech("XOR_BASE_AND_DATA", bytes(BLOCK))),
    "CONCATENATE_BASE_AND_DATA": partial(derive, Mech("CONCATENATE_BASE_AND_DATA", bytes(8))),
    "CONCATENATE_DATA_AND_BASE": partial(derive, Mech("CONCATENATE_DATA_AND_BASE", bytes(8))),
    "CONCATENATE_BASE_AND_KEY": partial(derive, Mech("CONCATENATE_BASE_AND_KEY", second=KNOWN)),
    "CONCATENATE_BASE_AND_KEY, as the second": lambda key: derive(Mech("CONCATENATE_BASE_AND_KEY", second=key), KNOWN),
    "EXTRACT_KEY_FROM_KEY": partial(derive, Mech("EXTRACT_KEY_FROM_KEY"))}


def descendants(key: Object, way: str, depth: int = DEPTH) -> dict[str, Object]:
    found = {way: key}
    for name, move in MOVES.items() if depth > 0 else ():
        with suppress(Refused):
            found |= descendants(move(key), f"{way}, {name}", depth - 1)
    return found


# ---- what a restriction must prevent

SEALED = Cipher(algorithms.AES(VALUE), modes.ECB()).encryptor().update(TEXT)


def encrypts(key: Object) -> bool:
    return library.use("encrypt", key, Mech("AES_ECB"), TEXT) == SEALED


def decrypts(key: Object) -> bool:
    return library.use("decrypt", key, Mech("AES_ECB"), SEALED) == TEXT


def unwraps(key: Object) -> bool:
    wrapped = aes_key_wrap_with_padding(VALUE, TEXT)
    return bool(library.make("unwrap", key, library.mechanism(Mech("AES_KEY_WRAP_KWP")), wrapped, c_size_t(len(wrapped)),
                             *template(SECRET)))


def leaves_without_trust(key: Object) -> bool:
    return bool(library.attribute(key, "VALUE") or library.wrap(UNTRUSTED, Mech("AES_KEY_WRAP_KWP"), key))


def leaves_in_a_stream(key: Object) -> bool:
    return bool(library.wrap(TRUSTED, Mech("AES_GCM"), key))


def leaves_behind_known_bytes(key: Object) -> bool:
    """A block of CBC then has only a part of the key, which wraps of known keys reveal."""
    wrapped = library.wrap(TRUSTED, Mech("AES_CBC_PAD"), key)
    return Cipher(algorithms.AES(WRAPPER), modes.CBC(bytes(BLOCK))).decryptor().update(wrapped).index(VALUE) % BLOCK != 0


def signs(key: Object) -> bool:
    return bool(library.use("sign", key, Mech("SHA256_RSA_PKCS"), TEXT))


def signs_by_decrypting(key: Object) -> bool:
    signature = library.use("decrypt", key, Mech("RSA_X_509"), TEXT.rjust(256, b"\0"))
    return pow(int.from_bytes(signature, "big"), 65537, RSA.public_numbers.n) == int.from_bytes(TEXT, "big")


Goal = Callable[[Object], bool]


def ways_to(goal: Goal, keys: dict[str, Object]) -> list[str]:
    ways = []
    for way, key in keys.items():
        with suppress(Refused):
            ways += [f"{goal.__name__.replace('_', ' ')}: {way}"] * goal(key)
    return ways


# ---- the table

class Row(NamedTuple):
    title: str
    make: Callable[[], Object]
    restriction: dict[str, Value]
    goals: list[Goal]
    binds_earlier: bool = True  # also the descendants from before the restriction
    is_stored: bool = True


GUARD = flags("WRAP_WITH_TRUSTED")
LEAVES: list[Goal] = [leaves_without_trust, leaves_in_a_stream, leaves_behind_known_bytes]
ENDS: list[dict[str, Value]] = [flags("DISABLED"), {"STATE": "DEACTIVATED"}, {"STATE": "COMPROMISED"}]
ROWS = [
    Row("a wrapping key", partial(make_aes, "WRAP"), flags("TRUSTED"), [decrypts, unwraps], binds_earlier=False),
    Row("a stored key", partial(make_aes, "EXTRACTABLE"), GUARD, LEAVES),
    Row("a session key", partial(make_aes, "EXTRACTABLE", token=False), GUARD, LEAVES, binds_earlier=False, is_stored=False),
    Row("a stored key", partial(make_aes, "EXTRACTABLE"), flags("EXTRACTABLE", False), LEAVES),
    *[Row("an AES key", partial(make_aes, "ENCRYPT"), end, [encrypts]) for end in ENDS],
    *[Row("an RSA key that only signs", make_rsa, end, [signs, signs_by_decrypting]) for end in ENDS]]


def check(row: Row) -> None:
    title, key = f"{row.title} with {row.restriction}", row.make()
    earlier = descendants(key, "before the restriction")
    # Only the copy of a key that may decrypt signs by decrypting, whatever the state is.
    report(f"{title}: without the restriction each goal is reached",
           [goal.__name__ for goal in row.goals if goal != signs_by_decrypting and not ways_to(goal, earlier)])
    del earlier["before the restriction"]
    changed = (officer if "TRUSTED" in row.restriction else library).change(key, **row.restriction)
    later = descendants(changed, "the key")
    keys = later | (earlier if row.binds_earlier else {})
    report(f"{title}: {len(keys)} descendants obey", [way for goal in row.goals for way in ways_to(goal, keys)])
    if row.is_stored:
        library.call("destroy", key.id)
        report(f"{title}: they obey after it is destroyed", [way for goal in row.goals for way in ways_to(goal, keys)])


def main() -> None:
    copying = re.findall(r"\(CKM_(\w+),.*MECH_COPIES_BASE", source("src/crypto/mech/table.c"))
    report("each derivation that copies its key is a move", [name for name in copying or ["none is found"] if name not in MOVES])
    free = descendants(make_aes("EXTRACTABLE"), "", 1)
    report("each derivation works with an unrestricted key", [name for name in copying if f", {name}" not in free])
    key = library.change(make_rsa(), DECRYPT=True)
    report("a key that may decrypt signs by decrypting", [] if signs_by_decrypting(key) else ["the signature is wrong"])
    for row in ROWS:
        check(row)


main()
