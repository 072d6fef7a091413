"""Lets each allocation of some requests fail in turn. It runs in the folder of run-scarce.sh, and prints a line for each request."""
import base64
import ctypes
import http.client
import itertools
import json
import mmap
import os
import subprocess
import sys
from typing import Any, Callable

import doors
from kmip_steps import ACTIVE, AES, REASON, creation
from kmip_wire import Item, attribute, field
from native import Refused
from wire import b64

DOCUMENT = bytes(range(256)) * 12
SECRET = DOCUMENT[:32]
SERVER_ERRORS = {"500", "503", "504", "InternalException", "DependencyTimeoutException", "InternalError", "ServiceUnavailable",
                 "generalfailure", "INTERNAL", "UNAVAILABLE", "RESOURCE_EXHAUSTED"}
NO_ANSWER = (OSError, EOFError, http.client.HTTPException)


class Scarcity:
    def __init__(self, build: str) -> None:
        with open("scarce", "w+b") as file:
            file.truncate(8)
            self.left = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 8))
        os.environ["SCARCE_FILE"] = os.path.abspath("scarce")
        self.build = build
        self.denied = False  # the last answer has said that the request failed
        self.start()

    def start(self) -> None:
        os.environ["LD_PRELOAD"] = f"{self.build}/tests/gateway/.libs/scarce.so"
        self.gateway = doors.Gateway(self.build, "data")
        del os.environ["LD_PRELOAD"]

    def attempt(self, number: int, ask: Callable[[], Any]) -> tuple[bool, Any]:
        """Returns whether the request has that many allocations, and its result or None."""
        self.left.value = number
        result, self.denied = None, False
        try:
            result = ask()
        except Refused as refusal:
            self.denied = refusal.code != "504" and "look whether the change has happened" not in str(refusal)
            if refusal.code not in SERVER_ERRORS:
                print(f"FAILED: allocation {number} is no server's error: {refusal}")
        except json.JSONDecodeError as error:
            self.denied = True
            assert not error.doc, f"allocation {number}: the answer is no JSON: {error.doc}"
        except TimeoutError:
            print(f"FAILED: allocation {number}: the request hangs")
        except NO_ANSWER:
            pass
        finally:
            reached, self.left.value = self.left.value == 0, 0
        return reached, result

    def sweep(self, what: str, connect: Callable[[], Any], ask: Callable[[Any], Any], is_right: Callable[[Any, Any], object]) -> None:
        door, failures = connect(), 0
        for number in itertools.count(1):
            reached, result = self.attempt(number, lambda: ask(door))
            assert self.gateway.process.poll() is None, f"{what}: allocation {number} has ended the gateway"
            if result is None:
                door, failures = connect(), failures + 1
                result = ask(door)
            assert is_right(door, result), f"{what}: allocation {number}: a wrong result: {result}"
            if not reached:
                break
        print(f"{'ok' if failures else 'FAILED'}: {what}: {failures} of {number - 1} failed allocations end the request", flush=True)

    def sweep_fresh(self, what: str, prepare: Callable[[], Callable[[], Any]], count: Callable[[], int] | None = None) -> None:
        """For a request that differs each time. COUNT grows by one with each change."""
        failures = 0
        for number in itertools.count(1):
            ask, before = prepare(), count() if count else 0
            reached, result = self.attempt(number, ask)
            assert self.gateway.process.poll() is None, f"{what}: allocation {number} has ended the gateway"
            failures += result is None
            made = count() - before if count else 0
            if count and made not in ({1} if result is not None else {0} if self.denied else {0, 1}):
                print(f"FAILED: {what}: allocation {number}: {made} changes, the result {result}, denied={self.denied}")
            if not reached:
                break
        print(f"{'ok' if failures else 'FAILED'}: {what}: {failures} of {number - 1} failed allocations end the request", flush=True)


def transit(scarcity: Scarcity) -> None:
    def opens(door: doors.Transit, result: Any) -> bool:
        return all(base64.b64decode(door.ask("decrypt/data", ciphertext=item["ciphertext"])["plaintext"]) == DOCUMENT
                   for item in result.get("batch_results", [result]))

    sealed = doors.Transit().ask("encrypt/data", plaintext=b64(DOCUMENT))["ciphertext"]
    keys = doors.Transit().ask("keys/data")
    scarcity.sweep("Transit encrypts", doors.Transit, lambda door: door.ask("encrypt/data", plaintext=b64(DOCUMENT)), opens)
    # The line ends need Jansson's parser.
    batch = [{"plaintext": base64.encodebytes(DOCUMENT).decode(), "reference": "\u00e4"}] * 2
    scarcity.sweep("Transit encrypts a batch", doors.Transit, lambda door: door.ask("encrypt/data", batch_input=batch),
                   lambda door, result: len(result["batch_results"]) == 2 and opens(door, result))
    scarcity.sweep("Transit decrypts", doors.Transit, lambda door: door.ask("decrypt/data", ciphertext=sealed),
                   lambda _, result: base64.b64decode(result["plaintext"]) == DOCUMENT)
    scarcity.sweep("Transit describes a key", doors.Transit, lambda door: door.ask("keys/data"), lambda _, result: result == keys)


