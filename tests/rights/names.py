"""The claims of run-names.sh. The user clerk logs in itself, and shop comes through the gateway. Both get the same rights."""
import base64
import json
import os
import random
import uuid
from fnmatch import fnmatchcase
from functools import partial
from typing import Callable, NamedTuple, Optional

import cryptoki
import wire
from bed import BUILD, GCM, TEXT, Program, check, claim, command, lacks, library, make_aes, make_public, refused
from doors import Gateway, Kmip, Transit
from kmip_steps import ACTIVE, AES, creation
from kmip_wire import attribute
from native import Command, Library, Object, Refused

SEED, ROUNDS = int(os.environ.get("QH_SEED", "1")), int(os.environ.get("QH_ROUNDS", "4"))
FOLDERS = ["", "red", "blue", "green"]
gateway = Gateway(BUILD, "orders")
clerk, own_command = Library(BUILD, user="clerk"), Command(BUILD, user="clerk")


class Key(NamedTuple):
    object: str
    folder: str
    label: str
    id: str
    name: str
    version: int


class User(NamedTuple):
    folder: str
    patterns: Optional[list[str]]  # None: it is unlimited

    def apply(self, uses: str = "all") -> None:
        with open("rights.json", "w", encoding="ascii") as file:
            json.dump({"folder": self.folder or None, "rights": [{"uses": uses, "pattern": each} for each in self.patterns or []]}, file)
        for name in "clerk", "shop":
            command.po("rights", "set", name, *(["--unlimited"] if self.patterns is None else ["--from", file.name]), "--yes")


# ---- the model

def rights_on(user: User, key: Key) -> list[str]:
    splits = [each.rpartition("/") for each in user.patterns or []]
    return ["unlimited"] if user.patterns is None else [
        text for folder, _, text in splits if folder == key.folder and fnmatchcase(key.name or key.label, text)]


def meant(keys: list[Key], user: User, text: str, ways: str) -> list[Key]:
    folder, _, text = text.rpartition("/")

    def by_name(key: Key) -> bool:
        is_newest = key.version == max(each.version for each in keys if each.name == key.name)
        return "name" in ways and key.name != "" and text in (f"{key.name}:v{key.version}", key.name * is_newest)

    def is_reached(key: Key) -> bool:
        return not user.folder or by_name(key) or any("*" not in each for each in rights_on(user, key))

    fit = [key for key in keys if rights_on(user, key) and (
        by_name(key) or "label" in ways and text == key.label or "id" in ways and text == key.id)]
    if folder:
        return [key for key in fit if key.folder == folder]
    return ([key for key in fit if key.folder == user.folder] or [key for key in fit if not key.folder]
            or [key for key in fit if is_reached(key)])


def used_by_name(keys: list[Key], user: User, text: str) -> list[Key]:
    named = meant(keys, user, text, "name")
    is_hidden = user.folder and "/" not in text and any(key.folder == user.folder for key in meant(keys, user, text, "label"))
    return [key for key in named if not is_hidden or key.folder in ("", user.folder)]


def public_meant(keys: list[Key], user: User, text: str, way: str) -> list[Key]:
    """A user without a folder needs no right on the public keys outside all folders."""
    with_right = meant(keys, user, text, way)
    if user.folder or any(key.folder for key in with_right):
        return with_right
    return [key for key in keys if not key.folder and text == getattr(key, way)]


# ---- the interfaces

def text_of(key: Object, name: str) -> str:
    return (library.attribute(key, name) or b"").decode()


def or_none(ask: Callable[[], list[str]]) -> list[str]:
    try:
        return sorted(ask())
    except (Refused, cryptoki.Refused):
        return []


def objects(keys: list[Key]) -> list[str]:
    return sorted(key.object for key in keys)


def search(program: Program, **attributes: str | bytes) -> list[str]:
    return [program.attribute(each, 4).decode() for each in program.find(**attributes)]  # 4 is CKA_UNIQUE_ID.


def locate(kmip: Kmip, text: str) -> list[str]:
    return [uuid.UUID(str(each.value)).hex for each in kmip.ask("Locate", attribute("Name", text)).all("UniqueIdentifier")]


def explain(text: str) -> list[str]:
    return [each["object"] for each in json.loads(command.po("rights", "explain", "clerk", "decrypt", text, "--json"))["keys"]]


def compare_commands(keys: list[Key], text: str) -> None:
    if len(keys) > 1:
        with refused("exit 1", "several keys"):
            own_command.key("encrypt", text, data=TEXT)
    else:
        assert or_none(lambda: [each["object"] for each in json.loads(own_command.key("show", text, "--json"))]) == objects(keys)
    is_one_pattern = len({(key.folder, key.name or key.label) for key in keys}) == 1
    assert or_none(lambda: explain(text)) == objects(keys) * is_one_pattern


