"""The steps of run-minority.sh, in its folder. It freezes the nodes of a pair, and prints a line for each check."""
import http.client
import itertools
import json
import os
import signal
import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

import doors
from kmip_steps import ACTIVE, AES, create, creation
from kmip_wire import attribute, field
from native import Refused
from wire import ADDRESS, b64, freeze, metric, wait_for

SECRET = bytes(32)
CHANGES = 45  # more than one user has threads
TIMEOUT_MS = 120000
NUMBERS = itertools.count()
Ask = Callable[[Any], Any]


def report(good: bool, what: str) -> None:
    print(f"{'ok' if good else 'FAILED'}: {what}", flush=True)


def outcome(ask: Ask, door: Any) -> str:
    try:
        return "served" if ask(door) else "empty"
    except Refused as refusal:
        return refusal.code


def status(path: str, link: http.client.HTTPConnection | None = None, headers: dict[str, str] | None = None) -> int:
    link = link or http.client.HTTPConnection(str(ADDRESS.hostname), 8202)
    link.request("GET", path, headers=headers or {})
    with link.getresponse() as response:
        response.read()
        return response.status


def read(path: str) -> Ask:
    def ask(door: doors.Transit) -> None:
        raise Refused(str(status(f"/v1/transit/{path}", door.link, door.headers)), "")
    return ask


def create_again(door: doors.Transit) -> Any:
    code, body = door.post("/v1/transit/keys/data", b"{}", door.headers)
    if code != 200 or body["warnings"]:
        raise Refused(f"{code} {body.get('warnings')}", "")
    return body["data"]


def strict_login() -> int:
    context = ssl.create_default_context(cafile="web.crt")
    context.load_cert_chain("teller.crt", "teller.key")
    link = http.client.HTTPSConnection(str(ADDRESS.hostname), doors.PORTS["transit"], context=context)
    link.request("POST", "/v1/auth/cert/login")
    return link.getresponse().status


def encrypt_as(token: str) -> Ask:
    def ask(door: doors.Transit) -> Any:
        door.headers = {"X-Vault-Token": token}
        return door.ask("encrypt/data", plaintext="")
    return ask


