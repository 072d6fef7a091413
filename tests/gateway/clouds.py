"""The steps of run-clouds.sh, in the scenario's folder. botocore only signs, and sends nothing."""
import base64
import ctypes
import hashlib
import http.client
import json
import os
import signal
import ssl
import struct
import sys
import time
import urllib.parse
from typing import Any

from botocore.auth import SigV4Auth  # type: ignore
from botocore.awsrequest import AWSRequest  # type: ignore
from botocore.credentials import Credentials  # type: ignore
from cryptography.hazmat.primitives import hashes, keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from wire import Answer, b64, expect, freeze, main, metric, wait_for

XKS, AZURE = os.environ["XKS_API"], os.environ["AZURE_API"]
METADATA = {"requestMetadata": {"kmsOperation": "Test", "kmsRequestId": "by-botocore", "later": {"member": 1}}}
CONTEXT = {"request_context": {"correlation_id": "by-azure", "pool_name": "pool"}}
BODY_SIZE_MAX = 32768


def read(name: str) -> bytes:
    with open(name, "rb") as file:
        return file.read()


def send(url: str, body: bytes, headers: dict[str, str], identity: str = "", method: str = "POST",
         newest: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> Answer:
    parts = urllib.parse.urlsplit(url)
    context = ssl.create_default_context(cafile="web.crt")
    context.maximum_version = newest
    if identity:
        context.load_cert_chain(f"{identity}.crt", f"{identity}.key")
    link = http.client.HTTPSConnection(parts.netloc, context=context, timeout=90)
    link.request(method, url.split(parts.netloc)[1], body, headers)
    response = link.getresponse()
    answer = Answer(response.status, json.loads(response.read()))
    link.close()
    return answer


def log_in(library: str, pin_file: str) -> tuple[ctypes.CDLL, ctypes.c_void_p]:
    lib = ctypes.CDLL(library)
    handle, token, pin = ctypes.c_void_p(), ctypes.c_void_p(), read(pin_file)
    assert lib.quadhsm_open(None, ctypes.byref(handle)) == 0
    assert lib.quadhsm_token_open_name(handle, b"apps", ctypes.byref(token)) == 0
    assert lib.quadhsm_login(token, 3, pin, ctypes.c_size_t(len(pin))) == 0
    return lib, token


def template_of(values: dict[int, bytes]) -> tuple[bytes, list[Any]]:
    """The template points into the buffers."""
    buffers = [ctypes.create_string_buffer(value, len(value)) for value in values.values()]
    return b"".join(struct.pack("QPN", kind, ctypes.addressof(value), len(value)) for kind, value in zip(values, buffers)), buffers


def make_keys(library: str, pin_file: str) -> None:
    """The command makes no keys with these uses."""
    lib, token = log_in(library, pin_file)
    key = ctypes.c_void_p()
    encrypts, decrypts, wraps = 0x104, 0x105, 0x106
    keys: dict[str, list[int]] = {"encrypt_only_key": [encrypts], "decrypt_only_key": [decrypts], "impotent_key": [],
                                  "wrapper": [encrypts, decrypts, wraps]}
    for name, uses in keys.items():
        values = {0x1: b"\1", 0x161: struct.pack("<Q", 32), 0xD1480003: name.encode(),
                  **{use: bytes([use in uses]) for use in (encrypts, decrypts, wraps)}}
        template, buffers = template_of(values)
        assert lib.quadhsm_generate(token, struct.pack("Q", 0x1080).ljust(1024, b"\0"), template,
                                    ctypes.c_size_t(len(buffers)), ctypes.byref(key)) == 0


# ---- AWS

def sign(url: str, body: bytes, region: str = "eu-west-1", ahead_s: int = 0, secret: str = "",
         service: str = "kms-xks-proxy", more: dict[str, str] | None = None) -> dict[str, str]:
    """The steps of botocore's add_auth(), with a time of our choice."""
    key_id, own = read("first.access").decode().strip().split(":")
    signer = SigV4Auth(Credentials(key_id, secret or own), service, region)
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() + ahead_s))
    request = AWSRequest("POST", url, {"Content-Type": "application/json", "X-Amz-Date": stamp, **(more or {})}, body)
    request.context["timestamp"] = stamp
    signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    signer._inject_signature_to_request(request, signature)
    return dict(request.headers)


def xks_raw(url: str, body: bytes, **how: Any) -> Answer:
    return send(url, body, sign(url, body, **how))


def xks(path: str, **members: Any) -> Answer:
    return xks_raw(f"{XKS}/{path}", json.dumps({**METADATA, "encryptionAlgorithm": "AES_GCM", **members}).encode())


