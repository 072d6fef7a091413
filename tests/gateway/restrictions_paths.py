"""The paths on which a key has an effect, at each interface, and the operations and endpoints that need none."""
import base64
import os
import re
import uuid
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Callable, Iterator, NamedTuple, Optional, Union

from doors import Azure, Kmip, Kubernetes, Transit, Xks
from native import Command, Library, Mech, Module, Object, Refused, source
from restrictions_model import Use
from wire import b64

TEXT = b"sixteen bytes..."
LONG = bytes(2**20 + 1)
GCM, KWP, OAEP, HMAC = Mech("AES_GCM", b"twelve bytes"), Mech("AES_KEY_WRAP_KWP"), Mech("RSA_PKCS_OAEP"), Mech("SHA256_HMAC")
ECDSA, PKCS1 = Mech("ECDSA_SHA256"), Mech("SHA256_RSA_PKCS")
COPIED = [("aes", "key"), ("aes", "hmac"), ("ec", "key"), ("ec", "public"), ("plain", "key"), ("cloud", "key")]


class Samples(dict[str, Any]):
    """A key that can never make a sample takes that of a key with the same value."""
    spare: dict[str, Any] = {}

    def __missing__(self, name: str) -> Any:
        return self.spare[name]


@dataclass
class Key:
    """A key with its other parts and its copies. SAMPLES has what it has made before its restriction."""
    kind: str
    name: str
    objects: dict[str, Object]
    samples: Samples = field(default_factory=Samples)
    kubernetes: Optional[Kubernetes] = None


@dataclass
class Clients:
    """BYSTANDER, SECRET and TRUSTED are unrestricted keys for the paths that take two, and POINT is a public key on P-256."""
    library: Library
    module: Module
    command: Command
    transit: Transit
    kmip: Kmip
    xks: Xks
    azure: Azure
    bystander: Object
    secret: Object
    trusted: Object
    point: bytes


Run = Callable[[Clients, Key], object]


class Path(NamedTuple):
    """COVERS names an operation or an endpoint. CODE is a refusal that only this path has."""
    interface: str
    title: str
    covers: str
    uses: list[Use]
    run: Run
    code: str = ""


def keep(key: Key, sample: str, value: Any) -> None:
    key.samples.setdefault(sample, value)


def is_text(value: object) -> None:
    assert value == TEXT, value


# ---- the library and the module

def cipher_uses(kind: str) -> list[tuple[str, str, Mech]]:
    """The verbs, parts and mechanisms of a kind of key. A verb that makes a sample comes before the one that needs it."""
    macs = [("sign", "hmac", HMAC), ("verify", "hmac", HMAC)]
    secret = [("encrypt", "key", GCM), ("decrypt", "key", GCM)]
    return {"aes": [*secret, ("sign", "key", Mech("AES_CMAC")), ("verify", "key", Mech("AES_CMAC")), *macs],
            "ec": [("sign", "key", ECDSA), ("verify", "public", ECDSA), *macs],
            "rsa": [("sign", "key", PKCS1), ("verify", "public", PKCS1), ("encrypt", "public", OAEP), ("decrypt", "key", OAEP)],
            "plain": secret, "fixed": secret, "fetched": secret}[kind]


def with_copies(kind: str, part: str, interface: str) -> list[str]:
    copies = [f"copy of the {part}"] if (kind, part) in COPIED else []
    return [part, *copies, *["session copy of the key"] * (interface == "library" and (kind, part) == ("aes", "key"))]


def native(clients: Clients, interface: str) -> Union[Library, Module]:
    return clients.library if interface == "library" else clients.module


def one_use(how: Callable[[Clients, Key, str, Mech, bytes, bytes], bytes], verb: str, mech: Mech, clients: Clients,
            key: Key) -> None:
    data = key.samples[mech.name] if verb == "decrypt" else TEXT
    out = how(clients, key, verb, mech, data, key.samples[mech.name] if verb == "verify" else b"")
    if verb == "decrypt":
        is_text(out)
    elif verb != "verify":
        keep(key, mech.name, out)


