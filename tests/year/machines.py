"""What the owner does on the machines of nodes: start, unlock, join, recover and restore them."""

import copy

from model import Backup, Node, Shares, Unlock
from owner import Owner

NAMES = ["alpha", "beta", "gamma", "delta", "epsilon", "zeta", "eta", "theta"]


def new_unlock(owner: Owner, name: str, method: str) -> Unlock:
    if method == "file":
        return Unlock(method, f"{owner.name(name)}.key")
    return Unlock(method, owner.new_password("passphrase") if method == "passphrase" else "")


def configure(owner: Owner, name: str, node: Node) -> None:
    file = f" {node.unlock.secret}" if node.unlock.method == "file" else ""
    owner.shell.must(f"machine {'--replica ' * node.joined_as_replica}{name} {node.region} {node.unlock.method}{file}")


def new_machine(owner: Owner, name: str, method: str, replica: bool = False) -> Node:
    node = Node(owner.pick(["east", "west"]), new_unlock(owner, name, method), joined_as_replica=replica)
    configure(owner, name, node)
    return node


def passphrase_option(node: Node) -> str:
    return f" --passphrase-file {node.unlock.secret}" if node.unlock.method == "passphrase" else ""


def free_name(owner: Owner) -> str:
    return owner.pick(name for name in NAMES if name not in owner.model.nodes)


def gone(owner: Owner, names: list[str]) -> None:
    owner.shell.must(f"machine_gone {' '.join(names)}")
    for name in names:
        del owner.model.nodes[name]


def all_vote(owner: Owner) -> None:
    owner.settle()
    owner.administrator()
    owner.shell.must(f"voters {' '.join(owner.model.voters())}")


# ---- shares


def share_numbers(owner: Owner) -> tuple[int, int]:
    return owner.pick([(2, 3), (2, 2), (3, 5)])


def make_shares(owner: Owner) -> None:
    need, of = share_numbers(owner)
    command = f"cluster unlock-shares --need {need} --of {of} {owner.officer()}"
    shares = Shares(owner.name("shares"), need, of)
    owner.make_secret(command + " --replace" * bool(owner.records.shares), shares.path)
    owner.records.shares = shares


def ensure_shares(owner: Owner) -> None:
    if not owner.model.parts(owner.records.shares):
        make_shares(owner)


# ---- unlocking


def pass_shares(owner: Owner, name: str, files: list[str]) -> None:
    options = [f"--share {file}" for file in files]
    for option in [" ".join(options)] if owner.chance(0.5) else options:
        owner.must(f"node unlock {owner.control(name)} {option}", settle=False)


def go_back(owner: Owner, name: str) -> None:
    """The new configuration has never unlocked the node, so the old one still does."""
    node = owner.model.nodes[name]
    assert node.former is not None
    node.unlock, node.former = node.former, None
    configure(owner, name, node)
    owner.shell.must(f"shut_down {name}")
    owner.shell.must(f"power_on {name}")


def unlock(owner: Owner, name: str) -> None:
    """Unlock a node that has started. If the owner has nothing that should work, the last line fails."""
    model, node = owner.model, owner.model.nodes[name]
    if node.unlock.method in ("file", "witness"):
        pass
    elif node.unlock.method == "member" and owner.records.members and owner.unlocked():
        pass
    elif model.holds(node.unlock.secret or None):
        owner.must(f"node unlock {owner.control(name)}{passphrase_option(node)}", settle=False)
    elif model.parts(owner.records.shares):
        pass_shares(owner, name, model.parts(owner.records.shares))
    elif node.former is not None:
        go_back(owner, name)
        unlock(owner, name)
    elif owner.unlocked():
        owner.settle()
        make_shares(owner)
        unlock(owner, name)
    else:
        owner.shell.comment("no node has a key file or a passphrase, and the shares were dropped")
        pass_shares(owner, name, model.parts(model.dropped))
    owner.shell.must(f"becomes_ready {name}")
    node.former = None
    model.locked.discard(name)


def start(owner: Owner, names: list[str]) -> None:
    model = owner.model
    model.locked.update(names)
    owner.shell.must(f"power_on {' '.join(names)}")

    def order(name: str) -> tuple[bool, bool, bool]:
        node = model.nodes[name]
        return node.unlock.method not in ("file", "witness"), not node.unlock.secret, node.former is None

    for name in sorted(names, key=order):
        unlock(owner, name)
    owner.settle()