def others(scarcity: Scarcity) -> None:
    scarcity.sweep("XKS encrypts", doors.Xks, lambda door: door.encrypt("data", DOCUMENT),
                   lambda door, result: door.decrypt("data", result) == DOCUMENT)
    scarcity.sweep("Azure wraps", doors.Azure, lambda door: door.ask("data", 1, "wrapkey", SECRET),
                   lambda door, result: door.ask("data", 1, "unwrapkey", result) == SECRET)
    scarcity.sweep("Kubernetes encrypts", lambda: doors.Kubernetes(scarcity.gateway), lambda door: door.encrypt(SECRET),
                   lambda door, result: door.decrypt(*result) == SECRET)
    made = doors.Kmip().ask("Create", *creation(*AES, ACTIVE, attribute("Cryptographic Usage Mask", 12)))
    uuid = str(made["UniqueIdentifier"].value)
    scarcity.sweep("KMIP encrypts", doors.Kmip, lambda door: door.encrypt(uuid, DOCUMENT),
                   lambda door, result: door.decrypt(uuid, result) == DOCUMENT)
    found = doors.Kmip().ask("Locate").items
    scarcity.sweep("KMIP locates", doors.Kmip, lambda door: door.ask("Locate"), lambda _, result: result.items == found)
    attributes = doors.Kmip().ask("GetAttributes", field("UniqueIdentifier", uuid)).items
    scarcity.sweep("KMIP describes a key", doors.Kmip, lambda door: door.ask("GetAttributes", field("UniqueIdentifier", uuid)),
                   lambda _, result: result.items == attributes)


def connected(door: Any, ask: Callable[[Any], Any]) -> Callable[[], Any]:
    """The allocations of a handshake stay out of the sweep."""
    if isinstance(door, doors.Https):
        door.link.request("GET", "/health")
        door.link.getresponse().read()
    return lambda: ask(door)


def changes(scarcity: Scarcity) -> None:
    numbers = itertools.count(1)

    def fetch(path: str) -> Any:
        door = doors.Transit()
        door.link.request("GET", f"/v1/transit/{path}", headers=door.headers)
        response = door.link.getresponse()
        if response.status != 200:
            raise Refused(str(response.status), response.read().decode())
        return json.load(response)["data"]

    def rotation() -> Callable[[], Any]:
        names.append(f"turned{next(numbers)}")
        doors.Transit().ask(f"keys/{names[-1]}")
        return connected(doors.Transit(), lambda door: door.ask(f"keys/{names[-1]}/rotate"))

    def on_new_key(operation: str, *more: Item) -> Callable[[], Any]:
        door = doors.Kmip()
        uuid = door.ask("Create", *creation(*AES))["UniqueIdentifier"]
        return lambda: door.ask(operation, uuid, *more)

    def located(*attributes: Item) -> int:
        return len(doors.Kmip().ask("Locate", *attributes).items)

    names: list[str] = []
    scarcity.sweep_fresh("KMIP revokes", lambda: on_new_key("Revoke", REASON), lambda: located(attribute("State", "Deactivated")))
    scarcity.sweep_fresh("KMIP replaces", lambda: on_new_key("ReKey"), located)
    scarcity.sweep_fresh("KMIP destroys", lambda: on_new_key("Destroy"), lambda: -located())
    scarcity.sweep_fresh("KMIP creates", lambda: connected(doors.Kmip(), lambda door: door.ask("Create", *creation(*AES))), located)
    scarcity.sweep_fresh("Transit creates", lambda: connected(doors.Transit(), lambda door: door.ask(f"keys/new{next(numbers)}")),
                         lambda: len(fetch("keys?list=true")["keys"]))
    scarcity.sweep_fresh("Transit rotates", rotation, lambda: int(fetch(f"keys/{names[-1]}")["latest_version"]))


def logins(scarcity: Scarcity) -> None:
    """The gateway has no login yet for a new certificate, session token or region."""
    regions = (f"region-{number}" for number in itertools.count(1))

    def newcomer() -> str:
        subprocess.run(["openssl", "req", "-x509", "-key", "shop.key", "-subj", "/CN=newcomer", "-CA", "web.crt", "-CAkey", "web.key",
                        "-addext", "basicConstraints=CA:FALSE", "-out", "newcomer.crt"], check=True)
        return "newcomer.crt"

    def session(door: doors.Https) -> str:
        status, body = door.post("/v1/auth/cert/login", b"{}", {})
        if status != 200:
            raise Refused(str(status), str(body))
        return str(body["auth"]["client_token"])

    def with_session() -> Callable[[], Any]:
        door = doors.Transit()
        door.headers = {"X-Vault-Token": session(doors.Https("transit", "shop.crt"))}
        return connected(door, lambda _: door.ask("encrypt/data", plaintext=""))

    def restarted() -> Callable[[], Any]:
        scarcity.gateway.process.kill()
        scarcity.gateway.process.wait()
        scarcity.start()
        doors.Transit().ask("encrypt/data", plaintext="")
        return connected(doors.Kubernetes(scarcity.gateway), lambda door: door.encrypt(SECRET))

    scarcity.sweep_fresh("Transit logs in by a certificate", lambda: connected(doors.Https("transit", "shop.crt"), session))
    scarcity.sweep_fresh("Transit logs in by a token", with_session)
    scarcity.sweep_fresh("XKS logs in", lambda: connected(doors.Xks(next(regions)), lambda door: door.encrypt("data", SECRET)))
    scarcity.sweep_fresh("Azure logs in", lambda: connected(doors.Azure(newcomer()), lambda door: door.ask("data", 1, "wrapkey", SECRET)))
    scarcity.sweep_fresh("KMIP logs in", lambda: connected(doors.Kmip(newcomer()), lambda door: door.ask("DiscoverVersions")))
    scarcity.sweep_fresh("Kubernetes logs in", restarted)


def main() -> None:
    scarcity = Scarcity(sys.argv[1])
    transit(scarcity)
    others(scarcity)
    changes(scarcity)
    logins(scarcity)
    scarcity.gateway.stop()


main()