def result(answer: Answer) -> Any:
    expect(answer, 200)
    return answer.body


def xks_round(name: str, plaintext: bytes = b"text", aad: bytes = b"") -> dict[str, str]:
    sealed: dict[str, str] = result(xks(f"keys/{name}/encrypt", plaintext=b64(plaintext), additionalAuthenticatedData=b64(aad),
                                        ciphertextDataIntegrityValueAlgorithm="SHA_256"))
    sealed["additionalAuthenticatedData"] = b64(aad)
    assert result(xks(f"keys/{name}/decrypt", **sealed)) == {"plaintext": b64(plaintext)}
    return sealed


def xks_ciphers() -> None:
    for size, aad_size in [(0, 0), (4300, 8192), (32, 1)]:
        plaintext, aad = os.urandom(size), os.urandom(aad_size)
        sealed = xks_round("known", plaintext, aad)
        names = ["ciphertextMetadata", "initializationVector", "ciphertext", "authenticationTag"]
        metadata, iv, ciphertext, tag = (base64.b64decode(sealed[name]) for name in names)
        whole_aad = struct.pack(">H", len(aad)) + aad + bytes([len(metadata)]) + metadata
        assert AESGCM(read("known.bin")).decrypt(iv, ciphertext + tag, whole_aad) == plaintext
        assert sealed["ciphertextDataIntegrityValue"] == b64(hashlib.sha256(aad + metadata + iv + ciphertext + tag).digest())
    for name in [*names, "additionalAuthenticatedData"]:
        value = base64.b64decode(sealed[name])
        for changed in (value[:-1] + bytes([value[-1] ^ 2]), value[:-1], value + b"\0"):
            expect(xks("keys/known/decrypt", **{**sealed, name: b64(changed)}), 400, "InvalidCiphertextException")
    expect(xks("keys/turning/decrypt", **sealed), 400, "InvalidCiphertextException")
    expect(xks("keys/absent/decrypt", **sealed), 404, "KeyNotFoundException")
    assert result(xks("keys/known/metadata")) == {"keySpec": "AES_256", "keyUsage": ["ENCRYPT", "DECRYPT"], "keyStatus": "ENABLED"}
    expect(xks("keys/short/metadata"), 200, "AES_128")
    expect(xks("keys/encrypt_only_key/metadata"), 200, '["ENCRYPT"]')
    for name in ("decrypt_only_key", "encrypt_only_key", "rsa"):
        expect(xks(f"keys/{name}/encrypt", plaintext="", ciphertextDataIntegrityValueAlgorithm="SHA_256"), 400,
               "InvalidKeyUsageException")


def xks_signatures() -> None:
    url, body = f"{XKS}/health", json.dumps(METADATA).encode()
    good = sign(url, body)
    key_id = read("first.access").decode().split(":")[0]
    logins = metric("logins")
    refused = [
        xks_raw(url, body, secret="x" * 47), xks_raw(url, body, secret="x" * 47, region="elsewhere"),
        xks_raw(url, body, service="kms"), xks_raw(url, body, ahead_s=-400), xks_raw(url, body, ahead_s=900),
        send(url, body + b" ", good), send(f"{XKS}/keys/known/metadata", body, good), send(url, body, {}),
        send(url, body, {**good, "Content-Type": "text/plain"}), send(url, body, {**good, "Host": "other"}),
        send(url, body, {**good, "Authorization": good["Authorization"].replace(key_id, "A" * 20)}),
        send(url, body, {**good, "Authorization": good["Authorization"].replace("eu-west-1", "eu-west-2")}),
        send(url, body, sign(url, body, more={"X-Amz-Content-SHA256": "UNSIGNED-PAYLOAD"})
             | {"X-Amz-Content-SHA256": "0"})]
    for answer in refused:
        expect(answer, 401, "AuthenticationFailedException")
    assert refused[0] == refused[-3], "an unknown id and a wrong secret get the same answer"
    assert metric("logins") <= logins or time.gmtime().tm_hour in (23, 0)  # the next day's key comes before midnight
    result(xks_raw(url, body, region="us-east-1", ahead_s=200, more={"X-Spaced": "a   b"}))
    result(send(url, body, sign(url, body), newest=ssl.TLSVersion.TLSv1_2))
    result(xks_raw(url.replace("/apps/", "/"), body))


