"""What the guides promise about restricted keys: rotation.md, hand-out.md, rules.md, rights.md, approvals.md and mechanisms.md."""
from typing import NamedTuple, Optional

PROTECTS = {"sign", "encrypt", "wrap", "derive", "join"}  # "join" is the second key of a derivation
OPENS = {"verify", "decrypt", "unwrap"}
LEAVES = {"read", "be wrapped", "hand out"}
# The other uses are "copy" and "rotate".


class Restriction(NamedTuple):
    """THROUGH is the object that is changed: the key, another part of its version, its name, the partition or the user."""
    effect: str
    through: str = "key"

    def __str__(self) -> str:
        if self.through in ("purpose", "user"):
            return f"the {'right' if self.through == 'user' else 'purpose'} {self.effect}"
        return self.effect if self.through in ("key", "partition") else f"{self.effect} through the {self.through}"


NONE = Restriction("unrestricted")
GROUPS = {"sign", "verify", "encrypt", "decrypt", "other"}
PURPOSES = {"sign": {"sign", "verify"}, "encrypt": {"encrypt", "decrypt"}, "general": GROUPS}
RIGHTS: dict[str, set[str]] = {
    "none": set(), **{use: {use} for use in ("sign", "verify", "encrypt", "decrypt", "export", "create", "manage")},
    "encrypt,decrypt": {"encrypt", "decrypt"}, "use": GROUPS, "all": GROUPS | {"export", "create", "manage"}}
OF_USERS = [Restriction(uses, "user") for uses in RIGHTS]
FIXED_KEYS = Restriction("fixed keys", "partition")
OF_KEYS = [
    NONE, Restriction("disabled"), Restriction("disabled", "name"), Restriction("disabled", "hmac"), Restriction("pre-active"),
    Restriction("deactivated"), Restriction("deactivated", "public"), Restriction("compromised"),
    Restriction("compromised", "hmac"), Restriction("not started"), Restriction("ended"), Restriction("retired", "name"),
    Restriction("still allowed", "name"), Restriction("too old", "name"), Restriction("marked"), Restriction("marked", "hmac"),
    *[Restriction(purpose, "purpose") for purpose in PURPOSES]]
# The options of `quadhsm partition rules` that set each rule, and those that lift it.
RULES = {
    Restriction("mechanism", "partition"): ("--mechanisms CKM_EDDSA", "--mechanisms any"),
    Restriction("size", "partition"): ("--rsa-min 3072 --ec-min 384", "--rsa-min none --ec-min none"),
    Restriction("no hand-out", "partition"): ("--hand-out off", "--hand-out on"),
    Restriction("no export", "partition"): ("--export never", "--export clear"),
    FIXED_KEYS: ("--fixed-keys on", "--fixed-keys off")}


class Use(NamedTuple):
    """What a path does with a key. Unless it takes the NEWEST version, it takes the one that was restricted."""
    verb: str
    kind: str
    part: str
    newest: bool = False
    in_module: bool = False  # the module verifies and encrypts with public keys by itself
    mechanism: str = ""  # without CKM_
    caller_iv: bool = False  # of AES-GCM
    by_name: bool = False
    looks_up: bool = False  # the client reads the name, and then uses the key by its id
    wraps_stored: bool = False  # it wraps the bystander, and not a session key


def group(use: Use) -> str:
    """The mechanisms are those of the paths."""
    if use.verb in ("sign", "verify") and use.mechanism in ("ECDSA", "ECDSA_SHA256", "SHA256_RSA_PKCS", "SHA256_HMAC"):
        return use.verb
    if use.verb in ("encrypt", "decrypt") and use.mechanism in ("AES_GCM", "AES_KEY_WRAP", "AES_KEY_WRAP_KWP", "RSA_PKCS_OAEP"):
        return "other" if use.caller_iv and use.verb == "encrypt" else use.verb
    return "other"


