// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import "time"

// A Status describes a client for the status tool.
type Status struct {
	State      string // Connected, Connecting or Disconnected
	Vote       string // ACK, NACK, or "" if undecided
	TLS        bool   // the connection uses TLS
	Since      time.Duration
	Reply      time.Duration // time of the last heartbeat reply, or 0
	Latest     string        // results of heuristics
	Regular    string
	Membership string
}

// Status returns the current state of the client.
func (c *Core) Status() Status {
	s := Status{State: "Connecting", Reply: c.reply, Since: c.since, TLS: c.secured && c.phase == connected}
	switch c.phase {
	case connected:
		s.State = "Connected"
	case idle:
		s.State = "Disconnected"
	}
	if c.decided {
		s.Vote = "NACK"
		if c.cast {
			s.Vote = "ACK"
		}
	}
	r := c.result
	s.Latest, s.Regular, s.Membership = r.latest.String(), r.regular.String(), r.membership.String()
	return s
}
