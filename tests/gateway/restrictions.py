"""The table of run-restrictions.sh: each restriction, on each path of each interface, after each event in a key's life.

    restrictions.py BUILD

Each restriction has keys of its own, of all kinds that can have it. All paths first work with these keys. Then the keys get the
restriction, and restrictions_model.py says which paths must refuse them, and why. `quadhsm rights explain` must agree. A key has
its purpose from the start. Rules and rights apply to the unrestricted keys. Prints a line for each restriction and event.
"""
import os
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Optional

from cryptography.hazmat.primitives.asymmetric import rsa

import restrictions_model as model
from doors import Azure, Gateway, Kmip, Kubernetes, Transit, Xks
from native import SECRET, Command, Library, Mech, Module, Object, Refused, Value
from restrictions_explain import Explainer
from restrictions_model import NONE, OF_KEYS, OF_USERS, RULES, Restriction
from restrictions_paths import COPIED, PATHS, Clients, Key, Path, gaps

BUILD = sys.argv[1]
MODULE_DELAY_S = 5  # rotation.md promises that the module obeys within this time
HASTY_MS = 100
# The kinds of keys with the objects that a restriction can come through. "fixed" cannot be modified, "fetched" can be handed out,
# "cloud" has the uses that Azure and KMIP demand, and "turning" is only rotated.
KINDS = {"aes": "key name hmac", "ec": "key name hmac public", "rsa": "key name public", "cloud": "key name",
         "turning": "key name", "generic": "key name", "plain": "key", "fixed": "key", "fetched": "key"}
OF_PURPOSES = {"sign": "ec rsa generic", "encrypt": "aes rsa cloud turning plain", "general": "aes ec rsa cloud turning generic plain"}
AES_VALUES = {kind: os.urandom(32) for kind in ("aes", "plain")}  # of the unrestricted keys, and of those with a purpose
CHANGES: dict[str, dict[str, Value]] = {
    "disabled": {"DISABLED": True}, "deactivated": {"STATE": "DEACTIVATED"}, "compromised": {"STATE": "COMPROMISED"},
    "not started": {"START_DATE": "29990101"}, "ended": {"END_DATE": "20000101"}, "still allowed": {"MIN_ENCRYPT_VERSION": 1},
    "too old": {"MIN_DECRYPT_VERSION": 2}, "marked": {"APPROVAL": True, "EXTRACTABLE": False}}
READABLE: dict[str, Value] = {"TOKEN": True, "EXTRACTABLE": True, "SENSITIVE": False}
RSA = rsa.generate_private_key(65537, 2048).private_numbers()
library, command = Library(BUILD), Command(BUILD)


# ---- the keys

def flags(names: str, value: bool = True) -> dict[str, Value]:
    return dict.fromkeys(names.split(), value)


