// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package haexporter exports the metrics of ha_cluster_exporter on the controller's metrics endpoint, so that
// existing dashboards work unchanged. The metrics cover nodes, resources, fail counts, constraints, votes,
// links, SBD disks and DRBD. The package also exports Quorate's own metrics of resources and tickets.
//
// Each scrape reads one snapshot of the CIB and the membership. It asks the executor for the state of the disks, and
// on the DC it asks the scheduler daemon for the conditions of the resources. These parts can fail independently, and
// each reports its result in ha_cluster_scrape_success.
package haexporter
