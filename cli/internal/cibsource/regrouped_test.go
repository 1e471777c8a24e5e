// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine/sched"
)

// twoIdleNodes is the status section of two online nodes that run nothing.
const twoIdleNodes = `<status>` +
	`<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>` +
	`<node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"/></status>`

// clusterWith returns a store with two idle nodes and the resources db, web, ip and fs. It then runs each of the
// commits as a separate session.
func clusterWith(t *testing.T, commits ...string) cib.Store {
	t.Helper()
	more := `<primitive id="ip" class="lsb" type="ip"/><primitive id="fs" class="lsb" type="fs"/></resources>`
	store := storeWith(t, strings.Replace(twoResources, "</resources>", more, 1)+twoIdleNodes)
	for _, commands := range commits {
		if out, ok := configure(t, store, commands); !ok {
			t.Fatalf("%s: %s", commands, out)
		}
	}
	return store
}

// configure runs commands, separated by semicolons, in a session that commits without force when it ends.
func configure(t *testing.T, store cib.Store, commands string) (output string, ok bool) {
	t.Helper()
	script := "configure\n" + strings.ReplaceAll(commands, ";", "\n") + "\n"
	out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm -f -", script)
	return out, code == 0
}

// plan runs the scheduler on the store's CIB, in a partition with quorum.
func plan(t *testing.T, store cib.Store) *sched.Result {
	t.Helper()
	root, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	root.CreateAttr("have-quorum", "1")
	result, err := sched.Schedule(sched.Input{CIB: root, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// isStartOf reports whether the name of an action denotes the start of a resource or of one of its instances.
func isStartOf(action, resource string) bool {
	return strings.HasPrefix(action, resource+"_start_0") ||
		strings.HasPrefix(action, resource+":") && strings.Contains(action, "_start_0")
}

// startsOf returns the planned starts of a resource.
func startsOf(result *sched.Result, resource string) (starts []string) {
	for _, action := range result.Picture(false, false) {
		if isStartOf(action.Name, resource) {
			starts = append(starts, action.Name)
		}
	}
	return starts
}

// startsTooEarly reports whether a planned start of then does not wait, even indirectly, for a start of first.
func startsTooEarly(result *sched.Result, first, then string) bool {
	inputs := map[string][]sched.DotEdge{}
	for _, action := range result.Picture(false, false) {
		inputs[action.Name] = action.After
	}
	var waits func(action string) bool
	waits = func(action string) bool {
		return slices.ContainsFunc(inputs[action], func(e sched.DotEdge) bool { return isStartOf(e.From, first) || waits(e.From) })
	}
	return slices.ContainsFunc(startsOf(result, then), func(start string) bool { return !waits(start) })
}

// This test checks that the rollback of an unconfirmed commit does not turn a single resource into a cloned one.
// The address ip is not cloned in any configuration that an administrator has committed. The test accepts a
// refusal of the later commit or of the rollback.
func TestRollbackDoesNotCloneASingleResource(t *testing.T) {
	for name, tc := range map[string]struct{ start, unconfirmed, later string }{
		"control":                     {"group g web ip", "modgroup g remove ip", "clone c db"},
		"the group is cloned later":   {"group g web ip", "modgroup g remove ip", "clone c g"},
		"the member is added later":   {"group g web;clone c g", "delete c", "modgroup g add ip"},
		"the member has been deleted": {"group g web ip", "delete ip", "clone c g"},
	} {
		for _, commit := range []string{"commit", "commit force"} {
			t.Run(name+"/"+commit, func(t *testing.T) {
				store := clusterWith(t, tc.start, tc.unconfirmed+";commit --confirm 5m")
				configure(t, store, tc.later+";"+commit)
				if starts := startsOf(plan(t, store), "ip"); len(starts) > 1 {
					t.Fatalf("ip is already cloned before the rollback: %q", starts)
				}
				out, _ := configure(t, store, "undo") // applies the same patchset as the controller does at the deadline
				if starts := startsOf(plan(t, store), "ip"); len(starts) > 1 {
					t.Errorf("ip starts more than once after the rollback: %q\n%s", starts, out)
				}
			})
		}
	}
}

// This test checks that a rollback does not remove a mandatory order that was there before the unconfirmed commit.
func TestRollbackKeepsOrderOfMemberThatLeftItsGroup(t *testing.T) {
	store := clusterWith(t, "group g web db;order first Mandatory: fs g")
	if startsTooEarly(plan(t, store), "fs", "db") {
		t.Fatal("db does not wait for fs to begin with")
	}
	if out, ok := configure(t, store, "modgroup g remove db;commit --confirm 5m"); !ok {
		t.Fatal(out)
	}
	configure(t, store, "delete g")
	if out, ok := configure(t, store, "undo"); ok && startsTooEarly(plan(t, store), "fs", "db") {
		t.Errorf("db does not wait for fs after the rollback:\n%s", out)
	}
}

// This test checks that a rollback keeps an older mandatory order if the unconfirmed commit has transferred that
// order to a group or clone, and the member is then renamed. The shell may refuse the rename.
func TestRollbackKeepsOrderOfRenamedMember(t *testing.T) {
	for name, unconfirmed := range map[string]string{
		"control": "group g web ip", "grouped": "group g web db", "cloned": "clone c db",
	} {
		t.Run(name, func(t *testing.T) {
			store := clusterWith(t, "order first Mandatory: fs db", unconfirmed+";commit --confirm 5m")
			id := "sql"
			if out, ok := configure(t, store, "rename db sql"); !ok {
				id = "db"
				if name == "control" || !strings.Contains(out, "waiting for confirmation") {
					t.Fatal(out)
				}
			}
			out, _ := configure(t, store, "undo")
			if result := plan(t, store); len(startsOf(result, id)) == 0 || startsTooEarly(result, "fs", id) {
				t.Errorf("%s does not start after fs once the commit is rolled back:\n%s", id, out)
			}
		})
	}
}

// This test checks that grouping or cloning resources does not remove a mandatory order between them.
func TestGroupingAndCloningKeepMandatoryOrder(t *testing.T) {
	for name, tc := range map[string]struct{ start, edit string }{
		"control":                         {"order first Mandatory: fs db", "group g fs db"},
		"control with unordered group":    {"order first Mandatory: fs db", "group g fs db meta ordered=false"},
		"groups are unordered by default": {"rsc_defaults ordered=false;order first Mandatory: fs db", "group g fs db"},
		"control with cloned group":       {"group g fs db;order first Mandatory: fs db web", "clone c g"},
		"an unordered group is cloned":    {"group g fs db meta ordered=false;order first Mandatory: fs db web", "clone c g"},
	} {
		t.Run(name, func(t *testing.T) {
			store := clusterWith(t, tc.start)
			if startsTooEarly(plan(t, store), "fs", "db") {
				t.Fatal("db does not wait for fs to begin with")
			}
			if out, _ := configure(t, store, tc.edit); startsTooEarly(plan(t, store), "fs", "db") {
				t.Errorf("db no longer waits for fs:\n%s", out)
			}
		})
	}
}

// A new group takes over the constraints of its members. As in crmsh, a member that leaves does not get them back.
func TestLeavingAGroupNamesTheLostConstraints(t *testing.T) {
	for name, edit := range map[string]string{"modgroup": "modgroup g remove db", "filter": `filter "sed 's/web db/web/'" g`} {
		t.Run(name, func(t *testing.T) {
			store := clusterWith(t, "rsc_ticket one-site T: db;order mount-first Mandatory: fs db", "group g web db")
			out, _ := configure(t, store, edit)
			for _, id := range []string{"one-site", "mount-first"} {
				if want := "the constraint " + id + " of g no longer applies to db"; !strings.Contains(out, want) {
					t.Errorf("the output lacks %q:\n%s", want, out)
				}
			}
		})
	}
}
