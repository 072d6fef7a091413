"""The steps of run-kmip.sh.

    kmip_steps.py FOLDER STEP [ARGUMENT...]

FOLDER has the files USER-GATEWAY.conf of kmip.sh.
"""
import hashlib
import os
import select
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Callable, Iterator, Union

from kmip_wire import Client, Item, Refused, attribute, batch_item, field, message, payload_of, plain, protocol_version

Value = Union[int, str, bytes, list[Item]]
AES = [attribute("Cryptographic Algorithm", "AES"), attribute("Cryptographic Length", 256)]
ACTIVE = attribute("Activation Date", 1)
REASON = field("RevocationReason", [field("RevocationReasonCode", "Superseded")])
STEPS: dict[str, Callable[..., None]] = {}


def step(function: Callable[..., None]) -> Callable[..., None]:
    STEPS[function.__name__] = function
    return function


def client(version: int = 14, who: str = "shop-east") -> Client:
    return Client(f"{sys.argv[1]}/{who}.conf", version)


@contextmanager
def refused(reason: str, words: str = "") -> Iterator[None]:
    try:
        yield
    except Refused as refusal:
        assert refusal.reason == plain(reason) and words in str(refusal), refusal
    else:
        raise AssertionError(f"no {reason}")


def creation(*attributes: Item) -> list[Item]:
    return [field("ObjectType", "SymmetricKey"), field("TemplateAttribute", list(attributes))]


def create(kmip: Client, *attributes: Item) -> Item:
    return kmip.ask("Create", *creation(*AES, *attributes))["UniqueIdentifier"]


def block(value: Value, *more: Item, form: str = "Raw") -> Item:
    return field("KeyBlock", [field("KeyFormatType", form), field("KeyValue", [field("KeyMaterial", value)]), *more])


def register(kmip: Client, key_block: Item, *attributes: Item) -> Item:
    return kmip.ask("Register", *creation(*attributes), field("SymmetricKey", [key_block]))["UniqueIdentifier"]


def register_secret(kmip: Client, value: bytes, *attributes: Item) -> Item:
    secret = field("SecretData", [field("SecretDataType", "Seed"), block(value, form="Opaque")])
    return kmip.ask("Register", field("ObjectType", "SecretData"), field("TemplateAttribute", list(attributes)),
                    secret)["UniqueIdentifier"]


def value_of(kmip: Client, uid: Item) -> Value:
    return kmip.ask("Get", uid).items[2]["KeyBlock/KeyValue/KeyMaterial"].value


def attributes_of(kmip: Client, uid: Item, *names: str) -> list[Item]:
    return kmip.ask("GetAttributes", uid, *[field("AttributeName", name) for name in names]).all("Attribute")


def has(kmip: Client, uid: Item, name: str, value: Value) -> bool:
    return attributes_of(kmip, uid, name) == [attribute(name, value)]


def locate(kmip: Client, *fields: Item) -> list[Item]:
    return kmip.ask("Locate", *fields).all("UniqueIdentifier")


def parameters(mode: str, *more: Item) -> Item:
    return field("CryptographicParameters", [field("BlockCipherMode", mode), *more])


def link(kind: str, uid: Item) -> list[Item]:
    return [field("LinkType", kind), field("LinkedObjectIdentifier", uid.value)]


@step
def versions() -> None:
    kmip = client()
    uid = create(kmip, attribute("x-color", "red"))
    counts = []
    for kmip.version in 10, 11, 12, 13, 14, 20, 21:
        counts.append(len(kmip.ask("GetAttributeList", uid).items))
        assert kmip.ask("Get", uid)["SymmetricKey/KeyBlock/KeyValue"].items == [field("KeyMaterial", value_of(kmip, uid))]
    assert [count - counts[0] for count in counts] == [0, 1, 1, 3, 7, 10, 10], counts
    color = [field("VendorIdentification", "x"), field("AttributeName", "color")]
    assert kmip.ask("GetAttributes", uid, field("AttributeReference", color))["Attributes/Attribute/AttributeValue"].value == "red"
    assert len(kmip.ask("Query", field("QueryFunction", "QueryOperations")).items) == 17
    assert kmip.ask("DiscoverVersions").items == [protocol_version(each) for each in (21, 20, 14, 13, 12, 11, 10)]
    offer = batch_item("DiscoverVersions", protocol_version(30), protocol_version(12))
    assert payload_of(kmip.send(message(30, [offer]).encode())["BatchItem"]).items == [protocol_version(12)]
    with refused("UnsupportedProtocolVersion"):
        payload_of(kmip.send(message(30, [batch_item("Get", uid)]).encode())["BatchItem"])
    with refused("ObjectNotFound", "use the UUID"):
        kmip.ask("Get", field("UniqueIdentifier", "1"))


