// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// recording returns a node's recording, or nil if it has no recorder.
func (n *node) recording() *recorder.Recording {
	if n.tape == nil || n.tape.Recorder() == nil {
		return nil
	}
	rec, err := recorder.Parse(n.tape.Dump(recorder.Header{Node: uint32(n.id)}, true))
	if err != nil {
		panic(err)
	}
	return rec
}

// player returns a Player for the simulation's recordings. A special Player is needed
// because group messages have an extra header in the simulation.
func player(show func(tape.Played)) *tape.Player { return &tape.Player{Show: show, Head: bodyHead} }

// replay replays the node's recording, and checks that the replay produces the recorded outputs and state.
func (n *node) replay() {
	if rec := n.recording(); rec != nil {
		_, err := player(nil).Replay(rec)
		n.c.check.expect("replay", err == nil, "node %d incarnation %d: %v", n.id, n.incarnation, err)
	}
}

// runRecordedScenarios runs the given number of scenarios, with all state machines
// enabled on every node.
func runRecordedScenarios(count int, f func(seed uint64, c *cluster)) {
	for seed := uint64(0); count > 0; seed++ {
		if s := newScenario(seed); s.grouped && s.sealed {
			s.record, s.digests = true, true
			c, _ := s.play()
			f(seed, c)
			count--
		}
	}
}

// This test checks that a replay reproduces a recorded run. It records a node during a random run and replays the
// recording. After every step of the replay, the state machines must be in the recorded state.
func TestReplayReproducesRecordedRun(t *testing.T) {
	events, segments := 0, 0
	cores := map[string]int{}
	count := 12
	if !tier.IsFull() {
		count = 2
	}
	runRecordedScenarios(count, func(seed uint64, c *cluster) {
		for _, n := range c.nodes {
			rec := n.recording()
			if rec == nil {
				continue
			}
			var got []uint64
			rep, err := player(func(p tape.Played) {
				if p.Event != nil {
					got = append(got, p.Cores.Ring.Digest())
				}
			}).Replay(rec)
			if err != nil {
				t.Fatalf("seed %d node %d: %v", seed, n.id, err)
			}
			if want := n.digests[len(n.digests)-len(got):]; !slices.Equal(got, want) {
				t.Fatalf("seed %d node %d: the replayed ring went through different states", seed, n.id)
			}
			for _, s := range rec.Segments {
				for _, r := range s.Records {
					name, _, _ := strings.Cut(tape.Text(r), ".")
					cores[name]++
				}
			}
			events += rep.Events
			segments += rep.Segments
		}
	})
	t.Logf("replayed %d events in %d segments; quorum events: %d, lease events: %d, link events: %d",
		events, segments, cores["votes"], cores["lease"], cores["links"])
	if segments < 10 || cores["votes"] == 0 || cores["lease"] == 0 || cores["links"] == 0 {
		t.Errorf("only %d segments, %v", segments, cores)
	}
}

// This test checks that a replay detects when it deviates from the recording. The test alters one state machine in
// the middle of the replay. The replay is allowed to detect the deviation at either of two points: at the next
// output, or in the state comparison at the end of the recorded segment.
func TestReplayDetectsInjectedDifference(t *testing.T) {
	injected := map[string]int{}
	injections := map[string]func(*tape.Cores){
		"ring":   func(c *tape.Cores) { c.Ring.Step(0, &totem.Leave{}) },
		"groups": func(c *tape.Cores) { *c.Groups = *cpg.New(99) },
		"votes":  func(c *tape.Cores) { c.Votes.SetExpected(99) },
		"lease":  func(c *tape.Cores) { c.Lease.Install(1, true, true) },
		"links":  func(c *tape.Cores) { c.Links.Remove(c.Links.States()[0].Peer, 0) },
	}
	runRecordedScenarios(2, func(seed uint64, c *cluster) {
		for _, n := range c.nodes {
			for name, inject := range injections {
				rec := n.recording()
				if rec == nil || n.c.options.cfg.Off || len(c.nodes) < 2 {
					continue
				}
				at := len(rec.Segments[0].Records) / 2
				i := 0
				_, err := player(func(p tape.Played) {
					if i++; i == at {
						inject(p.Cores)
					}
				}).Replay(rec)
				if !errors.Is(err, tape.ErrDiffers) && !errors.Is(err, tape.ErrPanicked) {
					t.Errorf("seed %d node %d, %s: %v", seed, n.id, name, err)
				}
				injected[name]++
			}
		}
	})
	if len(injected) != len(injections) {
		t.Errorf("not every kind of difference was injected: %v", injected)
	}
}
