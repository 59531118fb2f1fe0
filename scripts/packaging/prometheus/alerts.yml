# SPDX-License-Identifier: BSD-3-Clause
# Prometheus rules. They expect the job "starling" to scrape starling-web on every node, at least every 15 seconds.
# dashboard.json needs the recorded series. tests/monitoring checks both files.
#
# A critical alert means that a cluster, group, or table is failing its users. A fault of one node is a warning. A rule
# is silent while another reports its cause, so Alertmanager needs no inhibition rules.
groups:
  - name: starling
    rules:
      # ---- The state of each cluster, derived from all of its nodes ----

      # A series that ends while Prometheus restarts lingers for five minutes, so these rules compare timestamps.
      - record: starling:scrape_time
        expr: max by (job, instance) (timestamp(up{job="starling"}))
      # 1 or 0 for each node. One that cannot be scraped keeps its name and cluster, if it ever had them.
      - record: starling:node_up
        expr: |
          max by (job, instance, cluster, name) (
            starling_node_info{job="starling"} unless timestamp(starling_node_info) < on (job, instance) group_left () starling:scrape_time)
          or on (job, instance) (0 * starling:node_up and on (job, instance) up == 0)
          or on (job, instance) label_replace(max by (job, instance) (up{job="starling"} == 0), "name", "$1", "instance", "(.*)")
      - record: starling:node_isolated
        expr: |
          starling:node_up == 1 and on (job, instance) (
            starling_alarms{kind=~"isolated|not-joined"} > 0
            or starling_phase{phase!="member"} > 0
            or (starling_alarms{kind="link-down"} > 0 unless on (job, instance) sum by (job, instance) (starling_plane_down) == 1))
      # The nodes whose view of other members counts.
      - record: starling:node_connected
        expr: starling:node_up == 1 unless starling:node_isolated
      # 0 for each group of each node, so that a group does not vanish with its nodes, unless a running node has removed it.
      - record: starling:node_group
        expr: |
          max by (job, instance, cluster, group) (0 * starling_group_owned * on (job, instance) group_left (cluster, name) starling:node_up)
          or (starling:node_group and on (job, instance) up == 0 unless on (cluster, group) (
            starling:node_group and on (job, instance) up == 1 unless on (job, instance, group) starling_group_owned))
      # 1 for each owner. A node speaks for itself. Only if it cannot be scraped do the others speak for it.
      - record: starling:group_owner
        expr: |
          max by (cluster, group, owner) (
            (starling_group_has_owner == 1 unless timestamp(starling_group_has_owner) < on (job, instance) group_left () starling:scrape_time)
              * on (job, instance) group_left (cluster, name) starling:node_up
            unless (starling_group_has_owner * on (job, instance) group_left (cluster, name) starling:node_up
              and on (cluster, owner) label_replace(starling:node_up == 1, "owner", "$1", "name", "(.*)")
              unless on (job, instance, group) starling_group_owned == 1))
      - record: starling:group_owners
        expr: count by (cluster, group) (timestamp(starling:group_owner) == time()) or max by (cluster, group) (starling:node_group)
      - record: starling:group_term
        expr: max by (cluster, group) ((starling_group_term > 0) * on (job, instance) group_left (cluster, name) (starling:node_up == 1))
      # The owner and the standby both report a copy, and either may be the one that notices a problem.
      - record: starling:standby_verified
        expr: |
          min by (cluster, group, table, standby) (
            starling_table_standby_verified * on (job, instance) group_left (cluster, name) (starling:node_up == 1))

      # ---- Clusters, groups, and tables ----

      - alert: StarlingClusterDown
        expr: max by (cluster) (starling:node_up{cluster!=""}) == 0 or on () absent(starling:node_up == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ with $labels.cluster }}cluster {{ . }}{{ else }}any cluster{{ end }} can be scraped"
          description: "Check the hosts, and their network path to Prometheus."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingclusterdown"
      # Nodes are scraped at different times, so any handover can briefly look like no owner, or like two.
      - alert: StarlingNoOwner
        expr: starling:group_owners == 0 and on (cluster) starling:node_up == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} of cluster {{ $labels.cluster }} has no owner"
          description: "Run starling group and starling doctor on its candidates."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingnoowner"
      - alert: StarlingSeveralOwners
        expr: starling:group_owners > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Split brain: group {{ $labels.group }} of cluster {{ $labels.cluster }} has {{ $value }} owners"
          description: "Restore the network between the candidates, or stop all but one."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingseveralowners"
      # A rolling restart moves a group twice.
      - alert: StarlingOwnerFlapping
        expr: |
          changes(starling:group_term[10m]) > 4 and on (cluster) starling:node_up == 1
          unless on (cluster, group) ALERTS{alertname=~"StarlingNoOwner|StarlingSeveralOwners", alertstate="firing"}
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} of cluster {{ $labels.cluster }} changed owner {{ $value }} times in 10 minutes"
          description: "Run starling events on a voter, and look for crashes or a failing check on the candidates."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingownerflapping"
      - alert: StarlingTableFull
        expr: |
          sum by (cluster, group, table) (
            increase(starling_table_rejected_writes_total[2m]) * on (job, instance) group_left (cluster, name) starling:node_up) > 0
          and on (cluster) starling:node_up == 1
        labels: {severity: critical}
        annotations:
          summary: "Table {{ $labels.table }} of cluster {{ $labels.cluster }} is full and rejects writes"
          description: "New sessions are unprotected. Run starling doctor on the owner to see which quota to raise."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingtablefull"
      - alert: StarlingStandbyBehind
        expr: starling:standby_verified == 0 and on (cluster, group) starling:group_owners == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The copy of table {{ $labels.table }} on {{ $labels.standby }} is behind, incomplete, or out of reach"
          description: "A failover would lose changes. Run starling doctor on the table's owner for the cause and the remedy."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingstandbybehind"
      - alert: StarlingZoneUnreachable
        expr: |
          max by (cluster) (starling_zones_unreachable * on (job, instance) group_left (cluster) starling:node_connected) > 0
          unless on (cluster) ALERTS{alertname=~"StarlingNoOwner|StarlingSeveralOwners", alertstate="firing"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Nodes of cluster {{ $labels.cluster }} cannot reach {{ $value }} zone(s)"
          description: "Find the zones with starling events, and check for a network partition."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingzoneunreachable"
      - alert: StarlingMassExpiry
        expr: |
          count by (cluster) (starling:node_up and on (job, instance) starling_alarms{kind="mass-expiry"} > 0)
          > sum by (cluster) (starling:node_up) / 2
        labels: {severity: critical}
        annotations:
          summary: "Most certificates appear expired to {{ $value }} node(s) of cluster {{ $labels.cluster }}, so expiry is not enforced"
          description: "Correct the clocks of those hosts, or renew the certificates of all members."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingmassexpiry"
      - alert: StarlingPolicyStale
        expr: count by (cluster) (starling:node_connected and on (job, instance) starling_policy_freshness{state="stale"} > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} may be missing recent revocations"
          description: "No member can reach the policy store. Run starling policy status."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingpolicystale"
      # Only for deaths that StarlingDown and StarlingIsolated do not explain.
      - alert: StarlingMemberFailed
        expr: |
          max by (cluster) (starling_members{status="dead"} * on (job, instance) group_left (cluster) starling:node_connected)
          > count by (cluster) (starling:node_up) - count by (cluster) (starling:node_connected)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Dead members in cluster {{ $labels.cluster }}: {{ $value }}"
          description: "List them with starling members --status dead. Restart them, or run starling remove if they are gone for good."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingmemberfailed"
      - alert: StarlingFalsePositives
        expr: |
          max by (cluster) (
            increase(starling_deaths_false_positives_total[15m]) * on (job, instance) group_left (cluster, name) starling:node_up) > 0
        labels: {severity: warning}
        annotations:
          summary: "Live members of cluster {{ $labels.cluster }} were declared dead"
          description: "Find them with starling events. Check for packet loss and for pauses longer than protocol.max_pause."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingfalsepositives"

      # ---- Nodes ----

      - alert: StarlingDown
        expr: |
          starling:node_up == 0 and on (cluster) starling:node_up == 1
          or starling:node_up{cluster=""} == 0 and on () starling:node_up == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} cannot be scraped"
          description: "Check that the host is up, then run systemctl status starlingd starling-web."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingdown"
      # The last survivor is isolated only because the others are down.
      - alert: StarlingIsolated
        expr: |
          starling:node_isolated
          unless on (cluster) (sum by (cluster) (starling:node_up) == 1 and on (cluster) starling:node_up == 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is isolated or has not joined cluster {{ $labels.cluster }}"
          description: "The node's member list is out of date. Run starling doctor on that host."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingisolated"
      # Any alarm, unless it has a rule of its own, or follows from a missing node, a split brain, or StarlingTableFull.
      # The alarms for refusals last only 30 seconds, so they are prolonged.
      - alert: StarlingAlarm
        expr: |
          (starling_alarms{kind!~"isolated|not-joined|no-owner|table-behind|zone-unreachable|policy-stale"} > 0
            or max_over_time(starling_alarms{kind=~"limit-reached|table-overloaded"}[2m]) > 0)
            * on (job, instance) group_left (cluster, name) starling:node_up
          unless on (cluster, kind) (
            (starling_alarms{kind=~"voter-unreachable|no-quorum|seed-unreachable|unknown-member|vip-unanswered|state-incomplete"} > 0)
              * on (job, instance) group_left (cluster, name) starling:node_up
            and on (cluster) (starling:node_up unless starling:node_connected))
          unless (starling_alarms{kind="duplicate-vip"} * on (job, instance) group_left (cluster, name) starling:node_up
            and on (cluster) starling:group_owners > 1)
          unless (starling_alarms{kind="mass-expiry"} * on (job, instance) group_left (cluster, name) starling:node_up
            and on (cluster) ALERTS{alertname="StarlingMassExpiry"})
          unless (starling_alarms{kind="table-full"} * on (job, instance) group_left (cluster, name) starling:node_up
            and on (cluster) ALERTS{alertname="StarlingTableFull"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} has an active alarm: {{ $labels.kind }}"
          description: "Run starling doctor on that host for the cause and the remedy."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#{{ $labels.kind }}"
      - alert: StarlingCheckFlapping
        expr: (increase(starling_checks_failures_total[10m]) > 5) * on (job, instance) group_left (cluster, name) starling:node_up
        labels: {severity: warning}
        annotations:
          summary: "A health check keeps failing and recovering on {{ $labels.name }}"
          description: "Look for a service in a crash loop. The starlingd log names the check."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingcheckflapping"
      - alert: StarlingLocalHealthDegraded
        expr: (starling_local_health_score > 3) * on (job, instance) group_left (cluster, name) starling:node_connected
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} has degraded local health, which slows failure detection"
          description: "Check starling stats for CPU starvation and packet loss."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlinglocalhealthdegraded"
      - alert: StarlingViewMismatch
        expr: |
          (rate(starling_view_mismatches_total[5m]) / rate(starling_view_comparisons_total[5m]) > 0.1)
            * on (job, instance) group_left (cluster, name) starling:node_connected
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} disagrees with other members about the membership"
          description: "Compare starling info on several members, and check syncs_failed in starling stats for anti-entropy failures."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingviewmismatch"
      - alert: StarlingWorkerSaturated
        expr: (rate(starling_worker_busy_seconds_total[5m]) > 0.9) * on (job, instance) group_left (cluster, name) starling:node_up
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.name }} is busy {{ $value | humanizePercentage }} of the time"
          description: "Raise workers.count, or use starling stats to identify the traffic."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingworkersaturated"

      # ---- The Kubernetes controller ----

      - alert: StarlingKubeCannotAct
        expr: starling_kube_operational < 1 or sum without (outcome) (increase(starling_kube_decisions_total{outcome=~"controller_isolated|error"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "starling-kube at {{ $labels.instance }} cannot remove the endpoints of a failed node"
          description: "Check its log. It must be able to reach the local Starling pod, the API server, and the kubelets."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingkubecannotact"
      - alert: StarlingKubeNotRedundant
        expr: (sum(starling_kube_operational or 0 * last_over_time(starling_kube_operational[1d])) and max(starling_members{status="alive"}) > 2) < 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Fewer than two replicas of starling-kube are operational"
          description: "Check for Pending or unready pods. If the cluster has grown, run helm upgrade again."
          runbook_url: "file:///usr/share/doc/starling/html/reference/alarms.html#starlingkubenotredundant"
