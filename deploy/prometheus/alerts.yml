# Alerts of Lockstep. Each cluster is a scrape job of its own. `runbook` is a page of this repository.
groups:
  - name: lockstep
    rules:
      - alert: LockstepSilent
        # By the job's name, or by the label of the chart's pods.
        expr: up{job=~".*lockstep.*"} == 0 or up{app_kubernetes_io_name="lockstep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Agent {{ $labels.instance }} does not answer"
          runbook: docs/operate/alerts.md#lockstepsilent

      - alert: LockstepNoLeader
        expr: max by (job) (lockstep_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader: schema changes stand still"
          runbook: docs/operate/alerts.md#lockstepnoleader

      - alert: LockstepAgentUnreachable
        expr: max by (job) (lockstep_agents{health="unreachable"} and on (job, instance) lockstep_is_leader == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} agents of {{ $labels.job }} cannot be reached by the leader"
          runbook: docs/operate/alerts.md#lockstepagentunreachable

      - alert: LockstepDatabaseDown
        expr: lockstep_database_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Agent {{ $labels.instance }} cannot reach its database"
          runbook: docs/operate/alerts.md#lockstepdatabasedown

      - alert: LockstepNodeQuarantined
        expr: max by (job) (lockstep_nodes{state="quarantined"} and on (job, instance) lockstep_is_leader == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} databases of {{ $labels.job }} do not have the versions that they should have"
          runbook: docs/operate/alerts.md#lockstepnodequarantined

      - alert: LockstepNodeParked
        expr: max by (job) (lockstep_nodes{state="parked"} and on (job, instance) lockstep_is_leader == 1) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Changes go on without {{ $value }} databases of {{ $labels.job }}"
          runbook: docs/operate/alerts.md#lockstepnodeparked

      - alert: LockstepDrift
        expr: max by (job) (lockstep_warnings{kind="drift"} and on (job, instance) lockstep_is_leader == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} databases of {{ $labels.job }} were changed by hand"
          runbook: docs/operate/alerts.md#lockstepdrift

      # Approval, retention and the end of an old release are meant to take their time.
      - alert: LockstepChangeBlocked
        expr: max by (job, by) (lockstep_blocked_seconds{by!~"operator|release|time"} and on (job, instance) lockstep_is_leader == 1) > 900
        labels: {severity: warning}
        annotations:
          summary: "A schema change of {{ $labels.job }} has been blocked by a {{ $labels.by }} for {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#lockstepchangeblocked

      - alert: LockstepChangeForgotten
        expr: max by (job) (lockstep_blocked_seconds{by=~"operator|release"} and on (job, instance) lockstep_is_leader == 1) > 3 * 86400
        labels: {severity: info}
        annotations:
          summary: "A schema change of {{ $labels.job }} has waited for a person or an old release for {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#lockstepchangeforgotten

      - alert: LockstepThrottled
        expr: lockstep_throttled == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Work at {{ $labels.instance }} pauses because of {{ $labels.reading }}"
          runbook: docs/operate/alerts.md#lockstepthrottled

      - alert: LockstepWarning
        expr: max by (job, kind) (lockstep_warnings{kind!~"unreachable|drift|parked"} and on (job, instance) lockstep_is_leader == 1) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has a warning: {{ $labels.kind }}"
          runbook: docs/operate/alerts.md#lockstepwarning
