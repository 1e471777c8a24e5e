// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A lifecycle is a random run in which nodes are added, removed and replaced. Its clients also repeat or delete
// resources whose creation was never acknowledged, so that many of their writes change nothing.
type lifecycle struct {
	*simCluster
	created  []string
	pending  map[string]wish // by request
	promised map[string]bool // whether each resource must exist, according to the writes acknowledged with quorum
	touched  map[string]bool
	// isExcused is set once a group without a major term has accepted a write although it lacks an earlier one.
	isExcused bool
	trace     []string
	failure   string
}

type wish struct {
	id     string
	exists bool
}

func (l *lifecycle) broken(n *node) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.promised)), func(id string) bool {
		return has(n.core.Root(), id) == l.promised[id]
	})
}

func (l *lifecycle) write(n *node) {
	n.next++
	key := fmt.Sprintf("r%d-%d", n.id, n.next)
	want, op := wish{key, true}, cib.OpModify
	if len(l.created) > 0 && l.rng.IntN(2) == 0 {
		id := l.created[l.rng.IntN(len(l.created))]
		if _, known := l.promised[id]; known || l.touched[id] || l.isInFlight(id) {
			return
		}
		l.touched[id], want = true, wish{id, has(n.core.Root(), id)}
		if !want.exists {
			op = cib.OpDelete
		}
	} else {
		l.created = append(l.created, key)
	}
	n.asked[n.next], l.pending[key] = key, want
	data := fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, want.id)
	l.handle(n, &Write{ID: n.next, Req: cib.Request{Op: op, Section: "resources", Data: data, CanCreate: true}})
}

func (l *lifecycle) isInFlight(id string) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool {
		return n.core != nil && slices.ContainsFunc(slices.Collect(maps.Keys(n.core.byID)), func(i uint64) bool { return n.asked[i] == id })
	})
}

func (l *lifecycle) noteAnswers(n *node) {
	for _, key := range slices.Sorted(maps.Keys(l.safe)) {
		delete(l.safe, key)
		if missing := l.broken(n); len(missing) > 0 && !l.isExcused && l.failure == "" {
			l.isExcused = n.core.auth.standing != standingMajority
			if !l.isExcused {
				l.failure = fmt.Sprintf("the major term of node %d contradicts %v", n.id, missing)
			}
		}
		l.promised[l.pending[key].id] = l.pending[key].exists
		l.trace = append(l.trace, fmt.Sprintf("  ack %s %v %v", key, l.pending[key], n.core.record.Written))
	}
}

func (l *lifecycle) advance(steps int, writes bool) {
	for range steps {
		n := l.nodes[l.rng.IntN(len(l.nodes))]
		if n.core == nil {
			continue
		}
		switch r := l.rng.IntN(100); {
		case r < 2:
			l.receiveLateView(n)
		case r < 55:
			l.run(n, 1)
		case r < 85:
			l.deliverNext(n)
		case r < 95:
			l.save(n)
		case r < 97 && n.core.Waiting():
			l.handle(n, &Tick{})
		case r == 99 && writes:
			l.write(n)
		}
		l.noteAnswers(n)
	}
}

// changeNodes adds, removes or replaces one node. The node list changes only while the running nodes have a major term.
func (l *lifecycle) changeNodes() {
	n := l.nodes[l.rng.IntN(len(l.nodes))]
	listed, isSettled := 0, false
	for _, o := range l.nodes {
		if !o.absent {
			listed++
		}
		isSettled = isSettled || o.core != nil && o.core.auth.established && o.core.auth.standing == standingMajority && l.hasQuorum(o)
	}
	switch {
	case n.absent && isSettled:
		n.absent, n.disk, n.mark = false, nil, Mark{}
	case n.absent || n.inRing || !isSettled:
		return
	case listed > 3 && l.rng.IntN(2) == 0:
		n.absent = true
	case listed > 2 && !slices.ContainsFunc(l.nodes, func(o *node) bool { return !o.absent && !parseMark(o.mark).Voter }):
		n.disk, n.mark = nil, Mark{}
	}
	for _, o := range l.nodes {
		if o.core != nil {
			l.post(o, &Quorum{View: l.quorumView(l.part[o.id])})
		}
	}
}

func (l *lifecycle) noteState(what string) {
	for _, n := range l.nodes {
		r := parseMark(n.mark)
		what += fmt.Sprintf("\n    %d listed=%v ring=%v cibd=%v part=%d %.7s voter=%v %v promised=%v term=%v wide=%v rep=%v written=%v",
			n.id, !n.absent, n.inRing, n.core != nil, l.part[n.id], r.ID, r.Voter, r.Voters, r.Promised, r.Term, r.Wide, r.Repeated, r.Written)
	}
	l.trace = append(l.trace, what)
}

func runLifecycle(t *testing.T, seed uint64) *lifecycle {
	l := &lifecycle{
		simCluster: newSimCluster(t, seed, 3+int(seed%3)),
		pending:    map[string]wish{}, promised: map[string]bool{}, touched: map[string]bool{},
	}
	l.healAndDrain()
	l.write(l.nodes[0])
	l.drain()
	l.noteAnswers(l.nodes[0])
	l.lossy = true
	for range 25 {
		l.injectFault(scenario{})
		l.changeNodes()
		l.advance(l.rng.IntN(200*len(l.nodes)), l.rng.IntN(2) == 0)
		l.noteState("round")
	}
	l.lossy = false
	l.powerOff()
	var last *node
	for _, n := range l.nodes {
		if l.part[n.id] = 0; !n.absent {
			l.start(n)
			l.drain()
			last = n
		}
	}
	if missing := l.broken(last); len(missing) > 0 && !l.isExcused && l.failure == "" {
		l.failure = fmt.Sprintf("the final configuration contradicts %v", missing)
	}
	return l
}

func TestAcknowledgedWritesSurviveChangesOfNodes(t *testing.T) {
	for seed := range seedCount() {
		if l := runLifecycle(t, seed); l.failure != "" {
			t.Errorf("seed %d: %s", seed, l.failure)
			if testing.Verbose() {
				for _, line := range l.trace {
					t.Log(line)
				}
			}
		}
	}
}
