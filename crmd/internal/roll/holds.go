// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrmd/hold"
)

// A holds maps each hold of a machine to the position of its latest claim in this round, or to 0.
type holds map[hold.Hold]hold.Position

func holdsOf(list []hold.Hold) holds {
	s := holds{}
	s.add(list)
	return s
}

func (s holds) has(h hold.Hold) bool {
	_, ok := s[h]
	return ok
}

func (s holds) add(list []hold.Hold) {
	for _, h := range list {
		if !s.has(h) {
			s[h] = 0
		}
	}
}

// release removes the listed holds, unless they were claimed after the given position.
func (s holds) release(list []hold.Hold, upTo hold.Position) {
	for _, h := range list {
		if s[h] <= upTo {
			delete(s, h)
		}
	}
}

func (s holds) list() []hold.Hold { return slices.SortedFunc(maps.Keys(s), hold.Compare) }

// competesFor reports whether a machine with these holds counts toward the limit of a claim. The instances db:0 and db:1
// of a unique clone may each run once, but they share the clone's promoted-max.
func (s holds) competesFor(wanted hold.Hold) bool {
	if wanted.Role != hold.Promoted {
		return s.has(hold.Hold{Resource: wanted.Resource})
	}
	clone, _, _ := strings.Cut(wanted.Resource, ":")
	for h := range s {
		if other, _, _ := strings.Cut(h.Resource, ":"); h.Role == hold.Promoted && other == clone {
			return true
		}
	}
	return false
}

// A bounds maps machines to the most that they can hold.
type bounds map[Machine]holds

// narrow records that a machine holds no more than the given holds. Every fact is an upper bound, so two facts leave only
// the holds that both of them list.
func (b bounds) narrow(machine Machine, list []hold.Hold) {
	listed := holdsOf(list)
	if known, ok := b[machine]; ok {
		maps.DeleteFunc(listed, func(h hold.Hold, _ hold.Position) bool { return !known.has(h) })
	}
	b[machine] = listed
}

func (b bounds) export() Away {
	away := Away{}
	for machine, s := range b {
		away[machine] = s.list()
	}
	return away
}