@step
def batches() -> None:
    kmip = client(11)
    items = [batch_item("Create", *creation(*AES, attribute("Name", "batch"))), batch_item("AddAttribute", attribute("x-a", 1)),
             batch_item("Activate"), batch_item("Destroy"), batch_item("Get")]
    for number, item in enumerate(items):
        item.items.insert(1, field("UniqueBatchItemID", bytes([number])))
    answers = kmip.batch(items)
    assert [(each["UniqueBatchItemID"].value, each["ResultStatus"].value) for each in answers] == \
        [(b"\0", 0), (b"\1", 0), (b"\2", 0), (b"\3", 1)]
    found = [batch_item("Locate", attribute("Name", "batch")), batch_item("Destroy"), batch_item("Get"), batch_item("Locate"),
             batch_item("Get")]
    answers = kmip.batch(found, field("BatchErrorContinuationOption", "Continue"))
    assert [each["ResultStatus"].value for each in answers] == [0, 1, 0, 0, 1]
    with refused("FeatureNotSupported", "undone"):
        payload_of(kmip.batch(found, field("BatchErrorContinuationOption", "Undo"))[0])
    size = len(kmip.send(message(11, found[:1]).encode()).encode())
    payload_of(kmip.batch(found[:1], field("MaximumResponseSize", size))[0])
    with refused("ResponseTooLarge"):
        payload_of(kmip.batch(found[:1], field("MaximumResponseSize", size - 1))[0])
    payload_of(kmip.batch([found[0], found[2]], field("ClientCorrelationValue", "order-17"))[1])


@step
def later_fields() -> None:
    """Each version has its own fields."""
    kmip = client(10)
    uid = create(kmip, ACTIVE, attribute("Cryptographic Parameters", [field("SaltLength", 8)]))
    assert len(attributes_of(kmip, uid, "Digest")[0]["AttributeValue"].items) == 3, "PyKMIP needs all three, also in 1.0"
    for kmip.version, count in (11, 0), (12, 1):
        assert len(attributes_of(kmip, uid, "Original Creation Date")) == count
    short = parameters("CTR", field("RandomIV", True), field("CounterLength", 16))
    answer = kmip.ask("Encrypt", uid, short, field("Data", bytes(16)))
    assert bytes.fromhex(answer["IVCounterNonce"].encode().hex()[-4:]) == bytes(2)
    with refused("InvalidField", "supported type"):
        kmip.ask("Register", field("ObjectType", "OpaqueData"), field("OpaqueObject", []))
    kmip.version = 21
    wanted = [field("ObjectType", "SymmetricKey"),
              field("Attributes", [field("CryptographicAlgorithm", "AES"), field("CryptographicLength", 128)])]
    software, hardware = (field("ProtectionStorageMask", mask) for mask in (1, 2))
    with refused("FeatureNotSupported", "Software"):
        kmip.ask("Create", *wanted, field("ProtectionStorageMasks", [hardware]))
    making = batch_item("Create", *wanted, field("ProtectionStorageMasks", [hardware, software]))
    answers = kmip.batch([making, making, *(batch_item("Get", field("UniqueIdentifier", index)) for index in (0, -2, 4, -5))],
                         field("BatchErrorContinuationOption", "Continue"))
    ids = [payload_of(each)["UniqueIdentifier"] for each in answers[:4]]
    assert ids[2:] == ids[:2] and [each["ResultStatus"].value for each in answers[4:]] == [1, 1]


@step
def newest() -> None:
    """With Maximum Items, Locate reads the past in stretches."""
    kmip = client(20)
    everything = locate(kmip)
    assert len(everything) > 32
    for most in 1, 31, len(everything) - 1, len(everything) + 1:
        assert locate(kmip, field("MaximumItems", most)) == everything[:most]


