# SPDX-License-Identifier: BSD-3-Clause
# Alerts of Starling for Prometheus, whose scrape of starling-web is the job "starling". alerts_test.yml tests them.
groups:
  - name: starling
    rules:
      - alert: StarlingDown
        expr: up{job="starling"} < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          advice: "starlingd or starling-web does not run there: systemctl status starlingd starling-web"
      - alert: StarlingAlarm
        expr: starling_alarms > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.kind }}"
          advice: "starling doctor, on that machine, says what is wrong and what to do"
      - alert: StarlingIsolated
        expr: max without (kind) (starling_alarms{kind=~"isolated|not-joined"}) > 0 or (max without (kind) (starling_alarms{kind="link-down"}) > 0 unless sum without (plane) (starling_plane_down) == 1) or max without (phase) (starling_phase{phase!="member"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no other member, or is not in its cluster"
          advice: "starling doctor, on that machine, says why; the node's view of other members is outdated"
      - alert: StarlingCertificateExpiring
        expr: starling_alarms{kind="cert-expiring"} > 0
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires within 30 days, or has expired"
          advice: "replace it with a new one from starling cert sign, and run starling reload"
      - alert: StarlingMassExpiry
        expr: starling_alarms{kind="mass-expiry"} > 0
        labels: {severity: critical}
        annotations:
          summary: "most certificates appear expired to {{ $labels.instance }}, so it does not enforce expiry"
          advice: "correct that machine's clock, or renew the certificates of all members"
      - alert: StarlingNoOwner
        expr: starling_alarms{kind="no-owner"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows a group that nobody serves"
          advice: "starling vip names the group; starling doctor at its candidates says why"
      - alert: StarlingMemberFailed
        # Isolated nodes count only if no connected node is scraped, as when one of two servers dies.
        expr: (max by (cluster) ((starling_members{status="dead"} unless on (job, instance) starling_alarms{kind="isolated"} > 0) * on (job, instance) group_left (cluster) starling_node_info) or min by (cluster) (starling_members{status="dead"} * on (job, instance) group_left (cluster) starling_node_info)) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "members of cluster {{ $labels.cluster }} are dead: {{ $value }}"
          advice: "starling members --status dead names them; start them again, or starling remove those that will not come back"
      - alert: StarlingZoneUnreachable
        expr: starling_zones_unreachable > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches nobody in {{ $value }} zones"
          advice: "starling events names the zones; look at the network between them"
      - alert: StarlingFalsePositives
        expr: increase(starling_deaths_false_positives_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw members declared dead that were still alive"
          advice: "starling events names them; they pause for longer than protocol.max_pause, or their path loses frames"
      - alert: StarlingLocalHealthDegraded
        expr: starling_local_health_score > 3
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has poor local health, and is slow to accuse others"
          advice: "it gets too little CPU time or loses frames: starling stats"
      - alert: StarlingViewMismatch
        expr: rate(starling_view_mismatches_total[5m]) / rate(starling_view_comparisons_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and other members do not agree on the membership"
          advice: "compare starling info of several members; syncs_failed in starling stats says whether repair fails"
      - alert: StarlingWorkerSaturated
        expr: rate(starling_worker_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "worker {{ $labels.worker }} of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of its time"
          advice: "give the node more workers ([workers] count), or find out where the traffic comes from: starling stats"
      - alert: StarlingPolicyStale
        expr: starling_policy_freshness{state="stale"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} may not know of new revocations"
          advice: "no member reaches the authority's store: starling authority status"
      - alert: StarlingMemberLimit
        expr: sum without (status) (starling_members) / starling_members_limit > 0.9
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has filled more than 90 % of its member table"
          advice: "raise protocol.max_members of all nodes, and restart them one by one"
      - alert: StarlingKubeCannotAct
        expr: starling_kube_operational < 1 or sum without (outcome) (increase(starling_kube_decisions_total{outcome=~"controller_isolated|error"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "starling-kube at {{ $labels.instance }} cannot remove the endpoints of a failed node"
          advice: "check its log; it must reach the local Starling pod, the API server and the kubelets"
      - alert: StarlingKubeNotRedundant
        expr: (sum(starling_kube_operational or 0 * last_over_time(starling_kube_operational[1d])) and max(starling_members{status="alive"}) > 2) < 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "fewer than two replicas of starling-kube are operational"
          advice: "check for Pending or unready pods; if the cluster has grown, run helm upgrade again"
