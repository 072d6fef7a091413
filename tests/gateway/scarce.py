"""Lets each allocation of some requests fail in turn. It runs in the folder of run-scarce.sh, and prints a line for each request."""
import base64
import ctypes
import http.client
import itertools
import json
import mmap
import os
import sys
from typing import Any, Callable

import doors
from kmip_steps import ACTIVE, AES, creation
from kmip_wire import attribute, field
from native import Refused
from wire import b64

DOCUMENT = bytes(range(256)) * 12
SECRET = DOCUMENT[:32]
# Callers try these again. The first line is for a lack of memory to count the request in its caller's share.
SERVER_ERRORS = {"429", "ThrottlingException", "TooManyRequests",
                 "500", "503", "504", "InternalException", "DependencyTimeoutException", "InternalError", "ServiceUnavailable",
                 "generalfailure", "INTERNAL", "UNAVAILABLE", "RESOURCE_EXHAUSTED"}
NO_ANSWER = (OSError, EOFError, http.client.HTTPException)


class Scarcity:
    def __init__(self, build: str) -> None:
        with open("scarce", "w+b") as file:
            file.truncate(8)
            self.left = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 8))
        os.environ["SCARCE_FILE"] = os.path.abspath("scarce")
        os.environ["LD_PRELOAD"] = f"{build}/tests/gateway/.libs/scarce.so"
        self.gateway = doors.Gateway(build, "data")

    def attempt(self, number: int, ask: Callable[[], Any]) -> tuple[bool, Any]:
        """Returns whether the request has that many allocations, and its result or None."""
        self.left.value = number
        result = None
        try:
            result = ask()
        except Refused as refusal:
            if refusal.code not in SERVER_ERRORS:
                print(f"FAILED: allocation {number} is no server's error: {refusal}")
        except json.JSONDecodeError as error:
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


def main() -> None:
    scarcity = Scarcity(sys.argv[1])
    transit(scarcity)
    others(scarcity)
    scarcity.gateway.stop()


main()
