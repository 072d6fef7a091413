# Prometheus alerts for Quadhsm. doc/guides/monitoring.md says what to do about each.
#
# One fault raises one alert. What a fault brings with it does not: without a majority, for example, the dead
# nodes raise no alerts of their own. Give the nodes of each cluster a label "cluster" in the scrape configuration
# if one Prometheus watches several.

groups:
  - name: quadhsm-views
    rules:
      # Nodes that are cut off call the others dead. So the leader's word counts.
      - record: quadhsm:member_up
        expr: max by (cluster, member, region, role) (quadhsm_member_up and on (cluster, instance) quadhsm_leading == 1)
      # The name of each node that Prometheus reaches, for alerts about one node.
      - record: quadhsm:node
        expr: max by (cluster, instance, member) (label_replace(quadhsm_node_info, "member", "$1", "node", "(.*)"))
      # How many links to the nodes of a region take three times as long as before.
      - record: quadhsm:slow_links
        expr: |
          count by (cluster, region) (
            (quadhsm_member_round_trip_seconds > 0.02 > 3 * avg_over_time(quadhsm_member_round_trip_seconds[1d] offset 10m))
              * on (cluster, member) group_left (region) (quadhsm:member_up == 1))

  - name: quadhsm-cluster
    rules:
      - alert: QuadhsmNoMetrics
        expr: absent(quadhsm_node_info)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node of Quadhsm answers Prometheus
          action: Look whether the nodes run. If they do, look at the network and at the certificate of Prometheus.

      - alert: QuadhsmNoMajority
        expr: max by (cluster) (quadhsm_has_leader) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Keys can be used but not changed, because no majority of the nodes answers
          action: Start the nodes that are down. If they are lost for good, use "quadhsm cluster recover".

      - alert: QuadhsmRegionDown
        expr: |
          max by (cluster, region) (quadhsm:member_up) == 0
            and count by (cluster, region) (quadhsm:member_up) > 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: No node of region {{ $labels.region }} answers
          action: Look at the region's power and network, then start its nodes.

      - alert: QuadhsmMemberDown
        expr: |
          quadhsm:member_up == 0
            unless on (cluster, region)
              (max by (cluster, region) (quadhsm:member_up) == 0 and count by (cluster, region) (quadhsm:member_up) > 1)
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} does not answer the others
          action: Look whether quadhsmd runs there, then at the network. Replace the node if its machine is lost.

      - alert: QuadhsmHistoryDamaged
        expr: max by (cluster, fault) (quadhsm_history_fault) == 1
        labels: {severity: critical}
        annotations:
          summary: The history of the cluster is damaged ({{ $labels.fault }})
          action: Run "quadhsm cluster status" and do what it says, before anything else.

      - alert: QuadhsmMemberBehind
        expr: max by (cluster, member) (quadhsm_member_behind_entries) > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} lacks {{ $value }} changes
          action: Look at the node's disk, and at the bandwidth to it.

      # A slow region sees all others as slow. The alert names the region where most slow links end.
      - alert: QuadhsmSlowNetwork
        expr: quadhsm:slow_links == on (cluster) group_left max by (cluster) (quadhsm:slow_links)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Round trips to region {{ $labels.region }} take three times as long as before
          action: Look at the network between the regions. Changes take as long as the majority is away.

      - alert: QuadhsmMemberDrained
        expr: max by (cluster, member) (quadhsm_member_drained) == 1
        for: 12h
        labels: {severity: info}
        annotations:
          summary: Node {{ $labels.member }} has been drained for 12 hours
          action: When its maintenance is over, run "quadhsm node undrain {{ $labels.member }}".

  - name: quadhsm-node
    rules:
      - alert: QuadhsmNotScraped
        expr: quadhsm:member_up == 1 unless on (cluster, member) quadhsm:node
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} works, but Prometheus gets no metrics from it
          action: Look at "metrics" in the node's configuration, and at the targets of Prometheus.

      - alert: QuadhsmNodeHangs
        expr: |
          quadhsm_control_age_seconds * on (cluster, instance) group_left (member) quadhsm:node > 10
            unless on (cluster, member) quadhsm:member_up == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.member }} hangs
          action: Look at the node's disk. Restart the node if the disk works.

      - alert: QuadhsmNodeLocked
        expr: quadhsm_node_state{state="locked"} * on (cluster, instance) group_left (member) quadhsm:node == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} is locked and cannot use keys
          action: Run "quadhsm node unlock" there.

      - alert: QuadhsmDiskLow
        expr: max by (cluster, member) (quadhsm_member_disk_low) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The disk of node {{ $labels.member }} is almost full
          action: Make room where the node's data directory is. The node stops when the disk is full.

      - alert: QuadhsmDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(quadhsm_log_write_duration_seconds_bucket[5m])))
            * on (cluster, instance) group_left (member) quadhsm:node > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Writes to the disk of node {{ $labels.member }} take {{ $value | humanizeDuration }}
          action: Look for other programs that use the disk, and at the disk's health.

      - alert: QuadhsmClockWrong
        expr: quadhsm_clock_error_seconds * on (cluster, instance) group_left (member) quadhsm:node != 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: The clock of node {{ $labels.member }} differs from the others by {{ $value | humanizeDuration }}
          action: Look at the time service of the machine, for example with "timedatectl".

      - alert: QuadhsmOperationsFail
        expr: |
          sum by (cluster, instance) (rate(quadhsm_operations_total{outcome="failed"}[5m]))
            * on (cluster, instance) group_left (member) quadhsm:node > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} fails at what clients ask for
          action: Read the node's log. Run "quadhsm support" if it does not say why.

      - alert: QuadhsmOverloaded
        expr: |
          quadhsm_workers_waiting_requests * on (cluster, instance) group_left (member) quadhsm:node > 1000
            or quadhsm_connections / quadhsm_connections_limit * on (cluster, instance) group_left (member) quadhsm:node > 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} has more to do than it can
          action: Send clients to other nodes, add processors, or raise "limits" in the configuration.

  - name: quadhsm-owner
    rules:
      - alert: QuadhsmCertificateEnds
        expr: |
          min by (cluster, certificate) (quadhsm_certificate_expiry_timestamp_seconds) - time() < 30 * 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The certificate of a {{ $labels.certificate }} ends in {{ $value | humanizeDuration }}
          action: Certificates renew themselves, so something prevents it. "quadhsm cluster status" names the owner.

      # A cluster that never had a backup has no such series. The age is negative after a backup with a clock that was ahead.
      - alert: QuadhsmBackupsStopped
        expr: |
          min by (cluster) (abs(quadhsm_backup_age_seconds)) >= 2 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The date of the last backup is {{ $value | humanizeDuration }} away
          action: Run "quadhsm cluster backup", and look at "systemctl status quadhsm-backup.timer" on the nodes.

      - alert: QuadhsmRoleLocked
        expr: |
          max by (cluster, partition, role) (quadhsm_role_locked) == 1
            or max by (cluster, partition, role) (quadhsm_role_locked_clients) > 0
        labels: {severity: critical}
        annotations:
          summary: Role {{ $labels.role }}{{ with $labels.partition }} of partition {{ . }}{{ end }} is locked after wrong PINs
          action: Find out who tried. Then unlock it with "quadhsm role unlock".

      - alert: QuadhsmWrongPins
        expr: |
          sum by (cluster, partition) (increase(quadhsm_wrong_pins_total[5m])) > 10
            unless on (cluster, partition)
              (quadhsm_role_locked == 1 or quadhsm_role_locked_clients > 0)
        labels: {severity: warning}
        annotations:
          summary: Many logins to partition {{ $labels.partition }} fail
          action: Look for an application with an old PIN. "quadhsm audit" names the clients.

      - alert: QuadhsmPartitionFull
        expr: |
          max by (cluster, partition) (quadhsm_partition_objects / quadhsm_partition_objects_limit) > 0.9
        labels: {severity: warning}
        annotations:
          summary: Partition {{ $labels.partition }} has {{ $value | humanizePercentage }} of the objects that it can have
          action: Destroy keys that are not used any more, or move an application to a partition of its own.

      - alert: QuadhsmStoreFull
        expr: |
          max by (cluster) (quadhsm_store_bytes / quadhsm_store_limit_bytes) >= 0.8
        labels: {severity: warning}
        annotations:
          summary: The store has {{ $value | humanizePercentage }} of the size at which new objects are refused
          action: Delete and purge keys that are not used any more. "quadhsm cluster limits" shows whether the limit can be raised.

      - alert: QuadhsmHardware
        expr: |
          max by (cluster, instance) (quadhsm_hardware_alarm) * on (cluster, instance) group_left (member) quadhsm:node == 1
            or (1 - min by (cluster, instance) (quadhsm_hardware_power_supply_online{type!="Battery"}))
              * on (cluster, instance) group_left (member) quadhsm:node == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The hardware of node {{ $labels.member }} reports a fault
          action: Look at the machine's temperatures, fans and power supplies.