@step
def objects() -> None:
    kmip, key = client(), os.urandom(16)
    aes = [field("CryptographicAlgorithm", "AES"), field("CryptographicLength", 128)]
    uid = register(kmip, block(key, field("KeyCompressionType", 1, "Enumeration"), *aes), attribute("Name", "pg"))
    assert value_of(kmip, uid) == key
    assert attributes_of(kmip, uid, "Digest")[0]["AttributeValue/DigestValue"].value == hashlib.sha256(key).digest()
    transparent = block([field("Key", key)], *aes, form="TransparentSymmetricKey")
    assert kmip.ask("Get", register(kmip, transparent))["SymmetricKey/KeyBlock"] == transparent
    assert value_of(kmip, register(kmip, block(key[:11], field("CryptographicAlgorithm", "HMAC_SHA256")))) == key[:11]
    secret = register_secret(kmip, b"p", attribute("Operation Policy Name", "default"), attribute("Cryptographic Usage Mask", 0))
    assert kmip.ask("Get", secret)["SecretData"].items == [field("SecretDataType", "Seed"), block(b"p", form="Opaque")]
    with refused("InvalidField", 'first Name is "pg"'):
        create(kmip, attribute("Name", "pg"))
    with refused("InvalidField", "has this name"):
        create(kmip, attribute("Name", "pg"))
    with refused("InvalidField", "contradicts"):
        register(kmip, block(key * 2, *aes))
    with refused("InvalidField", "use AES"):
        kmip.ask("Create", *creation(attribute("Cryptographic Algorithm", "DES3"), attribute("Cryptographic Length", 168)))
    with refused("InvalidField", "Usage Limits is not supported"):
        create(kmip, attribute("Usage Limits", []))
    with refused("FeatureNotSupported", "unwrapped"):
        kmip.ask("Get", uid, field("KeyWrappingSpecification", []))
    with refused("KeyFormatTypeNotSupported"):
        kmip.ask("Get", secret, field("KeyFormatType", "TransparentSymmetricKey"))
    with refused("NotExtractable", "never leaves"):
        kmip.ask("Get", create(kmip, attribute("Sensitive", True)))
    reader = client(who="reader-east")
    assert value_of(reader, uid) == key
    with refused("PermissionDenied", "co"):
        reader.ask("Destroy", uid)
    kmip.ask("Destroy", uid)
    with refused("ItemNotFound"):
        kmip.ask("Get", uid)
    create(kmip, attribute("Name", "pg"))


@step
def attributes() -> None:
    kmip = client(12)
    uri = [field("NameValue", "urn:b"), field("NameType", "URI")]
    uid = create(kmip, attribute("Name", "a"), attribute("Name", uri))
    assert kmip.ask("AddAttribute", uid, attribute("Name", "c"))["Attribute"] == attribute("Name", "c", 2)
    assert kmip.ask("DeleteAttribute", uid, field("AttributeName", "Name"))["Attribute"] == attribute("Name", "a")
    assert kmip.ask("ModifyAttribute", uid, attribute("Name", "d", 2))["Attribute"] == attribute("Name", "d", 2)
    assert attributes_of(kmip, uid, "Name", "Name") == [attribute("Name", uri, 1), attribute("Name", "d", 2)]
    assert locate(kmip, attribute("Name", "d")) == [uid] and locate(kmip, attribute("Name", "c")) == []
    values: list[Value] = [True, -5, b"\0", "", [field("Name", [field("NameValue", "inner")])]]
    for value in values:
        kmip.ask("AddAttribute", uid, attribute("x-any", value))
    assert attributes_of(kmip, uid, "x-any") == [attribute("x-any", value, index) for index, value in enumerate(values)]
    kmip.ask("AddAttribute", uid, attribute("Contact Information", "Ann"))
    with refused("IllegalOperation", "Modify"):
        kmip.ask("AddAttribute", uid, attribute("Contact Information", "Bob"))
    with refused("ItemNotFound"):
        kmip.ask("ModifyAttribute", uid, attribute("Name", "e"))
    for fixed in attribute("State", "Active"), attribute("Cryptographic Usage Mask", 12), attribute("y-mine", 1):
        with refused("PermissionDenied"):
            kmip.ask("ModifyAttribute", uid, fixed)
    with refused("InvalidField", "Text String"):
        kmip.ask("AddAttribute", uid, attribute("Object Group", 1))
    kmip.version = 21
    old, new = (field("Name", [field("NameValue", text), field("NameType", "UninterpretedTextString")]) for text in "de")
    with refused("MultiValuedAttribute"):
        kmip.ask("ModifyAttribute", uid, field("NewAttribute", [new]))
    assert kmip.ask("ModifyAttribute", uid, field("CurrentAttribute", [old]), field("NewAttribute", [new])).items == [uid]
    assert locate(kmip, field("Attributes", [new])) == [uid]
    kmip.ask("DeleteAttribute", uid, field("AttributeReference", "Name"))
    assert kmip.ask("GetAttributes", uid, field("AttributeReference", "Name"))["Attributes"].items == []


