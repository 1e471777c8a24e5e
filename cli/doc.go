// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cli provides what the operator tools have in common: the [Tool] type,
// the [IO] through which a tool accesses its process, and command-line parsing
// with the option syntax, error messages and exit codes of Pacemaker's tools.
//
// Each family of tools has its own subdirectory, which exports a Tools function. cmd/quorate
// combines the results into one table. These packages belong to the cmd layer. They may import any
// layer's client package, but not that layer's internals.
//
// # Tools with the names of Pacemaker, corosync and crmsh
//
//	crm          the crm shell; its subpackages hold the language and the cluster setup
//	cibtool      cibadmin, crm_attribute, attrd_updater, crm_verify, crm_diff,
//	             crm_standby, crm_master and crm_failcount
//	cibsecret    cibsecret
//	corosync     corosync, the corosync-* tools, and quorate doctor
//	crmerror     crm_error
//	crmmon       crm_mon
//	crmnode      crm_node and crmadmin
//	crmresource  crm_resource
//	crmrule      crm_rule
//	crmshadow    crm_shadow
//	crmticket    crm_ticket
//	dates        iso8601
//	legacy       pacemakerd and pacemaker-*, for clients that ask for versions and metadata
//	report       crm_report
//	simulate     crm_simulate
//	stonith      stonith_admin
//
// # Tools with the names of heartbeat and rgmanager
//
//	classic      cl_status, hb_standby, hb_takeover, clustat and clusvcadm
//
// # Subcommands of quorate
//
//	adopt        quorate adopt: migrate a running cluster from or to Pacemaker
//	agenttest    quorate agent test: test a resource agent or a fence agent
//	agenttool    quorate ocf: run a built-in agent
//	cibhistory   quorate cib: show and undo configuration changes
//	convert      quorate convert: convert heartbeat and cman configurations
//	firstrun     quorate init: create a first cluster
//	install      quorate install: install the running program
//	remotekey    quorate remote: create the keys for remote nodes
//	run          quorate run: run a node's daemons without systemd
//	sbdtool      quorate sbd: manage SBD disks
//	survives     quorate survives: show which failures each resource survives
//
// # Shared packages
//
//	cibsource    opens the live CIB, a file or a shadow copy
//	exit         defines the exit codes and the errors that carry them
//	internal     rewrites command lines (argv) and applies output styles (formats)
//	output       writes the XML result envelope
//	patchset     creates and applies patchsets in Pacemaker's format
//	quick        lists the tools that are also built as a smaller, faster program
//	remote       runs commands on other nodes over ssh
//	settings     formats the table of options as lists, metadata and manual pages
//	statusview   formats the cluster status as text, HTML or XML
package cli
