// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import "github.com/quorate/quorate/messaging/totem/wire"

// flow holds a node's flow control state. For flow control, the token carries two ring-wide counters: the number
// of packets sent in the last rotation, and the number of packets that are waiting to be sent. At each token
// visit, a node subtracts its previous share from each counter and adds its current share.
type flow struct {
	sent     int  // packets that this node sent during its latest token visit
	again    bool // this node has already sent packets during the current token visit
	backlog  int  // packets that were waiting to be sent at the previous token visit
	backlogN int  // packets queued at this visit
	pace     pace
}

// startVisit starts a new token visit.
func (f *flow) startVisit() { f.again = false }

// sendAllowance returns how many packets may be sent now. It may be called several times in
// one visit.
func (f *flow) sendAllowance(t *wire.Token, backlog int, cfg *Config) int {
	most := f.pace.limit(cfg)
	if f.again {
		most -= f.sent
	}
	n := max(min(most, cfg.Window-int(t.Fcc)), 0)
	f.backlogN = backlog
	if d := int(t.Backlog) + f.backlogN - f.backlog; d > 0 {
		if share := cfg.Window * f.backlog / d; share > 0 {
			n = min(n, share)
		}
	}
	return n
}

// update records in the token how many packets this node has sent.
func (f *flow) update(t *wire.Token, sent int) {
	if f.again {
		sent += f.sent
	}
	f.again = true
	t.Fcc = uint32(max(int(t.Fcc)+sent-f.sent, 0))
	t.Backlog = uint32(max(int(t.Backlog)+f.backlogN-f.backlog, 0))
	f.sent, f.backlog = sent, f.backlogN
}
