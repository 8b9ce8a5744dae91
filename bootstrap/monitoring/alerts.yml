# Prometheus alert rules for the metrics of `mesh-ctl dashboard`.
groups:
  - name: athena-mesh
    rules:
      - alert: MeshDashboardDown
        expr: absent(mesh_node_up)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No dashboard can be scraped."
          command: mesh-ctl dashboard
      - alert: MeshNodeDown
        expr: mesh_node_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The node behind {{ $labels.instance }} does not answer."
          command: mesh-ctl status
      - alert: MeshUnhealthy
        expr: mesh_health == 2 and mesh_node_up == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The mesh is unhealthy."
          command: mesh-ctl status
      - alert: MeshShardDown
        expr: mesh_shard_served == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Shard {{ $labels.shard }} is not served."
          command: mesh-ctl bridge status
      - alert: MeshCharServerDown
        expr: mesh_bridge_char_server_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The bridge has no link to the char-server."
          command: mesh-ctl bridge status
      - alert: MeshViewSplit
        expr: mesh_view_differing_seconds > 120
        labels: {severity: critical}
        annotations:
          summary: "Hosts disagree about the members."
          command: mesh-ctl doctor
      - alert: MeshHostQuarantined
        expr: mesh_firewall_quarantined_hosts > 0
        labels: {severity: critical}
        annotations:
          summary: "The firewall has quarantined a host."
          command: mesh-ctl firewall list
      - alert: MeshSavesHeld
        expr: mesh_firewall_held_saves > 0
        labels: {severity: warning}
        annotations:
          summary: "The firewall holds {{ $value }} saves."
          command: mesh-ctl firewall list
      - alert: MeshHostDown
        expr: mesh_host_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.host }} is down."
          command: mesh-ctl members --state dead
      - alert: MeshUnderReplicated
        expr: mesh_shards_under_replicated > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards have too few replicas."
          command: mesh-ctl maps
      - alert: MeshStandbyMissing
        expr: mesh_shards_without_standby > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards have no standby."
          command: mesh-ctl bridge status
      - alert: MeshFailoverSlow
        expr: increase(mesh_outage_seconds_count[15m]) > ignoring (le) increase(mesh_outage_seconds_bucket{le=~"5(.0)?"}[15m])
        labels: {severity: warning}
        annotations:
          summary: "A shard was without service for more than 5 s."
          command: mesh-ctl events
      - alert: MeshHostOverloaded
        expr: mesh_host_cpu_ratio > 0.9 or mesh_host_memory_ratio > 0.9 or mesh_host_loop_lag_seconds > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.host }} is overloaded."
          command: mesh-ctl members --wide
      - alert: MeshCertificateExpiring
        expr: mesh_warnings{code=~"M016|M017"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A host's certificate expires soon or has expired."
          command: mesh-ctl status
      - alert: MeshFramesRefused
        expr: increase(mesh_bridge_refused_frames_total{reason=~"unauthorised|malformed|other_build|no_room"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The bridge refuses frames as {{ $labels.reason }}."
          command: mesh-ctl bridge frames
      - alert: MeshCapacityShort
        expr: mesh_forecast_findings{kind="shortage"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Capacity is expected to run out within 14 days. The dashboard has the figures."
          command: mesh-ctl ring
      - alert: MeshHostUnusual
        expr: mesh_forecast_findings{kind="anomaly"} > 0
        labels: {severity: info}
        annotations:
          summary: "A host differs from its usual load. The dashboard has the figures."
          command: mesh-ctl members --wide
      - alert: MeshNoticesDropped
        expr: increase(mesh_dashboard_notices_total{result="dropped"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A hook did not receive its notifications."
          command: mesh-ctl dashboard test-hooks
