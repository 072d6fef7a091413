"""The requests that compare.py sends to both servers, in this order.

A text such as "$first.ciphertext" stands for that field of the same server's answer to the request named "first".
"""
import base64
import hashlib
from typing import Any, NamedTuple


class Case(NamedTuple):
    method: str
    path: str
    body: Any = None
    name: str = ""
    token: str = ""  # in place of the right one


def post(path: str, body: Any = None, name: str = "") -> Case:
    return Case("POST", "transit/" + path, body, name)


def get(path: str, name: str = "") -> Case:
    return Case("GET", "transit/" + path, None, name)


TEXT = base64.b64encode(b"some text").decode()
OTHER = base64.b64encode(b"another text").decode()
DIGEST = base64.b64encode(hashlib.sha256(b"some text").digest()).decode()

KEYS = [
    Case("LIST", "transit/keys"),
    get("keys/app"),
    post("keys/app"),
    post("keys/app"),
    post("keys/app", {"type": "ed25519"}),
    post("keys/small", {"type": "aes128-gcm96", "auto_rotate_period": "48h"}),
    post("keys/ec", {"type": "ecdsa-p256"}),
    post("keys/ec384", {"type": "ecdsa-p384"}),
    post("keys/ec521", {"type": "ecdsa-p521"}),
    post("keys/ed", {"type": "ed25519"}),
    post("keys/rsa", {"type": "rsa-2048"}),
    post("keys/mac", {"type": "hmac", "key_size": 32}),
    post("keys/bad", {"type": "no-such-type"}),
    post("keys/bad", {"auto_rotate_period": "soon"}),
    *(get("keys/" + name) for name in ("app", "small", "ec", "ec384", "ec521", "ed", "rsa", "mac")),
    Case("LIST", "transit/keys"),
    get("keys?list=true"),
    get("keys/?list=true"),
    get("keys"),
    Case("DELETE", "transit/keys/app"),
    post("keys/none/rotate"),
    post("keys/none/config", {"min_decryption_version": 1}),
]

CIPHERS = [
    post("encrypt/app", {"plaintext": TEXT}, "first"),
    Case("PUT", "transit/encrypt/app", {"plaintext": TEXT, "key_version": "0", "unknown": 1}),
    post("encrypt/app", {"plaintext": ""}, "empty"),
    post("encrypt/app", {"plaintext": TEXT, "associated_data": OTHER}, "bound"),
    post("encrypt/small", {"plaintext": TEXT, "context": OTHER}),
    post("encrypt/rsa", {"plaintext": TEXT}, "oaep"),
    post("encrypt/app", {}),
    post("encrypt/app", {"plaintext": "not base64!"}),
    post("encrypt/app", {"plaintext": ["a"]}),
    post("encrypt/app", {"plaintext": TEXT, "key_version": 9}),
    post("encrypt/app", {"plaintext": TEXT, "key_version": "x"}),
    post("encrypt/app", b'{"plaintext":'),
    post("encrypt/app", b"[]"),
    post("encrypt/ec", {"plaintext": TEXT}),
    get("encrypt/app"),
    post("decrypt/app", {"ciphertext": "$first.ciphertext"}),
    post("decrypt/app", {"ciphertext": "$empty.ciphertext"}),
    post("decrypt/app", {"ciphertext": "$bound.ciphertext", "associated_data": OTHER}),
    post("decrypt/rsa", {"ciphertext": "$oaep.ciphertext"}),
    post("decrypt/app", {"ciphertext": "$bound.ciphertext"}),
    post("decrypt/small", {"ciphertext": "$first.ciphertext"}),
    post("decrypt/none", {"ciphertext": "$first.ciphertext"}),
    *(post("decrypt/app", {"ciphertext": text}) for text in ("", "x", "vault:v1", "vault:v1:AAAA", "vault:v7:" + DIGEST)),
    post("datakey/plaintext/app"),
    post("datakey/wrapped/app", {"bits": 512}),
    post("datakey/plaintext/app", {"bits": 100}),
    post("datakey/other/app"),
    post("datakey/plaintext/none"),
    post("encrypt/app", {"batch_input": [{"plaintext": TEXT, "reference": "a"}, {"plaintext": OTHER}]}),
    post("encrypt/app", {"batch_input": [{"plaintext": TEXT}, {"plaintext": "!"}]}),
    post("encrypt/app", {"batch_input": [{"plaintext": TEXT}, {"plaintext": "!"}], "partial_failure_response_code": 207}),
    post("encrypt/app", {"batch_input": [{"plaintext": "!"}], "partial_failure_response_code": 207}),
    post("encrypt/app", {"batch_input": []}),
    post("decrypt/none", {"batch_input": [{"ciphertext": "$first.ciphertext"}]}),
    post("decrypt/app", {"batch_input": [{"ciphertext": "$first.ciphertext", "reference": "a"}, {"ciphertext": "x"}]}),
]

VERSIONS = [
    post("keys/app/rotate"),
    post("rewrap/app", {"ciphertext": "$first.ciphertext"}, "second"),
    post("rewrap/app", {"batch_input": [{"ciphertext": "$first.ciphertext"}, {"ciphertext": "x"}]}),
    post("encrypt/app", {"plaintext": TEXT, "key_version": 1}, "older"),
    post("keys/app/config", {"min_decryption_version": 3}),
    post("keys/app/config", {"min_decryption_version": -1}),
    post("keys/app/config", {"min_decryption_version": 2, "min_encryption_version": 1}),
    post("keys/app/config", {"min_decryption_version": 2, "min_encryption_version": 2, "auto_rotate_period": 7200}),
    post("decrypt/app", {"ciphertext": "$first.ciphertext"}),
    post("encrypt/app", {"plaintext": TEXT, "key_version": 1}),
    post("decrypt/app", {"ciphertext": "$second.ciphertext"}),
    post("keys/app/config", {"min_decryption_version": 1, "auto_rotate_period": "0"}),
    post("keys/app/config", {}),
    post("decrypt/app", {"ciphertext": "$first.ciphertext"}),
]

