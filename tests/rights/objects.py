"""The claims of run-objects.sh. The user db1 has a folder."""
from ctypes import c_size_t
from typing import Callable

from cryptography.hazmat.primitives import hashes, keywrap
from cryptography.hazmat.primitives.asymmetric import padding

from bed import (AES, ALL_FLAGS, BUILD, GCM, KWP, OAEP, TEXT, claim, command, flags, lacks, library, make_aes, make_public,
                 purpose_of, refused, rsa_key, trust)
from native import SECRET, Command, Library, Mech, Object, Value, template

HMAC = Mech("SHA256_HMAC")
clerk, other, db1 = (Library(BUILD, user=name) for name in ("clerk", "other", "db1"))


def encrypt(user: Library, key: Object) -> bytes:
    return user.use("encrypt", key, GCM, TEXT)


def name_key(user: Library, key: Object, name: str) -> None:
    user.make("name_key", key, None, name.encode())


# ---- labels and names

@claim
def a_new_label_or_name_needs_manage() -> None:
    key = make_aes(LABEL="a-1")
    command.limit("clerk", "use,create,export:a-*")
    with refused("EPOLICY", lacks("manage", "a-1")):
        clerk.change(key, LABEL="a-2")
    with refused("EPOLICY", "lacks the right manage"):
        name_key(clerk, key, "a-2")
    command.limit("clerk", "manage:a-*")
    name_key(clerk, clerk.change(key, LABEL="a-2"), "a-3")


@claim
def renaming_neither_gains_nor_plants_nor_takes_away_a_key() -> None:
    key, shared = make_aes(LABEL="b-1"), make_aes(LABEL="b-shared")
    command.limit("clerk", "manage,create:b-*", "use:b-mine")
    command.limit("other", "encrypt:b-theirs", "encrypt:b-shared")
    for target, text in (key, "b-mine"), (key, "b-theirs"), (key, "elsewhere"), (shared, "b-2"):
        with refused("EPOLICY", "right"):
            clerk.change(target, LABEL=text)
        with refused("EPOLICY", "right"):
            name_key(clerk, target, text)
    encrypt(other, library.change(key, LABEL="b-theirs"))


@claim
def tags_select_nothing() -> None:
    key = make_aes(LABEL="c-1")
    command.limit("clerk", "manage:c-1", "use:c-mine")
    Command(BUILD, user="clerk").key("tag", "c-1", "--set", "name=c-mine", "--set", "label=c-mine")
    with refused("EPOLICY", lacks("encrypt", "c-1")):
        encrypt(clerk, key)


@claim
def only_an_unlimited_user_gives_a_folder_and_only_once() -> None:
    key = make_aes(LABEL="d-1")
    command.limit("clerk", "all:*", "all:db2/*")
    with refused("EPOLICY", "folder"):
        clerk.change(key, FOLDER="db2")
    with refused("EPOLICY", lacks("create", "db1/d-2")):
        make_aes(by=clerk, LABEL="d-2", FOLDER="db1")
    with refused("EPOLICY", "lacks the right encrypt"):
        encrypt(db1, make_aes(LABEL="db1/d-3"))
    command.key("set", "d-1", "--folder", "db1")
    encrypt(db1, key)
    with refused("EPOLICY", lacks("encrypt", "db1/d-1")):
        encrypt(clerk, key)
    with refused("EREADONLY"):
        library.change(key, FOLDER="db2")


@claim
def a_user_with_a_folder_lists_other_public_keys_only_by_right_or_trust() -> None:
    outside, own = make_public(LABEL="d-site"), make_public(by=db1, LABEL="d-site")
    assert [key.id for key in db1.find(LABEL="d-site")] == [own.id]
    command.limit("clerk", "encrypt:d-other")
    assert [key.id for key in clerk.find(LABEL="d-site")] == [outside.id]
    trusted = trust(make_public(LABEL="d-escrow"))
    assert [key.id for key in db1.find(LABEL="d-escrow")] == [trusted.id]


@claim
def a_private_data_object_needs_export() -> None:
    password = library.create(CLASS="CKO_DATA", LABEL="d-password", VALUE=TEXT, **flags("TOKEN PRIVATE"))
    command.limit("clerk", "use,create,manage:d-pass*")
    assert password.id not in [found.id for found in clerk.find(CLASS="CKO_DATA")]
    with refused("EPOLICY", lacks("export", "d-password")):
        clerk.find(LABEL="d-password")
    with refused("EPOLICY", lacks("export", "d-password")):
        clerk.change(password, LABEL="d-password")
    for token in False, True:
        with refused("EPOLICY", lacks("export", "d-password")):
            clerk.copy(password, token)
    command.limit("clerk", "export:d-password")
    assert [clerk.attribute(found, "VALUE") for found in clerk.find(LABEL="d-password")] == [TEXT]


