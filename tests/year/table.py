"""All that a year can draw, and why it never draws the other commands of `quadhsm`."""

from functools import partial
from typing import Callable, NamedTuple

import draw_backups as backups
import draw_keys as keys
import draw_mishaps as mishaps
import draw_nodes as nodes
import draw_people as people
import draw_reseals as reseals
import draw_tangles as tangles
import draw_versions as versions
import machines
from owner import Owner


class Draw(NamedTuple):
    name: str
    weight: int
    act: Callable[[Owner], None]
    command: str = ""  # of `quadhsm`; a year fails if the draw does not run it


def command(name: str, weight: int, act: Callable[[Owner], None]) -> Draw:
    return Draw(name, weight, act, name)


DRAWS = [
    command("node join", 4, nodes.join),
    command("node rekey", 5, nodes.rekey),
    command("node remove", 2, nodes.remove),
    command("node replace", 1, nodes.replace_running),
    command("node drain", 1, nodes.drain),
    command("node undrain", 8, nodes.undrain),
    command("node promote", 4, nodes.promote),
    command("node demote", 3, nodes.demote),
    command("cluster transfer", 1, nodes.transfer),
    command("cluster prefer", 2, nodes.prefer),
    command("cluster repair", 1, nodes.repair_setting),
    Draw("a replica replaces a voter that is off", 3, nodes.repair, "cluster repair"),
    command("backup create", 4, backups.cluster_backup),
    command("cluster unlock-shares", 3, machines.make_shares),
    command("cluster unlock-policy", 6, nodes.unlock_policy),
    command("cluster monitor", 1, people.cluster_monitor),
    command("cluster limits", 1, keys.cluster_limits),
    command("partition create", 2, keys.partition_create),
    Draw("a rule on export or legacy keys", 1, keys.partition_policy, "partition rules"),
    command("partition rules", 2, keys.partition_rules),
    command("partition reset", 1, keys.partition_init),
    command("partition delete", 2, keys.partition_delete),
    command("trash restore-partition", 2, keys.partition_undelete),
    command("trash purge-partition", 1, keys.partition_purge),
    command("role init", 1, people.role_init),
    command("role passwd", 2, people.role_passwd),
    command("role unlock", 1, people.role_unlock),
    command("role reset", 1, people.role_reset),
    command("user add", 5, people.user_add),
    command("user reset", 2, people.user_reset),
    command("user passwd", 2, people.user_passwd),
    command("user unlock", 3, people.user_unlock),
    command("user remove", 5, people.user_remove),
    command("approval policy", 3, people.approval_policy),
    command("approval sign", 1, partial(people.approval_answer, verb="sign")),
    command("approval refuse", 1, partial(people.approval_answer, verb="refuse")),
    command("approval cancel", 1, people.approval_cancel),
    command("approval ask", 1, keys.approval_ask),
    command("client enroll", 3, people.client_enroll),
    command("client revoke", 2, people.client_revoke),
    command("client grant", 1, partial(people.client_access, verb="grant")),
    command("client deny", 2, partial(people.client_access, verb="deny")),
    command("client renew", 1, people.client_renew),
    command("key generate", 5, keys.key_generate),
    command("key import", 2, keys.key_import),
    command("key destroy", 3, keys.key_destroy),
    command("trash restore", 2, keys.key_undelete),
    command("trash purge", 1, keys.key_purge),
    command("backup secret", 1, backups.backup_key),
    command("trash keep", 2, keys.backup_keep),
    command("backup restore-partition", 3, backups.restore_partition),
    command("backup restore-key", 8, backups.restore_key),
    command("zeroize key", 1, keys.zeroize_key),
    command("zeroize partition", 1, keys.zeroize_partition),
    command("zeroize node", 2, partial(mishaps.lose_disk, zeroize=True)),
    command("zeroize cluster", 1, partial(mishaps.lose_everything, zeroize=True)),
    Draw("some nodes restart", 3, nodes.restart),
    Draw("the clocks jump forward", 2, mishaps.clock_forward),
    Draw("the clocks jump back", 2, mishaps.clock_back),
    Draw("an officer's password is lost", 3, mishaps.lose_password),
    Draw("an officer's key is lost", 3, mishaps.lose_key),
    Draw("a PIN is lost", 1, mishaps.lose_pin),
    Draw("an administrator's folder is lost", 2, mishaps.lose_client),
    Draw("a share is lost", 1, mishaps.lose_share),
    Draw("the recovery secret, or a share of it, is lost", 1, mishaps.lose_recovery),
    Draw("a passphrase is lost", 2, mishaps.lose_passphrase),
    Draw("a disk is lost", 5, mishaps.lose_disk),
    Draw("the majority is lost", 2, mishaps.lose_majority, "cluster recover"),
    Draw("only a replica is left", 2, mishaps.lose_voters, "cluster recover"),
    Draw("all nodes are lost", 1, mishaps.lose_everything, "backup restore"),
]

