# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a daemon stops, and with it the only leader
    interval: 1m
    input_series:
      - { series: 'up{job="drydock",instance="m1"}', values: "1x4 0x10" }
      - { series: 'drydock_raft_role{instance="m1",role="leader"}', values: "1x4 stale" }
      - { series: 'drydock_raft_role{instance="m2",role="leader"}', values: "0x15" }
    alert_rule_test:
      - { eval_time: 4m, alertname: DrydockNoLeader }
      - { eval_time: 4m, alertname: DrydockDaemonDown }
      - eval_time: 8m
        alertname: DrydockNoLeader
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No manager is the leader. Tasks keep running, but nothing is replaced or changed.
      - eval_time: 8m
        alertname: DrydockDaemonDown
        exp_alerts:
          - exp_labels: { severity: warning, job: drydock, instance: m1 }
            exp_annotations: { summary: The daemon at m1 does not answer. }

  - name: web lacks a replica across a change of leader, db is down, and idle is scaled to zero
    interval: 1m
    input_series:
      - { series: 'drydock_service_replicas_desired{instance="m1",service="web"}', values: "3x5 stale" }
      - { series: 'drydock_service_replicas_running{instance="m1",service="web"}', values: "2x5 stale" }
      - { series: 'drydock_service_replicas_desired{instance="m2",service="web"}', values: "_x6 3x9" }
      - { series: 'drydock_service_replicas_running{instance="m2",service="web"}', values: "_x6 2x9" }
      - { series: 'drydock_service_replicas_desired{instance="m2",service="db"}', values: "_x6 1x9" }
      - { series: 'drydock_service_replicas_running{instance="m2",service="db"}', values: "_x6 0x9" }
      - { series: 'drydock_service_replicas_desired{instance="m2",service="idle"}', values: "_x6 0x9" }
      - { series: 'drydock_service_replicas_running{instance="m2",service="idle"}', values: "_x6 0x9" }
    alert_rule_test:
      - { eval_time: 9m, alertname: DrydockServiceDegraded }
      - eval_time: 11m
        alertname: DrydockServiceDegraded
        exp_alerts:
          - exp_labels: { severity: warning, service: web }
            exp_annotations: { summary: web is missing 1 of its replicas. }
      - eval_time: 11m
        alertname: DrydockServiceDown
        exp_alerts:
          - exp_labels: { severity: critical, service: db }
            exp_annotations: { summary: No task of db is running. }

  - name: a nightly job has failed, and a disk is nearly full
    interval: 1m
    input_series:
      - { series: 'drydock_problems{instance="m1",level="failure",kind="task",subject="dump"}', values: "1x5" }
      - { series: 'drydock_problems{instance="m1",level="warning",kind="disk",subject="m2"}', values: "1x5" }
    alert_rule_test:
      - { eval_time: 1m, alertname: DrydockProblem }
      - eval_time: 3m
        alertname: DrydockProblem
        exp_alerts:
          - exp_labels: { severity: critical, level: failure, kind: task, subject: dump }
            exp_annotations: { summary: "There is a problem with dump. See: drydock why" }
          - exp_labels: { severity: warning, level: warning, kind: disk, subject: m2 }
            exp_annotations: { summary: "There is a problem with m2. See: drydock why" }

  - name: a check fails across a change of leader, and another only during an update
    interval: 1m
    input_series:
      - { series: 'drydock_check_failing{instance="m1",service="shop_check"}', values: "0 1 1 stale" }
      - { series: 'drydock_check_failing{instance="m2",service="shop_check"}', values: "_x3 1x3" }
      - { series: 'drydock_check_failing{instance="m2",service="blog_check"}', values: "_x3 1 0x3" }
    alert_rule_test:
      - { eval_time: 2m, alertname: DrydockCheckFailing }
      - eval_time: 3m
        alertname: DrydockCheckFailing
        exp_alerts:
          - exp_labels: { severity: critical, service: shop_check }
            exp_annotations: { summary: "The check shop_check fails. See: drydock why shop_check" }

  - name: failures add up over leaders, and a single one is no alert
    interval: 1m
    input_series:
      - { series: 'drydock_service_task_failures_total{instance="m1",service="web"}', values: "0 1 2x13" }
      - { series: 'drydock_service_task_failures_total{instance="m2",service="web"}', values: "0x5 1 2x8" }
      - { series: 'drydock_service_task_failures_total{instance="m1",service="db"}', values: "0 1x14" }
    alert_rule_test:
      - eval_time: 14m
        alertname: DrydockTasksFailing
        exp_alerts:
          - exp_labels: { severity: warning, service: web }
            exp_annotations: { summary: More than 3 tasks of web failed in 15 minutes. }

  - name: a service has left its data
    interval: 1m
    input_series:
      - { series: 'drydock_service_without_data{service="db",volume="data",data_node="w1"}', values: "1x5" }
    alert_rule_test:
      - eval_time: 1m
        alertname: DrydockServiceWithoutData
        exp_alerts:
          - exp_labels: { severity: critical, service: db, volume: data, data_node: w1 }
            exp_annotations: { summary: "db runs without its data: data is on w1." }

  - name: a node that is down is an alert unless it is drained
    interval: 1m
    input_series:
      - { series: 'drydock_node_ready{node="w1",node_id="a",availability="active"}', values: "0x5" }
      - { series: 'drydock_node_ready{node="w2",node_id="b",availability="drain"}', values: "0x5" }
      - { series: 'drydock_node_ready{node="w3",node_id="c",availability="active"}', values: "1x5" }
    alert_rule_test:
      - eval_time: 3m
        alertname: DrydockNodeDown
        exp_alerts:
          - exp_labels: { severity: warning, node: w1, node_id: a }
            exp_annotations: { summary: Node w1 is not ready. }

  - name: certificates approach their end
    interval: 1m
    input_series:
      - { series: 'drydock_certificate_start_timestamp_seconds{instance="w1",certificate="node"}', values: "0x60" }
      - { series: 'drydock_certificate_expiry_timestamp_seconds{instance="w1",certificate="node"}', values: "3600x60" }
      # 30 days and 50 minutes.
      - { series: 'drydock_certificate_expiry_timestamp_seconds{instance="w1",certificate="root"}', values: "2595000x60" }
    alert_rule_test:
      - { eval_time: 48m, alertname: DrydockCertificateNotRenewed }
      - { eval_time: 48m, alertname: DrydockRootCertificateExpiring }
      - eval_time: 55m
        alertname: DrydockCertificateNotRenewed
        exp_alerts:
          - exp_labels: { severity: warning, instance: w1, certificate: node }
            exp_annotations: { summary: "w1 has not renewed its certificate, which expires soon." }
      - eval_time: 55m
        alertname: DrydockRootCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "The root certificate expires in less than 30 days. Run: docker swarm ca --rotate"
