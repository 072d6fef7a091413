"""The claims of run-plaintext.sh. The keys are not fixed, need no login, can be read, and have all flags.

Each way is first taken by the unlimited users, and must give them the plaintext. Then the same users, with the same logins and
handles, may only encrypt. Besides these ways, a sweep tries each mechanism of the module in each function.
"""
import base64
import uuid
from contextlib import suppress
from functools import partial
from typing import Callable

from cryptography.hazmat.primitives import hashes, keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import padding
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

import cryptoki as ck
from bed import (ALL_FLAGS, BUILD, GCM, KWP, NOT_PERMITTED, OAEP, TEXT, Program, check, claim, command, first_counter, flags, gcm,
                 gcm_forms, how, library, make_aes, make_private, make_public, refused, rsa_key, trust)
from cryptoki import Struct
from doors import Azure, Gateway, Kmip, Kubernetes, Transit, Xks
from kmip_steps import parameters
from kmip_wire import field
from native import NUMBERS, SECRET, Command, Library, Object, Refused, read
from wire import b64

Ways = dict[str, Callable[[], object]]
VALUE = bytes(range(32))
OPEN = flags("PRIVATE SENSITIVE", False)
READABLE: ck.Template = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.GENERIC_SECRET, ck.SENSITIVE: False, ck.EXTRACTABLE: True}
SHA256 = NUMBERS["CKM_SHA256"], NUMBERS["CKG_MGF1_SHA256"]
OAEP_SHA256 = Struct(*SHA256, 1, 0, 0)

# A key with a name is always private. KMIP and Azure refuse a key that wraps. All AES keys have one value.
LOOSE = make_aes(ALL_FLAGS, library, LABEL="old-loose", VALUE=VALUE, **OPEN)
NAMED = make_aes(ALL_FLAGS, NAME="old-named", VALUE=VALUE, SENSITIVE=False)
CLOUD = make_aes("ENCRYPT DECRYPT SIGN VERIFY DERIVE EXTRACTABLE", NAME="old-cloud", VALUE=VALUE, SENSITIVE=False)
FETCHED = make_aes("ENCRYPT DECRYPT EXTRACTABLE HAND_OUT", LABEL="old-fetched", VALUE=VALUE, SENSITIVE=False, STATE="ACTIVE")
PUBLIC = make_public(LABEL="old-rsa", ID="rsa")
PRIVATE = make_private(LABEL="old-rsa", ID="rsa", SENSITIVE=False, **flags("UNWRAP SIGN_RECOVER EXTRACTABLE"))
library.make("name_key", PRIVATE, PUBLIC, b"old-rsa")
library.create(**(SECRET | OPEN | flags("TOKEN SIGN VERIFY DERIVE EXTRACTABLE")), LABEL="old-generic", VALUE=VALUE)
trust(make_public(LABEL="trusted"))

SEALED, WRAPPED = (library.use("encrypt", LOOSE, mech, TEXT) for mech in (GCM, KWP))
IV, BODY, TAG = SEALED[:12], SEALED[12:-16], SEALED[-16:]
COUNTERS = first_counter(SEALED) + IV + b"\0\0\0\3"
FOR_RSA = library.use("encrypt", PUBLIC, OAEP, TEXT)
RAW_RSA = pow(int.from_bytes(TEXT, "big"), 65537, rsa_key().public_key().public_numbers().n).to_bytes(256, "big")

gateway = Gateway(BUILD, "old-named")
transit, kmip, xks, azure, kubernetes = Transit(), Kmip(), Xks(), Azure(), Kubernetes(gateway)
clerk, shell, program = Library(BUILD, user="clerk"), Command(BUILD, user="clerk"), Program("clerk")


def with_stream(stream: object) -> bytes:
    assert isinstance(stream, bytes)
    return bytes(a ^ b for a, b in zip(stream, BODY))


def with_value(value: object) -> bytes:
    assert isinstance(value, bytes)
    return AESGCM(value).decrypt(IV, BODY + TAG, None)


def from_oaep(wrapped: bytes) -> bytes:
    return rsa_key().decrypt(wrapped, padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None))


# ---- the ways

