# Prometheus alert rules for Quorate. They assume that Prometheus scrapes every member at least every
# 15 s, and that each group's name is unique among the scraped members.
#
# If a target has its own label `group`, Prometheus renames Quorate's to `exported_group`. The rules
# reverse that with label_replace(), which leaves series without `exported_group` unchanged.
# A rule that looks back first saves the target's label as `target_group`. After an edit of that label,
# the old and the new series would otherwise become identical, which is an error.
groups:
  # These alerts follow the findings that `quorate status` and the page show, and take their severity.
  - name: quorate-findings
    rules:
      - record: quorate:finding
        expr: |
          max without (exported_group) (label_replace(
            quorate_finding == 1,
            "group", "$1", "exported_group", "(.+)"))

      # A member that is cut off has this finding too, so it counts only if no program is active.
      # The look-back covers controller machines that are down and report nothing.
      # A program in a crash loop is active now and then, which must not reset the alert.
      - alert: QuorateNoActiveProgram
        expr: |
          group by (group) (quorate:finding{finding="no_active_program"} or label_replace(label_replace(
            last_over_time(quorate_program_state[1d]),
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
          unless group by (group) (label_replace(label_replace(
            quorate_program_state{state="active"} == 1
              unless ignoring (state) increase(quorate_program_restarts_total[1m]) >= 2,
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No program stays active in {{ $labels.group }}."

      # A member of a volatile group leaves it after a while without a quorum.
      - alert: QuorateNoQuorum
        expr: |
          max without (finding) (quorate:finding{finding="no_quorum"}
            or quorate:finding{finding="not_joined"} and on (group, instance) label_replace(label_replace(
              max_over_time(quorate_term[1d]) > 0,
              "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} has no quorum in {{ $labels.group }}."

      # Only the leader counts, because a follower has this finding for a while after it has joined.
      - alert: QuorateNoFailureTolerance
        expr: |
          max by (group, severity) (quorate:finding{finding="no_failure_tolerance"}
            and on (group, instance) label_replace(
              quorate_state{state="leader"} == 1,
              "group", "$1", "exported_group", "(.+)"))
        for: 1m
        annotations:
          summary: "{{ $labels.group }} loses its quorum if one more voter fails."

      - alert: QuorateNoReadyStandby
        expr: max by (group, severity) (quorate:finding{finding="no_ready_standby"})
        for: 1m
        annotations:
          summary: "No standby is ready in {{ $labels.group }}."

      # The other members report this finding with the label `member`.
      - alert: QuorateProgramFailed
        expr: quorate:finding{finding="program_failed", member=""}
        for: 1m
        annotations:
          summary: "The program or the health check of {{ $labels.group }} fails on {{ $labels.instance }}."

      - alert: QuorateSilentLeaseHolder
        expr: quorate:finding{finding="silent_holder", member=""}
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} keeps the lease of {{ $labels.group }} while its component is silent: run quorate switchover, or state component_timeout."

      - alert: QuorateClockOffset
        expr: quorate:finding{finding="clock_offset"}
        for: 30s
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the majority's: check its time service."

      - alert: QuorateOtherLeader
        expr: quorate:finding{finding="other_leader"}
        for: 15s
        annotations:
          summary: "{{ $labels.instance }} sees a second leader of {{ $labels.group }}: quorate status names it."

      - alert: QuorateKeysDiffer
        expr: quorate:finding{finding="keys_differ"}
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} authorizes other keys than some members of {{ $labels.group }}: quorate status names them."

      - alert: QuorateDiskStalled
        expr: quorate:finding{finding="disk_stalled"}
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} cannot write its log: check its disk before you stop another member."

      - alert: QuorateReplicaProblem
        expr: max by (group, machine, replica, severity) (quorate:finding{finding="replica_problem"})
        for: 15s
        annotations:
          summary: "The replica {{ $labels.replica }} of {{ $labels.machine }} has a problem: see quorate status."

      - alert: QuorateMachineNearLimit
        expr: max by (group, machine, severity) (quorate:finding{finding="machine_near_limit"})
        for: 15s
        annotations:
          summary: "{{ $labels.machine }} will soon reject commands, because no snapshot succeeds."

      # A path is briefly down whenever the peer's process stalls.
      - alert: QuoratePathDown
        expr: quorate:finding{finding="path_down"}
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $labels.peer }} at {{ $labels.endpoint }}."

      - alert: QuoratePathTcpOnly
        expr: quorate:finding{finding="path_tcp_only"}
        for: 15m
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $labels.peer }} only by TCP: run quorate doctor."

      # Covers each finding that has no alert of its own.
      - alert: QuorateFinding
        expr: |
          max by (group, finding, severity) (quorate:finding{
            finding!~"no_(active_program|quorum|failure_tolerance|ready_standby)|program_failed|maintenance|silent_holder",
            finding!~"clock_offset|other_leader|keys_differ|disk_stalled|replica_problem|machine_near_limit|path_.*"})
        for: 5m
        annotations:
          summary: "{{ $labels.group }} has the finding {{ $labels.finding }}: quorate status gives the cause and the next step."

  # These alerts compare members or look back in time, which no single status can.
  - name: quorate-history
    rules:
      # During a switch-over, two members that are scraped at different times can both appear active.
      - alert: QuorateSeveralActivePrograms
        expr: |
          sum by (group) (label_replace(
            quorate_program_state{state="active"},
            "group", "$1", "exported_group", "(.+)")) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} programs are active in {{ $labels.group }}: look for a second group of that name."

      - alert: QuorateProgramCrashLoop
        expr: |
          max without (exported_group, target_group) (label_replace(label_replace(
            increase(quorate_program_restarts_total[10m]) >= 3,
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        labels:
          severity: warning
        annotations:
          summary: "The program of {{ $labels.group }} keeps failing on {{ $labels.instance }}."

      - alert: QuorateFenceFailed
        expr: |
          max without (exported_group, target_group) (label_replace(label_replace(
            increase(quorate_fence_failures_total[10m]) > 0,
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        labels:
          severity: critical
        annotations:
          summary: "The fence of {{ $labels.group }} has failed on {{ $labels.instance }}."

      # Maintenance often includes a reboot. The look-back keeps that from restarting the four hours.
      - alert: QuorateMaintenanceLeftOn
        expr: |
          max without (exported_group, target_group) (label_replace(label_replace(
            last_over_time(quorate_program_state{state="maintenance"}[1h]) == 1,
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has been in maintenance in {{ $labels.group }} for 4 hours."

      # The roster cannot show a lost member for long, because the group evicts it.
      - alert: QuorateMemberDown
        expr: |
          max without (exported_group, target_group) (label_replace(label_replace(
            last_over_time(quorate_members[1d]) and on (job, instance) up == 0,
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)"))
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The member {{ $labels.instance }} of {{ $labels.group }} does not respond."

      - alert: QuorateFrequentElections
        expr: |
          max by (group) (label_replace(label_replace(
            increase(quorate_leader_changes_total{trigger="timeout"}[10m]),
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)")) >= 3
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.group }} keeps timing out: check the machines' load, and then the network."

      # An idle path carries few datagrams, so a single sample is coarse.
      - alert: QuoratePathLoss
        expr: |
          max without (exported_group, target_group, id) (label_replace(label_replace(
            avg_over_time(quorate_path_loss_ratio[2m]),
            "target_group", "$1", "group", "(.*)"), "group", "$1", "exported_group", "(.+)")) > 0.02
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} loses packets to {{ $labels.peer }} at {{ $labels.endpoint }}."