def compare_names(keys: list[Key], text: str, transit: Transit) -> None:
    def opens(sealed: bytes) -> list[str]:
        assert keys and library.use("decrypt", library.make("read", bytes.fromhex(keys[0].object)), GCM, sealed) == TEXT
        return [keys[0].object]

    assert or_none(lambda: opens(clerk.use_name("encrypt", text, 0, GCM, TEXT, b""))) == objects(keys)
    assert or_none(lambda: [text_of(clerk.make("find_name", text.encode()), "NAME")]) == [key.name for key in keys]
    if "/" not in text:
        assert or_none(lambda: opens(base64.b64decode(
            transit.ask(f"encrypt/{text}", plaintext=wire.b64(TEXT))["ciphertext"].split(":")[2]))) == objects(keys)


def compare(keys: list[Key], user: User, texts: list[str]) -> None:
    user.apply()
    program, kmip, transit = Program("clerk"), Kmip(), Transit()
    for text in texts:
        try:
            labelled = objects(meant(keys, user, text, "label"))
            assert or_none(partial(search, program, LABEL=text)) == labelled
            assert or_none(partial(locate, kmip, text)) == labelled
            assert or_none(lambda: [clerk.find_key(text).id.hex()]) == labelled * (len(labelled) == 1)
            if text.startswith("ab"):
                assert or_none(partial(search, program, ID=bytes.fromhex(text))) == objects(meant(keys, user, text, "id"))
            if ":" not in text:
                compare_names(used_by_name(keys, user, text), text, transit)
            compare_commands(meant(keys, user, text, "name label id"), text)
        except AssertionError:
            print(f"the text {text} for", user, *keys, sep="\n  ")
            raise


def compare_public(keys: list[Key], user: User) -> None:
    user.apply()
    program = Program("clerk")
    for label in sorted({key.label for key in keys}):
        labelled = objects(public_meant(keys, user, label, "label"))
        assert sorted(search(program, LABEL=label)) == labelled, (label, user, keys)
        if len(labelled) == 1:
            assert [each["object"] for each in json.loads(own_command.key("show", label, "--json"))] == labelled, (label, user, keys)
    program.call("C_Logout", program.handle)
    for key in keys:
        assert sorted(search(program, ID=bytes.fromhex(key.id))) == objects(public_meant(keys, user, key.id, "id")), (key, user, keys)


# ---- drawing

def draw_keys(dice: random.Random, words: list[str], ids: list[str]) -> list[Key]:
    """No folder has one word as a name and as the label of another key, which doc/guides/keys.md treats apart."""
    before = {key.id for key in library.find()}
    names = {word: dice.choice(FOLDERS) for word in dice.sample(words, 2)}
    for name, folder in names.items():
        make_aes("ENCRYPT DECRYPT", library, NAME=name, LABEL=dice.choice([name, name, name + "-label"]), ID=bytes.fromhex(dice.choice(ids)),
                 **({"FOLDER": folder} if folder else {}))
        if dice.random() < 0.5:
            library.make("rotate", name.encode(), None)
    for _ in range(7):
        label, folder = dice.choice(words), dice.choice(FOLDERS)
        if names.get(label) != folder:
            make_aes("ENCRYPT DECRYPT", library, LABEL=label, ID=bytes.fromhex(dice.choice(ids)),
                     **({"FOLDER": folder} if folder else {}))
    return [Key(key.id.hex(), text_of(key, "FOLDER"), text_of(key, "LABEL"), (library.attribute(key, "ID") or b"").hex(),
                text_of(key, "NAME"), int.from_bytes(library.attribute(key, "VERSION") or b"", "little"))
            for key in library.find(CLASS="CKO_SECRET_KEY") if key.id not in before]


def draw_user(dice: random.Random, folder: str, words: list[str]) -> User:
    patterns = {f"{dice.choice(FOLDERS)}/{dice.choice(['*', '*', *words])}".lstrip("/") for _ in range(dice.randint(2, 5))}
    return User(folder, sorted(patterns | ({f"{folder}/*"} if folder else set())))


def play(number: int) -> None:
    dice = random.Random(f"{SEED} {number}")
    words, ids = [f"key-{number}-{letter}" for letter in "xyz"], [f"ab{number:04x}{each:02x}" for each in range(4)]
    keys = draw_keys(dice, words, ids)
    for user in draw_user(dice, "blue", words), draw_user(dice, "", words) if number % 3 else User("", None):
        spelled = [f"{key.folder}/{key.name or key.label}" for key in keys if key.folder]
        versions = [f"{key.name}:v{key.version}" for key in keys if key.name]
        compare(keys, user, [*words, dice.choice(ids), dice.choice(versions), *dice.sample(spelled, min(2, len(spelled)))])


