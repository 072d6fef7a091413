"""Writes the test of the alert rules that "promtool test rules" reads: each fault, as the metrics of a cluster show it,
raises one alert and no other.

The cluster has five nodes in three regions. Alpha leads it. A fault changes some series of the healthy cluster or takes
them away, like those of a node that is dead.

usage: alerts.py RULES-FILE >TEST-FILE"""

import sys

NODES = {"a": ("alpha", "east"), "b": ("beta", "east"), "g": ("gamma", "west"), "d": ("delta", "west"),
         "o": ("omega", "north")}


def info(instance):
    return 'quadhsm_node_info{instance="%s",node="%s",region="%s",role="hsm"}' % (instance, *NODES[instance])


def up(seen_by, instance):
    return 'quadhsm_member_up{instance="%s",member="%s",region="%s",role="hsm"}' % (seen_by, *NODES[instance])


HEALTHY = {
    **{info(instance): "1" for instance in NODES},
    **{up("a", instance): "1" for instance in NODES},
    'quadhsm_leading{instance="a"}': "1",
    'quadhsm_leading{instance="b"}': "0",
    'quadhsm_has_leader{instance="a"}': "1",
    'quadhsm_has_leader{instance="b"}': "1",
}

GONE = None
SLOWER = "0.01x16 0.05x9"


def slow(*instances):
    """Both ends of a link measure its round trip."""
    return {'quadhsm_member_round_trip_seconds{instance="%s",member="%s"}' % (one, NODES[other][0]):
            SLOWER if (one in instances) != (other in instances) else "0.01"
            for one in NODES for other in NODES if one != other}


# What happened, the alert, and the series that differ. "10m" is when the alert must be there, unless said otherwise.
FAULTS = [
    ("nothing", None, {}),
    ("a dead node", "MemberDown", {up("a", "b"): "0", info("b"): GONE}),
    ("a node that is cut off, and calls the others dead", "MemberDown",
     {up("a", "d"): "0", up("d", "a"): "0", up("d", "b"): "0", 'quadhsm_leading{instance="d"}': "0",
      'quadhsm_has_leader{instance="d"}': "0"}),
    ("a dead region", "RegionDown", {up("a", "g"): "0", up("a", "d"): "0", info("g"): GONE, info("d"): GONE}),
    ("no majority", "NoMajority",
     {up("a", "b"): "0", up("a", "g"): "0", up("a", "d"): "0", 'quadhsm_leading{instance="a"}': "0",
      'quadhsm_has_leader{instance="a"}': "0", 'quadhsm_has_leader{instance="b"}': GONE,
      info("b"): GONE, info("g"): GONE, info("d"): GONE}),
    ("no node at all", "NoMetrics", {series: GONE for series in HEALTHY}),
    ("a damaged history", "HistoryDamaged", {'quadhsm_history_fault{instance="b",fault="differs"}': "1"}),
    ("a node that lacks changes", "MemberBehind",
     {'quadhsm_member_behind_entries{instance="a",member="gamma"}': "20000"}),
    ("a network that becomes slow", "SlowNetwork",
     {'quadhsm_member_round_trip_seconds{instance="a",member="gamma"}': SLOWER}, "22m"),
    ("a region that becomes slow", "SlowNetwork", slow("g", "d"), "22m"),
    ("the leader's region becomes slow", "SlowNetwork", slow("a", "b"), "22m"),
    ("one node's network becomes slow", "SlowNetwork", slow("g"), "22m"),
    ("a node that stays drained", "MemberDrained",
     {'quadhsm_member_drained{instance="a",member="gamma"}': "1"}, "13h"),
    ("a node that Prometheus does not reach", "NotScraped", {info("b"): GONE}),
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
    ("operations that fail", "OperationsFail",
     {'quadhsm_operations_total{instance="b",operation="sign",partition="apps",outcome="failed"}': "0+5"}, "12m"),
    ("too many requests", "Overloaded", {'quadhsm_workers_waiting_requests{instance="b"}': "5000"}),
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
    ("a role that is locked for a client", "RoleLocked",
     {'quadhsm_role_locked{instance="a",partition="apps",role="co"}': "0",
      'quadhsm_role_locked_clients{instance="a",partition="apps",role="co"}': "1",
      'quadhsm_wrong_pins_total{instance="a",partition="apps"}': "0+5"}),
    ("an application with an old PIN", "WrongPins",
     {'quadhsm_role_locked{instance="a",partition="apps",role="co"}': "0",
      'quadhsm_wrong_pins_total{instance="a",partition="apps"}': "0+5"}),
    ("a partition that is almost full", "PartitionFull",
     {'quadhsm_partition_objects{instance="a",partition="apps"}': "95",
      'quadhsm_partition_objects_limit{instance="a",partition="apps"}': "100"}),
    ("a store that is almost full", "StoreFull",
     {'quadhsm_store_bytes{instance="a"}': "80", 'quadhsm_store_limit_bytes{instance="a"}': "100"}),
    ("one of two power supplies", "Hardware",
     {'quadhsm_hardware_power_supply_online{instance="b",supply="psu1",type="Mains"}': "0",
      'quadhsm_hardware_power_supply_online{instance="b",supply="psu2",type="Mains"}': "1"}),
    ("an alarm of a fan", "Hardware", {'quadhsm_hardware_alarm{instance="b",chip="hwmon0",sensor="fan1"}': "1"}),
]


def main(rules):
    print("rule_files: ['%s']\nevaluation_interval: 1m\ntests:" % rules)
    for what, alert, changes, *time in FAULTS:
        time = time[0] if time else "10m"
        print("  - name: %s\n    interval: 1m\n    input_series:" % what)
        for series, values in {**HEALTHY, **changes}.items():
            if values is not GONE:
                values += "" if "x" in values else "x800" if time == "13h" else "x25"
                print("      - {series: '%s', values: '%s'}" % (series, values))
        print("    promql_expr_test:\n      - expr: count by (alertname) (ALERTS{alertstate=\"firing\"})")
        print("        eval_time: %s" % time)
        if alert:
            print("        exp_samples: [{labels: '{alertname=\"Quadhsm%s\"}', value: 1}]" % alert)


main(sys.argv[1])
