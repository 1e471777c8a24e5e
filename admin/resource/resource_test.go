// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/sensitive"
)

// testCIB has a resource db that runs on the node alpha and is banned from the node beta. A secret is set on db.
const testCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="7" num_updates="2" have-quorum="1"><configuration>
<crm_config/><nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
<resources><primitive id="db" class="lsb" type="db"><instance_attributes id="a"><nvpair id="p" name="password" value="x"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="cli-ban-db-on-beta" rsc="db" node="beta" score="-INFINITY"/></constraints></configuration>
<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s"><nvpair id="f1" name="fail-count-db#monitor_10000" value="2"/>
<nvpair id="f2" name="fail-count-db#monitor_100000" value="3"/><nvpair id="f3" name="fail-count-db2#start_0" value="9"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="db" class="lsb" type="db">
<lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`

func selectDB(t *testing.T, text, node string) Target {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	target, err := Select(root, "db", node, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	return target
}

func mustApply(t *testing.T, c Change, root *etree.Element) *etree.Element {
	t.Helper()
	next, err := c.Apply(root)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func TestMoveOptionsSelectTheConstraints(t *testing.T) {
	for _, tc := range []struct {
		node    string
		options MoveOptions
		want    string
	}{
		{"beta", MoveOptions{}, "cli-prefer-db"},
		{"beta", MoveOptions{KeepOthers: true}, "cli-ban-db-on-beta cli-prefer-db"},
		{"beta", MoveOptions{BanSource: true}, "cli-prefer-db cli-ban-db-on-alpha"},
		{"", MoveOptions{}, "cli-ban-db-on-beta cli-ban-db-on-alpha"},
		{"alpha", MoveOptions{}, "db is already running on alpha"},
		{"alpha", MoveOptions{AllowCurrent: true, BanSource: true}, "cli-ban-db-on-beta cli-prefer-db"},
	} {
		target := selectDB(t, testCIB, tc.node)
		change, err := target.Move(tc.options)
		var got []string
		for loc := range document.All(mustApply(t, change, target.CIB), "rsc_location") {
			got = append(got, document.ID(loc))
		}
		if err != nil {
			got = []string{err.Error()}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("to %q with %+v: got %q, want %q", tc.node, tc.options, got, tc.want)
		}
	}
}

func TestBanOfPromotedRoleIsValidInEverySchema(t *testing.T) {
	for _, name := range []string{"pacemaker-1.2", "pacemaker-2.10", "pacemaker-3.6", "pacemaker-3.7", "pacemaker-3.10", "pacemaker-4.0"} {
		target := selectDB(t, strings.Replace(testCIB, "pacemaker-3.9", name, 1), "alpha")
		change, err := target.Ban(MoveOptions{Promoted: true})
		if faults := schema.Validate(mustApply(t, change, target.CIB), nil); err != nil || len(faults) > 0 {
			t.Errorf("%s: %v, %v", name, err, faults)
		}
	}
}

func TestApplyKeepsTheOriginalAndItsVersion(t *testing.T) {
	target := selectDB(t, testCIB, "")
	before := document.Clone(target.CIB)
	change, err := target.Clear(ClearOptions{})
	next := mustApply(t, change, target.CIB)
	if err != nil || !document.Equal(before, target.CIB) || document.Equal(before, next) {
		t.Errorf("the original must stay and the copy must change: %v\n%s", err, document.Format(next))
	}
	if operation.VersionOf(next) != operation.VersionOf(before) || document.Get(next, "validate-with") != "pacemaker-3.9" {
		t.Errorf("the root element has changed: %v", next.Attr)
	}
}

func TestMaskIsNeverWritten(t *testing.T) {
	target := selectDB(t, testCIB, "")
	for name, refused := range map[string]bool{"password": false, "token": true} {
		change, err := target.Set(Attribute{Name: name}, sensitive.Mask)
		if (err != nil) != refused || len(change.Written()) > 0 {
			t.Errorf("%s: %d writes, error %v", name, len(change.Written()), err)
		}
	}
}

func TestFailCountSelectsOneResourceAndOperation(t *testing.T) {
	root := selectDB(t, testCIB, "").CIB
	for f, want := range map[FailCount]int{
		{Resource: "db", Node: "alpha"}: 5,
		{Resource: "db", Node: "alpha", Operation: "monitor", Interval: 10 * time.Second}: 2,
		{Resource: "db", Node: "alpha", Operation: "start"}:                               0,
		{Resource: "db", Node: "beta"}:                                                    0,
	} {
		if got, ok := f.Total(root); got != want || !ok {
			t.Errorf("%+v: got %d, %t; want %d", f, got, ok, want)
		}
	}
}

// A constraint keeps its ID when its resource is put into a group, and then applies to the group.
func TestBanOfMemberDoesNotReplaceBanOfGroup(t *testing.T) {
	grouped := strings.NewReplacer(
		"<resources>", `<resources><group id="shop">`, "</resources>", "</group></resources>", `rsc="db"`, `rsc="shop"`)
	target := selectDB(t, grouped.Replace(testCIB), "beta")
	change, err := target.Ban(MoveOptions{})
	if len(change.Written()) > 0 || err == nil || !strings.Contains(err.Error(), "belongs to the resource shop") {
		t.Errorf("%d writes, error %v", len(change.Written()), err)
	}
}

// An administrator stops the resource after the restart has read the CIB, and before it writes.
func TestRestartKeepsSimultaneousStop(t *testing.T) {
	const started = `<meta_attributes id="m"><nvpair id="role" name="target-role" value="Started"/></meta_attributes>`
	for _, meta := range []string{"", started} {
		target := selectDB(t, strings.Replace(testCIB, "</primitive>", meta+"</primitive>", 1), "")
		plan, err := target.Restart()
		stop, stopErr := target.Set(Attribute{Kind: Meta, Name: targetRole}, "Stopped")
		if err != nil || stopErr != nil {
			t.Fatal(err, stopErr)
		}
		root := mustApply(t, stop, target.CIB)
		if next, err := plan.Stop.Apply(root); err == nil {
			root = mustApply(t, plan.Resume, next)
		}
		if role := selectDB(t, string(document.Compact(root)), "").Resource.Meta[targetRole]; role != "Stopped" {
			t.Errorf("with the meta attributes %q, the target role is %q after the restart", meta, role)
		}
	}
}