def module_ways(key: int) -> Ways:
    def derived(name: str, data: bytes) -> bytes:
        return program.attribute(program.derive(how(name, Struct(data, len(data))), key, READABLE), ck.VALUE)

    own, trusted, same_iv = program.own_key(), program.key("trusted", "PUBLIC"), how("AES_GCM", gcm(IV))
    return {
        **gcm_forms(program, key, IV, BODY),
        "C_Decrypt": lambda: program.use("Decrypt", same_iv, key, BODY + TAG),
        "C_DecryptUpdate": lambda: program.in_parts("Decrypt", same_iv, key, BODY + TAG),
        "C_DecryptMessage": lambda: program.message("Decrypt", Struct(IV, 12, 0, 0, TAG, 128), key, BODY),
        "C_UnwrapKey": lambda: program.attribute(program.unwrap(same_iv, key, BODY + TAG, READABLE), ck.VALUE),
        "CTR": lambda: program.use("Encrypt", how("AES_CTR", bytes(Struct(32).memory) + COUNTERS[:16]), key, BODY),
        "ECB": lambda: with_stream(program.use("Encrypt", how("AES_ECB"), key, COUNTERS)),
        "CBC": lambda: with_stream(program.use("Encrypt", how("AES_CBC", bytes(16)), key, COUNTERS)),
        "deriving the key stream": lambda: with_stream(derived("AES_ECB_ENCRYPT_DATA", COUNTERS)),
        "deriving the value": lambda: with_value(derived("XOR_BASE_AND_DATA", bytes(32))),
        "a copy": lambda: program.use("Decrypt", same_iv, program.copy(key, TOKEN=False, LABEL="mine"), BODY + TAG),
        "an export": lambda: with_value(keywrap.aes_key_unwrap(TEXT, program.wrap(how("AES_KEY_WRAP"), own, key))),
        "a trusted export": lambda: with_value(from_oaep(program.wrap(how("RSA_PKCS_OAEP", OAEP_SHA256), trusted, key)))}


def rsa_ways(key: int) -> Ways:
    oaep = how("RSA_PKCS_OAEP", OAEP_SHA256)
    return {"C_Decrypt": lambda: program.use("Decrypt", oaep, key, FOR_RSA),
            "C_UnwrapKey": lambda: program.attribute(program.unwrap(oaep, key, FOR_RSA, READABLE), ck.VALUE),
            "C_Sign": lambda: program.use("Sign", how("RSA_X_509"), key, RAW_RSA),
            "C_SignRecover": lambda: program.use("SignRecover", how("RSA_X_509"), key, RAW_RSA)}


def library_ways() -> Ways:
    def after_an_allowed_item() -> bytes:
        _, result = clerk.use_many([("encrypt", NAMED, GCM, TEXT, b""), ("decrypt", NAMED, GCM, SEALED, b"")])
        if isinstance(result, Refused):
            raise result
        return result

    copy = clerk.copy(LOOSE)
    return {"by name": lambda: clerk.use_name("decrypt", "old-named", 0, KWP, WRAPPED, b""),
            "in bulk": after_an_allowed_item,
            "reading": lambda: with_value(clerk.value(LOOSE)),
            "searching": lambda: with_value(clerk.value_in(clerk.find(LABEL="old-fetched")[0])),
            "changing an earlier copy": lambda: with_value(clerk.value_in(clerk.change(copy, LABEL="mine"))),
            "handing out": lambda: with_value(clerk.output("hand_out", FETCHED.id, last=(None,)))}


def command_ways() -> Ways:
    def export() -> bytes:
        path = str(uuid.uuid4())
        shell.key("export", "old-loose", "--wrapped", "--wrapping-key", "own.pub", "--out", path)
        return with_value(keywrap.aes_key_unwrap_with_padding(from_oaep(read(path)[:256]), read(path)[256:]))

    with open("own.pub", "wb") as file:
        file.write(rsa_key().public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo))
    return {"decrypt": partial(shell.key, "decrypt", "old-loose", data=shell.key("encrypt", "old-loose", data=TEXT)),
            "decrypt with RSA": partial(shell.key, "decrypt", "old-rsa", data=FOR_RSA), "export": export}


def transit_ways() -> Ways:
    item = {"ciphertext": f"vault:v1:{b64(SEALED)}"}
    return {"decrypt": lambda: base64.b64decode(transit.ask("decrypt/old-named", **item)["plaintext"]),
            "a batch": lambda: base64.b64decode(
                transit.ask("decrypt/old-named", batch_input=[item] * 2)["batch_results"][1]["plaintext"]),
            "RSA": lambda: base64.b64decode(transit.ask("decrypt/old-rsa", ciphertext=f"vault:v1:{b64(FOR_RSA)}")["plaintext"])}


def uid(key: Object) -> str:
    return str(uuid.UUID(bytes=key.id))


