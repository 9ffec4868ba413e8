# For "promtool test rules": each alert is silent just before its problem, and then fires.
rule_files:
  - ../../../../../conf/prometheus/alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'mirach_health_status{job="mirach",instance="a"}', values: 1x9 2x20}
    alert_rule_test:
      - {alertname: MirachHealthError, eval_time: 10m}
      - alertname: MirachHealthError
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach}
            exp_annotations: {summary: 'The health of the cluster is ERROR', remedy: 'mirach advise'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_status{job="mirach",instance="a"}', values: 0x9 1x10 stale}
      - {series: 'mirach_health_status{job="mirach",instance="b"}', values: _x21 1x30}
    alert_rule_test:
      - {alertname: MirachHealthWarning, eval_time: 39m}
      - alertname: MirachHealthWarning
        eval_time: 41m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach}
            exp_annotations: {summary: 'The health of the cluster is WARN', remedy: 'mirach advise'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_status{job="mirach",instance="a"}', values: 0x9 stale}
      - {series: 'mirach_map_version{job="mirach",instance="b"}', values: 7x20}
    alert_rule_test:
      - {alertname: MirachHealthUnknown, eval_time: 11m}
      - alertname: MirachHealthUnknown
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach}
            exp_annotations: {summary: 'No metadata leader reports the health of the cluster', remedy: 'mirach status'}

  - interval: 1m
    input_series:
      - {series: 'up{job="mirach",instance="a"}', values: 0x20}
      - {series: 'up{job="mirach",instance="b"}', values: 1x9 0x10}
      - {series: 'up{job="mirach-second",instance="c"}', values: 1x20}
      - {series: 'up{job="mirach-gateway",instance="d"}', values: 0x20}
      - {series: 'up{job="other"}', values: 0x20}
    alert_rule_test:
      - {alertname: MirachClusterDown, eval_time: 10m}
      - alertname: MirachClusterDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach}
            exp_annotations: {summary: 'No node of the cluster answers', remedy: 'look at the nodes, their network and the token of the scrape job'}

  - interval: 1m
    input_series:
      - {series: 'up{job="mirach",instance="a"}', values: 0x20}
      - {series: 'up{job="mirach",instance="b"}', values: 1x20}
      - {series: 'up{job="other"}', values: 0x20}
    alert_rule_test:
      - {alertname: MirachDown, eval_time: 4m}
      - alertname: MirachDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, instance: a}
            exp_annotations: {summary: 'a does not answer', remedy: 'mirach advise'}

  - interval: 1m
    input_series:
      - {series: 'mirach_replica_leads{job="mirach",instance="a",group="pg1"}', values: 1x4 0x14}
      - {series: 'mirach_replica_leads{job="mirach",instance="b",group="pg1"}', values: 0x5 1x3 0x9}
    alert_rule_test:
      # A hand-over between the scrapes of a and b.
      - {alertname: MirachGroupWithoutLeader, eval_time: 5m}
      - {alertname: MirachGroupWithoutLeader, eval_time: 10m}
      - alertname: MirachGroupWithoutLeader
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach, group: pg1}
            exp_annotations: {summary: 'pg1 has no leader', remedy: 'mirach advise; see docs/recovery.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_replica_term{job="mirach",instance="a",group="pg1"}', values: 1x4 2x4 2+1x10}
      - {series: 'mirach_replica_term{job="mirach",instance="b",group="pg1"}', values: 1x4 2x4 2+1x10}
    alert_rule_test:
      - {alertname: MirachElectionsDoNotEnd, eval_time: 9m}
      - alertname: MirachElectionsDoNotEnd
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, group: pg1}
            exp_annotations: {summary: 'pg1 elects one leader after another', remedy: 'look at the network and the disks of its nodes'}

  - interval: 1m
    input_series:
      - {series: 'mirach_replica_lost{job="mirach",instance="a",group="pg1"}', values: 1x20}
      - {series: 'mirach_replica_lost{job="mirach",instance="b",group="pg1"}', values: 1x5 0x15}
    alert_rule_test:
      - {alertname: MirachReplicaLost, eval_time: 9m}
      - alertname: MirachReplicaLost
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach, instance: a, group: pg1}
            exp_annotations: {summary: 'The replica of pg1 on a is not rebuilt', remedy: 'mirach status --detail'}

  - interval: 1m
    input_series:
      - {series: 'mirach_replica_repaired_blocks{job="mirach",instance="a",group="pg1"}', values: 0x9 3x9}
      - {series: 'mirach_replica_repaired_blocks{job="mirach",instance="b",group="pg1"}', values: 5x9 0x9}
    alert_rule_test:
      - {alertname: MirachDiskReturnsWrongData, eval_time: 9m}
      - alertname: MirachDiskReturnsWrongData
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, instance: a, group: pg1}
            exp_annotations: {summary: 'Blocks of pg1 on a had to be repaired', remedy: 'check that disk; see docs/disks.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_replica_damaged_blocks{job="mirach",instance="a",group="pg1"}', values: 2x20}
      - {series: 'mirach_replica_damaged_blocks{job="mirach",instance="b",group="pg1"}', values: 2x5 0x15}
    alert_rule_test:
      - {alertname: MirachBlocksStayDamaged, eval_time: 9m}
      - alertname: MirachBlocksStayDamaged
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach, instance: a, group: pg1}
            exp_annotations: {summary: 'Damaged blocks of pg1 on a are not repaired', remedy: 'mirach status --detail'}

  - interval: 1m
    input_series:
      - {series: 'mirach_group_scrubbed_timestamp_seconds{job="mirach",instance="a",group="pg1"}', values: -1209000x1460}
    alert_rule_test:
      - {alertname: MirachScrubOverdue, eval_time: 1445m}
      - alertname: MirachScrubOverdue
        eval_time: 1455m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, group: pg1}
            exp_annotations: {summary: 'pg1 has not been scrubbed for two weeks', remedy: 'mirach pg scrub pg1'}

  - interval: 1m
    input_series:
      - {series: 'mirach_disk_writable_bytes{job="mirach",instance="m",node="a",dir="/d"}', values: 11x9 9x9}
      - {series: 'mirach_disk_writable_bytes{job="mirach",instance="m",node="b",dir="/d"}', values: 50x20}
      - {series: 'mirach_disk_usable_bytes{job="mirach",instance="m",node="a",dir="/d"}', values: 100x20}
      - {series: 'mirach_disk_usable_bytes{job="mirach",instance="m",node="b",dir="/d"}', values: 100x20}
    alert_rule_test:
      - {alertname: MirachLittleFreeSpace, eval_time: 14m}
      - alertname: MirachLittleFreeSpace
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, node: a, dir: /d}
            exp_annotations: {summary: '/d on a has less than 10 % of its usable capacity left', remedy: 'mirach df'}

  - interval: 1m
    input_series:
      - {series: 'mirach_dir_room_is_low{job="mirach",instance="a",dir="/d"}', values: 0x9 1x9}
      - {series: 'mirach_dir_room_is_low{job="mirach",instance="b",dir="/d"}', values: 0x20}
    alert_rule_test:
      - {alertname: MirachDiskFull, eval_time: 9m}
      - alertname: MirachDiskFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach, instance: a, dir: /d}
            exp_annotations: {summary: '/d on a is full, and writes are refused', remedy: 'mirach df; see docs/recovery.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_dir_write_throttle_ratio{job="mirach",instance="a",dir="/d"}', values: 0x9 0.9x4 0 0.9x9}
      - {series: 'mirach_dir_write_throttle_ratio{job="mirach",instance="b",dir="/d"}', values: 0.4x25}
      - {series: 'mirach_dir_write_throttle_ratio{job="mirach",instance="c",dir="/d"}', values: 1x25}
      - {series: 'mirach_dir_room_is_low{job="mirach",instance="a",dir="/d"}', values: 0x25}
      - {series: 'mirach_dir_room_is_low{job="mirach",instance="c",dir="/d"}', values: 1x25}
    alert_rule_test:
      - {alertname: MirachWritesThrottled, eval_time: 11m}
      - alertname: MirachWritesThrottled
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, instance: a, dir: /d}
            exp_annotations: {summary: '/d on a holds writes back for garbage collection', remedy: 'mirach status; see docs/health.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_dir_sync_seconds{job="mirach",instance="a",dir="/d"}', values: 0.01x9 0.2x9}
      - {series: 'mirach_dir_sync_seconds{job="mirach",instance="b",dir="/d"}', values: 0.09x20}
    alert_rule_test:
      - {alertname: MirachDiskSlow, eval_time: 10m}
      - alertname: MirachDiskSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, instance: a, dir: /d}
            exp_annotations: {summary: 'Syncs of /d on a take over 100 ms', remedy: 'check that disk; see docs/disks.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_requests_total{job="mirach",instance="a",opcode="WRITE",code="NO_SPACE"}', values: 1x9 2+1x9}
      - {series: 'mirach_requests_total{job="mirach",instance="a",opcode="WRITE",code="OK"}', values: 0+9x20}
      - {series: 'mirach_requests_total{job="mirach",instance="a",opcode="WRITE",code="NOT_LEADER"}', values: 0+1x20}
    alert_rule_test:
      - {alertname: MirachWritesRefused, eval_time: 9m}
      - alertname: MirachWritesRefused
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, instance: a, opcode: WRITE, code: NO_SPACE}
            exp_annotations: {summary: 'a refuses writes with NO_SPACE', remedy: 'see docs/errors.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_request_duration_seconds_bucket{job="mirach",instance="a",opcode="WRITE",le="0.25"}', values: 0+100x9 995+95x9}
      - {series: 'mirach_request_duration_seconds_bucket{job="mirach",instance="a",opcode="WRITE",le="1.0"}', values: 0+100x19}
      - {series: 'mirach_request_duration_seconds_bucket{job="mirach",instance="a",opcode="WRITE",le="+Inf"}', values: 0+100x19}
    alert_rule_test:
      - {alertname: MirachWritesSlow, eval_time: 9m}
      - alertname: MirachWritesSlow
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach}
            exp_annotations: {summary: 'One write in a hundred takes over 250 ms', remedy: 'mirach top --sort p99'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="BACKUP_LATE"}', values: _x10 1x20}
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="NODE_DOWN"}', values: 1x30}
    alert_rule_test:
      - {alertname: MirachBackupsBehind, eval_time: 19m}
      - alertname: MirachBackupsBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach}
            exp_annotations: {summary: 'Backups are late or fail, or have no worker', remedy: 'mirach status --detail'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="BACKUP_DAMAGED"}', values: _x10 1x20}
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="NODE_DOWN"}', values: 1x30}
    alert_rule_test:
      - {alertname: MirachBackupDamaged, eval_time: 9m}
      - alertname: MirachBackupDamaged
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach}
            exp_annotations: {summary: 'A backup of a volume is damaged', remedy: 'mirach status --detail'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="STANDBY_SUSPENDED"}', values: _x10 1x20}
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="NODE_DOWN"}', values: 1x30}
    alert_rule_test:
      - {alertname: MirachStandbyBehind, eval_time: 14m}
      - alertname: MirachStandbyBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach}
            exp_annotations: {summary: 'A standby is late or suspended', remedy: 'mirach standby ls'}

  - interval: 1m
    input_series:
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="SPLIT_BRAIN"}', values: _x10 1x20}
      - {series: 'mirach_health_problems{job="mirach",instance="a",code="NODE_DOWN"}', values: 1x30}
    alert_rule_test:
      - {alertname: MirachSplitBrain, eval_time: 9m}
      - alertname: MirachSplitBrain
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: mirach}
            exp_annotations: {summary: 'A volume can be written at two sites', remedy: 'stop its guests at one site; see docs/standby.md'}

  - interval: 1m
    input_series:
      - {series: 'mirach_disks_on_probation{job="mirach",instance="a",node="n2",cause="CUT_OFF"}', values: _x10 1x5}
    alert_rule_test:
      - {alertname: MirachProbation, eval_time: 9m}
      - alertname: MirachProbation
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: mirach, node: n2, cause: CUT_OFF}
            exp_annotations: {summary: 'n2 serves badly, and leads nothing: CUT_OFF', remedy: 'mirach status'}