def by_object(interface: str, part: str, clients: Clients, key: Key, verb: str, mech: Mech, data: bytes, tag: bytes) -> bytes:
    return native(clients, interface).use(verb, key.objects[part], mech, data, tag)


def in_parts(part: str, clients: Clients, key: Key, verb: str, mech: Mech, data: bytes, tag: bytes) -> bytes:
    return clients.module.use_in_parts(verb, key.objects[part], mech, data, tag)


def by_name(version: int, clients: Clients, key: Key, verb: str, mech: Mech, data: bytes, tag: bytes) -> bytes:
    return clients.library.use_name(verb, key.name, version, mech, data, tag)


def in_bulk(part: str, clients: Clients, key: Key, verb: str, mech: Mech, data: bytes, tag: bytes) -> bytes:
    """The key is used by its object and by its name, between two uses of another key."""
    other = ("encrypt", clients.bystander, GCM, TEXT, b"")
    first, *own, last = clients.library.use_many([other, (verb, key.objects[part], mech, data, tag),
                                                  (verb, key.name, mech, data, tag), other])
    if part == "public" and isinstance(own[1], Refused) and own[1].code == "EPOLICY":
        raise own[1]  # only its name needs a right
    assert not any(isinstance(result, Refused) and result.code in ("EKEYUSE", "EAPPROVAL") for result in (first, last))
    if len({result.code if isinstance(result, Refused) else "" for result in own}) > 1:
        raise Refused("some items", str(own))
    if isinstance(own[1], Refused):
        raise own[1]
    return own[1]


def cipher_paths() -> Iterator[Path]:
    for kind in ("aes", "ec", "rsa", "plain", "fixed", "fetched"):
        for verb, part, mech in cipher_uses(kind):
            ways: list[tuple[str, str, str, Use, Any]] = [
                (interface, "", "use", Use(verb, kind, target), partial(by_object, interface, target))
                for interface in ("library", "module") for target in with_copies(kind, part, interface)]
            whole = Use(verb, kind, part, by_name=True)
            if kind in ("aes", "ec", "rsa"):
                ways += [("library", " by name", "use", whole, partial(by_name, 1)),
                         ("library", " in bulk", "use_many", whole, partial(in_bulk, part))]
            if kind in ("aes", "ec"):
                ways += [("module", " in parts", "use", Use(verb, kind, part), partial(in_parts, part))]
            if kind in ("aes", "ec") and verb in ("sign", "encrypt"):
                ways += [("library", " with the newest", "use", whole._replace(newest=True), partial(by_name, 0))]
            for interface, words, covers, use, how in ways:
                use = use._replace(in_module=interface == "module" and part == "public", mechanism=mech.name, caller_iv=mech == GCM)
                yield Path(interface, verb + words, f"node {covers}", [use], partial(one_use, how, verb, mech))


