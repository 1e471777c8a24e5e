// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package mutants

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

// This file handles those deliberate differences from Pacemaker that the default seeds reach. They are described in
// docs/design/pengine.md. Any other deliberate difference counts against wantEqual.

// capPriorities applies our limit on the priority of resource actions to Pacemaker's graph, which has the form of
// view.Graph. Only notifications and pseudo actions keep an infinite priority.
func capPriorities(graph []string) []string {
	graph = slices.Clone(graph)
	for i, line := range graph {
		if action, ok := strings.CutPrefix(line, "synapse 1000000 rsc_op "); ok && !strings.HasPrefix(action, "notify ") {
			graph[i] = "synapse 999999 rsc_op " + action
		}
	}
	slices.Sort(graph)
	return graph
}

// deliberateDifference returns the reason why the two schedulers may decide differently on a state, or "" if they must
// agree.
func deliberateDifference(root *etree.Element) string {
	options := document.Section(root, "crm_config")
	switch {
	case hasPair(options, "stonith-enabled", "true") && hasPair(options, "fencing-enabled", "false"):
		return "stonith-enabled=true overrides fencing-enabled=false"
	case hasPair(document.Section(root, "op_defaults"), "on-fail", "ignore"):
		return "a stop or demotion does not inherit on-fail=ignore"
	case hasHistoryOutsideBundle(root):
		return "a bundle's primitive has a history outside the replicas"
	}
	return ""
}

func hasPair(section *etree.Element, name, value string) bool {
	for pair := range document.All(section, "nvpair") {
		if document.Get(pair, "name") == name && document.Get(pair, "value") == value {
			return true
		}
	}
	return false
}

func hasHistoryOutsideBundle(root *etree.Element) bool {
	for bundle := range document.All(document.Section(root, "resources"), "bundle") {
		primitive := document.Child(bundle, "primitive")
		for node := range document.Children(document.Section(root, "status"), "node_state") {
			if primitive == nil || strings.HasPrefix(document.Get(node, "uname"), document.ID(bundle)+"-") {
				continue
			}
			for history := range document.All(node, "lrm_resource") {
				if document.ID(history) == document.ID(primitive) {
					return true
				}
			}
		}
	}
	return false
}

func TestOnlyResourceActionsLoseInfinitePriority(t *testing.T) {
	got := capPriorities([]string{
		"synapse 1000000 pseudo_event running", "synapse 1000000 rsc_op start a", "synapse 1000000 rsc_op notify a", "synapse 5 rsc_op stop a",
	})
	want := []string{
		"synapse 1000000 pseudo_event running", "synapse 1000000 rsc_op notify a", "synapse 5 rsc_op stop a", "synapse 999999 rsc_op start a",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

func TestDeliberateDifferenceNeedsItsCause(t *testing.T) {
	const state = `<cib><configuration>
		<crm_config><nvpair name="fencing-enabled" value="false"/><nvpair name="stonith-enabled" value="false"/></crm_config>
		<resources><bundle id="box"><primitive id="db"/></bundle></resources>
		<op_defaults><nvpair name="on-fail" value="block"/></op_defaults>
		</configuration><status><node_state uname="box-0"><lrm_resource id="db"/></node_state></status></cib>`
	for _, c := range []struct {
		from, to string
		want     bool
	}{
		{"", "", false},
		{`"stonith-enabled" value="false"`, `"stonith-enabled" value="true"`, true},
		{`"fencing-enabled" value="false"`, `"fencing-enabled" value="true"`, false},
		{"block", "ignore", true},
		{"box-0", "node1", true},
	} {
		root, err := document.Parse([]byte(strings.Replace(state, c.from, c.to, 1)))
		if err != nil {
			t.Fatal(err)
		}
		if why := deliberateDifference(root); (why != "") != c.want {
			t.Errorf("with %s, the reason is %q", c.to, why)
		}
	}
}
