"""Plays the XML test cases of OASIS's KMIP Profiles against a server, and compares the responses.

    kmip_player.py FOLDER [CASE-THAT-MUST-FAIL...]

$QUADHSM_PYKMIP_CONF names the server, whose partition should be empty. The cases run in the order of their numbers, because some
continue an earlier one. A response must equal the expected one in each tag, type, value and position, except in these points:

  * Identifiers are the server's, but one name such as $UNIQUE_IDENTIFIER_0 always stands for the same value.
  * A time of $NOW is within two minutes of the player's clock.
  * Key material and digests of a key that the server has generated have only the expected size, and never change.
  * The text of Result Message, Vendor Identification, and the contents of Server Information and Random Number Generator are free.
  * Get Attribute List and Query may have more entries, in any order. Query need not list the deprecated Template.
"""
import calendar
import os
import re
import sys
import time
from datetime import datetime
from pathlib import Path
from typing import Union
from xml.etree.ElementTree import Element, parse

from kmip_wire import ENUMERATIONS, NUMBERS, TAGS, Client, Item, field, plain

SKEW_S = 120
FREE = {"resultmessage", "serverinformation", "randomnumbergenerator"}
GENERATED = {"keymaterial", "digestvalue"}


class Mismatch(Exception):
    pass


def number_of(name: str, text: str) -> int:
    """A number, a member of an enumeration, or the members of a mask."""
    if re.fullmatch("-?[0-9]+|0x[0-9a-fA-F]+", text):
        return int(text, 0)
    return sum(ENUMERATIONS[name][plain(word)] for word in text.split())


def value_of(name: str, kind: str, text: str) -> Union[int, str, bytes]:
    if kind == "DateTime":
        if text.startswith("$NOW"):
            return int(time.time()) + int(text[4:] or 0)
        return calendar.timegm(datetime.fromisoformat(text).utctimetuple())
    if kind == "Boolean":
        return text == "true"
    return number_of(name, text) if kind in NUMBERS else text if kind == "TextString" else bytes.fromhex(text)


def children_of(element: Element) -> list[tuple[str, Element]]:
    """Each child with the name that decides its meaning, which for an Attribute Value is the attribute's."""
    named = element.find("AttributeName")
    return [(plain(named.attrib["value"] if child.tag == "AttributeValue" and named is not None else child.tag), child)
            for child in element]


class Case:
    def __init__(self, client: Client, registered: set[bytes]) -> None:
        self.client = client
        self.registered = registered  # key material that a request has had
        self.bound: dict[str, object] = {}

    def build(self, name: str, element: Element) -> Item:
        tag, kind, text = TAGS[plain(element.tag)], element.get("type", "Structure"), element.get("value", "")
        if kind == "Structure":
            return Item(tag, kind, [self.build(*child) for child in children_of(element)])
        value = self.bound[text] if text.startswith("$") and kind != "DateTime" else value_of(name, kind, text)
        assert isinstance(value, (int, str, bytes))
        return Item(tag, kind, value)

    def bind(self, name: str, value: object, path: str) -> None:
        if name not in self.bound and value in self.bound.values():
            raise Mismatch(f"{path}: {value!r} stands for two things")
        if self.bound.setdefault(name, value) != value:
            raise Mismatch(f"{path}: {value!r} was {self.bound[name]!r} before")

    def compare_value(self, name: str, expected: Element, actual: Item, path: str) -> None:
        text = expected.attrib["value"]
        if text.startswith("$") and actual.type != "DateTime":
            self.bind(text, actual.value, path)
            return
        wanted = value_of(name, actual.type, text)
        if text.startswith("$NOW") and isinstance(wanted, int) and isinstance(actual.value, int):
            same = abs(actual.value - wanted) <= SKEW_S
        elif name in GENERATED and isinstance(wanted, bytes) and wanted not in self.registered:
            same = isinstance(actual.value, bytes) and len(actual.value) == len(wanted)
            self.bind(text, actual.value, path)
        else:
            same = actual.value == wanted or path.endswith("ResponsePayload/VendorIdentification")
        if not same:
            raise Mismatch(f"{path}: {actual.value!r} in place of {text}")

    def compare_list(self, expected: Element, actual: Item, listed: set[str], path: str) -> None:
        """The entries with the tags LISTED may be more than expected. All others are compared as usual."""
        rest = Element(expected.tag)
        for name, child in children_of(expected):
            if name not in listed:
                rest.append(child)
            elif self.build(name, child) not in [*actual.items, field("ObjectType", "Template")]:
                raise Mismatch(f"{path}: {child.get('value')} is not listed")
        others = [item for item in actual.items if not any(item.has_tag(name) for name in listed)]
        self.compare_children(rest, Item(actual.tag, actual.type, others), path, "")

    def compare_children(self, expected: Element, actual: Item, path: str, operation: str) -> None:
        children = children_of(expected)
        if [TAGS[plain(child.tag)] for _, child in children] != [item.tag for item in actual.items]:
            raise Mismatch(f"{path}: {actual.items} in place of {[child.tag for _, child in children]}")
        named = expected.find("Operation")
        for (name, child), item in zip(children, actual.items):
            self.compare(name, child, item, path, operation if named is None else named.attrib["value"])

    def compare(self, name: str, expected: Element, actual: Item, path: str = "", operation: str = "") -> None:
        path += "/" + expected.tag
        if (TAGS[plain(expected.tag)], expected.get("type", "Structure")) != (actual.tag, actual.type):
            raise Mismatch(f"{path}: {actual} of the type {actual.type}")
        if name in FREE:
            return
        if actual.type != "Structure":
            self.compare_value(name, expected, actual, path)
        elif name == "responsepayload" and operation == "Query":
            self.compare_list(expected, actual, {"operation", "objecttype"}, path)
        elif name == "responsepayload" and operation == "GetAttributeList":
            self.compare_list(expected, actual, {"attributename", "attributereference"}, path)
        else:
            self.compare_children(expected, actual, path, operation)

    def play(self, file: Path) -> None:
        messages = list(parse(file).getroot())
        if not messages or [each.tag for each in messages] != ["RequestMessage", "ResponseMessage"] * (len(messages) // 2):
            raise Mismatch("the file has no pairs of a request and a response")
        for step, (request, expected) in enumerate(zip(messages[::2], messages[1::2]), 1):
            self.registered.update(bytes.fromhex(each.get("value", "")) for each in request.iter("KeyMaterial"))
            self.compare("", expected, self.client.send(self.build("", request).encode()), f"response {step}")


def main(folder: str, failing: list[str]) -> int:
    files = sorted(Path(folder).glob("*.xml"), key=lambda file: re.sub("[0-9]+", lambda n: n[0].zfill(6), file.name))
    missing = set(failing) - {file.stem for file in files}
    registered: set[bytes] = set()
    failed = 0
    if not files or missing:
        sys.exit(f"{folder} lacks {', '.join(sorted(missing)) or 'XML files'}")
    for file in files:
        fault = ""
        try:
            Case(Client(os.environ["QUADHSM_PYKMIP_CONF"]), registered).play(file)
        except Mismatch as mismatch:
            fault = str(mismatch)
        except KeyError as name:
            fault = f"the player does not know {name}"
        wrong = bool(fault) != (file.stem in failing)
        failed += wrong
        print("FAIL" if wrong else "fails as it must" if fault else "ok", file.stem, fault)
    print(f"{len(files) - failed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]) if len(sys.argv) > 1 else __doc__)
