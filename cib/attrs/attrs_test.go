// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// TestTableAppliesAttributeUpdates runs a script against one table and document. The
// commands are "set NAME VALUE" (with the arguments node, dampen, keep, dampenonly,
// pattern, private, delete, utilization and in), "flush NAME", "list", and "status", which
// prints the status section.
func TestTableAppliesAttributeUpdates(t *testing.T) {
	root := document.Empty("")
	nodes := document.Section(root, "nodes")
	document.Add(nodes, "node", "id", "1", "uname", "node1")
	document.Add(nodes, "node", "id", "2", "uname", "node2")
	var table Table
	datadriven.RunTest(t, "testdata/table", func(t *testing.T, d *datadriven.TestData) string {
		switch d.Cmd {
		case "set":
			up := update(root, d)
			eff, err := table.Apply(root, up)
			if err != nil {
				if !errors.Is(err, ErrNode) && !errors.Is(err, ErrName) {
					t.Fatal(err)
				}
				return err.Error() + "\n"
			}
			root = applyAll(t, root, eff.Writes)
			for _, tm := range eff.Timers {
				return fmt.Sprintf("timer %s %s, %d writes\n", tm.Name, tm.After, len(eff.Writes))
			}
			return fmt.Sprintf("%d writes\n", len(eff.Writes))
		case "flush":
			table.Expire(strings.TrimSpace(d.Input))
			writes := table.Writes(root, table.Due())
			root = applyAll(t, root, writes)
			return fmt.Sprintf("%d writes, pending %t\n", len(writes), table.Pending())
		case "list":
			again := Load(table.Entries(), table.Dampening())
			var b strings.Builder
			for _, a := range again.List(root, "", "") {
				fmt.Fprintf(&b, "%s %s=%q\n", a.Node, a.Name, a.Value)
			}
			return b.String()
		case "status":
			return string(document.Format(document.Section(root, "status")))
		}
		t.Fatalf("unknown command %s", d.Cmd)
		return ""
	})
}

func update(root *etree.Element, d *datadriven.TestData) Update {
	up := Update{Node: "node1"}
	up.Name, up.Value, _ = strings.Cut(d.Input, " ")
	for _, a := range d.CmdArgs {
		switch a.Key {
		case "node":
			up.Node = a.Vals[0]
		case "dampen":
			up.Dampen, _ = time.ParseDuration(a.Vals[0])
		case "keep":
			up.SetDampen = true
		case "pattern":
			up.Pattern = true
		case "private":
			up.Private = true
		case "delete":
			up.Delete = true
		case "utilization":
			up.Utilization = true
		case "in":
			up.Set = a.Vals[0]
		case "dampenonly":
			up.DampenOnly = true
		}
	}
	up.NodeID = NodeID(root, up.Node)
	return up
}

func applyAll(t *testing.T, root *etree.Element, reqs []cib.Request) *etree.Element {
	t.Helper()
	for _, req := range reqs {
		out, err := operation.Apply(root, req, operation.Meta{})
		if err != nil {
			t.Fatalf("%s: %v", req.Data, err)
		}
		root = out.Root
	}
	return root
}

