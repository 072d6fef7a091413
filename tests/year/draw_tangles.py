"""Draws in which a word no longer stands for one thing, or a command does not run exactly once.

Keys share a label or a CKA_ID, a partition has another name, a command is repeated, and a restore stops half-way. Each draw
ends with a model that is right, so the end of the year also looks for these keys.
"""

from typing import NamedTuple

from draw_backups import cluster_backup
from draw_keys import ensure_keeping, ensure_key, key_generate, loosen, new_label, sign
from draw_versions import make_room
from model import Key, Partition
from owner import Owner


def with_keys(owner: Owner) -> str:
    if not owner.records.partitions:
        make_room(owner)
    ensure_key(owner)
    name = owner.pick(name for name, its in owner.records.partitions.items() if its.keys)
    loosen(owner, name)
    return name


def back_up(owner: Owner) -> tuple[str, str]:
    """Returns the file, and the options that restore from it."""
    cluster_backup(owner)
    return owner.model.backups[-1].file, f"{owner.recovery(owner.records.recovery)} {owner.officer()}"


# ---- a repeated command


def repeat_overlap(owner: Owner) -> None:
    """The owner has not seen whether the command worked. The applications still have the old PIN."""
    name = with_keys(owner)
    old, new = owner.pin(name, "co"), owner.new_password("pin")
    command = f"role init --role co --new-pin-file {new} --overlap 1h --yes {owner.role(name, 'po')}"
    if owner.interrupt:
        owner.cut(command)
    for _ in range(2):
        owner.must(command)
        for pin in (old, new):
            owner.must(f"key list --partition {name} --pin-file {pin}", settle=False)
    owner.records.partitions[name].pins["co"] = new


# ---- keys that share a label or an id


class Twin(NamedTuple):
    label: str
    id: str
    file: str  # with the objects of this key, as `key list` shows them


def make_twin(owner: Owner, kind: str, label: str, key_id: str, login: str) -> Twin:
    twin = Twin(label, key_id, owner.name("objects"))
    owner.shell.must(f"note_objects others {login}")
    owner.must(f"key generate --type {kind} --label {label} --id {key_id} {login}")
    owner.shell.must(f"note_new_objects {twin.file} others {login}")
    return twin


def twins(owner: Owner) -> None:
    """A command takes all of the key that it names, and nothing of its twin. It refuses what both have."""
    name = with_keys(owner)
    ensure_keeping(owner)
    login, po = owner.role(name, "co"), owner.role(name, "po")
    (label, key_id), (other_label, other_id) = new_label(owner), new_label(owner)
    same_id = owner.chance(0.6)
    first = make_twin(owner, "ec:P-256", label, key_id, login)
    owner.must(f"key export --public --label {label} --out {label}.pub {login}", settle=False)
    second = make_twin(owner, owner.pick(["aes:256", "ec:P-256"]), other_label if same_id else label,
                       key_id if same_id else other_id, login)
    shared, own = (key_id, [label, other_label]) if same_id else (label, [key_id, other_id])

    def expect(*present: Twin) -> None:
        for twin in (first, second):
            owner.shell.must(f"{'has' if twin in present else 'lacks'}_objects {twin.file} {login}")

    owner.may(f"{owner.pick(['key destroy', 'zeroize key'])} {shared} --yes {login}")
    expect(first, second)
    backup, restoring = back_up(owner) if owner.chance(0.5) else ("", "")
    owner.change(f"key destroy {own[0]} --yes {login}", f"lacks_objects {first.file} {login}")
    expect(second)
    owner.must(f"key destroy {own[1]} --yes {login}")
    expect()
    owner.must(f"backup restore-key {backup} {own[0]} --partition {name} {restoring}" if backup
               else f"trash restore {own[0]} {po}")
    expect(first)
    owner.must(f"trash purge {own[1]} --yes {po}")
    expect(first)
    owner.records.partitions[name].keys[label] = Key(key_id, "ECDSA-SHA256")
    sign(owner, name, label)
    if backup:
        cluster_backup(owner)  # The model cannot say which twin signs after a restore of the other backup.


# ---- a renamed partition


def rename(owner: Owner) -> None:
    """Another partition takes the old name. A restore must change the partition that it was given, or none."""
    old, new, records = with_keys(owner), f"partition-{owner.number():03}", owner.records
    ensure_keeping(owner)
    owner.must(f"cluster limits --partitions 64 {owner.officer()}")
    records.partitions_max = 64
    backup, restoring = back_up(owner)
    owner.must(f"partition delete {old} --force --yes {owner.officer()}")
    owner.change(f"trash restore-partition {old} --name {new} {owner.officer()}", f"prints '^{new} ' qh partition list")
    records.partitions[new] = records.partitions.pop(old)
    owner.must(f"partition create {old} {owner.officer()}")
    records.partitions[old] = Partition(owner.number())
    label, login, stranger = owner.pick(records.partitions[new].keys), owner.role(new, "co"), owner.role(old, "co")
    owner.shell.must(f"note_objects whole {login}")
    owner.must(f"key destroy {label} --yes {login}")
    owner.shell.must(f"note_objects rest {login}")
    command = owner.pick([f"backup restore-key {backup} {label} --partition {{}} {restoring}",
                          f"backup restore-partition {backup} {{}} --yes {restoring}{owner.override('--present-recovery')}"])
    owner.may(command.format(old))
    owner.shell.must(f"has_only_objects rest {login}")
    owner.must(command.format(new))
    owner.shell.must(f"has_objects whole {login}")
    owner.shell.must(f"has_only_objects /dev/null {stranger}")
    sign(owner, new, label)


# ---- a restore that stops


def stop_restore(owner: Owner) -> None:
    """The command is killed later each time, until the partition is whole. No check may call it fine before."""
    name = with_keys(owner)
    while len(owner.records.partitions[name].keys) < 2:
        key_generate(owner, [""])
    owner.must(f"cluster limits --partitions 64 {owner.officer()}")
    owner.records.partitions_max = 64
    login = owner.role(name, "co")
    owner.shell.must(f"note_objects whole {login}")
    backup, restoring = back_up(owner)
    owner.must(f"zeroize partition {name} --confirm {name} {owner.officer()}")
    command = f"backup restore-partition {backup} {name} --yes {restoring}{owner.override('--present-recovery')}"
    owner.prepare(command)
    owner.shell.must(f"stop_restores {owner.random.randint(1, 4)} {name} whole '{login}' {command}")
    owner.settle()
    owner.shell.must(f"has_objects whole {login}")
    owner.shell.must(f"checks_name_none {name}")
    partition = owner.records.partitions[name]
    partition.destroyed = {}
    for its in partition.names.values():
        its.destroyed = []
