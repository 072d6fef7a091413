"""The claims of run-fixed.sh. Each way is first shown to work with an ordinary key, so that its refusal has no other cause."""
from functools import partial
from typing import Callable

from bed import (ALL_FLAGS, GCM, KWP, NOT_PERMITTED, OAEP, TEXT, Program, check, claim, command, first_counter, gcm, gcm_forms, how,
                 library, make_aes, make_private, make_public, refused, rsa_key, trust, under_rule)
from cryptoki import Struct
from native import Mech, Object, Refused


# ---- raw RSA decryption signs

def sign_by_decrypting(key: Object) -> None:
    program = Program()
    (handle,) = program.find(UNIQUE_ID=library.attribute(key, "UNIQUE_ID") or b"")
    signature = program.use("Decrypt", how("RSA_X_509"), handle, TEXT.rjust(256, b"\0"))
    assert pow(int.from_bytes(signature, "big"), 65537, rsa_key().public_key().public_numbers().n) == int.from_bytes(TEXT, "big")


@claim
def a_key_for_signing_or_encrypting_never_decrypts_without_padding() -> None:
    for purpose in "PURPOSE_SIGN", "PURPOSE_ENCRYPT":
        key = make_private(PURPOSE=purpose)
        with refused(NOT_PERMITTED):
            sign_by_decrypting(key)


def stops_signing(name: str, end: Callable[[Object, str], object]) -> None:
    old, general = make_private(NAME=f"old-{name}"), make_private(NAME=name, PURPOSE="PURPOSE_GENERAL")
    sealed = library.use("encrypt", make_public(TOKEN=False), OAEP, TEXT)
    sign_by_decrypting(general)
    end(old, f"old-{name}")
    end(general, name)
    sign_by_decrypting(old)
    with refused(NOT_PERMITTED):
        sign_by_decrypting(general)
    with under_rule():
        assert all(library.use("decrypt", key, OAEP, sealed) == TEXT for key in (old, general))
        with refused(NOT_PERMITTED):
            sign_by_decrypting(old)


@claim
def a_general_key_that_may_no_longer_sign_decrypts_only_with_padding() -> None:
    stops_signing("compromised", lambda key, _: library.change(key, STATE="COMPROMISED"))
    stops_signing("deactivated", lambda key, _: library.change(key, STATE="DEACTIVATED"))
    stops_signing("rotated", lambda _, name: make_private(NAME=name, VERSION=2))


# ---- the original of a trusted copy opens what that copy wraps

def wrapping_copy(original: Object) -> Object:
    return library.change(library.copy(original, token=True), WRAP=True, ENCRYPT=False, DECRYPT=False)


@claim
def no_fixed_key_leaves_under_a_trusted_secret_key() -> None:
    original, old = make_aes(PRIVATE=False), make_aes("EXTRACTABLE WRAP_WITH_TRUSTED", VALUE=TEXT)
    trusted, fixed = trust(wrapping_copy(original)), make_aes("EXTRACTABLE WRAP_WITH_TRUSTED", PURPOSE="PURPOSE_GENERAL")
    assert library.use("decrypt", original, KWP, library.wrap(trusted, KWP, old)) == TEXT
    with refused("ENOTWRAPPABLE", "key trust"):
        library.wrap(trusted, KWP, fixed)
    with under_rule(), refused("ENOTWRAPPABLE", "key trust"):
        library.wrap(trusted, KWP, old)


@claim
def under_the_rule_an_earlier_copy_gets_no_trust() -> None:
    copy = wrapping_copy(make_aes(PRIVATE=False))
    with under_rule(), refused("EREADONLY", "is a copy"):
        trust(copy)


# ---- a long chain of copies forgets a source

def makes_no_copy(label: str) -> None:
    program = Program()
    key = program.key(label)
    for token in False, True:
        with refused("ACTION_PROHIBITED"):
            program.copy(key, TOKEN=token)


@claim
def a_fixed_key_has_no_first_copy() -> None:
    for purpose in "ENCRYPT", "GENERAL":
        key = make_aes(LABEL=purpose, PURPOSE=f"PURPOSE_{purpose}", COPYABLE=True)
        with refused("EREADONLY"):
            library.change(key, COPYABLE=True)
        makes_no_copy(purpose)


