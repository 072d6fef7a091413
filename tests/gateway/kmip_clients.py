"""PyKMIP in two versions and libmongocrypt, which work in rounds until the file "enough" appears beside their configuration.

    kmip_clients.py PYKMIP-CONF

Nothing is repeated after a failure. libmongocrypt needs no MongoDB: its caller moves the bytes and keeps the key vault.
"""
import ctypes
import importlib
import os
import struct
import sys
import time
import warnings
from pathlib import Path
from typing import Any

from kmip_wire import Client

warnings.simplefilter("ignore")
enums, objects, pie = (importlib.import_module("kmip." + name) for name in ("core.enums", "pie.objects", "pie.client"))
factory = importlib.import_module("kmip.core.factories.attributes").AttributeFactory()


def pykmip_round(client: Any, name: str) -> None:
    masks = [enums.CryptographicUsageMask.ENCRYPT, enums.CryptographicUsageMask.DECRYPT]
    uid = client.create(enums.CryptographicAlgorithm.AES, 256, name=name, cryptographic_usage_mask=masks)
    assert len(client.get(uid).value) == 32
    client.activate(uid)
    assert client.locate(attributes=[factory.create_attribute(enums.AttributeType.NAME, name)]) == [uid]
    assert client.get_attributes(uid, ["State"])[1][0].attribute_value.value == enums.State.ACTIVE
    assert client.kmip_version == enums.KMIPVersion.KMIP_2_0 or len(client.get_attributes(uid)[1]) > 9
    assert "Digest" in client.get_attribute_list(uid)
    parameters = {"cryptographic_algorithm": enums.CryptographicAlgorithm.AES, "block_cipher_mode": enums.BlockCipherMode.CBC,
                  "padding_method": enums.PaddingMethod.ANSI_X923, "random_iv": True}
    sealed, iv = client.encrypt(b"text", uid, parameters)
    assert client.decrypt(sealed, uid, parameters, iv) == b"text"
    new = client.rekey(uid)
    assert client.get(new).value != client.get(uid).value
    password = objects.SecretData(os.urandom(9), enums.SecretDataType.PASSWORD, name=name + " password")
    secret = client.register(password)
    assert client.get(secret).value == password.value
    client.destroy(secret)
    for each in uid, new:
        client.revoke(enums.RevocationReasonCode.CESSATION_OF_OPERATION, each)
        client.destroy(each)


def bson(**fields: Any) -> bytes:
    body = b""
    for name, value in fields.items():
        text = isinstance(value, str)
        body += (b"\2" if text else b"\3") + name.encode() + b"\0"
        body += struct.pack("<i", len(value) + 1) + value.encode() + b"\0" if text else value
    return struct.pack("<i", len(body) + 5) + body + b"\0"


class Mongocrypt:
    """A new one has an empty cache of keys."""
    NEED_KEYS, NEED_KMS, READY = 3, 4, 5
    library = ctypes.CDLL("libmongocrypt.so.0")

    def __init__(self, client: Client) -> None:
        self.client = client
        self.kept: list[bytes] = []
        self.crypt = self.pointer("new")
        self.do("setopt_kms_providers", self.crypt, self.binary(bson(kmip=bson(endpoint="gateway.test:5696"))))
        self.do("init", self.crypt)

    def call(self, kind: Any, name: str, *arguments: Any) -> Any:
        function = getattr(self.library, "mongocrypt_" + name)
        function.restype = kind
        return function(*arguments)

    def pointer(self, name: str, *arguments: Any) -> ctypes.c_void_p:
        return ctypes.c_void_p(self.call(ctypes.c_void_p, name, *arguments))

    def do(self, name: str, *arguments: Any) -> None:
        assert self.call(ctypes.c_bool, name, *arguments), f"mongocrypt_{name} has failed"

    def binary(self, data: bytes) -> ctypes.c_void_p:
        self.kept.append(data)
        return self.pointer("binary_new_from_data", data, len(data))

    def output(self, name: str, source: ctypes.c_void_p) -> bytes:
        out = self.pointer("binary_new")
        self.do(name, source, out)
        return ctypes.string_at(self.pointer("binary_data", out), self.call(ctypes.c_uint32, "binary_len", out))

    def finish(self, context: ctypes.c_void_p, vault: bytes = b"") -> bytes:
        while (state := self.call(ctypes.c_int, "ctx_state", context)) != self.READY:
            assert state in (self.NEED_KEYS, self.NEED_KMS), f"libmongocrypt is in the state {state}"
            if state == self.NEED_KEYS:
                self.do("ctx_mongo_feed", context, self.binary(vault))
                self.do("ctx_mongo_done", context)
                continue
            while kms := self.pointer("ctx_next_kms_ctx", context):
                self.client.socket.sendall(self.output("kms_ctx_message", kms))
                while needed := self.call(ctypes.c_uint32, "kms_ctx_bytes_needed", kms):
                    self.do("kms_ctx_feed", kms, self.binary(self.client.input.read1(needed)))
            self.do("ctx_kms_done", context)
        return self.output("ctx_finalize", context)

    def make_data_key(self) -> bytes:
        context = self.pointer("ctx_new", self.crypt)
        self.do("ctx_setopt_key_encryption_key", context, self.binary(bson(provider="kmip")))
        self.do("ctx_datakey_init", context)
        return self.finish(context)

    def encrypt(self, vault: bytes, document: bytes) -> bytes:
        context = self.pointer("ctx_new", self.crypt)
        self.do("ctx_setopt_key_id", context, self.binary(vault.split(b"_id\0", 1)[1][5:21]))
        self.do("ctx_setopt_algorithm", context, b"AEAD_AES_256_CBC_HMAC_SHA_512-Random", -1)
        self.do("ctx_explicit_encrypt_init", context, self.binary(document))
        return self.finish(context, vault)

    def decrypt(self, vault: bytes, document: bytes) -> bytes:
        context = self.pointer("ctx_new", self.crypt)
        self.do("ctx_explicit_decrypt_init", context, self.binary(document))
        return self.finish(context, vault)


def main(config_file: str) -> None:
    versions = [pie.ProxyKmipClient(config_file=config_file, kmip_version=version)
                for version in (enums.KMIPVersion.KMIP_1_2, enums.KMIPVersion.KMIP_2_0)]
    mongo, text = Client(config_file), bson(v="a field")
    sealed: list[tuple[bytes, bytes]] = []
    for client in versions:
        client.open()
    while not Path(config_file).with_name("enough").exists():
        for client in versions:
            pykmip_round(client, f"pykmip {len(sealed)}")
        vault = Mongocrypt(mongo).make_data_key()
        sealed.append((vault, Mongocrypt(mongo).encrypt(vault, text)))
        for vault, document in sealed[0], sealed[-1]:
            assert b"a field" not in document and Mongocrypt(mongo).decrypt(vault, document) == text
        print("round", flush=True)
        time.sleep(0.2)


if __name__ == "__main__":
    main(sys.argv[1])
