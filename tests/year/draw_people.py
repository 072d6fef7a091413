"""Draws that change who may do what: officers, approvals, users, PINs and clients."""

from typing import Sequence

from model import Client, User
from owner import NotNow, Owner

KINDS = ["delete", "loosen", "export", "restore", "recover", "nodes", "all"]
OFFICERS_MAX = 5

# ---- officers


def new_user(owner: Owner, has_password: bool, has_key: bool) -> tuple[User, str]:
    user = User(owner.new_password() if has_password else None, owner.new_key() if has_key else None)
    return user, f" --new-password-file {user.password}" * has_password + f" --key {user.key}.pub" * has_key


def any_user(owner: Owner) -> tuple[User, str]:
    return new_user(owner, *owner.pick([(False, True), (False, True), (True, True), (True, False)]))


def add_officer(owner: Owner, only_key: bool = False) -> None:
    name, login = owner.name("officer"), owner.officer()
    user, options = new_user(owner, False, True) if only_key else any_user(owner)
    owner.change(f"user add {name} --role so{options} {login}", f"prints ' {name} ' qh user list {login}")
    owner.records.officers[name] = user


def user_add(owner: Owner) -> None:
    if len(owner.records.officers) < OFFICERS_MAX and owner.chance(0.7):
        add_officer(owner)
    elif owner.chance(0.3):
        name, role = owner.name("user"), owner.pick(["auditor", "monitor"])
        owner.must(f"user add {name} --role {role}{any_user(owner)[1]} {owner.officer()}")
    else:
        name, partition = owner.name("user"), owner.pick(owner.records.partitions)
        user, options = new_user(owner, True, False)
        owner.must(f"user add {name} --role co{options} {owner.role(partition, 'po')}")
        owner.records.partitions[partition].users[name] = user


def replace_lost_keys(owner: Owner) -> None:
    """The product cannot know which officers have lost their keys, so the owner acts before it counts them."""
    for name, user in owner.records.officers.items():
        if user.key is not None and not owner.model.holds(user.key):
            new, options = new_user(owner, owner.model.holds(user.password), True)
            owner.must(f"user reset {name} --role so{options} {owner.officer()}")
            owner.records.officers[name] = new


def user_reset(owner: Owner) -> None:
    """The officer keeps a password or key that the command does not give."""
    name = owner.pick(owner.records.officers)
    replace_lost_keys(owner)
    user, options = any_user(owner)
    if owner.may(f"user reset {name} --role so{options} {owner.officer()}"):
        old = owner.records.officers[name]
        owner.records.officers[name] = User(user.password or old.password, user.key or old.key)


def user_passwd(owner: Owner) -> None:
    name = owner.pick(name for name, user in owner.records.officers.items() if owner.model.holds(user.password))
    owner.administrator()
    user, new = owner.records.officers[name], owner.new_password()
    owner.change(f"user passwd {name} --role so --password-file {user.password} --new-password-file {new}",
                 f"qh user list --user {name} --password-file {new}")
    user.password = new


def user_unlock(owner: Owner) -> None:
    partition, name = owner.pick(
        (partition, name) for partition, its in owner.records.partitions.items() for name in its.users)
    owner.change(f"user unlock {name} --role co {owner.role(partition, 'po')}")


def remove_officer(owner: Owner, name: str) -> None:
    """Any officer, also the last one. The only one who stays is the last one whose login is not lost."""
    records = owner.records
    replace_lost_keys(owner)
    login = owner.officer()
    others = [other for other in [*records.officers, *[""] * bool(records.password)] if other != name]
    if others and all(who == name for who, _ in owner.model.logins(records)) and (
            not owner.model.parts(records.recovery)):
        raise NotNow
    if not owner.may(f"user remove {name + ' ' if name else ''}--role so --yes {login}"):
        return
    if name:
        del records.officers[name]
    else:
        records.password = None


def user_remove(owner: Owner) -> None:
    if owner.chance(0.75):
        remove_officer(owner, owner.pick([*owner.records.officers, "", ""]))
        return
    name = owner.pick(owner.records.partitions)
    partition, role = owner.records.partitions[name], owner.pick(["po", "co"])
    login = owner.role(name, "po") if role == "co" else f"--partition {name} {owner.officer()}"
    owner.enter(name)
    if owner.may(f"user remove --role {role} --yes {login}"):
        partition.pins.pop(role, None)


def role_reset(owner: Owner) -> None:
    if not owner.model.parts(owner.records.recovery):
        raise NotNow
    owner.reset_password()


# ---- approvals


