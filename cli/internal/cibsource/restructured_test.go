// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// twoResources is a configuration with two nodes and two stopped resources.
const twoResources = `<configuration><crm_config><cluster_property_set id="o">` +
	`<nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>` +
	`<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>` +
	`<resources><primitive id="db" class="lsb" type="x"/><primitive id="web" class="lsb" type="y"/></resources></configuration>`

// runAll runs commands one after the other, and returns the resulting CIB. Every command must succeed.
func runAll(t *testing.T, store cib.Store, lines ...string) (result string) {
	t.Helper()
	for _, line := range lines {
		result = runOvertaken(t, store, line, "")
	}
	return result
}

// This test checks that moving, clearing or banning a resource does not remove another
// resource's ban. The resource db is banned from a node and then renamed, so the ID of its ban
// still contains "db". A new resource named db is then created, and the command acts on that
// new resource. In the control case, the new resource has a different name.
func TestMoveKeepsBanOfRenamedResource(t *testing.T) {
	for _, tc := range []struct{ name, id, command, refusal string }{
		{"control", "db-new", "--move -N node1", ""},
		{"move", "db", "--move -N node1", ""},
		{"clear", "db", "--clear -N node1", ""},
		{"ban", "db", "--ban -N node1", "belongs to the resource db-old"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			store := storeWith(t, twoResources)
			runAll(t, store, "crm_resource -r db --ban -N node1", "crm configure rename db db-old")
			runOvertaken(t, store, "cibadmin --create -o resources -p", `<primitive id="`+tc.id+`" class="lsb" type="z"/>`)
			out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm_resource -r "+tc.id+" "+tc.command, "")
			if (code != 0) != (tc.refusal != "") || !strings.Contains(out, tc.refusal) {
				t.Errorf("got the exit code %d and the output %q, want the refusal %q", code, out, tc.refusal)
			}
			result := runAll(t, store, "crm_resource --list")
			if !strings.Contains(result, `rsc="db-old" role="Started" node="node1" score="-INFINITY"`) {
				t.Errorf("the ban of db-old is lost:\n%s", result)
			}
		})
	}
}

// This test checks that crm_resource still finds and removes a ban after the banned resource
// has been renamed, grouped or cloned. Each of these edits makes the ban refer to a different
// resource ID.
func TestBanCanBeClearedAfterResourceIsRestructured(t *testing.T) {
	const ban = "crm_resource -r db --ban -N node1"
	for name, lines := range map[string][]string{
		"control": {ban, "crm_resource -r db --clear"},
		"rename":  {ban, "crm configure rename db db2", "crm_resource -r db2 --clear"},
		"node":    {ban, "crm configure rename db db2", "crm_resource -r db2 --clear -N node1"},
		"move":    {ban, "crm configure rename db db2", "crm_resource -r db2 --move -N node1"},
		"group":   {ban, "crm configure group g db web", "crm_resource -r g --clear", "crm_resource -r db --clear"},
		"clone":   {ban, "crm configure clone c db", "crm_resource -r c --clear", "crm_resource -r db --clear"},
	} {
		t.Run(name, func(t *testing.T) {
			if result := runAll(t, storeWith(t, twoResources), lines...); strings.Contains(result, "-INFINITY") {
				t.Errorf("the command succeeded, but the ban remains:\n%s", result)
			}
		})
	}
}

// This test checks that crm_resource deletes a meta attribute even if another client moves the
// resource into a group while the command runs. In the control case, the other client moves a
// different resource.
func TestMetaAttributeIsDeletedEvenIfTheResourceJustJoinedAGroup(t *testing.T) {
	for name, member := range map[string]string{"control": "web", "grouped": "db"} {
		t.Run(name, func(t *testing.T) {
			store := storeWith(t, twoResources)
			runAll(t, store, "crm_resource -r db --meta -p is-managed -v false")
			before, err := cibio.Read(t.Context(), store)
			if err != nil {
				t.Fatal(err)
			}
			after := document.Clone(before)
			resources := document.Section(after, "resources")
			document.Add(resources, "group", "id", "g").AddChild(document.ByID(resources, "primitive", member))
			diff := patch.Make(before, after)
			patch.IgnoreStatusVersion(diff, before)
			grouping := cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)}
			wantText(t, runOvertaken(t, store, "crm_resource -r db --meta -d is-managed", "", grouping), `<group id="g"`, "is-managed")
		})
	}
}

// This test checks that deleting a cluster option takes effect even if the local copy of the
// CIB is outdated. The option has two names, stonith-enabled and fencing-enabled. The outdated
// copy either lacks the option, or stores it under a different name than the cluster's CIB
// does. In the control cases, both CIBs use the same name.
func TestOptionIsDeletedDespiteOutdatedLocalCIB(t *testing.T) {
	config := func(name, value string) string {
		return `<configuration><crm_config><cluster_property_set id="o"><nvpair id="f" name="` + name + `" value="` + value +
			`"/></cluster_property_set></crm_config></configuration>`
	}
	for _, tc := range []struct{ name, local, cluster string }{
		{"control with current copy", config("fencing-enabled", "false"), config("fencing-enabled", "false")},
		{"control with same name", config("stonith-enabled", "true"), config("stonith-enabled", "false")},
		{"local copy lacks the option", config("batch-limit", "5"), config("fencing-enabled", "false")},
		{"local copy has the other name", config("fencing-enabled", "true"), config("stonith-enabled", "false")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			store := storeWith(t, tc.cluster)
			out, code := runOn(t, &startingDaemon{Store: store, outdated: storeWith(t, tc.local)}, "crm_attribute -D -n stonith-enabled", "")
			root, err := cibio.Read(t.Context(), store)
			if err != nil {
				t.Fatal(err)
			}
			if result := string(document.Compact(root)); code != 0 || strings.Contains(result, `-enabled" value="false"`) {
				t.Errorf("the command failed or left fencing disabled, with the output %q:\n%s", out, result)
			}
		})
	}
}