SIGNATURES = [
    post("sign/ec", {"input": TEXT}, "ec"),
    post("sign/ec/sha2-256", {"input": DIGEST, "prehashed": True, "key_version": "0", "signature_algorithm": "pkcs1v15"}, "pre"),
    post("sign/ec384/sha2-384", {"input": TEXT, "marshaling_algorithm": "jws"}, "jws"),
    post("sign/ed", {"input": TEXT}, "ed"),
    post("sign/rsa", {"input": TEXT}, "pss"),
    post("sign/rsa", {"input": TEXT, "signature_algorithm": "pkcs1v15", "hash_algorithm": "sha2-512"}, "pkcs1"),
    post("sign/ec", {"batch_input": [{"input": TEXT, "reference": "a"}, {"input": "!"}]}),
    post("sign/ec", {}),
    post("sign/ec", {"input": "!"}),
    post("sign/ec/md5", {"input": TEXT}),
    post("sign/app", {"input": TEXT}),
    post("sign/none", {"input": TEXT}),
    post("verify/ec", {"input": TEXT, "signature": "$ec.signature"}),
    post("verify/ec", {"input": TEXT, "signature": "$pre.signature"}),
    post("verify/ec", {"input": OTHER, "signature": "$ec.signature"}),
    post("verify/ec384/sha2-384", {"input": TEXT, "signature": "$jws.signature", "marshaling_algorithm": "jws"}),
    post("verify/ed", {"input": TEXT, "signature": "$ed.signature"}),
    post("verify/ed", {"input": TEXT, "signature": "$ec.signature"}),
    post("verify/rsa", {"input": TEXT, "signature": "$pss.signature"}),
    post("verify/rsa/sha2-512", {"input": TEXT, "signature": "$pkcs1.signature", "signature_algorithm": "pkcs1v15"}),
    post("verify/ec", {"batch_input": [{"input": text, "signature": "$ec.signature"} for text in (TEXT, OTHER, "!")]}),
    post("verify/ec", {"input": TEXT}),
    post("verify/ec", {"input": TEXT, "signature": "x"}),
    post("hmac/app", {"input": TEXT}, "mac"),
    post("hmac/ec/sha2-512", {"input": TEXT}),
    post("hmac/mac", {"batch_input": [{"input": TEXT}, {}]}),
    post("hmac/app", {}),
    post("verify/app", {"input": TEXT, "hmac": "$mac.hmac"}),
    post("verify/app", {"input": OTHER, "hmac": "$mac.hmac"}),
    post("verify/app", {"batch_input": [{"input": text, "hmac": "$mac.hmac"} for text in (TEXT, OTHER)]}),
    post("verify/app", {"input": TEXT, "hmac": "$mac.hmac", "signature": "$ec.signature"}),
]

OTHERS = [
    post("keys/bad", {"auto_rotate_period": "59m"}),
    Case("POST", "transit/encrypt/app", {"plaintext": TEXT}, token="wrong"),
    Case("GET", "auth/token/lookup-self", token="wrong"),
    Case("GET", "auth/token/lookup-self"),
    Case("POST", "auth/token/renew-self"),
    get("export/encryption-key/app"),
    get("backup/app"),
    *(get("export/public-key/" + path) for path in ("ec", "ed/1", "rsa/latest", "ec/v1", "ec/2", "ec/x", "none", "app")),
    *(post("random" + path) for path in ("", "/8", "/platform", "/all/9", "/0", "/x")),
    post("random", {"bytes": 5, "format": "hex"}),
    post("random", {"format": "other"}),
    *(post("hash" + path, {"input": TEXT}) for path in ("", "/sha2-512", "/sha3-224", "/sha1", "/md5")),
    post("hash", {"input": "", "algorithm": "sha2-384", "format": "base64"}),
    post("hash", {}),
    post("hash", {"input": "!"}),
    post("encrypt/app", {"plaintext": None}),
    post("decrypt/app", {"ciphertext": "$first.ciphertext", "nonce": TEXT}),
    post("encrypt/app", {"batch_input": [{"plaintext": TEXT}], "partial_failure_response_code": 0}),
    post("keys/a%2Db", {"auto_rotate_period": "1.5h"}),
    post("sign/rsa", {"input": TEXT, "salt_length": "Hash"}),
    post("sign/ec/none", {"input": DIGEST, "prehashed": True}),
    post("sign/ec/none", {"input": DIGEST, "prehashed": True, "signature_algorithm": "pkcs1v15"}),
    post("keys/a-b/config", {"deletion_allowed": True}),
    post("keys/a-b/config", {"auto_rotate_period": 0}),
    Case("DELETE", "transit/keys/a-b"),
    Case("DELETE", "transit/keys/a-b"),
    get("keys/a-b"),
    Case("GET", "sys/init"),
    Case("GET", "sys/health?standbyok=true&activecode=299"),
    get("nothing"),
    Case("GET", "nothing/here"),
    Case("GET", "sys/health"),
    Case("GET", "sys/seal-status"),
    Case("GET", "sys/leader"),
]

CASES = KEYS + CIPHERS + VERSIONS + SIGNATURES + OTHERS
