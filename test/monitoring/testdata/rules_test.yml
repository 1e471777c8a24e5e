# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Tests of the alert rules, for "promtool test rules". In most tests, the series are healthy for 30 minutes and then
# show a fault. The alert must be quiet before the fault, and also while its "for" period lasts.
rule_files:
  - ../../../dist/monitoring/quorate.rules.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: up{cluster="a", instance="n1:9664", job="quorate"}
        values: 0x90
      - series: up{cluster="a", instance="n2:9664", job="quorate"}
        values: 1x29 0x60
    alert_rule_test:
      - {alertname: QuorateClusterUnreachable, eval_time: 29m}
      - {alertname: QuorateClusterUnreachable, eval_time: 30m}
      - alertname: QuorateClusterUnreachable
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: No daemon of the cluster answers Prometheus.
              description: Check that the nodes are running and that Prometheus can reach them.

  - interval: 1m
    input_series:
      - series: up{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x29 0x60
      - series: up{cluster="a", instance="n2:9664", job="quorate"}
        values: 1x90
    alert_rule_test:
      - {alertname: QuorateDaemonDown, eval_time: 29m}
      - {alertname: QuorateDaemonDown, eval_time: 34m}
      - alertname: QuorateDaemonDown
        eval_time: 36m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", job: quorate, severity: warning}
            exp_annotations:
              summary: The daemon at n1:9664 does not answer.
              description: Run "quorate check" on that node.

  - interval: 1m
    input_series:
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x29 0x60
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n3:9664", job="quorate"}
        values: 0x90
    alert_rule_test:
      - {alertname: QuorateNoQuorum, eval_time: 29m}
      - {alertname: QuorateNoQuorum, eval_time: 30m}
      - alertname: QuorateNoQuorum
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: No node has quorum.
              description: Run "corosync-quorumtool" to see which votes are missing.

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x29 0x60
      - series: quorate_crmd_is_dc{cluster="a", instance="n2:9664", job="quorate"}
        values: 0x90
    alert_rule_test:
      - {alertname: QuorateNoDC, eval_time: 29m}
      - {alertname: QuorateNoDC, eval_time: 32m}
      - alertname: QuorateNoDC
        eval_time: 34m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: The cluster has no DC, so it recovers nothing.
              description: Run "quorate check".

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_crmd_is_dc{cluster="a", instance="n3:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n3:9664", job="quorate"}
        values: 0x29 1x60
    alert_rule_test:
      - {alertname: QuorateSplitBrain, eval_time: 29m}
      - {alertname: QuorateSplitBrain, eval_time: 31m}
      - alertname: QuorateSplitBrain
        eval_time: 33m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: More than one partition has quorum and a DC.
              description: Services may run twice. Check the network between the nodes, and fencing.

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_crmd_is_dc{cluster="a", instance="n3:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n3:9664", job="quorate"}
        values: 0x90
      - series: ha_cluster_pacemaker_nodes{cluster="a", instance="n1:9664", job="quorate", node="n2", status="online", type="member"}
        values: 1x29 0x60
      - series: ha_cluster_pacemaker_nodes{cluster="a", instance="n3:9664", job="quorate", node="n1", status="online", type="member"}
        values: 0x90
    alert_rule_test:
      - {alertname: QuorateNodeOffline, eval_time: 29m}
      - {alertname: QuorateNodeOffline, eval_time: 34m}
      - alertname: QuorateNodeOffline
        eval_time: 36m
        exp_alerts:
          - exp_labels: {cluster: a, node: n2, severity: warning}
            exp_annotations:
              summary: Node n2 is offline.
              description: Run "quorate check".

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_crmd_is_dc{cluster="a", instance="n3:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n3:9664", job="quorate"}
        values: 0x90
      - series: ha_cluster_pacemaker_nodes{cluster="a", instance="n1:9664", job="quorate", node="n2", status="unclean", type="member"}
        values: 0x29 1x60
      - series: ha_cluster_pacemaker_nodes{cluster="a", instance="n3:9664", job="quorate", node="n1", status="unclean", type="member"}
        values: 1x90
    alert_rule_test:
      - {alertname: QuorateNodeUnclean, eval_time: 29m}
      - {alertname: QuorateNodeUnclean, eval_time: 31m}
      - alertname: QuorateNodeUnclean
        eval_time: 33m
        exp_alerts:
          - exp_labels: {cluster: a, node: n2, severity: critical}
            exp_annotations:
              summary: Node n2 has to be fenced, and its services wait for that.
              description: Run "stonith_admin --history n2".

  - interval: 1m
    input_series:
      - series: ha_cluster_corosync_ring_errors{cluster="a", instance="n1:9664", job="quorate"}
        values: 0x29 1x60
    alert_rule_test:
      - {alertname: QuorateLinkDown, eval_time: 29m}
      - {alertname: QuorateLinkDown, eval_time: 31m}
      - alertname: QuorateLinkDown
        eval_time: 33m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", job: quorate, severity: warning}
            exp_annotations:
              summary: A link of n1:9664 does not reach all members.
              description: Run "corosync-cfgtool -s" on that node.

  - interval: 1m
    input_series:
      - series: quorate_ring_token_lost_total{cluster="a", instance="n1:9665", job="quorate"}
        values: 0x19 1x9 2+1x60
    alert_rule_test:
      - {alertname: QuorateTokenLoss, eval_time: 29m}
      - alertname: QuorateTokenLoss
        eval_time: 35m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9665", job: quorate, severity: warning}
            exp_annotations:
              summary: n1:9665 keeps losing the token.
              description: Check the network and the load of the nodes.

  - interval: 1m
    input_series:
      - series: quorate_cib_save_errors_total{cluster="a", instance="n1:9666", job="quorate"}
        values: 2x29 3x60
    alert_rule_test:
      - {alertname: QuorateCIBNotSaved, eval_time: 29m}
      - alertname: QuorateCIBNotSaved
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9666", job: quorate, severity: critical}
            exp_annotations:
              summary: n1:9666 cannot save the CIB.
              description: Check the free space and the disk of /var/lib/pacemaker on that node.

  - interval: 1m
    input_series:
      - series: ha_cluster_pacemaker_maintenance_mode_enabled{cluster="a", instance="n1:9664", job="quorate"}
        values: 0x299 1x300
    alert_rule_test:
      - {alertname: QuorateMaintenanceModeLeftOn, eval_time: 299m}
      - {alertname: QuorateMaintenanceModeLeftOn, eval_time: 539m}
      - alertname: QuorateMaintenanceModeLeftOn
        eval_time: 541m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: The cluster has been in maintenance mode for four hours, and recovers nothing.
              description: Run "crm maintenance off" when the work is done.

  - interval: 1m
    input_series:
      - series: ha_cluster_scrape_success{cluster="a", instance="n1:9664", job="quorate", collector="drbd"}
        values: 1x29 0x60
    alert_rule_test:
      - {alertname: QuorateMetricsIncomplete, eval_time: 29m}
      - {alertname: QuorateMetricsIncomplete, eval_time: 39m}
      - alertname: QuorateMetricsIncomplete
        eval_time: 41m
        exp_alerts:
          - exp_labels: {cluster: a, collector: drbd, instance: "n1:9664", job: quorate, severity: warning}
            exp_annotations:
              summary: The drbd metrics of n1:9664 are missing, so some alerts cannot fire.
              description: Run "quorate check" on that node.

  - interval: 1m
    input_series:
      - series: quorate_certificate_expiry_timestamp_seconds{cluster="a", instance="n1:9667", job="quorate", use="console"}
        values: 2593770x90
      - series: quorate_certificate_expiry_timestamp_seconds{cluster="a", instance="n1:9667", job="quorate", use="metrics"}
        values: 0x90
    alert_rule_test:
      - {alertname: QuorateCertificateExpiresSoon, eval_time: 29m}
      - alertname: QuorateCertificateExpiresSoon
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9667", job: quorate, severity: warning, use: console}
            exp_annotations:
              summary: The console certificate of n1:9667 expires within 30 days.
              description: Renew the certificate.

  - interval: 1m
    input_series:
      - series: quorate_certificate_expiry_timestamp_seconds{cluster="a", instance="n1:9667", job="quorate", use="qdevice"}
        values: 1770x90
    alert_rule_test:
      - {alertname: QuorateCertificateExpired, eval_time: 29m}
      - {alertname: QuorateCertificateExpired, eval_time: 34m}
      - alertname: QuorateCertificateExpired
        eval_time: 36m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9667", job: quorate, severity: critical, use: qdevice}
            exp_annotations:
              summary: The qdevice certificate of n1:9667 has expired or is invalid.
              description: Replace the certificate.

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_crmd_is_dc{cluster="a", instance="n3:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n3:9664", job="quorate"}
        values: 0x90
      - series: quorate_resource_condition{cluster="a", instance="n1:9664", job="quorate", condition="running", resource="web", service="web"}
        values: 1x29 stale
      - series: quorate_resource_condition{cluster="a", instance="n1:9664", job="quorate", condition="down", resource="web", service="web"}
        values: _x30 1x60
      - series: quorate_resource_condition{cluster="a", instance="n1:9664", job="quorate", condition="stopped", resource="old", service="old"}
        values: 1x90
      - series: quorate_resource_condition{cluster="a", instance="n1:9664", job="quorate", condition="scheduled", resource="batch", service="batch"}
        values: 1x90
      - series: quorate_resource_condition{cluster="a", instance="n3:9664", job="quorate", condition="down", resource="db", service="db"}
        values: 1x90
    alert_rule_test:
      - {alertname: QuorateServiceDown, eval_time: 29m}
      - {alertname: QuorateServiceDown, eval_time: 30m}
      - alertname: QuorateServiceDown
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: a, service: web, severity: critical}
            exp_annotations:
              summary: web should run, and the cluster cannot start it.
              description: Run "crm resource why web".

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_resource_condition{cluster="a", instance="n1:9664", job="quorate", condition="starting", resource="web", service="web"}
        values: 1x5 stale _x23 1x60
    alert_rule_test:
      - {alertname: QuorateServiceStartIsSlow, eval_time: 5m}
      - {alertname: QuorateServiceStartIsSlow, eval_time: 29m}
      - {alertname: QuorateServiceStartIsSlow, eval_time: 39m}
      - alertname: QuorateServiceStartIsSlow
        eval_time: 41m
        exp_alerts:
          - exp_labels: {cluster: a, service: web, severity: warning}
            exp_annotations:
              summary: web has been starting for ten minutes.
              description: Run "crm resource why web".

  - interval: 1m
    input_series:
      - series: quorate_resource_last_failure_timestamp_seconds{cluster="a", instance="n1:9664", job="quorate", action="monitor", node="n2", resource="web", result="not running"}
        values: _x30 1800x90
      - series: quorate_resource_last_failure_timestamp_seconds{cluster="a", instance="n2:9664", job="quorate", action="monitor", node="n2", resource="web", result="not running"}
        values: _x30 1800x90
    alert_rule_test:
      - {alertname: QuorateResourceFailed, eval_time: 29m}
      - {alertname: QuorateResourceFailed, eval_time: 91m}
      - alertname: QuorateResourceFailed
        eval_time: 31m
        exp_alerts:
          - exp_labels: {action: monitor, cluster: a, node: n2, resource: web, result: "not running", severity: warning}
            exp_annotations:
              summary: 'The monitor action of web failed on n2: not running.'
              description: Run "crm_mon -1" for the agent's message, and "crm resource cleanup web" after the repair.

  - interval: 1m
    input_series:
      - series: quorate_resource_moves_total{cluster="a", instance="n1:9664", job="quorate", resource="web"}
        values: 0x69 1 2 3x9 4x20
      - series: quorate_resource_moves_total{cluster="a", instance="n2:9664", job="quorate", resource="web"}
        values: 0x69 1 2 3x9 4x20
    alert_rule_test:
      - {alertname: QuorateResourceMovesOften, eval_time: 80m}
      - alertname: QuorateResourceMovesOften
        eval_time: 83m
        exp_alerts:
          - exp_labels: {cluster: a, resource: web, severity: warning}
            exp_annotations:
              summary: web has moved at least four times within an hour.
              description: Run "crm history resource web".

  - interval: 1m
    input_series:
      - series: quorate_resource_operation_last_timeout_timestamp_seconds{cluster="a", instance="n1:9667", job="quorate", action="start", resource="web"}
        values: _x30 1800x60
    alert_rule_test:
      - {alertname: QuorateOperationTimedOut, eval_time: 29m}
      - {alertname: QuorateOperationTimedOut, eval_time: 46m}
      - alertname: QuorateOperationTimedOut
        eval_time: 31m
        exp_alerts:
          - exp_labels: {action: start, cluster: a, instance: "n1:9667", job: quorate, resource: web, severity: warning}
            exp_annotations:
              summary: The start action of web timed out on n1:9667.
              description: Find out why the action is slow, or raise its timeout.

  - interval: 1m
    input_series:
      - series: quorate_resource_operation_last_duration_seconds{cluster="a", instance="n1:9667", job="quorate", action="start", resource="web"}
        values: 15x29 17x60
      - series: quorate_resource_operation_timeout_seconds{cluster="a", instance="n1:9667", job="quorate", action="start", resource="web"}
        values: 20x90
      - series: quorate_resource_operation_last_run_timestamp_seconds{cluster="a", instance="n1:9667", job="quorate", action="start", resource="web"}
        values: 0+60x29 1800x60
    alert_rule_test:
      - {alertname: QuorateOperationNearTimeout, eval_time: 29m}
      - {alertname: QuorateOperationNearTimeout, eval_time: 46m}
      - alertname: QuorateOperationNearTimeout
        eval_time: 31m
        exp_alerts:
          - exp_labels: {action: start, cluster: a, instance: "n1:9667", job: quorate, resource: web, severity: warning}
            exp_annotations:
              summary: The start action of web on n1:9667 used over 80% of its timeout.
              description: Raise the timeout before the action exceeds it.

  - interval: 1m
    input_series:
      - series: quorate_ticket_granted{cluster="a", instance="n1:9664", job="quorate", ticket="main"}
        values: 1x90
      - series: quorate_ticket_granted{cluster="a", instance="n2:9664", job="quorate", ticket="main"}
        values: 1x90
      - series: quorate_ticket_granted{cluster="b", instance="m1:9664", job="quorate", ticket="main"}
        values: 0x29 1x60
    alert_rule_test:
      - {alertname: QuorateTicketHeldTwice, eval_time: 29m}
      - {alertname: QuorateTicketHeldTwice, eval_time: 30m}
      - alertname: QuorateTicketHeldTwice
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, ticket: main}
            exp_annotations:
              summary: More than one site holds the ticket main.
              description: Its services may run twice. Revoke the ticket at all sites but one.

  - interval: 1m
    input_series:
      - series: quorate_ticket_granted{cluster="a", instance="n1:9664", job="quorate", ticket="main"}
        values: 1x29 0x60
      - series: quorate_ticket_granted{cluster="b", instance="m1:9664", job="quorate", ticket="main"}
        values: 0x90
    alert_rule_test:
      - {alertname: QuorateTicketNotHeld, eval_time: 29m}
      - {alertname: QuorateTicketNotHeld, eval_time: 34m}
      - alertname: QuorateTicketNotHeld
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: critical, ticket: main}
            exp_annotations:
              summary: No site holds the ticket main, so its services run nowhere.
              description: Run "booth list", or "crm_ticket --info" at each site.

  - interval: 1m
    input_series:
      - series: ha_cluster_pacemaker_stonith_enabled{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x29 0x60
    alert_rule_test:
      - {alertname: QuorateFencingDisabled, eval_time: 29m}
      - {alertname: QuorateFencingDisabled, eval_time: 44m}
      - alertname: QuorateFencingDisabled
        eval_time: 46m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: Fencing is disabled, so a service can run twice after a failure.
              description: Configure a fence device and set stonith-enabled=true.

  - interval: 1m
    input_series:
      - series: quorate_crmd_is_dc{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: ha_cluster_corosync_quorate{cluster="a", instance="n1:9664", job="quorate"}
        values: 1x90
      - series: quorate_fencing_impossible{cluster="a", instance="n1:9664", job="quorate", node="n2"}
        values: 0x29 1x60
    alert_rule_test:
      - {alertname: QuorateFencingImpossible, eval_time: 29m}
      - {alertname: QuorateFencingImpossible, eval_time: 34m}
      - alertname: QuorateFencingImpossible
        eval_time: 36m
        exp_alerts:
          - exp_labels: {cluster: a, node: n2, severity: critical}
            exp_annotations:
              summary: Node n2 cannot be fenced, so its services could not be recovered.
              description: Run "quorate check" for the cause.

  - interval: 1m
    input_series:
      - series: quorate_crmd_fencing_total{cluster="a", instance="n1:9664", job="quorate", state="failed"}
        values: 0x29 1x60
      - series: quorate_crmd_fencing_total{cluster="a", instance="n1:9664", job="quorate", state="success"}
        values: 0+1x90
    alert_rule_test:
      - {alertname: QuorateFencingFailed, eval_time: 29m}
      - {alertname: QuorateFencingFailed, eval_time: 46m}
      - alertname: QuorateFencingFailed
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: A fencing operation has failed.
              description: Run "stonith_admin --history '*'".

  - interval: 1m
    input_series:
      - series: quorate_crmd_fencing_total{cluster="a", instance="n1:9664", job="quorate", state="success"}
        values: 0x29 1x60
      - series: quorate_crmd_fencing_total{cluster="a", instance="n1:9664", job="quorate", state="failed"}
        values: 0+1x90
    alert_rule_test:
      - {alertname: QuorateNodeFenced, eval_time: 29m}
      - {alertname: QuorateNodeFenced, eval_time: 46m}
      - alertname: QuorateNodeFenced
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: A node has been fenced or unfenced.
              description: Run "crm history events" to find out why it was needed.

  - interval: 1m
    input_series:
      - series: quorate_watchdog_failing{cluster="a", instance="n1:9667", job="quorate"}
        values: 0x29 1x60
    alert_rule_test:
      - {alertname: QuorateWatchdogFailing, eval_time: 29m}
      - {alertname: QuorateWatchdogFailing, eval_time: 30m}
      - alertname: QuorateWatchdogFailing
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9667", job: quorate, severity: critical}
            exp_annotations:
              summary: n1:9667 cannot arm or feed its watchdog.
              description: Run "journalctl -u quorate-lrmd -u quorate-crmd" on that node.

  - interval: 1m
    input_series:
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sda", status="healthy"}
        values: 1x29 stale
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sda", status="unhealthy"}
        values: _x30 1x60
    alert_rule_test:
      - {alertname: QuorateSBDDiskUnreadable, eval_time: 29m}
      - {alertname: QuorateSBDDiskUnreadable, eval_time: 31m}
      - alertname: QuorateSBDDiskUnreadable
        eval_time: 33m
        exp_alerts:
          - exp_labels: {cluster: a, device: "/dev/sda", instance: "n1:9664", job: quorate, severity: warning, status: unhealthy}
            exp_annotations:
              summary: n1:9664 cannot read the SBD disk /dev/sda.
              description: Check the path to the disk.

  - interval: 1m
    input_series:
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sda", status="unhealthy"}
        values: 1x90
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sdb", status="healthy"}
        values: 1x29 stale
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sdb", status="unhealthy"}
        values: _x30 1x60
      - series: ha_cluster_sbd_devices{cluster="a", instance="n1:9664", job="quorate", device="/dev/sdc", status="healthy"}
        values: 1x90
    alert_rule_test:
      - {alertname: QuorateSBDMajorityUnreadable, eval_time: 29m}
      - {alertname: QuorateSBDMajorityUnreadable, eval_time: 30m}
      - alertname: QuorateSBDMajorityUnreadable
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", severity: critical}
            exp_annotations:
              summary: n1:9664 cannot read a majority of its SBD disks, so it cannot fence through them.
              description: Check the paths to the disks.

  - interval: 1m
    input_series:
      - series: ha_cluster_drbd_resources{cluster="a", instance="n1:9664", job="quorate", disk_state="uptodate", role="Primary", resource="r0", volume="0"}
        values: 1x29 stale
      - series: ha_cluster_drbd_resources{cluster="a", instance="n1:9664", job="quorate", disk_state="diskless", role="Primary", resource="r0", volume="0"}
        values: _x30 1x60
    alert_rule_test:
      - {alertname: QuorateDRBDDiskNotUpToDate, eval_time: 29m}
      - {alertname: QuorateDRBDDiskNotUpToDate, eval_time: 44m}
      - alertname: QuorateDRBDDiskNotUpToDate
        eval_time: 46m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", resource: r0, severity: warning, volume: "0"}
            exp_annotations:
              summary: The DRBD volume r0/0 of n1:9664 is not up to date.
              description: Run "drbdadm status r0" on that node.

  - interval: 1m
    input_series:
      - series: ha_cluster_drbd_connections{cluster="a", instance="n1:9664", job="quorate", peer_role="Secondary", resource="r0", volume="0"}
        values: 1x29 stale
      - series: ha_cluster_drbd_connections{cluster="a", instance="n1:9664", job="quorate", peer_role="Unknown", resource="r0", volume="0"}
        values: _x30 1x60
    alert_rule_test:
      - {alertname: QuorateDRBDPeerDisconnected, eval_time: 29m}
      - {alertname: QuorateDRBDPeerDisconnected, eval_time: 34m}
      - alertname: QuorateDRBDPeerDisconnected
        eval_time: 36m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", resource: r0, severity: warning}
            exp_annotations:
              summary: The DRBD resource r0 of n1:9664 has lost a peer.
              description: Run "drbdadm status r0" on that node.

  - interval: 1m
    input_series:
      - series: ha_cluster_drbd_split_brain{cluster="a", instance="n1:9664", job="quorate", resource="r0", volume="0"}
        values: _x30 1x60
    alert_rule_test:
      - {alertname: QuorateDRBDSplitBrain, eval_time: 29m}
      - alertname: QuorateDRBDSplitBrain
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "n1:9664", job: quorate, resource: r0, severity: critical, volume: "0"}
            exp_annotations:
              summary: DRBD has reported a split brain of r0 on n1:9664.
              description: Resolve the split brain, and then delete its file in /var/run/drbd/splitbrain.