// This test puts two resources into a group while a constraint exists between them. If the constraint contradicts the
// group, the constraint must be kept. In the control case, the group makes the constraint redundant, so the constraint
// must be deleted.
func TestCreatingAGroupKeepsAConstraintThatContradictsIt(t *testing.T) {
	for name, constraint := range map[string]string{
		"control":         "order kept Mandatory: db web",
		"opposite order":  "order kept Mandatory: web db",
		"stop then start": "order kept Mandatory: db:stop web:start",
		"anti-colocation": "colocation kept -inf: web db",
	} {
		t.Run(name, func(t *testing.T) {
			store := storeWith(t, twoResources)
			runOvertaken(t, store, "crm -f -", "configure\n"+constraint+"\ncommit\n")
			out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm configure group g db web", "")
			root, err := cibio.Read(t.Context(), store)
			if err != nil {
				t.Fatal(err)
			}
			if isKept := document.ByID(root, "", "kept") != nil; isKept == (name == "control") {
				t.Errorf("constraint kept: %t, exit code %d: %s", isKept, code, out)
			}
		})
	}
}

// runScript runs commands that must succeed, except for the last one. It returns the resulting constraints, and the
// output and exit code of the last command.
func runScript(t *testing.T, config string, lines ...string) (constraints, out string, code int) {
	t.Helper()
	store := storeWith(t, config)
	for i, line := range lines {
		if out, code = runOn(t, &startingDaemon{Store: store, outdated: store}, line, ""); code != 0 && i < len(lines)-1 {
			t.Fatalf("setup: %s: %s", line, out)
		}
	}
	root, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	return string(document.Compact(document.Section(root, "constraints"))), out, code
}

// This test bans a resource from the node vm-on-node2, and then moves the resource to node2. The ban must remain,
// although the two node names have the same ending.
func TestMoveKeepsBanOnNodeWithSimilarName(t *testing.T) {
	for _, tc := range []struct {
		name, node1, kept string
		lines             []string
	}{
		{
			"control", "vm-at-node2", "-INFINITY",
			[]string{"crm_resource -r db --ban -N vm-at-node2", "crm_resource -r db --move -N node2"},
		},
		{
			"node name ends like another", "vm-on-node2", "-INFINITY",
			[]string{"crm_resource -r db --ban -N vm-on-node2", "crm_resource -r db --move -N node2"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got, out, _ := runScript(t, strings.Replace(twoResources, "node1", tc.node1, 1), tc.lines...); !strings.Contains(got, tc.kept) {
				t.Errorf("the ban is lost: %s\n%s", got, out)
			}
		})
	}
}

// This test checks that --clear removes a ban after the resource has been put into a group. It
// also checks that --move replaces the constraint of an earlier move after the resource has
// been renamed.
func TestOldMoveConstraintsAreRemovedAfterRestructuring(t *testing.T) {
	const ban, move = "crm_resource -r db --ban -N node1", "crm_resource -r db --move -N node1"
	for name, lines := range map[string][]string{
		"control":           {ban, "crm configure group g db web", "crm_resource -r db --clear -N node1"},
		"clear of a member": {ban, "crm configure group g db web", "crm_resource -r db --clear"},
		"move after rename": {move, "crm configure rename db db2", "crm_resource -r db2 --move -N node2"},
	} {
		t.Run(name, func(t *testing.T) {
			got, out, code := runScript(t, twoResources, lines...)
			if code != 0 || strings.Contains(got, `node="node1"`) {
				t.Errorf("the command failed or left the old constraint: %s\n%s", got, out)
			}
		})
	}
}

// This test puts two resources into a group. A negative colocation between them is written as a resource set, and must
// not be deleted.
func TestCreatingAGroupKeepsAnAntiColocationBetweenItsMembers(t *testing.T) {
	const set = `<resource_ref id="db"/><resource_ref id="web"/></resource_set></rsc_colocation>`
	for name, constraint := range map[string]string{
		"control":          `<rsc_colocation id="kept" score="-INFINITY"><resource_set id="s">` + set,
		"score on the set": `<rsc_colocation id="kept"><resource_set id="s" score="-INFINITY">` + set,
	} {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(twoResources, "</configuration>", "<constraints>"+constraint+"</constraints></configuration>", 1)
			if got, out, code := runScript(t, config, "crm configure group g db web"); !strings.Contains(got, "kept") {
				t.Errorf("the constraint is lost, with the exit code %d and the output %q", code, out)
			}
		})
	}
}

// This test checks that crm prints a warning if a new group starts its members in one order,
// but a mandatory constraint requires the opposite order.
func TestCreatingGroupWarnsAboutOppositeOrderingConstraint(t *testing.T) {
	config := strings.Replace(twoResources, "</configuration>", `<constraints><rsc_order id="kept" first="web" then="db"/></constraints></configuration>`, 1)
	got, out, code := runScript(t, config, "crm configure group g db web")
	if !strings.Contains(out, "kept may contradict") {
		t.Errorf("crm has committed a cycle without a warning, with the exit code %d: %s", code, got)
	}
}