def play_public(number: int) -> None:
    dice = random.Random(f"public {SEED} {number}")
    words, keys = [f"public-{number}-{letter}" for letter in "xyz"], []
    for label in words:
        for folder in "", *dice.sample(FOLDERS[1:], 2):
            key_id = f"cd{number:04x}{dice.randrange(3):02x}"
            made = make_public(library, LABEL=label, ID=bytes.fromhex(key_id), **({"FOLDER": folder} if folder else {}))
            keys.append(Key(made.id.hex(), folder, label, key_id, "", 0))
    compare_public(keys, draw_user(dice, "" if number % 4 < 3 else "blue", words))


for each_round in range(ROUNDS):
    check(f"all interfaces agree with the model in round {each_round} of seed {SEED}", partial(play, each_round))


# ---- what the model leaves out

BLUE = User("blue", ["blue/*"])


def refusals() -> int:
    return len(json.loads(command.officer("audit", "list", "--refused", "--by-user", "clerk", "--json")))


@claim
def before_its_login_a_program_finds_only_its_own_public_keys() -> None:
    own = [make_public(LABEL="signing", FOLDER=folder) for folder in ("red", "blue")][1].id.hex()
    BLUE.apply()
    program = Program("clerk")
    program.call("C_Logout", program.handle)
    assert search(program, LABEL="signing") == search(program, CLASS="CKO_PUBLIC_KEY") == [own]


@claim
def the_name_of_another_team_neither_fails_a_search_nor_leaves_a_refusal() -> None:
    make_aes(NAME="master", FOLDER="red")
    BLUE.apply()
    before, program = refusals(), Program("clerk")
    assert program.find(LABEL="master") == program.find(NAME="master") == []
    make_aes(LABEL="master", FOLDER="blue")
    own_command.key("encrypt", "master", data=TEXT)
    for action in "rotate", "versions":
        with refused("exit 1", "key name master NAME"):
            own_command.key(action, "master")
    assert not any("no right" in each["details"] for each in json.loads(
        command.officer("audit", "list", "--refused", "--by-user", "clerk", "--json"))[before:])
    assert b"is taken by red/master" in command.attempt(
        "rights", "explain", "clerk", "create", "master", "--partition", "apps", "--pin-file", "pins/po").stderr


@claim
def a_hidden_name_is_not_rotated_and_works_with_its_folder() -> None:
    User("blue", ["blue/*", "red/*"]).apply()
    blue = Library(BUILD, user="clerk")
    with refused("EPOLICY", "hides the name 'red/master'"):
        blue.make("rotate", b"master", None)
    with refused("EPOLICY", "hides the name 'red/master'"):
        blue.make("find_name", b"master")
    assert any(each["operation"] == "resolve" and "hides the name" in each["details"] for each in json.loads(
        command.officer("audit", "list", "--refused", "--key", "red/master", "--json")))
    blue.make("rotate", b"red/master", None)
    assert own_command.key("decrypt", "red/master", data=own_command.key("encrypt", "red/master:v2", data=TEXT)) == TEXT
    assert b"master:v1" in own_command.key("versions", "red/master")


@claim
def a_command_that_destroys_takes_no_other_folder() -> None:
    make_aes(NAME="archive", FOLDER="red")
    User("blue", ["blue/*", "red/archive"]).apply()
    own_command.key("encrypt", "archive", data=TEXT)
    for words in ("destroy", "archive", "--yes"), ("state", "archive", "compromised"):
        with refused("exit 1", "write red/archive"):
            own_command.key(*words)


@claim
def a_forbidden_key_in_the_trash_is_not_called_missing() -> None:
    command.key("destroy", "red/archive", "--yes")
    BLUE.apply()
    with refused("exit 1", lacks("", "red/archive")):
        own_command.run("zeroize", "key", "red/archive", "--yes", "--partition", "apps", "--pin-file", "pins/co", "--user", "clerk")


@claim
def a_question_takes_the_id_of_a_name_object() -> None:
    head = library.make("find_name", b"master").id.hex()
    assert json.loads(command.po("rights", "who", head, "--json"))["pattern"] == "red/master"


