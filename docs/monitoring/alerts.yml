# Alert rules for Prometheus. docs/guide/monitoring.md explains how Prometheus gets the metrics.
# `promtool test rules docs/monitoring/alerts_test.yml` tests them.
groups:
  - name: quorumor
    rules:
      # Any target that was an agent within the last day, whatever its job is called.
      - alert: QuorumorAgentDown
        expr: up == 0 and on (job, instance) last_over_time(quorumor_joined[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The agent at {{ $labels.instance }} does not answer Prometheus"
      # The node exporter serves a text file after its agent is gone. A removed target has no current sample.
      - alert: QuorumorMetricsStale
        expr: changes(quorumor_uptime_seconds[10m]) == 0 and quorumor_uptime_seconds offset 10m and quorumor_uptime_seconds
        labels: {severity: critical}
        annotations:
          summary: "The metrics of {{ $labels.instance }} have not changed for ten minutes; its agent may be gone"
      # Service discovery removes a target instead of marking it as down.
      - alert: QuorumorNoAgents
        expr: absent(quorumor_joined)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus gets metrics from no agent"
      # Also a pool that has ended, or that waits to start.
      - alert: QuorumorNotJoined
        expr: quorumor_joined == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not in {{ with $labels.pool }}the pool {{ . }}{{ else }}a cluster{{ end }}; its log says why"
      - alert: QuorumorNoQuorum
        expr: quorumor_quorum == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees too few members to declare anybody dead"
      - alert: QuorumorNoViewQuorum
        expr: quorumor_agreed_view_in_touch == 0 and quorumor_agreed_views == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no view quorum; quorumor status names the missing voters"
      - alert: QuorumorNoKeymaster
        expr: quorumor_keymasters_alive == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no keymaster, so keys cannot rotate and invitations admit nobody"
      # Only keymasters report an interval. It applies to all nodes of the job, for a week after they were last seen.
      - alert: QuorumorKeyOverdue
        expr: >-
          quorumor_epoch_age_seconds > on (job, pool) group_left
          2 * max by (job, pool) (last_over_time(quorumor_rotate_interval_seconds[7d]) > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The newest key of {{ $labels.instance }} is older than two rotations; quorumor check on a keymaster says why"
      - alert: QuorumorOpenBan
        expr: quorumor_open_bans > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The root's order lists an evicted member; quorumor check on {{ $labels.instance }} prints the command that evicts it everywhere"
      - alert: QuorumorEclipsed
        expr: quorumor_eclipsed == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows a small part of its cluster; quorumor status says what to do"
      - alert: QuorumorProtectionBelowMinimum
        expr: quorumor_protection_below_minimum == 1
        labels: {severity: critical}
        annotations:
          summary: "The cluster's protection is below the minimum of {{ $labels.instance }}; quorumor keys list names the keymaster that lowered it"
      # The node applies the lower protection, so this is no less urgent.
      - alert: QuorumorProtectionLowered
        expr: quorumor_protection_lowered == 1
        labels: {severity: critical}
        annotations:
          summary: "A keymaster has lowered the protection that {{ $labels.instance }} applies; quorumor keys list names the keymaster"
      - alert: QuorumorQuorumUnstorable
        expr: quorumor_quorum_unstorable == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A death needs more accusations than {{ $labels.instance }} can store; quorumor check says how to lower beta"
      - alert: QuorumorMembersDead
        expr: delta(quorumor_members{state="dead"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has declared a member dead; quorumor members --state dead names it"
      - alert: QuorumorMembersInDoubt
        expr: quorumor_members{state=~"suspect|unreachable"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a member, and others can: quorumor reachability"
      - alert: QuorumorOffender
        expr: quorumor_offenders > 0
        labels: {severity: warning}
        annotations:
          summary: "A member keeps exceeding a rate limit of {{ $labels.instance }}; quorumor status there names it"
      - alert: QuorumorUnhealthy
        expr: quorumor_health > 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is slow or badly connected"
      - alert: QuorumorCredentialExpires
        expr: quorumor_credential_expiry_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The credential of {{ $labels.instance }} expires within a week; have the authority renew it"
      - alert: QuorumorMemberCredentialExpires
        expr: min by (job) (quorumor_earliest_expiry_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A member's credential expires within two weeks; run `quorumor authority renew --all --from EXPORT`"
      - alert: QuorumorInvitationNearlyUsedUp
        expr: max by (job) (quorumor_invitations_nearly_used_up) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An invitation has few or no uses left; quorumor status says how to replace or close it"
      - alert: QuorumorInvitationExpires
        expr: max by (job) (quorumor_invitations_expiring) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An invitation expires soon or has expired; quorumor status says how to replace or close it"
      - alert: QuorumorDiskFailing
        expr: quorumor_disk_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its state directory"
      - alert: QuorumorKeysApart
        expr: quorumor_foreign_chains > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Members hold keys that do not meet those of {{ $labels.instance }}: quorumor keys list"
      - alert: QuorumorAddressConflict
        expr: quorumor_address_conflicts > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Two members claim one address: quorumor status on {{ $labels.instance }}"
      - alert: QuorumorDatagramsLost
        expr: rate(quorumor_driver_datagrams_lost_total[10m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Datagrams come faster than {{ $labels.instance }} reads them: quorumor peers"
      - alert: QuorumorHandlerEventsDropped
        expr: increase(quorumor_handler_events_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A handler of {{ $labels.instance }} has not run for an event; the log there says why"
      - alert: QuorumorHandlerFailed
        expr: increase(quorumor_handler_failures_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A handler of {{ $labels.instance }} has failed; the log there has its exit code"
      - alert: QuorumorSenderRefused
        expr: increase(quorumor_access_refused_total[10m]) > 0 or increase(quorumor_calls_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused what a member sent; the log there names the sender and the rule"
      # QuorumorNoViewQuorum covers a node that is not in touch.
      - alert: QuorumorViewsStalled
        expr: quorumor_agreed_view_stalled == 1 and quorumor_agreed_view_in_touch == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Views cannot advance at {{ $labels.instance }}; quorumor check there says why"
      - alert: QuorumorRevokedKey
        expr: quorumor_revoked_key == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A revoked member may hold the newest key of {{ $labels.instance }}; run quorumor keys rotate on a keymaster"
