// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// The versions of the messages that this release speaks. What each one brought:
//
//  1. all there is, but
//  2. numbered requests: a repetition is answered with the first result,
//  3. access control lists: each replica holds writes to them,
//  4. messages with many updates of attributes, whose nature is the same on all nodes,
//  5. document identities, terms, and echoes that report what is on disk.
const (
	Oldest protocol.Version = 1
	Newest protocol.Version = 5
)

// speaks returns what a member speaks by its own word.
func (s *state) speaks() protocol.Range {
	version := func(n int) protocol.Version { return protocol.Version(min(max(n, 1), 255)) } //nolint:gosec // it fits
	return protocol.Range{Oldest: version(s.Min), Newest: version(s.Max)}
}

// terms are what the members of a meeting have in common.
type terms struct {
	version protocol.Version
	// speak is what each member speaks.
	speak map[messaging.MemberID]protocol.Range
	// refused do not speak the version; the others go on without them.
	refused []messaging.MemberID
}

// agree finds the highest version that all members speak. Where there is none,
// the running members with quorum count most, then those that run, then all.
func agree(members []messaging.MemberID, speak map[messaging.MemberID]protocol.Range, states map[messaging.MemberID]state) terms {
	type option struct {
		version             protocol.Version
		quorate, running, n int
	}
	best := option{}
	for _, m := range members {
		if _, stated := states[m]; !stated {
			continue // somebody who does not hang must speak it
		}
		o := option{version: speak[m].Newest}
		for _, other := range members {
			if !includes(speak[other], o.version) {
				continue
			}
			o.n++
			st, stated := states[other]
			if st.Running || !stated { // who hangs stood in a group with one that goes on
				o.running++
			}
			if st.Running && st.Quorate {
				o.quorate++
			}
		}
		if cmp.Or(cmp.Compare(o.quorate, best.quorate), cmp.Compare(o.running, best.running),
			cmp.Compare(o.n, best.n), cmp.Compare(o.version, best.version)) > 0 {
			best = o
		}
	}
	t := terms{version: best.version, speak: speak}
	for _, m := range members {
		if !includes(speak[m], t.version) {
			t.refused = append(t.refused, m)
		}
	}
	return t
}

func includes(r protocol.Range, v protocol.Version) bool { return r.Oldest <= v && v <= r.Newest }

// accept takes over what the members agreed on. It reports whether this replica
// is one that the others go on with.
func (c *Core) accept(t terms) bool {
	for _, m := range t.refused {
		if m != c.self {
			c.notice(1, "node left out of the replication", "node", m.Node, "why", t.refusal(m))
		}
	}
	t.refused = append(t.refused, c.terms.refused...) // by earlier meetings of the same group
	c.terms = t
	c.members = c.without(c.members)
	if !slices.Contains(t.refused, c.self) {
		return true
	}
	c.mode, c.meet = ModeRefused, meeting{}
	c.lineage, c.along = "", nil // what it knows of the present grows old
	c.notice(2, "this node is left out of the replication", "why", t.refusal(c.self))
	for _, o := range c.ordered() {
		o.err = c.refused()
		if o.applied {
			o.err = &cib.Error{Code: cib.CodeTimeout, Msg: "Whether the change is in effect is not known: " + t.refusal(c.self), What: cib.OutcomeOpen}
		}
		c.finish(o)
	}
	c.waits = nil
	return false
}

// refusal returns why a member is refused, and what to do.
func (t *terms) refusal(m messaging.MemberID) string {
	who := fmt.Sprintf("node %d", m.Node)
	old := who
	if t.speak[m].Oldest > t.version {
		old = "the other nodes"
	}
	return fmt.Sprintf("%s speaks CIB protocol %v, the cluster uses %d: upgrade %s", who, t.speak[m], t.version, old)
}

func (c *Core) refused() error {
	return &cib.Error{Code: cib.CodeProtocol, Msg: "Change is refused: " + c.terms.refusal(c.self), What: cib.OutcomeLater}
}

// without leaves out the refused members.
func (c *Core) without(members []messaging.MemberID) []messaging.MemberID {
	return slices.DeleteFunc(slices.Clone(members), func(m messaging.MemberID) bool { return slices.Contains(c.terms.refused, m) })
}
