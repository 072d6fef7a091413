"""Draws of what happens to the owner: clocks jump, and things are lost.

A loss never takes the last thing that the guides say the owner needs.
"""

from typing import Iterable, Optional

import machines
from draw_backups import backup_key
from model import DAY
from owner import NotNow, Owner

JUMPS = [1, 8 * DAY, 40 * DAY, 400 * DAY, 800 * DAY, 1200 * DAY]
HOURS_MAX = 15 * 365 * DAY  # a cluster must not be off during the last years of its authority


def jump(owner: Owner, hours: int) -> None:
    """The clocks jump while the nodes run, or while they are off."""
    model, names = owner.model, list(owner.model.nodes)
    if not 0 <= model.hour + hours <= HOURS_MAX:
        raise NotNow
    off = abs(hours) > 400 * DAY or owner.chance(0.3)
    if off:
        owner.shell.must(f"power_off {' '.join(names)}")
    model.hour += hours
    owner.shell.must(f"clock {model.hour}")
    if off:
        machines.start(owner, names)
    machines.all_vote(owner)


def clock_forward(owner: Owner) -> None:
    jump(owner, owner.pick(JUMPS))


def clock_back(owner: Owner) -> None:
    """The clocks were wrong since an earlier jump, or only for a moment."""
    hours = owner.pick(JUMPS)
    if hours > owner.model.hour:
        jump(owner, hours)
    jump(owner, -hours)


def lose_one(owner: Owner, files: Iterable[Optional[str]]) -> None:
    model = owner.model
    owner.lose(owner.pick(file for file in files if file and model.holds(file) and model.can_spare(file)))


def lose_password(owner: Owner) -> None:
    lose_one(owner, [owner.records.password, *(user.password for user in owner.records.officers.values())])


def lose_key(owner: Owner) -> None:
    lose_one(owner, (user.key for user in owner.records.officers.values()))


def lose_pin(owner: Owner) -> None:
    lose_one(owner, (pin for partition in owner.records.partitions.values() for pin in partition.pins.values()))


def lose_client(owner: Owner) -> None:
    lose_one(owner, (client.folder for client in owner.records.clients.values() if client.admin))


def lose_share(owner: Owner) -> None:
    """The product cannot know that too few are left, so the owner then replaces them."""
    lose_one(owner, owner.records.shares.files() if owner.records.shares else [])
    machines.ensure_shares(owner)


def lose_recovery(owner: Owner) -> None:
    lose_one(owner, owner.records.recovery.files() if owner.records.recovery else [])
    if not owner.model.parts(owner.records.recovery):
        backup_key(owner)


def lose_passphrase(owner: Owner) -> None:
    """Shares unlock the node, or it still runs. It then gets another passphrase."""
    nodes = owner.model.nodes
    name = owner.pick(name for name in nodes if nodes[name].unlock.method == "passphrase" and not nodes[name].former)
    owner.lose(nodes[name].unlock.secret)
    if owner.model.unlocks_alone(name):
        machines.restart(owner, [name])
    machines.rekey(owner, name, "passphrase")


def lose_disk(owner: Owner, zeroize: bool = False) -> None:
    """One node is lost, and the others are a majority."""
    model = owner.model
    name = owner.pick(name for name in model.nodes if model.can_lose(name))
    role = model.role(name)
    if zeroize:
        owner.must(f"zeroize node {owner.control(name)} --confirm {name}", settle=False)
    machines.gone(owner, [name])
    owner.settle()
    machines.dismiss(owner, name, role)


def lose_majority(owner: Owner) -> None:
    model = owner.model
    machines.recover(owner, owner.pick(
        name for name in model.data_nodes() if model.voters() != [name] and model.unlocks_alone(name)))


def lose_voters(owner: Owner) -> None:
    model = owner.model
    machines.recover(owner, owner.pick(
        name for name in model.nodes if model.role(name) == "replica" and model.unlocks_alone(name)))


def lose_everything(owner: Owner, zeroize: bool = False) -> None:
    model = owner.model
    backup = owner.pick(backup for backup in model.readable_backups() if model.can_administer(backup.records))
    if zeroize:
        owner.must(f"zeroize cluster --confirm year {owner.officer()}", settle=False)
    machines.restore(owner, backup)
