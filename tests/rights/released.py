"""The claims of run-released.sh.

    released.py before|during|after BUILD

BUILD has the command, the module and the gateway. After the upgrade, the users clerk and shop may only encrypt with "orders".
"""
import pickle
import sys
import uuid
from functools import partial
from typing import Callable

from bed import NOT_PERMITTED, TEXT, Program, check, claim, command, gcm, how, lacks, library, purpose_of, refused
from doors import Azure, Gateway, Kmip, Kubernetes, Transit, Xks
from native import Command, read
from wire import b64, wait_for

STAGE, CLIENTS = sys.argv[1:]
gateway = Gateway(CLIENTS, "orders")
transit, kmip, xks, azure, kubernetes = Transit(), Kmip(), Xks(), Azure(), Kubernetes(gateway)
shell, program = Command(CLIENTS, user="clerk"), Program("clerk", build=CLIENTS)
KEY, UID = program.key("orders"), str(uuid.UUID(bytes=library.find(LABEL="orders")[0].id))


def encrypt() -> dict[str, object]:
    return {"command": shell.key("encrypt", "orders", data=TEXT), "module": program.use("Encrypt", how("AES_KEY_WRAP"), KEY, TEXT),
            "Transit": transit.ask("encrypt/orders", plaintext=b64(TEXT))["ciphertext"], "KMIP": kmip.encrypt(UID, TEXT)}


def decryptions() -> dict[str, tuple[str, Callable[[], object]]]:
    """Each interface, with its code for a missing right."""
    made = pickle.loads(read("ciphertexts"))
    return {"the command": ("exit 1", lambda: shell.key("decrypt", "orders", data=made["command"])),
            "the module": (NOT_PERMITTED, lambda: program.use("Decrypt", how("AES_KEY_WRAP"), KEY, made["module"])),
            "Transit": ("403", lambda: transit.ask("decrypt/orders", ciphertext=made["Transit"])["plaintext"]),
            "KMIP": ("permissiondenied", lambda: kmip.decrypt(UID, made["KMIP"])),
            "XKS": ("AccessDeniedException", lambda: xks.decrypt("orders", made["XKS"])),
            "Azure": ("Forbidden", lambda: azure.ask("orders", 1, "unwrapkey", made["Azure"])),
            "Kubernetes": ("PERMISSION_DENIED", lambda: kubernetes.decrypt(*made["Kubernetes"]))}


def each_interface_decrypts() -> None:
    assert all(decrypt() in (TEXT, b64(TEXT)) for _, decrypt in decryptions().values())


def is_bound(code: str, decrypt: Callable[[], object]) -> None:
    with refused(code, lacks("decrypt", "orders")):
        decrypt()


def transit_makes(name: str, purpose: str) -> None:
    transit.ask(f"keys/{name}")
    wait_for(lambda: bool(library.find(LABEL=name)))
    assert purpose_of(library.find(LABEL=name)[0]) == purpose


def a_forbidden_key_is_omitted_and_never_missing() -> None:
    assert b"bills" not in shell.key("list") and program.find(KEY_TYPE="CKK_AES") == [KEY]
    with refused("exit 1", lacks("", "bills")):
        shell.key("show", "bills")
    with refused(NOT_PERMITTED):
        program.key("bills")
    with refused("403", "right"):
        transit.ask("encrypt/bills", plaintext=b64(TEXT))


def changes_need_their_rights() -> None:
    with refused("exit 1", lacks("manage", "orders")):
        shell.key("destroy", "orders", "--yes")
    with refused("403", lacks("create", "orders")):
        transit.ask("keys/orders/rotate")


def the_rule_binds_the_shared_pin() -> None:
    shared = Program(build=CLIENTS)
    key = shared.key("orders")
    with refused("0x10"):  # CKR_ATTRIBUTE_READ_ONLY
        shared.copy(key, TOKEN=False)
    with refused("KEY_NOT_WRAPPABLE"):
        shared.wrap(how("AES_KEY_WRAP"), shared.own_key(), key)
    with refused("MECHANISM_PARAM_INVALID"):
        shared.use("Encrypt", how("AES_GCM", gcm(bytes(12))), key, TEXT)
    shared.use("Encrypt", how("AES_ECB"), shared.key("after"), TEXT)


def before() -> None:
    with open("ciphertexts", "wb") as file:
        pickle.dump(encrypt() | {"XKS": xks.encrypt("orders", TEXT), "Azure": azure.ask("orders", 1, "wrapkey", TEXT),
                                 "Kubernetes": kubernetes.encrypt(TEXT)}, file)


def during() -> None:
    claim(each_interface_decrypts)
    check("the new gateway makes a key without a purpose", partial(transit_makes, "during", "none"))


def after() -> None:
    check("the release's clients encrypt", encrypt)
    for interface, (code, decrypt) in decryptions().items():
        check(f"{interface} of the release does not decrypt", partial(is_bound, code, decrypt))
    claim(a_forbidden_key_is_omitted_and_never_missing)
    claim(changes_need_their_rights)
    for user in "clerk", "shop":
        command.limit(user, "decrypt:orders", "create:after")
    check("with the right, each interface decrypts what the release has encrypted", each_interface_decrypts)
    check("the release's gateway makes a fixed key", partial(transit_makes, "after", "general"))
    claim(the_rule_binds_the_shared_pin)


{"before": before, "during": during, "after": after}[STAGE]()
gateway.stop()