@step
def search() -> None:
    kmip, group = client(10), attribute("Object Group", "pages")
    made = [payload_of(each)["UniqueIdentifier"] for each in kmip.batch([batch_item("Create", *creation(*AES, group))] * 18)]
    secret = register_secret(kmip, b"s", group, attribute("Link", link("ParentLink", made[0])))
    keys = [group, attribute("Object Type", "SymmetricKey")]
    pages = [kmip.ask("Locate", field("MaximumItems", 16), field("OffsetItems", at), *keys).items for at in (0, 16, 18)]
    assert pages == [made[:16], made[16:], []]
    kmip.ask("Activate", made[3])
    assert locate(kmip, field("TemplateAttribute", [group, attribute("State", "Active"), *AES,
                                                    attribute("Cryptographic Usage Mask", 4)])) == [made[3]]
    assert locate(kmip, group, attribute("Cryptographic Usage Mask", 5)) == []
    assert locate(kmip, attribute("Link", link("ParentLink", made[0])[1:])) == [secret]
    now = int(time.time())
    assert len(locate(kmip, group, attribute("Initial Date", now - 999), attribute("Initial Date", now + 999))) == 19
    assert locate(kmip, group, attribute("Initial Date", 1), attribute("Initial Date", now - 999)) == []
    kmip.version = 20
    assert kmip.ask("Locate", field("MaximumItems", 2), field("OffsetItems", 0),
                    field("Attributes", [field("ObjectGroup", "pages")])).items == [field("LocatedItems", 19), secret, made[-1]]


@step
def dates() -> None:
    kmip, now = client(), int(time.time())
    ecb = [parameters("ECB"), field("Data", bytes(16))]
    uid = create(kmip, attribute("Activation Date", now + 9999), attribute("Deactivation Date", now + 99999))
    assert has(kmip, uid, "State", "PreActive")
    with refused("PermissionDenied", "activate it"):
        kmip.ask("Encrypt", uid, *ecb)
    kmip.ask("ModifyAttribute", uid, attribute("Activation Date", now + 1))
    while not has(kmip, uid, "State", "Active"):
        time.sleep(0.1)
    kmip.ask("Encrypt", uid, *ecb)
    with refused("PermissionDenied", "already"):
        kmip.ask("Activate", uid)
    kmip.ask("ModifyAttribute", uid, attribute("Deactivation Date", now))
    assert has(kmip, uid, "State", "Deactivated")
    with refused("PermissionDenied", "deactivated"):
        kmip.ask("Encrypt", uid, *ecb)
    kmip.ask("Decrypt", uid, *ecb)
    kmip.ask("Revoke", uid, field("RevocationReason", [field("RevocationReasonCode", "KeyCompromise"),
                                                       field("RevocationMessage", "a" + "ä" * 999)]))
    assert attributes_of(kmip, uid, "Revocation Reason")[0]["AttributeValue/RevocationMessage"].value == "a" + "ä" * 127
    with refused("PermissionDenied", "compromised already"):
        kmip.ask("Revoke", uid, REASON)
    assert value_of(kmip, uid)
    early = create(kmip, attribute("Activation Date", now + 999999))
    kmip.ask("Activate", early)
    kmip.ask("Encrypt", early, *ecb)
    with refused("PermissionDenied", "Protect Stop Date"):
        kmip.ask("Encrypt", create(kmip, ACTIVE, attribute("Protect Stop Date", now)), *ecb)


