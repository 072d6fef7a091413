"""Draws that change partitions and their keys."""

from typing import Sequence

from draw_people import ensure_approvals
from model import DAY, Key, Partition
from owner import Owner

TYPES = [("ec:P-256", "ECDSA-SHA256")] * 3 + [("ec:P-384", "ECDSA-SHA256"), ("rsa:2048", "SHA256-RSA-PKCS")]
POLICIES = ["--export never", "--export clear", "--export wrapped", "--max-staleness 1h", "--max-staleness none"]
RULES = ["--fips on", "--login 1m", "--audit all --audit-required on", "--audit nothing", "--operations 100",
         "--fixed-keys on"]
STRICT_RULES = ["--mechanisms CKM_AES_GCM", "--rsa-min 4096 --ec-min 384", "--objects 1", "--unique-labels on"]
NO_RULES = "--mechanisms any --rsa-min none --ec-min none --objects none --unique-labels off"


def backup_keep(owner: Owner, choices: Sequence[int] = (0, 7, 90, 365)) -> None:
    days = owner.pick(choices)
    owner.change(f"trash keep {f'{days}d' if days else 'none'} {owner.officer()}")
    owner.records.keep = days * DAY


def ensure_keeping(owner: Owner) -> None:
    if owner.records.keep == 0:
        backup_keep(owner, [7, 365])


# ---- partitions


def has_room(owner: Owner) -> bool:
    return len(owner.records.partitions) < owner.records.partitions_max


def is_listed(name: str) -> str:
    return f"prints '^{name} ' qh partition list"


def partition_create(owner: Owner) -> None:
    serial = owner.number()
    name = f"partition-{serial:03}"  # pkcs11-tool takes any token whose label begins with a name
    command = f"partition create {name} {owner.pick(POLICIES)}{' --claimable' * owner.chance(0.2)} {owner.officer()}"
    if has_room(owner):
        owner.change(command, is_listed(name))
    elif not owner.may(command):
        return
    owner.records.partitions[name] = Partition(serial)


def cluster_limits(owner: Owner) -> None:
    """Also fewer partitions than there are."""
    count = owner.pick([1, 2, 3, 64])
    if owner.may(f"cluster limits --partitions {count}{' --store-mib 1' * owner.chance(0.3)} {owner.officer()}"):
        owner.records.partitions_max = count
    if owner.chance(0.7):
        owner.may(f"cluster limits --audit-events 100 --audit-officer-events 100 --drop-unexported {owner.officer()}")


def partition_policy(owner: Owner) -> None:
    option = owner.pick([*POLICIES, "--legacy on", "--legacy off"])
    owner.may(f"partition rules {owner.pick(owner.records.partitions)} {option} {owner.officer()}")


def partition_rules(owner: Owner) -> None:
    name, rule = owner.pick(owner.records.partitions), owner.pick(RULES + STRICT_RULES)
    owner.enter(name)
    login = f"--role po --pin-file {owner.pin(name, 'po')}" if owner.chance(0.4) else owner.officer()
    if owner.may(f"partition rules {name} {rule} {login}") and rule in STRICT_RULES:
        owner.records.partitions[name].strict = True
    if owner.chance(0.6):
        keep_so_out(owner, name)


def keep_so_out(owner: Owner, name: str) -> None:
    """Also without a recovery secret. The partition officer may lose the PIN at once."""
    pin = owner.pin(name, "po")
    if owner.may(f"partition rules {name} --so-reset deny --role po --pin-file {pin}"):
        owner.records.keeps_so_out = True
        if owner.chance(0.5) and owner.model.can_spare(pin):
            owner.lose(pin)


def loosen(owner: Owner, name: str) -> None:
    if owner.records.partitions[name].strict:
        owner.enter(name)
        owner.change(f"partition rules {name} {NO_RULES} {owner.officer()}")
        owner.records.partitions[name].strict = False


def destroyed(owner: Owner, partition: Partition, label: str) -> None:
    key = partition.keys.pop(label)
    if owner.records.has_trash():
        partition.destroyed[label] = key


def partition_init(owner: Owner) -> None:
    name = owner.pick(owner.records.partitions)
    partition = owner.records.partitions[name]
    owner.change(f"partition reset {name} --yes --pin-file {owner.pin(name, 'po')}")
    partition.pins, partition.users = {"po": partition.pins["po"]}, {}
    for label in list(partition.keys):
        destroyed(owner, partition, label)
    for its in partition.names.values():
        its.destroy(owner.records.has_trash() and not its.merged)  # the model lacks the spare names


def partition_delete(owner: Owner, force: bool = False) -> None:
    records, name = owner.records, owner.pick(owner.records.partitions)
    command = f"partition delete {name} --yes {owner.officer()}"
    if force or owner.chance(0.7):
        owner.change(f"{command} --force", f"prints_no '^{name} ' qh partition list")
    elif not owner.may(command):
        return
    partition = records.partitions.pop(name)
    if records.has_trash():
        records.deleted[name] = partition


