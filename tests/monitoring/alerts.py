"""Writes the test of the alert rules that "promtool test rules" reads: each fault, as the metrics of a cluster show it,
raises one alert and no other.

The cluster has five nodes in three regions. Alpha leads it, and omega is a witness. A fault changes some series of the
healthy cluster or takes them away, like those of a node that is dead. A second cluster with the same names is in the same
Prometheus. It stays healthy, and must neither hide the fault nor share the alert. Each fault is tested again with the
metrics of a released build, which has no verdict, unless only the verdict shows it.

The tests that last for hours are in a file of their own, whose rules are evaluated only every 30 minutes.

usage: alerts.py minutes|hours RULES-FILE GUIDE FINDINGS-HEADER >TEST-FILE"""

import json
import re
import sys

NODES = {"a": ("alpha", "east"), "b": ("beta", "east"), "g": ("gamma", "west"), "d": ("delta", "west"),
         "o": ("omega", "north")}
REPLICAS = {"r": ("rho", "south"), "s": ("sigma", "south")}
MEMBERS = {**NODES, **REPLICAS}


def role(instance):
    return "witness" if instance == "o" else "replica" if instance in REPLICAS else "hsm"


def info(instance):
    return 'quadhsm_node_info{instance="%s",node="%s",region="%s",role="%s"}' % (instance, *MEMBERS[instance], role(instance))


def up(seen_by, instance):
    return 'quadhsm_member_up{instance="%s",member="%s",region="%s",role="%s"}' % (
        seen_by, *MEMBERS[instance], role(instance))


def finding(seen_by, kind, member="", peer=""):
    labels = "".join(',%s="%s"' % label for label in (("member", member), ("peer", peer)) if label[1])
    return {'quadhsm_finding{instance="%s",finding="%s"%s}' % (seen_by, kind, labels): "1"}


def health(instance, verdict):
    return {'quadhsm_health{instance="%s",health="%s"}' % (instance, name): str(int(name == verdict))
            for name in ("healthy", "degraded", "no leader", "no quorum")}


def unread(*instances, values=None):
    """Prometheus gets nothing from these nodes, or only @values."""
    return {series: values and values.replace("V", value) for series, value in HEALTHY.items()
            if re.search('instance="[%s]"' % "".join(instances), series)}


HEALTHY = {
    **{info(instance): "1" for instance in NODES},
    **{up("a", instance): "1" for instance in NODES},
    **health("a", "healthy"),
    **health("b", "healthy"),
    'quadhsm_cluster_info{instance="a",id="1"}': "1",
    'quadhsm_leading{instance="a"}': "1",
    'quadhsm_leading{instance="b"}': "0",
    'quadhsm_has_leader{instance="a"}': "1",
    'quadhsm_has_leader{instance="b"}': "1",
}
VERDICT = re.compile(r"quadhsm_(health|finding|cluster_info|member_catch_up)")

GONE = None
ENDS = "Vx2 stale"
SLOWER = "0.01x16 0.05x9"


def trail(instance, unexported=0, lost=0, held=0):
    values = {"events_max": 1000, "officer_events_max": 100, "unexported_events": unexported, "lost_events": lost,
              "held_events": held}
    return {'quadhsm_audit_%s{instance="%s"}' % (name, instance): str(value) for name, value in values.items()}


def slow(*instances):
    """Both ends of a link measure its round trip."""
    return {'quadhsm_member_round_trip_seconds{instance="%s",member="%s"}' % (one, NODES[other][0]):
            SLOWER if (one in instances) != (other in instances) else "0.01"
            for one in NODES for other in NODES if one != other}


def witness_clock(**seen):
    """Each node has a difference to the witness, which is no target, and an error of its own."""
    series = unread("o")
    for instance, (difference, error) in seen.items():
        series['quadhsm_member_clock_difference_seconds{instance="%s",member="omega"}' % instance] = str(difference)
        series['quadhsm_clock_error_seconds{instance="%s"}' % instance] = str(error)
    return series