def verdict_of_purpose(purpose: str, use: Use) -> Optional[str]:
    """A version's HMAC key signs, whatever the purpose of the version is."""
    if "public" in use.part or use.kind == "fetched" or use.verb == "rotate":
        return None
    if use.verb in ("copy", "read"):
        return f"no {use.verb}"
    if use.verb == "be wrapped":
        return None if use.mechanism == "RSA_AES_KEY_WRAP" else "untrusted"
    if use.mechanism == "CONCATENATE_BASE_AND_KEY":
        return "no bytes"
    return None if "hmac" in use.part or group(use) in PURPOSES[purpose] else "purpose"


def has_right(uses: set[str], use: Use) -> bool:
    """The rights are on the key, so a copy in the token has none."""
    if "public" in use.part and not use.by_name:
        return bool(uses) or not use.looks_up
    if use.part.startswith("copy"):
        return False
    if use.verb == "copy":
        return bool(uses)
    if use.verb == "decrypt" and use.kind in ("aes", "rsa", "plain"):  # these may unwrap
        return GROUPS <= uses
    return ("export" if use.verb in LEAVES else "create" if use.verb == "rotate" else group(use)) in uses


def stops_bystander(restriction: Restriction, use: Use) -> bool:
    """Where all keys are fixed, the path's second key also has a reason. Either one may come first."""
    return ((restriction == FIXED_KEYS or restriction.through == "user")
            and (use.wraps_stored or use.mechanism == "CONCATENATE_BASE_AND_KEY"))


def verdict_of_rule(effect: str, use: Use) -> bool:
    if use.in_module:
        return False
    if effect == "mechanism":
        return use.verb in PROTECTS | OPENS | {"be wrapped", "rotate"}
    if effect == "size":
        return use.kind in ("rsa", "ec") and "hmac" not in use.part and use.verb in PROTECTS | {"copy"}
    if effect == "no hand-out":
        return use.kind == "fetched" and use.verb in LEAVES
    return use.verb in LEAVES | {"wrap"}


def verdict_of_mark(use: Use) -> Optional[str]:
    if use.verb == "verify" or "public" in use.part:
        return None
    if use.verb == "join" and "session" in use.part:
        return "marked"
    # Officers cannot approve these. The table's copies are session objects.
    barred = {"read": "kept in", "be wrapped": "kept in", "copy": "kept in the token", "join": "not as second key"}
    return barred.get(use.verb, "marked")


def verdict(restriction: Restriction, use: Use) -> Optional[str]:
    """Why the use must be refused, or None if it must work."""
    effect = restriction.effect
    if restriction.through == "user" and not has_right(RIGHTS[effect], use):
        return "right"
    if restriction.through == "user" or restriction == FIXED_KEYS:
        return verdict_of_purpose("general", use)
    if restriction.through == "purpose":
        return verdict_of_purpose(effect, use)
    if restriction.through == "partition":
        return effect if verdict_of_rule(effect, use) else None
    if effect == "marked":
        return verdict_of_mark(use)
    if use.verb == "rotate":
        return effect if restriction == Restriction("disabled", "name") else None
    protects = use.verb in PROTECTS
    refused = {"disabled": True,
               "pre-active": use.verb not in ("hand out", "copy"),
               "deactivated": protects,
               "compromised": protects,
               "not started": protects and use.kind != "plain",
               "ended": protects and use.kind != "plain",
               "retired": protects and not use.newest,
               "too old": not use.newest,
               "still allowed": False,
               "unrestricted": False}
    return effect if refused[effect] else None


