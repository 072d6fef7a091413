/* The tables of all findings and notices. Whatever an application would notice has a row here.
 * After a change, run tests/checks/findings.py with --write, which writes the tables of
 * doc/findings.md and compares the rows with the alerts and the errors. */
#ifndef QH_HEALTH_KINDS_H
#define QH_HEALTH_KINDS_H

/* X(kind, name, degrades, alerts, errors, meaning)
 *
 *   name      is in JSON and in metrics, and never changes.
 *   degrades  A cluster is not healthy while it has such a finding. Rolling upgrades wait for that.
 *   alerts    those of conf/monitoring/quadhsm.rules.yml that report the fault, without "Quadhsm".
 *   errors    those of base/err.h that the fault can cause in a program, without "QH_".
 *   meaning   is the Markdown for doc/findings.md. */
#define FINDING_KINDS(X)                                                                           \
    X(NO_QUORUM, "no_quorum", true, "NoMajority", "ENOQUORUM ETIMEOUT EUNKNOWN ENOTLEADER EBUSY",  \
      "changes wait, because no connected majority can store them")                                \
    X(NO_LEADER, "no_leader", true, "NoMajority", "ENOQUORUM ETIMEOUT EUNKNOWN ENOTLEADER EBUSY",  \
      "changes wait for an election")                                                              \
    X(NO_KEYS, "no_keys", true, "NoKeys", "ECONN ELOCKED ESTALE EUNRECORDED",                      \
      "no node is ready, or [staleness or audit rules](guides/rules.md) stop all partitions on "   \
      "all nodes")                                                                                 \
    X(MAX_STALENESS, "max_staleness", true, "NoMajority", "ESTALE",                                \
      "a node has been cut off for longer than a partition allows, and refuses it; if no node is " \
      "named, all nodes do")                                                                       \
    X(HISTORY_LOST, "history_lost", true, "HistoryDamaged", "ENOTFOUND ESTALE",                    \
      "the cluster has lost acknowledged changes")                                                 \
    X(HISTORY_DAMAGED, "history_damaged", true, "HistoryDamaged", "ESTALE",                        \
      "a node's log or records contradict the leader's")                                           \
    X(FORGED, "forged", true, "HistoryDamaged", "", "a node has sent forged log entries")          \
    X(REGION_LOST, "region_lost", true, "RegionDown", "ECONN ETIMEOUT EUNKNOWN",                   \
      "nobody hears a region of several nodes, or all links between two such regions are cut")     \
    X(DOWN, "down", true, "MemberDown", "ECONN ETIMEOUT EUNKNOWN", "nobody hears the node")        \
    X(SILENT, "silent", true, "MemberDown", "ECONN ETIMEOUT EUNKNOWN",                             \
      "nobody hears the node, but its connections stay open, as in a freeze")                      \
    X(LINK_CUT, "link_cut", true, "LinkCut", "ENOQUORUM ETIMEOUT EUNKNOWN",                        \
      "two live nodes cannot hear each other")                                                     \
    X(LINK_ONE_WAY, "link_one_way", true, "LinkCut", "ENOQUORUM ETIMEOUT EUNKNOWN",                \
      "the named node does not hear a peer that hears it")                                         \
    X(DEAF, "deaf", true, "LinkCut", "ENOQUORUM ETIMEOUT EUNKNOWN",                                \
      "the node sends, but receives nothing")                                                      \
    X(REFUSED, "refused", true, "PeerRefused", "ENOQUORUM",                                        \
      "the node's peers reach it, but [refuse "                                                    \
      "it](troubleshooting.md#a-node-that-its-peers-refuse)")                                      \
    X(NARROW_PATH, "narrow_path", true, "PathNarrow", "ETIMEOUT EUNKNOWN",                         \
      "the path from the node to a peer [drops large "                                             \
      "packets](requirements.md#network-and-mtu)")                                                 \
    X(HANGS, "hangs", true, "NodeHangs", "ETIMEOUT EUNKNOWN",                                      \
      "the node's control thread, which runs Raft, is stuck")                                      \
    X(DISK_STALLED, "disk_stalled", true, "DiskStalled", "EBUSY ETIMEOUT EUNKNOWN",                \
      "a write to the node's disk does not finish")                                                \
    X(DISK_FULL, "disk_full", true, "DiskLow", "",                                                 \
      "the node's disk is [almost full](guides/disk-space.md#the-levels), or full")                \
    X(NO_SPACE, "no_space", true, "NoSpace", "ENOSPACE",                                           \
      "no majority of the voters has the space that it needs, so changes that grow the store are " \
      "refused")                                                                                   \
    X(DISK_FAULT, "disk_fault", true, "DiskFault", "ENOSPACE EIO ENOQUORUM",                       \
      "the node [cannot write](guides/disk-space.md#a-node-that-cannot-write), for example "       \
      "because its disk is full or read-only")                                                     \
    X(DOUBTFUL, "doubtful", true, "MemberNotReady", "ESTALE",                                      \
      "the node has returned with an older copy of its data or a doubtful count of starts; it "    \
      "neither serves nor counts until a leader has caught it up")                                 \
    X(CATCHING_UP, "catching_up", true, "MemberCatchingUp", "ESTALE",                              \
      "the node is receiving changes that it has missed")                                          \
    X(NO_PROGRESS, "no_progress", true, "NoProgress", "ENOQUORUM ETIMEOUT EUNKNOWN",               \
      "the node answers, but for some seconds it has stored none of the leader's changes, or got " \
      "no answer to its own")                                                                      \
    X(BEHIND, "behind", true, "MemberBehind", "ESTALE",                                            \
      "the node lacks at least 1,000 log entries")                                                 \
    X(UNRESOLVED, "unresolved", true, "NamesUnresolved", "",                                       \
      "the node cannot resolve the host names of its peers")                                       \
    X(UNRESOLVED_HERE, "unresolved_here", true, "", "ECONN",                                       \
      "the command cannot resolve the node's host name")                                           \
    X(CUT_OFF, "cut_off", true, "", "ENOQUORUM ETIMEOUT EUNKNOWN",                                 \
      "the command reaches the node, but its peers do not")                                        \
    X(UNREACHABLE_HERE, "unreachable_here", true, "", "ECONN ETIMEOUT EUNKNOWN ETLS EPEER",        \
      "its peers reach the node, but the command does not")                                        \
    X(LOCKED, "locked", true, "NodeLocked", "ELOCKED",                                             \
      "the node waits for its master key, and serves no applications")                             \
    X(DRAINED, "drained", true, "MemberDrained", "ECANCELED",                                      \
      "an officer has sent the applications to the other nodes")                                   \
    X(STARTING, "starting", true, "MemberNotReady", "ESTALE EUNINITIALIZED",                       \
      "the node is reading its log")                                                               \
    X(STOPPING, "stopping", true, "MemberNotReady", "ECANCELED", "the node is about to end")       \
    X(STALE, "stale", true, "MemberNotReady", "ESTALE",                                            \
      "the node has old records, and serves no applications")                                      \
    X(JOINING, "joining", true, "MemberNotReady", "", "a joined or promoted node awaits its role") \
    X(DEMOTING, "demoting", true, "MemberNotReady", "", "a demoted node still votes")              \
    X(LEAVING, "leaving", true, "MemberNotReady", "", "a removed node still counts as a voter")    \
    X(LEFT_OUT, "left_out", true, "MemberNotReady", "ESTALE",                                      \
      "the cluster was recovered without the node")                                                \
    X(SELF_TEST, "self_test", true, "ComputesWrongly", "ESYSTEM",                                  \
      "the node [failed a self-test](guides/operating.md#self-tests-and-wrong-results)")           \
    X(WRONG_RESULTS, "wrong_results", true, "ComputesWrongly", "ESYSTEM",                          \
      "the node's hardware computed wrong results, which it withheld")                             \
    X(CONGESTED, "congested", true, "Congested", "EBUSY ETIMEOUT",                                 \
      "changes fill the line or the disks, or did so in the last 5 seconds; the text names the "   \
      "partition that sends most")                                                                 \
    X(STORE_FULL, "store_full", true, "StoreFull", "ELIMIT",                                       \
      "the store has reached its limit, so new objects are refused")                               \
    X(FROZEN, "frozen", true, "Frozen", "EREFUSED",                                                \
      "the cluster [refuses changes](guides/backup.md#freeze-the-cluster)")                        \
    X(STOLEN, "stolen", true, "StolenMember", "",                                                  \
      "a member has the name or address of a [stolen host](guides/reseal.md#stolen-hosts)")        \
    X(SECRETS_PENDING, "secrets_pending", true, "SecretsPending", "",                              \
      "the recovery secret or the unlock shares are [not handed "                                  \
      "out](guides/reseal.md#secrets-that-are-not-handed-out)")                                    \
    X(PIN_LOCKED, "pin_locked", false, "RoleLocked UserLocked", "EPINLOCKED",                      \
      "wrong PINs have locked a role or a user, for one client or for all")                        \
    X(PIN_LAST_TRY, "pin_last_try", false, "CredentialNeedsCare", "EPIN",                          \
      "a client has one try left for a role's PIN, and [pkcs11-provider will not use "             \
      "it](guides/tls-servers.md#when-the-pin-is-changed)")                                        \
    X(PARTITION_CLOSED, "partition_closed", false, "PartitionClosed", "EBUSY",                     \
      "the keys of a partition are still being restored; it is critical if they come from a "      \
      "backup, because only the command can finish that")                                          \
    X(CRASHED, "crashed", false, "NodeCrashed", "ECRASHED",                                        \
      "the node [has crashed](guides/operating.md#a-request-that-crashes-nodes) in the last day")  \
    X(QUARANTINE, "quarantine", false, "NodeCrashed", "ESYSTEM",                                   \
      "the node has crashed repeatedly, and refuses the request that was running")                 \
    X(GATEWAY, "gateway", false, "GatewayMissing GatewayDown GatewayCutOff", "",                   \
      "a known [gateway](guides/monitoring.md#gateways) is missing")                               \
    X(GATEWAY_USERS, "gateway_users", false, "GatewayLacksUsers", "EPERM",                         \
      "users wait for the [successor of a revoked gateway](guides/disasters.md#lost-a-gateway)")   \
    X(CERTIFICATE, "certificate", false, "CertificateEnds", "ETLS",                                \
      "a certificate is expiring, or has expired")                                                 \
    X(BACKUP, "backup", false, "BackupsStopped BackupsNotCopied BackupCopyFailed", "",             \
      "backups or their copies have stopped")                                                      \
    X(ROOM, "room", false, "PartitionFull StoreFull", "ELIMIT",                                    \
      "the objects of a partition, the clients or the store are near their limit")                 \
    X(CREDENTIAL_ENDS, "credential_ends", false, "CredentialNeedsCare", "EPIN ETICKET",            \
      "a program's credential [is expiring](guides/programs.md#before-a-credential-ends)")         \
    X(CREDENTIAL_WEAK, "credential_weak", false, "CredentialNeedsCare", "",                        \
      "a login has revealed a weak key")                                                           \
    X(CREDENTIAL_CLASH, "credential_clash", false, "CredentialNeedsCare", "",                      \
      "a login has revealed [two matching users](guides/programs.md#certificates)")                \
    X(ISSUER_LATE, "issuer_late", false, "CredentialNeedsCare", "EPIN",                            \
      "the keys of an issuer of JWTs are [not being "                                              \
      "refreshed](guides/issuers.md#refresh-the-keys-each-minute)")                                \
    X(ROTATION_OVERDUE, "rotation_overdue", false, "RotationOverdue", "",                          \
      "a [scheduled rotation](guides/rotation.md) is more than an hour late")                      \
    X(AUDIT, "audit", false, "AuditNeedsExport AuditEventsLost AuditFullOfOfficers", "",           \
      "the audit trail [needs an export](guides/audit.md#how-long-events-are-kept), dropped "      \
      "unexported events, or is filling with officer events")                                      \
    X(EXPOSURE, "exposure", false, "SecretsExposed", "",                                           \
      "[a thief had](guides/reseal.md#replace-what-the-thief-had) keys, PINs or credentials that " \
      "are neither replaced nor acknowledged")                                                     \
    X(WORN_KEY, "worn_key", false, "KeyWorn", "",                                                  \
      "a key that still encrypts has reached half its [AES-GCM "                                   \
      "limit](guides/rotation.md#the-limit-of-aes-gcm)")                                           \
    X(DUPLICATE, "duplicate", false, "PeerRefused", "",                                            \
      "a [copy of the node](guides/operating.md#copies-of-machines) was refused in the last 10 "   \
      "minutes")                                                                                   \
    X(FORGOTTEN, "forgotten", false, "", "",                                                       \
      "[a firewall lost its state](guides/operating.md#firewalls-between-nodes) in the last 10 "   \
      "minutes")                                                                                   \
    X(PREFERRED, "preferred", false, "LeaderNotPreferred", "",                                     \
      "the leader is outside the first preferred region with a ready voter, or no voter in a "     \
      "preferred region can lead")                                                                 \
    X(FORWARDED, "forwarded", false, "", "",                                                       \
      "the command reaches a node only at an unlisted address, as through `ssh -L`, and relies "   \
      "on its report")                                                                             \
    X(REPAIR, "repair", false, "RepairImpossible", "",                                             \
      "repair is on, but no replica is ready to replace a voter")                                  \
    X(CLOCKS, "clocks", false, "ClockWrong", "ECLOCK", "the nodes' clocks differ")                 \
    X(VERSIONS, "versions", false, "", "EUNSUPPORTED", "the nodes' builds differ")                 \
    X(TIMING, "timing", false, "", "", "the nodes' settings of `timing` differ")                   \
    X(INVARIANT, "invariant", false, "", "",                                                       \
      "the owner has [no way back](guides/disasters.md#what-the-cluster-refuses)")                 \
    X(RESERVE, "reserve", false, "", "", "fewer nodes can fail than `--can-lose` asks for")        \
    FINDING_FLAGS(X)

