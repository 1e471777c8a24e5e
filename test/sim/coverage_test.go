// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/messaging/totem"
)

// coverage counts the situations that occurred in a simulation run. It counts how often nodes entered Totem's
// gather state, separately for each reason. It also counts events and faults, separately for each kind and for
// each protocol state.
type coverage struct {
	counts  map[string]uint64
	packets [5][8]uint64 // indexed by protocol state and packet type
	timers  [5][16]uint64
}

func newCoverage() *coverage { return &coverage{counts: map[string]uint64{}} }

func (c *coverage) add(o *coverage) {
	for k, n := range o.counts {
		c.counts[k] += n
	}
	for s := totem.Operational; s <= totem.Recovery; s++ {
		for i, n := range o.packets[s] {
			c.counts[s.String()+" gets "+packetNames[i]] += n
		}
		for i, n := range o.timers[s] {
			c.counts[s.String()+" gets timer "+totem.TimerID(i).String()] += n
		}
	}
}

// gatherCause removes the node IDs from a reason string, so that similar reasons
// for entering the gather state are counted together.
func gatherCause(why string) string {
	for _, p := range []string{"join from", "leave of", "merge detect from", "links to"} {
		if strings.HasPrefix(why, p) {
			return p
		}
	}
	return why
}

func (c *coverage) notice(n *totem.Notice) {
	switch {
	case n.Name == "state_changed" && n.To == "gather":
		c.counts[n.From+" to gather: "+gatherCause(n.Why)]++
	case n.Name == "state_changed":
		c.counts[n.From+" to "+n.To]++
	default:
		c.counts["notice "+n.Name]++
	}
}

func (c *coverage) event(s totem.State, ev totem.Event) {
	switch ev := ev.(type) {
	case *totem.Recv:
		if len(ev.Packet) > 1 {
			c.packets[s][ev.Packet[1]&7]++
		}
	case *totem.Timer:
		c.timers[s][ev.ID&15]++
	case *totem.Submit:
		c.packets[s][7]++
	default:
		c.counts[s.String()+" gets "+strings.TrimPrefix(fmt.Sprintf("%T", ev), "*totem.")]++
	}
}

var packetNames = [8]string{"nothing", "token", "mcast", "merge detect", "join", "commit token", "hold cancel", "Submit"}

func (c *coverage) fault(name string, s totem.State) { c.counts["fault "+name+" in "+s.String()]++ }

// requiredSituations lists the situations that a long run must have exercised.
func requiredSituations() []string {
	var out []string
	states := []totem.State{totem.Operational, totem.Gather, totem.Commit, totem.Recovery}
	for _, s := range states {
		for _, f := range faultNames {
			out = append(out, "fault "+f+" in "+s.String())
		}
		for _, p := range packetNames[1:7] {
			out = append(out, s.String()+" gets "+p)
		}
		for _, e := range []string{"SuspectDown", "SuspectCleared", "Leave", "Reconfigure", "Submit", "timer pause"} {
			out = append(out, s.String()+" gets "+e)
		}
	}
	for _, f := range linkFaults {
		out = append(out, "fault "+f+" in operational", "fault "+f+" in gather")
	}
	return append(out,
		"operational to gather: token lost", "commit to gather: token lost in commit", "recovery to gather: token lost in recovery",
		"operational to gather: join from", "gather to gather: join from", "commit to gather: join from", "recovery to gather: join from",
		"operational to gather: leave of", "gather to gather: leave of", "commit to gather: leave of", "recovery to gather: leave of",
		"operational to gather: merge detect from", "gather to gather: merge detect from",
		"operational to gather: links to", "gather to gather: links to", "commit to gather: links to", "recovery to gather: links to",
		"operational to gather: failed to receive", "gather to gather: consensus timeout expired", "gather to gather: commit token lost",
		"gather to gather: start", "gather to commit", "commit to recovery", "recovery to operational",
		"notice token_retransmitted", "notice process_paused", "notice waiting_for_disk", "notice configuration_changed", "notice membership_formed",
		"operational gets timer hold", "operational gets timer merge", "gather gets timer join", "gather gets timer send_join",
		"gather gets timer consensus", "commit gets timer token_retransmit", "recovery gets timer token_retransmit",
	)
}
