# Alert rules for Prometheus: rule_files in prometheus.yml takes this file as it is.
# Thresholds are for a start; docs/monitoring.md says what to do about each alert.
groups:
  - name: ledger
    rules:
      # A target is Ledger's if its job's name begins with "ledger", or if it had Ledger's metrics in the last day.
      - alert: LedgerDown
        expr: up{job=~"ledger.*"} == 0 or (up == 0 and on (job, instance) last_over_time(ledger_goroutines[1d]))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "It is down, frozen or unreachable, or it refuses the token. Its other alerts cannot fire."

      # This one also fires if service discovery has dropped the dead targets.
      - alert: LedgerAllDown
        expr: count by (job) (last_over_time(ledger_goroutines[1d])) unless on (job) ledger_goroutines
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No Ledger process of job {{ $labels.job }} reports metrics"
          description: "The server or the whole cluster is down or unreachable."

      - alert: LedgerCertificateExpires
        expr: ledger_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.use }} certificate {{ $labels.subject }} of {{ $labels.instance }} expires within 14 days"
          description: "Replace the file and send SIGHUP. After the expiry, clients cannot connect."

      # With a scrape each minute, a range needs three samples to survive a late one. "for" is longer than the range,
      # so that a single refusal raises no alert.
      - alert: LedgerRefusesRequests
        expr: rate(ledger_server_refusals_total{reason=~"overloaded|too_many_scans|scan_time|query_memory|busy|no_space|failed"}[4m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing {{ $labels.protocol }} requests: {{ $labels.reason }}"
          description: "The server has reached a limit, or fails. Its clients have the full error."

      - alert: LedgerRefusesCredentials
        expr: rate(ledger_server_refusals_total{reason=~"unauthenticated|access"}[4m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing a client: {{ $labels.reason }}"
          description: "A program has an old token, or lacks a role."

      - alert: LedgerScansWait
        expr: ledger_server_waiting_scans > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} {{ $labels.lane }} wait for a slot on {{ $labels.instance }}"
          description: "Waiting scans delay readers. Waiting lookups delay producers."

      - alert: LedgerLogDropped
        expr: increase(ledger_server_dropped_log_lines_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} drops lines of its log"
          description: "What reads its standard error has stalled or is too slow. The server continues."

      # The trend needs ten minutes of samples, so that a start raises no alert. A full disk has no trend.
      - alert: LedgerDiskFills
        expr: (predict_linear(ledger_server_free_bytes[1h], 6 * 3600) < 0 and ledger_server_free_bytes offset 10m) or ledger_server_free_bytes < 256 * 1024 * 1024
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full, or will be within six hours"
          description: "Less than 256 MiB are free, or that is the trend of the last hour. Appends fail on a full disk."

      # In a cluster, the newest backup of any node counts.
      - alert: LedgerBackupOld
        expr: time() - (max by (job, stream) (ledger_server_backup_timestamp_seconds and on (job, instance) ledger_cluster_term) or (ledger_server_backup_timestamp_seconds unless on (job, instance) ledger_cluster_term)) > 26 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last backup of stream {{ $labels.stream }} is {{ $value | humanizeDuration }} old"
          description: "The job that makes it has stopped, or fails."

      - alert: LedgerPoisoned
        expr: ledger_poisoned == 1
        labels:
          severity: critical
        annotations:
          summary: "Stream {{ $labels.stream }} takes no more records"
          description: "A write or a sync failed. Look after the disk, then open the stream again."

      - alert: LedgerUnreadable
        expr: ledger_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The figures of stream {{ $labels.stream }} can't be read"
          description: "ledgerctl verify lists all that is wrong with it."

      - alert: LedgerSealFailing
        expr: increase(ledger_seal_failures_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Segments of stream {{ $labels.stream }} can't be sealed"
          description: "Mostly a full disk. Nothing is lost; appends wait once two segments do."

      - alert: LedgerStateFailing
        expr: increase(ledger_state_failures_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The positions and orders of stream {{ $labels.stream }} can't be carried forward"
          description: "Nothing is lost, but retention drops nothing, so the disk fills. The log names the cause."

      - alert: LedgerAppendsWait
        expr: rate(ledger_append_waits_total[5m]) > 0 and ledger_seal_backlog_segments >= 2
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Appends to stream {{ $labels.stream }} wait for segments to be sealed"
          description: "The disk doesn't keep up with what is appended."

      - alert: LedgerNotDurable
        expr: ledger_durable_lag_records > 0 and on (instance, stream) ledger_stream_info{durability="commit"} and rate(ledger_syncs_total[3m]) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Records of stream {{ $labels.stream }} don't reach the disk"
          description: "There are records to be synced, and no sync has ended for minutes."

      - alert: LedgerDurableLag
        expr: ledger_durable_lag_seconds > 5 and on (instance, stream) ledger_stream_info{durability="commit"}
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A power loss would take {{ $value }} s of stream {{ $labels.stream }}"
          description: "Records are appended faster than syncs take them to the disk."

      - alert: LedgerNoLeader
        expr: ledger_cluster_leader_known == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows of no node that leads its cluster"
          description: "Appends wait until a majority of the nodes is up. Reads continue."

      - alert: LedgerNodeLags
        expr: ledger_cluster_lag_entries > 1000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind its cluster"
          description: "Its disk stands still, or is slower than what is appended. It can't take over meanwhile."

      - alert: LedgerPeerDown
        expr: ledger_cluster_peer_up == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.peer }}"
          description: "The cluster tolerates one failure fewer. ledgerctl cluster status and the log give the reason."

      - alert: LedgerPeerLags
        expr: ledger_cluster_peer_lag_entries > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} entries behind its leader {{ $labels.instance }}"
          description: "It cannot take over until it has caught up. Check its disk and network."

      - alert: LedgerLeaderFlapping
        expr: increase(ledger_cluster_leader_changes_total[15m]) > 4
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen more than four elections in 15 minutes"
          description: "Appends pause at each one. Look for overloaded machines, or raise --election-timeout."

      - alert: LedgerNodeTLSFailing
        expr: increase(ledger_cluster_tls_failures_total[4m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "TLS between {{ $labels.instance }} and another node keeps failing"
          description: "The logs of both nodes give the reason."

      - alert: LedgerNodeCertificateExpires
        expr: ledger_cluster_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The node certificate of {{ $labels.instance }}, or its authority, expires within 14 days"
          description: "Replace the files and send SIGHUP. After the expiry, new connections between nodes fail."

      - alert: LedgerNodeRolledBack
        expr: ledger_cluster_rollbacks_total > 0 unless ledger_cluster_rollbacks_total == ledger_cluster_rollbacks_total offset 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lost entries that it had acknowledged"
          description: "It was restored from an old image, or its disk loses synced writes. It catches up by itself."

      - alert: LedgerDiverged
        expr: ledger_cluster_diverged_streams > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has other records in {{ $value }} streams than its cluster"
          description: "It doesn't serve them until it has fetched the others' files. Look for a machine that miscalculates: memory, disk."

      - alert: LedgerFileDamaged
        expr: ledger_cluster_damaged_files > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged files, and no node sends good ones"
          description: "Reads of their records fail there. The node's log has the reason."

      - alert: LedgerNodeFull
        expr: ledger_cluster_full == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has only what is reserved for its cluster's log"
          description: "Another node leads if it has more room; else appends are refused until there is some."

      - alert: LedgerTierLag
        expr: ledger_tier_lag_seconds > 900
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Segments of stream {{ $labels.stream }} don't reach their bucket"
          description: "Nothing is dropped meanwhile, so that the disk fills. The log has the error."

      - alert: LedgerTierFailing
        expr: increase(ledger_tier_failures_total[10m]) > 3 unless ledger_tier_fenced + ledger_tier_forked > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Work on the bucket of stream {{ $labels.stream }} keeps failing"
          description: "Uploads, drops or expiry are being retried. The log has the error."

      - alert: LedgerTierRecoveryStale
        expr: ledger_tier_recovery_age_seconds > 300 + 2 * ledger_tier_tail_interval_seconds
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The recovery point of stream {{ $labels.stream }} is {{ $value | humanizeDuration }} old"
          description: "Losing the machine would lose the records appended since then. The log has the error."

      - alert: LedgerTierExpiryHeld
        expr: ledger_tier_expiry_held == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The bucket of stream {{ $labels.stream }} keeps records for longer than its setting"
          description: "The log names the cause: a wrong time in a record, a lock, or a directory that has moved."

      - alert: LedgerTierStopped
        expr: ledger_tier_fenced == 1 or ledger_tier_forked == 1
        labels:
          severity: critical
        annotations:
          summary: "Another copy of stream {{ $labels.stream }} writes to its bucket"
          description: "Nothing is uploaded or dropped here. docs/tier.md says how to decide."

      - alert: LedgerEvidenceTampered
        expr: ledger_evidence_tampered == 1
        labels:
          severity: critical
        annotations:
          summary: "Stream {{ $labels.stream }} contradicts a signed checkpoint"
          description: "Signed records were changed or lost, so nothing is signed. Appends continue."

      - alert: LedgerEvidenceNoSigner
        expr: ledger_evidence_signer == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Stream {{ $labels.stream }} has tamper evidence, but its writer has no key"
          description: "New records are not signed, and retention deletes nothing."

      - alert: LedgerEvidenceFailing
        expr: increase(ledger_evidence_failures_total[10m]) > 3 unless ledger_evidence_tampered == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Checkpoints of stream {{ $labels.stream }} keep failing"
          description: "They cannot be signed or anchored. The log has the error."

      - alert: LedgerEvidenceUnanchored
        expr: ledger_evidence_unanchored_records > 0 and ledger_evidence_anchors > 0 and time() - ledger_evidence_anchored_timestamp_seconds > 600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "New records of stream {{ $labels.stream }} are not anchored"
          description: "Changes to them cannot be detected yet. Keep the thresholds above --evidence-interval."

      - alert: LedgerSyncSlow
        expr: histogram_quantile(0.99, sum by (instance, stream, le) (rate(ledger_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Syncs of stream {{ $labels.stream }} take more than 100 ms"
          description: "The disk is busy, or about to fail."

      # A consumer with an unlimited hold marks a snapshot of a replay. Its namesake with ".progress" shows the lag.
      - alert: LedgerConsumerStopped
        expr: ledger_consumer_lag_records > 0 and time() - ledger_consumer_commit_timestamp_seconds > 600 unless ledger_consumer_hold_records > 9e18
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Consumer {{ $labels.consumer }} of stream {{ $labels.stream }} has stopped"
          description: "It is {{ $value }} records behind and has not committed for ten minutes."

      - alert: LedgerConsumerLate
        expr: ledger_consumer_lag_seconds > 300 unless ledger_consumer_hold_records > 9e18
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Consumer {{ $labels.consumer }} of stream {{ $labels.stream }} is late"
          description: "The records that it has not committed span {{ $value }} s."

      - alert: LedgerConsumerFallsBehind
        expr: ledger_consumer_lag_records > 0.8 * ledger_consumer_hold_records and ledger_consumer_hold_records > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Retention is about to overtake consumer {{ $labels.consumer }} of stream {{ $labels.stream }}"
          description: "It is {{ $value }} records behind; its hold keeps no more than that for it for long."

      - alert: LedgerUniqueWindowLarge
        expr: ledger_unique_window_records > 750000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The producers of stream {{ $labels.stream }} will soon need a lookup for each batch"
          description: "{{ $value }} records on disk are inside the window of Unique."

      - alert: LedgerSnapshotsLeak
        expr: increase(ledger_leaked_snapshots_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "A program on {{ $labels.instance }} doesn't close its snapshots"
          description: "Files stay mapped, and their space taken, until the garbage collector finds them."
