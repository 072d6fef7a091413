# Prometheus alerts for Quadhsm. doc/alerts.md says what to do about each.
#
# One fault raises one alert. What a fault brings with it does not: without a majority, for example, the dead
# nodes raise no alerts of their own. Give the nodes of each cluster a label "cluster" in the scrape configuration.
#
# The nodes judge the cluster as "quadhsm cluster status" does, and export quadhsm_health and quadhsm_finding. Where a
# rule also reads other metrics about the same fault, it does so for older builds, which export neither.

groups:
  - name: quadhsm-views
    rules:
      # The name of each node that Prometheus reaches, for alerts about one node.
      - record: quadhsm:node
        expr: max by (cluster, instance, member) (label_replace(quadhsm_node_info, "member", "$1", "node", "(.*)"))
      # The nodes that have answered once, for as long as they are targets of Prometheus.
      - record: quadhsm:target
        expr: quadhsm:node or (last_over_time(quadhsm:target[1d]) and on (cluster, instance) up)
      # The clusters that should answer. A node that has just got its label "cluster" leaves no cluster behind.
      - record: quadhsm:cluster
        expr: |
          group by (cluster) (
            quadhsm:target or up{service="quadhsm"} or last_over_time(quadhsm_node_info{cluster!=""}[1h])
              or (last_over_time(quadhsm_node_info{cluster=""}[1h]) unless ignoring (cluster, service) quadhsm_node_info))
      # Nodes that are cut off call the others dead. So the leader's word counts, or else that of its followers.
      - record: quadhsm:judge
        expr: |
          (quadhsm_leading == 1 unless on (cluster, instance) quadhsm_control_age_seconds > 5)
            or on (cluster) (quadhsm_has_leader == 1 unless on (cluster, instance) quadhsm_control_age_seconds > 5)
      # What a member reports about itself counts from every node.
      - record: quadhsm:finding
        expr: |
          max by (cluster, finding, member, peer) (
            (quadhsm_finding and on (cluster, instance) quadhsm:judge)
              or quadhsm_finding{finding=~"locked|stale|starting|stopping|hangs|catching_up|unresolved|doubtful|disk_.*|history_.*"})
      # The findings of a cluster that has no fault.
      - record: quadhsm:upkeep
        expr: quadhsm:finding and on (cluster) (quadhsm_health{health="healthy"} == 1 and on (cluster, instance) quadhsm:judge)
      # A member that the leader does not hear is up if the verdict blames only a link.
      - record: quadhsm:member_up
        expr: |
          max by (cluster, member, region, role) (
            (
              (quadhsm_member_up * 0 + 1 and on (cluster, instance) quadhsm_health
                unless on (cluster, instance, member) quadhsm_finding{finding=~"down|silent|leaving|left_out"})
              or quadhsm_member_up
            ) and on (cluster, instance) quadhsm:judge)
      # Nobody should start a node that a recovery has left out. A node that has started on a full disk runs without peers.
      - record: quadhsm:member_wanted_up
        expr: quadhsm:member_up unless on (cluster, member) quadhsm:finding{finding=~"left_out|disk_fault"}
      # How many links to the nodes of a region take three times as long as before.
      - record: quadhsm:slow_links
        expr: |
          count by (cluster, region) (
            (quadhsm_member_round_trip_seconds > 0.02 > 3 * avg_over_time(quadhsm_member_round_trip_seconds[1d] offset 10m))
              * on (cluster, member) group_left (region) (quadhsm:member_up == 1))

  - name: quadhsm-cluster
    rules:
      - alert: QuadhsmNoMetrics
        expr: |
          (quadhsm:cluster unless on (cluster) quadhsm_node_info)
            or (absent(quadhsm_node_info) unless on () quadhsm:cluster)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node of Quadhsm{{ with $labels.cluster }} cluster {{ . }}{{ end }} answers Prometheus
          action: Look whether the nodes run and are unlocked. If so, look at the network and at the certificate of Prometheus.

      - alert: QuadhsmClustersMixed
        expr: count by (cluster) (group by (cluster, id) (quadhsm_cluster_info)) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Prometheus takes {{ $value }} clusters for one, so a healthy one hides the faults of another
          action: Give the targets of each cluster their own value of the label "cluster".

      - alert: QuadhsmNoKeys
        expr: |
          group by (cluster) (quadhsm_finding{finding="no_keys"})
            unless on (cluster) (quadhsm_has_leader unless on (cluster, instance) quadhsm_finding{finding="no_keys"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: No node is ready to use keys
          action: Start or unlock a node of role hsm. Under max-staleness, bring back a majority of the voters.

      - alert: QuadhsmNoMajority
        expr: |
          max by (cluster) (quadhsm_health{health=~"healthy|degraded"} or on (cluster, instance) quadhsm_has_leader) == 0
            and on (cluster) (quadhsm_has_leader unless on (cluster, instance) quadhsm_finding{finding="no_keys"})
            unless on (cluster) (quadhsm:finding{finding="disk_fault"} and on (cluster, member) quadhsm_member_voter == 1)
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ if printf "quadhsm_finding{finding='max_staleness',cluster=%q}" $labels.cluster | query -}}
            Changes wait and max-staleness refuses keys{{ else }}Keys can be used but not changed{{ end }}, because no majority
            of the voters answers
          action: Start the voters that are down, or mend the network between them. If they are lost for good, use "quadhsm cluster recover".

      - alert: QuadhsmRegionDown
        expr: |
          max by (cluster, region) (quadhsm:member_wanted_up) == 0
            and count by (cluster, region) (quadhsm:member_wanted_up) > 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: No node of region {{ $labels.region }} answers
          action: Look at the region's power and network, then start its nodes.

      - alert: QuadhsmMemberDown
        expr: |
          quadhsm:member_wanted_up == 0
            unless on (cluster, region)
              (max by (cluster, region) (quadhsm:member_wanted_up) == 0
                and count by (cluster, region) (quadhsm:member_wanted_up) > 1)
            unless on (cluster, member) quadhsm:finding{finding="disk_stalled"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: >-
            Node {{ $labels.member }} does not answer the others
            {{- with printf "quadhsm:finding{finding='silent',cluster=%q,member=%q}" $labels.cluster $labels.member | query -}}
            , although its connections are open{{ end }}
          action: Look whether quadhsmd runs there and is not frozen, then at the network. Replace the node if its machine is lost.

      - alert: QuadhsmPeerRefused
        expr: quadhsm:finding{finding=~"refused|duplicate"}
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if eq $labels.finding "duplicate" }}A copy of node{{ else }}Node{{ end }} {{ $labels.member }} is refused by its peers
          action: Run quadhsm cluster status, which names the cause and the remedy.

      - alert: QuadhsmLinkCut
        expr: quadhsm:finding{finding=~"link_cut|link_one_way|deaf"}
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if eq $labels.finding "link_cut" }}The link between {{ $labels.member }} and {{ $labels.peer }} is cut
            {{- else }}Node {{ $labels.member }} is heard, but does not hear {{ or $labels.peer "any other node" }}{{ end }}
          action: Check the routes and the firewalls between the peer ports of the nodes.

      - alert: QuadhsmPathNarrow
        expr: group by (cluster) (quadhsm:finding{finding="narrow_path"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A path between nodes drops large packets
          action: Run "quadhsm cluster status", which names the path. Correct its MTU, or clamp the TCP MSS.

      - alert: QuadhsmNamesUnresolved
        expr: count by (cluster) (quadhsm:finding{finding="unresolved"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            Host names of nodes do not resolve at
            {{- range printf "quadhsm:finding{finding='unresolved',cluster=%q}" $labels.cluster | query | sortByLabel "member" }}
            {{ .Labels.member }}{{ end }}
          action: Check the name service there. The nodes use the last addresses that they knew. "quadhsm cluster status" has the names.

      - alert: QuadhsmHistoryDamaged
        expr: |
          max by (cluster, fault) (quadhsm_history_fault) == 1
            or on (cluster) max by (cluster, fault) (
              label_replace(quadhsm:finding{finding=~"history_.*|forged"}, "fault", "$2", "finding", "(history_)?(.*)"))
        labels: {severity: critical}
        annotations:
          summary: The history of the cluster is damaged ({{ $labels.fault }})
          action: Run "quadhsm cluster status" and do what it says, before anything else.

      - alert: QuadhsmMemberCatchingUp
        expr: |
          min by (cluster, member) (quadhsm_member_catch_up_ratio)
            and on (cluster, member) quadhsm:finding{finding="catching_up"}
        for: 1m
        labels: {severity: info}
        annotations:
          summary: >-
            Node {{ $labels.member }} is catching up ({{ $value | humanizePercentage }}
            {{- with printf "max(quadhsm_member_catch_up_left_seconds{cluster=%q,member=%q})" $labels.cluster $labels.member | query -}}
            , about {{ . | first | value | humanizeDuration }} left{{ end }})
          action: Wait. If it makes no progress, check its disk and the bandwidth from the leader.

      - alert: QuadhsmMemberNotReady
        expr: |
          quadhsm:finding{finding=~"stale|starting|stopping|joining|demoting|leaving|left_out|doubtful"}
            unless on (cluster, member) quadhsm:member_wanted_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} is no working member of the cluster ({{ $labels.finding }})
          action: Run "quadhsm cluster status" and do what it says about this node.

      - alert: QuadhsmNoProgress
        expr: max by (cluster, member) (quadhsm:finding{finding="no_progress"})
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} answers, but exchanges no changes with the leader
          action: Check the network between the node and the leader for loss and for a small MTU.

      - alert: QuadhsmMemberBehind
        expr: |
          max by (cluster, member) (
            quadhsm_member_behind_entries > 10000
              or (quadhsm_member_behind_entries and on (cluster, member) quadhsm:finding{finding="behind"}))
            unless on (cluster, member)
              (quadhsm:finding{finding=~"catching_up|disk_stalled|disk_fault|doubtful|no_progress"} or quadhsm:member_up == 0)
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
        expr: max by (cluster, member) (quadhsm:finding{finding="drained"} or quadhsm_member_drained == 1)
        for: 12h
        labels: {severity: info}
        annotations:
          summary: Node {{ $labels.member }} has been drained for 12 hours
          action: When its maintenance is over, run "quadhsm node undrain {{ $labels.member }}".

      # A fault that explains the finding has its own alert. The leader may wait 11 minutes before it moves.
      - alert: QuadhsmLeaderNotPreferred
        expr: group by (cluster) (quadhsm:upkeep{finding="preferred"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The leader is not in the preferred region, or a preferred region has no voter
          action: Run "quadhsm cluster status" and do what it says.

      - alert: QuadhsmCredentialNeedsCare
        expr: group by (cluster, finding) (quadhsm:finding{finding=~"credential_(ends|weak|clash)|issuer_late|pin_last_try"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A program's credential has the finding {{ $labels.finding }}
          action: Run "quadhsm cluster status", which names the credential or its issuer, and says what to do.

      - alert: QuadhsmRotationOverdue
        expr: group by (cluster) (quadhsm:finding{finding="rotation_overdue"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A scheduled rotation of a key is overdue
          action: Run "quadhsm cluster status", which has the id of the name.

      - alert: QuadhsmRepairImpossible
        expr: group by (cluster) (quadhsm:upkeep{finding="repair"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Repair is on, but no replica can replace a voter
          action: Add a replica, or run "quadhsm cluster repair --off".

      - alert: QuadhsmSecretsExposed
        expr: group by (cluster) (quadhsm:finding{finding="exposure"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Keys, PINs or credentials that a stolen node had are still in use
          action: Run "quadhsm cluster exposure", and replace or acknowledge what it lists.

      - alert: QuadhsmStolenMember
        expr: group by (cluster) (quadhsm:finding{finding="stolen"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A stolen host is a member
          action: Remove the node that "quadhsm cluster status" names, and reseal the cluster.

      - alert: QuadhsmSecretsPending
        expr: group by (cluster) (quadhsm:finding{finding="secrets_pending"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A new recovery secret or new unlock shares are not handed out
          action: Finish the deploy command that has begun, or do what "quadhsm cluster status" says.

      - alert: QuadhsmKeyWorn
        expr: group by (cluster) (quadhsm:finding{finding="worn_key"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A key has used half of the AES-GCM encryptions that are safe with random IVs
          action: Run "quadhsm cluster status", and rotate or replace the key that it names.

  - name: quadhsm-node
    rules:
      # A witness has no metrics over TLS, so it counts only if Prometheus has read it before. A locked node refuses TLS.
      - alert: QuadhsmNotScraped
        expr: |
          (quadhsm:member_up{role!="witness"} or (quadhsm:member_up and on (cluster, member) quadhsm:target)) == 1
            unless on (cluster, member) (quadhsm:node or quadhsm:finding{finding=~"locked|disk_stalled|catching_up"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} works, but Prometheus gets no metrics from it
          action: Look at "metrics" in the node's configuration, and at the targets of Prometheus.

      - alert: QuadhsmNodeHangs
        expr: |
          max by (cluster, instance, member) (
            quadhsm_finding{finding="hangs"}
              or quadhsm_control_age_seconds * on (cluster, instance) group_left (member) quadhsm:node > 10)
            unless on (cluster, member) (quadhsm:member_up == 0 or quadhsm:finding{finding="disk_stalled"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.member }} hangs
          action: Look at the node's disk. Restart the node if the disk works.

      # The other nodes report a locked node that Prometheus cannot read.
      - alert: QuadhsmNodeLocked
        expr: |
          (quadhsm_node_state{state="locked"} * on (cluster, instance) group_left (member) quadhsm:node == 1
            or on (cluster, member) max by (cluster, member) (quadhsm:finding{finding="locked"}))
            unless on (cluster, member) quadhsm:finding{finding="left_out"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} is locked and cannot use keys
          action: Run "quadhsm node unlock" there.

      - alert: QuadhsmDiskStalled
        expr: max by (cluster, member) (quadhsm:finding{finding="disk_stalled"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The disk of node {{ $labels.member }} has stalled
          action: Check the device of the node's data directory and the kernel's log there. Replace the node if the disk is lost.

      - alert: QuadhsmDiskFault
        expr: max by (cluster, member) (quadhsm:finding{finding="disk_fault"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.member }} cannot write to its disk
          action: Run "quadhsm cluster status", which names the cause, such as a full disk, and says whether changes wait.

      - alert: QuadhsmComputesWrongly
        expr: max by (cluster, member, finding) (quadhsm:finding{finding=~"wrong_results|self_test"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: >-
            Node {{ $labels.member }} has
            {{ if eq $labels.finding "self_test" }}failed a self-test{{ else }}computed wrong results{{ end }}
          action: Run "quadhsm node status" there. Check its OpenSSL and its hardware, and replace a machine that computes wrongly.

      - alert: QuadhsmRecordsDamaged
        expr: max by (cluster, member) (quadhsm:finding{finding="damaged_records"})
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} has keys or other records that do not open
          action: Read the node's log, which names the keys, and do what "quadhsm cluster status" says.

      - alert: QuadhsmNodeCrashed
        expr: max by (cluster, member, finding) (quadhsm:finding{finding=~"crashed|quarantine"})
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: >-
            Node {{ $labels.member }} has
            crashed{{ if eq $labels.finding "quarantine" }} repeatedly, and refuses the requests of one caller{{ end }}
          action: Run "quadhsm cluster status", which names the request. Stop the program that sends it, and report the fault.

      - alert: QuadhsmDiskLow
        expr: |
          max by (cluster, member) (quadhsm:finding{finding=~"disk_full|unrecorded"} or quadhsm_member_disk_low == 1)
            unless on (cluster, member) quadhsm:finding{finding="disk_fault"}
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The disk of node {{ $labels.member }} is almost full, or its usage log fails
          action: Make room where the node's data directory is. Changes stop when a majority of the voters lacks space.

      # The alerts above name the nodes. This one says that applications already notice.
      - alert: QuadhsmNoSpace
        expr: group by (cluster) (quadhsm:finding{finding="no_space"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Changes that grow the store are refused, because no majority of the voters has disk space
          action: Make room on the disks that "quadhsm cluster status" names, or destroy and purge keys that nobody uses.

      - alert: QuadhsmDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(quadhsm_log_write_duration_seconds_bucket[5m])))
            * on (cluster, instance) group_left (member) quadhsm:node > 0.25
            unless on (cluster, member) quadhsm:finding{finding="disk_stalled"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Writes to the disk of node {{ $labels.member }} take {{ $value | humanizeDuration }}
          action: Look for other programs that use the disk, and at the disk's health.

      # The other nodes report a witness that Prometheus does not read. They must all agree, after allowing for their own error.
      - alert: QuadhsmClockWrong
        expr: |
          quadhsm_clock_error_seconds * on (cluster, instance) group_left (member) quadhsm:node != 0
            or (
              min by (cluster, member) (
                abs(quadhsm_member_clock_difference_seconds - on (cluster, instance) group_left () quadhsm_clock_error_seconds)) > 5
                and on (cluster, member) quadhsm:member_up{role="witness"} == 1
                unless on (cluster, member) quadhsm:node)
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

      - alert: QuadhsmRefusesRequests
        expr: max by (cluster, member) (quadhsm:finding{finding="overloaded"})
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} is overloaded and delays or refuses requests
          action: Add nodes or processors, or send less. The metric quadhsm_operations_total shows the load of each partition.

      - alert: QuadhsmCongested
        expr: max by (cluster) (quadhsm:finding{finding="congested"})
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: More changes arrive than the line between the nodes or their disks carry
          action: Run "quadhsm cluster status", which names the partition, and slow down its program.

      - alert: QuadhsmOverloaded
        expr: |
          quadhsm_workers_waiting_requests * on (cluster, instance) group_left (member) quadhsm:node > 1000
            or quadhsm_connections / quadhsm_connections_limit * on (cluster, instance) group_left (member) quadhsm:node > 0.9
            or on (cluster, member) max by (cluster, member) (quadhsm:finding{finding="refuses_connections"})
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

      # The last checked copy counts, or else the last backup. A cluster that never had a backup has neither series. The age is
      # negative after a backup with a clock that was ahead.
      - alert: QuadhsmBackupsStopped
        expr: |
          (
            min by (cluster) (abs(quadhsm_backup_copy_age_seconds)) or min by (cluster) (abs(quadhsm_backup_age_seconds))
          ) >= 2 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The date of the last backup or its checked copy is {{ $value | humanizeDuration }} away
          action: Run "quadhsm backup show", and look at "systemctl status quadhsm-backup.timer" on the nodes.

      - alert: QuadhsmBackupsNotCopied
        expr: |
          count by (cluster) (quadhsm_backup_age_seconds) unless count by (cluster) (quadhsm_backup_copy_age_seconds)
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: No backup has a checked copy away from the nodes
          action: Run "quadhsm backup copy" each day, or "quadhsm backup record" after your own copy.

      - alert: QuadhsmBackupCopyFailed
        expr: |
          max by (cluster) (quadhsm_backup_copy_failing) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A backup could not be copied to its destination
          action: Run "quadhsm cluster status" for the node and the cause. Correct it, then start quadhsm-backup.service there.

      # A node that is cut off has missed the last export, so the lowest value counts.
      - alert: QuadhsmAuditNeedsExport
        expr: |
          min by (cluster) (quadhsm_audit_unexported_events / quadhsm_audit_events_max) >= 0.8
            unless min by (cluster) (quadhsm_audit_lost_events) > 0
        labels: {severity: warning}
        annotations:
          summary: Events that were never exported fill {{ $value | humanizePercentage }} of the audit trail
          action: Run "quadhsm audit export FILE" before the trail drops them.

      - alert: QuadhsmAuditEventsLost
        expr: |
          min by (cluster) (quadhsm_audit_lost_events) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} events that were never exported have left the audit trail"
          action: Run "quadhsm audit export FILE". Then export more often, or raise "quadhsm cluster limits --audit-events N".

      - alert: QuadhsmUsesNeedExport
        expr: max by (cluster, member) (quadhsm:finding{finding="uses_unexported"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} is about to drop uses of keys that nobody has exported
          action: Run "quadhsm audit export FILE". Then export more often, or raise "audit.keep_mb" in the node's configuration.

      - alert: QuadhsmAuditFullOfOfficers
        expr: |
          min by (cluster) (quadhsm_audit_held_events / quadhsm_audit_officer_events_max) >= 0.8
        labels: {severity: warning}
        annotations:
          summary: Older security officer events fill {{ $value | humanizePercentage }} of their limit, at which their changes stop
          action: See who caused them with "quadhsm audit list --role so". Then raise "quadhsm cluster limits --audit-officer-events N".

      - alert: QuadhsmRoleLocked
        expr: |
          max by (cluster, partition, role) (quadhsm_role_locked) == 1
            or max by (cluster, partition, role) (quadhsm_role_locked_clients) > 0
        labels: {severity: critical}
        annotations:
          summary: Role {{ $labels.role }}{{ with $labels.partition }} of partition {{ . }}{{ end }} is locked after wrong PINs
          action: Find out who tried. Then unlock it with "quadhsm role unlock".

      - alert: QuadhsmUserLocked
        expr: |
          group by (cluster) (quadhsm:finding{finding="pin_locked"})
            unless on (cluster) (quadhsm_role_locked == 1 or quadhsm_role_locked_clients > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A user is locked after wrong passwords
          action: Run "quadhsm cluster status" as an administrator, which names the user and the command that unlocks it.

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

      - alert: QuadhsmPartitionClosed
        expr: |
          max by (cluster, partition) (quadhsm_partition_closed and on (cluster, instance) quadhsm:judge) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Partition {{ $labels.partition }} is closed, because it is still being restored
          action: Wait for "quadhsm backup restore-partition", or repeat it if it has stopped.

      - alert: QuadhsmFrozen
        expr: max by (cluster) (quadhsm:finding{finding="frozen"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The cluster is frozen, and refuses changes
          action: Finish the reseal if one is in progress, and then run "quadhsm cluster freeze --off".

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

  - name: quadhsm-gateway
    rules:
      - alert: QuadhsmGatewayDown
        expr: |
          max by (cluster, instance) (
            up{service="quadhsm-gateway"} or (up and on (cluster, instance) last_over_time(quadhsm_gateway_info[1d]))) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Gateway {{ $labels.instance }} does not answer
          action: Start quadhsm-gateway there, and read its log.

      - alert: QuadhsmGatewayCutOff
        expr: |
          max by (cluster, instance) (quadhsm_gateway_healthy) == 0
            unless on (cluster) (quadhsm:finding{finding="no_keys"} or (quadhsm:cluster unless on (cluster) quadhsm_node_info))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Gateway {{ $labels.instance }} reaches no node
          action: Run "quadhsm client check" with the gateway's client on its machine.

      # The nodes also miss a gateway that Prometheus does not read.
      - alert: QuadhsmGatewayMissing
        expr: |
          group by (cluster) (quadhsm:finding{finding="gateway"})
            unless on (cluster) ALERTS{alertname=~"QuadhsmGatewayDown|QuadhsmGatewayCutOff"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node hears a gateway
          action: Run "quadhsm cluster status", which names it. Start it, or revoke its client if it was retired.

      - alert: QuadhsmGatewayLacksUsers
        expr: group by (cluster) (quadhsm:finding{finding="gateway_users"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Users have lost a gateway that was revoked
          action: Run "quadhsm gateway revoked". The partition's officer gives them to the successor with "quadhsm gateway reassign".

      - alert: QuadhsmGatewayCertificate
        expr: |
          max by (cluster, instance, protocol) (
            quadhsm_gateway_certificate_expiry_timestamp_seconds - time() < 30 * 86400
              or quadhsm_gateway_certificate_reload_failed == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.protocol }} certificate of gateway {{ $labels.instance }} ends within 30 days, or cannot be loaded
          action: Give the gateway a new certificate and its key, and reload it.
