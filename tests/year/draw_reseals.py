"""Draws that replace the master key by hand, and the check of what a thief has had."""

import copy
from dataclasses import replace

import machines
from draw_backups import cluster_backup
from draw_keys import key_generate, loosen
from model import Backup, Records, Shares
from owner import WRITES_MAX, Owner


def freeze(owner: Owner) -> str:
    """Returns a line of shell that shows the freeze: a key still signs, and no key is made."""
    name, label, key = owner.pick((name, label, key) for name, its in owner.records.partitions.items()
                                  for label, key in its.keys.items() if not key.guarded)
    loosen(owner, name)
    proof = f"is_frozen {name} {owner.pin(name, 'co')} {label} {key.id} {key.mechanism}"
    owner.change(f"cluster freeze {owner.officer()}")
    return proof


def reseal_file(owner: Owner, backup: Backup, options: str) -> str:
    """Returns the new folder. An interrupted command leaves a whole one, or none."""
    folder = owner.name("resealed")
    command = f"backup reseal {backup.file} {owner.recovery(backup.records.recovery)} --out {folder} --yes{options}"
    owner.prepare(command)
    if owner.chance(0.3):
        owner.shell.run(f"kill_command {owner.random.randint(1, WRITES_MAX)} qh {command}")
    owner.shell.must(f"qh_unless {folder} {command}")
    return folder


def with_new_secrets(old: Records, folder: str) -> Backup:
    records = copy.deepcopy(old)
    assert old.recovery is not None
    records.recovery = Shares(f"{folder}/recovery{'' if old.recovery.of else '.txt'}", old.recovery.need, old.recovery.of)
    records.shares = old.shares and replace(old.shares, path=f"{folder}/unlock-shares")
    records.password = old.password and f"{folder}/so-password"
    return Backup(f"{folder}/resealed.qhbackup", records)


def convert(owner: Owner, backup: Backup, like: Backup) -> Backup:
    """Later draws take keys and partitions from the result, but never a whole cluster."""
    original = backup.original or backup
    secret = "".join(f" --like-recovery {file}" for file in owner.model.parts(like.records.recovery))
    folder = reseal_file(owner, original, f" --like {like.file}{secret}")
    return Backup(f"{folder}/resealed.qhbackup", replace(backup.records, recovery=like.records.recovery), original)


def steal(owner: Owner) -> None:
    """The thief also opens all earlier backups. A node that the majority needs is only copied."""
    model = owner.model
    for records in [model.records, *(backup.records for backup in model.backups)]:
        records.expose()
    name = owner.pick(model.data_nodes())
    if model.can_lose(name):
        machines.gone(owner, [name])
        owner.settle()
        owner.may(f"node remove {name} --yes {owner.officer()}")


def check_exposure(owner: Owner) -> None:
    """The report lists each key that a thief has had, and no other."""
    keys = [("+" if key.exposed else "-") + label for its in owner.records.partitions.values() for label, key in its.keys.items()]
    owner.must(f"cluster exposure --json {owner.officer()}", settle=False)
    owner.shell.must(f"has_listed {' '.join(keys)}")


def reseal(owner: Owner, stolen: bool) -> None:
    model = owner.model
    interrupt, owner.interrupt = owner.interrupt, False
    cluster_backup(owner)  # It also makes a recovery secret, which a frozen cluster would refuse.
    key_generate(owner, [""])
    owner.interrupt = interrupt
    is_frozen = freeze(owner)
    owner.shell.must(is_frozen)
    if stolen:
        steal(owner)
    last = Backup(owner.name("backup"), owner.records)
    owner.must(f"backup create {last.file}")
    folder = reseal_file(owner, last, f" --stolen --grace {owner.pick(['0', '1h', '7d'])}" * stolen)
    new = with_new_secrets(last.records, folder)
    model.backups = [convert(owner, backup, new) for backup in model.readable_backups()]

    machines.restore(owner, new)
    for client in owner.records.clients.values():
        if model.holds(client.folder) and owner.chance(0.5):
            owner.shell.must(f"cp {folder}/ca.crt {client.folder}")
    machines.add_node(owner, machines.data_method(owner))
    owner.shell.must(is_frozen)
    owner.must(f"cluster freeze --off {owner.officer()}")
    key_generate(owner, [""])
    check_exposure(owner)
    if stolen:
        owner.must(f"cluster exposure {owner.pick(['--acknowledge', '--end-grace'])} {owner.officer()}")
    cluster_backup(owner)
