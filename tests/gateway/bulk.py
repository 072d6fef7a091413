"""The steps of run-bulk.sh. They write down which audit events they expect, and the step "trail" compares."""
import collections
import hashlib
import json
import os
import signal
import ssl
import urllib.request
from contextlib import contextmanager
from typing import Any, Iterator

from wire import WORK, Answer, ask, b64, connect, expect, freeze, main, metric, receive, request, token_of, wait_for

TOKEN = token_of("shop")
USER_THREADS = 40
USES = "encrypt", "decrypt", "sign", "verify"
GROUP_MAX, SIGNING_GROUP_MAX, GROUP_BODY_SIZE_MAX = 16, 8, 4096


def texts(count: int) -> list[str]:
    return [b64(b"text %d" % number) for number in range(count)]


def message(path: str, body: Any, reference: str = "unchecked") -> bytes:
    return request("POST", "transit/" + path, TOKEN, body, f"X-Request-Id: {reference}")


def batch(path: str, items: list[Any], reference: str = "unchecked", status: int = 200, **more: Any) -> Any:
    return expect(ask(message(path, {"batch_input": items, **more}, reference)), status)["batch_results"]


def promise(reference: str, done: int, refused: int = 0) -> None:
    with open(f"{WORK}/promised", "a", encoding="ascii") as file:
        print(reference, done, refused, file=file)


def node_operations(operation: str, label: str = "") -> float:
    with urllib.request.urlopen(os.environ["NODE_METRICS"]) as page:
        return sum(float(line.split()[-1]) for line in page.read().decode().splitlines()
                   if line.startswith(f'quadhsm_operations_total{{operation="{operation}"') and label in line)


def bulk_requests() -> float:
    return node_operations("use_many")


@contextmanager
def takes_bulk_requests(count: int) -> Iterator[None]:
    before = bulk_requests()
    yield
    wait_for(lambda: bulk_requests() >= before + count)
    assert bulk_requests() == before + count, bulk_requests() - before


def make_keys() -> None:
    for name, kind in ("app", "aes256-gcm96"), ("other", "aes256-gcm96"), ("ec", "ecdsa-p256"), ("rsa", "rsa-2048"):
        expect(ask(message(f"keys/{name}", {"type": kind})), 200)


def batches() -> None:
    """The first item goes alone, and then 128 go together."""
    plain = texts(131)
    with takes_bulk_requests(1):
        batch("encrypt/app", [{"plaintext": text} for text in plain[:129]])
    with takes_bulk_requests(2):
        sealed = batch("encrypt/app", [{"plaintext": text, "associated_data": text, "reference": text} for text in plain], "seal")
    assert [result["reference"] for result in sealed] == plain
    with takes_bulk_requests(4):
        again = batch("rewrap/app", [{**result, "associated_data": result["reference"]} for result in sealed], "rewrap")
    opened = batch("decrypt/app", [{**result, "associated_data": result["reference"]} for result in again], "open")
    assert [result["plaintext"] for result in opened] == plain
    promise("seal", 131)
    promise("rewrap", 262)
    promise("open", 131)
    for make, key, member in ("hmac", "app", "hmac"), ("sign", "ec", "signature"), ("sign", "rsa", "signature"):
        with takes_bulk_requests(1):
            made = batch(f"{make}/{key}", [{"input": text} for text in plain[:9]], f"{make}-{key}")
        promise(f"{make}-{key}", 9)
        checked = batch(f"verify/{key}", [{"input": plain[number - number % 2], member: made[number][member]} for number in range(9)])
        assert [result["valid"] for result in checked] == [number % 2 == 0 for number in range(9)]
    digests = [{"input": b64(hashlib.sha256(text.encode()).digest())} for text in plain[:5]]
    ways: list[dict[str, Any]] = [{"salt_length": "hash"}, {"signature_algorithm": "pkcs1v15"}]
    for how in ways:
        made = batch("sign/rsa", digests, prehashed=True, **how)
        items = [{"input": b64(text.encode()), "signature": result["signature"]} for text, result in zip(plain, made)]
        how["salt_length"] = "auto"
        assert all(result["valid"] for result in batch("verify/rsa", items, **how))


def mixed() -> None:
    good = batch("encrypt/app", [{"plaintext": "AAAA"}])[0]
    bad = [({"ciphertext": "vault:v1:!"}, "base64"), ({"ciphertext": "vault:v9:" + good["ciphertext"][9:]}, "no version 9"),
           ({**good, "associated_data": "AAAA"}, "is invalid"), ({"ciphertext": "vault:v1:AAAA"}, "encrypted data"),
           ({**good, "reference": 1}, "reference must be")]
    results = batch("decrypt/app", [item for wrong, _ in bad for item in (wrong, good)], status=207, partial_failure_response_code=207)
    for number, (_, words) in enumerate(bad):
        assert words in results[2 * number]["error"] and results[2 * number]["plaintext"] == "", results[2 * number]
        assert results[2 * number + 1] == {"plaintext": "AAAA", "reference": ""}
    batch("decrypt/app", [wrong for wrong, _ in bad], status=400, partial_failure_response_code=207)
    expect(ask(message("decrypt/app", {"batch_input": [good, good, good, 1, good]}, "ends")), 400, "must be an object")
    promise("ends", 3)


