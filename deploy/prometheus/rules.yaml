# Alerts on the metrics of a Drover coordinator, scraped as the job drover.
groups:
  - name: drover
    rules:
      - alert: DroverUnreachable
        expr: up{job="drover"} == 0 or absent(drover_build_info)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus can't read the coordinator. k3s keeps running without it; check systemctl status drover-coordinator."
      - alert: DroverClusterNoWrites
        expr: drover_cluster_spare_servers < 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} accepts no writes, or none of its servers is reachable. Run drover status {{ $labels.cluster }}."
      - alert: DroverServerLost
        expr: drover_cluster_voters_up < drover_cluster_voters and drover_cluster_spare_servers >= 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A server of {{ $labels.cluster }} isn't voting. Bring it back, or run drover replace host NAME."
      - alert: DroverHostsAway
        expr: drover_hosts{state=~"silent|down|failed",cluster!=""} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Hosts of {{ $labels.cluster }} that are {{ $labels.state }}: {{ $value }}. Run drover status {{ $labels.cluster }}."
      - alert: DroverConditionFailing
        expr: drover_cluster_faults{reason!~"HostUnreachable|TargetBehind"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.condition }} is False in {{ $labels.cluster }} ({{ $labels.reason }}). Run drover status {{ $labels.cluster }}."
      - alert: DroverRunAsks
        expr: drover_run_state{state=~"asking|failed"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The run on {{ $labels.cluster }} needs attention. Run drover status {{ $labels.cluster }}."
      - alert: DroverRestorePointOld
        expr: time() - drover_restore_point_timestamp_seconds > 26 * 3600
        for: 7h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} has no snapshot from the last day that a restore would accept. Run drover snapshot create {{ $labels.cluster }}."
      - alert: DroverBackupOld
        expr: time() - drover_backup_timestamp_seconds > 26 * 3600
        for: 7h
        labels: { severity: warning }
        annotations:
          summary: "The coordinator has no backup of {{ $labels.cluster }} from the last day. Run drover status {{ $labels.cluster }}."
      - alert: DroverCoordinatorBackupFailing
        expr: drover_coordinator_backup_faults{finding!~"finding.target-.*"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The coordinator's own backup is late, or hasn't left its machine ({{ $labels.finding }}). Run drover status."
      - alert: DroverBackupTargetFailing
        expr: drover_coordinator_backup_faults{finding=~"finding.target-.*"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A backup target fails, or lacks the newest backups. Run drover backup target list."
      - alert: DroverCertificateEnds
        expr: drover_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A certificate ({{ $labels.use }} {{ $labels.cluster }}) expires within 30 days. Run drover get certificates."
      - alert: DroverEtcdFilling
        expr: drover_etcd_file_size_bytes / drover_etcd_quota_bytes > 0.8
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd on {{ $labels.host }} has used 80 % of its quota. Run drover etcd defrag {{ $labels.cluster }}, or raise etcd.quotaGb in its spec."
      - alert: DroverReceiverFailing
        expr: drover_receiver_failing == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Alerts to {{ $labels.receiver }} don't arrive. Run drover notify test {{ $labels.receiver }}."
      - alert: DroverBoxNeedsAttention
        expr: drover_template_box_needs_attention == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.host }} has no cluster or is behind. Run drover describe template {{ $labels.template }}."
      - alert: DroverTaskFailing
        expr: drover_task_failing{task!="back-up-database"} > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The background task {{ $labels.task }} keeps failing. Run drover get tasks."
