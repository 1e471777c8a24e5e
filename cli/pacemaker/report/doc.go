// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package report implements crm_report, which collects troubleshooting data from all nodes into one
// archive.
//
// Each node collects its own data with crm_report --collect, which writes a tar archive. Secrets are masked before
// any data leaves the node. To find the secrets, the node searches all its stored versions of the configuration
// for secret parameters. It then masks the values of those parameters in all collected data, including the logs.
package report