@step
def ciphers() -> None:
    """The known answers are test case 2 of the GCM specification, and F.1.1, F.2.1 and F.5.1 of NIST SP 800-38A."""
    kmip, aes = client(), field("CryptographicAlgorithm", "AES")
    uid = register(kmip, block(bytes(16), aes), ACTIVE)
    gcm = [uid, parameters("GCM"), field("IVCounterNonce", bytes(12))]
    data, tag = bytes.fromhex("0388dace60b6a392f328c2b971b2fe78"), bytes.fromhex("ab6e47d42cec13bdf53a67b21257bddf")
    sealed = [field("Data", data), field("AuthenticatedEncryptionTag", tag)]
    assert kmip.ask("Encrypt", *gcm, field("Data", bytes(16))).items == [uid, *sealed]
    assert kmip.ask("Decrypt", *gcm, *sealed)["Data"].value == bytes(16)
    with refused("CryptographicFailure"):
        kmip.ask("Decrypt", *gcm, *sealed, field("AuthenticatedEncryptionAdditionalData", b"other"))
    kmip.version = 12
    assert kmip.ask("Encrypt", *gcm, field("Data", bytes(16))).items == [uid, field("Data", data + tag)]
    assert kmip.ask("Decrypt", *gcm, field("Data", data + tag))["Data"].value == bytes(16)
    kmip.version = 14
    uid = register(kmip, block(bytes.fromhex("2b7e151628aed2a6abf7158809cf4f3c"), aes), ACTIVE)
    text = field("Data", bytes.fromhex("6bc1bee22e409f96e93d7e117393172a"))
    for mode, iv, known in ("ECB", b"", "3ad77bb40d7a3660a89ecaf32466ef97"), \
                           ("CBC", bytes(range(16)), "7649abac8119b246cee98e9b12e9197d"), \
                           ("CTR", bytes(range(240, 256)), "874d6191b620e3261bef6864990db6ce"):
        assert kmip.ask("Encrypt", uid, parameters(mode), text, field("IVCounterNonce", iv))["Data"].value == bytes.fromhex(known)
    for mode, padding in ("GCM", "None"), ("CBC", "PKCS5"), ("CBC", "ANSIX9_23"), ("ECB", "PKCS5"):
        chosen = parameters(mode, field("PaddingMethod", padding), field("RandomIV", True))
        for size in 0, 15, 16:
            answer = kmip.ask("Encrypt", uid, chosen, field("Data", b"x" * size))
            assert kmip.ask("Decrypt", chosen, *answer.items)["Data"].value == b"x" * size
    with refused("InvalidMessage", "Random IV"):
        kmip.ask("Encrypt", uid, parameters("CBC"), text)
    with refused("CryptographicFailure", "Padding Method"):
        kmip.ask("Encrypt", uid, parameters("ECB"), field("Data", b"x"))
    with refused("CryptographicFailure"):
        kmip.ask("Decrypt", uid, parameters("ECB", field("PaddingMethod", "PKCS5")), text)
    with refused("FeatureNotSupported", "GCM"):
        kmip.ask("Encrypt", uid, parameters("XTS"), text)
    uid = create(kmip, ACTIVE, attribute("Cryptographic Usage Mask", 4), attribute("Cryptographic Parameters", parameters("ECB").value))
    kmip.ask("Encrypt", uid, text)
    with refused("PermissionDenied", "lacks Decrypt"):
        kmip.ask("Decrypt", uid, text)


@step
def rekey() -> None:
    kmip = client()
    old = create(kmip, attribute("Name", "turning"), attribute("x-kept", 1), attribute("Contact Information", "Ann"))
    kmip.ask("Activate", old)
    new = kmip.ask("Rekey", old, field("TemplateAttribute", [attribute("Contact Information", "Bob")]))["UniqueIdentifier"]
    assert locate(kmip, attribute("Name", "turning")) == [new] and value_of(kmip, new) != value_of(kmip, old)
    assert has(kmip, new, "State", "Active") and has(kmip, new, "x-kept", 1) and has(kmip, new, "Contact Information", "Bob")
    assert has(kmip, old, "Link", link("ReplacementObjectLink", new)) and has(kmip, new, "Link", link("ReplacedObjectLink", old))
    with refused("PermissionDenied", "Re-key its replacement"):
        kmip.ask("Rekey", old)
    later = kmip.ask("Rekey", new, field("Offset", 9999, "Interval"))["UniqueIdentifier"]
    assert has(kmip, later, "State", "PreActive")
    old = create(kmip, attribute("Name", "disk"), attribute("Name", "volume"))
    names = [attribute("Name", name) for name in ("disk-2", "volume")]
    new = kmip.ask("Rekey", old, field("TemplateAttribute", names))["UniqueIdentifier"]
    assert all(locate(kmip, attribute("Name", name)) == [new] for name in ("disk", "disk-2", "volume"))
    assert len(attributes_of(kmip, new, "Name")) == 3