/* The warnings that follow directly from the flag of base/node_flag.h with the same name. Their
 * rows continue with: what, brief, plural, advice. The first two follow the node's name, and the
 * plural follows "12 replicas". NAME in the advice stands for the node. */
#define FINDING_FLAGS(X)                                                                           \
    X(UNRECORDED, "unrecorded", true, "DiskLow", "EUNRECORDED",                                    \
      "the node cannot write its usage log",                                                       \
      "cannot write its usage log, and refuses any use or hand-out that needs it",                 \
      "cannot record uses", "cannot write their usage logs",                                       \
      "see its log, and make space for its data directory or mend its disk")                       \
    X(OVERLOADED, "overloaded", true, "RefusesRequests Overloaded", "EBUSY ETIMEOUT",              \
      "the node refuses requests that it cannot finish in time, or a flood keeps its queue long, " \
      "or either happened in the last 10 seconds",                                                 \
      "is overloaded, and delays or refuses the requests of its busiest users", "overloaded",      \
      "are overloaded",                                                                            \
      "add nodes or processors, or send less; the metric quadhsm_operations_total shows the load " \
      "of each partition")                                                                         \
    X(USES_UNEXPORTED, "uses_unexported", false, "UsesNeedExport", "",                             \
      "uses of keys that nobody has exported fill 80 % of the node's [usage "                      \
      "log](guides/audit.md), which drops the oldest ones when it is full",                        \
      "has a usage log that is almost full of unexported uses of keys, and drops the oldest ones " \
      "at audit.keep_mb",                                                                          \
      "needs an export of its uses", "have usage logs that need an export",                        \
      "run `quadhsm audit export FILE`; to keep more uses, raise audit.keep_mb in its "            \
      "configuration")                                                                             \
    X(REFUSES_CONNECTIONS, "refuses_connections", false, "Overloaded", "ECONN EBUSY",              \
      "the node has refused a connection in the last 10 seconds, because of `limits.connections` " \
      "or `limits.connections_per_client`",                                                        \
      "has refused connections of clients, because they are above its limits",                     \
      "refuses connections", "refuse connections of clients",                                      \
      "see its log, which names the address and the limit; stop the program that opens too many, " \
      "or raise that limit in the node's configuration")                                           \
    X(REQUESTS_FAIL, "requests_fail", false, "OperationsFail", "ENOMEM ESYSTEM EIO ECORRUPT",      \
      "a request has failed in the last 10 seconds, because of the node's memory, its system or "  \
      "its data",                                                                                  \
      "has failed at requests, because of its memory, its system or its data",                     \
      "fails at requests", "fail at requests",                                                     \
      "read its log and check its memory, and report the fault with `quadhsm support` if neither " \
      "says why")                                                                                  \
    X(DAMAGED_RECORDS, "damaged_records", false, "RecordsDamaged", "ENOTFOUND ECORRUPT",           \
      "the node has met keys or other records that it cannot open since it was unlocked, and "     \
      "leaves them out",                                                                           \
      "has records that do not open, and leaves these keys, users or clients out",                 \
      "has damaged records", "have damaged records",                                               \
      "see its log, which names the keys; if no other node has this finding, stop it and run "     \
      "`quadhsm node replace NAME`, and otherwise restore the keys from a backup")