def restart(owner: Owner, names: list[str], how: str = "power_off") -> None:
    owner.shell.must(f"{how} {' '.join(names)}")
    start(owner, names)


def rekey(owner: Owner, name: str, method: str) -> bool:
    """Returns whether the product accepts it. The node's configuration is changed, but it is not restarted."""
    node = owner.model.nodes[name]
    new = new_unlock(owner, name, method)
    option = {"file": f" --file {new.secret}", "passphrase": f" --new-passphrase-file {new.secret}", "member": ""}
    command = f"node rekey {owner.control(name)} --method {method}{option[method]}"
    if method != "member":
        owner.change(command)
    elif not owner.may(command):
        return False
    node.former = node.unlock if method == "file" or method != node.unlock.method else None
    node.unlock = new
    configure(owner, name, node)
    return True


# ---- membership


def on_machine(owner: Owner, command: str, writes: int) -> None:
    """Run a command that makes a node a member, and perhaps kill it first. Later lines show that it has worked."""
    if owner.interrupt:
        owner.shell.run(f"kill_command {writes} qh {command}")
        owner.again(command)
    else:
        owner.must(command, settle=False)


def with_daemon(owner: Owner, command: str) -> None:
    """The command lets the daemon do the work, and writes too little itself to be the one that is killed."""
    on_machine(owner, f'{command} --daemon "$bin/quadhsmd" --yes', owner.random.randint(4, 30))


def join(owner: Owner, name: str, method: str, token: str, replica: bool) -> None:
    node = new_machine(owner, name, method, replica)
    node.votes = not replica
    owner.shell.must(f"power_on {name}")
    command = f"node join {owner.control(name)} --token-file {token}{passphrase_option(node)}"
    if method == "member" and owner.records.shares is None:
        if not owner.may(command, settle=False):
            owner.shell.must(f"machine_gone {name}")
            return
    elif owner.interrupt and method in ("file", "witness") and owner.chance(0.5):
        owner.shell.must(f"kill_node {name} 1 {command}")
        owner.shell.must(f"power_on {name}")
        owner.shell.must("command_ends")
        owner.again(command)
    else:
        on_machine(owner, command, 1)
    owner.shell.must(f"becomes_ready {name}")
    owner.model.nodes[name] = node
    all_vote(owner)


def add_node(owner: Owner, method: str, replica: bool = False) -> None:
    name, token = free_name(owner), owner.name("token")
    option = " --witness" if method == "witness" else " --replica" * replica
    owner.must(f"cluster token --out {token}{option} {owner.officer()}")
    join(owner, name, method, token, replica)


def data_method(owner: Owner) -> str:
    return owner.pick(["file", "passphrase"] + ["member"] * 3 * owner.records.members)


def dismiss(owner: Owner, name: str, role: str) -> None:
    """Remove or replace a dead node. The product may ask for shares first, if the other nodes have no secrets."""
    token = owner.name("token") if owner.chance(0.6) else ""
    command = f"node replace {name} --out {token}" if token else f"node remove {name}"
    command += f" --yes {owner.officer()}"
    if not owner.may(command):
        ensure_shares(owner)
        owner.must(command)
    if token:
        join(owner, name, "witness" if role == "witness" else data_method(owner), token, role == "replica")


def recover(owner: Owner, survivor: str) -> None:
    nodes = owner.model.nodes
    others = {name: owner.model.role(name) for name in nodes if name != survivor}
    gone(owner, list(others))
    nodes[survivor].votes = True
    owner.shell.must(f"shut_down {survivor}")
    with_daemon(owner, f"cluster recover --config {survivor}.yaml")
    start(owner, [survivor])
    for name, role in sorted(others.items(), key=lambda other: other[1] == "witness"):
        dismiss(owner, name, role)
    all_vote(owner)


def restore(owner: Owner, backup: Backup) -> None:
    """All machines are lost, and a new one starts from the backup. It votes, whatever its configuration says."""
    model = owner.model
    gone(owner, list(model.nodes))
    model.records = copy.deepcopy(backup.records)
    name = free_name(owner)
    node = new_machine(owner, name, owner.pick(["file", "passphrase"]), replica=owner.chance(0.2))
    with_daemon(owner, f"backup restore {backup.file} {owner.recovery(owner.records.recovery)} "
                f"--config {name}.yaml{passphrase_option(node)}")
    model.nodes[name] = node
    start(owner, [name])
    if owner.records.shares is not None:
        ensure_shares(owner)