@step
def race() -> None:
    """Four clients at two gateways change the same objects at once."""
    clients = [client(who=who) for who in ("shop-east", "shop-west") * 2]

    def at_once(action: Callable[[Client], object]) -> list[bool]:
        def succeeds(kmip: Client) -> bool:
            try:
                action(kmip)
            except Refused as refusal:
                assert refusal.reason != "generalfailure", refusal
                return False
            return True
        with ThreadPoolExecutor(len(clients)) as pool:
            return list(pool.map(succeeds, clients))

    for turn in range(3):
        name = attribute("Name", f"race {turn}")
        assert sum(at_once(lambda kmip: create(kmip, name))) == 1
        (uid,) = locate(clients[1], name)
        assert all(at_once(lambda kmip: [kmip.ask("AddAttribute", uid, attribute("x-n", number)) for number in range(3)]))
        assert sum(at_once(lambda kmip: kmip.ask("Activate", uid))) == 1
        assert len(clients[0].ask("AddAttribute", uid, attribute("x-n", 0))["Attribute"].items) == 3
        assert len(attributes_of(clients[0], uid, "x-n")) == 13
        assert sum(at_once(lambda kmip: kmip.ask("Rekey", uid))) == 1
        uid = create(clients[0])
        assert sum(at_once(lambda kmip: kmip.ask("Activate" if kmip in clients[:2] else "Destroy", uid))) == 1
        uid = create(clients[0])
        clients[1].ask("Activate", uid)
        clients[0].ask("Encrypt", uid, parameters("ECB"), field("Data", bytes(16)))
        clients[1].ask("Revoke", uid, REASON)
        clients[0].ask("Destroy", uid)


@step
def foreign(label: str) -> None:
    kmip = client()
    (uid,) = locate(kmip, attribute("Name", label))
    assert has(kmip, uid, "State", "Active") and has(kmip, uid, "Cryptographic Length", 256) and has(kmip, uid, "Sensitive", True)
    chosen = parameters("GCM", field("RandomIV", True))
    assert kmip.ask("Decrypt", chosen, *kmip.ask("Encrypt", uid, chosen, field("Data", b"text")).items)["Data"].value == b"text"
    with refused("NotExtractable"):
        kmip.ask("Get", uid)
    with refused("PermissionDenied", "quadhsm key"):
        kmip.ask("Revoke", uid, REASON)
    own, taken = create(kmip), attribute("Name", label)
    for operation, fields in (("Create", creation(*AES, taken)), ("AddAttribute", [own, taken]),
                              ("Rekey", [own, field("TemplateAttribute", [taken])])):
        with refused("InvalidField", "name or label"):
            kmip.ask(operation, *fields)


@step
def wrapping(label: str) -> None:
    kmip = client()
    (uid,) = locate(kmip, attribute("Name", label))
    with refused("PermissionDenied", "may wrap"):
        kmip.ask("Decrypt", uid, parameters("ECB"), field("Data", bytes(16)))


@step
def unreadable() -> None:
    kmip = client()
    both = [attribute("Sensitive", True), attribute("Extractable", True)]
    for attributes in both, both[:1], [attribute("Extractable", False)]:
        with refused("InvalidField", "Sensitive"):
            register_secret(kmip, b"passphrase", *attributes)
    with refused("InvalidField", "does not wrap"):
        create(kmip, *both)


@step
def prepared(label: str) -> None:
    kmip = client()
    (old,) = locate(kmip, attribute("Name", label), attribute("Object Type", "SymmetricKey"))
    new = kmip.ask("Rekey", old)["UniqueIdentifier"]
    assert locate(kmip, attribute("Name", label), attribute("State", "Active")) == [new]
    for uid in old, new:
        assert kmip.ask("Get", uid)["SymmetricKey/KeyBlock/CryptographicLength"].value == 128