def approval_policy(owner: Owner) -> None:
    replace_lost_keys(owner)
    needed = owner.random.randint(0, len(owner.model.signers(owner.records)) + 1)
    chosen = owner.random.sample(KINDS, owner.random.randint(0, 3))
    kinds = "".join(f" --for {kind}" for kind in chosen)
    if owner.may(f"approval policy --needed {needed}{kinds}{' --all' * owner.chance(0.4)} {owner.officer()}"):
        records = owner.records
        if chosen or needed == 0 or records.approvals == 0:
            records.guards_loss = needed > 0 and (not chosen or "delete" in chosen or "all" in chosen)
        records.approvals = needed


def ensure_approvals(owner: Owner) -> None:
    if owner.records.approvals == 0:
        while len(owner.model.signers(owner.records)) < 2:
            add_officer(owner, only_key=True)
        owner.must(f"approval policy --needed 1 {owner.officer()}")
        owner.records.approvals, owner.records.guards_loss = 1, True


def propose(owner: Owner) -> None:
    """Ask for one more officer, and leave the request open."""
    if owner.records.approvals == 0:
        raise NotNow
    login = owner.officer()
    owner.shell.must(f"propose user add {owner.name('officer')} --role so{any_user(owner)[1]} {login}")
    owner.settle()


def approval_answer(owner: Owner, verb: str) -> None:
    propose(owner)
    owner.must(f'approval {verb} "$proposal" --yes --key {owner.pick(owner.model.signers(owner.records))}')


def approval_cancel(owner: Owner) -> None:
    propose(owner)
    owner.must(f'approval cancel "$proposal" {owner.officer()}')


# ---- PINs


def overlap(owner: Owner) -> str:
    return owner.pick(["", " --overlap 1h", " --overlap 30d"])


def role_init(owner: Owner) -> None:
    partition = owner.pick(owner.records.partitions)
    owner.enter(partition)
    owner.set_pin(partition, owner.pick(["po", "co", "cu"]), overlap(owner))


def role_passwd(owner: Owner) -> None:
    records = owner.records
    if owner.model.holds(records.password) and owner.chance(0.5):
        owner.administrator()
        new = owner.new_password()
        owner.change(f"role passwd --role so --pin-file {records.password} --new-pin-file {new} --yes{overlap(owner)}",
                     f"qh user list --password-file {new}")
        records.password = new
        return
    partition = owner.pick(records.partitions)
    login, new = owner.role(partition, "co"), owner.new_password("pin")
    owner.change(f"role passwd --role co {login} --new-pin-file {new} --yes{overlap(owner)}",
                 f"qh key list --partition {partition} --pin-file {new}")
    records.partitions[partition].pins["co"] = new
    if owner.chance(0.3):
        owner.may(f"role passwd --role co {owner.role(partition, 'co')} --end-overlap")


def role_unlock(owner: Owner) -> None:
    partition = owner.pick(owner.records.partitions)
    owner.pin(partition, "co")
    owner.shell.must(f"lock_out {partition}")
    owner.change(f"role unlock --role co {owner.role(partition, 'po')}")


def cluster_monitor(owner: Owner) -> None:
    owner.change(f"cluster monitor {owner.pick(['on', 'off'])} {owner.officer()}")


# ---- clients


def client_enroll(owner: Owner, kinds: Sequence[str] = (" --admin", " --admin", " --monitor", "")) -> None:
    name, kind = owner.name("client"), owner.pick(kinds)
    only = f" --partition {owner.pick(owner.records.partitions)}" if kind != " --monitor" and owner.chance(0.3) else ""
    owner.change(f"client enroll {name}{kind}{only} --out {name} {owner.officer()}",
                 f"test -s {name}/client.crt -a ! -e {name}/unfinished")
    owner.records.clients[name] = Client(name, owner.model.hour, kind == " --admin", bool(only))


def client_revoke(owner: Owner) -> None:
    """Any client, also the one in use, and the last administrator's."""
    name = owner.pick(owner.records.clients)
    if owner.may(f"client revoke {name} --yes {owner.officer()}"):
        del owner.records.clients[name]


def client_access(owner: Owner, verb: str) -> None:
    name, partition = owner.pick(owner.records.clients), owner.pick(owner.records.partitions)
    roles = "".join(f" --role {role}" for role in owner.random.sample(["po", "co", "cu"], owner.random.randint(0, 2)))
    if owner.may(f"client {verb} {name} --partition {partition}{roles} --yes {owner.officer()}"):
        owner.records.clients[name].limited = True


def client_renew(owner: Owner) -> None:
    owner.renew(owner.pick(owner.records.clients), keep_key=owner.chance(0.5))