# For each verdict: the words of the reason, and the errors of the library.
REASONS = {
    "disabled": ("is disabled", "EKEYUSE"),
    "pre-active": ("not active yet|is pre-active", "EKEYUSE"),
    "deactivated": ("is deactivated", "EKEYUSE"),
    "compromised": ("is compromised", "EKEYUSE"),
    "not started": ("CKA_START_DATE", "EKEYUSE"),
    "ended": ("CKA_END_DATE", "EKEYUSE"),
    "retired": ("was rotated", "EKEYUSE"),
    "too old": ("is too old", "EKEYUSE"),
    "marked": ("approv", "EAPPROVAL"),
    "kept in": ("", "EUNEXTRACTABLE EAPPROVAL"),
    "kept in the token": ("", "ETEMPLATE EAPPROVAL"),
    "not as second key": ("", "EKEYUSE"),
    "mechanism": ('rule .*"mechanisms', "EMECHANISM"),
    "size": ("(rsa|ec)-min", "EKEYSIZE"),
    "no hand-out": ("hands out no keys", "EPOLICY"),
    "no export": ("no key leave", "EPOLICY"),
    "right": ("lacks the right|has no right", "EPOLICY"),
    "purpose": ("purpose|CKA_[A-Z]+ is false", "EKEYUSE"),
    "no copy": ("cannot be copied", "EREADONLY"),
    "no read": ("", "EUNEXTRACTABLE"),
    "no bytes": ("bytes of a fixed key", "EKEYUSE"),
    "untrusted": ("key trust", "ENOTWRAPPABLE"),
    "bystander": ("a fixed key", "ENOTWRAPPABLE EKEYUSE"),
    "rate": ("too much is under way|no more operations", "EBUSY")}
# What `quadhsm rights explain` names for each verdict.
STEPS = {
    **dict.fromkeys(["disabled", "pre-active", "deactivated", "compromised", "not started", "ended", "retired", "too old"], "state"),
    **dict.fromkeys(["mechanism", "size", "no hand-out", "no export"], "rule"),
    "marked": "approval", "kept in": "key approval", "right": "right", "purpose": "purpose", "untrusted": "purpose"}
# What each interface makes of these errors.
CODES = {
    "module": {"EKEYUSE": "KEY_FUNCTION_NOT_PERMITTED", "EAPPROVAL": "FUNCTION_REJECTED", "EUNEXTRACTABLE": "KEY_UNEXTRACTABLE",
               "EMECHANISM": "MECHANISM_INVALID", "EKEYSIZE": "KEY_SIZE_RANGE", "EPOLICY": "KEY_NOT_WRAPPABLE",
               "ETEMPLATE": "TEMPLATE_INCONSISTENT", "EBUSY": "DEVICE_ERROR", "EREADONLY": "ACTION_PROHIBITED",
               "ENOTWRAPPABLE": "KEY_NOT_WRAPPABLE"},
    "command": dict.fromkeys(["EKEYUSE", "EAPPROVAL", "EUNEXTRACTABLE", "EMECHANISM", "EKEYSIZE", "EPOLICY", "EBUSY",
                              "ENOTWRAPPABLE"], "exit 1"),
    "Transit": {"EKEYUSE": "400", "EKEYSIZE": "400", "EAPPROVAL": "403", "EMECHANISM": "403", "EPOLICY": "403", "EBUSY": "429"},
    "KMIP": {**dict.fromkeys(["EKEYUSE", "EAPPROVAL", "EMECHANISM", "EPOLICY"], "permissiondenied"), "EBUSY": "generalfailure"},
    "XKS": {"EKEYUSE": "InvalidStateException", "EAPPROVAL": "AccessDeniedException", "EMECHANISM": "AccessDeniedException",
            "EPOLICY": "AccessDeniedException", "EBUSY": "ThrottlingException"},
    "Azure": {"EKEYUSE": "KeyDisabled", "EAPPROVAL": "Forbidden", "EMECHANISM": "Forbidden", "EPOLICY": "Forbidden",
              "EBUSY": "TooManyRequests"},
    "Kubernetes": {"EKEYUSE": "FAILED_PRECONDITION", "EAPPROVAL": "PERMISSION_DENIED", "EMECHANISM": "PERMISSION_DENIED",
                   "EPOLICY": "PERMISSION_DENIED", "EBUSY": "UNAVAILABLE"}}


def codes(interface: str, reason: str) -> list[str]:
    if (interface, reason) == ("module", "right"):  # each function has its own codes
        return ["KEY_FUNCTION_NOT_PERMITTED", "KEY_NOT_WRAPPABLE", "ACTION_PROHIBITED", "FUNCTION_REJECTED"]
    errors = REASONS[reason][1].split()
    return errors if interface == "library" else [CODES[interface][error] for error in errors if error in CODES[interface]]
