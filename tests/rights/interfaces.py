"""The claims of run-interfaces.sh. The users shop, billing and db1 come through the gateway, and db1 has a folder."""
import json
import re
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

import clouds
import cryptoki as ck
import wire
from bed import (ALL_FLAGS, BUILD, GCM, NOT_PERMITTED, TEXT, Program, claim, command, first_counter, gcm, how, lacks, library,
                 make_aes, purpose_of, refused, under_rule)
from doors import Azure, Gateway, Https, Kmip, Kubernetes, Transit, Xks
from kmip_steps import ACTIVE, AES, block, creation
from kmip_wire import Item, attribute, field
from native import Library, Object
from wire import b64

SEARCH_AGE_S, ATTRIBUTE_AGE_S = 0.1, 3
ORDERS = make_aes(NAME="orders")
make_aes(NAME="bills")
gateway = Gateway(BUILD, "orders")


# ---- logins and caches

def follows_at_once(user: str, code: str, *uses: Callable[[], object]) -> None:
    command.unlimit(user)
    assert all(use() for use in uses)
    for _ in range(2):
        command.limit(user, "verify:orders")
        for use in uses:
            with refused(code, "lacks the right encrypt"):
                use()
        command.po("rights", "grant", user, "encrypt,decrypt", "orders")
        assert all(use() for use in uses)


@claim
def a_ticket_follows_each_change_and_stays_valid() -> None:
    clerk = Library(BUILD, user="clerk")
    follows_at_once("clerk", "EPOLICY", lambda: clerk.use("encrypt", ORDERS, GCM, TEXT))


@claim
def so_do_a_bearer_token_and_a_session_token() -> None:
    bearer, session = Transit(), Transit()
    session.headers = {"X-Vault-Token": Https("transit", "shop.crt").post("/v1/auth/cert/login", b"{}", {})[1]["auth"]["client_token"]}
    follows_at_once("shop", "403", lambda: bearer.ask("encrypt/orders", plaintext=b64(TEXT)),
                    lambda: session.ask("encrypt/orders", plaintext=b64(TEXT)))


@claim
def so_do_the_open_connections_of_the_other_protocols() -> None:
    kmip, xks, azure, kubernetes = Kmip(), Xks(), Azure(), Kubernetes(gateway)
    follows_at_once("shop", "permissiondenied|AccessDeniedException|Forbidden|PERMISSION_DENIED",
                    lambda: kmip.encrypt(str(uuid.UUID(bytes=ORDERS.id)), TEXT), lambda: xks.encrypt("orders", TEXT),
                    lambda: azure.ask("orders", 1, "wrapkey", TEXT), lambda: kubernetes.encrypt(TEXT))


@claim
def so_do_a_handle_of_the_module_and_an_operation_that_has_begun() -> None:
    program = Program("clerk")
    key = program.key("orders")
    follows_at_once("clerk", NOT_PERMITTED, lambda: program.use("Encrypt", how("AES_KEY_WRAP"), key, TEXT))
    program.call("C_EncryptInit", program.handle, how("AES_KEY_WRAP"), key)
    command.po("rights", "revoke", "clerk", "encrypt,decrypt,verify", "orders")
    with refused(NOT_PERMITTED):
        program.output("C_Encrypt", TEXT, len(TEXT))


@claim
def the_module_forgets_searches_and_attributes_in_time() -> None:
    make_aes("ENCRYPT EXTRACTABLE", LABEL="readable", VALUE=TEXT, SENSITIVE=False)
    command.unlimit("clerk")
    program = Program("clerk")
    key, readable = program.key("orders"), program.key("readable")
    assert key in program.find() and program.attribute(readable, ck.VALUE) == TEXT
    command.limit("clerk", "encrypt:readable")
    time.sleep(2 * SEARCH_AGE_S)
    assert program.find() == [readable]
    with refused("FUNCTION_REJECTED"):
        program.key("orders")
    time.sleep(ATTRIBUTE_AGE_S)
    with refused("ACTION_PROHIBITED"):
        program.attribute(key, ck.LABEL)
    with refused("ATTRIBUTE_SENSITIVE"):
        program.attribute(readable, ck.VALUE)
    command.limit("clerk", "encrypt:orders")
    program.use("Encrypt", how("AES_KEY_WRAP"), key, TEXT)


@claim
def concurrent_callers_of_a_gateway_do_not_share_rights() -> None:
    def statuses(user: str) -> set[int]:
        with wire.connect() as link:
            return {wire.exchange(link, wire.request("POST", "transit/decrypt/orders", wire.token_of(user), body)).status
                    for _ in range(40)}

    command.limit("shop", "encrypt:orders")
    command.limit("billing", "decrypt:orders")
    body = {"ciphertext": Transit().ask("encrypt/orders", plaintext=b64(TEXT))["ciphertext"]}
    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(statuses, ["shop", "billing"] * 4)) == [{403}, {200}] * 4