/* X(kind, name, meaning) for the notices of notices.h. The names are in JSON, and never change. */
#define NOTICE_KINDS(X)                                                                            \
    X(ZERO_IV, "zero_iv",                                                                          \
      "a key that still encrypts has repeated an IV of zeroes with AES-GCM or AES-CCM")            \
    X(ZERO_IV_MORE, "zero_iv_more", "there are more such keys than the status lists")              \
    X(NO_LOGIN, "no_login", "keys can be used without a login")                                    \
    X(EXTRACTABLE, "extractable", "keys can be exported")                                          \
    X(HAND_OUT, "hand_out", "keys can be handed out to programs")                                  \
    X(UNFIXED_KEYS, "unfixed_keys", "a partition lacks [the rule](guides/rules.md) `fixed-keys`")  \
    X(SHARED_PIN, "shared_pin",                                                                    \
      "a shared PIN can use all keys beside [limited users](guides/rights.md)")                    \
    X(LIBP11, "libp11",                                                                            \
      "a public or private key is neither RSA nor EC, so OpenSSL's engine libp11 0.4.12 finds no " \
      "key in its partition")                                                                      \
    X(KEYS_NOT_COUNTED, "keys_not_counted",                                                        \
      "the client is no administrator's, or the nodes are too old to count keys")                  \
    X(FORMAT_HELD, "format_held",                                                                  \
      "a [hold](upgrading.md#hold-the-format) has kept a newer format back for 14 days")

#endif
