// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a failure expires while the planned start of a related resource waits for a fencing that keeps
// failing. Node3 is lost with "db" and cannot be fenced. The service "web" may run only on node1, where it crashes once.
// It has requires=quorum and merely prefers a node without "db", so it can run again once its failure has expired.
func TestFailureExpiresWhileFencingKeepsFailing(t *testing.T) {
	const text = `cluster nodes=3
resource name=db prefer=node3
resource name=web prefer=node1 migration-threshold=1 failure-timeout=30s
break-device how=fails for=1h
power-off node=node3 for=1h after=1s
crash-service resource=web after=20s`
	for name, isRelated := range map[string]bool{"control without the colocation": false, "scenario": true} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(text)
			must(err)
			var trace strings.Builder
			w := newWorld(s, &trace)
			root := w.nodes[0].disk.stored
			withLocation("web", "Started", "node2", "-INFINITY")(root)
			withLocation("web", "Started", "node3", "-INFINITY")(root)
			meta := document.Add(document.ByID(root, "primitive", "web"), "meta_attributes", "id", "web-requires")
			document.Add(meta, "nvpair", "id", "web-requires-quorum", "name", "requires", "value", "quorum")
			if isRelated {
				document.Add(document.Section(root, "constraints"), "rsc_colocation",
					"id", "apart", "rsc", "web", "with-rsc", "db", "score", "-10")
			}
			w.begin()
			var downAt, downUntil time.Duration
			for ; w.now < 20*time.Minute; w.advance() {
				if w.now > 10*time.Second && !w.isServing("web") {
					if downAt == 0 {
						downAt = w.now
					}
					downUntil = w.now
				}
			}
			if downAt == 0 {
				t.Fatal("web never crashed")
			}
			if downUntil-downAt > 5*time.Minute {
				t.Errorf("web stayed down for %v, although its failure-timeout is 30 s", (downUntil - downAt).Round(time.Second))
			}
		})
	}
}
