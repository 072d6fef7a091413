"""The steps of run-limits.sh: bad input, both sides of each limit, and callers who take too much."""
import json
import os
import signal
import socket
import ssl
from typing import Any

from wire import (ADDRESS, WORK, Answer, ask, b64, connect, dial, exchange, expect, freeze, head, main, metric, receive,
                  request, token_of, wait_for)

TOKEN = token_of("shop")
PATH = "transit/encrypt/app"
TEXT = {"plaintext": b64(b"text")}
BODY_MAX = 2 << 20
CONNECTIONS = 256  # as run-limits.sh configures


def post(body: Any, path: str = PATH) -> Answer:
    return ask(request("POST", path, TOKEN, body))


def has_ended(link: socket.socket) -> bool:
    try:
        return link.recv(1) == b""
    except (ConnectionError, ssl.SSLError):
        return True


def forms() -> None:
    body = json.dumps(TEXT).encode()
    with connect() as link:
        expect(exchange(link, request("PUT", PATH, TOKEN, body, f"X-Vault-Token: {TOKEN}", "Empty:")), 200)
        expect(exchange(link, request("POST", PATH, "wrong", body)), 403)
        expect(exchange(link, request("POST", PATH, "x" * 201, body)), 403)
        chunks = b"".join(b"1\r\n%c\r\n" % byte for byte in body) + b"0\r\nTrailer: x\r\n\r\n"
        expect(exchange(link, head("POST", PATH, TOKEN, "Transfer-Encoding: chunked") + chunks), 200)
        link.sendall(head("POST", PATH, TOKEN, f"Content-Length: {len(body)}", "Expect: 100-continue"))
        assert link.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        expect(exchange(link, body), 200)
        link.sendall(request("POST", PATH, TOKEN, body) * 200 + request("LIST", "transit/keys", TOKEN, None, "Connection: close"))
        answers = link.makefile("rb").read()
        assert answers.count(b"vault:v1:") == 200 and answers.endswith(b'["app"]},"wrap_info":null,"warnings":null,"auth":null}\n')
    with dial() as plain:
        plain.sendall(b"GET / HTTP/1.1\r\n\r\n")
        assert b"Use https" in plain.recv(100)


def garbage() -> None:
    for data in (b"\x00\x01\r\n\r\n", b"GET /v1/sys/health\r\n\r\n", b"GET / HTTP/2.0\r\n\r\n",
                 head("POST", PATH, TOKEN, "Content-Length: -1"),
                 head("POST", PATH, TOKEN, "Content-Length : 1") + b"x",
                 head("POST", PATH, TOKEN, "Content-Length: 1", "Content-Length: 2"),
                 head("POST", PATH, TOKEN, "Content-Length: 5", "Transfer-Encoding: chunked"),
                 head("POST", PATH, TOKEN, "Transfer-Encoding: chunked") + b"zz\r\n"):
        with connect() as link:
            expect(exchange(link, data), 400, "HTTP")
            assert has_ended(link)
    for body in b"{", b"[]", b'{"plaintext": "\xff"}', b'{"plaintext": "\\u0000"}', b'{"plaintext": 1}', b'{"batch_input": [1]}':
        expect(post(body), 400, "errors")
    expect(post({**TEXT, "nonce": b64(bytes(12))}), 400, "nonce")
    expect(post(TEXT, "transit/encrypt/a%2Fb"), 400, "the name of a key")
    expect(ask(request("POST", PATH, TOKEN, TEXT, "X-Vault-Wrap-TTL: 60")), 400, "wrapping")