# What happened, the alert, and the series that differ. "10m" is when the alert must be there, unless said otherwise.
FAULTS = [
    ("nothing", None, {}),
    ("a dead node", "MemberDown", {up("a", "b"): "0", **unread("b"), **finding("a", "down", "beta")}),
    ("a node that is cut off, and calls the others dead", "MemberDown",
     {up("a", "d"): "0", up("d", "a"): "0", up("d", "b"): "0", 'quadhsm_leading{instance="d"}': "0",
      'quadhsm_has_leader{instance="d"}': "0", **finding("a", "silent", "delta"), **finding("d", "silent", "alpha"),
      **health("d", "no quorum"), **finding("d", "no_quorum")}),
    ("a dead region", "RegionDown",
     {up("a", "g"): "0", up("a", "d"): "0", **unread("g", "d"), **finding("a", "down", "gamma"),
      **finding("a", "down", "delta"), **finding("a", "region_lost")}),
    ("no majority", "NoMajority",
     {up("a", "b"): "0", up("a", "g"): "0", up("a", "d"): "0", 'quadhsm_leading{instance="a"}': "0",
      'quadhsm_has_leader{instance="a"}': "0", **unread("b", "g", "d"), **health("a", "no quorum"),
      **finding("a", "no_quorum"), **finding("a", "down", "beta")}),
    ("a gateway that works", None, {'up{instance="w",service="quadhsm-gateway"}': "1", 'quadhsm_gateway_healthy{instance="w"}': "1"}),
    ("a gateway that has never answered", "GatewayDown", {'up{instance="w",service="quadhsm-gateway"}': "0"}),
    ("a gateway without the label dies", "GatewayDown",
     {'up{instance="w"}': "1x2 0x25", 'quadhsm_gateway_info{instance="w"}': "1x2 stale"}),
    ("a gateway without metrics dies", "GatewayMissing", finding("a", "gateway"), "10m"),
    ("a gateway with metrics dies", "GatewayDown", {'up{instance="w",service="quadhsm-gateway"}': "0", **finding("a", "gateway")}),
    ("a gateway that reaches no node", "GatewayCutOff", {'quadhsm_gateway_healthy{instance="w"}': "0"}),
    ("a gateway's certificate ends", "GatewayCertificate",
     {'quadhsm_gateway_certificate_expiry_timestamp_seconds{instance="w",protocol="kmip"}': "86400"}),
    ("a gateway's new certificate is broken", "GatewayCertificate",
     {'quadhsm_gateway_certificate_reload_failed{instance="w",protocol="kmip"}': "1"}),
    ("a cluster that dies", "NoMetrics", unread(*NODES, values=ENDS)),
    ("a cluster that has been dead for hours", "NoMetrics",
     {**unread(*NODES, values=ENDS), 'up{instance="a"}': "1x2 0x25"}, "4h"),
    ("a cluster that was taken out of Prometheus", None,
     {**unread(*NODES, values=ENDS), 'up{instance="a"}': "1x2 stale"}, "4h"),
    ("a cluster that has never answered", "NoMetrics", {**unread(*NODES), 'up{instance="a",service="quadhsm"}': "0"}),
    ("a witness that is no target, as in the guide", None, unread("o")),
    ("a witness that no longer answers Prometheus", "NotScraped",
     {**unread("o", values=ENDS), 'up{instance="o"}': "1x2 0x25"}, "12m"),
    ("a damaged history", "HistoryDamaged", {'quadhsm_history_fault{instance="b",fault="differs"}': "1"}),
    ("a node that lacks changes", "MemberBehind",
     {'quadhsm_member_behind_entries{instance="a",member="gamma"}': "20000"}),
    ("a network that becomes slow", "SlowNetwork",
     {'quadhsm_member_round_trip_seconds{instance="a",member="gamma"}': SLOWER}, "22m"),
    ("a region that becomes slow", "SlowNetwork", slow("g", "d"), "22m"),
    ("the leader's region becomes slow", "SlowNetwork", slow("a", "b"), "22m"),
    ("one node's network becomes slow", "SlowNetwork", slow("g"), "22m"),
    ("a node that stays drained", "MemberDrained",
     {'quadhsm_member_drained{instance="a",member="gamma"}': "1", **finding("a", "drained", "gamma")}, "13h"),
    ("a node that Prometheus does not reach", "NotScraped", unread("b")),
    ("a node that hangs, although it answers the others", "NodeHangs",
     {'quadhsm_control_age_seconds{instance="b"}': "60"}),
    ("a locked node", "NodeLocked", {'quadhsm_node_state{instance="b",state="locked"}': "1"}),
    ("a disk that fills up, as two nodes see it", "DiskLow",
     {'quadhsm_member_disk_low{instance="a",member="beta"}': "1",
      'quadhsm_member_disk_low{instance="b",member="beta"}': "1"}),
    ("a slow disk", "DiskSlow",
     {'quadhsm_log_write_duration_seconds_bucket{instance="b",le="0.25"}': "0",
      'quadhsm_log_write_duration_seconds_bucket{instance="b",le="0.5"}': "0+10",
      'quadhsm_log_write_duration_seconds_bucket{instance="b",le="+Inf"}': "0+10"}, "12m"),
    ("a wrong clock", "ClockWrong", {'quadhsm_clock_error_seconds{instance="b"}': "-90"}),
    ("a wrong clock at a witness", "ClockWrong", witness_clock(a=(-3599, 0), b=(-3599, 0))),
    ("a wrong clock, to which the witness seems wrong", "ClockWrong", witness_clock(b=(-90, -90))),
    ("a witness whose clock is near enough", None, witness_clock(a=(4, 0), b=(6, 0))),
    ("operations that fail", "OperationsFail",
     {'quadhsm_operations_total{instance="b",operation="sign",partition="apps",outcome="failed"}': "0+5"}, "12m"),
    ("too many requests", "Overloaded", {'quadhsm_workers_waiting_requests{instance="b"}': "5000"}),
    ("a client with too many connections", "Overloaded", finding("a", "refuses_connections", "beta"), "10m"),
    ("too many connections", "Overloaded",
     {'quadhsm_connections{instance="b"}': "4000", 'quadhsm_connections_limit{instance="b"}': "4096"}),
    ("a client's certificate that ends", "CertificateEnds",
     {'quadhsm_certificate_expiry_timestamp_seconds{instance="a",certificate="client"}': "2000000",
      'quadhsm_certificate_expiry_timestamp_seconds{instance="b",certificate="client"}': "2000000",
      'quadhsm_certificate_expiry_timestamp_seconds{instance="a",certificate="node"}': "9000000"}),
    ("a daily backup, which a node that is cut off has missed", None,
     {'quadhsm_backup_age_seconds{instance="a"}': "172799", 'quadhsm_backup_age_seconds{instance="b"}': "900000"}),
    ("backups that have stopped", "BackupsStopped",
     {'quadhsm_backup_age_seconds{instance="a"}': "172800", 'quadhsm_backup_age_seconds{instance="b"}': "172801"}),
    ("a backup with a clock that was ahead", "BackupsStopped", {'quadhsm_backup_age_seconds{instance="a"}': "-900000"}),
    ("new backups, whose copies have stopped", "BackupsStopped",
     {'quadhsm_backup_age_seconds{instance="a"}': "60", 'quadhsm_backup_copy_age_seconds{instance="a"}': "172800"}),
    ("backups that stay on the nodes", "BackupsNotCopied",
     {**{series: values + "x100" for series, values in HEALTHY.items() if "x" not in values},
      'quadhsm_backup_age_seconds{instance="a"}': "60x100"}, "49h"),
    ("a full destination", "BackupCopyFailed", {'quadhsm_backup_copy_failing{instance="a"}': "1"}),
    ("an export of the trail, which a node that is cut off has missed", None,
     {**trail("a", unexported=799, held=79), **trail("b", unexported=1100, lost=100)}),
    ("a trail that was not exported", "AuditNeedsExport", trail("a", unexported=800)),
    ("a trail that has dropped such events", "AuditEventsLost", trail("a", unexported=1001, lost=1)),
    ("an officer who fills the trail", "AuditFullOfOfficers", trail("a", held=80)),
    ("a role that is locked for a client", "RoleLocked",
     {**finding("a", "pin_locked"), 'quadhsm_role_locked{instance="a",partition="apps",role="co"}': "0",
      'quadhsm_role_locked_clients{instance="a",partition="apps",role="co"}': "1",
      'quadhsm_wrong_pins_total{instance="a",partition="apps"}': "0+5"}),
    ("an application with an old PIN", "WrongPins",
     {'quadhsm_role_locked{instance="a",partition="apps",role="co"}': "0",
      'quadhsm_wrong_pins_total{instance="a",partition="apps"}': "0+5"}),
    ("a partition that is almost full", "PartitionFull",
     {'quadhsm_partition_objects{instance="a",partition="apps"}': "95",
      'quadhsm_partition_objects_limit{instance="a",partition="apps"}': "100"}),
    ("a restore that has stopped", "PartitionClosed",
     {'quadhsm_partition_closed{instance="a",partition="apps"}': "1",
      'quadhsm_partition_closed{instance="a",partition="web"}': "0"}),
    ("a node that has missed the end of a restore", None,
     {'quadhsm_partition_closed{instance="a",partition="apps"}': "0",
      'quadhsm_partition_closed{instance="b",partition="apps"}': "1"}),
    ("a store that is full", "StoreFull",
     {'quadhsm_store_bytes{instance="a"}': "100", 'quadhsm_store_limit_bytes{instance="a"}': "100",
      **finding("a", "store_full")}),
    ("a store that is almost full", "StoreFull",
     {'quadhsm_store_bytes{instance="a"}': "80", 'quadhsm_store_limit_bytes{instance="a"}': "100"}),
    ("one of two power supplies", "Hardware",
     {'quadhsm_hardware_power_supply_online{instance="b",supply="psu1",type="Mains"}': "0",
      'quadhsm_hardware_power_supply_online{instance="b",supply="psu2",type="Mains"}': "1"}),
    ("an alarm of a fan", "Hardware", {'quadhsm_hardware_alarm{instance="b",chip="hwmon0",sensor="fan1"}': "1"}),
]

