// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// libraries lists the first words of a recorder's lines. Each library has its own connection, so only the order within
// one library is defined.
var libraries = []string{"cpg", "quorum", "votequorum"}

// TestClientsSeeSameEventsAsOnCorosync plays one scenario on both stacks, and compares every event of every recorder.
func TestClientsSeeSameEventsAsOnCorosync(t *testing.T) {
	tools := newToolchain(t)
	ours, theirs := tools.nativeStacks(t)
	program := tools.compile(t, "peer/recorder.c")
	if diff := cmp.Diff(record(t, theirs, program), record(t, ours, program)); diff != "" {
		t.Errorf("the events differ (-corosync +quorate):\n%s", diff)
	}
}

// record plays the scenario, and returns the normalized events of each recorder and library. A membership protocol may
// form rings that the scenario did not ask for, especially on a busy machine. Such a run is checked but not compared.
func record(t *testing.T, k stackKind, program string) map[string][]string {
	t.Helper()
	const attempts = 3
	for range attempts {
		recorders := play(t, k, program)
		events := map[string][]string{}
		isAsPlanned := true
		for _, r := range recorders {
			lines := r.output()
			if err := checkRingIDs(lines); err != nil {
				t.Errorf("%s: the recorder %s: %v\n%s", k.name, r.name, err, strings.Join(lines, "\n"))
			}
			if n := len(ringsOf(lines, "quorum state")); n > r.rings {
				t.Logf("%s: the recorder %s saw %d rings instead of %d", k.name, r.name, n, r.rings)
				isAsPlanned = false
			}
			for _, library := range libraries {
				events[r.name+" "+library] = normalize(lines, library, recorders)
			}
		}
		if isAsPlanned {
			return events
		}
	}
	t.Fatalf("%s formed additional rings in each of %d runs", k.name, attempts)
	return nil
}

// ringsOf returns the IDs and members of the rings in one kind of event, without repetitions.
func ringsOf(lines []string, kind string) []string {
	var rings []string
	for _, line := range lines {
		if strings.HasPrefix(line, kind+" ") {
			rings = append(rings, field(line, "ring")+" of "+field(line, "members"))
		}
	}
	return slices.Compact(rings)
}

// checkRingIDs checks that all libraries report the same rings. DLM does not recover until the sequence number of a ring
// event of libcpg equals that of a quorum event.
func checkRingIDs(lines []string) error {
	want := ringsOf(lines, "quorum state")
	for _, kind := range []string{"cpg ring", "quorum nodes", "votequorum nodes"} {
		got := ringsOf(lines, kind)
		if kind == "cpg ring" && countLines(lines, "cpg change") == 0 {
			got = append(want[:1:1], got...) // only a join announces the ring that exists at the start
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("the events %q have the rings %q, but the quorum events have %q", kind, got, want)
		}
	}
	return nil
}

var processPattern = regexp.MustCompile(`\d+/\d+`)

// normalize returns the events of one library. It replaces process IDs with the recorders' names, and each ring's
// sequence number with the ring's position. It also sorts two lists whose order in corosync depends on which node's
// message arrived first: libvotequorum's nodes, and the processes that join a group in a merge.
func normalize(lines []string, library string, recorders []*recorder) []string {
	rings := ringsOf(lines, "quorum state")
	var events []string
	for _, line := range lines {
		if !strings.HasPrefix(line, library+" ") {
			continue
		}
		line = processPattern.ReplaceAllStringFunc(line, func(process string) string {
			if i := slices.IndexFunc(recorders, func(r *recorder) bool { return r.process == process }); i >= 0 {
				return recorders[i].name
			}
			return process
		})
		if ring := field(line, "ring"); ring != "" {
			representative, _, _ := strings.Cut(ring, ".")
			position := slices.IndexFunc(rings, func(r string) bool { return strings.HasPrefix(r, ring+" ") })
			line = strings.Replace(line, "ring="+ring, fmt.Sprintf("ring=%s.#%d", representative, position), 1)
		}
		switch library {
		case "cpg":
			line = sortField(line, "joined")
		case "votequorum":
			line = sortField(line, "states")
		}
		events = append(events, line)
	}
	return events
}

func sortField(line, name string) string {
	list := field(line, name)
	return strings.Replace(line, name+"="+list, name+"="+strings.Join(slices.Sorted(strings.SplitSeq(list, ",")), ","), 1)
}