def any_deleted(owner: Owner) -> str:
    if not owner.records.deleted:
        ensure_keeping(owner)
        partition_delete(owner, force=True)
    return owner.pick(owner.records.deleted)


def partition_undelete(owner: Owner, name: str = "") -> None:
    name = name or any_deleted(owner)
    command = f"trash restore-partition {name} {owner.officer()}"
    if has_room(owner):
        owner.change(command, is_listed(name))
    elif not owner.may(command):
        return
    owner.records.partitions[name] = owner.records.deleted.pop(name)


def partition_purge(owner: Owner) -> None:
    name = any_deleted(owner)
    owner.change(f"trash purge-partition {name} --yes {owner.officer()}", f"prints_no '^{name} ' qh trash list-partitions")
    del owner.records.deleted[name]


def zeroize_partition(owner: Owner) -> None:
    name = owner.pick(owner.records.partitions)
    owner.must(f"zeroize partition {name} --confirm {name} {owner.officer()}")
    del owner.records.partitions[name]


# ---- keys


def any_key(owner: Owner) -> tuple[str, str]:
    return owner.pick((name, label) for name, its in owner.records.partitions.items() for label in its.keys)


def any_destroyed(owner: Owner) -> tuple[str, str]:
    if not any(partition.destroyed for partition in owner.records.partitions.values()):
        ensure_keeping(owner)
        key_destroy(owner)
    return owner.pick((name, label) for name, its in owner.records.partitions.items() for label in its.destroyed)


def has_key(label: str, login: str) -> str:
    return f"qh key show {label} {login}"


def new_label(owner: Owner) -> tuple[str, str]:
    number = owner.number()
    return f"signing-{number}", f"{number:04x}"


def key_generate(owner: Owner, options: Sequence[str] = ("", " --extractable", " --approval")) -> None:
    """Each run makes a key, whatever labels exist. So the run after an interruption has another label."""
    name, (kind, mechanism) = owner.pick(owner.records.partitions), owner.pick(TYPES)
    loosen(owner, name)
    (label, key_id), login = new_label(owner), owner.role(name, "co")
    if owner.interrupt:
        owner.cut(f"key generate --type {kind} --label {owner.name('unused')} {login}")
    option = owner.pick(options)
    command = f"key generate --type {kind} --label {label} --id {key_id}{option} {login}"
    if option != " --approval" or owner.records.approvals > 0:
        owner.must(command)
    elif not owner.may(command):
        return
    owner.must(f"key export --public --label {label} --out {label}.pub {login}", settle=False)
    owner.records.partitions[name].keys[label] = Key(key_id, mechanism, option == " --approval")


def ensure_key(owner: Owner) -> None:
    """Without a key, the end of the year would prove little."""
    if not owner.records.partitions:
        partition_create(owner)
    if not any(partition.keys for partition in owner.records.partitions.values()):
        key_generate(owner, [""])


def key_import(owner: Owner) -> None:
    name = owner.pick(owner.records.partitions)
    loosen(owner, name)
    (label, key_id), login = new_label(owner), owner.role(name, "co")
    owner.shell.must(f"key_file {label}")
    owner.change(f"key import {label} --label {label} --id {key_id} {login}")
    owner.records.partitions[name].keys[label] = Key(key_id, "ECDSA-SHA256")


def key_destroy(owner: Owner) -> None:
    name, label = any_key(owner)
    login = owner.role(name, "co")
    owner.change(f"key destroy {label} --yes {login}", f"prints_no '{label} ' qh key list {login}")
    destroyed(owner, owner.records.partitions[name], label)


def key_undelete(owner: Owner) -> None:
    name, label = any_destroyed(owner)
    loosen(owner, name)
    partition = owner.records.partitions[name]
    proof = has_key(label, owner.role(name, "co"))
    owner.change(f"trash restore {label} {owner.role(name, 'po')}", proof)
    partition.keys[label] = partition.destroyed.pop(label)


def key_purge(owner: Owner) -> None:
    name, label = any_destroyed(owner)
    owner.must(f"trash purge {label} --yes {owner.role(name, 'po')}")
    del owner.records.partitions[name].destroyed[label]


def zeroize_key(owner: Owner) -> None:
    name, label = any_key(owner)
    owner.must(f"zeroize key {label} --yes {owner.role(name, 'co')}")
    del owner.records.partitions[name].keys[label]


def sign(owner: Owner, name: str, label: str) -> None:
    key = owner.records.partitions[name].keys[label]
    loosen(owner, name)
    pin = owner.pin(name, "co")
    if key.guarded:
        ensure_approvals(owner)
        owner.prepare("approval ask")
        owner.shell.must(f"propose approval ask --partition {name} --label {label} --pin-file {pin}")
        owner.shell.must('approve "$proposal"')
        owner.settle()
    owner.shell.must(f"signs {name} {pin} {label} {key.id} {key.mechanism}")


def approval_ask(owner: Owner) -> None:
    ensure_approvals(owner)
    key_generate(owner, [" --approval"])
    sign(owner, *owner.pick((name, label) for name, its in owner.records.partitions.items()
                            for label, key in its.keys.items() if key.guarded))
