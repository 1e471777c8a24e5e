// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

// Vouch tells the executor how this node stands, for its SBD disks. Vouched answers it.
type Vouch struct {
	// Sound is passed on only if the messaging daemon confirms the quorum right now.
	Sound bool
}

// Vouched answers a [Vouch].
type Vouched struct {
	Watcher string // the program that watches this node's mailboxes, or ""
	Err     error
}

func (Vouch) action()  {}
func (Vouched) event() {}
