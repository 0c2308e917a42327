# Alert rules for one cluster whose daemons run with --metrics-addr. Add this file to `rule_files` in prometheus.yml.
# They assume that the scrape job is called "drydock". Test changes with: promtool test rules alerts.test.yml
groups:
  - name: drydock
    rules:
      - alert: DrydockDaemonDown
        expr: up{job="drydock"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The daemon at {{ $labels.instance }} does not answer."

      # Only the leader reports replicas and nodes, so the rules for those are silent while this one fires.
      - alert: DrydockNoLeader
        expr: absent(drydock_raft_role{role="leader"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No manager is the leader. Tasks keep running, but nothing is replaced or changed."

      # `max by` drops the instance, so that a change of leader does not restart the wait.
      - alert: DrydockServiceDown
        expr: >-
          max by (service) (drydock_service_replicas_running) == 0
          and max by (service) (drydock_service_replicas_desired) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No task of {{ $labels.service }} is running."

      - alert: DrydockServiceDegraded
        expr: max by (service) (drydock_service_replicas_desired - drydock_service_replicas_running) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} is missing {{ $value }} of its replicas."

      # Everything that `drydock why` lists, such as a scheduled job that has failed or hangs.
      - alert: DrydockProblem
        expr: max by (level, kind, subject) (drydock_problems) > 0
        for: 2m
        labels: { severity: '{{ if eq $labels.level "failure" }}critical{{ else }}warning{{ end }}' }
        annotations:
          summary: "There is a problem with {{ $labels.subject }}. See: drydock why"

      # The wait covers an update that stops a task before its replacement starts.
      - alert: DrydockCheckFailing
        expr: max by (service) (drydock_check_failing) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The check {{ $labels.service }} fails. See: drydock why {{ $labels.service }}"

      - alert: DrydockTasksFailing
        expr: sum by (service) (increase(drydock_service_task_failures_total[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "More than 3 tasks of {{ $labels.service }} failed in 15 minutes."

      - alert: DrydockServiceWithoutData
        expr: max by (service, volume, data_node) (drydock_service_without_data) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.service }} runs without its data: {{ $labels.volume }} is on {{ $labels.data_node }}."

      # Drained nodes are left out: they are usually down for maintenance.
      - alert: DrydockNodeDown
        expr: max by (node, node_id) (drydock_node_ready{availability!="drain"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is not ready."

      # Nodes renew their certificate after at most 80 % of its lifetime, whatever --cert-expiry is.
      - alert: DrydockCertificateNotRenewed
        expr: >-
          (time() - drydock_certificate_start_timestamp_seconds)
          / (drydock_certificate_expiry_timestamp_seconds - drydock_certificate_start_timestamp_seconds) > 0.9
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not renewed its certificate, which expires soon."

      - alert: DrydockRootCertificateExpiring
        expr: min(drydock_certificate_expiry_timestamp_seconds{certificate="root"}) - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The root certificate expires in less than 30 days. Run: docker swarm ca --rotate"
