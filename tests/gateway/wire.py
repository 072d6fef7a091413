"""A plain HTTPS client for the tests of the gateway, which sends whatever it is given."""
import base64
import http.client
import json
import os
import signal
import socket
import ssl
import sys
import time
import urllib.parse
import urllib.request
from typing import Any, Callable, NamedTuple

ADDRESS = urllib.parse.urlsplit(os.environ["VAULT_ADDR"])
WORK = os.path.dirname(os.environ["VAULT_CACERT"])
CONTEXT = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])


class Answer(NamedTuple):
    status: int
    body: Any


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def token_of(user: str) -> str:
    with open(f"{WORK}/{user}.token", encoding="ascii") as file:
        return file.read().strip()


def dial(source: str = "127.0.0.1") -> socket.socket:
    return socket.create_connection((ADDRESS.hostname, ADDRESS.port or 0), 90, (source, 0))


def connect(source: str = "127.0.0.1") -> ssl.SSLSocket:
    return CONTEXT.wrap_socket(dial(source), server_hostname=ADDRESS.hostname)


def head(method: str, path: str, token: str, *lines: str) -> bytes:
    return "\r\n".join([f"{method} /v1/{path} HTTP/1.1", "Host: gateway", f"X-Vault-Token: {token}", *lines, "", ""]).encode()


def request(method: str, path: str, token: str, body: Any = None, *lines: str) -> bytes:
    data = b"" if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()
    return head(method, path, token, f"Content-Length: {len(data)}", *lines) + data


def receive(link: socket.socket) -> Answer:
    response = http.client.HTTPResponse(link)
    response.begin()
    return Answer(response.status, {} if response.status == 204 else json.loads(response.read()))


def exchange(link: socket.socket, data: bytes) -> Answer:
    link.sendall(data)
    return receive(link)


def ask(data: bytes) -> Answer:
    with connect() as link:
        return exchange(link, data)


def expect(answer: Answer, status: int, text: str = "") -> Any:
    assert answer.status == status and text in json.dumps(answer.body), str(answer)[:500]
    return answer.body.get("data")


def metric(name: str) -> float:
    """The sum of the samples whose name and labels begin like this."""
    with urllib.request.urlopen(f"http://{ADDRESS.hostname}:8202/metrics") as page:
        return sum(float(line.split()[-1]) for line in page.read().decode().splitlines()
                   if line.startswith("quadhsm_gateway_" + name))


def wait_for(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + 80
    while not condition():
        assert time.monotonic() < end, "the condition never held"
        time.sleep(0.02)


def freeze(process: int) -> None:
    """The threads of a process go on, and may answer a request, until one of them has taken the signal."""
    def is_stopped(thread: str) -> bool:
        try:
            with open(f"/proc/{process}/task/{thread}/stat", encoding="ascii") as file:
                return file.read().rpartition(")")[2].split()[0] == "T"
        except (FileNotFoundError, ProcessLookupError):
            return False

    os.kill(process, signal.SIGSTOP)
    wait_for(lambda: all(map(is_stopped, os.listdir(f"/proc/{process}/task"))))


def main(cases: dict[str, Any]) -> None:
    """Run the function that the first argument names, with the other arguments."""
    cases[sys.argv[1]](*sys.argv[2:])