@claim
def each_name_of_kmip_finds_its_key_and_hides_no_label_of_another_team() -> None:
    User("red", ["red/*"]).apply()
    uid = Kmip().ask("Create", *creation(*AES, ACTIVE, attribute("Cryptographic Usage Mask", 12), attribute("Name", "volume"),
                                         attribute("Name", "payroll")))["UniqueIdentifier"]
    made = uuid.UUID(str(uid.value)).hex
    assert locate(Kmip(), "red/payroll") == [json.loads(own_command.key("show", "payroll", "--json"))[0]["object"]] == [made]
    assert json.loads(command.po("rights", "who", "red/payroll", "--json"))["pattern"] == "red/volume"
    assert json.loads(command.officer("audit", "list", "--key", "red/payroll", "--json"))
    BLUE.apply()
    assert not locate(Kmip(), "volume")
    assert [make_aes(LABEL="volume", FOLDER="blue").id.hex()] == locate(Kmip(), "volume")


@claim
def a_second_name_covers_the_events_of_replaced_keys() -> None:
    User("red", ["red/*"]).apply()
    kmip = Kmip()
    uids = [kmip.ask("Create", *creation(*AES, ACTIVE, attribute("Cryptographic Usage Mask", 12), attribute("Name", "disk"),
                                         attribute("Name", "wages")))["UniqueIdentifier"]]
    for _ in range(2):
        uids.append(kmip.ask("ReKey", uids[-1])["UniqueIdentifier"])
    first, second = (json.loads(command.officer("audit", "list", "--key", text, "--json")) for text in ("red/disk", "red/wages"))
    assert len(first) >= len(uids) and first == second
    oldest = uuid.UUID(str(uids[0].value)).hex
    assert f"{oldest} is destroyed".encode() in own_command.key("destroy", oldest, "--yes")
    assert b'"red/"' not in command.officer("audit", "list", "--key", "red/wages")
    assert b"red/ " not in command.po("key", "deleted")


@claim
def a_former_label_takes_a_folder() -> None:
    old = make_aes(NAME="site", LABEL="site", FOLDER="red", ID=b"site 1").id.hex()
    library.make("rotate", b"site", None)
    User("blue", ["blue/*", "red/*"]).apply()
    program = Program("clerk")
    assert search(program, ID=b"site 1", LABEL="red/site") == [old]
    assert search(program, ID=b"site 1", LABEL="green/site") == search(program, ID=b"site 1", LABEL="site") == []


@claim
def a_new_key_beside_a_forbidden_one_leaves_no_refusal() -> None:
    make_aes(LABEL="tables")
    BLUE.apply()
    before = refusals()
    own_command.key("generate", "--type", "aes:256", "--label", "tables")
    assert refusals() == before
    assert own_command.key("disable", "tables").startswith(b"blue/tables is disabled")
    assert own_command.key("restrict", "blue/tables", "--yes").startswith(b"blue/tables was already")


@claim
def only_an_id_tells_a_whole_label_from_one_in_its_folder() -> None:
    make_aes(LABEL="red/first")
    make_aes(LABEL="first", FOLDER="red")
    with refused("exit 1", "give the id"):
        command.po("rights", "who", "red/first")


@claim
def a_certificate_that_needs_no_right_goes_with_its_key() -> None:
    made = {}
    places: dict[str, list[str]] = {"inside": ["--folder", "red"], "outside": []}
    for name, folder in places.items():
        command.key("generate", "--type", "ec:P-256", "--name", name, "--label", "tls", *folder)
        command.key("request", name, "--self-signed", "--subject", "/CN=tls", "--out", name + ".crt")
        command.key("import", name + ".crt", "--label", "tls", *folder)
        made[name] = library.find(CLASS="CKO_CERTIFICATE", LABEL="tls")[0].id.hex()
    assert made["inside"] != made["outside"]
    for patterns, name in (["outside", "red/*"], "outside"), (["red/*"], "inside"):
        User("", patterns).apply()
        assert search(Program("clerk"), CLASS="CKO_CERTIFICATE", LABEL="tls") == [made[name]]


@claim
def many_keys_with_the_label_in_other_folders_hide_nothing() -> None:
    for _ in range(140):
        make_aes(LABEL="crowded", FOLDER="red")
    own = make_aes(LABEL="crowded", FOLDER="blue").id.hex()
    User("blue", ["blue/*", "red/crowded"]).apply()
    assert search(Program("clerk"), LABEL="crowded") == [clerk.find_key("crowded").id.hex()] == [own]
    assert len(Program("clerk").find(LABEL="red/crowded")) == len(locate(Kmip(), "red/crowded")) == 140


# These come last, because an earlier claim lists all public keys.
for each_round in range(ROUNDS):
    check(f"public keys agree with the model in round {each_round} of seed {SEED}", partial(play_public, each_round))

gateway.stop()
