rule_files: [alerts.yml]
tests:
  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'up{job="lockstep", instance="b"}', values: 0x70}
      - {series: 'lockstep_is_leader{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'lockstep_has_leader{job="lockstep", instance="a"}', values: 0x70}
      - {series: 'lockstep_agents{job="lockstep", instance="a", health="unreachable"}', values: 1x70}
      - {series: 'lockstep_database_up{job="lockstep", instance="a"}', values: 0x70}
      - {series: 'lockstep_nodes{job="lockstep", instance="a", state="quarantined"}', values: 1x70}
      - {series: 'lockstep_nodes{job="lockstep", instance="a", state="parked"}', values: 1x70}
      - {series: 'lockstep_warnings{job="lockstep", instance="a", kind="drift"}', values: 1x70}
      - {series: 'lockstep_blocked_seconds{job="lockstep", instance="a", by="session"}', values: 1000x70}
      - {series: 'lockstep_blocked_seconds{job="lockstep", instance="a", by="operator"}', values: 300000x70}
      - {series: 'lockstep_throttled{job="lockstep", instance="a", reading="replication_lag"}', values: 1x70}
      - {series: 'lockstep_warnings{job="lockstep", instance="a", kind="clock"}', values: 1x70}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="LockstepSilent"}', value: 1}
          - {labels: '{alertname="LockstepNoLeader"}', value: 1}
          - {labels: '{alertname="LockstepAgentUnreachable"}', value: 1}
          - {labels: '{alertname="LockstepDatabaseDown"}', value: 1}
          - {labels: '{alertname="LockstepNodeQuarantined"}', value: 1}
          - {labels: '{alertname="LockstepNodeParked"}', value: 1}
          - {labels: '{alertname="LockstepDrift"}', value: 1}
          - {labels: '{alertname="LockstepChangeBlocked"}', value: 1}
          - {labels: '{alertname="LockstepChangeForgotten"}', value: 1}
          - {labels: '{alertname="LockstepThrottled"}', value: 1}
          - {labels: '{alertname="LockstepWarning"}', value: 1}

  - name: an unknown connection is reported within minutes, an old release only after days
    interval: 1m
    input_series:
      - {series: 'lockstep_is_leader{job="lockstep", instance="a"}', values: 1x10}
      - {series: 'lockstep_blocked_seconds{job="lockstep", instance="a", by="connection"}', values: 1000x10}
      - {series: 'lockstep_blocked_seconds{job="lockstep", instance="a", by="release"}', values: 5000x4 300000x5}
    promql_expr_test:
      - expr: count by (alertname, by) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="LockstepChangeBlocked", by="connection"}', value: 1}
      - expr: count by (alertname, by) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="LockstepChangeBlocked", by="connection"}', value: 1}
          - {labels: '{alertname="LockstepChangeForgotten"}', value: 1}

  - name: a change waits for approval, and a follower knows less than the leader
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'lockstep_is_leader{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'lockstep_has_leader{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'lockstep_has_leader{job="lockstep", instance="b"}', values: 0x70}
      - {series: 'lockstep_agents{job="lockstep", instance="a", health="unreachable"}', values: 0x70}
      - {series: 'lockstep_agents{job="lockstep", instance="b", health="unreachable"}', values: 1x70}
      - {series: 'lockstep_database_up{job="lockstep", instance="a"}', values: 1x70}
      - {series: 'lockstep_blocked_seconds{job="lockstep", instance="a", by="operator"}', values: 5000x70}
      - {series: 'lockstep_throttled{job="lockstep", instance="a", reading="replication_lag"}', values: 0x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 65m}

  - name: a pod of the chart is silent, in a job for all pods
    interval: 1m
    input_series:
      - {series: 'up{job="kubernetes-pods", instance="a", app_kubernetes_io_name="lockstep"}', values: 0x10}
      - {series: 'up{job="kubernetes-pods", instance="b", app_kubernetes_io_name="shop"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="LockstepSilent", instance="a"}', value: 1}