# ---- Transit

@claim
def transit_omits_a_forbidden_key_and_never_calls_it_missing() -> None:
    def ask(method: str, path: str, body: object = None) -> wire.Answer:
        return wire.ask(wire.request(method, f"transit/{path}", wire.token_of("shop"), body))

    command.limit("shop", "all:orders")
    assert wire.expect(ask("LIST", "keys"), 200)["keys"] == ["orders"]
    for method, path in [("GET", "keys/bills"), ("POST", "keys/bills"), ("POST", "keys/bills/rotate"),
                         ("POST", "keys/bills/config"), ("POST", "keys/new")]:
        wire.expect(ask(method, path), 403, "right")
    wire.expect(ask("POST", "encrypt/bills", {"plaintext": b64(TEXT)}), 403, "right")
    wire.expect(ask("POST", "encrypt/new", {"plaintext": b64(TEXT)}), 400, "not found")  # It really does not exist.


@claim
def transit_says_that_a_label_takes_a_name_only_in_its_folder() -> None:
    make_aes(LABEL="receipts")
    command.unlimit("shop")
    wire.expect(wire.ask(wire.request("POST", "transit/keys/receipts", wire.token_of("shop"), None)), 400, "another key has this label")
    make_aes(LABEL="invoices", FOLDER="db2")
    Transit().ask("keys/invoices")


@claim
def under_the_rule_no_other_mode_opens_a_ciphertext_of_transit() -> None:
    command.unlimit("shop")
    with under_rule():
        Transit().ask("keys/cards")
    sealed, program = library.use_name("encrypt", "cards", 0, GCM, TEXT, b""), Program()
    key = program.key("cards")
    with refused(NOT_PERMITTED):
        program.use("Encrypt", how("AES_CTR", bytes(ck.Struct(32).memory) + first_counter(sealed)), key, sealed[12:-16])


# ---- KMIP

def create(kmip: Kmip, *attributes: Item) -> Item:
    return kmip.ask("Create", *creation(*AES, ACTIVE, attribute("Cryptographic Usage Mask", 12), *attributes))["UniqueIdentifier"]


def object_of(uid: Item) -> Object:
    return library.make("read", uuid.UUID(str(uid.value)).bytes)


@claim
def create_alone_makes_a_key_for_handing_out_and_export_gets_it() -> None:
    kmip = Kmip()
    command.limit("shop", "create:disk*")
    uid = create(kmip, attribute("Name", "disk"))
    assert library.attribute(object_of(uid), "HAND_OUT") == b"\1"
    with refused("permissiondenied", lacks("export", "disk")):
        kmip.ask("Get", uid)
    with refused("permissiondenied", lacks("create", "tape")):
        create(kmip, attribute("Name", "tape"))
    with refused("permissiondenied", lacks("export", "disk2")):
        kmip.ask("Register", *creation(*AES, attribute("Name", "disk2")), field("SymmetricKey", [block(TEXT)]))
    command.limit("shop", "export:disk")
    kmip.ask("Get", uid)


@claim
def a_folder_keeps_keys_without_a_name_and_replaced_ones() -> None:
    db1, shop = Kmip("db1.crt"), Kmip()
    command.limit("shop", "all:*")
    uids = [create(db1), create(db1, attribute("Name", "table"))]
    uids.append(db1.ask("Rekey", uids[1])["UniqueIdentifier"])
    assert {uid.value for uid in db1.ask("Locate").all("UniqueIdentifier")} == {uid.value for uid in uids}
    for uid in uids:
        db1.ask("Get", uid)
        assert uid not in shop.ask("Locate").all("UniqueIdentifier")
        for operation in "Get", "GetAttributes", "Rekey", "Destroy":
            with refused("permissiondenied", "right.* on 'db1/"):
                shop.ask(operation, uid)
    with refused("permissiondenied", lacks("", "db1/table")):
        shop.ask("Locate", attribute("Name", "table"))


@claim
def rights_on_a_name_follow_both_keys_through_rekey() -> None:
    db1, shop = Kmip("db1.crt"), Kmip()
    command.limit("shop", "export:db1/volume", "all:pool-*")
    old = create(db1, attribute("Name", "volume"))
    for uid in old, db1.ask("Rekey", old)["UniqueIdentifier"]:
        shop.ask("Get", uid)
    own = create(shop, attribute("Name", "pool-1"))
    shop.ask("Rekey", own)
    shop.ask("Get", own)


