// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messaging

// These cmap keys concern the rules that keep two partitions from being quorate.
const (
	// ForceKey makes this node accept the next reload, change of votes or cancellation of wait_for_all although nodes
	// are absent, if it is set to 1. A change of the membership resets it. It waives no rule about corosync.conf itself.
	ForceKey = "quorum.force_next_change"
	// UnprotectedKey lists the waived rules, the forced changes and the quorum settings under which no guarantee is
	// given. It does not exist if there are none.
	UnprotectedKey = "runtime.votequorum.unprotected"
	// RefusedPrefix and the name of a rule form a key that describes a setting in corosync.conf which the rule refuses.
	RefusedPrefix = "runtime.config.quorum.refused."
)
