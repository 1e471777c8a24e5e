// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package readings carries measurements from the daemon that can take them to the controller, which exports them
// as metrics. The controller has no access to devices, but its port is the one that existing Prometheus
// configurations scrape.
//
// A daemon answers each connection to a Unix socket with one JSON document. It answers one connection at a time, so
// the number of scrapes does not affect how much work it does at once. The daemons of one node can belong to
// different releases during an upgrade, so fields may be added to the documents but not renamed.
package readings
