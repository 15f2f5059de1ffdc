# Unit tests for `promtool test rules`. `AxN` repeats the value A for N further intervals, and `_xN` omits N values.
rule_files: [../../packaging/alerts.yml]
evaluation_interval: 15s

tests:
  - name: A healthy pair raises no alert across a switch-over, and neither does a group that is being founded
    interval: 15s
    input_series:
      - {series: 'quorate_program_state{group="A", instance="anna", state="active"}', values: 1x8 0 0x30}
      - {series: 'quorate_program_state{group="A", instance="anna", state="ready"}', values: 0x8 0 1x30}
      - {series: 'quorate_program_state{group="A", instance="bert", state="active"}', values: 0x8 0 1x30}
      - {series: 'quorate_program_state{group="A", instance="bert", state="ready"}', values: 1x8 0 0x30}
      - {series: 'quorate_program_state{group="A", instance="bert", state="failed"}', values: 0x40}
      - {series: 'quorate_program_state{group="A", instance="bert", state="maintenance"}', values: 0x40}
      - {series: 'quorate_program_restarts_total{group="A", instance="anna"}', values: 7x8 8x31}
      - {series: 'quorate_leader_changes_total{group="A", instance="anna", trigger="transfer"}', values: 0+1x40}
      - {series: 'quorate_leader_changes_total{group="A", instance="anna", trigger="timeout"}', values: 0x8 1x31}
      - {series: 'quorate_finding{group="A", instance="anna", finding="no_failure_tolerance", severity="warning"}', values: 0x40}
      - {series: 'quorate_finding{group="A", instance="bert", finding="no_failure_tolerance", severity="warning"}', values: 1x40}
      - {series: 'quorate_finding{group="A", instance="anna", finding="no_active_program", severity="critical"}', values: 0x8 1 0x30}
      - {series: 'quorate_state{group="A", instance="anna", state="leader"}', values: 1x40}
      - {series: 'quorate_term{group="A", instance="anna"}', values: 3x40}
      - {series: 'quorate_members{group="A", instance="anna", job="quorate"}', values: 3x40}
      - {series: 'up{instance="anna", job="quorate"}', values: 1x40}
      - {series: 'up{instance="printer", job="office"}', values: 0x40}
      - {series: 'quorate_finding{group="new", instance="anna", finding="not_joined", severity="critical"}', values: 1x8 0x32}
      - {series: 'quorate_term{group="new", instance="anna"}', values: 0x8 1x32}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[10m])', eval_time: 10m, exp_samples: []}

  - name: No program is active if it failed, if its machine is down, or if it is in a crash loop
    interval: 15s
    input_series:
      - {series: 'quorate_program_state{group="failed", instance="anna", state="active"}', values: 1 0x80}
      - {series: 'quorate_program_state{group="down", instance="anna", state="active"}', values: 1 stale}
      - {series: 'quorate_program_state{group="loop", instance="anna", state="active"}', values: 1x80}
      - {series: 'quorate_program_restarts_total{group="loop", instance="anna"}', values: 0+3x80}
      - {series: 'quorate_finding{group="unscraped", instance="third", finding="no_active_program", severity="critical"}', values: 1x80}
      - {series: 'quorate_finding{group="repaired", instance="third", finding="no_active_program", severity="critical"}', values: 1x80}
      - {series: 'quorate_program_state{group="repaired", instance="anna", state="active"}', values: 1x80}
      - {series: 'quorate_program_restarts_total{group="repaired", instance="anna"}', values: 0+3x10 30x70}
    alert_rule_test:
      - alertname: QuorateNoActiveProgram
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, group: failed}
            exp_annotations: {summary: No program stays active in failed.}
          - exp_labels: {severity: critical, group: down}
            exp_annotations: {summary: No program stays active in down.}
          - exp_labels: {severity: critical, group: loop}
            exp_annotations: {summary: No program stays active in loop.}
          - exp_labels: {severity: critical, group: unscraped}
            exp_annotations: {summary: No program stays active in unscraped.}

  - name: A standby in a crash loop is reported, even if another group has a ready standby
    interval: 15s
    input_series:
      - {series: 'quorate_program_state{group="A", instance="anna", state="active"}', values: 1x10}
      - {series: 'quorate_finding{group="A", instance="anna", finding="no_ready_standby", severity="warning"}', values: 1x10}
      - {series: 'quorate_finding{group="A", instance="anna", finding="program_failed", severity="warning", member="bert"}', values: 1x10}
      - {series: 'quorate_finding{group="A", instance="bert", finding="program_failed", severity="warning"}', values: 1x10}
      - {series: 'quorate_program_restarts_total{group="A", instance="bert"}', values: 0+3x10}
      - {series: 'quorate_program_state{group="B", instance="anna", state="active"}', values: 1x10}
      - {series: 'quorate_finding{group="B", instance="anna", finding="no_ready_standby", severity="warning"}', values: 0x10}
    alert_rule_test:
      - {alertname: QuorateSeveralActivePrograms, eval_time: 2m, exp_alerts: []}
      - alertname: QuorateNoReadyStandby
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, group: A}
            exp_annotations: {summary: No standby is ready in A.}
      - alertname: QuorateProgramCrashLoop
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: bert}
            exp_annotations: {summary: The program of A keeps failing on bert.}
      - alertname: QuorateProgramFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: bert, finding: program_failed}
            exp_annotations: {summary: The program or the health check of A fails on bert.}

  - name: A failed fence is reported, and a successful one is not
    interval: 15s
    input_series:
      - {series: 'quorate_fence_failures_total{group="A", instance="anna"}', values: 0x3 1x10}
      - {series: 'quorate_fence_failures_total{group="A", instance="bert"}', values: 0x14}
    alert_rule_test:
      - alertname: QuorateFenceFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, group: A, instance: anna}
            exp_annotations: {summary: The fence of A has failed on anna.}

  - name: A failed fence is reported after a target's own group label has changed
    interval: 15s
    input_series:
      - {series: 'quorate_fence_failures_total{exported_group="A", group="old", instance="anna"}', values: 0 1 1 stale}
      - {series: 'quorate_fence_failures_total{exported_group="A", group="new", instance="anna"}', values: _x3 1 2x10}
    alert_rule_test:
      - alertname: QuorateFenceFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, group: A, instance: anna}
            exp_annotations: {summary: The fence of A has failed on anna.}

  - name: Two active programs are reported
    interval: 15s
    input_series:
      - {series: 'quorate_program_state{group="A", instance="anna", state="active"}', values: 1x10}
      - {series: 'quorate_program_state{group="A", instance="bert", state="active"}', values: 1x10}
    alert_rule_test:
      - alertname: QuorateSeveralActivePrograms
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, group: A}
            exp_annotations: {summary: "2 programs are active in A: look for a second group of that name."}

  - name: Maintenance is reported after four hours despite a reboot, until it is turned off
    interval: 5m
    input_series:
      - {series: 'quorate_program_state{group="A", instance="anna", state="maintenance"}', values: 1x20 stale _x3 1x30 0x5}
    alert_rule_test:
      - {alertname: QuorateMaintenanceLeftOn, eval_time: 3h55m, exp_alerts: []}
      - alertname: QuorateMaintenanceLeftOn
        eval_time: 4h5m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, state: maintenance}
            exp_annotations: {summary: anna has been in maintenance in A for 4 hours.}
      - {alertname: QuorateMaintenanceLeftOn, eval_time: 4h45m, exp_alerts: []}

  - name: A lost member uses up the failure tolerance, and a second one costs the quorum
    interval: 1m
    input_series:
      - {series: 'quorate_members{group="A", instance="bert", job="quorate"}', values: 3 stale}
      - {series: 'up{instance="bert", job="quorate"}', values: 1 0x20}
      - {series: 'quorate_finding{group="A", instance="anna", finding="no_failure_tolerance", severity="warning"}', values: 0 1x9 0x10}
      - {series: 'quorate_finding{group="A", instance="anna", finding="no_quorum", severity="critical"}', values: 0x10 1 0x9}
      - {series: 'quorate_finding{group="A", instance="anna", finding="not_joined", severity="critical"}', values: 0x11 1x9}
      - {series: 'quorate_state{group="A", instance="anna", state="leader"}', values: 1x10 0x10}
      - {series: 'quorate_term{group="A", instance="anna"}', values: 3x10 0x10}
    alert_rule_test:
      - alertname: QuorateMemberDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: bert, job: quorate}
            exp_annotations: {summary: The member bert of A does not respond.}
      - alertname: QuorateNoFailureTolerance
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, group: A}
            exp_annotations: {summary: A loses its quorum if one more voter fails.}
      - {alertname: QuorateNoQuorum, eval_time: 10m, exp_alerts: []}
      - alertname: QuorateNoQuorum
        eval_time: 11m45s
        exp_alerts:
          - exp_labels: {severity: critical, group: A, instance: anna}
            exp_annotations: {summary: anna has no quorum in A.}
      - alertname: QuorateNoQuorum
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, group: A, instance: anna}
            exp_annotations: {summary: anna has no quorum in A.}

  - name: Repeated timeouts of the leader are reported
    interval: 1m
    input_series:
      - {series: 'quorate_leader_changes_total{group="A", instance="anna", trigger="timeout"}', values: 0 1 1 2 2 3}
    alert_rule_test:
      - alertname: QuorateFrequentElections
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, group: A}
            exp_annotations: {summary: "The leader of A keeps timing out: check the machines' load, and then the network."}

  - name: A faulty replica and a filling state machine are reported
    interval: 1m
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="replica_problem", severity="warning", machine="table", replica="bert"}', values: _ _ 1 1 1}
      - {series: 'quorate_finding{group="A", instance="anna", finding="machine_near_limit", severity="critical", machine="table"}', values: _ _ 1 1 1}
    alert_rule_test:
      - {alertname: QuorateReplicaProblem, eval_time: 1m, exp_alerts: []}
      - {alertname: QuorateMachineNearLimit, eval_time: 1m, exp_alerts: []}
      - alertname: QuorateReplicaProblem
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, machine: table, replica: bert}
            exp_annotations: {summary: "The replica bert of table has a problem: see quorate status."}
      - alertname: QuorateMachineNearLimit
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, group: A, machine: table}
            exp_annotations: {summary: "table will soon reject commands, because no snapshot succeeds."}

  - name: Lasting path problems are reported, and brief ones are not
    interval: 1m
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="path_down", severity="warning", peer="bert", endpoint="B"}', values: _ 1 stale 1x20}
      - {series: 'quorate_finding{group="A", instance="anna", finding="path_tcp_only", severity="warning", peer="carl", endpoint="C"}', values: 1x20}
      - {series: 'quorate_path_loss_ratio{group="A", instance="anna", peer="bert", endpoint="A"}', values: 0 0.5 0x6 0.05x15}
    alert_rule_test:
      - {alertname: QuoratePathDown, eval_time: 1m, exp_alerts: []}
      - {alertname: QuoratePathTcpOnly, eval_time: 10m, exp_alerts: []}
      - {alertname: QuoratePathLoss, eval_time: 2m, exp_alerts: []}
      - {alertname: QuorateFinding, eval_time: 20m, exp_alerts: []}
      - alertname: QuoratePathDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, peer: bert, endpoint: B, finding: path_down}
            exp_annotations: {summary: anna cannot reach bert at B.}
      - alertname: QuoratePathTcpOnly
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, peer: carl, endpoint: C, finding: path_tcp_only}
            exp_annotations: {summary: "anna reaches carl only by TCP: run quorate doctor."}
      - alertname: QuoratePathLoss
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, peer: bert, endpoint: A}
            exp_annotations: {summary: anna loses packets to bert at A.}

  - name: An outage is reported after a target's own group label has changed
    interval: 15s
    input_series:
      - {series: 'quorate_program_state{exported_group="A", group="old", instance="anna", state="active"}', values: 1 stale}
      - {series: 'quorate_program_state{exported_group="A", group="new", instance="anna", state="active"}', values: _ 1 0x8}
    alert_rule_test:
      - alertname: QuorateNoActiveProgram
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, group: A}
            exp_annotations: {summary: No program stays active in A.}

  - name: A second leader is reported, but a split that ends by itself is not
    interval: 15s
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="other_leader", severity="critical"}', values: 0 1x4}
      - {series: 'quorate_finding{group="A", instance="bert", finding="other_leader", severity="critical"}', values: 0x3 1}
    alert_rule_test:
      - alertname: QuorateOtherLeader
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, group: A, instance: anna, finding: other_leader}
            exp_annotations: {summary: "anna sees a second leader of A: quorate status names it."}

  - name: A silent lease holder is reported, but one job of half a minute is not
    interval: 15s
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="silent_holder", severity="warning"}', values: 0 1x4}
      - {series: 'quorate_finding{group="B", instance="bert", finding="silent_holder", severity="warning"}', values: 0x2 1 1}
    alert_rule_test:
      - alertname: QuorateSilentLeaseHolder
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, finding: silent_holder}
            exp_annotations:
              summary: "anna keeps the lease of A while its component is silent: run quorate switchover, or state component_timeout."

  - name: Differing keys are reported, but not while a change reaches all hosts
    interval: 1m
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="keys_differ", severity="warning"}', values: 0 1x6}
      - {series: 'quorate_finding{group="A", instance="bert", finding="keys_differ", severity="warning"}', values: 0x4 1x2}
    alert_rule_test:
      - alertname: QuorateKeysDiffer
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, finding: keys_differ}
            exp_annotations: {summary: "anna authorizes other keys than some members of A: quorate status names them."}

  - name: A hung disk is reported, but one long sync is not
    interval: 15s
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="disk_stalled", severity="warning"}', values: 0 1x4}
      - {series: 'quorate_finding{group="A", instance="bert", finding="disk_stalled", severity="warning"}', values: 0x3 1}
    alert_rule_test:
      - alertname: QuorateDiskStalled
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, finding: disk_stalled}
            exp_annotations: {summary: "anna cannot write its log: check its disk before you stop another member."}

  - name: A wrong clock is reported
    interval: 15s
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="clock_offset", severity="warning"}', values: 1x4}
      - {series: 'quorate_finding{group="A", instance="bert", finding="clock_offset", severity="warning"}', values: 0x4}
    alert_rule_test:
      - alertname: QuorateClockOffset
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, instance: anna, finding: clock_offset}
            exp_annotations: {summary: "The clock of anna differs from the majority's: check its time service."}

  - name: A lasting finding without an alert of its own is reported once
    interval: 1m
    input_series:
      - {series: 'quorate_finding{group="A", instance="anna", finding="budget_holder_silent", severity="warning"}', values: 1x6}
      - {series: 'quorate_finding{group="A", instance="bert", finding="budget_holder_silent", severity="warning", member="anna"}', values: 1x6}
      - {series: 'quorate_finding{group="A", instance="bert", finding="no_leader", severity="critical"}', values: 1 0x5}
    alert_rule_test:
      - alertname: QuorateFinding
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, group: A, finding: budget_holder_silent}
            exp_annotations:
              summary: "A has the finding budget_holder_silent: quorate status gives the cause and the next step."