@claim
def under_the_rule_a_chain_of_copies_does_not_grow_and_obeys_its_sources() -> None:
    chain = [make_aes()]
    for number in range(1, 9):
        chain.append(library.change(library.copy(chain[-1], token=True), LABEL=f"k{number}"))
    with under_rule():
        library.call("destroy", chain[4].id)
        makes_no_copy("k8")
        command.po("key", "undelete", "k4")
        library.use("encrypt", chain[8], GCM, TEXT)
        command.key("disable", "k4")
        with refused("EKEYUSE", "disabled"):
            library.use("encrypt", chain[8], GCM, TEXT)


@claim
def under_the_rule_an_earlier_session_copy_ends_with_its_key() -> None:
    key, program = make_aes(LABEL="served"), Program()
    first = program.copy(program.key("served"), TOKEN=False)
    uses = [partial(program.use, "Encrypt", how("AES_ECB"), copy, TEXT) for copy in (first, program.copy(first))]
    with under_rule():
        assert all(use() for use in uses)
        with refused("ACTION_PROHIBITED"):
            program.copy(first, TOKEN=True)
        library.call("destroy", key.id)
        make_aes(LABEL="served")
        for use in uses:
            with refused(NOT_PERMITTED):
                use()


# ---- AES-CTR encryption opens a ciphertext of AES-GCM

def open_by_encrypting(name: str) -> None:
    sealed, program = library.use_name("encrypt", name, 0, GCM, TEXT, b""), Program()
    assert program.use("Encrypt", how("AES_CTR", bytes(Struct(32).memory) + first_counter(sealed)), program.key(name),
                       sealed[12:-16]) == TEXT


@claim
def only_the_purpose_encrypt_separates_encrypting_from_decrypting() -> None:
    make_aes(NAME="orders")
    with under_rule():
        open_by_encrypting("orders")
    for options in "--purpose encrypt", "":
        command.key("rotate", "orders", *options.split())
        with refused(NOT_PERMITTED):
            open_by_encrypting("orders")


# ---- an IV of zeroes

def refuses_zeroes(label: str, user: str = "", dialect: str = "") -> None:
    program = Program(user, dialect)
    key = program.key(label)
    for size in 12, 16:
        assert all(encrypt() for encrypt in gcm_forms(program, key, b"\1".rjust(size, b"\0"), TEXT).values())
        for form, encrypt in gcm_forms(program, key, bytes(size), TEXT).items():
            with refused("ARGUMENTS_BAD" if "Message" in form else "MECHANISM_PARAM_INVALID"):
                encrypt()
    assert program.use("Decrypt", how("AES_GCM", gcm(bytes(12))), key, WITH_ZEROES) == TEXT


WITH_ZEROES = library.use("encrypt", make_aes(ALL_FLAGS, LABEL="old", VALUE=TEXT), Mech("AES_GCM"), TEXT)
GENERAL = make_aes(ALL_FLAGS, NAME="general", VALUE=TEXT, PURPOSE="PURPOSE_GENERAL")
check("a fixed key refuses an IV of zeroes in each form, but decrypts with it", partial(refuses_zeroes, "general"))
check("also in the dialect of Luna", partial(refuses_zeroes, "general", dialect="luna"))
with under_rule():
    check("so does an older key under the rule", partial(refuses_zeroes, "old"))
command.limit("clerk", "use:old")
check("and for a limited user", partial(refuses_zeroes, "old", "clerk"))


@claim
def the_library_refuses_it_by_name_and_in_bulk() -> None:
    with refused("EPARAMETER", "IV of zeroes"):
        library.use_name("encrypt", "general", 0, Mech("AES_GCM"), TEXT, b"")
    first, second = library.use_many([("encrypt", GENERAL, mech, TEXT, b"") for mech in (Mech("AES_GCM", TEXT[:12]), Mech("AES_GCM"))])
    assert isinstance(first, bytes) and isinstance(second, Refused) and second.code == "EPARAMETER"


@claim
def a_fixed_key_works_with_the_ivs_that_the_module_makes() -> None:
    program = Program()
    for generator in 1, 2, 3:  # CKG_GENERATE, CKG_GENERATE_COUNTER, CKG_GENERATE_RANDOM
        program.message("Encrypt", Struct(bytes(12), 12, 0, generator, bytes(16), 128), program.key("general"), TEXT)