def material_paths(interface: str, kind: str, part: str) -> Iterator[Path]:
    """The paths that make or let out keys."""
    def path(verb: str, covers: str, run: Callable[[Any, Object, Clients, Key], object], title: str = "", code: str = "") -> Path:
        use = Use(verb, kind, part, mechanism=mechanisms.get(title or verb, ""), wraps_stored=(title or verb) == "wrap")
        return Path(interface, title or verb, f"node {covers}", [use],
                    lambda c, k: run(native(c, interface), k.objects[part], c, k), code)

    wrapping = OAEP if kind == "rsa" else KWP
    mechanisms = {**dict.fromkeys(["wrap", "wrap a session key", "unwrap"], wrapping.name), "be wrapped": KWP.name,
                  "be wrapped with trust": "RSA_AES_KEY_WRAP", "join": "CONCATENATE_BASE_AND_KEY",
                  "derive": "ECDH1_DERIVE" if kind == "ec" else "AES_ECB_ENCRYPT_DATA"}
    is_library, is_stored = interface == "library", "session" not in part
    if kind != "fetched":  # such a key has no copies
        yield path("copy", "copy", lambda n, o, c, k: n.copy(o))
    if kind == "rsa" and part == "public":
        yield path("wrap", "wrap", lambda n, o, c, k: keep(k, "wrapped", n.wrap(o, OAEP, c.bystander)))
    if "public" in part or "hmac" in part:
        return
    yield path("be wrapped", "wrap", lambda n, o, c, k: n.wrap(c.bystander, KWP, o))
    if is_library:
        yield path("be wrapped", "wrap", lambda n, o, c, k: n.wrap(c.trusted, Mech("RSA_AES_KEY_WRAP"), o), "be wrapped with trust")
    if kind == "rsa":
        yield path("unwrap", "unwrap", lambda n, o, c, k: n.unwrap(o, OAEP, k.samples["wrapped"]))
        return
    if is_stored:
        yield path("read", "find", lambda n, o, c, k: n.value(o), code="no value" if is_library else "ATTRIBUTE_SENSITIVE")
    if kind == "ec":
        yield path("derive", "derive", lambda n, o, c, k: n.derive(o, Mech("ECDH1_DERIVE", c.point)))
        return
    if not is_library:
        yield path("read", "find", lambda n, o, c, k: n.digest(o), "digest", "KEY_INDIGESTIBLE")
    elif not is_stored:
        yield path("read", "set_attributes", lambda n, o, c, k: n.value_in(n.change(o, LABEL="copy")), "read a change",
                   "no value")
    if kind == "fetched":
        return
    yield path("wrap", "wrap", lambda n, o, c, k: keep(k, "wrapped", n.wrap(o, KWP, c.bystander)))
    if is_library:
        yield path("wrap", "wrap", lambda n, o, c, k: n.wrap(o, KWP, c.secret), "wrap a session key")
    yield path("unwrap", "unwrap", lambda n, o, c, k: n.unwrap(o, KWP, k.samples["wrapped"]))
    yield path("derive", "derive", lambda n, o, c, k: n.derive(o, Mech("AES_ECB_ENCRYPT_DATA", TEXT)))
    yield path("join", "derive", lambda n, o, c, k: n.derive(c.bystander, Mech("CONCATENATE_BASE_AND_KEY", second=o)))


def native_paths() -> Iterator[Path]:
    yield from cipher_paths()
    for interface in ("library", "module"):
        for kind, part in [("aes", "key"), ("aes", "hmac"), ("ec", "key"), ("ec", "public"), ("rsa", "public"), ("rsa", "key"),
                           ("plain", "key"), ("fetched", "key")]:
            for target in with_copies(kind, part, interface):
                yield from material_paths(interface, kind, target)
    yield Path("library", "read a search", "node find", [Use("read", "plain", "key")],
               lambda c, k: c.library.value_in(c.library.find(LABEL=k.name)[0]), "no value")
    yield Path("library", "read by label", "node resolve", [Use("read", "plain", "key")],
               lambda c, k: c.library.value_in(c.library.find_key(k.name)), "no value")
    yield Path("library", "be a salt", "node derive", [Use("join", "generic", "key")],
               lambda c, k: c.library.derive(c.secret, Mech("HKDF_DERIVE", second=k.objects["key"])))
    yield Path("library", "sign much", "node use_long", [Use("sign", "aes", "hmac", mechanism=HMAC.name)],
               lambda c, k: c.library.use("sign", k.objects["hmac"], HMAC, LONG))
    yield Path("library", "encrypt much", "node use_long", [Use("encrypt", "aes", "key", mechanism=GCM.name, caller_iv=True)],
               lambda c, k: c.library.use("encrypt", k.objects["key"], GCM, LONG))
    yield Path("library", "hand out", "node hand_out", [Use("hand out", "fetched", "key")],
               lambda c, k: c.library.output("hand_out", k.objects["key"].id, last=(None,)))
    yield Path("library", "rotate", "node key_rotate", [Use("rotate", "turning", "key")],
               lambda c, k: c.library.make("rotate", k.name.encode(), None))


# ---- the command

def command_verify(clients: Clients, key: Key) -> None:
    with open("signature", "wb") as file:
        file.write(key.samples[PKCS1.name])
    clients.command.key("verify", f"{key.name}:v1", "--signature", "signature", data=TEXT)


def command_export(clients: Clients, wrapping: str, key: str) -> None:
    clients.command.key("export", key, "--wrapped", "--wrapping-key", wrapping, "--out", "exported")
    os.remove("exported")


