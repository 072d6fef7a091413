"""The checks of run-purposes.sh. Prints "ok: ..." or "FAILED: ..." for each.

    purposes.py BUILD
"""
import ctypes
import json
import os
import struct
import sys
from ctypes import byref, c_ulong
from typing import Any, Callable

from doors import Azure, Gateway, Kmip, Kubernetes, Transit, Xks
from kmip_steps import AES, block, creation
from kmip_wire import attribute, field
from native import Attribute, Command, Library, Mech, Module, Object, Refused, read, template
from wire import b64

BUILD = sys.argv[1]
COMMAND = Command(BUILD)
DATA = bytes(range(32))
PURPOSES = {"aes256-gcm96": "encrypt", "rsa-2048": "general", "ecdsa-p256": "sign", "ed25519": "sign", "hmac": "sign"}
CLOUDHSM_AES_GCM, AES_GCM, GENERATE_RANDOM = 0x80001087, 0x1087, 3


def expect(sentence: str, got: object, wanted: object) -> None:
    print(f"ok: {sentence}" if got == wanted else f"FAILED: {sentence}: {got!r} instead of {wanted!r}", flush=True)


def refuses(sentence: str, code: str, words: str, call: Callable[[], object]) -> None:
    """The module has its reason in its log."""
    try:
        expect(sentence, call(), "a refusal")
    except Refused as refusal:
        text = refusal.text or [line for line in read("module.log").decode().splitlines() if f"CKR_{refusal.code}" in line][-1]
        expect(sentence, (refusal.code, words if words in text else text), (code, words))


def purpose_of(label: str) -> list[str]:
    return [key["purpose"] for key in json.loads(COMMAND.key("show", label, "--json")) if "purpose" in key]


# ---- the gateway

def transit_answers(name: str, kind: str) -> list[object]:
    """Makes a key, and returns what each call says of it, apart from random values."""
    transit = Transit()
    answers: list[object] = []

    def ask(operation: str, **fields: Any) -> Any:
        try:
            data = transit.ask(operation.format(name), **fields)
        except Refused as refusal:
            answers.append((operation, refusal.code, str(refusal.text).replace(name, "NAME")))
            return {}
        answers.append((operation, sorted(data), data.get("valid")))
        return data

    ask("keys/{}", type=kind)
    sealed = ask("encrypt/{}", plaintext=b64(DATA)).get("ciphertext", f"vault:v1:{b64(DATA)}")
    ask("keys/{}/rotate")
    ask("decrypt/{}", ciphertext=sealed)
    ask("rewrap/{}", ciphertext=sealed)
    ask("datakey/plaintext/{}")
    for digest in ("sha1", "sha2-256", "sha3-512", "none"):
        for prehashed in (False, True):
            how = {"input": b64(DATA), "hash_algorithm": digest, "prehashed": prehashed, "signature_algorithm": "pkcs1v15"}
            ask("verify/{}", **how, signature=ask("sign/{}", **how).get("signature", sealed))
        how = {"input": b64(DATA), "algorithm": digest}
        ask("verify/{}", **how, hmac=ask("hmac/{}", **how).get("hmac", sealed))
    return answers


def check_transit() -> None:
    plain = {kind: transit_answers(f"plain-{kind}", kind) for kind in PURPOSES}
    expect("without the rule, Transit's keys have no purpose", purpose_of("plain-ed25519"), [])
    COMMAND.officer("partition", "rules", "apps", "--fixed-keys", "on")
    for kind, purpose in PURPOSES.items():
        fixed = transit_answers(f"fixed-{kind}", kind)
        expect(f"no call notices the rule with {kind}", [pair for pair in zip(fixed, plain[kind]) if pair[0] != pair[1]], [])
        expect(f"its purpose is {purpose}", purpose_of(f"fixed-{kind}"), [purpose])


def check_clouds(gateway: Gateway, name: str) -> None:
    COMMAND.limit("shop", f"encrypt,decrypt:{name}")
    xks, azure, kubernetes, transit = Xks(), Azure(), Kubernetes(gateway), Transit()
    expect("XKS needs only encrypt and decrypt", xks.decrypt(name, xks.encrypt(name, DATA)), DATA)
    expect("also for metadata", xks.ask(name, "metadata")["keyStatus"], "ENABLED")
    expect("so does Azure", azure.ask(name, 2, "unwrapkey", azure.ask(name, 2, "wrapkey", DATA)), DATA)
    expect("and Kubernetes", kubernetes.decrypt(kubernetes.encrypt(DATA)[0], kubernetes.status()), DATA)
    refuses("Transit names a right", "403", "lacks the right create", lambda: transit.ask(f"keys/{name}/rotate"))
    refuses("also for a new key", "403", "lacks the right create", lambda: transit.ask("keys/new"))
    refuses("and does not deny a foreign one", "403", "has no right", lambda: transit.ask("keys/plain-hmac"))
    COMMAND.key("generate", "--type", "aes:256", "--label=-")
    expect("no foreign label fails the check of a login", list(transit.ask("hash", input=b64(DATA))), ["sum"])


