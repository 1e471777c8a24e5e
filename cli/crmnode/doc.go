// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmnode implements crm_node and crmadmin, which query the membership and the controllers
// about nodes.
package crmnode
