"""The steps of run-compare.sh, which put the gateway beside `vault server -dev`."""
import base64
import os
import socket
import ssl
from typing import Any

from compare_cases import CASES, OTHER, TEXT, Case
from wire import WORK, Answer, ask, exchange, expect, main, request, token_of

# Values that must be equal. Of all other fields, only the type must be.
EQUAL = {"name", "type", "latest_version", "min_decryption_version", "min_encryption_version", "auto_rotate_period",
         "key_version", "key_size", "valid", "reference", "supports_encryption", "supports_decryption", "supports_signing",
         "imported_key", "exportable", "derived", "sealed", "initialized", "standby", "renewable"}
# Fields that only Vault has. They describe its cluster, its editions and its mounts.
ONLY_VAULT = {"mount_type", "hybrid_public_key", "cluster_name", "cluster_id", "enterprise", "echo_duration_ms", "clock_skew_ms",
              "replication_primary_canary_age_ms", "build_date", "active_time", "performance_standby_last_remote_wal"}
# Fields whose type may differ.
FREE = {"warnings", "meta"}
# The requests that get another status on purpose: Vault's, and the gateway's. doc/guides/transit.md lists them.
STATUSES = {
    repr(Case("POST", "transit/keys/bad", {"auto_rotate_period": "59m"})): (400, 200),
    repr(Case("POST", "transit/encrypt/app", b'{"plaintext":')): (500, 400),
    repr(Case("POST", "transit/encrypt/app", {"plaintext": TEXT, "key_version": 1}, "older")): (200, 400),
    repr(Case("GET", "transit/backup/app")): (500, 400),
}


def vault(method: str, path: str, body: Any = None, token: str = "") -> Answer:
    context = ssl.create_default_context(cafile=f"{WORK}/vault/vault-ca.pem")
    with context.wrap_socket(socket.create_connection(("127.0.0.1", 8300)), server_hostname="127.0.0.1") as link:
        return exchange(link, request(method, path, token or "root", body))


def gateway(method: str, path: str, body: Any = None, token: str = "") -> Answer:
    return ask(request(method, path, token or token_of("shop"), body))


def fill(value: Any, answers: dict[str, Any]) -> Any:
    if isinstance(value, dict):
        return {name: fill(member, answers) for name, member in value.items()}
    if isinstance(value, list):
        return [fill(item, answers) for item in value]
    if isinstance(value, str) and value.startswith("$"):
        case, field = value[1:].split(".")
        return answers[case][field]
    return value


def shape(value: Any, name: str, path: str) -> Any:
    if name in FREE:
        return None
    if isinstance(value, dict):
        return {key: shape(member, key, path) for key, member in value.items() if key not in ONLY_VAULT}
    if isinstance(value, list):
        return value if name == "keys" else [shape(item, name, path) for item in value]
    if name in EQUAL and path != "sys/seal-status" or name == "plaintext" and "decrypt" in path:
        return value
    if name in ("ciphertext", "hmac", "plaintext", "public_key"):
        return len(value), value.split(":")[:-1]
    return type(value).__name__


def answers_agree() -> None:
    kept: tuple[dict[str, Any], dict[str, Any]] = ({}, {})
    differences = 0
    for case in CASES:
        answers = [server(case.method, case.path, fill(case.body, own), case.token) for server, own in zip((vault, gateway), kept)]
        for answer, own in zip(answers, kept):
            own[case.name] = answer.body.get("data")
        theirs, ours = answers
        if repr(case) in STATUSES:
            agree = (theirs.status, ours.status) == STATUSES[repr(case)]
        else:
            agree = theirs.status == ours.status and shape(theirs.body, "", case.path) == shape(ours.body, "", case.path)
        if not agree:
            differences += 1
            print(f"{case}\n  vault   {theirs}\n  gateway {ours}")
    print(f"{len(CASES)} requests, {differences} differences")
    assert differences == 0


def export() -> None:
    """Let Vault encrypt with two versions of a key. Write them to moved.N.key, and their ciphertexts to moved.N."""
    expect(vault("POST", "transit/keys/moved", {"exportable": True}), 200)
    for version in "1", "2":
        sealed = expect(vault("POST", "transit/encrypt/moved", {"plaintext": TEXT, "associated_data": OTHER}), 200)
        key = expect(vault("GET", f"transit/export/encryption-key/moved/{version}"), 200)["keys"][version]
        for name, data in (f"moved.{version}", sealed["ciphertext"].encode()), (f"moved.{version}.key", base64.b64decode(key)):
            with open(os.open(f"{WORK}/{name}", os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                file.write(data)
        expect(vault("POST", "transit/keys/moved/rotate"), 200)


def imported() -> None:
    for version in "1", "2":
        with open(f"{WORK}/moved.{version}", encoding="ascii") as file:
            expect(gateway("POST", "transit/decrypt/moved", {"ciphertext": file.read(), "associated_data": OTHER}), 200, TEXT)
    sealed = expect(gateway("POST", "transit/encrypt/moved", {"plaintext": TEXT}), 200, "vault:v2:")
    expect(vault("POST", "transit/decrypt/moved", {"ciphertext": sealed["ciphertext"]}), 200, TEXT)


main(globals())
