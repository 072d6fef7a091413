"""An application in a pod. It logs in with its service account, and encrypts through Transit at each gateway in turn.

A broken connection is repeated at the other gateways. Any refusal is a failure. Each second has a line of output.
"""

import http.client
import json
import pathlib
import socket
import ssl
import time
from typing import Any

HOST = "hsm-gateway.default.svc"
PORT = 8200
FOLDER = pathlib.Path("/etc/quadhsm")
TLS = ssl.create_default_context(cafile=FOLDER / "tls-ca.crt")


class Failure(Exception):
    pass


class Caller:
    def __init__(self) -> None:
        self.addresses: list[str] = []
        self.broken: dict[str, float] = {}
        self.answered: set[str] = set()
        self.token = ""
        self.login_due = 0.0

    def resolve(self) -> None:
        try:
            found = socket.gethostbyname_ex(HOST)[2]
        except OSError:
            return
        self.addresses = [one for one in found if one not in self.addresses] + [one for one in self.addresses if one in found]

    def post_at(self, address: str, path: str, body: dict[str, str]) -> Any:
        with TLS.wrap_socket(socket.create_connection((address, PORT), timeout=3), server_hostname=HOST) as stream:
            stream.settimeout(30)
            connection = http.client.HTTPConnection(HOST, PORT)
            connection.sock = stream
            connection.request("POST", f"/v1/{path}", json.dumps(body), {"X-Vault-Token": self.token} if self.token else {})
            response = connection.getresponse()
            text = response.read()
        if response.status != 200:
            raise Failure(f"{address} answers {path} with {response.status}: {text!r}")
        self.answered.add(address)
        return json.loads(text)

    def post(self, path: str, body: dict[str, str]) -> Any:
        self.resolve()
        self.addresses = self.addresses[1:] + self.addresses[:1]
        for address in sorted(self.addresses, key=lambda one: self.broken.get(one, 0) > time.monotonic()):
            try:
                return self.post_at(address, path, body)
            except (OSError, http.client.HTTPException):
                self.broken[address] = time.monotonic() + 10
        raise Failure(f"no gateway answers: {self.addresses}")

    def encrypt(self) -> None:
        if time.monotonic() >= self.login_due:
            self.token = ""
            self.token = self.post("auth/kubernetes/login", {"jwt": (FOLDER / "token").read_text()})["auth"]["client_token"]
            self.login_due = time.monotonic() + 20
        ciphertext = self.post("transit/encrypt/orders", {"plaintext": "aGk="})["data"]["ciphertext"]
        if self.post("transit/decrypt/orders", {"ciphertext": ciphertext})["data"]["plaintext"] != "aGk=":
            raise Failure("the plaintext is wrong")


def main() -> None:
    caller = Caller()
    while True:
        done = failed = 0
        caller.answered.clear()
        for _ in range(4):
            try:
                caller.encrypt()
                done += 1
            except Failure as failure:
                print(f"  {failure}")
                failed += 1
            time.sleep(0.25)
        print(f" {done} encryptions, {failed} failed, at {' '.join(sorted(caller.answered))} ", flush=True)


main()
