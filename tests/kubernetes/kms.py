"""Calls the socket for Kubernetes with the gRPC library of Google, and tries the limits of its connections.

usage: kms.py SOCKET ACTION [ARGUMENT...]

A refused call prints its status and text, and ends with status 1.
"""
import contextlib
import importlib
import os
import socket
import sys
from typing import Any

grpc: Any = importlib.import_module("grpc")  # It has no types for mypy.
CONNECTIONS_MAX = 64
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def pack(*fields: bytes) -> bytes:
    """All fields of KMS v2 are texts or bytes, and are numbered from 1."""
    message = b""
    for number, field in enumerate(fields, 1):
        size = [len(field)] if len(field) < 128 else [len(field) & 127 | 128, len(field) >> 7]
        message += bytes([number << 3 | 2, *size]) + field
    return message


def unpack(message: bytes) -> list[bytes]:
    fields = [b""] * 3
    while message:
        size, start = (message[1], 2) if message[1] < 128 else (message[1] & 127 | message[2] << 7, 3)
        fields[(message[0] >> 3) - 1], message = message[start:start + size], message[start + size:]
    return fields


def method(name: str) -> Any:
    return channel.unary_unary("/v2.KeyManagementService/" + name)


def call(name: str, *fields: bytes) -> list[bytes]:
    return unpack(method(name)(pack(*fields)))


def status() -> None:
    print(*(field.decode() for field in call("Status")))


def encrypt(text: str, uid: str = "") -> None:
    ciphertext, key_id, _ = call("Encrypt", text.encode(), uid.encode())
    print(key_id.decode(), ciphertext.hex())


def decrypt(key_id: str, ciphertext: str) -> None:
    print(call("Decrypt", bytes.fromhex(ciphertext), b"", key_id.encode())[0].decode())


def raw(path: str, message: str) -> None:
    channel.unary_unary(path)(bytes.fromhex(message))


def many() -> None:
    """More calls at once than a connection has streams."""
    status()
    texts = [os.urandom(32) for _ in range(200)]
    sealed = [unpack(one.result()) for one in [method("Encrypt").future(pack(text)) for text in texts]]
    opened = [method("Decrypt").future(pack(ciphertext, b"", key_id)) for ciphertext, key_id, _ in sealed]
    assert [unpack(one.result())[0] for one in opened] == texts


def connect(data: bytes) -> socket.socket:
    peer = socket.socket(socket.AF_UNIX)
    peer.connect(PATH)
    peer.sendall(data)
    assert peer.recv(1)
    return peer


def is_open(peer: socket.socket, flags: int = socket.MSG_DONTWAIT) -> bool:
    try:
        while peer.recv(4096, flags):
            pass
    except BlockingIOError:
        return True
    return False


def crowd() -> None:
    peers = [connect(PREFACE) for _ in range(CONNECTIONS_MAX)]
    assert all(is_open(peer) for peer in peers)
    status()
    assert [is_open(peer) for peer in peers] == [False] + [True] * (CONNECTIONS_MAX - 1)


def stall() -> None:
    """Ends when the gateway has closed a connection without a preface, and one with half a frame of headers."""
    for peer in [connect(b""), connect(PREFACE + bytes([0, 0, 9, 1, 4, 0, 0, 0, 1, 0x83]))]:
        peer.settimeout(120)
        with contextlib.suppress(ConnectionResetError):
            assert not is_open(peer, 0)
    print("closed")


if __name__ == "__main__":
    PATH = sys.argv[1]
    channel = grpc.insecure_channel("unix:" + PATH)
    try:
        globals()[sys.argv[2]](*sys.argv[3:])
    except grpc.RpcError as error:
        sys.exit(f"{error.code().name}: {error.details()}")