def command_paths() -> Iterator[Path]:
    """Each cell starts a process, so each command runs with one kind of key."""
    rows: list[tuple[Use, str, Run]] = [
        (Use("sign", "ec", "key"), "use", lambda c, k: c.command.key("sign", f"{k.name}:v1", data=TEXT)),
        (Use("sign", "aes", "hmac"), "use", lambda c, k: c.command.key("sign", k.objects["hmac"].id.hex(), data=TEXT)),
        (Use("verify", "rsa", "public"), "use", command_verify),
        (Use("encrypt", "aes", "key"), "use", lambda c, k: keep(k, "cms", c.command.key("encrypt", f"{k.name}:v1", data=TEXT))),
        (Use("decrypt", "rsa", "key"), "use",
         lambda c, k: is_text(c.command.key("decrypt", f"{k.name}:v1", data=k.samples[OAEP.name]))),
        (Use("wrap", "aes", "key"), "wrap", lambda c, k: command_export(c, f"{k.name}:v1", "bystander")),
        (Use("be wrapped", "plain", "key"), "wrap", lambda c, k: command_export(c, "bystander", k.name)),
        (Use("rotate", "turning", "key"), "key_rotate", lambda c, k: c.command.key("rotate", k.name))]
    mechanisms = {("sign", "ec"): ECDSA, ("sign", "aes"): HMAC, ("verify", "rsa"): PKCS1, ("encrypt", "aes"): Mech("AES_KEY_WRAP"),
                  ("decrypt", "rsa"): OAEP, ("wrap", "aes"): KWP, ("be wrapped", "plain"): KWP, ("rotate", "turning"): Mech("")}
    for use, covers, run in rows:
        use = use._replace(mechanism=mechanisms[use.verb, use.kind].name, looks_up=True, wraps_stored=use.verb == "wrap")
        yield Path("command", use.verb, f"node {covers}", [use], run)


# ---- the gateway

def transit_use(verb: str, option: str, made: str, version: int, batch: bool, clients: Clients, key: Key) -> None:
    """MADE is the field that the protecting endpoint answers, and that the opening one takes."""
    opens = verb in ("decrypt", "verify", "rewrap")
    item = {"plaintext" if verb == "encrypt" else "input": b64(TEXT), **({made: key.samples[made]} if opens else {})}
    fields: dict[str, Any] = {"key_version": version} if version else {}
    if batch:
        answers = clients.transit.ask(f"{verb}/{key.name}{option}", batch_input=[{**item, **fields}] * 2, **fields)
        answer = answers["batch_results"][1]
    else:
        answer = clients.transit.ask(f"{verb}/{key.name}{option}", **item, **fields)
    if verb == "decrypt":
        is_text(base64.b64decode(answer["plaintext"]))
    elif verb == "verify" and not answer["valid"]:
        raise Refused("invalid")
    elif not opens:
        keep(key, made, answer[made])


def transit_paths() -> Iterator[Path]:
    rows = [("encrypt", "ciphertext", "aes", "key"), ("decrypt", "ciphertext", "aes", "key"),
            ("encrypt", "ciphertext", "rsa", "public"), ("decrypt", "ciphertext", "rsa", "key"),
            ("sign", "signature", "ec", "key"), ("verify", "signature", "ec", "public"),
            ("hmac", "hmac", "aes", "hmac"), ("verify", "hmac", "aes", "hmac"), ("rewrap", "ciphertext", "aes", "key")]
    for verb, made, kind, part in rows:
        mech = HMAC if part == "hmac" else {"aes": GCM, "rsa": OAEP, "ec": ECDSA}[kind]
        use = Use({"hmac": "sign", "rewrap": "decrypt"}.get(verb, verb), kind, part, mechanism=mech.name, by_name=True)
        uses = [use, *[use._replace(verb="encrypt", newest=True)] * (verb == "rewrap")]
        version = int(use.verb in ("sign", "encrypt"))
        for batch in (False, True):
            option = "/sha2-256" * (batch and made != "ciphertext")
            yield Path("Transit", verb + " in bulk" * batch, f"Transit POST transit/{verb}/K{'/O' * bool(option)}", uses,
                       partial(transit_use, verb, option, made, version, batch))
        if version and kind != "rsa":
            yield Path("Transit", f"{verb} with the newest", f"Transit POST transit/{verb}/K", [use._replace(newest=True)],
                       partial(transit_use, verb, "", made, 0, False))
    yield Path("Transit", "datakey", "Transit POST transit/datakey/O/K",
               [Use("encrypt", "aes", "key", mechanism=GCM.name, by_name=True)],
               lambda c, k: c.transit.ask(f"datakey/plaintext/{k.name}", key_version=1))
    yield Path("Transit", "rotate", "Transit POST transit/keys/K/rotate", [Use("rotate", "turning", "key")],
               lambda c, k: c.transit.ask(f"keys/{k.name}/rotate"))


