// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package node implements the administrative operations on nodes: standby, maintenance mode and node attributes.
// crm_attribute, crm_standby, the crm shell and the console all use it. Cluster options and defaults are stored in the
// same way as node attributes, so [Attribute] covers them too.
//
// The package does no I/O. An operation reads a CIB and either edits a configuration or returns the writes that the
// caller must send.
package node
