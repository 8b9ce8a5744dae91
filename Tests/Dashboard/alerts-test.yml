rule_files: [../../bootstrap/monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'mesh_shard_served{instance="a",shard="prontera"}', values: "1 0 1 1 0 0 0 0"}
      - {series: 'mesh_node_up{instance="a"}', values: "1x8 stale"}
    alert_rule_test:
      # An ordinary failover pages nobody.
      - {eval_time: 30s, alertname: MeshShardDown}
      - eval_time: 100s
        alertname: MeshShardDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, shard: prontera}
            exp_annotations: {summary: Shard prontera is not served., command: mesh-ctl bridge status}
      - {eval_time: 2m, alertname: MeshDashboardDown}
      - eval_time: 5m
        alertname: MeshDashboardDown
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: No dashboard can be scraped., command: mesh-ctl dashboard}
