// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks a ticket constraint whose set names a template that no resource uses. The other members of the set
// must still depend on the ticket, whatever their position in the set.
func TestTicketAppliesToSetMembersAfterUnusedTemplate(t *testing.T) {
	root := settledStack(t, `granted T true
primitive a
primitive b
xml resources <template id="unused" class="ocf" provider="pacemaker" type="Dummy"/>
xml constraints <rsc_ticket id="t" ticket="T"><resource_set id="s">`+
		`<resource_ref id="a"/><resource_ref id="unused"/><resource_ref id="b"/></resource_set></rsc_ticket>`)
	document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
	steps := runnableSteps(afterResults(t, root).Result.Graph)
	if slices.ContainsFunc([]string{"stop a", "stop b"}, func(want string) bool { return !hasStep(steps, want) }) {
		t.Errorf("both a and b must stop: %q", steps)
	}
}

// This test checks that an order still connects the sets before and after a set that holds only an unused template.
func TestOrderSpansSetOfUnusedTemplate(t *testing.T) {
	root := settledStack(t, `primitive a
primitive b
xml resources <template id="unused" class="ocf" provider="pacemaker" type="Dummy"/>
xml constraints <rsc_order id="o"><resource_set id="s1"><resource_ref id="a"/></resource_set>`+
		`<resource_set id="s2"><resource_ref id="unused"/></resource_set>`+
		`<resource_set id="s3"><resource_ref id="b"/></resource_set></rsc_order>`)
	meta := document.Add(document.ByID(root, "primitive", "a"), "meta_attributes", "id", "a-stop")
	document.Add(meta, "nvpair", "id", "a-stop-role", "name", "target-role", "value", "Stopped")
	if steps := runnableSteps(afterResults(t, root).Result.Graph); !hasStep(steps, "stop b") {
		t.Errorf("b must stop together with its prerequisite: %q", steps)
	}
}

// This test checks an anti-colocation that keeps two resources away from the users of a template. If the template has
// no users, the two resources may still share a node, because they are not in adjacent sets.
func TestAntiColocationDoesNotSpanSetOfUnusedTemplate(t *testing.T) {
	const config = `primitive a
primitive b
xml resources <template id="batch" class="ocf" provider="pacemaker" type="Dummy"/>
xml constraints <rsc_colocation id="together" rsc="b" with-rsc="a" score="INFINITY"/>
xml constraints <rsc_colocation id="apart" score="-INFINITY"><resource_set id="s1"><resource_ref id="a"/></resource_set>` +
		`<resource_set id="s2"><resource_ref id="batch"/></resource_set>` +
		`<resource_set id="s3"><resource_ref id="b"/></resource_set></rsc_colocation>`
	root := settledStack(t, config+"\n"+`xml resources <primitive id="job" template="batch"/>`)
	job := document.ByID(root, "primitive", "job")
	job.Parent().RemoveChild(job)
	steps := runnableSteps(afterResults(t, root).Result.Graph)
	if hasStep(steps, "stop a") || hasStep(steps, "stop b") {
		t.Errorf("deleting job must not stop a or b: %q", steps)
	}
}