def table(gateway: doors.Gateway) -> list[tuple[str, Callable[[], Any], Ask, str, str]]:
    """Each row ends with the outcomes with and without a majority."""
    def kubernetes() -> doors.Kubernetes:
        return doors.Kubernetes(gateway)

    def locate(name: str, value: Any) -> Ask:
        return lambda door: door.ask("Locate", attribute(name, value)).items

    active, dormant = str(create(doors.Kmip().client, ACTIVE).value), str(create(doors.Kmip().client).value)
    unknown = field("UniqueIdentifier", "00000000-0000-0000-0000-000000000001")
    text = doors.Transit().ask("encrypt/data", plaintext=b64(SECRET))["ciphertext"]
    newer = text.replace(":v1:", ":v2:")
    sealed = doors.Xks().encrypt("data", SECRET)
    secret, key_id = kubernetes().encrypt(SECRET)
    transit, kmip, xks, azure = doors.Transit, doors.Kmip, doors.Xks, doors.Azure
    return [
        ("Transit, a version", transit, lambda door: door.ask("decrypt/data", ciphertext=newer), "400", "503"),
        ("Transit, a version in a batch", transit,
         lambda door: door.ask("decrypt/data", batch_input=[{"ciphertext": text}, *[{"ciphertext": newer}] * 2]), "some items", "503"),
        ("Transit, a key to sign with", transit, lambda door: door.ask("sign/none", input=""), "400", "503"),
        ("Transit, a key to read", transit, read("keys/none"), "404", "503"),
        ("Transit, creating a key that the node has", transit, create_again, "served",
         "200 ['no majority has confirmed that the key still exists']"),
        ("Transit, creating another key", transit, lambda door: door.ask(f"keys/new-{next(NUMBERS)}"), "served", "503"),
        ("Transit, a public key", transit, read("export/public-key/signer/2"), "400", "503"),
        ("Transit, a public key that the node has", transit, read("export/public-key/signer/1"), "200", "200"),
        ("Transit, a token", transit, encrypt_as("qht_" + "A" * 43), "403", "503"),
        ("Transit, a malformed token", transit, encrypt_as("hello"), "403", "403"),
        ("Transit, damaged data", transit, lambda door: door.ask("decrypt/data", ciphertext="vault:v1:" + b64(SECRET)), "400", "400"),
        ("Transit, good data", transit, lambda door: door.ask("decrypt/data", ciphertext=text), "served", "served"),
        ("KMIP, a group", kmip, locate("Object Group", "none"), "empty", "generalfailure"),
        ("KMIP, a filter that the gateway applies", kmip, locate("Cryptographic Length", 128), "empty", "generalfailure"),
        ("KMIP, keys that the node has", kmip, locate("Cryptographic Length", 256), "served", "served"),
        ("KMIP, Get", kmip, lambda door: door.ask("Get", unknown), "itemnotfound", "generalfailure"),
        ("KMIP, Destroy", kmip, lambda door: door.ask("Destroy", unknown), "itemnotfound", "generalfailure"),
        ("KMIP, an activation", kmip, lambda door: door.encrypt(dormant, SECRET), "permissiondenied", "generalfailure"),
        ("KMIP, an active key", kmip, lambda door: door.encrypt(active, SECRET), "served", "served"),
        ("XKS, a key", xks, lambda door: door.ask("none", "metadata"), "KeyNotFoundException", "DependencyTimeoutException"),
        ("XKS, a version", xks, lambda door: door.decrypt("data", {**sealed, "ciphertextMetadata": b64(b"\1\0\0\0\2")}),
         "InvalidCiphertextException", "DependencyTimeoutException"),
        ("XKS, malformed data", xks, lambda door: door.decrypt("none", {**sealed, "ciphertextMetadata": ""}),
         "KeyNotFoundException", "InvalidCiphertextException"),
        ("Azure, a version", azure, lambda door: door.ask("data", 2, "unwrapkey", SECRET), "KeyNotFound", "ServiceUnavailable"),
        ("Azure, its metadata", azure, lambda door: door.ask("data", 2, "metadata", b""), "KeyNotFound", "ServiceUnavailable"),
        ("Kubernetes, a version", kubernetes, lambda door: door.decrypt(secret, key_id.replace(b":1:", b":2:")),
         "NOT_FOUND", "UNAVAILABLE"),
    ]


def answers(gateway: doors.Gateway, beta: int) -> None:
    rows = table(gateway)
    for column, when in ((3, "with"), (4, "without")):
        if when == "without":
            freeze(beta)
            wait_for(lambda: outcome(rows[0][2], doors.Transit()) == "503")
        with ThreadPoolExecutor(len(rows)) as pool:
            for row, result in zip(rows, pool.map(outcome, [row[2] for row in rows], [row[1]() for row in rows])):
                report(result == row[column], f"{row[0]}, {when} a majority: {result}")


def warnings() -> None:
    """The replica rho is down."""
    door = doors.Transit()
    door.ask("keys/other")
    for path in ("rotate", "config"):
        door.link.request("POST", f"/v1/transit/keys/other/{path}", "{}", door.headers)
        with door.link.getresponse() as response:
            said = json.load(response)["warnings"]
        report(len(said) == 1 and said[0].endswith(": rho"), f"{path} names the node that has not confirmed it: {said}")


def doubts() -> None:
    """The node has no majority."""
    door = doors.Transit()

    def warns(path: str) -> bool:
        door.link.request("GET", f"/v1/transit/{path}", None, door.headers)
        with door.link.getresponse() as response:
            return "no majority has confirmed" in str(json.load(response)["warnings"])

    wait_for(lambda: warns("keys/data"))
    report(warns("keys?list=true"), "a key's description and the list of keys warn that they may be old")


