"""Keeps a ciphertext or a signature of a version, and shows later that the cluster still has the version."""

from draw_keys import loosen
from owner import Owner


def keep(owner: Owner, partition: str, name: str) -> None:
    """Use the newest version."""
    its, file = owner.records.partitions[partition].names[name], owner.name("evidence")
    loosen(owner, partition)
    owner.shell.must(f"keep_evidence {'sign' if its.signs else 'encrypt'} {file} {name} {owner.role(partition, 'co')}")
    its.live.append(file)


def keep_scheduled(owner: Owner) -> None:
    """The model does not know when the leader rotates, so one version may get several files."""
    for partition, its in owner.records.partitions.items():
        for name, key in its.names.items():
            if key.scheduled and key.live:
                keep(owner, partition, name)


def check(owner: Owner, partition: str, name: str) -> None:
    its = owner.records.partitions[partition].names[name]
    for file in its.live:
        loosen(owner, partition)
        owner.shell.must(f"opens {'verify' if its.signs else 'decrypt'} {file} {name} {owner.role(partition, 'co')}")
