// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

func orderFarAfterBase(root *etree.Element) {
	document.Add(root.FindElement("//constraints"), "rsc_order", "id", "base-then-far", "first", "base", "then", "far")
}

// All cluster nodes lose power while web keeps running on the remote node. Afterward, the connection waits for a prerequisite
// that cannot start. A probe of web fails on a cluster node, and so does the stop that follows. The failed stop replaces the
// probe in the history. It does not show that web is absent from the remote node, so web must not start.
func TestFailedStopOnLostNodeStartsNoSecondCopyBesideBlockedConnection(t *testing.T) {
	const (
		setup = `remote
resource name=base
resource name=web stop=5s
move resource=web to=far for=10s
fail-action healed=1 resource=base action=start times=100
fail-action resource=web action=probe times=1 after=0s
`
		device    = "cluster nodes=3\n" + setup
		watchdog  = "cluster nodes=3 fencing=watchdog\n" + setup
		failStop  = "fail-action resource=web action=stop times=1 after=0s\n"
		coldStart = "cold-start after=1s\n"
		loseNode  = "break-device how=fails for=10s after=1s\npower-off node=it on=stop after=5500ms\n"
	)
	for name, text := range map[string]string{
		"control with a watchdog and a successful stop": watchdog + coldStart,
		"control with a device and a successful stop":   device + coldStart + loseNode,
		"control with a device that works at once":      device + failStop + coldStart,
		"watchdog":                  watchdog + failStop + coldStart,
		"the device fails at first": device + failStop + coldStart + loseNode,
	} {
		t.Run(name, func(t *testing.T) {
			for timing := range 6 {
				timed := strings.Replace(text, "cluster", fmt.Sprint("cluster timing=", timing), 1)
				w, trace := variant{text: timed + "write after=300s", edit: func(root *etree.Element) {
					orderFarAfterBase(root)
					withLocations([3]string{"web", "node1", "50"}, [3]string{"web", "node2", "50"}, [3]string{"web", "node3", "50"})(root)
				}}.playFor(t, 2*time.Minute)
				if _, later, found := strings.Cut(trace, "STEP cold-start"); !found || strings.Contains(later, "agent: start of web") {
					t.Errorf("timing %d: %v\nactions:\n%s", timing, w.failure, stepsAndActions(trace))
				}
			}
		})
	}
}
