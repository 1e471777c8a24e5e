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

// traceAfterRejoin lets vm fail on node3, which then loses power and rejoins while its fence agent hangs. The fence device
// can serve other targets meanwhile. The function returns the trace of the given steps, which begin after the delay.
// The agent times out 60 s after the power has failed.
func traceAfterRejoin(t *testing.T, v variant, step, delay, laterSteps string) string {
	t.Helper()
	v.text = "cluster nodes=3\ndevice kind=switch action-limit=4\n" + v.text + displace +
		"write\nbreak-device how=hangs for=20s\npower-off node=node3 for=10s\n" + step + " for=300s after=" + delay + laterSteps
	_, trace := v.playFor(t, 4*time.Minute)
	_, later, found := strings.Cut(trace, "STEP "+step)
	if !found {
		t.Fatal("the step was not taken")
	}
	return later
}

// The holder of a remote connection is lost and fenced. The connection can only go to node1, which vm is due to leave
// for node3. The next plan finds the connection inactive, and must still make room for it: the remote node is healthy.
// In the controls, the fence agent of node3 has timed out before the holder is lost.
func TestHeldStartDoesNotGetRemoteNodeFencedAfterItsHolder(t *testing.T) {
	edit := func(root *etree.Element) {
		keptApartFromVM("far")(root)
		withLocations([3]string{"vm", "far", "-INFINITY"})(root)
	}
	for _, c := range []struct{ name, vm, laterSteps string }{
		{"live migration", "kind=vm", ""},
		{"slow stop and an unrelated write", "stop=10s", "\nwrite after=6s"},
	} {
		for name, delay := range map[string]string{"control": "90s", "scenario": "30s"} {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				text := "resource name=vm prefer=node3 migration-threshold=1 " + c.vm + "\nremote\nresource name=web prefer=far\n"
				trace := traceAfterRejoin(t, variant{text: text, edit: edit}, "power-off node=node2", delay, c.laterSteps)
				if strings.Contains(trace, "the fence agent starts: reboot far") {
					t.Errorf("the healthy remote node was fenced:\n%s", stepsAndActions(trace))
				}
			})
		}
	}
}

// Node2 is put in standby, so db has to take over on node1, which vm is due to leave for node3. The held start of vm
// must not keep db waiting for the fence agent of node3, which times out at 101 s.
func TestHeldStartDoesNotDelayAnotherResource(t *testing.T) {
	for _, c := range []struct {
		name, db, event string
		edit            func(*etree.Element)
	}{
		{"promotion", "kind=promotable", "promote", func(root *etree.Element) {
			withLocations([3]string{"db-clone", "node3", "-INFINITY"}, [3]string{"vm", "node2", "-INFINITY"})(root)
			document.Add(root.FindElement("//constraints"), "rsc_colocation",
				"id", "apart", "rsc", "db-clone", "rsc-role", "Promoted", "with-rsc", "vm", "score", "-INFINITY")
		}},
		{"start", "", "start", func(root *etree.Element) {
			keptApartFromVM("db")(root)
			document.ByID(root, "rsc_location", "db-on-node3").CreateAttr("score", "0")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := "resource name=vm prefer=node3 migration-threshold=1\nresource name=db prefer=node2 " + c.db + "\n"
			trace := traceAfterRejoin(t, variant{text: text, edit: c.edit}, "standby node=node2", "30s", "\nwrite after=20s")
			if soon, _, _ := strings.Cut(trace, "STEP write"); !strings.Contains(soon, "agent: "+c.event+" of db begins") {
				t.Errorf("db is still waiting after 20 s:\n%s", stepsAndActions(trace))
			}
		})
	}
}