# Only nodes with a verdict show these faults. The last field is the summary of the alert.
JUDGED = [
    ("a frozen node", "MemberDown", {up("a", "b"): "0", **unread("b"), **finding("a", "silent", "beta")},
     "Node beta does not answer the others, although its connections are open"),
    ("a dead node, and a leader that Prometheus has never read", "MemberDown",
     {**{series: GONE for series in unread("a") if series != info("a")}, up("b", "g"): "0", **unread("g"),
      **finding("b", "down", "gamma")}, "Node gamma does not answer the others"),
    ("a link of the leader", "LinkCut",
     {up("a", "g"): "0", **finding("a", "link_cut", "alpha", "gamma"), **finding("b", "link_cut", "alpha", "gamma"),
      **finding("g", "no_leader")}, "The link between alpha and gamma is cut"),
    ("one direction of a link", "LinkCut", finding("a", "link_one_way", "beta", "gamma"),
     "Node beta is heard, but does not hear gamma"),
    ("a disk that was rolled back", "PeerRefused", finding("a", "refused", "beta"), "Node beta is refused by its peers"),
    ("a copy of a machine", "PeerRefused", finding("a", "duplicate", "beta"), "A copy of node beta is refused by its peers"),
    ("a closed peer port", "LinkCut", finding("a", "deaf", "beta"), "Node beta is heard, but does not hear any other node"),
    ("a stalled disk, which also stops the node's metrics", "DiskStalled",
     {**unread("b"), **finding("a", "disk_stalled", "beta"), **finding("a", "behind", "beta"),
      'quadhsm_member_behind_entries{instance="a",member="beta"}': "20000"}, "The disk of node beta has stalled"),
    ("a node that has started on a full disk, so that its peers miss it", "DiskFault",
     {up("a", "b"): "0", **finding("a", "down", "beta"), **finding("b", "disk_fault", "beta"), **finding("b", "disk_full", "beta"),
      **health("b", "no quorum"), 'quadhsm_has_leader{instance="b"}': "0"}, "Node beta cannot write to its disk"),
    ("a majority that needs a full disk", "DiskFault",
     {**health("a", "no quorum"), **health("b", "no quorum"), **finding("a", "disk_fault", "beta"),
      'quadhsm_member_voter{instance="a",member="beta"}': "1"}, "Node beta cannot write to its disk"),
    ("no majority with space", "NoSpace", finding("a", "no_space"),
     "Changes that grow the store are refused, because no majority of the voters has disk space"),
    ("a faulty processor", "ComputesWrongly", {**finding("a", "wrong_results", "beta"), **finding("b", "wrong_results", "beta")},
     "Node beta has computed wrong results"),
    ("secrets that a thief had", "SecretsExposed", finding("a", "exposure"),
     "Keys, PINs or credentials that a stolen node had are still in use"),
    ("a member on a stolen host", "StolenMember", finding("a", "stolen"), "A stolen host is a member"),
    ("secrets that nobody has confirmed", "SecretsPending", finding("a", "secrets_pending"),
     "A new recovery secret or new unlock shares are not handed out"),
    ("a key near the limit of AES-GCM", "KeyWorn", finding("a", "worn_key"), "A key has used half of the AES-GCM encryptions "
     "that are safe with random IVs"),
    ("a key that does not open", "RecordsDamaged", finding("a", "damaged_records", "beta"),
     "Node beta has keys or other records that do not open"),
    ("a crash", "NodeCrashed", finding("a", "crashed", "beta"), "Node beta has crashed"),
    ("a quarantine", "NodeCrashed", finding("a", "quarantine", "beta"),
     "Node beta has crashed repeatedly, and refuses the requests of one caller"),
    ("a failed self-test", "ComputesWrongly", finding("a", "self_test", "beta"), "Node beta has failed a self-test"),
    ("a credential that ends", "CredentialNeedsCare", finding("a", "credential_ends"),
     "A program's credential has the finding credential_ends"),
    ("a late refresh", "CredentialNeedsCare", finding("a", "issuer_late"), "A program's credential has the finding issuer_late"),
    ("a locked user", "UserLocked", finding("a", "pin_locked"), "A user is locked after wrong passwords"),
    ("a full usage log", "UsesNeedExport", finding("a", "uses_unexported", "beta"),
     "Node beta is about to drop uses of keys that nobody has exported"),
    ("a last try", "CredentialNeedsCare", finding("a", "pin_last_try"), "A program's credential has the finding pin_last_try"),
    ("a replaced gateway", "GatewayLacksUsers", finding("a", "gateway_users"), "Users have lost a gateway that was revoked"),
    ("a late rotation", "RotationOverdue", finding("a", "rotation_overdue"), "A scheduled rotation of a key is overdue"),
    ("a node that catches up", "MemberCatchingUp",
     {**finding("a", "catching_up", "gamma"), **finding("a", "behind", "gamma"),
      'quadhsm_member_behind_entries{instance="a",member="gamma"}': "20000",
      'quadhsm_member_catch_up_ratio{instance="a",member="gamma"}': "0.25",
      'quadhsm_member_catch_up_left_seconds{instance="a",member="gamma"}': "90"},
     "Node gamma is catching up (25%, about 1m 30s left)"),
    ("a node that gets heartbeats, but no entries", "NoProgress", finding("a", "no_progress", "gamma", "alpha"),
     "Node gamma answers, but exchanges no changes with the leader"),
    ("a node that stays behind", "MemberBehind",
     {**finding("a", "behind", "gamma"), 'quadhsm_member_behind_entries{instance="a",member="gamma"}': "1000"},
     "Node gamma lacks 1000 changes"),
    ("a tunnel with a wrong MTU", "PathNarrow", finding("a", "narrow_path", "beta"), "A path between nodes drops large packets"),
    ("a name server that fails", "NamesUnresolved", {**finding("a", "unresolved", "beta"), **finding("b", "unresolved", "alpha")},
     "Host names of nodes do not resolve at alpha beta"),
    ("a locked node, which refuses TLS", "NodeLocked", {**unread("b"), **finding("a", "locked", "beta")},
     "Node beta is locked and cannot use keys"),
    ("a locked node that Prometheus reads", "NodeLocked",
     {'quadhsm_node_state{instance="b",state="locked"}': "1", **finding("a", "locked", "beta")},
     "Node beta is locked and cannot use keys"),
    ("only the witness is left", "NoKeys",
     {**unread("a", "b", "g", "d"), 'quadhsm_has_leader{instance="o"}': "0", **health("o", "no quorum"),
      **finding("o", "no_keys")}, "No node is ready to use keys"),
    ("a leader that cannot store changes", "NoMajority",
     {**health("a", "no leader"), **health("b", "no leader"), **finding("a", "no_leader")},
     "Keys can be used but not changed, because no majority of the voters answers"),
    ("a lost majority under max-staleness", "NoMajority",
     {**health("a", "no quorum"), **health("b", "no quorum"), **finding("a", "max_staleness")},
     "Changes wait and max-staleness refuses keys, because no majority of the voters answers"),
    ("two clusters with one label", "ClustersMixed", {'quadhsm_cluster_info{instance="x",id="2"}': "1"},
     "Prometheus takes 2 clusters for one, so a healthy one hides the faults of another"),
    ("a control thread that hangs", "NodeHangs", finding("b", "hangs", "beta"), "Node beta hangs"),
    ("overload", "RefusesRequests", finding("a", "overloaded", "beta"), "Node beta is overloaded and delays or refuses requests"),
    ("an import over a thin line", "Congested", finding("a", "congested", "alpha"),
     "More changes arrive than the line between the nodes or their disks carry"),
    ("a frozen cluster", "Frozen", finding("a", "frozen"), "The cluster is frozen, and refuses changes"),
    *[(kind, "DiskLow", finding("a", kind, "beta"), "The disk of node beta is almost full, or its usage log fails")
      for kind in ("disk_full", "unrecorded")],
    *[(kind, "HistoryDamaged", finding("a", kind), "The history of the cluster is damaged (%s)" % kind.split("_")[-1])
      for kind in ("history_lost", "history_damaged", "forged")],
    *[(kind, "MemberNotReady", finding("a", kind, "beta"), "Node beta is no working member of the cluster (%s)" % kind)
      for kind in ("stale", "starting", "stopping", "joining", "demoting", "leaving", "left_out", "doubtful")],
]