@claim
def a_key_of_kmip_that_stays_is_fixed() -> None:
    assert purpose_of(object_of(create(Kmip("db1.crt"), attribute("Extractable", False)))) == "general"


# ---- the clouds and Kubernetes

@claim
def encrypt_and_decrypt_are_enough_for_azure_and_kubernetes() -> None:
    command.limit("shop", "encrypt,decrypt:orders")
    azure, kubernetes = Azure(), Kubernetes(gateway)
    assert azure.ask("orders", 1, "unwrapkey", azure.ask("orders", 1, "wrapkey", TEXT)) == TEXT
    assert kubernetes.status() and kubernetes.decrypt(*kubernetes.encrypt(TEXT)) == TEXT
    with refused("Forbidden", "right"):
        azure.ask("bills", 1, "wrapkey", TEXT)


@claim
def gateway_connect_gives_aws_the_key_of_its_health_check() -> None:
    make_aes(NAME="xks-health")
    wire.expect(clouds.xks("health"), 403, "xks-health")
    printed = command.po("gateway", "connect", "aws", "--for", "xks", "--role", "cu", "--gateway", "gateway", "--host",
                         str(wire.ADDRESS.hostname), "--access-key", "--allow", "encrypt,decrypt:orders").decode()
    with open("first.access", "w", encoding="ascii") as file:
        file.write(":".join(re.findall(r"(?:AccessKeyId|RawSecretAccessKey)\W+?([\w+/=]{20,})", printed)))
    xks = Xks()
    wire.expect(clouds.xks("health"), 200, "ACTIVE")
    wire.expect(clouds.xks("keys/orders/metadata"), 200, "ENABLED")
    assert xks.decrypt("orders", xks.encrypt("orders", TEXT)) == TEXT
    wire.expect(clouds.xks("keys/bills/metadata"), 403, "right")
    assert {right["uses"] for right in json.loads(command.po("rights", "list", "aws", "--json"))["rights"]} == {"encrypt,decrypt"}


# ---- the dialects

@claim
def the_key_wrap_of_a_vendor_needs_the_right_of_the_standard_one() -> None:
    command.limit("clerk", "encrypt:orders")
    for dialect, numbers in ("luna", [0x80000170, 0x80000171]), ("cloudhsm", [0x80002109, 0x8000210A, 0x8000216F]):
        program = Program("clerk", dialect)
        for mechanism in map(ck.mechanism, numbers):
            sealed = program.use("Encrypt", mechanism, program.key("orders"), TEXT)
            with refused(NOT_PERMITTED):
                program.use("Decrypt", mechanism, program.key("orders"), sealed)


@claim
def an_iv_from_the_module_needs_use_and_is_never_zero() -> None:
    for dialect, number, iv in [("luna", 0x1087, b""), ("luna", 0x8000011C, b""), ("cloudhsm", 0x1087, bytes(12))]:
        program, mechanism = Program("clerk", dialect), ck.mechanism(number, gcm(iv))
        key = program.key("orders")
        command.limit("clerk", "use:orders")
        assert program.use("Decrypt", mechanism, key, program.use("Encrypt", mechanism, key, TEXT)) == TEXT
        command.limit("clerk", "encrypt,decrypt:orders")
        with refused(NOT_PERMITTED):
            program.use("Encrypt", ck.mechanism(number, gcm(iv)), key, TEXT)


@claim
def an_iv_from_the_node_needs_only_encrypt() -> None:
    command.limit("clerk", "encrypt:orders")
    program, mechanism = Program("clerk", "cloudhsm"), ck.mechanism(0x80001087, gcm(b""))
    sealed = program.use("Encrypt", mechanism, program.key("orders"), TEXT)
    assert library.use("decrypt", ORDERS, GCM, sealed) == TEXT
    with refused(NOT_PERMITTED):
        program.use("Decrypt", mechanism, program.key("orders"), sealed)


@claim
def the_extractable_keys_of_cloudhsm_are_fixed() -> None:
    command.limit("clerk", "all:vendor*")
    make_aes(ALL_FLAGS, LABEL="vendor-wrapper")
    program = Program("clerk", "cloudhsm")
    key = program.generate(0x1080, {ck.TOKEN: True, ck.LABEL: b"vendor", ck.VALUE_LEN: 32})
    assert program.attribute(key, ck.EXTRACTABLE) == b"\1"
    with refused("KEY_NOT_WRAPPABLE"):
        program.wrap(ck.mechanism(0x80002109), program.key("vendor-wrapper"), key)


gateway.stop()
