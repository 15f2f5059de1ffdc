# Prometheus alert rules for Quorate. They assume that Prometheus scrapes every member at least every
# 15 s, and that each group's name is unique among the scraped members.
groups:
  - name: quorate-standby
    rules:
      # The look-back keeps this alert firing if all controller machines are down and export nothing.
      # A program in a crash loop is active now and then, which must not reset the alert.
      - alert: QuorateNoActiveProgram
        expr: |
          group by (group) (last_over_time(quorate_program_state[1d]))
            unless on (group) (
              quorate_program_state{state="active"} == 1
                unless ignoring (state) increase(quorate_program_restarts_total[1m]) >= 2
            )
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No program stays active in {{ $labels.group }}."

      # During a switch-over, two members that are scraped at different times can both appear active.
      - alert: QuorateSeveralActivePrograms
        expr: sum by (group) (quorate_program_state{state="active"}) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} programs are active in {{ $labels.group }}: look for a second group of that name."

      - alert: QuorateNoReadyStandby
        expr: |
          group by (group) (quorate_program_state{state="active"} == 1)
            unless on (group) quorate_program_state{state="ready"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "No standby is ready in {{ $labels.group }}."

      - alert: QuorateProgramCrashLoop
        expr: increase(quorate_program_restarts_total[10m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "The program of {{ $labels.group }} keeps failing on {{ $labels.instance }}."

      - alert: QuorateProgramFailed
        expr: quorate_program_state{state="failed"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The program or the health check of {{ $labels.group }} fails on {{ $labels.instance }}."

      # Maintenance often includes a reboot. The look-back keeps that from restarting the four hours.
      - alert: QuorateMaintenanceLeftOn
        expr: last_over_time(quorate_program_state{state="maintenance"}[1h]) == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has been in maintenance in {{ $labels.group }} for 4 hours."

  - name: quorate-group
    rules:
      # A leaderless group never has a quorum, and its term stays 0.
      - alert: QuorateNoQuorum
        expr: quorate_has_quorum == 0 and max_over_time(quorate_term[1d]) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no quorum in {{ $labels.group }}."

      # The leader's value is the highest, because a follower reports 0 for a while after it has joined.
      - alert: QuorateNoFailureTolerance
        expr: max by (group) (quorate_may_fail and quorate_has_leader == 1) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} loses its quorum if one more voter fails."

      # The roster cannot show a lost member for long, because the group evicts it.
      - alert: QuorateMemberDown
        expr: last_over_time(quorate_members[1d]) and on (job, instance) up == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The member {{ $labels.instance }} of {{ $labels.group }} does not respond."

      - alert: QuorateFrequentElections
        expr: max by (group) (increase(quorate_leader_changes_total{trigger="timeout"}[10m])) >= 3
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.group }} keeps timing out: check the network and the machines' load."

      - alert: QuorateReplicaProblem
        expr: max by (group, machine, replica) (quorate_replica_problem) == 1
        for: 15s
        labels:
          severity: warning
        annotations:
          summary: "The replica {{ $labels.replica }} of {{ $labels.machine }} has a problem: see quorate status."

      - alert: QuorateMachineNearLimit
        expr: max by (group, machine) (quorate_machine_command_bytes / quorate_machine_command_limit_bytes) > 0.75
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.machine }} will soon reject commands, because no snapshot succeeds."

  - name: quorate-network
    rules:
      # A path is briefly down whenever the peer's process stalls.
      - alert: QuoratePathDown
        expr: max without (id, state) (quorate_path_state{state="down"}) == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $labels.peer }} at {{ $labels.endpoint }}."

      # The delay allows for a rolling upgrade from a version without datagrams.
      - alert: QuoratePathTcpOnly
        expr: max without (id, state) (quorate_path_state{state="tcp_only"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $labels.peer }} only by TCP: run quorate doctor."

      # An idle path carries few datagrams, so a single sample is coarse.
      - alert: QuoratePathLoss
        expr: max without (id) (avg_over_time(quorate_path_loss_ratio[2m])) > 0.02
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} loses packets to {{ $labels.peer }} at {{ $labels.endpoint }}."