def replicas(*running):
    """A replica has series only for the voters and for itself."""
    series = {up("a", instance): str(int(instance in running)) for instance in REPLICAS}
    for instance in running:
        series.update({info(instance): "1", 'quadhsm_has_leader{instance="%s"}' % instance: "1", **health(instance, "healthy"),
                       **{up(instance, other): "1" for other in (*NODES, instance)}})
    return series


# Released builds have no replicas, and no settings for them.
PLACED = [
    ("healthy replicas", None, replicas("r", "s")),
    ("a dead replica", "MemberDown", {**replicas("r"), **finding("a", "down", "sigma"), **finding("r", "down", "sigma")}),
    ("a replica that is cut off, and sees no majority", "MemberDown",
     {**replicas("r", "s"), up("a", "s"): "0", **finding("a", "silent", "sigma"), **{up("s", other): "0" for other in NODES},
      'quadhsm_has_leader{instance="s"}': "0", **health("s", "no quorum"), **finding("s", "no_quorum"),
      **finding("s", "silent", "alpha")}),
    ("a dead region with all replicas, while repair is on", "RegionDown",
     {**replicas(), **health("a", "degraded"), **finding("a", "down", "rho"), **finding("a", "down", "sigma"),
      **finding("a", "repair")}),
    ("a replica that is left out, and runs locked", "MemberNotReady",
     {**replicas("r", "s"), up("a", "s"): "0", **finding("a", "left_out", "sigma"), 'quadhsm_has_leader{instance="s"}': "0",
      'quadhsm_node_state{instance="s",state="locked"}': "1"}),
    ("a region that is left out", "MemberNotReady",
     {**replicas(), **finding("a", "left_out", "rho"), **finding("a", "left_out", "sigma")}, "10m", False, 2),
    ("repair without a replica", "RepairImpossible", finding("a", "repair")),
    ("a leader that waits before it moves", None, finding("a", "preferred", "alpha"), "12m"),
    ("a leader that does not move", "LeaderNotPreferred", finding("a", "preferred", "alpha"), "17m"),
]

