"""The steps of run-transit.sh, which use the gateway through hvac. OpenSSL checks the signatures."""
import base64
import hashlib
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import hvac  # type: ignore

from wire import WORK, b64, main, token_of

TEXT = b"what the application protects"


def client(token: str = "", **options: Any) -> Any:
    return hvac.Client(url=os.environ["VAULT_ADDR"], token=token, verify=os.environ["VAULT_CACERT"], **options)


def transit(user: str = "shop") -> Any:
    return client(token_of(user)).secrets.transit


def refused(kind: type[BaseException], function: Any, *arguments: Any, **options: Any) -> None:
    try:
        function(*arguments, **options)
    except kind:
        return
    raise AssertionError(f"{function.__name__} succeeded")


def ciphers() -> None:
    api = transit()
    refused(hvac.exceptions.InvalidRequest, api.encrypt_data, "app", b64(TEXT))
    refused(hvac.exceptions.InvalidPath, api.read_key, "app")
    api.create_key("app")
    first = api.encrypt_data("app", b64(TEXT))["data"]["ciphertext"]
    assert first.startswith("vault:v1:") and len(base64.b64decode(first[9:])) == 12 + len(TEXT) + 16
    mac = api.generate_hmac("app", b64(TEXT))["data"]["hmac"]
    api.rotate_key("app")
    second = api.rewrap_data("app", first)["data"]["ciphertext"]
    assert second.startswith("vault:v2:")
    assert api.decrypt_data("app", first)["data"]["plaintext"] == b64(TEXT)
    assert api.verify_signed_data("app", b64(TEXT), hmac=mac)["data"]["valid"]
    assert not api.verify_signed_data("app", b64(b"other"), hmac=mac)["data"]["valid"]
    api.update_key_configuration("app", min_decryption_version=2)
    refused(hvac.exceptions.InvalidRequest, api.decrypt_data, "app", first)
    assert api.decrypt_data("app", second)["data"]["plaintext"] == b64(TEXT)
    key = api.generate_data_key("app", "plaintext")["data"]
    assert api.decrypt_data("app", key["ciphertext"])["data"]["plaintext"] == key["plaintext"]
    assert list(api.read_key("app")["data"]["keys"]) == ["2"]
    assert api.list_keys()["data"]["keys"] == ["app"]
    refused(hvac.exceptions.InvalidRequest, api.create_key, "loose", exportable=True)
    refused(hvac.exceptions.InvalidRequest, api.create_key, "loose", derived=True)


def openssl_verifies(public_key: str, signature: str, *options: str) -> None:
    if not public_key.startswith("-"):
        info = bytes.fromhex("302a300506032b6570032100") + base64.b64decode(public_key)
        public_key = f"-----BEGIN PUBLIC KEY-----\n{b64(info)}\n-----END PUBLIC KEY-----\n"
    for name, data in ("public", public_key.encode()), ("signature", base64.b64decode(signature[9:])), ("text", TEXT):
        with open(f"{WORK}/{name}", "wb") as file:
            file.write(data)
    subprocess.run(["openssl", "pkeyutl", "-verify", "-rawin", "-pubin", "-inkey", "public", "-sigfile", "signature",
                    "-in", "text", *options], cwd=WORK, check=True)


def signatures() -> None:
    api = transit()
    pss = ["-pkeyopt", "rsa_padding_mode:pss", "-pkeyopt", "rsa_pss_saltlen:max"]
    for kind, bits, scheme in (("ecdsa-p256", 256, None), ("ecdsa-p384", 384, None), ("ecdsa-p521", 512, None),
                               ("ed25519", 0, None), ("rsa-2048", 256, "pss"), ("rsa-2048", 384, "pkcs1v15")):
        options = pss if scheme == "pss" else []
        api.create_key(kind, key_type=kind)
        public_key = api.read_key(kind)["data"]["keys"]["1"]["public_key"]
        how = {"hash_algorithm": f"sha2-{bits or 256}", "signature_algorithm": scheme}
        for prehashed in (False, True) if bits else (False,):
            data = b64(hashlib.new(f"sha{bits}", TEXT).digest() if prehashed else TEXT)
            signature = api.sign_data(kind, data, prehashed=prehashed, **how)["data"]["signature"]
            openssl_verifies(public_key, signature, *(["-digest", f"sha{bits}"] if bits else []), *options)
            assert api.verify_signed_data(kind, data, signature=signature, prehashed=prehashed, **how)["data"]["valid"]
        assert not api.verify_signed_data(kind, b64(b"other"), signature=signature, **how)["data"]["valid"]


def older_field() -> None:
    """Vault signs with SHA-256 whatever "algorithm" says, and the gateway obeys it. Both signatures must verify."""
    caller = client(token_of("shop"))

    def post(path: str, **fields: Any) -> Any:
        return caller.adapter.post(f"/v1/transit/{path}", json=fields)["data"]

    for key, scheme in ("ecdsa-p256", "pss"), ("rsa-2048", "pss"), ("rsa-2048", "pkcs1v15"):
        for field in "sha2-384", "sha3-256":
            for used in "sha2-256", field:
                for prehashed in False, True:
                    data = hashlib.new(used.replace("2-", "").replace("-", "_"), TEXT).digest() if prehashed else TEXT
                    how: dict[str, Any] = {"input": b64(data), "signature_algorithm": scheme, "prehashed": prehashed}
                    how["signature"] = post(f"sign/{key}/{used}", **how)["signature"]
                    assert post(f"verify/{key}", algorithm=field, **how)["valid"], (key, field, used, how)
                    assert not post(f"verify/{key}", algorithm=field, **{**how, "input": b64(data[::-1])})["valid"]
                    if not prehashed:
                        assert post(f"verify/{key}", hash_algorithm=field, **how)["valid"] == (used == field)
    signature = post("sign/ecdsa-p256", input=b64(TEXT), algorithm="sha2-384")["signature"]
    assert post("verify/ecdsa-p256/sha2-384", input=b64(TEXT), signature=signature)["valid"]


