# Alert rules for Prometheus. They expect one job for each cluster, with a name that begins with "cairn".
groups:
  - name: cairn
    rules:
      - alert: CairnNodeDown
        expr: up{job=~"cairn.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}."
          description: "Read the node's log and start it again."

      - alert: CairnNodeNotReady
        expr: cairn_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not serve clients."
          description: "Its /health page gives the reason."

      - alert: CairnNodeUnreachable
        expr: max by (job) (cairn_nodes_unreachable) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Some nodes receive no heartbeats from others."
          description: "Run cairn node status. Check the network, and decommission a node that will not return."

      - alert: CairnNodeRestarting
        expr: changes(process_start_time_seconds{job=~"cairn.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts repeatedly."
          description: "Read the node's log, and check whether the kernel kills it for lack of memory."

      - alert: CairnRangesUnavailable
        expr: max by (job) (cairn_ranges_unavailable + cairn_ranges_unserved) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Ranges have lost their quorum."
          description: "Start the missing nodes. If they are lost, follow docs/how-to/recover.md."

      - alert: CairnRangesUnderreplicated
        expr: sum by (job) (cairn_ranges_underreplicated) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} ranges have too few live replicas."
          description: "Start or add a node before another one fails."

      - alert: CairnReplicaDiverged
        expr: increase(cairn_replicas_divergent_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found a replica that differs from the others."
          description: "The node's log names the replica. Check the disk and the memory of its machine."

      - alert: CairnDiskAlmostFull
        expr: cairn_store_available_bytes / cairn_store_capacity_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 85% full."
          description: "Add space or nodes, because writes fail on a full disk."

      - alert: CairnDiskStalled
        expr: max_over_time(cairn_disk_stalled[5m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has stalled."
          description: "Check the kernel's log and the device."

      - alert: CairnNodeSlow
        expr: cairn_node_slow == 1
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is much slower than its peers, and has given its leases away."
          description: "The column problem of cairn.nodes says whether its disk or its processor is the cause."

      - alert: CairnLinkBroken
        expr: cairn_broken_links > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches another node only through a third."
          description: "See problem in cairn.nodes. Check the firewalls and the MTU between the two."

      - alert: CairnStoreDamaged
        expr: cairn_replicas_damaged > 0 or delta(cairn_store_damaged_sstables_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged data, which it repairs from the other nodes."
          description: "Check its disk, and replace it if this happens again."

      - alert: CairnSlowLogSync
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(cairn_raft_log_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes more than 100 ms to sync its Raft log."
          description: "Commits wait for this. Check whether the disk is saturated or throttled."

      - alert: CairnWriteStalls
        expr: rate(cairn_pebble_write_stall_duration_seconds_sum[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Compactions on {{ $labels.instance }} cannot keep up with writes."
          description: "Slow down bulk loads, or add nodes or faster disks."

      - alert: CairnClockOffset
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(cairn_clock_offset_seconds_bucket[5m])))
          > on (job, instance) cairn_clock_max_offset_seconds / 2
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from another node's by half of --max-offset."
          description: "Repair the time synchronization, because a majority of wrong clocks changes the time."

      - alert: CairnCertificateExpiring
        expr: cairn_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 30 days."
          description: "Renew it with cairn cert node --overwrite, then send SIGHUP."

      - alert: CairnOverloaded
        expr: rate(cairn_admission_wait_seconds_total[5m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Statements queue for admission on {{ $labels.instance }}."
          description: "Look for expensive statements in cairn.statements, or add nodes."

      - alert: CairnChangefeedBehind
        expr: max by (job) (cairn_changefeed_max_lag_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A changefeed is more than 15 minutes behind, and keeps old row versions on disk."
          description: "See status and problem in cairn.changefeeds."

      - alert: CairnReplicationSlotBehind
        expr: max by (job) (cairn_replication_slot_max_lag_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replication slot is more than an hour behind, and keeps old versions of all rows on disk."
          description: "See cairn.replication_slots. Restart its consumer, or drop it with pg_drop_replication_slot."

      - alert: CairnBackupFailing
        expr: max by (job) (cairn_backup_schedules_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last run of a backup schedule failed."
          description: "See last_error in cairn.backup_schedules."

      - alert: CairnBackupOverdue
        expr: max by (job) (cairn_backup_schedules_overdue) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "A scheduled backup is overdue."
          description: "Look for a paused, retrying or slow backup in cairn.jobs, or a restored schedule that is paused."

      - alert: CairnAuditLogFails
        expr: increase(cairn_audit_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log, and refuses the actions that it must record."
          description: "The node's log has the reason. Repair the file of --audit-log, and send SIGHUP to reopen it."

      - alert: CairnArchiveBehind
        expr: max by (job) (cairn_backup_archive_lag_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A continuous archive is more than a minute behind, so the loss of the cluster would lose that much."
          description: "See archive_error in cairn.backup_schedules. This is normal during a schedule's first backup."

      - alert: CairnArchiveGap
        expr: max by (job) (cairn_backup_archive_gaps) > 0
        labels: {severity: warning}
        annotations:
          summary: "Changes were garbage-collected before they were archived, so some times cannot be restored."
          description: "See gap_start and gap_end in cairn.backup_schedules. A full backup starts by itself."

      - alert: CairnPlanRegressed
        expr: sum by (job) (increase(cairn_sql_plan_regressions_total[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A statement has become slower since its plan changed."
          description: "See regressed in cairn.plan_history. cairn.pin_plan() brings the old plan back."

      - alert: CairnPinNotFollowed
        expr: sum by (job) (increase(cairn_sql_plan_pins_unfollowed_total[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A statement cannot run with the plan that is pinned to it."
          description: "See problem in cairn.pinned_plans."

      - alert: CairnSubscriptionFailing
        expr: max by (job) (cairn_subscriptions_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A subscription cannot apply its publisher's changes."
          description: "See error in cairn.subscriptions. The publisher keeps its log meanwhile."

      - alert: CairnSubscriptionLagging
        expr: max by (job) (cairn_subscription_lag_seconds) > 300
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A subscription is more than five minutes behind its publisher."
          description: "See cairn.subscriptions. This is normal during the initial copy of large tables."
