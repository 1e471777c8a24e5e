// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A recorder is a running copy of peer/recorder.c.
type recorder struct {
	*client
	process string // the node's ID and the process ID, as in the recorder's output
	rings   int    // the number of rings that the scenario has planned for the recorder so far
	joined  bool
	gone    bool
}

// A scenario drives recorders on a ring of three nodes. Each step waits until every recorder has seen its outcome.
type scenario struct {
	*bareLab
	t         *testing.T
	program   string
	recorders []*recorder
	sides     [][]*bareNode // the sets of running nodes that can reach each other
	messages  int
}

// play runs the scenario on a stack, and returns its recorders.
func play(t *testing.T, k stackKind, program string) []*recorder {
	t.Helper()
	s := &scenario{bareLab: startRing(t, k, 3), t: t, program: program}
	defer s.down()
	defer s.logIfFailed()
	n1, n2, n3 := s.nodes[0], s.nodes[1], s.nodes[2]
	s.sides = [][]*bareNode{s.nodes}

	s.open("bystander", n1) // never joins the group
	s.command(s.open("a", n2), "join")
	s.command(s.open("b", n1), "join")
	s.command(s.open("c", n3), "join")
	s.command(s.open("d", n3), "join")
	for _, end := range []string{"leave", "crash", "finalize"} {
		r := s.open("ends-by-"+end, n2)
		s.command(r, "join")
		s.command(r, end)
	}

	// A node with two members crashes, and returns with a new one.
	s.forget(n3)
	n3.powerOff(true)
	s.awaitSides([]*bareNode{n1, n2})
	n3.boot(t)
	n3.watcher = n3.watch(t)
	n3.start(t)
	s.awaitSides(s.nodes)
	rebooted := s.open("e", n3)
	s.command(rebooted, "join")

	// The ring's representative is cut off. The group changes on both sides before they merge.
	s.ip(t, "link", "set", n1.port(), "nomaster")
	s.awaitSides([]*bareNode{n1}, []*bareNode{n2, n3})
	s.command(s.open("minority", n1), "join")
	s.command(s.open("majority", n2), "join")
	s.ip(t, "link", "set", n1.port(), "master", "br0")
	s.awaitSides(s.nodes)

	// A daemon stops cleanly, after its only member has left.
	s.command(rebooted, "leave")
	if err := signalChild(n3.daemon, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	s.awaitSides([]*bareNode{n1, n2})
	for _, r := range s.recorders {
		if !r.gone {
			s.command(r, "finalize")
		}
	}
	return s.recorders
}

func (s *scenario) logIfFailed() {
	if s.t.Failed() {
		for _, r := range s.recorders {
			s.t.Logf("%s: the recorder %s printed:\n%s", s.stack.name, r.name, strings.Join(r.output(), "\n"))
		}
	}
}

// open starts a recorder whose process ID differs from that of every earlier recorder on the node, even after a reboot.
func (s *scenario) open(name string, m *bareNode) *recorder {
	s.t.Helper()
	const pidsPerRecorder = 1000
	m.setNextPID(s.t, pidsPerRecorder*(len(s.recorders)+1))
	r := &recorder{client: m.startClient(s.t, s.program), rings: 1}
	r.name = name
	r.awaitText(1, "self ")
	r.process = strings.TrimPrefix(r.output()[0], "self ")
	s.recorders = append(s.recorders, r)
	return r
}

// forget stops expecting events from the recorders on a node that is about to crash.
func (s *scenario) forget(m *bareNode) {
	for _, r := range s.recorders {
		if r.node == m && !r.gone {
			r.gone, r.joined = true, false
		}
	}
}

// command makes a recorder run a command that changes the group.
func (s *scenario) command(r *recorder, command string) {
	s.t.Helper()
	r.input(command)
	if command == "leave" {
		// End the recorder at once. Corosync 3.1.7 keeps delivering the group's events to a connection that has left.
		r.awaitText(1, "left="+r.process+"(")
		r.input("finalize")
	}
	r.joined, r.gone = command == "join", command != "join"
	if r.gone {
		r.finish()
	}
	s.awaitGroups()
}

// awaitSides waits until each side has its own ring, and all three libraries have told every recorder of that ring.
func (s *scenario) awaitSides(sides ...[]*bareNode) {
	s.t.Helper()
	s.sides = sides
	for _, side := range sides {
		awaitRing(s.t, time.Time{}, side)
		var ids []string
		for _, m := range side {
			ids = append(ids, strconv.Itoa(m.index))
		}
		for _, r := range s.recorders {
			if !r.gone && slices.Contains(side, r.node) {
				r.rings++
				for _, kind := range []string{"cpg ring", "quorum state", "votequorum nodes"} {
					r.awaitMembers(kind, ids)
				}
				r.await("the states of the voters", func(lines []string) bool {
					return strings.HasPrefix(lastLine(lines, "votequorum "), "votequorum state")
				})
			}
		}
	}
	s.awaitGroups()
}

// awaitGroups waits until the members on each side know each other. The last member of the side then sends a message,
// which shows where the step ends in the order of events.
func (s *scenario) awaitGroups() {
	s.t.Helper()
	for _, side := range s.sides {
		var members []*recorder
		var processes []string
		for _, r := range s.recorders {
			if r.joined && slices.Contains(side, r.node) {
				members, processes = append(members, r), append(processes, r.process)
			}
		}
		if len(members) == 0 {
			continue
		}
		for _, r := range members {
			r.awaitMembers("cpg change", processes)
		}
		s.messages++
		body := fmt.Sprintf("<%d>", s.messages)
		members[len(members)-1].input("send " + body)
		for _, r := range members {
			r.awaitText(1, body)
		}
	}
}

// awaitMembers waits until the last event of a kind lists the given members, in any order.
func (r *recorder) awaitMembers(kind string, want []string) {
	r.tb.Helper()
	r.await(fmt.Sprintf("%s with the members %v", kind, want), func(lines []string) bool {
		got := strings.SplitSeq(field(lastLine(lines, kind), "members"), ",")
		return slices.Equal(slices.Sorted(got), slices.Sorted(slices.Values(want)))
	})
}

// lastLine returns the last line that has the prefix, or "" if there is none.
func lastLine(lines []string, prefix string) string {
	for _, line := range slices.Backward(lines) {
		if strings.HasPrefix(line, prefix) {
			return line
		}
	}
	return ""
}

// field returns the value of a field NAME=VALUE in a recorder's line, or "" if there is none.
func field(line, name string) string {
	_, rest, _ := strings.Cut(line, " "+name+"=")
	value, _, _ := strings.Cut(rest, " ")
	return value
}
