// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package activelist

// These attributes of a node_state element describe the live migrations that the node was performing when it was
// fenced from its storage. The node keeps running, so the resources can still arrive on their targets until
// migrate_to times out. The DC removes an entry when it has requested the last probe on the target.
const (
	// OpenMigrationsAttr is a space-separated list of RESOURCE=TARGET pairs.
	OpenMigrationsAttr = "open_migrations"
	// OpenMigrationsTimeoutAttr is the longest timeout of those migrations, in milliseconds.
	OpenMigrationsTimeoutAttr = "open_migrations_timeout"
)