@step
def without_rule() -> None:
    kmip = client(who="closed-east")
    assert locate(kmip) == []
    with refused("PermissionDenied", "--hand-out on"):
        register_secret(kmip, bytes(32))
    with refused("PermissionDenied", "--hand-out on"):
        create(kmip, attribute("Extractable", True))
    register(kmip, block(bytes(16), field("CryptographicAlgorithm", "AES")), attribute("Extractable", False))
    uid = create(kmip, ACTIVE)
    kmip.ask("Encrypt", uid, parameters("GCM", field("RandomIV", True)), field("Data", b"text"))
    with refused("NotExtractable", "--hand-out on"):
        kmip.ask("Get", uid)
    with refused("PermissionDenied"):
        client(12, "closed-east").ask("Get", uid)


@step
def make_staying(name: str) -> None:
    client().ask("Create", *creation(*AES, attribute("Name", name), attribute("Extractable", False)))


@step
def revoke(name: str) -> None:
    kmip = client()
    (uid,) = locate(kmip, attribute("Name", name))
    kmip.ask("Revoke", uid, REASON)
    assert has(kmip, uid, "State", "Deactivated")


@step
def fetch(who: str, name: str) -> None:
    kmip = client(who=who)
    value_of(kmip, *locate(kmip, attribute("Name", name)))


@step
def absent(name: str) -> None:
    assert locate(client(), attribute("Name", name)) == []


@step
def without_partition() -> None:
    kmip, uid = client(who="closed-east"), "00000000-0000-0000-0000-000000000001"
    for wanted in attribute("Name", "any"), attribute("Unique Identifier", uid):
        with refused("PermissionDenied", "partition was deleted"):
            locate(kmip, wanted)
    with refused("PermissionDenied", "partition was deleted"):
        value_of(kmip, field("UniqueIdentifier", uid))


def nested(depth: int) -> Value:
    return [field("Link", nested(depth - 1))] if depth > 1 else []


@step
def limits() -> None:
    kmip, query = client(), batch_item("Query")
    assert value_of(kmip, register_secret(kmip, b"s" * 4096)) == b"s" * 4096
    for size in 0, 4097:
        with refused("InvalidField", "1 to 4096"):
            register_secret(kmip, b"s" * size)
    assert len(kmip.batch([query] * 256)) == 256
    with refused("InvalidField", "at most 256"):
        payload_of(kmip.batch([query] * 257)[0])
    uid = create(kmip)
    kmip.ask("AddAttribute", uid, attribute("x-" + "n" * 253, nested(12)))
    with refused("InvalidMessage", "16 deep"):
        kmip.ask("AddAttribute", uid, attribute("x-deep", nested(13)))
    with refused("InvalidField", "255 bytes"):
        kmip.ask("AddAttribute", uid, attribute("x-" + "n" * 254, 1))
    create(kmip, *[attribute("Name", f"name {number}") for number in range(16)])
    with refused("GeneralFailure", "16"):
        create(kmip, *[attribute("Name", f"more {number}") for number in range(17)])
    create(kmip, *[attribute("x-n", 1)] * 252)
    with refused("GeneralFailure", "256 attributes"):
        create(kmip, *[attribute("x-n", 1)] * 253)
    full = create(kmip, attribute("x-n", bytes(7558)))
    with refused("GeneralFailure", "7680 bytes"):
        create(kmip, attribute("x-n", bytes(7559)))
    kmip.ask("Revoke", full, field("RevocationReason", [field("RevocationReasonCode", "KeyCompromise"),
                                                        field("RevocationMessage", "m" * 999)]))
    kmip.ask("DeleteAttribute", full, field("AttributeName", "x-n"))
    kmip.ask("Activate", uid)
    head = [uid, parameters("ECB", field("PaddingMethod", "PKCS5"))]
    room = 2 ** 20 - len(message(14, [batch_item("Encrypt", *head, field("Data", b""))]).encode())
    kmip.ask("Encrypt", *head, field("Data", bytes(room)))
    with refused("GeneralFailure", "1,048,576"):
        payload_of(kmip.batch([batch_item("Encrypt", *head, field("Data", bytes(room + 1)))])[0])
    assert kmip.input.read(1) == b""


