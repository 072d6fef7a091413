"""Draws that make backups, and restore from them into the running cluster."""

import copy

import evidence
from draw_keys import ensure_key, has_key, has_room, loosen
from machines import share_numbers
from model import Backup, Shares
from owner import Owner


def backup_key(owner: Owner) -> None:
    need, of = share_numbers(owner) if owner.chance(0.5) else (0, 0)
    command = f"backup secret{f' --need {need} --of {of}' * bool(need)} {owner.officer()}{owner.override()}"
    secret = Shares(owner.name("recovery"), need, of)
    owner.make_secret(command + " --replace" * bool(owner.records.recovery), secret.path)
    owner.records.recovery = secret


def cluster_backup(owner: Owner) -> None:
    if not owner.model.parts(owner.records.recovery):
        backup_key(owner)
    ensure_key(owner)
    evidence.keep_scheduled(owner)
    owner.administrator()
    file = owner.name("backup")
    verify = f"backup verify {file} {owner.recovery(owner.records.recovery)}"
    owner.change(f"backup create {file}{f' {owner.control()}' * owner.chance(0.5)}", f"qh {verify}")
    owner.must(verify, settle=False)
    owner.model.backups.append(Backup(file, copy.deepcopy(owner.records)))


def restore_partition(owner: Owner) -> None:
    backup = owner.pick(owner.model.readable_backups())
    bring_partition(owner, backup, owner.pick(
        name for name in backup.records.partitions if name in owner.records.partitions or has_room(owner)))


def bring_partition(owner: Owner, backup: Backup, name: str) -> None:
    records, recovery = owner.records, owner.recovery(backup.records.recovery)
    saved = copy.deepcopy(backup.records.partitions[name])
    if name in records.partitions:
        loosen(owner, name)
    command = f"backup restore-partition {backup.file} {name} {recovery} --yes {owner.officer()}"
    command += owner.override("--present-recovery")
    if name in records.deleted or (name in records.partitions and records.partitions[name].destroyed):
        if not owner.may(command):
            return
    else:
        owner.change(command)
    records.deleted.pop(name, None)
    records.keeps_so_out |= backup.records.keeps_so_out
    saved.destroyed, saved.names = {}, {}
    partition = records.partitions.setdefault(name, saved)
    partition.keys.update(saved.keys)
    partition.destroyed = {label: kept for label, kept in partition.destroyed.items() if label not in saved.keys}
    for key_name, its in backup.records.partitions[name].names.items():
        partition.merge(key_name, its)


def restore_key(owner: Owner) -> None:
    backup, partitions = owner.pick(owner.model.readable_backups()), owner.records.partitions
    recovery = owner.recovery(backup.records.recovery)
    name, label = owner.pick((name, label) for name, saved in backup.records.partitions.items() if name in partitions
                             for label in saved.keys if label not in partitions[name].keys)
    loosen(owner, name)
    proof = has_key(label, owner.role(name, "co"))
    owner.change(f"backup restore-key {backup.file} {label} --partition {name} {recovery} {owner.officer()}", proof)
    partitions[name].keys[label] = backup.records.partitions[name].keys[label]
    partitions[name].destroyed.pop(label, None)