func TestAttributesCanBeFoundAndUpdatedInEveryScope(t *testing.T) {
	root := document.Empty("")
	document.Add(document.Section(root, "nodes"), "node", "id", "1", "uname", "node1")
	for _, tc := range []struct {
		p    Place
		want string
	}{
		{
			Place{Scope: ScopeCrmConfig, Name: "stonith-enabled"},
			`<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="v"/></cluster_property_set>`,
		},
		{
			Place{Scope: ScopeCrmConfig, Set: "mysql_replication", Name: "x"},
			`<cluster_property_set id="mysql_replication"><nvpair id="mysql_replication-x" name="x" value="v"/></cluster_property_set>`,
		},
		{
			Place{Scope: ScopeNodes, NodeID: "1", NodeName: "node1", Name: "standby"},
			`<node id="1" uname="node1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-standby" name="standby" value="v"/></instance_attributes></node>`,
		},
		{
			Place{Scope: ScopeUtilization, NodeID: "1", NodeName: "node1", Name: "cpu"},
			`<node id="1" uname="node1"><utilization id="nodes-1-utilization"><nvpair id="nodes-1-utilization-cpu" name="cpu" value="v"/></utilization></node>`,
		},
		{
			Place{Scope: ScopeStatus, NodeID: "1", NodeName: "node1", Name: "fail-count-a#monitor_10000"},
			`<node_state id="1" uname="node1"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-fail-count-a.monitor_10000" name="fail-count-a#monitor_10000" value="v"/></instance_attributes></transient_attributes></node_state>`,
		},
		{
			Place{Scope: ScopeRscDefaults, Name: "resource-stickiness"},
			`<meta_attributes id="rsc_defaults-options"><nvpair id="rsc_defaults-options-resource-stickiness" name="resource-stickiness" value="v"/></meta_attributes>`,
		},
	} {
		section, data := tc.p.Update(root, "v")
		if got := string(document.Compact(data)); got != tc.want {
			t.Errorf("%+v:\n%s\nwant\n%s", tc.p, got, tc.want)
		}
		req := cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: document.Compact(data)}
		root = applyAll(t, root, []cib.Request{req})
		found := Find(root, tc.p)
		if len(found) != 1 || document.Get(found[0], "value") != "v" {
			t.Errorf("%+v is not found after it was set", tc.p)
		}
	}
	// An existing nvpair is updated in place, even if it has nonstandard IDs.
	root = applyAll(t, root, []cib.Request{{Op: cib.OpCreate, Section: "crm_config", Data: []byte(
		`<cluster_property_set id="mine"><nvpair id="my-id" name="no-quorum-policy" value="stop"/></cluster_property_set>`)}})
	_, data := Place{Scope: ScopeCrmConfig, Name: "no-quorum-policy"}.Update(root, "freeze")
	if got, want := string(document.Compact(data)), `<cluster_property_set id="mine"><nvpair id="my-id" name="no-quorum-policy" value="freeze"/></cluster_property_set>`; got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestFullAttributeTableStillAcceptsDeletions(t *testing.T) {
	root := document.Empty("")
	full := func(e Entry) Table {
		var entries []Entry
		for i := range MaxEntries {
			e.Key = Key{"1", fmt.Sprint("old", i)}
			entries = append(entries, e)
		}
		return Load(entries, nil)
	}
	apply := func(table *Table, name string, remove bool) error {
		_, err := table.Apply(root, Update{NodeID: "1", Node: "node1", Name: name, Value: "1", Delete: remove, Private: true})
		return err
	}
	deleted := full(Entry{Deleted: true})
	if err := apply(&deleted, "new", false); err != nil || len(deleted.Entries()) != 1 {
		t.Errorf("full of deleted ones: %v, %d are left", err, len(deleted.Entries()))
	}
	private := full(Entry{Private: true})
	state := document.Add(document.Section(root, "status"), "node_state", "id", "1", "uname", "node1")
	set := document.Add(document.Add(state, "transient_attributes", "id", "1"), "instance_attributes", "id", "status-1")
	document.Add(set, "nvpair", "id", "status-1-written", "name", "written", "value", "0")
	known := Update{NodeID: "1", Node: "node1", Name: "written", Value: "2", Dampen: time.Second}
	if eff, err := private.Apply(root, known); err != nil || len(eff.Writes) != 1 {
		t.Errorf("what only the document has is written at once: %v, %v", eff, err)
	}
	for _, c := range []struct {
		name   string
		remove bool
		want   error
	}{{"new", false, ErrFull}, {"old1", false, nil}, {"old2", true, nil}, {"other", true, nil}, {"written", false, nil}} {
		if err := apply(&private, c.name, c.remove); !errors.Is(err, c.want) {
			t.Errorf("%s, deletion %t: %v, want %v", c.name, c.remove, err, c.want)
		}
	}
	var table Table
	for i := range MaxDampen + 1 {
		_, err := table.Apply(root, Update{
			NodeID: "1",
			Node:   "node1", Name: fmt.Sprint("d", i), Private: true, SetDampen: true, Dampen: time.Second,
		})
		if errors.Is(err, ErrFull) != (i == MaxDampen) {
			t.Fatalf("dampening %d: %v", i, err)
		}
	}
}

// After any change to the document, the index must find the same nvpairs as a linear
// search does.
func TestIndexMatchesLinearSearch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		root := document.Empty("")
		state := document.Add(document.Section(root, "status"), "node_state", "id", "1", "uname", "node1")
		known := attrIndex{}
		for range rapid.IntRange(1, 12).Draw(t, "versions") {
			next := document.New("transient_attributes", "id", "1")
			if old := document.Child(state, "transient_attributes"); old != nil && rapid.Bool().Draw(t, "grow") {
				next = document.Clone(old)
			}
			for range rapid.IntRange(0, 4).Draw(t, "pairs") {
				id := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "set")
				set := document.ChildWith(next, "instance_attributes", "id", id)
				if set == nil {
					set = document.Add(next, "instance_attributes", "id", id)
				}
				document.Add(set, "nvpair", "name", rapid.SampledFrom([]string{"x", "y", "z"}).Draw(t, "name"))
			}
			state.Child = nil
			state.AddChild(next)
			for _, name := range []string{"x", "y", "z"} {
				want := Find(root, Place{Scope: ScopeStatus, NodeID: "1", Name: name})
				got := known.node(root, "1").pairs(name)
				if !slices.Equal(got, want) {
					t.Fatalf("%s: %d pairs, want %d in %s", name, len(got), len(want), document.Compact(next))
				}
			}
		}
	})
}