# ---- versions

@claim
def the_name_decides_for_all_versions_and_parts() -> None:
    first = make_aes(NAME="e", LABEL="e-label", WITH_HMAC=True)
    library.make("rotate", b"e", None)
    macs = library.find(NAME="e", KEY_TYPE="CKK_GENERIC_SECRET")
    assert len(macs) == 2
    sealed = library.use_name("encrypt", "e", 2, GCM, TEXT, b"")
    command.limit("clerk", "decrypt,sign:e")
    command.limit("other", "all:e-label*", "all:e:*")
    assert len(clerk.find(NAME="e")) == len(library.find(NAME="e"))
    assert clerk.use_name("decrypt", "e", 2, GCM, sealed, b"") == TEXT
    clerk.use_name("sign", "e", 0, HMAC, TEXT, b"")
    for part in first, *library.find(LABEL="e-label"), *macs:
        with refused("EPOLICY", lacks("", "e")):
            other.make("read", part.id)


@claim
def rotating_needs_create_and_an_imported_version_also_export() -> None:
    make_aes(NAME="f")
    command.limit("clerk", "use,manage,export:f")
    with refused("EPOLICY", lacks("create", "f")):
        clerk.make("rotate", b"f", None)
    command.limit("clerk", "create:f")
    clerk.make("rotate", b"f", None)
    assert purpose_of(library.find(LABEL="f")[0]) == "general"
    with refused("EPOLICY", lacks("export", "f")):
        make_aes(by=clerk, NAME="f", VERSION=3, VALUE=TEXT)
    command.limit("clerk", "create,export:f")
    make_aes(by=clerk, NAME="f", VERSION=3, VALUE=TEXT)


@claim
def a_new_version_gets_the_folder_of_its_name() -> None:
    make_aes(by=db1, NAME="g", WITH_HMAC=True)
    library.make("rotate", b"g", None)
    make_aes(NAME="g", VERSION=3, VALUE=TEXT)
    assert {library.attribute(part, "FOLDER") for part in library.find(NAME="g")} == {b"db1"}
    db1.use_name("encrypt", "g", 3, GCM, TEXT, b"")


@claim
def a_name_is_unique_across_folders() -> None:
    make_aes(NAME="h")
    with refused("EEXIST|EPOLICY"):
        make_aes(by=db1, NAME="h")
    with refused("EEXIST|EPOLICY"):
        name_key(db1, make_aes(by=db1), "h")
    with refused("EPOLICY", lacks("export,create", "h")):
        make_aes(by=db1, NAME="h", VERSION=2, VALUE=TEXT)


# ---- copies

@claim
def a_limited_user_makes_no_copies() -> None:
    key = make_aes(ALL_FLAGS, LABEL="i")
    command.limit("clerk", "all:*")
    for token in False, True:
        with refused("EREADONLY", "cannot be copied"):
            clerk.copy(key, token)
    with refused("EKEYUSE", "bytes of a fixed key"):
        clerk.derive(key, Mech("XOR_BASE_AND_DATA", bytes(32)))


@claim
def an_older_session_copy_needs_the_right_on_its_source() -> None:
    command.unlimit("clerk")
    key = make_aes(LABEL="j")
    copy = clerk.copy(clerk.copy(key))
    command.limit("clerk", "encrypt:j", "all:copy")
    sealed = encrypt(clerk, copy)
    with refused("EPOLICY", lacks("decrypt", "j")):
        clerk.use("decrypt", copy, GCM, sealed)
    library.call("destroy", key.id)
    with refused("EKEYUSE|EPOLICY"):
        clerk.use("decrypt", copy, GCM, sealed)


@claim
def a_copy_in_the_token_is_a_key_of_its_own() -> None:
    key = make_aes(LABEL="k")
    copy = library.copy(key, token=True)
    command.unlimit("other")
    in_session = other.copy(copy)
    command.limit("clerk", "encrypt:k")
    command.limit("other", "encrypt:copy")
    encrypt(other, copy)
    with refused("EPOLICY", lacks("encrypt", "k")):
        encrypt(other, in_session)
    with refused("EPOLICY", lacks("encrypt", "copy")):
        encrypt(clerk, copy)


# ---- deriving, unwrapping and wrapping

