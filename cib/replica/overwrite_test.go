// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// A registerWrite is one attempt to set a boolean value in the CIB. Because there are only two possible values,
// many attempts change nothing.
type registerWrite struct {
	value  bool
	origin *Core
	id     uint64
	name   string
	// The rivals field lists the earlier attempts that were still in progress when this one was sent.
	rivals []*registerWrite
}

// runRegisterScenario repeatedly overwrites one value in the CIB while it injects random faults. If an
// acknowledged write is lost, it returns a description of the loss. Otherwise it returns "".
func runRegisterScenario(t *testing.T, seed uint64, size, faults int, ticket bool) string {
	w := newSimCluster(t, seed, size)
	w.quiet = true
	w.healAndDrain()
	w.commit(w.nodes[0], 1)
	var writes []*registerWrite
	var story []string
	write := func(n *node, value bool) {
		next := &registerWrite{value: value, origin: n.core, id: n.next + 1, name: fmt.Sprint("w", len(writes))}
		for _, earlier := range writes {
			if _, waits := earlier.origin.byID[earlier.id]; waits && !earlier.origin.ops[earlier.origin.byID[earlier.id]].applied {
				next.rivals = append(next.rivals, earlier)
			}
		}
		writes = append(writes, next)
		n.asked[next.id] = next.name
		story = append(story, fmt.Sprint(next.name, "=", value, " on ", n.id))
		if ticket {
			w.setTicket(n, value)
			return
		}
		data := fmt.Appendf(nil, `<primitive id="p" class="lsb" type="x" description="%t"/>`, value)
		w.request(n, cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: data})
	}
	write(w.nodes[0], true)
	w.drain()
	w.lossy = true
	for range faults {
		n := w.nodes[w.rng.IntN(size)]
		switch r := w.rng.IntN(12); {
		case r < 7 && n.core == nil:
			w.start(n)
			story = append(story, fmt.Sprint("start ", n.id))
		// Kill a replica only if the remaining replicas are a majority. Otherwise they would make "weak" writes, which
		// belong to no election term (see stamp.Weak).
		case r < 3 && len(w.peers(w.part[n.id])) > size/2+1:
			w.kill(n)
			story = append(story, fmt.Sprint("kill ", n.id))
		case r < 6 && n.inRing:
			w.crash(n)
			story = append(story, fmt.Sprint("crash ", n.id))
		case r < 7:
			n.diskFails = !n.diskFails
			story = append(story, fmt.Sprint("disk ", n.id))
		case r < 10:
			w.split(2)
			story = append(story, fmt.Sprint("split ", w.part))
		default:
			w.split(1)
			story = append(story, "heal")
		}
		for range 3 {
			w.runRandomSteps(w.rng.IntN(60*size), func(*node) bool { return false })
			if n := w.nodes[w.rng.IntN(size)]; n.core != nil && w.rng.IntN(3) == 0 {
				write(n, w.rng.IntN(2) == 0)
			}
		}
	}
	w.healAndDrain()
	got := isGranted(w.nodes[0].core)
	if !ticket {
		got = document.Get(document.ByID(w.nodes[0].core.Root(), "", "p"), "description") == "true"
	} else if !got {
		// An acknowledged ticket grant may be lost, because guarantee G5 in docs/operations/guarantees.md does not
		// cover grants.
		return ""
	}
	for i := len(writes) - 1; writes[i].value != got; i-- {
		if !w.safe[writes[i].name] {
			continue
		}
		for _, rival := range writes[i].rivals {
			if rival.value == got {
				return ""
			}
		}
		return fmt.Sprint(writes[i].name, " is lost: ", story)
	}
	return ""
}

func TestAcknowledgedOverwriteSurvivesRandomFaults(t *testing.T) {
	for _, ticket := range []bool{false, true} {
		for _, size := range []int{2, 3, 4, 5} {
			for seed := range seedsInTier(50) {
				if problem := runRegisterScenario(t, seed, size, 1+int(seed%7), ticket); problem != "" {
					t.Errorf("ticket %t, %d nodes, seed %d: %s", ticket, size, seed, problem)
				}
			}
		}
	}
}
