# For "promtool test rules": no alert fires for a healthy node, and all of them fire for a node with every problem.
rule_files: [../../../../docs/monitoring/alerts.yml]
tests:
  - name: healthy
    interval: 1m
    input_series:
      - {series: 'up{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_ready{job="cairn"}', values: '1+0x60'}
      - {series: 'process_start_time_seconds{job="cairn"}', values: '5+0x60'}
      - {series: 'cairn_nodes_unreachable{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_ranges_unavailable{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_ranges_underreplicated{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_disk_stalled{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_node_slow{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_broken_links{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_replicas_damaged{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_changefeed_max_lag_seconds{job="cairn"}', values: '5+0x60'}
      - {series: 'cairn_replication_slot_max_lag_seconds{job="cairn"}', values: '5+0x60'}
      - {series: 'cairn_subscriptions_failing{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_subscription_lag_seconds{job="cairn"}', values: '5+0x60'}
      - {series: 'cairn_backup_schedules_failing{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_backup_schedules_overdue{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_backup_archive_lag_seconds{job="cairn"}', values: '5+0x60'}
      - {series: 'cairn_backup_archive_gaps{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_ranges_unserved{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_replicas_divergent_total{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_store_available_bytes{job="cairn"}', values: '20+0x60'}
      - {series: 'cairn_store_capacity_bytes{job="cairn"}', values: '100+0x60'}
      - {series: 'cairn_pebble_write_stall_duration_seconds_sum{job="cairn"}', values: '0+1x60'}
      - {series: 'cairn_admission_wait_seconds_total{job="cairn"}', values: '0+9x60'}
      - {series: 'cairn_clock_max_offset_seconds{job="cairn"}', values: '0.5+0x60'}
      - {series: 'cairn_certificate_expiry_timestamp_seconds{job="cairn"}', values: '9000000+0x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="0.0512"}', values: '0+9x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="0.4096"}', values: '0+9x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="+Inf"}', values: '0+9x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="0.0512"}', values: '0+9x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="0.4096"}', values: '0+9x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="+Inf"}', values: '0+9x60'}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
  - name: broken
    interval: 1m
    input_series:
      - {series: 'up{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_ready{job="cairn"}', values: '0+0x60'}
      - {series: 'process_start_time_seconds{job="cairn"}', values: '0+60x60'}
      - {series: 'cairn_nodes_unreachable{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_ranges_unavailable{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_ranges_underreplicated{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_disk_stalled{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_node_slow{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_broken_links{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_replicas_damaged{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_changefeed_max_lag_seconds{job="cairn"}', values: '5000+0x60'}
      - {series: 'cairn_replication_slot_max_lag_seconds{job="cairn"}', values: '5000+0x60'}
      - {series: 'cairn_subscriptions_failing{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_subscription_lag_seconds{job="cairn"}', values: '5000+0x60'}
      - {series: 'cairn_backup_schedules_failing{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_backup_schedules_overdue{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_backup_archive_lag_seconds{job="cairn"}', values: '500+0x60'}
      - {series: 'cairn_backup_archive_gaps{job="cairn"}', values: '1+0x60'}
      - {series: 'cairn_ranges_unserved{job="cairn"}', values: '0+0x60'}
      - {series: 'cairn_replicas_divergent_total{job="cairn"}', values: '0+1x60'}
      - {series: 'cairn_store_available_bytes{job="cairn"}', values: '10+0x60'}
      - {series: 'cairn_store_capacity_bytes{job="cairn"}', values: '100+0x60'}
      - {series: 'cairn_pebble_write_stall_duration_seconds_sum{job="cairn"}', values: '0+9x60'}
      - {series: 'cairn_admission_wait_seconds_total{job="cairn"}', values: '0+90x60'}
      - {series: 'cairn_clock_max_offset_seconds{job="cairn"}', values: '0.5+0x60'}
      - {series: 'cairn_certificate_expiry_timestamp_seconds{job="cairn"}', values: '90000+0x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="0.0512"}', values: '0+1x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="0.4096"}', values: '0+9x60'}
      - {series: 'cairn_raft_log_sync_duration_seconds_bucket{job="cairn",le="+Inf"}', values: '0+9x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="0.0512"}', values: '0+1x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="0.4096"}', values: '0+9x60'}
      - {series: 'cairn_clock_offset_seconds_bucket{job="cairn",le="+Inf"}', values: '0+9x60'}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 25}]