def kmip_paths(kind: str, part: str) -> Iterator[Path]:
    def uid(key: Key) -> str:
        return str(uuid.UUID(bytes=key.objects[part].id))

    def path(title: str, covers: str, verb: str, run: Run) -> Path:
        return Path("KMIP", title, f"KMIP {covers}", [Use(verb, kind, part, mechanism=GCM.name * (verb != "hand out"))], run)

    yield path("Encrypt", "encrypt", "encrypt", lambda c, k: keep(k, "kmip", c.kmip.encrypt(uid(k), TEXT)))
    yield path("Decrypt", "decrypt", "decrypt", lambda c, k: is_text(c.kmip.decrypt(uid(k), k.samples["kmip"])))
    if kind == "fetched":
        yield path("Encrypt in bulk", "encrypt", "encrypt", lambda c, k: c.kmip.encrypt(uid(k), TEXT, 2))
        yield path("Get", "get", "hand out", lambda c, k: c.kmip.get(uid(k)))
        yield path("Get in bulk", "get", "hand out", lambda c, k: c.kmip.get(uid(k), 2))


def socket_of(key: Key) -> Kubernetes:
    assert key.kubernetes is not None
    return key.kubernetes


def cloud_paths() -> Iterator[Path]:
    encrypt, decrypt = (Use(verb, "cloud", "key", mechanism=GCM.name, by_name=True) for verb in ("encrypt", "decrypt"))
    newest = encrypt._replace(newest=True)
    rows: list[tuple[str, str, Use, Run]] = [
        ("XKS", "encrypt", newest, lambda c, k: keep(k, "xks", c.xks.encrypt(k.name, TEXT))),
        ("XKS", "decrypt", decrypt, lambda c, k: is_text(c.xks.decrypt(k.name, k.samples["xks"]))),
        ("Azure", "wrapkey", encrypt, lambda c, k: keep(k, "azure", c.azure.ask(k.name, 1, "wrapkey", TEXT))),
        ("Azure", "unwrapkey", decrypt, lambda c, k: is_text(c.azure.ask(k.name, 1, "unwrapkey", k.samples["azure"]))),
        ("Kubernetes", "Encrypt", newest, lambda c, k: keep(k, "kubernetes", socket_of(k).encrypt(TEXT))),
        ("Kubernetes", "Decrypt", decrypt, lambda c, k: is_text(socket_of(k).decrypt(*k.samples["kubernetes"])))]
    for interface, title, use, run in rows:
        yield Path(interface, title, f"{interface} {title}", [use._replace(mechanism=KWP.name) if interface == "Azure" else use], run)
    yield Path("Kubernetes", "Status", "Kubernetes Status", [newest], lambda c, k: socket_of(k).status(), "unhealthy")


PATHS = [*native_paths(), *command_paths(), *transit_paths(), *kmip_paths("cloud", "key"),
         *kmip_paths("cloud", "copy of the key"), *kmip_paths("fixed", "key"), *kmip_paths("fetched", "key"), *cloud_paths()]

# ---- what has no path

