# SPDX-License-Identifier: BSD-3-Clause
# Prometheus alerting rules. They expect the job "starling" to scrape starling-web, and are tested by alerts_test.yml.
groups:
  - name: starling
    rules:
      - alert: StarlingDown
        expr: up{job="starling"} < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "Check that the host is up, then run systemctl status starlingd starling-web."
      - alert: StarlingAlarm
        expr: starling_alarms > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has an active alarm: {{ $labels.kind }}"
          description: "Run starling doctor on that host for the cause and the remedy."
      - alert: StarlingIsolated
        expr: max without (kind) (starling_alarms{kind=~"isolated|not-joined"}) > 0 or (max without (kind) (starling_alarms{kind="link-down"}) > 0 unless sum without (plane) (starling_plane_down) == 1) or max without (phase) (starling_phase{phase!="member"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is isolated or has not joined its cluster"
          description: "The node's member list is out of date. Run starling doctor on that host."
      - alert: StarlingCertificateExpiring
        expr: starling_alarms{kind="cert-expiring"} > 0
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 30 days, or has expired"
          description: "Issue a new certificate with starling cert sign, install it, and run starling reload."
      - alert: StarlingCheckFailing
        expr: starling_checks_failing > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A health check fails on {{ $labels.instance }}"
          description: "Run starling info on that host to see the check and its output."
      - alert: StarlingCheckFlapping
        expr: increase(starling_checks_failures_total[10m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "A health check keeps failing and recovering on {{ $labels.instance }}"
          description: "Look for a service in a crash loop. The starlingd log names the check."
      - alert: StarlingBfdSessionDown
        expr: starling_bfd_sessions_down > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A BFD session of {{ $labels.instance }} is down"
          description: "Run starling bfd peers on that host to identify the peer."
      - alert: StarlingMassExpiry
        expr: starling_alarms{kind="mass-expiry"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Most certificates appear expired to {{ $labels.instance }}, so it does not enforce expiry"
          description: "Correct that host's clock, or renew the certificates of all members."
      - alert: StarlingNoOwner
        expr: starling_alarms{kind="no-owner"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports a failover group with no owner"
          description: "Find the group with starling group, then run starling doctor on its candidates."
      - alert: StarlingStandbyBehind
        # The owner and the standby both report the copy, and either may be the one that notices.
        expr: min by (cluster, table, standby) (starling_table_standby_verified * on (job, instance) group_left (cluster) starling_node_info) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The copy of table {{ $labels.table }} on {{ $labels.standby }} is behind, incomplete, or out of reach"
          description: "A failover would lose changes. Run starling doctor on the table's owner for the cause and the remedy."
      - alert: StarlingMemberFailed
        # Isolated nodes count only if no connected node is scraped, as when one of two servers dies.
        expr: (max by (cluster) ((starling_members{status="dead"} unless on (job, instance) starling_alarms{kind="isolated"} > 0) * on (job, instance) group_left (cluster) starling_node_info) or min by (cluster) (starling_members{status="dead"} * on (job, instance) group_left (cluster) starling_node_info)) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Dead members in cluster {{ $labels.cluster }}: {{ $value }}"
          description: "List them with starling members --status dead. Restart them, or run starling remove if they are gone for good."
      - alert: StarlingZoneUnreachable
        expr: starling_zones_unreachable > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} zone(s)"
          description: "Find the zones with starling events, and check for a network partition."
      - alert: StarlingFalsePositives
        expr: increase(starling_deaths_false_positives_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw live members declared dead"
          description: "Find them with starling events. Check for packet loss and for pauses longer than protocol.max_pause."
      - alert: StarlingLocalHealthDegraded
        expr: starling_local_health_score > 3
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has degraded local health, which slows failure detection"
          description: "Check starling stats for CPU starvation and packet loss."
      - alert: StarlingViewMismatch
        expr: rate(starling_view_mismatches_total[5m]) / rate(starling_view_comparisons_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} disagrees with other members about the membership"
          description: "Compare starling info on several members, and check syncs_failed in starling stats for anti-entropy failures."
      - alert: StarlingWorkerSaturated
        expr: rate(starling_worker_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time"
          description: "Raise workers.count, or use starling stats to identify the traffic."
      - alert: StarlingPolicyStale
        expr: starling_policy_freshness{state="stale"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} may be missing recent revocations"
          description: "No member can reach the policy store. Run starling policy status."
      - alert: StarlingMemberLimit
        expr: sum without (status) (starling_members) / starling_members_limit > 0.9
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has filled more than 90% of its member table"
          description: "Raise protocol.max_members on every node with a rolling restart."
      - alert: StarlingKubeCannotAct
        expr: starling_kube_operational < 1 or sum without (outcome) (increase(starling_kube_decisions_total{outcome=~"controller_isolated|error"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "starling-kube at {{ $labels.instance }} cannot remove the endpoints of a failed node"
          description: "Check its log. It must be able to reach the local Starling pod, the API server, and the kubelets."
      - alert: StarlingKubeNotRedundant
        expr: (sum(starling_kube_operational or 0 * last_over_time(starling_kube_operational[1d])) and max(starling_members{status="alive"}) > 2) < 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Fewer than two replicas of starling-kube are operational"
          description: "Check for Pending or unready pods. If the cluster has grown, run helm upgrade again."