def xks_bad_input() -> None:
    url, body = f"{XKS}/health", json.dumps(METADATA).encode()
    for wrong in (b"", b"[]", b"{}", b"{", b"[" * 30000, b'{"requestMetadata": {}}', body[:-1] + b', ' + body[1:]):
        expect(xks_raw(url, wrong), 400, "ValidationException")
    cases: list[dict[str, Any]] = [
        {}, {"plaintext": 1}, {"plaintext": "a"}, {"plaintext": "AAA\u00e9"}, {"plaintext": "", "encryptionAlgorithm": "AES_CBC"},
        {"plaintext": "", "ciphertextDataIntegrityValueAlgorithm": "MD5"}]
    for members in cases:
        expect(xks("keys/known/encrypt", **members), 400, "ValidationException")
    for path in (url.replace("/apps/", "/other/"), url.replace("/apps/", "/x/apps/"), url + "/", url + "?a=b",
                 f"{XKS}/keys/known/sign", f"{XKS}/keys//metadata", f"{XKS}/keys/{'k' * 129}/metadata"):
        expect(xks_raw(path, body), 404, "InvalidUriPathException")
    expect(xks(f"keys/{'k' * 128}/metadata"), 404, "KeyNotFoundException")
    expect(send(url, b"", {}, method="GET"), 405)
    result(xks_raw(url, body.ljust(BODY_SIZE_MAX)))
    for size in (BODY_SIZE_MAX + 1, 100000):
        expect(xks_raw(url, body.ljust(size)), 501, "UnsupportedOperationException")


# ---- Azure

def url64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def from_url64(text: str) -> bytes:
    assert not set(text) & set("+/=")
    return base64.urlsafe_b64decode(text + "==")


def azure(path: str, identity: str = "azure", query: str = "?api-version=0.1-preview", **members: Any) -> Answer:
    return send(f"{AZURE}/{path}{query}", json.dumps({**CONTEXT, **members}).encode(), {}, identity)


def azure_use(path: str, alg: str, value: bytes) -> bytes:
    return from_url64(result(azure(path, alg=alg, value=url64(value)))["value"])


def azure_ciphers() -> None:
    known, key = read("known.bin"), b"\0\0" + os.urandom(30)
    for alg, value, wrapped in [("A256KW", key, keywrap.aes_key_wrap(known, key)),
                                ("A256KWP", key, keywrap.aes_key_wrap_with_padding(known, key)),
                                ("A256KWP", key[:5], keywrap.aes_key_wrap_with_padding(known, key[:5]))]:
        assert azure_use("known-v1/wrapkey", alg, value) == wrapped
        assert azure_use("known-v1/unwrapkey", alg, wrapped) == value
        expect(azure("known-v1/unwrapkey", alg=alg, value=url64(wrapped[::-1])), 400, "InvalidCiphertext")
    private = serialization.load_pem_private_key(read("rsa.pem"), None)
    assert isinstance(private, rsa.RSAPrivateKey)
    for alg, digest in [("RSA-OAEP", hashes.SHA1()), ("RSA-OAEP-256", hashes.SHA256())]:
        oaep = padding.OAEP(padding.MGF1(digest), digest, None)
        assert private.decrypt(azure_use("rsa-v1/wrapkey", alg, key), oaep) == key
        assert azure_use("rsa-v1/unwrapkey", alg, private.public_key().encrypt(key, oaep)) == key
        expect(azure("rsa-v1/unwrapkey", alg=alg, value=url64(b"\1" * 256)), 400, "InvalidCiphertext")
    uses = {"key_ops": ["wrapKey", "unwrapKey"]}
    modulus = url64(private.public_key().public_numbers().n.to_bytes(256, "big"))
    assert result(azure("known-v1/metadata")) == {"key_type": "oct", "key_size": 256, **uses}
    assert result(azure("rsa-v1/metadata")) == {"key_type": "RSA", "key_size": 2048, "n": modulus, "e": "AQAB", **uses}
    info = result(azure("info", query="?x=y&api-version=9"))
    assert info.keys() == {"api_version", "proxy_vendor", "proxy_name", "ekm_vendor", "ekm_product"}
    assert info["api_version"] == "0.1-preview"


def mark_half(library: str, pin_file: str) -> None:
    """Only the public half of the name "halves" gets CKA_WRAP."""
    wrapped = azure_use("halves-v1/wrapkey", "RSA-OAEP", b"text")
    lib, token = log_in(library, pin_file)
    found, count = ctypes.POINTER(ctypes.c_void_p)(), ctypes.c_size_t()
    wanted, buffers = template_of({0x0: struct.pack("<Q", 2), 0x3: b"halves"})
    assert lib.quadhsm_find(token, wanted, ctypes.c_size_t(len(buffers)), ctypes.c_size_t(1), ctypes.byref(found),
                            ctypes.byref(count)) == 0 and count.value == 1
    wanted, buffers = template_of({0x106: b"\1"})
    assert lib.quadhsm_set_attributes(token, ctypes.c_void_p(found[0]), wanted, ctypes.c_size_t(len(buffers)),
                                      ctypes.byref(ctypes.c_void_p())) == 0
    wait_for(lambda: azure("halves-v1/unwrapkey", alg="RSA-OAEP", value=url64(wrapped)).status == 403)