def readiness() -> None:
    wait_for(lambda: status("/ready?partition=strict") == 503)
    report(strict_login() == 503, "nobody logs in to a partition after its maximum staleness")
    wait_for(lambda: status("/ready") == 200)
    report([status("/ready", door().link) for door in (doors.Transit, doors.Xks, doors.Azure)] == [200] * 3, "each port is ready")
    for query, wanted in (("partition=apps", 200), ("partition=%61pps", 200), ("partition=" + "x" * 32, 503),
                          ("partition=" + "x" * 33, 400), ("partition=", 400), ("partition=%6", 400), ("partition=apps%00", 400),
                          ("parition=apps", 400)):
        report(status(f"/ready?{query}") == wanted, f"/ready?{query} gets {wanted}")


def changes(beta: int) -> None:
    with ThreadPoolExecutor(2 * CHANGES) as pool:
        waiting = [pool.submit(doors.Kmip().ask, "Create", *creation(*AES)) for _ in range(CHANGES)]
        waiting += [pool.submit(doors.Transit().ask, "keys/data/rotate") for _ in range(3)]
        wait_for(lambda: metric("workers_busy") + metric("requests_waiting") >= len(waiting))
        doors.Transit().ask("encrypt/data", plaintext="")
        report(not any(change.done() for change in waiting), "a use does not wait behind the changes of its user")
        readiness()
        os.kill(beta, signal.SIGCONT)
        report(all(change.result() for change in waiting), "the changes are made when the majority is back")


def late_login(build: str, nodes: list[int]) -> None:
    """The login itself has the gateway's time, which is much longer than a cloud's."""
    gateway = doors.Gateway(build, "data", limit_ms=TIMEOUT_MS, cloud_ms=200)
    doors.Transit().ask("encrypt/data", plaintext="")
    for node in nodes:
        freeze(node)
    end = time.monotonic() + TIMEOUT_MS / 2000
    result = outcome(lambda door: door.encrypt("data", SECRET), doors.Xks())
    report(result == "DependencyTimeoutException" and time.monotonic() < end, "a request of a cloud does not wait for its login")
    for node in nodes:
        os.kill(node, signal.SIGCONT)
    wait_for(lambda: outcome(lambda door: door.encrypt("data", SECRET), doors.Xks()) == "served")
    gateway.stop()


def expiry(build: str) -> None:
    """Only the gateway's clock moves, so its open connections go on working. A gateway without ports has only its client's."""
    def set_clock(days: int) -> None:
        with open("clock.new", "w", encoding="ascii") as file:
            file.write(f"+{days}d\n")
        os.rename("clock.new", "clock")

    os.environ.update(LD_PRELOAD=os.environ["FAKETIME_LIBRARY"], FAKETIME_TIMESTAMP_FILE=os.path.abspath("clock"),
                      FAKETIME_NO_CACHE="1", FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_FORCE_MONOTONIC_FIX="0")
    for whose, days in (("a port", 21), ("the client", 4000)):
        set_clock(0)
        gateway = doors.Gateway(build, "data", with_ports=whose == "a port", with_metrics=True)
        wait_for(lambda: status("/ready") == 200)
        set_clock(days)
        report(status("/ready?partition=apps") == 503, f"the gateway is not ready when the certificate of {whose} has expired")
        gateway.stop()


def main() -> None:
    build, nodes = sys.argv[1], [int(pid) for pid in sys.argv[2:]]
    gateway = doors.Gateway(build, "data", limit_ms=2000, timeout_ms=TIMEOUT_MS, with_metrics=True)
    try:
        wait_for(lambda: status("/ready?partition=strict") == 200)
        report(strict_login() == 200, "a certificate logs in to a partition with a maximum staleness")
        warnings()
        answers(gateway, nodes[1])
        doubts()
        changes(nodes[1])
        gateway.stop()
        late_login(build, nodes)
        expiry(build)
    finally:
        for node in nodes:
            os.kill(node, signal.SIGCONT)


main()
