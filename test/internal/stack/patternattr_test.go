// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// A location constraint with rsc-pattern may build an attribute's name from a submatch, as in "ping-%1". The cluster
// must react to that attribute as quickly as if the rule named it in full. The resource web may run only where its
// connectivity attribute is positive. It is stopped for lack of that attribute, and must start once a node reports
// connectivity.
func TestAttributeNamedByPatternSubmatchTriggersScheduling(t *testing.T) {
	for name, tc := range map[string]struct{ attribute, recheck string }{
		"control":                  {"ping-web", "15min"},
		"submatch":                 {"ping-%1", "15min"},
		"submatch without recheck": {"ping-%1", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3
				resource name=web prefer=node1
				disable resource=web for=30s
				write after=2h`)
			if err != nil {
				t.Fatal(err)
			}
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			runUntil := func(limit time.Duration, event string) (hasHappened bool) {
				trace.Reset()
				for end := w.now + limit; w.failure == nil && w.now < end && !hasHappened; {
					w.advance()
					hasHappened = strings.Contains(trace.String(), event)
					trace.Reset()
				}
				if w.failure != nil {
					t.Fatal(w.failure)
				}
				return hasHappened
			}
			const start = "agent: start of web begins"
			if !runUntil(time.Minute, "agent: stop of web begins") {
				t.Fatal("web was not stopped")
			}
			var options xmlText
			options.add(`<cluster_property_set id="timing">`)
			options.pair("timing", "cluster-recheck-interval", tc.recheck)
			options.add(`</cluster_property_set>`)
			w.configure(s[0], options.String(), fmt.Sprintf(`<constraints><rsc_location id="connected" rsc-pattern="^(web)$">
				<rule id="disconnected" score="-INFINITY" boolean-op="or">
					<expression id="unknown" attribute="%s" operation="not_defined"/>
					<expression id="zero" attribute="%[1]s" operation="lte" value="0"/>
				</rule></rsc_location></constraints>`, tc.attribute))
			if runUntil(time.Minute, start) {
				t.Fatal("web has started without connectivity")
			}
			server := w.machine("node1").cib
			up := cib.AttrUpdate{Node: "node1", Name: "ping-web", Value: "1000"}
			server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
			if !runUntil(2*time.Minute, start) {
				t.Error("web is still stopped two minutes after node1 reported connectivity")
			}
		})
	}
}
