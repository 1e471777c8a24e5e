// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cli provides what the operator tools have in common: the [Tool] type, the [IO] through which a tool
// accesses its process, and command-line parsing with the option syntax, error messages and exit codes of
// Pacemaker's tools.
//
// The tools parse input and print results. The operations that they run are in the packages under admin. Each tool
// package exports a Tools function, and cmd/quorate combines the results into one table.
//
// # Directories
//
//	pacemaker/  Pacemaker's tools
//	corosync    corosync, the corosync-* tools, and quorate doctor
//	heartbeat   cl_status, hb_standby and hb_takeover
//	rgmanager   clustat and clusvcadm
//	shell       the crm shell
//	quorate/    the subcommands of quorate
//	exit        the exit codes, and the errors that carry them
//	quick       the list of tools that are also built as a smaller, faster program
//	internal/   the helpers that the tools share
//
// Most packages under pacemaker and quorate have the name of their command. These are the exceptions:
//
//	pacemaker/cibtool     cibadmin, crm_attribute, attrd_updater, crm_verify, crm_diff,
//	                      crm_standby, crm_master and crm_failcount
//	pacemaker/crmnode     crm_node and crmadmin
//	pacemaker/pacemakerd  pacemakerd and pacemaker-*, for clients that ask for versions and metadata
//	quorate/agenttool     quorate ocf
//	quorate/backup        quorate backup and quorate restore
//	quorate/run           quorate run and quorate console
package cli
