"""Checks that an example has signed each message exactly once. The package cryptography lets OpenSSL verify each signature.

usage: verify.py PUBLIC-KEY MESSAGES OUTPUT
"""
import pathlib
import sys

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils


def main() -> None:
    pem, messages, output = (pathlib.Path(name).read_bytes() for name in sys.argv[1:])
    key = serialization.load_pem_public_key(pem)
    assert isinstance(key, ec.EllipticCurvePublicKey)
    signed = []
    for line in output.splitlines():
        signature, message = line.split(b" ", 1)
        key.verify(utils.encode_dss_signature(int(signature[:64], 16), int(signature[64:], 16)), message, ec.ECDSA(hashes.SHA256()))
        signed.append(message)
    if not signed or sorted(signed) != sorted(messages.splitlines()):
        sys.exit(f"the {len(signed)} signed messages are not the {len(messages.splitlines())} of the input")


if __name__ == "__main__":
    main()