# Each year also has some of these, so that it ends with versions to look for.
VERSION_DRAWS = [
    Draw("a new name", 2, versions.generate, "key generate"),
    command("key rotate", 6, versions.rotate),
    Draw("a name is rotated in two steps", 2, versions.rotate_in_two_steps, "key rotate"),
    Draw("a version is destroyed", 2, versions.destroy_version, "key destroy"),
    Draw("a name is destroyed", 2, versions.destroy_name, "key destroy"),
    Draw("versions are undeleted", 4, versions.undelete, "trash restore"),
    Draw("versions are restored", 4, versions.restore, "backup restore-key"),
    Draw("a name comes from an older backup, and is rotated", 1, versions.restore_older_name, "key rotate"),
    Draw("the cluster comes from an older backup, and a name is rotated", 1, versions.restore_older_cluster,
         "key rotate"),
]

# Some of these follow all other draws, so a change here leaves the earlier part of each year as it is.
TANGLE_DRAWS = [
    Draw("a change of a PIN with an overlap is repeated", 1, tangles.repeat_overlap, "role init"),
    Draw("two keys share a label or an id", 3, tangles.twins, "key destroy"),
    Draw("a partition is renamed, and another one takes its name", 2, tangles.rename, "trash restore-partition"),
    Draw("the restore of a partition stops again and again", 1, tangles.stop_restore, "backup restore-partition"),
]

# One of these follows the tangles.
RESEAL_DRAWS = [
    Draw("the master key is replaced by plan", 1, partial(reseals.reseal, stolen=False), "backup reseal"),
    Draw("a node is stolen, and the master key is replaced", 1, partial(reseals.reseal, stolen=True), "cluster exposure"),
]

READS = "it changes nothing in a cluster"
EXEMPT = {
    "credential add": "a credential is a further way to the keys, and no way of the owner depends on it",
    "credential remove": "the partition's officer can add another credential",
    **dict.fromkeys(["rights grant", "rights revoke", "rights set"], "the partition's officer can lift each limit again"),
    **dict.fromkeys(["issuer add", "issuer change", "issuer refresh", "issuer remove"],
                    "an issuer serves only credentials, and no way of the owner depends on these"),
    **dict.fromkeys(["gateway create", "gateway connect"], "it gives programs a further way to the keys, as `credential add` does"),
    **dict.fromkeys(["user gateways", "gateway reassign"], "the partition's officer can name the gateways again"),
    **dict.fromkeys(["key name", "key set", "key disable", "key enable", "key tag"],
                    "co can undo its effect on each use, and tests/operate/run-rotation.sh combines it with backups"),
    "key restrict": "the key keeps its uses, and backups have unextractable keys as well",
    **dict.fromkeys(["key trust", "key distrust"], "po can undo it, and backups need no trusted key"),
    "key trusted": READS,
    "key state": "it ends a key on purpose, as `zeroize key` does",
    **dict.fromkeys(["backup copy", "backup record"], "beyond `backup create`, it only changes what the monitoring says"),
    "node init": "each year begins with it",
    "cluster prepare": "it comes before a cluster; tests/integration/run-founding.sh",
    "cluster roll": "it needs Kubernetes; tests/containers/run-regions.sh",
    "node show-admin": "only for a cluster of `cluster prepare`",
    "node unlock": "it follows each start of a node that has no key file",
    "cluster token": "it precedes each join",
    "cluster freeze": "it begins and ends each reseal",
    "cluster format": "it matters only in an upgrade; tests/integration/hold.sh",
    "cluster stolen": "it stops only joins, and officers can forgive; tests/reseal/run-stolen.sh combines it with restores",
    "cluster removed": READS,
    "backup handed-out": "only `quadhsm deploy` makes secrets that are not handed out",
    "key wrapping-key": "it makes a key as `key generate` does, and this key cannot sign",
    "migrate softhsm": "it adds keys as `key import` does, and needs another token",
    "migrate pkcs11": "it adds keys as `key import` does, and needs another token",
    "deploy apply": "it needs hosts with ssh and systemd, which tests/package/ has",
    "deploy recover": "it needs hosts with ssh, which tests/deploy/ has",
    "deploy replace": "it needs hosts with ssh, which tests/deploy/ has",
    "deploy reseal": "it needs hosts with ssh, which tests/deploy/ has; RESEAL_DRAWS take its steps",
    "deploy restore": "it needs hosts with ssh, which tests/deploy/ has",
    "deploy restart": "it needs hosts with ssh, which tests/deploy/ has",
    "deploy upgrade": "it needs hosts with ssh and systemd, which tests/package/ has",
    "dev": "it makes another cluster",
    "dev start": "it acts only on the cluster of `quadhsm dev`",
    "dev stop": "it acts only on the cluster of `quadhsm dev`",
    "completion": "it only prints a script",
    "login": "it only keeps a ticket in a file, which gives no more than its password",
    "node clear-crashes": "no node of the year crashes by its own fault",
    "logout": "it only removes a file",
    **dict.fromkeys([
        "node check", "node status", "cluster status", "node list", "cluster check", "partition list",
        "partition show", "trash list-partitions", "user list", "credential list", "issuer list",
        "rights list", "rights who", "rights explain",
        "approval list", "approval show", "client list", "gateway revoked",
        "client check", "client request", "key list", "key versions", "key show", "trash list", "key export", "audit list", "audit export",
        "audit verify", "audit receipt", "audit key", "backup show", "backup verify", "backup contents", "backup drill",
        "deploy plan", "deploy status",
        "key sign", "key verify", "key encrypt", "key decrypt", "key public", "key request", "key uri", "random",
        "support", "bench", "doctor", "status", "version"], READS),
}
