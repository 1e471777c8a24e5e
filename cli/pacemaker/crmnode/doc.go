// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmnode implements crm_node and crmadmin, which show the cluster's nodes, the current
// membership and the state of each node's controller.
package crmnode