def makes_results(base: str, make: Callable[[dict[str, Value]], Object]) -> None:
    stored: dict[str, Value] = {**AES, "VALUE_LEN": 32, "ENCRYPT": True, "LABEL": "result"}
    command.limit("clerk", f"sign,verify,encrypt,decrypt,export,create,manage:{base}")
    with refused("EPOLICY", lacks("use", base)):
        make(stored | {"TOKEN": False})
    for given, missing in ("create", "export"), ("export", "create"):
        command.limit("clerk", f"use:{base}", f"{given}:result")
        with refused("EPOLICY", lacks(missing, "result")):
            make(stored)
    command.limit("clerk", f"use:{base}", "create,export:result")
    assert purpose_of(make(stored)) == "general"
    command.limit("clerk", f"use:{base}")
    own = make(stored | {"TOKEN": False})
    command.limit("clerk")
    encrypt(clerk, own)
    with refused("EPOLICY", "lacks the right"):
        clerk.copy(own, token=True)
    command.limit("clerk", "create:copy")
    with refused("EPOLICY", lacks("export", "copy")):
        clerk.copy(own, token=True)


@claim
def deriving_needs_use_and_a_stored_result_create_and_export() -> None:
    key, mech = make_aes("DERIVE", LABEL="l"), Mech("AES_ECB_ENCRYPT_DATA", TEXT)
    makes_results("l", lambda wanted: clerk.make("derive", key, clerk.mechanism(mech), *template(wanted)))


@claim
def so_does_deriving_with_a_stored_salt() -> None:
    mech = Mech("HKDF_DERIVE", second=library.create(**(SECRET | flags("TOKEN DERIVE")), VALUE=TEXT, LABEL="salt"))
    own = clerk.create(**SECRET, VALUE=TEXT, DERIVE=True)
    makes_results("salt", lambda wanted: clerk.make("derive", own, clerk.mechanism(mech), *template(wanted)))


@claim
def so_does_unwrapping() -> None:
    key, wrapped = make_aes("UNWRAP", LABEL="m", VALUE=TEXT), keywrap.aes_key_wrap_with_padding(TEXT, TEXT)
    makes_results("m", lambda wanted: clerk.make("unwrap", key, clerk.mechanism(KWP), wrapped, c_size_t(len(wrapped)),
                                                 *template(wanted)))


@claim
def wrapping_needs_export_and_a_trusted_public_key() -> None:
    key, trusted = make_aes("EXTRACTABLE", LABEL="n", VALUE=TEXT), trust(make_public(LABEL="trusted"))
    command.limit("clerk", "use,create,manage:n")
    with refused("EPOLICY", lacks("export", "n")):
        clerk.wrap(trusted, OAEP, key)
    command.limit("clerk", "export:n", "all:n-*")
    oaep = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)
    assert rsa_key().decrypt(clerk.wrap(trusted, OAEP, key), oaep) == TEXT
    for wrapping, mech in [(trusted, Mech("RSA_PKCS")), (make_public(clerk, LABEL="n-own"), OAEP),
                           (make_public(clerk, TOKEN=False), OAEP), (trust(make_aes("WRAP", LABEL="n-aes", PRIVATE=False)), KWP)]:
        with refused("ENOTWRAPPABLE", "a fixed key"):
            clerk.wrap(wrapping, mech, key)
    with refused("EUNEXTRACTABLE"):
        clerk.wrap(trusted, OAEP, make_aes(LABEL="n-stays"))


# ---- the trash

@claim
def rights_fit_a_returning_key_and_a_new_one_of_its_name() -> None:
    key = make_aes(NAME="orders")
    command.limit("clerk", "encrypt:orders")
    command.limit("other", "encrypt:orders*")
    with refused("EPOLICY", lacks("manage", "orders")):
        clerk.call("destroy", key.id)
    command.key("destroy", "orders", "--yes")
    command.po("key", "undelete", "orders")
    encrypt(clerk, key)
    command.key("destroy", "orders", "--yes")
    encrypt(clerk, make_aes(NAME="orders"))
    command.po("key", "undelete", "orders")
    other.use_name("encrypt", "orders.restored", 0, GCM, TEXT, b"")
    with refused("EPOLICY", lacks("encrypt", "orders.restored")):
        encrypt(clerk, key)


@claim
def a_key_returns_into_its_folder_also_under_another_name() -> None:
    make_aes(by=db1, NAME="tables")
    Command(BUILD, user="db1").key("destroy", "tables", "--yes")
    make_aes(NAME="tables")
    command.po("key", "undelete", "db1/tables")
    assert {library.attribute(part, "FOLDER") for part in library.find(NAME="tables.restored")} == {b"db1"}
    db1.use_name("encrypt", "tables.restored", 0, GCM, TEXT, b"")
