# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Prometheus alert rules for Quorate. They expect the job to be named "quorate", and each target to have a label
# "cluster". See docs/operations/metrics.md.
groups:
  - name: quorate
    rules:
      # A partition without quorum has a DC too, and reports the other nodes as lost. The rules that judge the whole
      # cluster therefore use only the view of the DC that has quorum.
      - record: instance:quorate_dc:with_quorum
        expr: quorate_crmd_is_dc == 1 and ha_cluster_corosync_quorate == 1

      - alert: QuorateClusterUnreachable
        expr: max by (cluster) (up{job="quorate"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No daemon of the cluster answers Prometheus.
          description: Check that the nodes are running and that Prometheus can reach them.

      - alert: QuorateDaemonDown
        expr: up{job="quorate"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The daemon at {{ $labels.instance }} does not answer.
          description: Run "quorate check" on that node.

      - alert: QuorateNoQuorum
        expr: max by (cluster) (ha_cluster_corosync_quorate) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node has quorum.
          description: Run "corosync-quorumtool" to see which votes are missing.

      - alert: QuorateNoDC
        expr: max by (cluster) (quorate_crmd_is_dc) == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The cluster has no DC, so it recovers nothing.
          description: Run "quorate check".

      - alert: QuorateSplitBrain
        expr: count by (cluster) (instance:quorate_dc:with_quorum) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: More than one partition has quorum and a DC.
          description: Services may run twice. Check the network between the nodes, and fencing.

      - alert: QuorateNodeOffline
        expr: >-
          max by (cluster, node) (ha_cluster_pacemaker_nodes{status="online"}
          and on (instance) instance:quorate_dc:with_quorum) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} is offline.
          description: Run "quorate check".

      - alert: QuorateNodeUnclean
        expr: >-
          max by (cluster, node) (ha_cluster_pacemaker_nodes{status="unclean"}
          and on (instance) instance:quorate_dc:with_quorum) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} has to be fenced, and its services wait for that.
          description: Run "stonith_admin --history {{ $labels.node }}".

      - alert: QuorateLinkDown
        expr: ha_cluster_corosync_ring_errors > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A link of {{ $labels.instance }} does not reach all members.
          description: Run "corosync-cfgtool -s" on that node.

      - alert: QuorateTokenLoss
        expr: increase(quorate_ring_token_lost_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps losing the token.'
          description: Check the network and the load of the nodes.

      - alert: QuorateCIBNotSaved
        expr: increase(quorate_cib_save_errors_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot save the CIB.'
          description: Check the free space and the disk of /var/lib/pacemaker on that node.

      - alert: QuorateMaintenanceModeLeftOn
        expr: max by (cluster) (ha_cluster_pacemaker_maintenance_mode_enabled) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: The cluster has been in maintenance mode for four hours, and recovers nothing.
          description: Run "crm maintenance off" when the work is done.

      - alert: QuorateMetricsIncomplete
        expr: ha_cluster_scrape_success == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.collector }} metrics of {{ $labels.instance }} are missing, so some alerts cannot fire.
          description: Run "quorate check" on that node.

      - alert: QuorateCertificateExpiresSoon
        expr: quorate_certificate_expiry_timestamp_seconds - time() < 30 * 86400 > 0
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} expires within 30 days.
          description: Renew the certificate.

      - alert: QuorateCertificateExpired
        expr: quorate_certificate_expiry_timestamp_seconds - time() <= 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} has expired or is invalid.
          description: Replace the certificate.

      - alert: QuorateServiceDown
        expr: >-
          max by (cluster, service) (quorate_resource_condition{condition="down"}
          and on (instance) instance:quorate_dc:with_quorum)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} should run, and the cluster cannot start it.'
          description: Run "crm resource why {{ $labels.service }}".

      - alert: QuorateServiceStartIsSlow
        expr: >-
          max by (cluster, service) (quorate_resource_condition{condition="starting"}
          and on (instance) instance:quorate_dc:with_quorum)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.service }} has been starting for ten minutes.'
          description: Run "crm resource why {{ $labels.service }}".

      - alert: QuorateResourceFailed
        expr: >-
          time() - max by (cluster, resource, node, action, result)
          (quorate_resource_last_failure_timestamp_seconds) < 3600
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.action }} action of {{ $labels.resource }} failed on {{ $labels.node }}: {{ $labels.result }}.'
          description: Run "crm_mon -1" for the agent's message, and "crm resource cleanup {{ $labels.resource }}" after the repair.

      - alert: QuorateResourceMovesOften
        expr: max by (cluster, resource) (increase(quorate_resource_moves_total[1h])) > 3.5
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.resource }} has moved at least four times within an hour.'
          description: Run "crm history resource {{ $labels.resource }}".

      - alert: QuorateOperationTimedOut
        expr: time() - quorate_resource_operation_last_timeout_timestamp_seconds < 900
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.action }} action of {{ $labels.resource }} timed out on {{ $labels.instance }}.
          description: Find out why the action is slow, or raise its timeout.

      - alert: QuorateOperationNearTimeout
        expr: >-
          quorate_resource_operation_last_duration_seconds / quorate_resource_operation_timeout_seconds > 0.8 < 1
          and time() - quorate_resource_operation_last_run_timestamp_seconds < 900
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.action }} action of {{ $labels.resource }} on {{ $labels.instance }} used over 80% of its timeout.
          description: Raise the timeout before the action exceeds it.

      # The two ticket rules compare all clusters, so unrelated clusters need different ticket names.
      - alert: QuorateTicketHeldTwice
        expr: count by (ticket) (max by (cluster, ticket) (quorate_ticket_granted) == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: More than one site holds the ticket {{ $labels.ticket }}.
          description: Its services may run twice. Revoke the ticket at all sites but one.

      - alert: QuorateTicketNotHeld
        expr: max by (ticket) (quorate_ticket_granted) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No site holds the ticket {{ $labels.ticket }}, so its services run nowhere.
          description: Run "booth list", or "crm_ticket --info" at each site.

      - alert: QuorateFencingDisabled
        expr: max by (cluster) (ha_cluster_pacemaker_stonith_enabled) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Fencing is disabled, so a service can run twice after a failure.
          description: Configure a fence device and set stonith-enabled=true.

      - alert: QuorateFencingImpossible
        expr: >-
          max by (cluster, node) (quorate_fencing_impossible
          and on (instance) instance:quorate_dc:with_quorum) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} cannot be fenced, so its services could not be recovered.
          description: Run "quorate check" for the cause.

      - alert: QuorateFencingFailed
        expr: max by (cluster) (increase(quorate_crmd_fencing_total{state="failed"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: A fencing operation has failed.
          description: Run "stonith_admin --history '*'".

      - alert: QuorateNodeFenced
        expr: max by (cluster) (increase(quorate_crmd_fencing_total{state="success"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A node has been fenced or unfenced.
          description: Run "crm history events" to find out why it was needed.

      - alert: QuorateWatchdogFailing
        expr: quorate_watchdog_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot arm or feed its watchdog.'
          description: Run "journalctl -u quorate-lrmd -u quorate-crmd" on that node.

      - alert: QuorateSBDDiskUnreadable
        expr: ha_cluster_sbd_devices{status="unhealthy"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot read the SBD disk {{ $labels.device }}.'
          description: Check the path to the disk.

      - alert: QuorateSBDMajorityUnreadable
        expr: >-
          2 * count by (cluster, instance) (ha_cluster_sbd_devices{status="unhealthy"})
          >= count by (cluster, instance) (ha_cluster_sbd_devices)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot read a majority of its SBD disks, so it cannot fence through them.'
          description: Check the paths to the disks.

      # Silence this alert for nodes that are diskless on purpose.
      - alert: QuorateDRBDDiskNotUpToDate
        expr: max by (cluster, instance, resource, volume) (ha_cluster_drbd_resources{disk_state!="uptodate"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The DRBD volume {{ $labels.resource }}/{{ $labels.volume }} of {{ $labels.instance }} is not up to date.
          description: Run "drbdadm status {{ $labels.resource }}" on that node.

      - alert: QuorateDRBDPeerDisconnected
        expr: max by (cluster, instance, resource) (ha_cluster_drbd_connections{peer_role="Unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The DRBD resource {{ $labels.resource }} of {{ $labels.instance }} has lost a peer.
          description: Run "drbdadm status {{ $labels.resource }}" on that node.

      - alert: QuorateDRBDSplitBrain
        expr: ha_cluster_drbd_split_brain
        labels: {severity: critical}
        annotations:
          summary: DRBD has reported a split brain of {{ $labels.resource }} on {{ $labels.instance }}.
          description: Resolve the split brain, and then delete its file in /var/run/drbd/splitbrain.
