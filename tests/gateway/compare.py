"""The steps of run-compare.sh, which put the gateway beside `vault server -dev`."""
import json
import socket
import ssl
from typing import Any

from compare_cases import CASES, TEXT, Case
from wire import WORK, Answer, ask, exchange, expect, main, request, token_of

# Values that must be equal. Of all other fields, only the type must be.
EQUAL = {"name", "type", "latest_version", "min_decryption_version", "min_encryption_version", "auto_rotate_period",
         "key_version", "key_size", "valid", "reference", "supports_encryption", "supports_decryption", "supports_signing",
         "imported_key", "exportable", "derived", "sealed", "initialized", "standby", "renewable", "sum", "deletion_allowed"}
# Fields that only Vault has. They describe its cluster, its editions and its mounts.
ONLY_VAULT = {"mount_type", "hybrid_public_key", "enterprise", "echo_duration_ms", "clock_skew_ms",
              "replication_primary_canary_age_ms", "build_date", "active_time", "performance_standby_last_remote_wal"}
# Fields whose type may differ.
FREE = {"warnings", "meta"}
# The requests that get another status on purpose: Vault's, and the gateway's. doc/guides/transit.md lists them.
STATUSES = {
    repr(Case("POST", "transit/keys/bad", {"auto_rotate_period": "59m"})): (400, 200),
    repr(Case("POST", "transit/encrypt/app", b'{"plaintext":')): (500, 400),
    repr(Case("POST", "transit/encrypt/app", {"plaintext": TEXT, "key_version": 1}, "older")): (200, 400),
    repr(Case("GET", "transit/backup/app")): (500, 400),
    repr(Case("GET", "transit/export/public-key/app")): (500, 400),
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
    if name in ("ciphertext", "hmac", "plaintext", "public_key", "random_bytes"):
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


def make(kind: str) -> None:
    """Let Vault use two versions of a key that has its type as its name, and keep the results."""
    results = []
    expect(vault("POST", f"transit/keys/{kind}", {"type": kind, "key_size": 32 * (kind == "hmac")}), 200)
    for version in 1, 2:
        if version > 1:
            expect(vault("POST", f"transit/keys/{kind}/rotate"), 200)
        for operation, families in ("encrypt", ("aes", "rsa")), ("sign", ("ec", "ed", "rsa")), ("hmac", ("",)):
            if kind.startswith(families):
                results.append(expect(vault("POST", f"transit/{operation}/{kind}", {"plaintext": TEXT, "input": TEXT}), 200))
    with open(f"{WORK}/{kind}.json", "w", encoding="ascii") as file:
        json.dump(results, file)


def export_plain(kind: str) -> None:
    print(expect(vault("GET", f"transit/export/signing-key/{kind}/1"), 200)["keys"]["1"])


def moved(kind: str) -> None:
    with open(f"{WORK}/{kind}.json", encoding="ascii") as file:
        results = json.load(file)
    for result in results:
        if "ciphertext" in result:
            expect(gateway("POST", f"transit/decrypt/{kind}", {"ciphertext": result["ciphertext"]}), 200, TEXT)
        else:
            name = kind + "-hmac" * ("hmac" in result and kind != "hmac")
            expect(gateway("POST", f"transit/verify/{name}", {"input": TEXT, **result}), 200, '"valid": true')
    expect(gateway("GET", f"transit/keys/{kind}"), 200, f'"type": "{kind}", "latest_version": 2')
    if kind.startswith("aes"):
        sealed = expect(gateway("POST", f"transit/encrypt/{kind}", {"plaintext": TEXT}), 200, "vault:v2:")
        expect(vault("POST", f"transit/decrypt/{kind}", {"ciphertext": sealed["ciphertext"]}), 200, TEXT)
    expect(gateway("POST", f"transit/keys/{kind}/rotate"), 200)
    expect(gateway("POST", f"transit/hmac/{kind}", {"input": TEXT}), 200, "vault:v3:")


main(globals())
