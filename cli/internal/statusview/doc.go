// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package statusview renders the cluster status as text, HTML or XML, in the layout of Pacemaker's crm_mon.
// Programs parse this output, so its wording, its order and the order of XML attributes must not change.
//
// A [View] combines a status with the options for displaying it. The package only renders; the tools fetch
// the status.
package statusview