# Only the command finds these, because it asks each node from its own machine.
NOT_ON_NODES = {"cut_off", "unreachable_here", "unresolved_here"}
STEP = {"m": "1m", "h": "30m"}


def in_cluster(name, all_series):
    return {series.replace("{", '{cluster="%s",' % name): values for series, values in all_series.items()}


def case(what, all_series, time, alert, cluster, count=1):
    labels = '{alertname="Quadhsm%s"%s}' % (alert, ',cluster="%s"' % cluster if cluster else "")
    return {"name": what, "interval": STEP[time[-1]],
            "input_series": [{"series": series, "values": values + ("" if "x" in values else "x26")}
                             for series, values in all_series.items() if values is not GONE],
            "promql_expr_test": [{"expr": 'count by (alertname, cluster) (ALERTS{alertstate="firing"})', "eval_time": time,
                                  "exp_samples": [{"labels": labels, "value": count}] if alert else []}]}


def beside_another(what, alert, changes, time="10m", released=False, count=1):
    own = {series: values for series, values in {**HEALTHY, **changes}.items() if not (released and VERDICT.match(series))}
    return case(what, {**in_cluster("one", own), **in_cluster("two", HEALTHY)}, time, alert, "one", count)


def with_summary(test, rule, summary):
    """Promtool compares all labels and annotations, so take those that are not in question from the rule."""
    found = [re.findall(r'(\w+)="([^"]*)"', series["series"]) for series in test["input_series"]]
    names = LABELS.get(rule["name"], ())
    labels = {"cluster": "one", "severity": rule["severity"]}
    for pairs in map(dict, found):
        if "finding" in pairs and (pairs["finding"] != "behind" or rule["name"] == "MemberBehind"):
            place = {name: region for name, region in NODES.values()}
            pairs.update(region=place.get(pairs.get("member")), role="hsm", fault=pairs["finding"].split("_")[-1])
            labels = {**{name: pairs[name] for name in names if name in pairs}, **labels}
    if rule["name"] == "NodeLocked" and any(("state", "locked") in pairs for pairs in found):
        labels.update(instance="b", state="locked")
    test["alert_rule_test"] = [{"alertname": "Quadhsm" + rule["name"], "eval_time": "10m", "exp_alerts": [
        {"exp_labels": labels, "exp_annotations": {"summary": summary, "action": rule["action"]}}]}]
    return test


