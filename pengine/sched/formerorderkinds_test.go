// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// This test deletes running resources from the configuration. They must stop in the same order as if they had merely
// been disabled. Each test case uses a different kind of order constraint. The subtest "stopped" disables the resources
// and serves as the control.
func TestDeletedResourcesHonorEveryKindOfOrdering(t *testing.T) {
	const (
		pair     = "primitive a\nprimitive b\n"
		apart    = "ran n1 a start\nran n2 b start\n"
		database = "clone c meta.promotable=true\n  primitive a\nlocation l c n1 100 role=Promoted\n"
		promoted = "ran n1 a promote\nran n2 a start\n"
		between  = database + "primitive b\norder o c b\norder p b c first-action=start then-action=promote\n"
	)
	for title, c := range map[string]struct{ config, history, first, then string }{
		"symmetrical stop order": {pair + "order o b a first-action=stop then-action=stop\n", apart, "b_stop_0@n2", "a_stop_0@n1"},
		"asymmetrical stop order": {
			pair + "order o a b symmetrical=false\norder p b a first-action=stop then-action=stop symmetrical=false\n",
			apart, "b_stop_0@n2", "a_stop_0@n1",
		},
		"clone-min": {
			"clone c meta.clone-min=2\n  primitive a\nprimitive b\norder o c b\n",
			apart + "ran n2 a start\n", "b_stop_0@n2", "a_stop_0@n1",
		},
		"require-all on a clone": {
			"clone c\n  primitive a\nprimitive b\norder o c b require-all=false\n",
			apart + "ran n2 a start\n", "b_stop_0@n2", "a_stop_0@n1",
		},
		"require-all on a set": {
			pair + "primitive x\n" + `xml constraints <rsc_order id="o"><resource_set id="s" sequential="false" require-all="false">` +
				`<resource_ref id="a"/><resource_ref id="x"/></resource_set><resource_set id="t"><resource_ref id="b"/></resource_set></rsc_order>` + "\n",
			apart + "ran n1 x start\n", "b_stop_0@n2", "a_stop_0@n1",
		},
		"set": {
			pair + `xml constraints <rsc_order id="o"><resource_set id="s"><resource_ref id="a"/><resource_ref id="b"/></resource_set></rsc_order>` + "\n",
			apart, "b_stop_0@n2", "a_stop_0@n1",
		},
		"cloned group": {
			"clone c\n  group g\n    primitive a\n    primitive b\n",
			apart + "ran n2 a start\nran n1 b start\n", "b_stop_0@n1", "a_stop_0@n1",
		},
		"two groups": {
			"group g\n  primitive x\n  primitive a\ngroup h\n  primitive b\n  primitive y\norder o g h\n",
			apart + "ran n1 x start\nran n2 y start\n", "b_stop_0@n2", "a_stop_0@n1",
		},
		"between start and promotion, demotion":                {between, promoted + "ran n2 b start\n", "a_demote_0@n1", "b_stop_0@n2"},
		"between start and promotion, stop":                    {between, promoted + "ran n2 b start\n", "b_stop_0@n2", "a_stop_0@n1"},
		"between start and promotion, other history, demotion": {between, "ran n1 b start\n" + promoted, "a_demote_0@n1", "b_stop_0@n1"},
		"between start and promotion, other history, stop":     {between, "ran n1 b start\n" + promoted, "b_stop_0@n1", "a_stop_0@n1"},
	} {
		t.Run(title, func(t *testing.T) {
			recorded := prerequisitesIn(planWithPrerequisites(t, c.config, nil, nil))
			t.Run("stopped", func(t *testing.T) {
				text := "defaults target-role=Stopped\n" + c.config + c.history
				waitingGraphOf(planWithPrerequisites(t, text, recorded, nil)).checkOrder(t, c.first, c.then)
			})
			t.Run("deleted", func(t *testing.T) {
				waitingGraphOf(planWithPrerequisites(t, c.history, recorded, nil)).checkOrder(t, c.first, c.then)
			})
		})
	}
}

// This test checks that a renamed resource stops after its dependent. The running resource "a"
// is renamed to "a2", and the order constraint or group is updated to the new name. The
// scheduler must stop the old resource "a", but only after the dependent "b" has stopped.
func TestRenamedPrerequisiteStopsAfterItsDependent(t *testing.T) {
	const history = "ran n1 a start\nran n1 b start\nran n2 a monitor rc=7 target=7\nran n2 b monitor rc=7 target=7\n"
	for title, config := range map[string]string{
		"group":        "group g\n  primitive a2\n  primitive b\n",
		"order":        "primitive a2\nprimitive b\norder o a2 b\n",
		"both renamed": "primitive a2\nprimitive b2\norder o a2 b2\n",
	} {
		t.Run(title, func(t *testing.T) {
			w := waitingGraphOf(planWithPrerequisites(t, config+history, map[string]string{"b": "stop/a/stop"}, nil))
			w.checkOrder(t, "b_stop_0@n1", "a_stop_0@n1")
		})
	}
}

// This test checks that the stops of a deleted, cloned group have no redundant inputs. The
// stop of each member must wait only for the instances of the next member. If it also waited
// for all later members, the graph of a large cluster would be very slow to compute.
func TestDeletedClonedGroupHasNoRedundantOrders(t *testing.T) {
	const members = 10
	var config, history strings.Builder
	for m := range members {
		fmt.Fprintf(&config, "    primitive r%d\n", m)
		fmt.Fprintf(&history, "ran n1 r%d start\nran n2 r%[1]d start\n", m)
	}
	recorded := prerequisitesIn(planWithPrerequisites(t, "clone c\n  group g\n"+config.String(), nil, nil))
	w := waitingGraphOf(planWithPrerequisites(t, history.String(), recorded, nil))
	if inputs := w["r0_stop_0@n1"]; len(inputs) != 2 {
		t.Errorf("the first member waits for %v, want the two instances of r1", inputs)
	}
}

// This test checks that an outdated history entry does not determine the stop order of deleted
// resources. Resource "b" once migrated while it was ordered after "a", and the migration's
// history entry recorded that order. The constraint was then reversed, and both resources were
// restarted. The scheduler must use the order that the newer start entries have recorded.
func TestDeletedResourcesStopInTheMostRecentlyRecordedOrder(t *testing.T) {
	const (
		first     = "ran n1 a start\n"
		migration = "ran n2 b migrate_from migrate_source=n1 migrate_target=n2\n"
		second    = "ran n2 b start\n"
	)
	recordOldOrder := func(op *etree.Element) {
		if document.Get(op, "operation") == "migrate_from" {
			status.SetPrerequisites(op, "stop/a/stop")
		}
	}
	for title, history := range map[string]string{
		"control":           first + second,
		"a is listed first": first + migration + second,
		"b is listed first": strings.ReplaceAll(migration+second, "n2 b", "n1 b") + first,
	} {
		t.Run(title, func(t *testing.T) {
			w := waitingGraphOf(planWithPrerequisites(t, history, map[string]string{"a": "stop/b/stop"}, recordOldOrder))
			then := "b_stop_0@n2"
			if w[then] == nil {
				then = "b_stop_0@n1"
			}
			w.checkOrder(t, "a_stop_0@n1", then)
		})
	}
}