def sizes() -> None:
    room = 16384 - len(head("GET", "sys/health", "", "Pad: "))
    expect(ask(head("GET", "sys/health", "", "Pad: " + "x" * room)), 200)
    expect(ask(head("GET", "sys/health", "", "Pad: " + "x" * (room + 1))), 431, "16,384")
    body = json.dumps(TEXT).encode().ljust(BODY_MAX)
    expect(post(body), 200)
    expect(post(body + b" "), 413, "2,097,152")
    expect(ask(head("POST", PATH, TOKEN, "Transfer-Encoding: chunked") + b"200001\r\n" + body + b" "), 413)
    expect(ask(head("POST", PATH, "wrong", f"Content-Length: {BODY_MAX}") + body[:16385]), 403)
    most = b64(os.urandom((1 << 20) - 28))
    assert expect(post(expect(post({"plaintext": most}), 200), "transit/decrypt/app"), 200)["plaintext"] == most
    expect(post({"plaintext": b64(bytes((1 << 20) - 27))}), 400, "1048548")
    expect(post({**TEXT, "deep": json.loads("[" * 7 + "]" * 7)}), 200)
    expect(post({**TEXT, "deep": json.loads("[" * 8 + "]" * 8)}), 400, "8 levels")
    expect(post({**TEXT, "many": [0] * 16382}), 200)
    expect(post({**TEXT, "many": [0] * 16383}), 400, "16384 values")
    assert len(expect(post({"batch_input": [TEXT] * 1000}), 200)["batch_results"]) == 1000
    expect(post({"batch_input": [TEXT] * 1001}), 400, "1000 items")
    expect(ask(request("GET", "transit/keys/" + "n" * 128, TOKEN)), 404)
    expect(ask(request("GET", "transit/keys/" + "n" * 129, TOKEN)), 400, "128")


def crowd() -> None:
    """Silent strangers replace each other, and not the connection of a caller who has logged in."""
    with connect() as kept:
        expect(exchange(kept, request("POST", PATH, TOKEN, TEXT)), 200)
        silent = [dial() for _ in range(2 * CONNECTIONS)]
        assert has_ended(silent[0])
        expect(post(TEXT), 200)
        expect(exchange(kept, request("POST", PATH, TOKEN, TEXT)), 200)
        assert metric("connections{") <= CONNECTIONS
        assert metric('connections_dropped_total{protocol="transit",reason="replaced"}') >= CONNECTIONS


def two_ports() -> None:
    silent = [socket.create_connection((ADDRESS.hostname, port)) for port in (5696, 8200) for _ in range(200)]
    expect(post(TEXT), 200)
    wait_for(lambda: metric('connections_dropped_total{protocol="kmip",reason="replaced"}') == 200 - 64)
    assert metric("connections{") <= 128 < len(silent)


def shrinks(gateway: str) -> None:
    """The earlier steps have had 32 MiB of bodies and hundreds of connections."""
    def kib(name: str) -> int:
        with open(f"/proc/{gateway}/status", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.startswith(name))

    wait_for(lambda: kib("RssAnon") < 16384)
    print(kib("RssAnon"), "KiB after a peak of", kib("VmHWM"))


def is_read(link: socket.socket) -> bool:
    """Has the gateway read all that was sent on this connection?"""
    ours, theirs = f"{link.getsockname()[1]:04X}", f"{link.getpeername()[1]:04X}"
    with open("/proc/net/tcp", encoding="ascii") as file:
        ends = [row for row in map(str.split, file) if {row[1][-4:], row[2][-4:]} == {ours, theirs} and row[3] == "01"]
    return len(ends) >= 2 and not any(int(row[4].split(":")[row[1][-4:] != ours], 16) for row in ends)


def hoard() -> None:
    """Bodies that never end take half of the memory at most, and another user still sends a large one."""
    body = json.dumps(TEXT).encode().ljust(BODY_MAX)
    links: list[socket.socket] = []
    for _ in range(17):
        # Bodies that grow side by side could reach the limit together, and then both be refused.
        wait_for(lambda: not links or is_read(links[-1]))
        links.append(connect())
        links[-1].sendall(request("POST", PATH, TOKEN, body)[:-1])
    wait_for(lambda: metric('requests_total{protocol="transit",operation="encrypt",code="429"}') > 0)
    expect(ask(request("POST", PATH, token_of("other"), body)), 200)
    assert sorted(exchange(link, b" ").status for link in links) == [200] * 16 + [429]