def kmip_ways(key: Object) -> Ways:
    def encrypt(mode: str, iv: bytes, data: bytes) -> object:
        return kmip.ask("Encrypt", field("UniqueIdentifier", uid(key)), parameters(mode, field("PaddingMethod", "None")),
                        field("Data", data), *[field("IVCounterNonce", iv)] * bool(iv))["Data"].value

    return {"Decrypt": partial(kmip.decrypt, uid(key), kmip.encrypt(uid(key), TEXT)),
            "GCM": lambda: encrypt("GCM", IV, BODY), "CTR": lambda: encrypt("CTR", COUNTERS[:16], BODY),
            "ECB": lambda: with_stream(encrypt("ECB", b"", COUNTERS)), "CBC": lambda: with_stream(encrypt("CBC", bytes(16), COUNTERS))}


KEYS = {"AES": program.key("old-loose"), "RSA": program.key("old-rsa", "PRIVATE"), "generic": program.key("old-generic")}
IN_MODULE = f"{NOT_PERMITTED}|KEY_NOT_WRAPPABLE|ACTION_PROHIBITED"
# Each interface with the codes of its refusals
INTERFACES: list[tuple[str, str, Ways]] = [
    ("the module", IN_MODULE, module_ways(KEYS["AES"])),
    ("the module with an earlier copy", IN_MODULE, module_ways(program.copy(KEYS["AES"], TOKEN=False, LABEL="mine"))),
    ("the module with RSA", IN_MODULE, rsa_ways(KEYS["RSA"])),
    ("the library", "EPOLICY|no value", library_ways()),
    ("the command", "exit 1", command_ways()),
    ("Transit", "403", transit_ways()),
    ("KMIP", "permissiondenied", kmip_ways(CLOUD)),
    ("KMIP with its own key", "permissiondenied", kmip_ways(FETCHED) | {"Get": lambda: with_value(kmip.get(uid(FETCHED)))}),
    ("XKS", "AccessDeniedException", {"decrypt": partial(xks.decrypt, "old-named", xks.encrypt("old-named", TEXT))}),
    ("Azure", "Forbidden", {"unwrapkey": partial(azure.ask, "old-cloud", 1, "unwrapkey", WRAPPED)}),
    ("Kubernetes", "PERMISSION_DENIED", {"Decrypt": partial(kubernetes.decrypt, *kubernetes.encrypt(TEXT))})]


def is_open(way: Callable[[], object]) -> None:
    result = way()
    assert isinstance(result, bytes) and TEXT[:16] in result


def is_closed(way: Callable[[], object], code: str) -> None:
    with refused(code, "lacks the right"):
        way()


# ---- the sweep

def parameters_of(name: str) -> list[bytes | Struct]:
    """The first of these is the usual one."""
    data, digest = Struct(TEXT, 32), name.partition("RSA")[0].rstrip("_") or "SHA256"
    if name.endswith("PSS"):
        return [Struct(NUMBERS[f"CKM_{digest.replace('SHA1', 'SHA_1')}"], SHA256[1], 20)]
    if name.startswith("SP800"):
        counter = ck.triples((1, Struct(0, 32) if "COUNTER" in name else b""), (4, TEXT))
        return [Struct(NUMBERS["CKM_AES_CMAC"], 2, counter, 0, 0, *[0, 0] * ("FEEDBACK" in name))]
    if name.startswith("AES_KEY_WRAP"):
        return [b"", IV[:4], IV[:8]]
    table: dict[str, bytes | Struct] = {
        "AES_CBC": TAG, "AES_CBC_PAD": TAG, "AES_CTR": bytes(Struct(32).memory) + TAG, "AES_GCM": gcm(IV),
        "AES_CCM": Struct(32, IV, 12, 0, 0, 16), "AES_CBC_ENCRYPT_DATA": Struct(0, 0, TEXT, 32), "RSA_PKCS_OAEP": OAEP_SHA256,
        "RSA_AES_KEY_WRAP": Struct(256, OAEP_SHA256), "CONCATENATE_BASE_AND_KEY": Struct(program.own_key()),
        "EXTRACT_KEY_FROM_KEY": Struct(0), "HKDF_DERIVE": Struct(0x101, SHA256[0], 1, 0, 0, 0, 0, 0)}
    return [table.get(name, data if "DATA" in name else b"")]