NO_PATH = {
    "it makes a new key, and uses no other": ["node create", "node generate", "Transit POST transit/keys/K", "KMIP create",
                                              "KMIP register"],
    "it makes a new key from the attributes of another one, whose value takes no part": ["node replace", "KMIP rekey"],
    "it changes attributes, and the table's restrictions are made like this": [
        "node key_name", "Transit POST transit/keys/K/config", "KMIP add_attribute", "KMIP modify_attribute",
        "KMIP delete_attribute", "KMIP activate", "KMIP revoke"],
    "it removes keys or brings them back, and the table asks again afterwards": ["node destroy", "node kept_restore"],
    "it only removes keys": ["node zeroize", "node partition_init", "Transit DELETE transit/keys/K", "KMIP destroy"],
    "it is one step of a rotation, and run-two-steps.sh and the unit tests have its restrictions": ["node key_prepare",
                                                                                                    "node key_promote"],
    "it only asks officers": ["node approval_ask"],
    "it needs OpenSSL 3.5, and opens its key as unwrap does": ["node encapsulate", "node decapsulate"],
    "it shows only attributes": ["Transit LIST transit/keys", "Transit GET transit/keys/K", "KMIP locate", "KMIP get_attributes",
                                 "KMIP get_attribute_list", "XKS metadata", "Azure metadata",
                                 "Transit GET transit/export/public-key/K", "Transit GET transit/export/public-key/K/O"],
    "it is always refused": ["Transit GET transit/export/*", "Transit GET transit/byok-export/*", "Transit GET transit/backup/*",
                             "Transit GET transit/wrapping_key"],
    "it uses only its own key, as encrypt and decrypt do, and returns no data": ["XKS health"],
    "it concerns no key": [
        "Transit GET auth/token/lookup-self", "Transit POST auth/token/lookup-self", "Transit POST auth/token/renew-self",
        "Transit POST auth/kubernetes/login", "Transit POST auth/jwt/login", "Transit POST auth/P/login",
        "Transit POST auth/cert/login", "Transit GET sys/health", "Transit GET sys/seal-status", "Transit GET sys/leader",
        "Transit GET sys/init", "Transit POST auth/token/revoke-self", "Transit POST transit/hash", "Transit POST transit/hash/O",
        "Transit POST transit/random", "Transit POST transit/random/O", "Transit POST transit/random/O/O",
        "KMIP query", "KMIP discover_versions", "Azure info"]}


def in_product() -> set[str]:
    """The operations that touch objects, the gateway's protocols, and their endpoints."""
    def found(interface: str, pattern: str, *files: str) -> list[str]:
        return [f"{interface} {' '.join(match.groups())}"
                for file in files for match in re.finditer(pattern, source(f"src/{file}"))]

    rows = source("src/wire/operation.c").split("\nOP(")[1:]
    kmip = re.findall(r"src/(gateway/kmip/\w+\.c)", source("src/gateway/Makefile.inc"))
    return {*["node " + row.split('"')[1] for row in rows if re.search(r"\.objects = true|\bUSES\b", row)],
            *found("protocol", r"&(\w+)_protocol", "gateway/protocols.c"),
            *[path.replace(" M/", " transit/")
              for path in found("Transit", r'\{\s*"([A-Z]+)",\s*"([^"]+)"', "gateway/transit/router.c")],
            *found("KMIP", r'struct item_operation \w+ = \{\s*\w+,\s*"(\w+)"', *kmip),
            *found("XKS", r'\{"(\w+)", (?:true|false),', "gateway/xks/xks_operations.c"),
            *found("Azure", r'\{"(\w+)", (?:true|false),', "gateway/azure/azure_operations.c"),
            *found("Kubernetes", r'"/\w+\.KeyManagementService/(\w+)"', "gateway/kubernetes/kms.c")}


def gaps() -> list[str]:
    protocols = {f"protocol {path.interface.lower()}" for path in PATHS if path.covers.startswith(path.interface)}
    known = {*[path.covers for path in PATHS], *protocols, *[name for names in NO_PATH.values() for name in names]}
    present = in_product()
    return [*[f"{name}: add a path to restrictions_paths.py, or a reason to its NO_PATH" for name in sorted(present - known)],
            *[f"{name}: the product lacks it, so remove it from restrictions_paths.py" for name in sorted(known - present)]]
