// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/pengine/status"
)

// raceDelays returns the delays of two nodes. Each device is given as its parameters, and node2 leads by the given priority.
func raceDelays(t *testing.T, lead int, params ...string) (node1, node2 time.Duration) {
	t.Helper()
	root := document.Empty("pacemaker-3.9")
	for id := 1; id <= 2; id++ {
		document.Add(document.Section(root, "nodes"), "node", "id", fmt.Sprint(id), "uname", fmt.Sprint("node", id))
	}
	c, err := status.Unpack(root, status.Settings{Now: wall})
	if err != nil {
		t.Fatal(err)
	}
	var devices []Device
	for i, text := range params {
		d := Device{ID: fmt.Sprint("d", i), Agent: "fence_x", Params: map[string]string{}}
		for pair := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(pair, "=")
			d.Params[name] = value
		}
		d.Options, _ = fenceparam.ParseOptions(d.Params)
		devices = append(devices, d)
	}
	one, two := []*status.Node{c.FindNode("node1")}, []*status.Node{c.FindNode("node2")}
	two[0].Priority = lead
	on := func(string) []Device { return devices }
	return Race{c, on, one, two}.Delay(), Race{c, on, two, one}.Delay()
}

func TestSidesWithDifferentViewsNeverFenceAtOnce(t *testing.T) {
	for _, seenBy1 := range []int{-1, 0, 1} {
		for _, seenBy2 := range []int{-1, 0, 1} {
			node1, _ := raceDelays(t, seenBy1, "")
			_, node2 := raceDelays(t, seenBy2, "")
			if (node1 - node2).Abs() < headStartStep {
				t.Errorf("leads %d and %d: the nodes wait %v and %v", seenBy1, seenBy2, node1, node2)
			}
			if seenBy1 == seenBy2 && (node2-node1 == 2*headStartStep) != (seenBy1 <= 0) {
				t.Errorf("lead %d: the nodes wait %v and %v", seenBy1, node1, node2)
			}
		}
	}
}

func TestHeadStartAppliesUnlessConfiguredDelaysDiffer(t *testing.T) {
	const one, two = "pcmk_host_list=node1 ", "pcmk_host_list=node2 "
	for devices, want := range map[[2]string]bool{
		{one, two}: true,
		{one + "pcmk_delay_base=5", two + "delay=5"}:           true,
		{one + "pcmk_delay_base=node2:5", two}:                 true,
		{"", ""}:                                               true,
		{one, two + "pcmk_delay_base=10"}:                      false,
		{one, two + "delay=10"}:                                false,
		{one + "pcmk_delay_max=30", two + "pcmk_delay_max=30"}: false,
		{"", "pcmk_delay_base=10"}:                             false, // only the devices know which node each of them fences
		{one, one}:                                             false, // node1 cannot fence node2
	} {
		if _, node2 := raceDelays(t, 0, devices[:]...); (node2 > 0) != want {
			t.Errorf("%q: node2 waits %v", devices, node2)
		}
	}
}