def big(**numbers: int) -> dict[str, Value]:
    return {name: number.to_bytes((number.bit_length() + 7) // 8, "big") for name, number in numbers.items()}


def make_aes(uses: str, **attributes: Value) -> Object:
    return library.create(CLASS="CKO_SECRET_KEY", KEY_TYPE="CKK_AES", **READABLE,
                          **(flags("WRAP UNWRAP", False) | flags(f"ENCRYPT DECRYPT {uses}") | {"VALUE": os.urandom(32)} | attributes))


def make_rsa(**attributes: Value) -> Object:
    return library.create(CLASS="CKO_PRIVATE_KEY", KEY_TYPE="CKK_RSA", **READABLE, **flags("SIGN DECRYPT UNWRAP"), **attributes,
                          **big(MODULUS=RSA.public_numbers.n, PUBLIC_EXPONENT=65537, PRIVATE_EXPONENT=RSA.d, PRIME_1=RSA.p,
                                PRIME_2=RSA.q, EXPONENT_1=RSA.dmp1, EXPONENT_2=RSA.dmq1, COEFFICIENT=RSA.iqmp))


def make_objects(kind: str, name: str, born: dict[str, Value]) -> dict[str, Object]:
    everything = "SIGN VERIFY WRAP UNWRAP DERIVE"
    if kind == "rsa":
        private = make_rsa(LABEL=name, ID=name, **born)
        public = library.create(CLASS="CKO_PUBLIC_KEY", KEY_TYPE="CKK_RSA", LABEL=name, ID=name,
                                **flags("TOKEN VERIFY ENCRYPT WRAP"), **big(MODULUS=RSA.public_numbers.n, PUBLIC_EXPONENT=65537))
        library.make("name_key", private, public, name.encode())
        return {"key": private, "public": public}
    if kind == "ec":
        public, private = library.make_pair(Mech("EC_KEY_PAIR_GEN"), {
            "EC_PARAMS": bytes.fromhex("06082a8648ce3d030107"), **flags("TOKEN VERIFY")},
            {"NAME": name, **READABLE, **flags("SIGN DERIVE WITH_HMAC"), **born})
        return {"key": private, "public": public}
    if kind == "generic":
        return {"key": library.create(**{**SECRET, **READABLE}, VALUE=os.urandom(32), DERIVE=True, NAME=name, **born)}
    attributes: dict[str, Value] = {"NAME" if "name" in KINDS[kind] else "LABEL": name, "MODIFIABLE": kind != "fixed"}
    if kind == "fetched":
        attributes["STATE"] = "ACTIVE"
    uses = {"aes": f"{everything} WITH_HMAC", "plain": everything, "fetched": "HAND_OUT"}.get(kind, "")
    return {"key": make_aes(uses, **(attributes | born))}


def make_key(kind: str, name: str, restriction: Restriction) -> Key:
    born: dict[str, Value] = {"STATE": "PRE_ACTIVE"} if restriction.effect == "pre-active" else {}
    if restriction.through == "purpose":
        born["PURPOSE"] = f"PURPOSE_{restriction.effect.upper()}"
    if kind in AES_VALUES and (restriction == NONE or "PURPOSE" in born):
        born["VALUE"] = AES_VALUES[kind]
    objects = make_objects(kind, name, born)
    if "hmac" in KINDS[kind]:
        (objects["hmac"],) = library.find(LABEL=f"{name}:hmac:v1")
    if "PURPOSE" in born:
        return Key(kind, name, objects)
    for part in [part for copied, part in COPIED if copied == kind]:
        objects[f"copy of the {part}"] = library.copy(objects[part], token=True)
    if kind == "aes":
        objects["session copy of the key"] = library.copy(objects["key"])
    return Key(kind, name, objects)


def make_trusted() -> Object:
    """It is long enough for the rule on sizes."""
    key = library.create(CLASS="CKO_PUBLIC_KEY", KEY_TYPE="CKK_RSA", **flags("TOKEN WRAP"),
                         **big(MODULUS=rsa.generate_private_key(65537, 3072).public_key().public_numbers().n, PUBLIC_EXPONENT=65537))
    approved(Library(BUILD, role="po").change, key, TRUSTED=True)
    return key


def can_have(kind: str, restriction: Restriction) -> bool:
    if restriction.through == "purpose":
        return kind in OF_PURPOSES[restriction.effect].split()
    if kind == "fixed":
        return restriction.effect in ("unrestricted", "disabled", "deactivated", "compromised") and restriction.through == "key"
    return restriction.through in KINDS[kind].split()


def restrict(key: Key, restriction: Restriction) -> None:
    if restriction.effect in ("retired", "still allowed", "too old"):
        if key.kind == "rsa":
            make_rsa(NAME=key.name, VERSION=2)
        else:
            library.make("rotate", key.name.encode(), None)
    if restriction.effect not in CHANGES:
        return
    if restriction.through == "name":
        target = library.make("find_name", key.name.encode())
    elif key.kind == "turning":
        (target,) = library.find(LABEL=key.name)
    else:
        target = key.objects[restriction.through]
    library.change(target, **CHANGES[restriction.effect])


# ---- the cells

def attempt(path: Path, clients: Clients, key: Key) -> Optional[Refused]:
    try:
        path.run(clients, key)
    except Refused as refusal:
        return refusal
    return None


def is_for(refusal: Refused, path: Path, reason: str) -> bool:
    return (refusal.code in [path.code, *model.codes(path.interface, reason)]
            and (refusal.text is None or re.search(model.REASONS[reason][0], refusal.text) is not None))


def judge(path: Path, clients: Clients, key: Key, restriction: Restriction, explainer: Optional[Explainer]) -> Optional[str]:
    """Returns the fault of one cell."""
    reasons = list(filter(None, [model.verdict(restriction, use) for use in path.uses]))[:1]
    reasons += ["bystander"] * model.stops_bystander(restriction, path.uses[0])
    refusal = attempt(path, clients, key)
    reason = next((reason for reason in reasons if refusal is not None and is_for(refusal, path, reason)), None)
    if refusal is None and reasons:
        return f"it works, and must be refused as {reasons[0]}"
    if refusal is not None and reason is None:
        return f"it must {f'be refused as {reasons[0]}' if reasons else 'work'}, and says {refusal}"
    return explainer.fault(path, key, reason) if explainer else None


def describe(path: Path) -> str:
    return f"{path.interface}, {path.title}, {path.uses[0].kind} {path.uses[0].part}"


def report(sentence: str, faults: list[str]) -> None:
    print("FAILED:" if faults else "ok:", sentence, flush=True)
    for fault in faults:
        print("   ", " ".join(fault.split())[:300])


class Table:
    def __init__(self) -> None:
        self.bystander = make_aes("WRAP UNWRAP DERIVE", LABEL="bystander")
        self.secret = library.create(**SECRET, VALUE=os.urandom(32), DERIVE=True, EXTRACTABLE=True)
        self.trusted = make_trusted()
        self.keys = {restriction: {kind: make_key(kind, f"{kind}-{number}", restriction)
                                   for kind in KINDS if can_have(kind, restriction)}
                     for number, restriction in enumerate(OF_KEYS)}
        self.gateways = {restriction: Gateway(BUILD, keys["cloud"].name, restriction == NONE)
                         for restriction, keys in self.keys.items() if "cloud" in keys}
        for restriction, gateway in self.gateways.items():
            self.keys[restriction]["cloud"].kubernetes = Kubernetes(gateway)
        self.clients = self.connect()

    def connect(self, timeout_ms: int = 60000, user: str = "") -> Clients:
        """A module that is initialized again knows no earlier verdict."""
        point = library.attribute(self.keys[NONE]["ec"].objects["public"], "EC_POINT") or b""
        return Clients(Library(BUILD, user=user) if user else library, Module(BUILD, library, timeout_ms, user),
                       Command(BUILD, timeout_ms, user), Transit(), Kmip(), Xks(), Azure(), self.bystander, self.secret,
                       self.trusted, point)

    def ask(self, keys: dict[str, Key], restriction: Restriction, chosen: Callable[[Path], bool],
            explains: bool = False) -> tuple[int, list[str]]:
        explainer = Explainer(command, restriction) if explains else None
        cells = [(path, judge(path, self.clients, key, restriction, explainer)) for path in filter(chosen, PATHS)
                 if (key := keys.get(path.uses[0].kind)) and path.uses[0].part in key.objects]
        return len(cells), [f"{describe(path)}: {fault}" for path, fault in cells if fault]

    def check(self, event: str, chosen: Callable[[Path], bool] = lambda _: True,
              restrictions: Optional[list[Restriction]] = None, explains: bool = False) -> None:
        for restriction in restrictions or OF_KEYS:
            count, faults = self.ask(self.keys.get(restriction, self.keys[NONE]), restriction, chosen, explains)
            if count > 0:
                report(f"{event}, {restriction}: {count} paths", faults)

    def check_unrestricted(self) -> None:
        """A pre-active key cannot make samples, so it gets those of the unrestricted one."""
        for restriction, keys in self.keys.items():
            if restriction.through == "purpose":
                for kind, key in keys.items():
                    key.samples.spare = self.keys[NONE][kind].samples
                continue
            if restriction.effect != "pre-active":
                count, faults = self.ask(keys, NONE, lambda path: restriction == NONE or path.interface != "command")
                report(f"at first {count} paths work with the keys for: {restriction}", faults)
                continue
            for kind, key in keys.items():
                key.samples.update(self.keys[NONE][kind].samples)
            ciphertext, key_id = keys["cloud"].samples["kubernetes"]
            keys["cloud"].samples["kubernetes"] = ciphertext, keys["cloud"].name.encode() + key_id[key_id.index(b":"):]

    def check_rules(self) -> None:
        for rule, (setting, lifting) in RULES.items():
            command.officer("partition", "rules", "apps", *setting.split())
            self.clients = self.connect()
            self.check("under a rule", restrictions=[rule], explains=True)
            approved(command.officer, "partition", "rules", "apps", *lifting.split())

    def check_rights(self) -> None:
        """The user shop comes through the gateway, and clerk through the other interfaces."""
        for restriction in OF_USERS:
            rights = [f"{restriction.effect}:{key.name}" for key in self.keys[NONE].values() if restriction.effect != "none"]
            for user in "clerk", "shop":
                approved(command.limit, user, "all:bystander", *rights)
            self.clients = self.connect(user="clerk")
            self.check("for a limited user", restrictions=[restriction], explains=True)
        for user in "clerk", "shop":
            approved(command.unlimit, user)

    def rate_fault(self, path: Path, end: float) -> Optional[str]:
        """One operation is allowed in each second, so no more calls can work. A call that times out is repeated."""
        start, worked = time.monotonic(), 0
        while True:
            refusal = attempt(path, self.clients, self.keys[NONE][path.uses[0].kind])
            worked += refusal is None
            if worked > time.monotonic() - start + 2:
                return f"{describe(path)}: it has worked {worked} times"
            if refusal is not None and is_for(refusal, path, "rate"):
                return None
            if refusal is not None and time.monotonic() > end:
                return f"{describe(path)}: it must be refused as busy, and says {refusal}"

    def check_rate(self) -> None:
        """A client waits for its turn until its timeout, so all get a short one. The module keeps values and public keys."""
        self.gateways[NONE].stop()
        self.gateways[NONE] = Gateway(BUILD, self.keys[NONE]["cloud"].name, limit_ms=HASTY_MS)
        self.keys[NONE]["cloud"].kubernetes = Kubernetes(self.gateways[NONE])
        paths = [path for path in PATHS if path.uses[0].part in ("key", "public", "hmac") and path.uses[0].kind != "fixed"
                 and not path.uses[0].in_module and (path.interface, path.uses[0].verb) != ("module", "read")]
        patiently(lambda: setattr(self, "clients", self.connect(HASTY_MS)))
        for key in self.keys[NONE].values():
            for target in [self.bystander, *[key.objects[part] for part in ("key", "public", "hmac") if part in key.objects]]:
                patiently(lambda: self.clients.module.handle(target))
        command.officer("partition", "rules", "apps", "--operations", "1")
        library.set_timeout(HASTY_MS)
        interfaces, end = sorted({path.interface for path in paths}), time.monotonic() + 80
        with ThreadPoolExecutor(len(interfaces)) as pool:
            results = pool.map(lambda name: [self.rate_fault(path, end) for path in paths if path.interface == name], interfaces)
            for interface, faults in zip(interfaces, results):
                report(f"the rate holds for {interface}: {len(faults)} paths", list(filter(None, faults)))


def patiently(step: Callable[[], object]) -> None:
    end = time.monotonic() + 80
    while True:
        try:
            step()
            return
        except Refused:
            if time.monotonic() > end:
                raise


# ---- the events

def approved(step: Callable[..., object], *arguments: object, **options: object) -> None:
    """An officer signs what the step needs because of the marked keys."""
    signed: list[str] = []
    while True:
        try:
            step(*arguments, **options)
            return
        except Refused as refusal:
            wanted = re.search(r"approval sign (\w+)", refusal.text or "")
            if wanted is None or wanted[1] in signed:
                raise
        signed.append(wanted[1])
        command.run("approval", "sign", wanted[1], "--key", "anna.pem", "--yes")


def destroy(objects: list[Object]) -> None:
    for target in objects:
        approved(library.call, "destroy", target.id)


def destroy_all() -> None:
    """A name object goes after its keys."""
    destroy(sorted(library.find(), key=lambda target: library.attribute(target, "KEY_TYPE") is None))


def restore(backup: str) -> None:
    approved(command.officer, "backup", "restore-partition", backup, "apps", "--recovery", "recovery.txt", "--yes")


def main() -> None:
    report("each operation and endpoint has a path, or a reason why it needs none", gaps())
    table = Table()
    table.check_unrestricted()
    command.run("backup", "create", "before.qhbackup")
    for restriction, keys in table.keys.items():
        for key in keys.values():
            restrict(key, restriction)
    restricted = time.monotonic()
    table.check("at once", lambda path: path.interface != "module", explains=True)
    time.sleep(max(0, restricted + MODULE_DELAY_S - time.monotonic()))
    table.check("with the module's old handles", lambda path: path.interface == "module")

    destroy([key.objects["key"] for keys in table.keys.values() for key in keys.values() if key.kind in ("aes", "ec", "rsa")])
    table.clients = table.connect()
    table.check("parts that outlive their key", lambda path: path.title in ("sign", "verify", "encrypt", "wrap", "copy")
                and path.interface in ("library", "module") and re.search("hmac|public", path.uses[0].part) is not None)
    destroy_all()
    approved(command.key, "undelete", "--all", role="po")
    table.clients = table.connect()
    table.check("back from the trash")

    command.run("backup", "create", "after.qhbackup")
    destroy_all()
    approved(command.key, "purge", "--all", "--yes", role="po")
    restore("after.qhbackup")
    table.clients = table.connect()
    table.check("back from a backup")
    table.check_rules()
    table.check_rights()

    destroy([target for keys in table.keys.values() for key in keys.values() if key.kind != "turning"
             for part, target in key.objects.items() if "session" not in part])
    restore("before.qhbackup")
    table.clients = table.connect()
    table.check("back from a backup that is older than the restriction", lambda path: path.interface != "command")

    table.check_rate()
    for gateway in table.gateways.values():
        gateway.stop()


main()
