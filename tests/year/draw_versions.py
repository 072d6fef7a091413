"""Draws that make, destroy and bring back the versions of names, and the search for all of them at the end."""

from typing import Callable

import evidence
import machines
from draw_backups import bring_partition, cluster_backup
from draw_keys import ensure_keeping, has_room, loosen, partition_create, partition_undelete
from model import Backup, Name
from owner import Owner


def any_name(owner: Owner, fits: Callable[[Name], object] = lambda its: its.live) -> tuple[str, str]:
    return owner.pick((partition, name) for partition, its in owner.records.partitions.items()
                      for name, key in its.names.items() if fits(key))


def make_room(owner: Owner) -> None:
    if not has_room(owner):
        owner.must(f"cluster limits --partitions 64 {owner.officer()}")
        owner.records.partitions_max = 64


def generate(owner: Owner) -> None:
    if not owner.records.partitions:
        make_room(owner)
        partition_create(owner)
    partition, name = owner.pick(owner.records.partitions), f"data-{owner.number():03}"
    its = Name(signs=owner.chance(0.4), scheduled=owner.chance(0.4))
    options = " --hmac on" * owner.chance(0.5) + " --rotate-every 7d" * its.scheduled
    loosen(owner, partition)
    login = owner.role(partition, "co")
    owner.change(f"key generate --type {'ec:P-256' if its.signs else 'aes:256'} --name {name}{options} {login}",
                 f"qh key versions {name} {login}")
    owner.records.partitions[partition].names[name] = its
    evidence.keep(owner, partition, name)


def ensure_name(owner: Owner) -> tuple[str, str]:
    if not any(key.live for its in owner.records.partitions.values() for key in its.names.values()):
        generate(owner)
    return any_name(owner)


def rotate_name(owner: Owner, partition: str, name: str) -> None:
    """An interrupted run may make a version too, which nobody uses."""
    loosen(owner, partition)
    owner.change(f"key rotate {name} {owner.role(partition, 'co')}")
    evidence.keep(owner, partition, name)


def rotate(owner: Owner) -> None:
    rotate_name(owner, *ensure_name(owner))


def rotate_in_two_steps(owner: Owner) -> None:
    partition, name = ensure_name(owner)
    loosen(owner, partition)
    for step in "--prepare", "--promote":
        owner.must(f"key rotate {name} {step} {owner.role(partition, 'co')}")
    evidence.keep(owner, partition, name)


# ---- destroying


def destroy_version(owner: Owner) -> None:
    """Only where each file has a number of its own."""
    partition, name = any_name(owner, lambda its: len(its.live) > 1 and not its.scheduled and not its.merged)
    if owner.chance(0.7):
        ensure_keeping(owner)
    its, login = owner.records.partitions[partition].names[name], owner.role(partition, "co")
    file = owner.pick(its.live)
    version = f'"{name}:v$(<{file}.version)"'
    owner.change(f"key destroy {version} --yes {login}", f"refused qh key show {version} {login}")
    its.live.remove(file)
    if owner.records.has_trash():
        its.destroyed.append(file)


def end_name(owner: Owner, partition: str, name: str) -> None:
    login = owner.role(partition, "co")
    owner.change(f"key destroy {name} --yes {login}", f"refused qh key versions {name} {login}")
    owner.records.partitions[partition].names[name].destroy(owner.records.has_trash())


def destroy_name(owner: Owner) -> None:
    partition, name = any_name(owner)
    if owner.chance(0.7):
        ensure_keeping(owner)
    end_name(owner, partition, name)


# ---- bringing back


def attempt(owner: Owner, command: str) -> None:
    """The cluster may have the versions already, and refuse. The evidence shows whether it has them afterwards."""
    if owner.interrupt:
        owner.cut(command)
    owner.may(command)


def undelete_name(owner: Owner, partition: str, name: str) -> None:
    its = owner.records.partitions[partition].names[name]
    loosen(owner, partition)
    attempt(owner, f"trash restore {name} {owner.role(partition, 'po')}")
    its.bring_back(its.destroyed)


def undelete(owner: Owner) -> None:
    partition, name = any_name(owner, lambda its: its.destroyed)
    undelete_name(owner, partition, name)
    evidence.check(owner, partition, name)


def restore_name(owner: Owner, backup: Backup, partition: str, name: str) -> str:
    """`partition` is the name in the backup, which another partition may have taken since. Returns its name of today."""
    saved = backup.records.partitions[partition]
    partition = next((now for now, its in owner.records.partitions.items() if its.serial == saved.serial), partition)
    loosen(owner, partition)
    attempt(owner, f"backup restore-key {backup.file} {name} --partition {partition} "
            f"{owner.recovery(backup.records.recovery)} {owner.officer()}")
    owner.records.partitions[partition].merge(name, saved.names[name])
    return partition


def missing(owner: Owner, backup: Backup) -> list[tuple[str, str]]:
    """The names of which the backup has versions that the cluster lacks."""
    live = {file for its in owner.records.partitions.values() for key in its.names.values() for file in key.live}
    return [(partition, name) for partition, its in backup.records.partitions.items()
            for name, key in its.names.items() if not live.issuperset(key.live)]


def restore(owner: Owner) -> None:
    backup, partition, name = owner.pick(
        (backup, partition, name) for backup in owner.model.readable_backups()
        for partition, name in missing(owner, backup) if partition in owner.records.partitions)
    evidence.check(owner, restore_name(owner, backup, partition, name), name)


def two_backups(owner: Owner) -> tuple[Backup, str, str]:
    """Returns the older backup, and a name of which only the newer one has a version."""
    partition, name = ensure_name(owner)
    cluster_backup(owner)
    rotate_name(owner, partition, name)
    cluster_backup(owner)
    return owner.model.backups[-2], partition, name


def restore_older_name(owner: Owner) -> None:
    older, partition, name = two_backups(owner)
    end_name(owner, partition, name)
    if owner.records.has_trash() and owner.chance(0.7):
        owner.must(f"trash purge {name} --yes {owner.role(partition, 'po')}")
        owner.records.partitions[partition].names[name].destroyed = []
    restore_name(owner, older, partition, name)
    rotate_name(owner, partition, name)


def restore_older_cluster(owner: Owner) -> None:
    older, partition, name = two_backups(owner)
    machines.restore(owner, older)
    rotate_name(owner, partition, name)


# ---- the end


def undelete_all(owner: Owner, saved: set[str]) -> None:
    """Undelete all versions, and the partitions that have some now or in a backup (`saved`)."""
    records = owner.records
    for partition in [name for name, kept in records.deleted.items() if kept.names or name in saved]:
        make_room(owner)
        partition_undelete(owner, partition)
    for partition, its in records.partitions.items():
        for name in [name for name, key in its.names.items() if key.destroyed]:
            undelete_name(owner, partition, name)


def open_all(owner: Owner) -> None:
    """Bring back each version that the trash or a backup has, and open the evidence of all versions."""
    backups = owner.model.readable_backups()
    evidence.keep_scheduled(owner)
    undelete_all(owner, {partition for backup in backups for partition, _ in missing(owner, backup)})
    for backup in reversed(backups):
        for partition in dict(missing(owner, backup)):
            if partition not in owner.records.partitions:
                make_room(owner)
                bring_partition(owner, backup, partition)
        for partition, name in missing(owner, backup):
            restore_name(owner, backup, partition, name)
    for partition, its in owner.records.partitions.items():
        for name in its.names:
            evidence.check(owner, partition, name)