# The labels that say where the fault is.
LABELS = {"MemberDown": ("member", "region", "role"), "LinkCut": ("finding", "member", "peer"),
          "MemberNotReady": ("finding", "member"), "ComputesWrongly": ("finding", "member"), "RefusesRequests": ("member",),
          "PeerRefused": ("finding", "member"), "NodeCrashed": ("finding", "member"),
          "NodeHangs": ("instance", "member"), "HistoryDamaged": ("fault",), "CredentialNeedsCare": ("finding",),
          **{name: ("member",) for name in ("DiskStalled", "DiskFault", "DiskLow", "MemberCatchingUp", "MemberBehind", "NoProgress",
                                           "NodeLocked", "UsesNeedExport", "RecordsDamaged")}}


def check_complete(rules, guide, header):
    tested = {fault[1] for fault in FAULTS + JUDGED + PLACED}
    for name in rules:
        if name not in tested or "`Quadhsm%s`" % name not in guide:
            sys.exit("Quadhsm%s needs a test and a row in the guide" % name)
    shown = set(re.findall(r'finding="(\w+)"', str([fault[2] for fault in FAULTS + JUDGED if fault[1]])))
    for kind, degrades in re.findall(r'X\(\w+, "(\w+)", (\w+),', header):
        if degrades == "true" and kind not in shown | NOT_ON_NODES:
            sys.exit("the finding %s degrades the cluster, so it needs an alert and a test" % kind)


