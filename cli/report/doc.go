// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package report implements crm_report, which collects troubleshooting data from all nodes into one
// archive.
//
// Each node collects its own data with crm_report --collect, which writes a tar archive. Secrets
// are masked before anything leaves the node. The values of secret parameters are taken from every
// version of the configuration that the node has, and are masked wherever they occur, including in
// logs.
package report