def odd_size() -> None:
    """The gateway learns a key's type at the first failure, which must change no later answer."""
    api = transit()
    text = api.encrypt_data("odd", b64(TEXT))["data"]["ciphertext"]
    refused(hvac.exceptions.InvalidRequest, api.decrypt_data, "odd", text[:21])
    assert api.decrypt_data("odd", text)["data"]["plaintext"] == b64(TEXT)
    assert api.read_key("odd")["data"]["supports_encryption"]


def roles() -> None:
    api = transit("reader")
    assert api.decrypt_data("app", api.encrypt_data("app", b64(TEXT))["data"]["ciphertext"])["data"]["plaintext"] == b64(TEXT)
    refused(hvac.exceptions.Forbidden, api.create_key, "mine")
    refused(hvac.exceptions.Forbidden, api.rotate_key, "app")
    refused(hvac.exceptions.Forbidden, api.update_key_configuration, "app", min_decryption_version=1)
    assert client(token_of("reader")).lookup_token()["data"]["meta"] == {"partition": "apps", "user": "reader", "role": "cu"}
    assert not client("wrong").is_authenticated()


def certificate(name: str) -> None:
    """Log in with NAME.crt, and keep the token as that of the user NAME."""
    caller = client(cert=(f"{WORK}/{name}.crt", f"{WORK}/{name}.key"))
    auth = caller.adapter.login("/v1/auth/cert/login")["auth"]
    assert auth["lease_duration"] > 0
    assert auth["renewable"] and caller.lookup_token()["data"]["renewable"]  # or Spring Vault never logs in again
    assert 0 < caller.adapter.post("/v1/auth/token/renew-self")["auth"]["lease_duration"] <= auth["lease_duration"]
    with open(f"{WORK}/{name}.token", "w", encoding="ascii") as file:
        file.write(auth["client_token"])


def others() -> None:
    caller = client(token_of("shop"))
    api = caller.secrets.transit
    api.create_key("mounted", key_type="ecdsa-p256", mount_point="team/keys")
    api.rotate_key("mounted", mount_point="other")
    keys = {number: key["public_key"] for number, key in api.read_key("mounted")["data"]["keys"].items()}
    assert len(keys) == 2 and caller.read("transit/export/public-key/mounted")["data"]["keys"] == keys
    assert caller.read("transit/export/public-key/mounted/latest")["data"]["keys"] == {"2": keys["2"]}
    refused(hvac.exceptions.InvalidRequest, caller.read, "transit/export/public-key/app")
    refused(hvac.exceptions.InvalidRequest, caller.read, "transit/export/signing-key/mounted")
    assert len(base64.b64decode(api.generate_random_bytes(65536)["data"]["random_bytes"])) == 65536
    refused(hvac.exceptions.InvalidRequest, api.generate_random_bytes, 65537)
    assert api.hash_data(b64(TEXT), "sha2-384")["data"]["sum"] == hashlib.sha384(TEXT).hexdigest()
    assert caller.sys.is_initialized() and caller.sys.read_seal_status()["version"] == "1.15.0+quadhsm"
    assert caller.adapter.get("/v1/sys/health?activecode=299").status_code == 299


def revoke(name: str) -> None:
    """A second session of the certificate ends, and the first one holds."""
    caller = client(cert=(f"{WORK}/{name}.crt", f"{WORK}/{name}.key"))
    caller.adapter.login("/v1/auth/cert/login")
    assert caller.adapter.post("/v1/auth/token/revoke-self").status_code == 204
    assert not caller.is_authenticated() and client(token_of(name)).is_authenticated()


def crowd(name: str) -> None:
    """Workers with one certificate log in at the same time."""
    def work(_: int) -> list[str]:
        caller = client(cert=(f"{WORK}/{name}.crt", f"{WORK}/{name}.key"))
        return [caller.adapter.login("/v1/auth/cert/login")["auth"]["client_token"] for _ in range(20)]

    with ThreadPoolExecutor(8) as pool:
        assert len({token for tokens in pool.map(work, range(8)) for token in tokens}) == 160


def steady() -> None:
    """Encrypt, decrypt and sign until the file "enough" exists. hvac repeats no request."""
    api = transit()
    while not os.path.exists(f"{WORK}/enough"):
        sealed = api.encrypt_data("app", b64(TEXT))["data"]["ciphertext"]
        assert api.decrypt_data("app", sealed)["data"]["plaintext"] == b64(TEXT)
        api.sign_data("ecdsa-p256", b64(TEXT))
        print("round", flush=True)
        time.sleep(0.1)


main(globals())
