"""A year from its first day to the proof that the owner still has all keys."""

import draw_backups
import draw_keys
import draw_people
import draw_reseals
import draw_versions
import machines
from model import Client
from owner import NotNow, Owner
from table import DRAWS, RESEAL_DRAWS, TANGLE_DRAWS, VERSION_DRAWS, Draw

DRAWS_A_YEAR = 24
VERSIONS_EVERY = 4  # so many draws are followed by one about versions
TANGLES_A_YEAR = 2
INTERRUPTED = 0.3


def found(owner: Owner, own_authority: bool) -> None:
    node = machines.new_machine(owner, "alpha", owner.pick(["file", "file", "passphrase"]))
    password, options = owner.new_password(), machines.passphrase_option(node)
    if own_authority:
        owner.shell.must(f"authority_make {owner.pick([200, 3650])}")
        options += " --ca-cert authority.crt --ca-key authority.key"
    owner.shell.must("power_on alpha")
    owner.must(f"node init {owner.control('alpha')} --cluster year --admin admin --out admin "
               f"--password-file {password}{options}")
    owner.model.nodes["alpha"] = node
    owner.records.password = password
    owner.records.clients["admin"] = Client("admin", issued=0, admin=True)
    draw_keys.ensure_key(owner)


def begin_simply(owner: Owner) -> None:
    owner.shell.run("production_without names")
    found(owner, own_authority=False)
    for _ in range(owner.random.randint(0, 2)):
        machines.add_node(owner, "file", replica=owner.chance(0.3))


def begin_as_advised(owner: Owner) -> None:
    """The setting of the guides: officers with keys, approvals, audit, members and shares, an authority, host names."""
    records = owner.records
    found(owner, own_authority=True)
    machines.make_shares(owner)
    owner.must(f"cluster unlock-policy --members allow {owner.officer()}")
    records.members = True
    machines.add_node(owner, "member")
    if owner.chance(0.6):
        role = owner.pick(["hsm", "replica", "witness"])
        machines.add_node(owner, "witness" if role == "witness" else "member", replica=role == "replica")
    machines.rekey(owner, "alpha", "member")
    machines.restart(owner, ["alpha"], "shut_down")
    for partition in records.partitions:
        owner.must(f"partition rules {partition} --audit all --audit-required on {owner.officer()}")
    draw_backups.backup_key(owner)
    draw_keys.ensure_keeping(owner)
    draw_people.client_enroll(owner, [" --admin"])
    for _ in range(3):
        draw_people.add_officer(owner, only_key=True)
    draw_people.remove_officer(owner, "")
    owner.must(f"approval policy --needed 2 {owner.officer()}")
    records.approvals, records.guards_loss = 2, True
    draw_backups.cluster_backup(owner)


def draw(owner: Owner, table: list[Draw]) -> None:
    while True:
        row = owner.random.choices(table, [row.weight for row in table])[0]
        owner.interrupt = owner.chance(INTERRUPTED)
        owner.commands.clear()
        owner.shell.comment(row.name)
        try:
            row.act(owner)
        except NotNow:
            owner.shell.drop_comment()
            continue
        finally:
            owner.interrupt = False
        assert not row.command or row.command in owner.commands, f"the draw has not run `{row.command}`"
        return


def prove(owner: Owner) -> None:
    """Get a new administrator's client at a control socket, administer with it, and use every key."""
    records = owner.records
    name = owner.pick(name for name, client in records.clients.items() if client.admin)
    if owner.chance(0.7):
        owner.renew(name, keep_key=False)
    else:
        name = owner.enroll_administrator()
    records.clients = {name: records.clients[name]}
    draw_people.add_officer(owner, only_key=True)
    draw_versions.open_all(owner)
    draw_reseals.check_exposure(owner)
    for partition, its in records.partitions.items():
        for label in its.keys:
            draw_keys.sign(owner, partition, label)
        for user, login in its.users.items():
            owner.enter(partition)
            owner.must(f"key list --partition {partition} --user {user} --pin-file {login.password}", settle=False)


def end(owner: Owner) -> None:
    owner.shell.comment("the end: all power is cut")
    draw_keys.ensure_key(owner)
    machines.restart(owner, list(owner.model.nodes))
    prove(owner)
    if owner.model.backup is None or owner.chance(0.5):
        draw_backups.cluster_backup(owner)
    owner.shell.comment("the end: the last backup is restored on new nodes")
    owner.interrupt = owner.chance(INTERRUPTED)
    machines.restore(owner, owner.model.backups[-1])
    machines.add_node(owner, machines.data_method(owner))
    prove(owner)


def live(owner: Owner, seed: int) -> None:
    """Odd seeds begin with a simple cluster. Each draw has random numbers of its own."""
    owner.random.seed(f"{seed} begin")
    owner.shell.comment("the first day")
    (begin_simply if seed % 2 else begin_as_advised)(owner)
    for index in range(DRAWS_A_YEAR):
        owner.random.seed(f"{seed} {index}")
        draw(owner, DRAWS)
        if index % VERSIONS_EVERY == 0 and not owner.model.is_dead_end():
            draw(owner, VERSION_DRAWS)
        if owner.model.is_dead_end():
            break  # a later draw might mend it by luck
    for index in range(0 if owner.model.is_dead_end() else TANGLES_A_YEAR):
        owner.random.seed(f"{seed} tangle {index}")
        draw(owner, TANGLE_DRAWS)
    if not owner.model.is_dead_end():
        owner.random.seed(f"{seed} reseal")
        draw(owner, RESEAL_DRAWS)
        draw(owner, VERSION_DRAWS)
    owner.random.seed(f"{seed} end")
    end(owner)


def live_tangles(owner: Owner, seed: int) -> None:
    """A short year that has each tangle once."""
    owner.random.seed(seed)
    owner.shell.comment("the first day")
    (begin_simply if seed % 2 else begin_as_advised)(owner)
    for row in owner.random.sample(TANGLE_DRAWS, len(TANGLE_DRAWS)):
        draw(owner, [row])
    end(owner)


def live_reseals(owner: Owner, seed: int) -> None:
    """A short year that has each reseal once. Afterwards a key and a name come from a backup that is older than both."""
    owner.random.seed(seed)
    owner.shell.comment("the first day")
    (begin_simply if seed % 2 else begin_as_advised)(owner)
    draw_versions.generate(owner)
    draw_backups.cluster_backup(owner)
    draw_versions.destroy_name(owner)
    draw_keys.zeroize_key(owner)
    for row in owner.random.sample(RESEAL_DRAWS, len(RESEAL_DRAWS)):
        draw(owner, [row])
    draw(owner, [row for row in DRAWS if row.command == "backup restore-key"])
    end(owner)