def main(unit, rules_file, *others):
    text, guide, header = (open(path, encoding="utf-8").read() for path in (rules_file, *others))
    rules = {name: {"name": name, "severity": severity, "action": action} for name, severity, action in
             re.findall(r"alert: Quadhsm(\w+).*?severity: (\w+).*?action: ([^\n]*)", text, re.S)}
    check_complete(rules, guide, header)
    tests = [beside_another(*fault) for fault in FAULTS + PLACED]
    tests += [beside_another(fault[0] + ", released", *fault[1:], released=True)
              for fault in FAULTS if VERDICT.search(str(fault[2])) and len(fault) == 3]
    tests += [with_summary(beside_another(what, alert, changes), rules[alert], summary)
              for what, alert, changes, summary in JUDGED]
    tests += [
        case("no node at all", {}, "10m", "NoMetrics", ""),
        case("a cluster without a label dies", unread(*NODES, values=ENDS), "10m", "NoMetrics", ""),
        case("a cluster gets its label",
             {**unread(*NODES, values=ENDS), **in_cluster("one", unread(*NODES, values="_x3 Vx25"))}, "10m", None, ""),
    ]
    json.dump({"rule_files": [rules_file], "evaluation_interval": STEP[unit[0]],
               "group_eval_order": re.findall(r"- name: (\S+)", text),
               "tests": [test for test in tests if test["interval"] == STEP[unit[0]]]}, sys.stdout)


main(*sys.argv[1:])
