"""Draws that change the nodes, and how they are unlocked."""

import machines
from owner import NotNow, Owner

NODES_MAX = 4  # more would only take longer


def join(owner: Owner) -> None:
    """Also of a node that needs members or shares, while the cluster has neither."""
    nodes = owner.model.nodes
    if len(nodes) >= NODES_MAX:
        raise NotNow
    witness = len(owner.model.data_nodes()) == len(nodes) > 1 and owner.chance(0.5)
    machines.add_node(owner, "witness" if witness else owner.pick(["file", "passphrase", "member"]))


def remove(owner: Owner) -> None:
    """Any node, also the last one, and the last one with a secret of its own."""
    name = owner.pick(owner.model.nodes)
    if owner.may(f"node remove {name} --yes {owner.officer()}", settle=False):
        machines.gone(owner, [name])
    machines.all_vote(owner)


def replace_running(owner: Owner) -> None:
    name, login = owner.pick(owner.model.nodes), owner.officer()
    owner.prepare("node replace")
    owner.shell.run(f"refused qh node replace {name} --yes --out missing/token {login}")
    machines.all_vote(owner)


def drain(owner: Owner) -> None:
    name = owner.pick(owner.model.data_nodes())
    if owner.may(f"node drain {name} {owner.officer()}"):
        owner.model.nodes[name].drained = True


def undrain(owner: Owner) -> None:
    name = owner.pick(name for name, node in owner.model.nodes.items() if node.drained)
    owner.change(f"node undrain {name} {owner.officer()}")
    owner.model.nodes[name].drained = False


def transfer(owner: Owner) -> None:
    owner.may(f"cluster transfer {owner.pick(owner.model.nodes)} {owner.officer()}")


def rekey(owner: Owner) -> None:
    """The restart that completes the change may come much later."""
    name = owner.pick(name for name in owner.model.data_nodes() if owner.model.nodes[name].former is None)
    if machines.rekey(owner, name, owner.pick(["file", "passphrase", "member", "member"])) and owner.chance(0.6):
        machines.restart(owner, [name], "shut_down")


def unlock_policy(owner: Owner) -> None:
    members, drop = owner.pick([("allow", False), ("allow", False), ("deny", False), ("", True),
                                ("allow", True), ("deny", True), ("deny", True)])
    options = f" --members {members}" * bool(members) + " --drop-shares" * drop
    records = owner.records
    if owner.may(f"cluster unlock-policy{options} {owner.officer()}"):
        records.members = members == "allow" if members else records.members
        if drop and records.shares is not None:
            owner.model.dropped, records.shares = records.shares, None


def restart(owner: Owner) -> None:
    names = list(owner.model.nodes)
    some = owner.random.sample(names, owner.random.randint(1, len(names)))
    machines.restart(owner, some, owner.pick(["power_off", "shut_down"]))
