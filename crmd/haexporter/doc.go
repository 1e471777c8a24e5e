// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package haexporter exports the metrics of ha_cluster_exporter on the controller's metrics endpoint, so that
// existing dashboards work unchanged. The metrics cover nodes, resources, fail counts, constraints, votes and
// links.
//
// Each scrape reads one snapshot of the CIB and the membership. The pacemaker and corosync collectors can fail
// independently, and each reports its result in ha_cluster_scrape_success.
package haexporter
