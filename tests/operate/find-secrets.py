#!/usr/bin/python3
"""Looks for the secrets of a test scenario's cluster in all files of a folder.

    find-secrets.py FOLDER SCENARIO

SCENARIO is the scenario's own folder: PINs, passwords, tokens, key files, shares, the recovery secret and private keys lie
there, and the cluster's key, which the key file of a node opens. Each is looked for as it is, in hex and in base64.
Prints how many secrets there are, how many were found, and where."""
import base64
import ctypes
import glob
import hashlib
import os
import re
import subprocess
import sys


def private_number(path):
    """The number that is the private key of a PEM file."""
    text = subprocess.run(["openssl", "pkey", "-in", path, "-noout", "-text"], check=True, capture_output=True,
                          text=True).stdout
    number = re.search(r"priv:\n([0-9a-f:\s]+)", text).group(1)
    return bytes.fromhex(re.sub(r"[^0-9a-f]", "", number)).lstrip(b"\0")


def cluster_key(sealed_path, key_path):
    """Opens the cluster's key as a node does (src/hsm/cmk.h, src/crypto/core/seal.h)."""
    sealed = open(sealed_path, "rb").read()
    unlock = bytes.fromhex(open(key_path).read().strip())
    header, cluster, salt, inner = sealed[:48], sealed[16:32], sealed[32:48], sealed[48:136]
    key = hashlib.blake2b(salt, digest_size=32, key=unlock).digest()
    place = inner[:16] + cluster + header
    plain = ctypes.create_string_buffer(32)
    sodium = ctypes.CDLL("libsodium.so.23")
    long = ctypes.c_ulonglong
    if sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(plain, None, None, inner[40:], long(len(inner) - 40), place,
                                                         long(len(place)), inner[16:40], key) != 0:
        sys.exit("the cluster's key cannot be opened")
    return plain.raw


def secrets_of_file(path):
    """The whole file, its lines, and what is in them."""
    content = open(path, "rb").read()
    yield content.strip()
    for line in map(bytes.strip, content.splitlines()):
        if b"-----" not in line and not line.startswith(b"#"):
            yield line
            if re.fullmatch(rb"([0-9a-fA-F]{2}){8,}", line):
                yield bytes.fromhex(line.decode())
    if b"PRIVATE KEY" in content:
        yield private_number(path)


def secrets_of_scenario(scenario):
    secrets = {cluster_key(scenario + "/alpha/cmk", scenario + "/alpha.key"): "the cluster's key"}
    paths = ["so.password", "token", "pins/*", "*.key", "*/client.key", "officers/*.pem", "unlock-shares/*",
             "recovery-secret.txt"]
    for path in sum((glob.glob(f"{scenario}/{path}") for path in paths), []):
        for secret in secrets_of_file(path):
            if len(secret) >= 8:
                secrets[secret] = os.path.relpath(path, scenario)
    return secrets


def forms(secret):
    """In base64 a secret looks different by where it begins. What depends on its neighbours is left out."""
    yield secret
    for before in range(3):
        text = base64.b64encode(bytes(before) + secret)
        text = text[(0, 2, 3)[before]:(len(secret) + before) // 3 * 4]
        yield text
        yield text.replace(b"+", b"-").replace(b"/", b"_")


def main():
    folder, scenario = sys.argv[1:]
    secrets = secrets_of_scenario(scenario)
    found = set()
    for root, _, names in os.walk(folder):
        for name in names:
            content = open(os.path.join(root, name), "rb").read()
            lower = content.lower()
            for secret, where in secrets.items():
                if secret.hex().encode() in lower or any(form in content for form in forms(secret)):
                    found.add(f"{where} is in {name}")
    print(f"{len(secrets)} secrets, {len(found)} found")
    print("\n".join(sorted(found)))


main()
