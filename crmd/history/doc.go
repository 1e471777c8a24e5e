// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package history converts operation results to CIB records (lrm_resource and lrm_rsc_op)
// in Pacemaker's format, and tracks the state of a node's resources. It does no I/O.
//
// For each resource and node, the CIB holds the last one-shot operation (RSC_last_0), each
// recurring operation (RSC_monitor_10000), the last failure (RSC_last_failure_0), and the
// last migration steps. A record contains the transition key of its action, which lets the
// DC match it with the action, and digests of the parameters, which let the scheduler
// detect changes.
package history
