"""A name server for tests: nameserver.py ADDRESS FILE.

It reads FILE again for each query. The first line that matches decides:

    ZONE hang        queries for ZONE and the names below it get no answer
    ZONE fail        they get SERVFAIL
    NAME ADDRESS...  the IPv4 and IPv6 addresses of NAME

Other names do not exist. The format of the messages is that of RFC 1035, section 4.
"""
import ipaddress
import socket
import struct
import sys

HEADER_SIZE = 12
TYPES = {4: 1, 6: 28}  # A and AAAA
SERVFAIL, NXDOMAIN = 2, 3


def find(path: str, name: str) -> list[str]:
    with open(path, encoding="ascii") as lines:
        for owner, *values in (line.lower().split() for line in lines if line.strip()):
            if name == owner or (values[0] in ("hang", "fail") and name.endswith("." + owner)):
                return values
    return []


def answer(path: str, query: bytes) -> bytes | None:
    labels, at = [], HEADER_SIZE
    while query[at]:
        labels.append(query[at + 1:at + 1 + query[at]].decode("ascii").lower())
        at += 1 + query[at]
    (wanted,) = struct.unpack_from("!H", query, at + 1)
    values = find(path, ".".join(labels))
    if values == ["hang"]:
        return None
    code = SERVFAIL if values == ["fail"] else 0 if values else NXDOMAIN
    addresses = [] if code else [ipaddress.ip_address(value) for value in values]
    records = [struct.pack("!HHHIH", 0xC000 | HEADER_SIZE, wanted, 1, 0, len(address.packed)) + address.packed
               for address in addresses if TYPES[address.version] == wanted]
    header = query[:2] + struct.pack("!HHHHH", 0x8580 | code, 1, len(records), 0, 0)
    return header + query[HEADER_SIZE:at + 5] + b"".join(records)


def main() -> None:
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((sys.argv[1], 53))
    while True:
        query, sender = server.recvfrom(4096)
        response = answer(sys.argv[2], query)
        if response is not None:
            server.sendto(response, sender)


if __name__ == "__main__":
    main()