def azure_bad_input() -> None:
    value = url64(bytes(32))
    for name in ("wrapper", "short", "decrypt_only_key"):
        expect(azure(f"{name}-v1/metadata"), 403, "OperationNotSupported")
        expect(azure(f"{name}-v1/wrapkey", alg="A256KW", value=value), 403, "OperationNotSupported")
    for name in ("known", "known-v0", "known-v01", "known-v2", "known-v4294967297", "absent-v1", "-v1"):
        expect(azure(f"{name}/metadata"), 404, "KeyNotFound")
        expect(azure(f"{name}/wrapkey", alg="A256KW", value=value), 404, "KeyNotFound")
    for name, alg, text in [("known", "A128KW", value), ("known", "RSA-OAEP", value), ("rsa", "A256KW", value),
                            ("known", "A256KW", value[:-3]), ("known", "A256KWP", ""), ("known", "A256KWP", "+/+/"),
                            ("rsa", "RSA-OAEP-256", url64(bytes(191)))]:
        expect(azure(f"{name}-v1/wrapkey", alg=alg, value=text), 400, "BadParameter")
    expect(azure("info", query=""), 400, "api-version")
    expect(azure("known-v1/metadata", query="?api-version=9"), 400, "api-version")
    expect(azure("info", request_context=None), 400, "request_context")
    expect(azure("more/info"), 404, "PathNotFound")
    expect(azure("info", identity="other"), 401, "Unauthorized")
    for identity, newest in [("", ssl.TLSVersion.TLSv1_3), ("azure", ssl.TLSVersion.TLSv1_2)]:
        try:
            answer = send(f"{AZURE}/info", b"{}", {}, identity, newest=newest)
        except OSError:
            continue
        sys.exit(f"the handshake should have failed: {answer}")


# ---- both

def keep() -> None:
    with open("kept.json", "w", encoding="ascii") as file:
        json.dump([xks_round("turning"), url64(azure_use("turning-v1/wrapkey", "A256KWP", b"text"))], file)


def rotated() -> None:
    sealed, wrapped = json.loads(read("kept.json"))
    assert base64.b64decode(xks_round("turning")["ciphertextMetadata"]) == b"\1\0\0\0\2"
    assert result(xks("keys/turning/decrypt", **sealed)) == {"plaintext": b64(b"text")}
    assert azure_use("turning-v1/unwrapkey", "A256KWP", from_url64(wrapped)) == b"text"
    assert azure_use("turning-v2/wrapkey", "A256KWP", b"text") != from_url64(wrapped)
    expect(azure("turning-v1/wrapkey", alg="A256KWP", value="AAAA"), 403)


def wraps(key: str) -> None:
    assert azure_use(f"{key}/unwrapkey", "A256KWP", azure_use(f"{key}/wrapkey", "A256KWP", b"text")) == b"text"


def disabled() -> None:
    expect(xks("keys/turning/metadata"), 200, "DISABLED")
    expect(xks("keys/turning/encrypt", plaintext=""), 400, "InvalidStateException")
    expect(xks("keys/turning/decrypt", **json.loads(read("kept.json"))[0]), 400, "InvalidStateException")
    expect(azure("turning-v2/metadata"), 403, "KeyDisabled")
    expect(azure("turning-v2/wrapkey", alg="A256KWP", value="AAAA"), 403, "KeyDisabled")


def destroyed() -> None:
    expect(xks("keys/short/metadata"), 404, "trash restore")
    expect(xks("keys/short/encrypt", plaintext=""), 404, "trash restore")
    expect(azure("short-v1/metadata"), 404, "trash restore")


def steady() -> None:
    while not os.path.exists("enough"):
        xks_round("known")
        wraps("known-v1")
        print("round", flush=True)
        time.sleep(0.1)


def late(node: str) -> None:
    """The deadline is 50 ms. A read would otherwise wait for the timeout of 10 seconds, and find the node thawed."""
    wait_for(lambda: azure("info").status == 200)
    freeze(int(node))
    signal.signal(signal.SIGALRM, lambda *_: os.kill(int(node), signal.SIGCONT))
    signal.alarm(8)
    try:
        answer = azure("known-v1/metadata")
    finally:
        os.kill(int(node), signal.SIGCONT)
    expect(answer, 503, "ServiceUnavailable")
    assert "alpha" not in answer.body["message"]


if __name__ == "__main__":
    main(globals())