def check_kmip() -> None:
    kmip = Kmip()

    def create(name: str) -> str:
        return str(kmip.ask("Create", *creation(*AES, attribute("Name", name)))["UniqueIdentifier"].value)

    COMMAND.limit("shop", "create:db-*")
    made = create("db-1")
    refuses("Create names its right", "permissiondenied", "lacks the right create", lambda: create("other"))
    refuses("so does Get", "permissiondenied", "lacks the right export", lambda: kmip.get(made))
    refuses("Register does not blame the rule", "permissiondenied", "forbids it: the user shop lacks the right export",
            lambda: kmip.ask("Register", *creation(*AES, attribute("Name", "db-2")), field("SymmetricKey", [block(DATA)])))
    COMMAND.limit("shop", "export:db-1")
    expect("create alone has made a key for handing out", (type(kmip.get(made)), purpose_of("db-1")), (bytes, []))
    COMMAND.limit("shop", "create:db-3")
    refuses("Locate does not deny a foreign key", "permissiondenied", "has no right",
            lambda: kmip.ask("Locate", attribute("Name", "db-1")))
    COMMAND.officer("partition", "rules", "apps", "--hand-out", "off")
    create("db-3")
    expect("without the rule hand-out, the key stays and is fixed", purpose_of("db-3"), ["general"])


# ---- the module

def log_in(module: Module, user: str) -> None:
    pin = read("pins/co")
    module.ask("Logout")
    module.handles.clear()
    module.ask("LoginUser", c_ulong(1), pin, c_ulong(len(pin)), user.encode(), c_ulong(len(user)))


def cloudhsm_gcm(module: Module, verb: str, key: Object, data: bytes) -> bytes:
    parameter = struct.pack("6L", 0, 0, 0, 0, 0, 128)
    module.ask(f"{verb}Init", byref(Attribute(CLOUDHSM_AES_GCM, parameter, len(parameter))), module.handle(key))
    return module.output(f"{verb}Update", data, c_ulong(len(data))) + module.output(f"{verb}Final")


def message(module: Module, verb: str, key: Object, sealed: bytes) -> bytes:
    """Takes and returns an IV, the data and a tag."""
    iv, tag, data = ctypes.create_string_buffer(sealed[:12], 12), ctypes.create_string_buffer(sealed[-16:], 16), sealed[12:-16]
    parameter = struct.pack("6L", ctypes.addressof(iv), 12, 0, GENERATE_RANDOM * (verb == "Encrypt"), ctypes.addressof(tag), 128)
    module.ask(f"Message{verb}Init", byref(Attribute(AES_GCM, None, 0)), module.handle(key))
    try:
        out = module.output(f"{verb}Message", parameter, c_ulong(len(parameter)), None, c_ulong(0), data, c_ulong(len(data)))
    finally:
        module.ask(f"Message{verb}Final")
    return iv.raw + out + tag.raw


def check_gcm(module: Module, old: Object, fixed: Object) -> None:
    blank, denied = bytes(12) + DATA + bytes(16), "KEY_FUNCTION_NOT_PERMITTED"
    log_in(module, "use")
    sealed = [(old, message(module, "Encrypt", old, blank))]
    refuses("the purpose encrypt takes no IV of the module", denied, "node's IV", lambda: message(module, "Encrypt", fixed, blank))
    log_in(module, "encrypt")
    refuses("nor does the right", denied, "lacks the right use", lambda: message(module, "Encrypt", old, blank))
    sealed += [(key, cloudhsm_gcm(module, "Encrypt", key, DATA)) for key in (old, old, fixed)]
    refuses("CloudHSM's GCM only encrypts with it", denied, "lacks the right decrypt",
            lambda: cloudhsm_gcm(module, "Decrypt", *sealed[-1]))
    log_in(module, "decrypt")
    expect("the right decrypt opens all of it, in parts", {cloudhsm_gcm(module, "Decrypt", *each) for each in sealed}, {DATA})
    expect("and as messages", {message(module, "Decrypt", *each)[12:-16] for each in sealed}, {DATA})


def check_module() -> None:
    COMMAND.key("generate", "--type", "aes:256", "--label", "gcm-old")
    COMMAND.key("generate", "--type", "aes:256", "--label", "gcm-fixed", "--purpose", "encrypt")
    COMMAND.key("generate", "--type", "aes:256", "--label", "foreign")
    with open("admin/client.yaml", "a", encoding="ascii") as file:
        file.write("pkcs11:\n  dialect: cloudhsm\n")
    os.environ["QUADHSM_LOG"] = "stderr"
    sys.stderr = sys.stdout
    with open("module.log", "ab") as log:
        os.dup2(log.fileno(), 2)
    library = Library(BUILD)
    module = Module(BUILD, library)
    old, fixed, foreign = [library.find(LABEL=label)[0] for label in ("gcm-old", "gcm-fixed", "foreign")]
    held = module.handle(foreign)
    log_in(module, "use")
    refuses("the next user gets no cached search", "FUNCTION_REJECTED", "no right on 'foreign'", lambda: module.handle(foreign))
    expect("and no cached object", module.lib.C_GetObjectSize(module.session, held, byref(c_ulong())) != 0, True)
    refuses("a new key names its right", "TOKEN_WRITE_PROTECTED", "lacks the right create", lambda: module.ask(
        "GenerateKey", module.mechanism(Mech("AES_KEY_GEN")), *template({"TOKEN": True, "LABEL": "gcm", "VALUE_LEN": 32}),
        byref(c_ulong())))
    refuses("so does a change", "ACTION_PROHIBITED", "lacks the right manage", lambda: module.ask("DestroyObject", module.handle(old)))
    refuses("a key that counts as fixed has no copy", "ACTION_PROHIBITED", "fixed key", lambda: module.copy(old))
    check_gcm(module, old, fixed)


def main() -> None:
    check_module()
    gateway = Gateway(BUILD, "fixed-aes256-gcm96")
    check_transit()
    check_clouds(gateway, "fixed-aes256-gcm96")
    check_kmip()
    gateway.stop()


main()