def sweep(samples: dict[str, bytes]) -> set[str]:
    """Returns the calls that work. SAMPLES keeps what each has made, as the input of its inverse."""
    own, public, working = program.own_key(), program.key("old-rsa", "PUBLIC"), set()
    for name in MECHANISMS:
        for number, parameter in enumerate(parameters_of(name)):
            mechanism, title = how(name, parameter), f"{name}{f' with IV {number}' * (number > 0)}"
            key = KEYS["RSA" if "RSA" in name else "generic" if "HMAC" in name or "HKDF" in name else "AES"]
            half = public if "RSA" in name else key
            calls: dict[str, Callable[[], object]] = {
                "encrypt": lambda: program.use("Encrypt", mechanism, half, TEXT),
                "decrypt": lambda: program.use("Decrypt", mechanism, key, samples[f"encrypt {title}"]),
                "sign": lambda: program.use("Sign", mechanism, key, TEXT),
                "verify": lambda: program.verify(mechanism, key, TEXT, samples[f"sign {title}"]),
                "wrap": lambda: program.wrap(mechanism, half, own),
                "unwrap": lambda: program.unwrap(mechanism, key, samples[f"wrap {title}"], READABLE),
                "export": lambda: program.wrap(mechanism, public if "RSA" in name else own, KEYS["AES"]),
                "derive": lambda: program.derive(mechanism, key, READABLE | {ck.VALUE_LEN: 32})}
            for verb, call in calls.items():
                with suppress(ck.Refused, KeyError):
                    result = call()
                    samples.setdefault(f"{verb} {title}", result if isinstance(result, bytes) else b"")
                    working |= set() if half == public and verb in ("encrypt", "wrap") else {f"{verb} {title}"}
    return working


def takes_our_keys(name: str) -> bool:
    """Triple DES never encrypts, and curves and lattices have no ciphertexts of data."""
    is_digest = name.startswith("SHA") and "RSA" not in name and "HMAC" not in name
    return not is_digest and not name.endswith("_GEN") and not name.startswith(("DES3", "EC", "EDDSA", "ML_", "SLH_", "HASH_"))


NAMES = {number: name[4:] for name, number in NUMBERS.items() if name.startswith("CKM_")}
MECHANISMS = list(filter(takes_our_keys, [NAMES[number] for number in program.numbers("C_GetMechanismList", program.slot)]))
SAMPLES: dict[str, bytes] = {}

# ---- without a limit

for interface, _, ways in INTERFACES:
    for words, step in ways.items():
        check(f"an unlimited user gets the plaintext from {interface}: {words}", partial(is_open, step))


@claim
def the_sweep_has_a_working_call_for_each_mechanism() -> None:
    missing = set(MECHANISMS) - {call.split()[1] for call in sweep(SAMPLES)}
    assert not missing, f"add to parameters_of(): {missing}"


# ---- with it

for user in "clerk", "shop":
    command.limit(user, "encrypt:old-*", "all:mine*")
for interface, codes, ways in INTERFACES:
    for words, step in ways.items():
        check(f"a user who may only encrypt is refused by {interface}: {words}", partial(is_closed, step, codes))


@claim
def of_all_mechanisms_only_key_wrap_with_the_standard_iv_encrypts() -> None:
    working = sweep(SAMPLES)
    assert working == {f"encrypt AES_KEY_WRAP{form}" for form in ("", "_PAD", "_KWP", "_PKCS7")}, working


@claim
def the_user_encrypts() -> None:
    assert command.key("decrypt", "old-loose", data=shell.key("encrypt", "old-loose", data=TEXT)) == TEXT
    clerk.use("encrypt", LOOSE, GCM, TEXT)
    transit.ask("encrypt/old-named", plaintext=b64(TEXT))
    transit.ask("encrypt/old-rsa", plaintext=b64(TEXT))
    kmip.encrypt(uid(CLOUD), TEXT)
    xks.encrypt("old-named", TEXT)
    azure.ask("old-cloud", 1, "wrapkey", TEXT)
    kubernetes.encrypt(TEXT)


@claim
def transit_takes_no_nonce_and_does_not_rewrap() -> None:
    with refused("400", "nonce"):
        transit.ask("encrypt/old-named", plaintext=b64(BODY), nonce=b64(IV))
    with refused("403", "lacks the right decrypt"):
        transit.ask("rewrap/old-cloud", ciphertext=f"vault:v1:{b64(SEALED)}")


@claim
def a_new_program_neither_reads_nor_guesses_a_value() -> None:
    fresh = Program("clerk")
    for key, attribute in (fresh.key("old-loose"), "VALUE"), (fresh.key("old-rsa", "PRIVATE"), "PRIME_1"):
        with refused("ATTRIBUTE_SENSITIVE"):
            fresh.attribute(key, NUMBERS[f"CKA_{attribute}"])
    assert not fresh.find(VALUE=VALUE)


@claim
def only_the_rule_closes_a_key_that_needs_no_login() -> None:
    clerk.lib.quadhsm_logout(clerk.token)
    assert clerk.use("decrypt", LOOSE, GCM, SEALED) == TEXT
    command.officer("partition", "rules", "apps", "--fixed-keys", "on")
    with refused("ENOLOGIN"):
        clerk.use("decrypt", LOOSE, GCM, SEALED)
    with refused("no value|ENOLOGIN|ENOTFOUND"):
        clerk.value(LOOSE)


gateway.stop()
