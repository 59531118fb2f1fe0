# SPDX-License-Identifier: BSD-3-Clause
# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    name: one controller replica cannot act, and later all replicas disappear
    input_series:
      - {series: 'starling_members{instance="n1", status="alive"}', values: '3x40'}
      - {series: 'starling_kube_operational{instance="k1"}', values: '0x15'}
      - {series: 'starling_kube_operational{instance="k2"}', values: '1x15'}
      - {series: 'starling_kube_operational{instance="k3"}', values: '1x15'}
    alert_rule_test:
      - eval_time: 15m
        alertname: StarlingKubeCannotAct
        exp_alerts:
          - exp_labels: {severity: warning, instance: k1}
            exp_annotations:
              summary: "starling-kube at k1 cannot remove the endpoints of a failed node"
              description: "Check its log. It must be able to reach the local Starling pod, the API server, and the kubelets."
      - {eval_time: 15m, alertname: StarlingKubeNotRedundant}
      - eval_time: 40m
        alertname: StarlingKubeNotRedundant
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Fewer than two replicas of starling-kube are operational"
              description: "Check for Pending or unready pods. If the cluster has grown, run helm upgrade again."
  - interval: 1m
    name: a healthy node raises no alert
    input_series:
      - {series: 'up{job="starling", instance="n1"}', values: '1x30'}
      - {series: 'starling_alarms{instance="n1", kind="isolated"}', values: '0x30'}
      - {series: 'starling_phase{instance="n1", phase="member"}', values: '1x30'}
      - {series: 'starling_zones_unreachable{instance="n1"}', values: '0x30'}
      - {series: 'starling_deaths_false_positives_total{instance="n1"}', values: '4x30'}
      - {series: 'starling_local_health_score{instance="n1"}', values: '1x30'}
      - {series: 'starling_view_mismatches_total{instance="n1"}', values: '0+1x30'}
      - {series: 'starling_view_comparisons_total{instance="n1"}', values: '0+1000x30'}
      - {series: 'starling_worker_busy_seconds_total{instance="n1", worker="0"}', values: '0+20x30'}
      - {series: 'starling_policy_freshness{instance="n1", state="fresh"}', values: '1x30'}
      - {series: 'starling_members{instance="n1", status="alive"}', values: '90x30'}
      - {series: 'starling_members{instance="n1", status="dead"}', values: '0x30'}
      - {series: 'starling_node_info{instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_members_limit{instance="n1"}', values: '16384x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 25m, exp_samples: []}
  - interval: 1m
    name: an expiring certificate is a warning, and a mass expiry is critical
    input_series:
      - {series: 'starling_alarms{instance="n1", kind="cert-expiring"}', values: '0 1'}
      - {series: 'starling_alarms{instance="n1", kind="mass-expiry"}', values: '0 1'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing", severity="warning"})', eval_time: 1m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", severity="critical"})', eval_time: 1m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    name: a group without an owner is critical at once
    input_series:
      - {series: 'starling_alarms{instance="n1", kind="no-owner"}', values: '0 1'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing", severity="critical"})', eval_time: 1m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    name: a standby that stays behind is one alert, whichever nodes report it, and a short transfer is none
    input_series:
      - {series: 'starling_table_standby_verified{instance="n1", table="both", standby="n2"}', values: '1 0 0 1'}
      - {series: 'starling_table_standby_verified{instance="n2", table="both", standby="n2"}', values: '1 0 0 1'}
      - {series: 'starling_table_standby_verified{instance="n1", table="one", standby="n2"}', values: '1 0 0 1'}
      - {series: 'starling_table_standby_verified{instance="n2", table="one", standby="n2"}', values: '1 1 1 1'}
      - {series: 'starling_table_standby_verified{instance="n1", table="short", standby="n2"}', values: '1 1 0 1'}
      - {series: 'starling_node_info{instance="n1", cluster="c", name="n1"}', values: '1x3'}
      - {series: 'starling_node_info{instance="n2", cluster="c", name="n2"}', values: '1x3'}
    promql_expr_test:
      - expr: 'count by (alertname, cluster, table, standby) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="StarlingStandbyBehind", cluster="c", table="both", standby="n2"}', value: 1}
          - {labels: '{alertname="StarlingStandbyBehind", cluster="c", table="one", standby="n2"}', value: 1}
      - {expr: 'count(ALERTS)', eval_time: 3m, exp_samples: []}
  - interval: 1m
    name: each alarm raises its alert
    input_series:
      - {series: 'up{job="starling", instance="n1"}', values: '0x30'}
      - {series: 'starling_alarms{instance="n1", kind="bandwidth-limited"}', values: '1x30'}
      - {series: 'starling_phase{instance="n1", phase="standalone"}', values: '1x30'}
      - {series: 'starling_zones_unreachable{instance="n1"}', values: '1x30'}
      - {series: 'starling_deaths_false_positives_total{instance="n1"}', values: '0+1x30'}
      - {series: 'starling_local_health_score{instance="n1"}', values: '6x30'}
      - {series: 'starling_view_mismatches_total{instance="n1"}', values: '0+500x30'}
      - {series: 'starling_view_comparisons_total{instance="n1"}', values: '0+1000x30'}
      - {series: 'starling_worker_busy_seconds_total{instance="n1", worker="0"}', values: '0+59x30'}
      - {series: 'starling_policy_freshness{instance="n1", state="stale"}', values: '1x30'}
      - {series: 'starling_members{instance="n1", status="alive"}', values: '15000x30'}
      - {series: 'starling_members{instance="n1", status="dead"}', values: '1x30'}
      - {series: 'starling_node_info{instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_members_limit{instance="n1"}', values: '16384x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: [{labels: '{}', value: 11}]}
    alert_rule_test:
      - eval_time: 25m
        alertname: StarlingAlarm
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, kind: bandwidth-limited}
            exp_annotations:
              summary: "n1 has an active alarm: bandwidth-limited"
              description: "Run starling doctor on that host for the cause and the remedy."
  - interval: 1m
    name: a death is one alert for each cluster, however many nodes are scraped and whatever a cut-off node reports
    input_series:
      - {series: 'starling_members{instance="n1", status="dead"}', values: '2x30'}
      - {series: 'starling_members{instance="n2", status="dead"}', values: '2x30'}
      - {series: 'starling_members{instance="n3", status="dead"}', values: '9x30'}
      - {series: 'starling_members{instance="m1", status="dead"}', values: '0x30'}
      - {series: 'starling_alarms{instance="n1", kind="isolated"}', values: '0x30'}
      - {series: 'starling_alarms{instance="n3", kind="isolated"}', values: '1x30'}
      - {series: 'starling_alarms{instance="n1", kind="link-down"}', values: '1x30'}
      - {series: 'starling_plane_down{instance="n1", plane="a"}', values: '1x30'}
      - {series: 'starling_plane_down{instance="n1", plane="b"}', values: '0x30'}
      - {series: 'starling_phase{instance="n1", phase="member"}', values: '1x30'}
      - {series: 'starling_phase{instance="n3", phase="member"}', values: '1x30'}
      - {series: 'starling_node_info{instance="n1", cluster="n", name="n1"}', values: '1x30'}
      - {series: 'starling_node_info{instance="n2", cluster="n", name="n2"}', values: '1x30'}
      - {series: 'starling_node_info{instance="n3", cluster="n", name="n3"}', values: '1x30'}
      - {series: 'starling_node_info{instance="m1", cluster="m", name="m1"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 5m
        alertname: StarlingMemberFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: n}
            exp_annotations:
              summary: "Dead members in cluster n: 2"
              description: "List them with starling members --status dead. Restart them, or run starling remove if they are gone for good."
      - eval_time: 5m
        alertname: StarlingIsolated
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3}
            exp_annotations:
              summary: "n3 is isolated or has not joined its cluster"
              description: "The node's member list is out of date. Run starling doctor on that host."
  - interval: 1m
    name: the survivor of two servers reports the death although it is isolated
    input_series:
      - {series: 'starling_members{instance="n1", status="dead"}', values: '1x30'}
      - {series: 'starling_alarms{instance="n1", kind="isolated"}', values: '1x30'}
      - {series: 'starling_node_info{instance="n1", cluster="n", name="n1"}', values: '1x30'}
      # In cluster m, a connected node overrules the isolated one.
      - {series: 'starling_members{instance="m1", status="dead"}', values: '2x30'}
      - {series: 'starling_members{instance="m2", status="dead"}', values: '0x30'}
      - {series: 'starling_alarms{instance="m1", kind="isolated"}', values: '1x30'}
      - {series: 'starling_node_info{instance="m1", cluster="m", name="m1"}', values: '1x30'}
      - {series: 'starling_node_info{instance="m2", cluster="m", name="m2"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (cluster) (ALERTS{alertname="StarlingMemberFailed", alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{labels: '{cluster="n"}', value: 1}]
  - interval: 1m
    name: failed checks and BFD sessions
    input_series:
      - {series: 'starling_checks_failing{instance="n1"}', values: '1x30'}
      - {series: 'starling_checks_failing{instance="n2"}', values: '0x30'}
      - {series: 'starling_checks_failures_total{instance="n1"}', values: '0 1x29'}
      - {series: 'starling_checks_failures_total{instance="n2"}', values: '0+2x30'}
      - {series: 'starling_bfd_sessions_down{instance="n3"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="StarlingCheckFailing", instance="n1"}', value: 1}
          - {labels: '{alertname="StarlingCheckFlapping", instance="n2"}', value: 1}
          - {labels: '{alertname="StarlingBfdSessionDown", instance="n3"}', value: 1}
