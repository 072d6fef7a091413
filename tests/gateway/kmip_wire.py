"""KMIP for the tests: a strict codec of TTLV, and a client.

The numbers of tags and enumerations come from PyKMIP, so they do not repeat a mistake of the gateway. Names are compared
without case and punctuation: "Cryptographic Length", "CryptographicLength" and "CRYPTOGRAPHIC_LENGTH" are one name.
"""
import configparser
import enum
import importlib.machinery
import re
import runpy
import socket
import ssl
import struct
import sys
from dataclasses import dataclass
from typing import Union

TYPES = ["", "Structure", "Integer", "LongInteger", "BigInteger", "Enumeration", "Boolean", "TextString", "ByteString",
         "DateTime", "Interval", "DateTimeExtended"]
NUMBERS = {"Integer": ">i", "LongInteger": ">q", "Enumeration": ">I", "Boolean": ">Q", "DateTime": ">q", "Interval": ">I",
           "DateTimeExtended": ">q"}


def plain(name: str) -> str:
    return re.sub("[^a-z0-9]", "", name.lower())


def load_enumerations() -> dict[str, dict[str, int]]:
    """Runs one file of PyKMIP, because the whole package takes a second to load."""
    package = importlib.machinery.PathFinder.find_spec("kmip", [*sys.path, "/usr/lib/python3/dist-packages"])
    assert package is not None and package.submodule_search_locations, "install python3-pykmip"
    names = runpy.run_path(package.submodule_search_locations[0] + "/core/enums.py")
    found = {plain(name): {plain(member.name): member.value for member in kind}
             for name, kind in names.items() if isinstance(kind, enum.EnumMeta) and issubclass(kind, enum.Enum)}
    found["cryptographicalgorithm"]["des3"] = found["cryptographicalgorithm"]["tripledes"]
    found["attributereference"] = found["tags"]
    return found


ENUMERATIONS = load_enumerations()
TAGS = ENUMERATIONS["tags"]
TAG_NAMES = {number: name for name, number in TAGS.items()}


@dataclass
class Item:
    tag: int
    type: str
    value: Union[int, str, bytes, list["Item"]]

    def __repr__(self) -> str:
        return f"{TAG_NAMES.get(self.tag, hex(self.tag))}={self.value!r}"

    def has_tag(self, name: str) -> bool:
        return self.tag == TAGS[plain(name)]

    @property
    def items(self) -> list["Item"]:
        assert isinstance(self.value, list), self
        return self.value

    def all(self, name: str) -> list["Item"]:
        return [item for item in self.items if item.has_tag(name)]

    def __getitem__(self, path: str) -> "Item":
        """The only item at a path such as "KeyBlock/KeyValue"."""
        first, _, rest = path.partition("/")
        found = self.all(first)
        assert len(found) == 1, f"{len(found)} of {first} in {self}"
        return found[0][rest] if rest else found[0]

    def encode(self) -> bytes:
        if isinstance(self.value, list):
            value = b"".join(item.encode() for item in self.value)
        elif isinstance(self.value, int):
            value = struct.pack(NUMBERS[self.type], self.value)
        else:
            value = self.value.encode() if isinstance(self.value, str) else self.value
        return struct.pack(">II", self.tag << 8 | TYPES.index(self.type), len(value)) + value + bytes(-len(value) % 8)


def decode(data: bytes) -> list[Item]:
    items, at = [], 0
    while at < len(data):
        head, size = struct.unpack_from(">II", data, at)
        kind, raw = TYPES[head & 0xFF], data[at + 8:at + 8 + size]
        at += 8 + size + -size % 8
        assert at <= len(data) and not any(data[at - -size % 8:at]), "an item is cut, or its padding is not zero"
        items.append(Item(head >> 8, kind, decode(raw) if kind == "Structure" else raw.decode() if kind == "TextString"
                          else struct.unpack(NUMBERS[kind], raw)[0] if kind in NUMBERS else raw))
    return items


def field(name: str, value: Union[int, str, bytes, list[Item]], kind: str = "") -> Item:
    """An item whose type follows from its value and its name, unless KIND gives it."""
    members = ENUMERATIONS.get(plain(name), {})
    if isinstance(value, str) and plain(value) in members:
        value, kind = members[plain(value)], kind or "Enumeration"
    usual = {bool: "Boolean", int: "DateTime" if name.endswith("Date") else "Integer", str: "TextString",
             bytes: "ByteString", list: "Structure"}
    return Item(TAGS.get(plain(name), TAGS["attributevalue"]), kind or usual[type(value)], value)


def attribute(name: str, value: Union[int, str, bytes, list[Item]], index: int = 0, kind: str = "") -> Item:
    """An attribute of KMIP 1.x. A Name may be given as its text."""
    if name == "Name" and isinstance(value, str):
        value = [field("NameValue", value), field("NameType", "UninterpretedTextString")]
    inner = field(name, value, kind)
    return field("Attribute", [field("AttributeName", name), *[field("AttributeIndex", index)] * (index > 0),
                               Item(TAGS["attributevalue"], inner.type, inner.value)])


def protocol_version(version: int) -> Item:
    return field("ProtocolVersion", [field("ProtocolVersionMajor", version // 10), field("ProtocolVersionMinor", version % 10)])


def batch_item(operation: str, *payload: Item) -> Item:
    return field("BatchItem", [field("Operation", operation), field("RequestPayload", list(payload))])


def message(version: int, items: list[Item], *header: Item) -> Item:
    return field("RequestMessage", [field("RequestHeader", [protocol_version(version), *header, field("BatchCount", len(items))]),
                                    *items])


class Refused(Exception):
    def __init__(self, answer: Item) -> None:
        self.reason = next(name for name, number in ENUMERATIONS["resultreason"].items()
                           if number == answer["ResultReason"].value)
        super().__init__(f"{self.reason}: {answer['ResultMessage'].value!r}")


def payload_of(answer: Item) -> Item:
    if answer["ResultStatus"].value != 0:
        raise Refused(answer)
    return answer["ResponsePayload"]


def connect(config_file: str) -> ssl.SSLSocket:
    """Connects as the section [client] of a file for PyKMIP says."""
    config = configparser.ConfigParser()
    config.read(config_file)
    section = config["client"]
    context = ssl.create_default_context(cafile=section["ca_certs"])
    if "certfile" in section:
        context.load_cert_chain(section["certfile"], section["keyfile"])
    return context.wrap_socket(socket.create_connection((section["host"], int(section["port"])), timeout=120),
                               server_hostname=section["host"])


class Client:
    def __init__(self, config_file: str, version: int = 14) -> None:
        self.socket = connect(config_file)
        self.input = self.socket.makefile("rb")
        self.version = version

    def receive(self) -> Item:
        head = self.input.read(8)
        if len(head) < 8:
            raise EOFError("the server has closed the connection")
        (response,) = decode(head + self.input.read(int.from_bytes(head[4:], "big")))
        assert response["ResponseHeader/BatchCount"].value == len(response.all("BatchItem")), response
        return response

    def send(self, data: bytes) -> Item:
        self.socket.sendall(data)
        return self.receive()

    def batch(self, items: list[Item], *header: Item) -> list[Item]:
        response = self.send(message(self.version, items, *header).encode())
        assert response["ResponseHeader/ProtocolVersion"] == protocol_version(self.version), response
        return response.all("BatchItem")

    def ask(self, operation: str, *payload: Item) -> Item:
        (answer,) = self.batch([batch_item(operation, *payload)])
        assert answer["Operation"] == field("Operation", operation), answer
        return payload_of(answer)
