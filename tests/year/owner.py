"""The owner at a terminal: runs commands, and gets a login, a client or a PIN from what the model holds.

Each way back here is one that the guides describe, and must work.
"""

import random
from typing import Iterable, Optional, TypeVar

from model import DAY, Client, Model, Records, Shares
from shell import Shell

T = TypeVar("T")
CERTIFICATE_HOURS = 700 * DAY  # later a client renews its certificate by itself, if it runs long enough
WRITES_MAX = 12  # most commands have ended by then


class NotNow(Exception):
    """The cluster has nothing that this draw could act on."""


class Owner:
    def __init__(self, shell: Shell) -> None:
        self.shell = shell
        self.model = Model()
        self.random = random.Random()
        self.interrupt = False  # the next command that allows it
        self.commands: set[str] = set()  # that the present draw has run
        self._count = 0
        self._client = ""
        self._signers: list[str] = []

    @property
    def records(self) -> Records:
        return self.model.records

    # ---- choices and names

    def pick(self, choices: Iterable[T]) -> T:
        listed = list(choices)
        if not listed:
            raise NotNow
        return self.random.choice(listed)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def number(self) -> int:
        self._count += 1
        return self._count

    def name(self, stem: str) -> str:
        return f"{stem}-{self.number()}"

    def new_password(self, stem: str = "password") -> str:
        file = self.name(stem)
        self.shell.run(f"password {file}")
        return file

    def new_key(self) -> str:
        file = self.name("key")
        self.shell.must(f"key_pair {file}")
        return file

    def lose(self, file: str) -> None:
        self.model.lost.add(file)
        self.shell.must(f"lose {file}")

    # ---- commands

    def prepare(self, command: str) -> None:
        """Call the officers who would approve the command."""
        signers = self.model.signers(self.records)[-self.records.approvals:] if self.records.approvals else []
        if signers != self._signers:
            self._signers = signers
            self.shell.run(f"signers='{' '.join(signers)}'")
        self.commands.add(" ".join(command.split()[:2]))

    def must(self, command: str, settle: bool = True) -> None:
        self.prepare(command)
        self.shell.must(f"qh {command}")
        if settle:
            self.settle()

    def may(self, command: str, settle: bool = True) -> bool:
        self.prepare(command)
        accepted = self.shell.may(f"qh {command}")
        if settle:
            self.settle()
        return accepted

    def settle(self) -> None:
        self.shell.must("settle")

    def change(self, command: str, proof: str = "") -> None:
        """Run a command that must work, and perhaps interrupt it first.

        The second run may be refused if `proof`, a line of shell, then shows that the change is made.
        """
        if not self.interrupt:
            self.must(command)
            return
        self.cut(command)
        if not proof:
            self.must(command)
            return
        self.again(command)
        self.settle()
        self.shell.must(proof)

    def again(self, command: str) -> None:
        self.interrupt = False
        self.prepare(command)
        self.shell.run(f"again qh {command}")

    def cut(self, command: str) -> None:
        """Kill the command half-way, or a node that starts again without help."""
        self.interrupt = False
        self.prepare(command)
        writes = self.random.randint(1, WRITES_MAX)
        victims = [name for name, node in self.model.nodes.items()
                   if node.unlock.method in ("file", "witness") and node.former is None]
        if victims and self.chance(0.5):
            victim = self.pick(victims)
            self.shell.must(f"kill_node {victim} {writes} {command}")
            self.shell.must(f"power_on {victim}")
            self.shell.must(f"becomes_ready {victim}")
            self.shell.must("command_ends")
        else:
            self.shell.run(f"kill_command {writes} qh {command}")
        self.settle()

    def make_secret(self, command: str, path: str) -> None:
        """A command that writes a secret before the cluster learns of it. A second run continues with that secret."""
        command += f" --out {path}"
        if not self.interrupt:
            self.must(command)
            return
        self.cut(command)
        self.shell.must(f"qh_again {path} {command}")
        self.settle()

    # ---- ways in

    def control(self, name: Optional[str] = None) -> str:
        return f"--control {name or self.pick(self.unlocked())}/control.sock"

    def unlocked(self) -> list[str]:
        return [name for name in self.model.data_nodes() if name not in self.model.locked]

    def recovery(self, secret: Optional[Shares]) -> str:
        return " ".join(f"--recovery {file}" for file in self.model.parts(secret))

    def override(self, option: str = "--recovery") -> str:
        """The options that let a security officer pass the rule `--so-reset deny`."""
        files = self.model.parts(self.records.recovery) if self.records.keeps_so_out else []
        return "".join(f" {option} {file}" for file in files)

    def reset_password(self) -> None:
        password = self.new_password()
        self.must(f"role reset {self.control()} {self.recovery(self.records.recovery)} --new-pin-file {password}")
        self.records.password = password

    def login(self) -> str:
        """The options that log a security officer in."""
        if not self.model.logins(self.records):
            self.reset_password()
        return self.pick(self.model.logins(self.records))[1]

    def works(self, client: Client) -> bool:
        return self.model.holds(client.folder) and 0 <= self.model.hour - client.issued < CERTIFICATE_HOURS

    def renew(self, name: str, keep_key: bool) -> None:
        """The old folder stays, because it fits the backups that were made until now."""
        client, folder, login = self.records.clients[name], self.name(name), self.login()
        if keep_key and self.model.holds(client.folder):
            self.shell.must(f"cp -r {client.folder} {folder}")
        else:
            self.must(f"client request {name} --dir {folder} --out {folder}.csr", settle=False)
        self.change(f"client renew {name} --dir {folder} {self.control()} {login}")
        client.folder, client.issued = folder, self.model.hour

    def enroll_administrator(self) -> str:
        name = self.name("admin")
        self.must(f"client enroll {name} --admin --out {name} {self.control()} {self.login()}")
        self.records.clients[name] = Client(name, self.model.hour, admin=True)
        return name

    def use(self, name: str) -> None:
        folder = self.records.clients[name].folder
        if folder != self._client:
            self._client = folder
            self.shell.run(f"use_client {folder}")

    def administrator(self) -> str:
        """Connect later commands as an administrator's client, and return its name."""
        admins = {name: client for name, client in self.records.clients.items() if client.admin}
        usable = [name for name, client in admins.items() if self.works(client)]
        name = usable[0] if usable else self.pick(admins)
        if not usable:
            self.renew(name, keep_key=self.chance(0.7))
        self.use(name)
        return name

    def officer(self) -> str:
        """An administrator's client and a login."""
        self.administrator()
        return self.login()

    def enter(self, partition: str) -> None:
        """Connect later commands as a client that may have every role in the partition."""
        name = self.administrator()
        if self.records.clients[name].limited:
            self.must(f"client grant {name} --partition {partition} --yes {self.login()}")

    def pin(self, partition: str, role: str) -> str:
        """The file with the shared PIN of a role. A PIN that is lost or was removed is set again."""
        self.enter(partition)
        if not self.model.holds(self.records.partitions[partition].pins.get(role)):
            self.set_pin(partition, role)
        return self.records.partitions[partition].pins[role]

    def set_pin(self, partition: str, role: str, options: str = "") -> None:
        login = self.login() + self.override() if role == "po" else f"--pin-file {self.pin(partition, 'po')}"
        pin = self.new_password("pin")
        self.change(f"role init --partition {partition} --role {role} --new-pin-file {pin} --yes {login}{options}")
        self.records.partitions[partition].pins[role] = pin

    def role(self, partition: str, role: str) -> str:
        """The options that log in as a role of a partition."""
        return f"--partition {partition} --pin-file {self.pin(partition, role)}"