@step
def bad_input() -> None:
    kmip = client()
    good = message(14, [batch_item("Query", field("QueryFunction", "QueryObjects"))]).encode()
    for bad, words in (good[:-13] + b"\x0c" + good[-12:], "unknown type"), (good[:-9] + b"\x40" + good[-8:], "longer"), \
                      (good.replace(field("BatchCount", 1).encode(), field("BatchCount", 2).encode()), "Batch Count"):
        with refused("InvalidMessage", words):
            payload_of(kmip.send(bad)["BatchItem"])
    with refused("OperationNotSupported", "Query"):
        kmip.ask("CreateKeyPair")
    with refused("InvalidMessage", "lacks Revocation Reason"):
        kmip.ask("Revoke")
    with refused("InvalidField", "Integer"):
        kmip.ask("Locate", field("MaximumItems", "all"))
    for byte in good:
        kmip.socket.sendall(bytes([byte]))
    kmip.socket.sendall(good * 3)
    assert all(len(payload_of(kmip.receive()["BatchItem"]).items) == 2 for _ in range(4))
    with refused("InvalidMessage", "without HTTP"):
        payload_of(kmip.send(b"GET / HTTP/1.1\r\n\r\n")["BatchItem"])
    assert kmip.input.read(1) == b""
    client().socket.sendall(good[:50])
    with refused("GeneralFailure", "at most"):
        payload_of(client().send(good[:4] + b"\xff\xff\xff\xf8")["BatchItem"])


@step
def greed() -> None:
    """The gateway "west" takes 16 connections, so one user has 4 requests in progress."""
    large = message(14, [batch_item("Query", Item(0x540001, "ByteString", bytes(20000)))]).encode()
    probe, holders = client(who="shop-west"), [client(who="shop-west") for _ in range(4)]
    probe.ask("Query")
    for holder in holders:
        holder.ask("Query")
        holder.socket.sendall(large[:-8])
    with refused("GeneralFailure", "its share"):
        for _ in range(100):
            probe.ask("Query")
            time.sleep(0.1)
    other = client(who="reader-west")
    other.ask("Query")
    idle = [client(who="shop-west") for _ in range(16)]
    other.ask("Query")
    idle[-1].socket.sendall(large)
    idle[-1].receive()


@step
def memory() -> None:
    """A request takes its memory when it begins. Of 33 that have 1 MiB, one is refused, and the others are answered."""
    empty = len(message(14, [batch_item("Query", Item(0x540001, "ByteString", b""))]).encode())
    large = message(14, [batch_item("Query", Item(0x540001, "ByteString", bytes(2 ** 20 - empty)))]).encode()
    holders = [client() for _ in range(33)]
    for holder in holders:
        holder.ask("Query")
        holder.socket.sendall(large[:20000])
    (readable,), _, _ = select.select([holder.socket for holder in holders], [], [], 120)
    for holder in holders:
        if holder.socket is readable:
            with refused("GeneralFailure", "32 MiB"):
                payload_of(holder.receive()["BatchItem"])
    holder = next(holder for holder in holders if holder.socket is not readable)
    payload_of(holder.send(large[20000:])["BatchItem"])


@step
def leaving() -> None:
    """A batch ends when its caller has closed its side. TLS cannot read after that, so the keys tell."""
    kmip, group = client(), attribute("Object Group", "left")
    kmip.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # the end of the message leaves with the FIN
    kmip.socket.sendall(message(14, [batch_item("Create", *creation(*AES, group))] * 256).encode())
    kmip.socket.shutdown(socket.SHUT_WR)
    while kmip.socket.recv(65536):
        pass
    assert 0 < len(locate(client(), group)) < 256


@step
def stop(pid: str) -> None:
    """A request that has begun is answered after SIGTERM."""
    kmip, idle = client(), client()
    request = message(14, [batch_item("Query")]).encode()
    idle.ask("Query")
    kmip.socket.sendall(request + request[:-8])
    kmip.receive()
    idle.ask("Query")
    os.kill(int(pid), 15)
    assert idle.input.read(1) == b""
    payload_of(kmip.send(request[-8:])["BatchItem"])


if __name__ == "__main__":
    STEPS[sys.argv[2]](*sys.argv[3:])
