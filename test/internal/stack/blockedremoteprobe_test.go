// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// All cluster nodes lose power while web keeps running on the remote node. Afterward, the connection waits for a prerequisite
// that cannot start. A failed probe makes web look active on a cluster node, but web must not start a second time.
func TestFailedProbeStartsNoSecondCopyBesideBlockedConnection(t *testing.T) {
	const (
		cluster = "cluster nodes=3\nremote\nresource name=base\nresource name=web prefer=far stop=5s\n" +
			"fail-action resource=base action=start times=100\n"
		failProbe = "fail-action resource=web action=probe times=1 after=0s\n"
		coldStart = "cold-start after=1s\n"
		loseNode  = "power-off node=it on=stop after=1s\n"
	)
	for _, c := range []struct {
		name, text, startupFencing string
	}{
		{"control without a failed probe", cluster + coldStart + loseNode, "true"},
		{"control without a lost node", cluster + failProbe + coldStart, "true"},
		{"control without startup fencing", cluster + coldStart, "false"},
		{"the node of the probe is lost", cluster + failProbe + coldStart + loseNode, "true"},
		{"no startup fencing", cluster + failProbe + coldStart, "false"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, trace := variant{text: c.text + "write after=300s", edit: func(root *etree.Element) {
				document.Add(root.FindElement("//constraints"), "rsc_order", "id", "base-then-far", "first", "base", "then", "far")
				document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
					"id", "startup-fencing", "name", "startup-fencing", "value", c.startupFencing)
			}}.playFor(t, 3*time.Minute)
			if strings.Count(trace, "agent: start of web") != 1 {
				t.Errorf("%v\nactions:\n%s", w.failure, stepsAndActions(trace))
			}
		})
	}
}