def refusals() -> None:
    items = [{"plaintext": text} for text in texts(20)]
    with takes_bulk_requests(0):
        expect(ask(message("encrypt/absent", {"batch_input": items})), 400, "key not found")
    expect(ask(message("keys/unhinted", {"type": "rsa-2048"})), 200)
    sealed = batch("encrypt/unhinted", items, "hint")
    assert [result["plaintext"] for result in batch("decrypt/unhinted", sealed)] == texts(20)
    promise("hint", 20, 1)


def patient_link() -> ssl.SSLSocket:
    """The gateway closes a new connection after 10 seconds without a request, and a used one only after two minutes."""
    link = connect()
    link.sendall(request("GET", "sys/health", TOKEN))
    receive(link)
    return link


def at_once(messages: list[bytes]) -> list[Answer]:
    """The messages wait together, because the user's threads wait for a frozen node."""
    blockers, links = [patient_link() for _ in range(USER_THREADS)], [patient_link() for _ in messages]
    freeze(int(os.environ["NODE_PID"]))
    try:
        for link in blockers:
            link.sendall(message("hmac/other", {"batch_input": [{"input": ""}]}))
        wait_for(lambda: metric("workers_busy") >= USER_THREADS)
        for link, data in zip(links, messages):
            link.sendall(data)
        wait_for(lambda: metric("requests_waiting") == len(messages))
    finally:
        os.kill(int(os.environ["NODE_PID"]), signal.SIGCONT)
    for link in blockers:
        receive(link)
    return [receive(link) for link in links]


def together() -> None:
    plain = texts(GROUP_MAX + 2)
    with takes_bulk_requests(4):
        answers = at_once([message("encrypt/app", {"plaintext": text}, f"seal-{text}") for text in plain] +
                          [message("sign/ec", {"input": text}, f"sign-{text}") for text in plain[:SIGNING_GROUP_MAX + 2]])
    sealed = [expect(answer, 200) for answer in answers[:len(plain)]]
    for text, answer in zip(plain, answers[len(plain):]):
        assert expect(ask(message("verify/ec", {"input": text, **expect(answer, 200)})), 200)["valid"]
        promise(f"sign-{text}", 1)
    for text in plain:
        promise(f"seal-{text}", 1)
    full = json.dumps(sealed[2]).encode().ljust(GROUP_BODY_SIZE_MAX)
    with takes_bulk_requests(1):
        answers = at_once([message("decrypt/app", body) for body in
                           (sealed[0], {**sealed[1], "associated_data": "AAAA"}, {**sealed[1], "associated_data": "!"}, sealed[3])])
    assert [expect(answers[number], 200)["plaintext"] for number in (0, 3)] == [plain[0], plain[3]]
    expect(answers[1], 400, "is invalid")
    expect(answers[2], 400, "base64")
    # Of these, only the two bodies of the largest size form a group.
    with takes_bulk_requests(1):
        answers = at_once([message("decrypt/app", full), message("decrypt/app", full), message("rewrap/app", full),
                           message("rewrap/app", full + b" "), message("hmac/app", {"input": ""}), message("hmac/ec", {"input": ""}),
                           message("sign/rsa", {}), message("sign/rsa", {"input": ""}), message("sign/rsa", {"input": ""}),
                           message("decrypt/other", sealed[0]), message("decrypt/other", {"ciphertext": "vault:v2:AAAA"}),
                           message("encrypt/other", {"plaintext": ""}), message("encrypt/other", {"plaintext": "", "key_version": 2})])
    assert [answer.status for answer in answers] == [200] * 9 + [400, 400, 200, 400], answers


def approvals() -> None:
    """Officers have allowed 12 uses."""
    batch("sign/marked", [{"input": text} for text in texts(7)], "marked")
    promise("marked", 7)
    answers = at_once([message("sign/marked", {"input": text}) for text in texts(7)])
    assert sorted(answer.status for answer in answers) == [200] * 5 + [403] * 2, answers
    with takes_bulk_requests(0):
        expect(ask(message("sign/marked", {"batch_input": [{"input": ""}] * 5})), 403, "approv")


def limited() -> None:
    """The partition allows 50 operations a second."""
    before = bulk_requests()
    batch("encrypt/app", [{"plaintext": text} for text in texts(100)], "limited")
    wait_for(lambda: bulk_requests() > before + 1)
    promise("limited", 100)


def trail() -> None:
    """If the node is silent for a moment, the gateway repeats a request on a new connection, and the node may compute both.
    So each item must have one request id, and each use that the node has computed must have one event."""
    with open(f"{WORK}/trail.json", encoding="utf-8") as file:
        events = [event for event in json.load(file) if event["operation"] != "use"]  # the change that spends an approval
    recorded = sum(event["count"] for event in events if event["result"] == "done" and event["operation"] in USES)
    computed = sum(node_operations(use, 'outcome="ok"') for use in USES)
    assert recorded == computed, (recorded, computed)
    items = {(event.get("request", event["number"]), event.get("reference"), event["result"] == "done") for event in events}
    found = collections.Counter(item[1:] for item in items)
    with open(f"{WORK}/promised", encoding="ascii") as file:
        for reference, done, refused in map(str.split, file):
            counts = found[reference, True], found[reference, False]
            assert counts == (int(done), int(refused)), (reference, counts)


def ended() -> None:
    for answer in at_once([message("encrypt/app", {"plaintext": text}) for text in texts(5)]):
        expect(answer, 403, "invalid token")


main(globals())