def greeted(source: str) -> ssl.SSLSocket:
    """A connection has only 10 seconds for its first request, which a busy machine needs to open the others."""
    link = connect(source)
    expect(exchange(link, request("GET", "sys/health", "")), 200)
    return link


def fairness(node: str) -> None:
    """While the node is frozen, each call holds its thread. A flood of one user and of wrong tokens leaves some free."""
    other = token_of("other")
    for token in TOKEN, other:
        expect(ask(request("POST", PATH, token, TEXT)), 200)
    share = CONNECTIONS // 4
    greedy, wrong = [greeted("127.0.0.1") for _ in range(share + 1)], [greeted("127.0.0.2") for _ in range(share + 1)]
    freeze(int(node))
    try:
        for number in range(share):
            greedy[number].sendall(request("POST", PATH, TOKEN, {"batch_input": [TEXT]}))  # which joins no group
            wrong[number].sendall(request("POST", PATH, f"wrong-{number}", TEXT))
        wait_for(lambda: metric("requests_waiting") == 2 * share - 40 - 8)
        expect(exchange(greedy.pop(), request("POST", PATH, TOKEN, TEXT)), 429, "this user")
        expect(exchange(wrong.pop(), request("POST", PATH, "wrong", TEXT)), 429, "this address")
        # A worker finds this fault without the node.
        expect(ask(request("POST", PATH, other, b"{")), 400, "JSON")
    finally:
        os.kill(int(node), signal.SIGCONT)
    for link in greedy:
        expect(receive(link), 200)
    for link in wrong:
        expect(receive(link), 403)


def slow() -> None:
    """A silent connection and an unfinished head are closed. An idle connection outlives both."""
    with connect() as idle:
        expect(exchange(idle, request("POST", PATH, TOKEN, TEXT)), 200)
        with dial() as silent, connect() as late:
            expect(exchange(late, request("POST", PATH, TOKEN, TEXT)), 200)
            late.sendall(b"POST /v1/")
            assert has_ended(silent) and has_ended(late)
        expect(exchange(idle, request("POST", PATH, TOKEN, TEXT)), 200)


def wiped(gateway: str) -> None:
    """After the answers, the gateway's memory has neither the plaintext nor the token."""
    secret = os.urandom(3000)
    with connect() as link:
        sealed = expect(exchange(link, request("POST", PATH, TOKEN, {"plaintext": b64(secret)})), 200)
        expect(exchange(link, request("POST", "transit/decrypt/app", TOKEN, sealed)), 200, b64(secret))
        expect(exchange(link, request("POST", PATH, TOKEN, b'{"plaintext": "' + b64(secret).encode())), 400)
        expect(exchange(link, request("GET", "auth/token/lookup-self", TOKEN)), 200)
        expect(exchange(link, request("GET", "sys/health", "")), 200)
        sought = {"plaintext": secret[1500:1524], "Base64": b64(secret)[2000:2024].encode(), "token": TOKEN[-24:].encode(),
                  "configuration": f"{WORK}/transit.crt".encode()}
        found: set[str] = set()
        with open(f"/proc/{gateway}/maps", encoding="utf-8") as maps, open(f"/proc/{gateway}/mem", "rb", 0) as memory:
            for fields in map(str.split, maps):
                start, end = (int(number, 16) for number in fields[0].split("-"))
                if fields[1].startswith("rw"):
                    memory.seek(start)
                    data = memory.read(end - start)
                    found.update(name for name, piece in sought.items() if piece in data)
        assert found == {"configuration"}, found


def stopping(gateway: str) -> None:
    """After SIGTERM the port is closed, and a request that has begun still gets its answer."""
    def refuses() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((ADDRESS.hostname, ADDRESS.port)) != 0

    data = request("POST", PATH, TOKEN, TEXT)
    with connect() as link, connect() as idle:
        expect(exchange(idle, data), 200)
        link.sendall(data[:-1])
        os.kill(int(gateway), signal.SIGTERM)
        wait_for(refuses)
        assert has_ended(idle)
        expect(exchange(link, data[-1:]), 200)
        assert has_ended(link)


main(globals())
