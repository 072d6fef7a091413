"""What the owner knows of the cluster, and holds. Secrets are named by their files.

The model does not predict what the product refuses. It changes when the product has accepted a command.
"""

from dataclasses import dataclass, field
from typing import Optional

DAY = 24  # the model's clock counts hours


@dataclass
class Shares:
    """A secret in a file, or in a folder of shares."""

    path: str
    need: int = 0
    of: int = 0

    def files(self) -> list[str]:
        return [f"{self.path}/share-{n + 1}.txt" for n in range(self.of)] or [self.path]


@dataclass
class User:
    password: Optional[str] = None
    key: Optional[str] = None


@dataclass
class Client:
    folder: str
    issued: int
    admin: bool
    limited: bool = False  # it may lack a partition or a role


@dataclass
class Key:
    id: str
    mechanism: str
    guarded: bool = False  # each use needs an approval
    exposed: bool = False  # a thief has had it


@dataclass
class Name:
    """The model knows a version only by its evidence: a file with a ciphertext or a signature.

    The cluster may have more versions than these.
    """

    signs: bool
    scheduled: bool
    live: list[str] = field(default_factory=list)
    destroyed: list[str] = field(default_factory=list)  # in the trash
    merged: bool = False  # a backup has added versions, which may have come under a spare name

    def destroy(self, to_trash: bool) -> None:
        """No version can come back without the name."""
        self.destroyed = self.destroyed + self.live if to_trash else []
        self.live = []

    def bring_back(self, files: list[str]) -> None:
        self.live += [file for file in files if file not in self.live]
        self.destroyed = [file for file in self.destroyed if file not in files]


@dataclass
class Partition:
    serial: int  # the same in backups, and after `undelete`
    pins: dict[str, str] = field(default_factory=dict)  # by role
    users: dict[str, User] = field(default_factory=dict)  # of the role co
    keys: dict[str, Key] = field(default_factory=dict)
    destroyed: dict[str, Key] = field(default_factory=dict)
    names: dict[str, Name] = field(default_factory=dict)
    strict: bool = False  # its rules may forbid new keys or signatures

    def merge(self, name: str, saved: Name) -> None:
        """Add the versions that a backup has."""
        own = self.names.setdefault(name, Name(saved.signs, saved.scheduled))
        own.merged = True
        own.bring_back(saved.live)


@dataclass
class Records:
    """What the nodes replicate, and a backup has."""

    password: Optional[str] = None  # that officers share
    officers: dict[str, User] = field(default_factory=dict)
    approvals: int = 0
    clients: dict[str, Client] = field(default_factory=dict)
    partitions: dict[str, Partition] = field(default_factory=dict)
    deleted: dict[str, Partition] = field(default_factory=dict)
    keep: int = 0
    partitions_max: int = 10
    recovery: Optional[Shares] = None
    shares: Optional[Shares] = None
    members: bool = False
    guards_loss: bool = False  # the policy on approvals has the kind delete
    keeps_so_out: bool = False  # a partition has had the rule `--so-reset deny`, and may still have it

    def has_trash(self) -> bool:
        """Can deleted partitions and keys be restored? They never expire, because a year is shorter than the grace after a jump."""
        return self.guards_loss or self.keep > 0

    def expose(self) -> None:
        for partition in [*self.partitions.values(), *self.deleted.values()]:
            for key in [*partition.keys.values(), *partition.destroyed.values()]:
                key.exposed = True


@dataclass
class Unlock:
    method: str  # witness, file, passphrase or member
    secret: str = ""


@dataclass
class Node:
    region: str
    unlock: Unlock
    former: Optional[Unlock] = None  # valid until the node has been unlocked with its new configuration
    drained: bool = False
    joined_as_replica: bool = False  # its configuration keeps this role
    votes: bool = True


@dataclass
class Backup:
    file: str
    records: Records
    original: Optional["Backup"] = None  # from which `backup reseal --like` has made this one


@dataclass
class Model:
    records: Records = field(default_factory=Records)
    nodes: dict[str, Node] = field(default_factory=dict)
    backups: list[Backup] = field(default_factory=list)  # the oldest first
    dropped: Optional[Shares] = None  # shares that the product has been told to forget
    lost: set[str] = field(default_factory=set)
    locked: set[str] = field(default_factory=set)  # nodes that are off or wait for their key
    hour: int = 0

    @property
    def backup(self) -> Optional[Backup]:
        """The last one. No loss makes it useless."""
        return self.backups[-1] if self.backups else None

    def readable_backups(self) -> list[Backup]:
        return [backup for backup in self.backups if self.parts(backup.records.recovery)]

    def holds(self, file: Optional[str]) -> bool:
        return file is not None and file not in self.lost

    def parts(self, secret: Optional[Shares]) -> list[str]:
        """The files that make up the secret, or none if too few are left."""
        if secret is None:
            return []
        need = max(secret.need, 1)
        held = [file for file in secret.files() if self.holds(file)]
        return held[-need:] if len(held) >= need else []

    def data_nodes(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.unlock.method != "witness"]

    def voters(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.votes]

    def data_voters(self) -> list[str]:
        return [name for name in self.data_nodes() if self.nodes[name].votes]

    def role(self, name: str) -> str:
        """Also the role of a machine that replaces this node."""
        node = self.nodes[name]
        return "witness" if node.unlock.method == "witness" else "hsm" if node.votes else "replica"

    def can_lose(self, name: str) -> bool:
        """Whether the other nodes still elect a leader."""
        return not self.nodes[name].votes or (len(self.voters()) > 2 and self.data_voters() != [name])

    def signers(self, records: Records) -> list[str]:
        return [user.key for user in records.officers.values() if user.key and self.holds(user.key)]

    def logins(self, records: Records) -> list[tuple[str, str]]:
        """Each way to log in as security officer: the name, which is empty for all of them, and the options."""
        ways = [("", f"--password-file {records.password}")] if self.holds(records.password) else []
        for name, user in records.officers.items():
            if self.holds(user.password):
                ways.append((name, f"--user {name} --password-file {user.password}"))
            if self.holds(user.key):
                ways.append((name, f"--user {name} --user-key {user.key}"))
        return ways

    def can_administer(self, records: Records) -> bool:
        """What the guides say that the owner needs: a login or the recovery secret, and officers who approve."""
        if records.keeps_so_out and not self.parts(records.recovery):
            return False  # the secret is the only way back from a lost PIN of po
        return bool(self.logins(records) or self.parts(records.recovery)) and (
            len(self.signers(records)) >= records.approvals)

    def can_spare(self, file: str) -> bool:
        """Whether the cluster, and one that is restored from the last backup, can do without this file."""
        self.lost.add(file)
        spare = self.can_administer(self.records) and (self.backup is None or (
            self.can_administer(self.backup.records) and bool(self.parts(self.backup.records.recovery))))
        self.lost.remove(file)
        return spare

    def unlocks_alone(self, name: str) -> bool:
        """Whether the owner can unlock this node while no other one runs."""
        unlock = self.nodes[name].unlock
        return self.holds(unlock.secret or None) or bool(self.parts(self.records.shares))

    def is_dead_end(self) -> bool:
        unlocks = any(self.unlocks_alone(name) or self.nodes[name].former for name in self.data_nodes())
        return not unlocks or not self.can_administer(self.records)
