// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// secondsBetween returns the time from the first line of a trace that contains "from" to the next one that contains
// "to". It returns -1 if there are no such lines.
func secondsBetween(trace, from, to string) float64 {
	began := -1.0
	for line := range strings.Lines(trace) {
		stamp, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		at, _ := strconv.ParseFloat(stamp, 64)
		if began < 0 && strings.Contains(line, from) {
			began = at
		} else if began >= 0 && strings.Contains(line, to) {
			return at - began
		}
	}
	return -1
}

func TestEvidenceShortensDetectionButNotFencing(t *testing.T) {
	const (
		cluster  = "cluster nodes=3 token=30s evidence=true boot-time=100s"
		powerOff = "\nresource name=web\nwrite\npower-off node=host:web for=5m"
		fenceOff = "\nresource name=web\nwrite after=5m\nfence node=node3 action=off\npower-off node=node3 on=switched"
	)
	turnOff := func(root *etree.Element) {
		set := document.ByID(root, "cluster_property_set", "cib-bootstrap-options")
		document.Add(set, "nvpair", "id", "off", "name", "power-off-evidence", "value", "false")
	}
	for name, c := range map[string]struct {
		variant
		least, most float64 // the seconds from the fault to the next ring
	}{
		"power off":        {variant{text: cluster + powerOff}, 1, 3},
		"power off the DC": {variant{text: cluster + "\nresource name=web\nwrite\npower-off node=dc for=5m"}, 1, 3},
		"two nodes":        {variant{text: strings.Replace(cluster, "nodes=3", "nodes=2", 1) + powerOff}, 1, 3},
		"fenced off":       {variant{text: cluster + fenceOff}, 0, 3},
		"turned off":       {variant{text: cluster + powerOff, edit: turnOff}, 30, 40},
		"without fencing":  {variant{text: cluster + " fencing=none" + powerOff}, 30, 40},
		"fabric":           {variant{text: cluster + "\ndevice kind=fabric" + powerOff}, 30, 40},
	} {
		t.Run(name, func(t *testing.T) {
			trace, failure := c.play(t, 0)
			if failure != nil {
				t.Fatal(failure)
			}
			if took := secondsBetween(trace, "goes down", " members"); took < c.least || took > c.most {
				t.Errorf("the next ring formed after %.1f s, want %.0f to %.0f s", took, c.least, c.most)
			}
		})
	}
}

func TestPausedNodeIsRemovedOnlyOnWrongEvidenceAndThenFenced(t *testing.T) {
	const steps = "\nresource name=web\nwrite after=5m\nfreeze node=host:web for=25s"
	for _, mode := range []string{"true", "late", "wrong"} {
		v := variant{text: "cluster nodes=3 token=30s evidence=" + mode + steps}
		trace, failure := v.play(t, 0)
		if failure != nil {
			t.Errorf("%s: %v", mode, failure)
		}
		wasReported, wasFenced := strings.Contains(trace, "evidence about"), strings.Contains(trace, "it was fenced")
		if want := mode == "wrong"; wasReported != want || wasFenced != want {
			t.Errorf("%s: reported as gone: %t, fenced: %t", mode, wasReported, wasFenced)
		}
	}
}
