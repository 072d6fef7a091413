"""Draws that change the nodes, their votes, and how they are unlocked."""

import machines
from owner import NotNow, Owner

NODES_MAX = 4  # more would only take longer


def join(owner: Owner) -> None:
    """Also of a node that needs members or shares, while the cluster has neither."""
    nodes = owner.model.nodes
    if len(nodes) >= NODES_MAX:
        raise NotNow
    if len(owner.model.data_nodes()) == len(nodes) and len(owner.model.voters()) > 1 and owner.chance(0.5):
        machines.add_node(owner, "witness")
    else:
        machines.add_node(owner, owner.pick(["file", "passphrase", "member"]), replica=owner.chance(0.4))


def remove(owner: Owner) -> None:
    """Any node, also the last one, and the last one with a secret of its own."""
    name = owner.pick(owner.model.nodes)
    if owner.may(f"node remove {name} --yes {owner.officer()}", settle=False):
        machines.gone(owner, [name])
    machines.all_vote(owner)


def replace_running(owner: Owner) -> None:
    name, login = owner.pick(owner.model.nodes), owner.officer()
    owner.prepare("node replace")
    owner.settle()
    owner.shell.must(f"fails_with 1 'the node is running' qh node replace {name} --yes --out unused.token {login}")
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


def promote(owner: Owner) -> None:
    name = owner.pick(name for name, node in owner.model.nodes.items() if not node.votes)
    owner.change(f"node promote {name} --yes {owner.officer()}")
    owner.model.nodes[name].votes = True
    machines.all_vote(owner)


def demote(owner: Owner) -> None:
    """Any voter, also the leader, a witness, and the last one with keys."""
    model = owner.model
    name = owner.pick(model.voters())
    command = f"node demote {name} --yes {owner.officer()}"
    if model.data_voters() != [name]:
        owner.change(command)
        model.nodes[name].votes = False
    elif owner.may(command):
        model.nodes[name].votes = False
    machines.all_vote(owner)


def prefer(owner: Owner) -> None:
    """The leadership then moves during a later draw. A region may have no voter, or lose its nodes later."""
    regions = sorted({node.region for node in owner.model.nodes.values()})
    chosen = owner.random.sample(regions, owner.random.randint(1, len(regions)))
    owner.change(f"cluster prefer {'--none' if owner.chance(0.2) else ' '.join(chosen)} {owner.officer()}")


def repair_setting(owner: Owner) -> None:
    """A year takes less than an hour, and a jump of the clocks must not count as silence, so no vote moves."""
    option = owner.pick(["--after 1h --yes", "--after 30d --yes", "--off"])
    owner.change(f"cluster repair {option} {owner.officer()}")


def repair(owner: Owner) -> None:
    """One of three voters is off until the only replica has its vote."""
    model = owner.model
    if len(model.voters()) != 3:
        raise NotNow
    if len(model.nodes) == 3:
        machines.add_node(owner, "file", replica=True)
    heir = owner.pick(name for name, node in model.nodes.items() if model.role(name) == "replica" and not node.drained)
    name, login = owner.pick(model.voters()), owner.officer()
    owner.shell.must(f"power_off {name}")
    owner.settle()
    owner.must(f"cluster repair --after 5s --yes {login}")
    model.nodes[name].votes, model.nodes[heir].votes = False, True
    owner.shell.must(f"voters {' '.join(model.voters())}")
    owner.must(f"cluster repair --after 1h --yes {login}")
    machines.start(owner, [name])
    machines.all_vote(owner)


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
