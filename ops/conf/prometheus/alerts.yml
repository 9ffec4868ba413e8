# Alerts for Prometheus: name this file in rule_files. See docs/metrics.md.
# Each cluster needs a scrape job of its own, whose name begins with "mirach".
# The name of a job for gateways also contains "gateway".
groups:
  - name: mirach
    rules:
      - alert: MirachHealthError
        expr: max by (job) (mirach_health_status) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The health of the cluster is ERROR'
          remedy: 'mirach advise'

      - alert: MirachHealthWarning
        expr: max by (job) (mirach_health_status) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The health of the cluster is WARN'
          remedy: 'mirach advise'

      - alert: MirachHealthUnknown
        expr: (count by (job) (mirach_health_status) or 0 * count by (job) (mirach_map_version)) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No metadata leader reports the health of the cluster'
          remedy: 'mirach status'

      - alert: MirachClusterDown
        expr: max by (job) (up{job=~"mirach.*",job!~".*gateway.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node of the cluster answers'
          remedy: 'look at the nodes, their network and the token of the scrape job'

      - alert: MirachDown
        expr: up{job=~"mirach.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          remedy: 'mirach advise'

      - alert: MirachProbation
        expr: max by (job, node, cause) (mirach_disks_on_probation) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} serves badly, and leads nothing: {{ $labels.cause }}'
          remedy: 'mirach status'

      - alert: MirachGroupWithoutLeader
        expr: sum by (job, group) (mirach_replica_leads) == 0
        # Nodes are scraped at different times, so a hand-over can look like no leader.
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.group }} has no leader'
          remedy: 'mirach advise; see docs/recovery.md'

      - alert: MirachElectionsDoNotEnd
        expr: max by (job, group) (increase(mirach_replica_term[10m])) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.group }} elects one leader after another'
          remedy: 'look at the network and the disks of its nodes'

      - alert: MirachReplicaLost
        expr: mirach_replica_lost > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The replica of {{ $labels.group }} on {{ $labels.instance }} is not rebuilt'
          remedy: 'mirach status --detail'

      - alert: MirachDiskReturnsWrongData
        expr: increase(mirach_replica_repaired_blocks[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Blocks of {{ $labels.group }} on {{ $labels.instance }} had to be repaired'
          remedy: 'check that disk; see docs/disks.md'

      - alert: MirachBlocksStayDamaged
        expr: mirach_replica_damaged_blocks > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Damaged blocks of {{ $labels.group }} on {{ $labels.instance }} are not repaired'
          remedy: 'mirach status --detail'

      - alert: MirachScrubOverdue
        expr: time() - max by (job, group) (mirach_group_scrubbed_timestamp_seconds) > 14 * 86400
        # The groups of a new cluster have never been scrubbed.
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.group }} has not been scrubbed for two weeks'
          remedy: 'mirach pg scrub {{ $labels.group }}'

      - alert: MirachLittleFreeSpace
        expr: min by (job, node, dir) (mirach_disk_writable_bytes / clamp_min(mirach_disk_usable_bytes, 1)) < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.dir }} on {{ $labels.node }} has less than 10 % of its usable capacity left'
          remedy: 'mirach df'

      - alert: MirachDiskFull
        expr: mirach_dir_room_is_low > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.dir }} on {{ $labels.instance }} is full, and writes are refused'
          remedy: 'mirach df; see docs/recovery.md'

      - alert: MirachWritesThrottled
        # An average, since the ratio swings with garbage collection. A full disk has its own alert.
        expr: (avg_over_time(mirach_dir_write_throttle_ratio[5m]) unless mirach_dir_room_is_low > 0) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.dir }} on {{ $labels.instance }} holds writes back for garbage collection'
          remedy: 'mirach status; see docs/health.md'

      - alert: MirachDiskSlow
        expr: mirach_dir_sync_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Syncs of {{ $labels.dir }} on {{ $labels.instance }} take over 100 ms'
          remedy: 'check that disk; see docs/disks.md'

      - alert: MirachWritesRefused
        expr: rate(mirach_requests_total{opcode="WRITE",code!~"OK|NOT_LEADER|STALE_MAP|STALE_LAYER|UNKNOWN_LAYER"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} refuses writes with {{ $labels.code }}'
          remedy: 'see docs/errors.md'

      - alert: MirachWritesSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(mirach_request_duration_seconds_bucket{opcode="WRITE"}[5m]))) > 0.25
        labels: {severity: warning}
        annotations:
          summary: 'One write in a hundred takes over 250 ms'
          remedy: 'mirach top --sort p99'

      - alert: MirachBackupsBehind
        expr: max by (job) (mirach_health_problems{code=~"NO_BACKUP_WORKER|BACKUP_FAILING|BACKUP_LATE|BACKUP_UNSCHEDULED|BACKUPS_PAUSED"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Backups are late or fail, or have no worker'
          remedy: 'mirach status --detail'

      - alert: MirachBackupDamaged
        expr: max by (job) (mirach_health_problems{code="BACKUP_DAMAGED"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A backup of a volume is damaged'
          remedy: 'mirach status --detail'

      - alert: MirachStandbyBehind
        expr: max by (job) (mirach_health_problems{code=~"STANDBY_LATE|STANDBY_SUSPENDED"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A standby is late or suspended'
          remedy: 'mirach standby ls'

      - alert: MirachSplitBrain
        expr: max by (job) (mirach_health_problems{code="SPLIT_BRAIN"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A volume can be written at two sites'
          remedy: 'stop its guests at one site; see docs/standby.md'
