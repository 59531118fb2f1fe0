# SPDX-License-Identifier: BSD-3-Clause
# promtool test rules alerts_test.yml. tests/monitoring/rules_test.py covers groups, tables, and failed nodes.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    name: a healthy node raises no alert
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_deaths_false_positives_total{job="starling", instance="n1"}', values: '4x30'}
      - {series: 'starling_local_health_score{job="starling", instance="n1"}', values: '1x30'}
      - {series: 'starling_view_mismatches_total{job="starling", instance="n1"}', values: '0+1x30'}
      - {series: 'starling_view_comparisons_total{job="starling", instance="n1"}', values: '0+1000x30'}
      - {series: 'starling_worker_busy_seconds_total{job="starling", instance="n1", worker="0"}', values: '0+20x30'}
      - {series: 'starling_checks_failures_total{job="starling", instance="n1"}', values: '0 1x29'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples: []
  - interval: 1m
    name: each measure of a node has its alert
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_deaths_false_positives_total{job="starling", instance="n1"}', values: '0+1x30'}
      - {series: 'starling_local_health_score{job="starling", instance="n1"}', values: '6x30'}
      - {series: 'starling_view_mismatches_total{job="starling", instance="n1"}', values: '0+500x30'}
      - {series: 'starling_view_comparisons_total{job="starling", instance="n1"}', values: '0+1000x30'}
      - {series: 'starling_worker_busy_seconds_total{job="starling", instance="n1", worker="0"}', values: '0+59x30'}
      - {series: 'starling_checks_failures_total{job="starling", instance="n1"}', values: '0+2x30'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="cert-expiring"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingFalsePositives", severity="warning", cluster="c"}', value: 1}
          - {labels: '{alertname="StarlingLocalHealthDegraded", severity="warning", cluster="c", name="n1"}', value: 1}
          - {labels: '{alertname="StarlingViewMismatch", severity="warning", cluster="c", name="n1"}', value: 1}
          - {labels: '{alertname="StarlingWorkerSaturated", severity="warning", cluster="c", name="n1"}', value: 1}
          - {labels: '{alertname="StarlingCheckFlapping", severity="warning", cluster="c", name="n1"}', value: 1}
          - {labels: '{alertname="StarlingAlarm", severity="warning", cluster="c", name="n1", kind="cert-expiring"}', value: 1}
  - interval: 1m
    name: a fault of the whole cluster pages once, however many nodes report it
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_zones_unreachable{job="starling", instance="n1"}', values: '1x30'}
      - {series: 'starling_policy_freshness{job="starling", instance="n1", state="stale"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="zone-unreachable"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="policy-stale"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="mass-expiry"}', values: '1x30'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x30'}
      - {series: 'starling_zones_unreachable{job="starling", instance="n2"}', values: '1x30'}
      - {series: 'starling_policy_freshness{job="starling", instance="n2", state="stale"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n2", kind="zone-unreachable"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n2", kind="policy-stale"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n2", kind="mass-expiry"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingZoneUnreachable", severity="critical", cluster="c"}', value: 1}
          - {labels: '{alertname="StarlingPolicyStale", severity="critical", cluster="c"}', value: 1}
          - {labels: '{alertname="StarlingMassExpiry", severity="critical", cluster="c"}', value: 1}
  - interval: 1m
    name: the view of an isolated node does not count, but one with a plane left is not isolated
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="isolated"}', values: '1x30'}
      - {series: 'starling_zones_unreachable{job="starling", instance="n1"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="n1", status="dead"}', values: '9x30'}
      - {series: 'starling_local_health_score{job="starling", instance="n1"}', values: '6x30'}
      - {series: 'starling_members{job="starling", instance="n2", status="dead"}', values: '1x30'}
      - {series: 'starling_alarms{job="starling", instance="n2", kind="link-down"}', values: '1x30'}
      - {series: 'starling_plane_down{job="starling", instance="n2", plane="a"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingIsolated", severity="warning", cluster="c", name="n1"}', value: 1}
          - {labels: '{alertname="StarlingAlarm", severity="warning", cluster="c", name="n2", kind="link-down"}', value: 1}
  - interval: 1m
    name: the death of a member that is not scraped is one alert
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x30'}
      - {series: 'starling_node_info{job="starling", instance="m1", cluster="m", name="m1"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="n1", status="dead"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="n2", status="dead"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="m1", status="dead"}', values: '0x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingMemberFailed", severity="warning", cluster="c"}', value: 1}
  - interval: 1m
    name: a target that was never scraped is named by its address
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'up{job="starling", instance="new:7980"}', values: '0x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingDown", severity="warning", name="new:7980"}', value: 1}
  - interval: 1m
    name: no target was ever scraped
    input_series:
      - {series: 'up{job="starling", instance="a"}', values: '0x30'}
      - {series: 'up{job="starling", instance="b"}', values: '0x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingClusterDown", severity="critical"}', value: 1}
  - interval: 1m
    name: all targets have left service discovery
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1 1 stale'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingClusterDown", severity="critical"}', value: 1}
  - interval: 1m
    name: a failover while Prometheus restarts, which leaves old series without a staleness marker, is no split brain
    input_series:
      - {series: 'up{job="starling", instance="n1"}', values: '1 1 0x9'}
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1 1'}
      - {series: 'starling_group_owned{job="starling", instance="n1", group="g"}', values: '1 1'}
      - {series: 'starling_group_has_owner{job="starling", instance="n1", group="g", owner="n1"}', values: '1 1'}
      - {series: 'up{job="starling", instance="n2"}', values: '1x11'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x11'}
      - {series: 'starling_group_owned{job="starling", instance="n2", group="g"}', values: '0 0 1x9'}
      - {series: 'starling_group_has_owner{job="starling", instance="n2", group="g", owner="n1"}', values: '1 1'}
      - {series: 'starling_group_has_owner{job="starling", instance="n2", group="g", owner="n2"}', values: '_ _ 1x9'}
      - {series: 'starling_table_standby_verified{job="starling", instance="n1", group="g", standby="n2"}', values: '1 1'}
      - {series: 'starling:group_owner{cluster="c", group="g", owner="n0"}', values: '1'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="StarlingDown", severity="warning", cluster="c", name="n1"}', value: 1}
  - interval: 1m
    name: a node that is down does not keep a group that the others have removed
    input_series:
      - {series: 'up{job="starling", instance="n1"}', values: '1 0x9'}
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1 stale'}
      - {series: 'starling_group_owned{job="starling", instance="n1", group="g"}', values: '0 stale'}
      - {series: 'up{job="starling", instance="n2"}', values: '1x10'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x10'}
      - {series: 'starling_group_owned{job="starling", instance="n2", group="g"}', values: '1 1 1 stale'}
      - {series: 'starling_group_has_owner{job="starling", instance="n2", group="g", owner="n2"}', values: '1 1 1 stale'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="StarlingDown", severity="warning", cluster="c", name="n1"}', value: 1}
  - interval: 1m
    name: a single refusal is reported, although its alarm is brief
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x9'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="limit-reached"}', values: '0 1 0x7'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="StarlingAlarm", severity="warning", cluster="c", name="n1", kind="limit-reached"}', value: 1}
  - interval: 1m
    name: one node with a wrong clock does not page
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x9'}
      - {series: 'starling_node_info{job="starling", instance="n2", cluster="c", name="n2"}', values: '1x9'}
      - {series: 'starling_alarms{job="starling", instance="n1", kind="mass-expiry"}', values: '1x9'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="StarlingAlarm", severity="warning", cluster="c", name="n1", kind="mass-expiry"}', value: 1}
  - interval: 1m
    name: one controller replica cannot act
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="n1", status="alive"}', values: '3x30'}
      - {series: 'starling_kube_operational{instance="k1"}', values: '0x30'}
      - {series: 'starling_kube_operational{instance="k2"}', values: '1x30'}
      - {series: 'starling_kube_operational{instance="k3"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingKubeCannotAct", severity="warning"}', value: 1}
  - interval: 1m
    name: all controller replicas disappear
    input_series:
      - {series: 'starling_node_info{job="starling", instance="n1", cluster="c", name="n1"}', values: '1x30'}
      - {series: 'starling_members{job="starling", instance="n1", status="alive"}', values: '3x30'}
      - {series: 'starling_kube_operational{instance="k1"}', values: '1x5'}
      - {series: 'starling_kube_operational{instance="k2"}', values: '1x5'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, cluster, name, kind) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="StarlingKubeNotRedundant", severity="warning"}', value: 1}
