// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

func TestInvariantCheckersNoticeFalseRecords(t *testing.T) {
	const trusted = `{"Trusted":true}`
	for _, c := range []struct {
		name, witness, host string // the memories of node1 and of node2, which runs the resource
		losesHolds          bool
		want                string
	}{
		{name: "true records", witness: trusted, host: trusted},
		{name: "a sufficient bound", witness: `{"Trusted":true,"Away":{"2":[{"Resource":"web"}]}}`, host: "{}"},
		{name: "lost holds", witness: trusted, host: trusted, losesHolds: true, want: "(a)"},
		{name: "a bound that is too small", witness: `{"Trusted":true,"Away":{"2":[]}}`, host: "{}", want: "runs more than"},
		{name: "a trusted node is away", witness: `{"Trusted":true,"Away":{"2":[]}}`, host: trusted, want: "remembered as away"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(parse(t, "cluster check=promised\nresource name=web prefer=node2"), nil)
			w.after(20*time.Second, func() {
				w.nodes[0].memory, w.nodes[1].memory = []byte(c.witness), []byte(c.host)
				if c.losesHolds {
					clear(w.nodes[1].storedHolds)
				}
				w.checkInvariants()
				w.finished = true
			})
			if f := w.run(); (f == nil) != (c.want == "") || f != nil && !strings.Contains(f.Kind, c.want) {
				t.Errorf("got %v, want a failure with %q", f, c.want)
			}
		})
	}
}
