// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

var testTime = time.Unix(1_800_000_000, 0).UTC()

// A scenario is a small cluster of three nodes, node1 to node3.
type scenario struct {
	options     string // space-separated name=value pairs
	nodeAttrs   map[string]string
	rsc, cons   string
	running     string            // space-separated RESOURCE@NODE entries
	ops         map[string]string // additional lrm_rsc_op elements, by RESOURCE@NODE
	transient   map[string]string // space-separated name=value pairs, by node
	down, dirty string            // names of the offline and of the unclean nodes
	status      string
	noQuorum    bool
}

func nvpairs(prefix, list string) string {
	var b strings.Builder
	for i, p := range strings.Fields(list) {
		name, value, _ := strings.Cut(p, "=")
		fmt.Fprintf(&b, `<nvpair id="%s-%d" name="%s" value="%s"/>`, prefix, i, name, value)
	}
	return b.String()
}

// dummy returns the XML of a primitive. Its meta-attributes are given as name=value pairs.
func dummy(id, meta string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="%s-m">%s</meta_attributes><operations><op id="%s-mon" name="monitor" interval="10s"/></operations></primitive>`,
		id, id, nvpairs(id+"-m", meta), id)
}

// historyEntryXML returns the XML of a history entry for an operation without parameters.
func historyEntryXML(rsc, task, interval, node string, call, rc, want int) string {
	key := fmt.Sprintf("%d:1:%d:12345678-1234-1234-1234-123456789012", call, want)
	id := rsc + "_last_0"
	if interval != "0" {
		id = rsc + "_" + task + "_" + interval
	}
	if rc != want {
		id = rsc + "_last_failure_0"
	}
	return fmt.Sprintf(`<lrm_rsc_op id="%s" operation_key="%s_%s_%s" operation="%s" interval="%s" transition-key="%s" transition-magic="0:%d;%s" call-id="%d" rc-code="%d" op-status="0" last-rc-change="1799999000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="%s"/>`,
		id, rsc, task, interval, task, interval, key, rc, key, call, rc, node)
}

func (s *scenario) cib(t testing.TB) *etree.Element {
	t.Helper()
	var nodes, states strings.Builder
	for i := 1; i <= 3; i++ {
		n := fmt.Sprintf("node%d", i)
		fmt.Fprintf(&nodes, `<node id="%d" uname="%s"><instance_attributes id="%s-a">%s</instance_attributes></node>`, i, n, n, nvpairs(n+"-a", s.nodeAttrs[n]))
		in, crmd, join := "true", "online", "member"
		if strings.Contains(s.down, n) {
			in, crmd, join = "false", "offline", "down"
		}
		expected := join
		if strings.Contains(s.dirty, n) {
			in, crmd, expected = "false", "offline", "member"
		}
		fmt.Fprintf(&states, `<node_state id="%d" uname="%s" in_ccm="%s" crmd="%s" join="%s" expected="%s"><transient_attributes id="%d"><instance_attributes id="status-%d">%s</instance_attributes></transient_attributes><lrm id="%d"><lrm_resources>`,
			i, n, in, crmd, join, expected, i, i, nvpairs(n+"-t", s.transient[n]), i)
		seen := map[string]bool{}
		entry := func(rsc, ops string) {
			fmt.Fprintf(&states, `<lrm_resource id="%s" class="ocf" provider="pacemaker" type="Dummy">%s</lrm_resource>`, rsc, ops)
			seen[rsc] = true
		}
		for p := range strings.FieldsSeq(s.running) {
			if rsc, on, _ := strings.Cut(p, "@"); on == n {
				entry(rsc, historyEntryXML(rsc, "start", "0", n, 2, 0, 0)+historyEntryXML(rsc, "monitor", "10000", n, 3, 0, 0)+s.ops[p])
			}
		}
		for p, ops := range s.ops {
			if rsc, on, _ := strings.Cut(p, "@"); on == n && !seen[rsc] {
				entry(rsc, ops)
			}
		}
		states.WriteString(`</lrm_resources></lrm></node_state>`)
	}
	quorum := "1"
	if s.noQuorum {
		quorum = "0"
	}
	options := s.options
	if !strings.Contains(options, "fencing-enabled") {
		options += " fencing-enabled=false"
	}
	root, err := document.Parse([]byte(fmt.Sprintf(`<cib crm_feature_set="3.20.0" validate-with="pacemaker-4.0" epoch="1" num_updates="0" admin_epoch="0" have-quorum="%s" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o">%s</cluster_property_set></crm_config><nodes>%s</nodes><resources>%s</resources><constraints>%s</constraints></configuration><status>%s%s</status></cib>`,
		quorum, nvpairs("o", options), nodes.String(), s.rsc, s.cons, s.status, states.String())))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

const (
	banNode1   = `<rsc_location id="ban1" rsc="web" node="node1" score="-INFINITY"/>`
	likeNode1  = `<rsc_location id="like1" rsc="web" node="node1" score="100"/>`
	onlyNode2  = `<rsc_location id="ban1" rsc="web" node="node1" score="-INFINITY"/><rsc_location id="ban3" rsc="web" node="node3" score="-INFINITY"/>`
	dbIsPinned = `<rsc_location id="db-at" rsc="db" node="node2" score="INFINITY"/>`
)

// expectation holds what a test case expects an answer to contain.
type expectation struct {
	question string
	kind     string
	text     string // a substring of the cause's text
	edit     explain.Edit
	effect   explain.EffectKind
}

// TestExplanationIdentifiesEachKindOfCause asks about small clusters that each have one
// unusual condition. The answer must name that condition and suggest the edit that removes it.
func TestExplanationIdentifiesEachKindOfCause(t *testing.T) {
	web := dummy("web", "")
	for name, c := range causeCases(web) {
		t.Run(name, func(t *testing.T) {
			in := sched.Input{CIB: c.cib(t), Now: testTime, TransitionID: 1}
			q := explain.Question{}
			q.Resource, q.Node, _ = strings.Cut(c.question, "@")
			a, err := explain.Explain(in, q)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(a.Causes, func(f explain.Cause) bool { return f.Kind == c.kind && strings.Contains(f.Text, c.text) }) {
				t.Errorf("no cause of kind %s with %q in:\n%s", c.kind, c.text, a.Text())
			}
			i := slices.IndexFunc(a.Changes, func(f explain.Change) bool { return f.Single() && f.Edits[0] == c.edit })
			if i < 0 {
				t.Fatalf("no change %+v in:\n%s", c.edit, a.Text())
			}
			if a.Changes[i].Effect.Kind != c.effect {
				t.Errorf("the effect is %v, want %s", a.Changes[i].Effect, c.effect)
			}
			for _, f := range a.Changes {
				if why := verifyChange(t, in, f); why != "" {
					t.Errorf("%v: %v does not hold: %s", f.Edits, f.Effect, why)
				}
			}
		})
	}
}

// TestExplanationIsFormattedAsTextAndXML checks the complete output for one answer.
func TestExplanationIsFormattedAsTextAndXML(t *testing.T) {
	s := scenario{rsc: dummy("web", "resource-stickiness=10"), cons: banNode1, running: "web@node1"}
	a, err := explain.Explain(sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}, explain.Question{Resource: "web"})
	if err != nil {
		t.Fatal(err)
	}
	const want = `web moves from node1 to node2
Why:
  * node1: banned by constraint ban1 (score -INFINITY)
What would change that:
  * without constraint ban1: web would stay on node1 undisturbed
      cibadmin --delete --xpath '//constraints/*[@id="ban1"]'
`
	if got := a.Text(); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
	const xml = `<why resource="web"><outcome resource="web" node="node1" text="web moves from node1 to node2"><fate instance="web" node="node1" next-node="node2" role="Started" next-role="Started" action="Move"/></outcome><causes><cause kind="location" node="node1" id="ban1" score="-INFINITY">node1: banned by constraint ban1 (score -INFINITY)</cause></causes><changes><change><edit kind="remove-constraint" id="ban1" text="without constraint ban1" command="cibadmin --delete --xpath '//constraints/*[@id=&quot;ban1&quot;]'"/><effect kind="undisturbed" resource="web" node="node1" text="web would stay on node1 undisturbed"/></change></changes></why>`
	if got := string(document.Compact(a.XML())); strings.TrimSpace(got) != xml {
		t.Errorf("got:\n%s\nwant:\n%s", got, xml)
	}
}

// This test checks the explanation for a resource that cannot start until a lost node has been fenced. The pending
// fencing must be the first cause in the explanation.
func TestExplanationMentionsPendingFencing(t *testing.T) {
	const device = `<primitive id="fence" class="stonith" type="fence_pdu"/>`
	for requires, waits := range map[string]bool{"fencing": true, "quorum": false, "nothing": false} {
		s := scenario{
			options: "fencing-enabled=true", rsc: device + dummy("web", "requires="+requires), dirty: "node3",
			ops: map[string]string{"web@node3": historyEntryXML("web", "monitor", "0", "node3", 2, 7, 7)},
		}
		a, err := explain.Explain(sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}, explain.Question{Resource: "web"})
		if err != nil {
			t.Fatal(err)
		}
		const want = "the start is waiting for node3 to be fenced. If fencing fails and you are sure that " +
			"the node is powered off, run: stonith_admin --confirm node3"
		if got := a.Causes[0].Kind == explain.KindAwaited && a.Causes[0].Text == want; got != waits {
			t.Errorf("requires=%s:\n%s", requires, a.Text())
		}
	}
}

// This test checks that the explanation follows a colocation to the reason why its primary is not promoted. It must not
// suggest a promotion, because the agent may have withheld the score from an instance with outdated data.
func TestExplanationNamesMissingPromotionOfPrimary(t *testing.T) {
	s := scenario{
		rsc: `<clone id="c"><meta_attributes id="c-m">` + nvpairs("c-m", "promotable=true") + `</meta_attributes>` +
			dummy("db", "") + `</clone>` + dummy("ip", ""),
		cons:    `<rsc_colocation id="ip-c" rsc="ip" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`,
		running: "db@node1 db@node2 db@node3",
	}
	a, err := explain.Explain(sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}, explain.Question{Resource: "ip", Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	text := a.Text()
	if !strings.Contains(text, "which is not promoted on this node") || !strings.Contains(text, "it has set no promotion score") ||
		strings.Contains(text, "master-db") {
		t.Errorf("want the promotion score as a cause, but not as a suggested change:\n%s", text)
	}
}

// This test checks that a change is not suggested if the resulting transition could never
// complete.
//
// The cluster has no quorum, and the resource "base" has failed. A group of two resources,
// "first" and "last", is ordered after "base". The member "first" is unmanaged. The test asks
// for an explanation of what happens to "last".
//
// The explanation must not suggest restoring quorum, because the restart of "last" would then
// be blocked:
//
//   - The start of "last" waits for the recovery of "base".
//   - The recovery of "base" waits for the whole group to stop.
//   - The group never stops, because "first" is unmanaged.
func TestSuggestionsNeverLeadToBlockedTransitions(t *testing.T) {
	s := scenario{
		rsc:       dummy("base", "") + `<group id="g">` + dummy("first", "is-managed=false") + dummy("last", "") + `</group>`,
		cons:      `<rsc_order id="c" first="base" then="g"/>`,
		running:   "base@node1 first@node2 last@node2",
		ops:       map[string]string{"base@node1": historyEntryXML("base", "monitor", "10000", "node1", 4, 7, 0)},
		transient: map[string]string{"node1": "fail-count-base#monitor_10000=1"},
		noQuorum:  true,
	}
	in := sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}
	a, err := explain.Explain(in, explain.Question{Resource: "last"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range a.Changes {
		if why := verifyChange(t, in, c); why != "" {
			t.Errorf("%v does not hold: %s\n%s", c.Effect, why, a.Text())
		}
	}
}

func TestUnknownNamesAreRejected(t *testing.T) {
	s := scenario{rsc: dummy("web", "")}
	in := sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}
	if _, err := explain.Explain(in, explain.Question{Resource: "nobody"}); !errors.Is(err, explain.ErrUnknownResource) {
		t.Errorf("got %v for a resource that does not exist", err)
	}
	if _, err := explain.Explain(in, explain.Question{Resource: "web", Node: "node9"}); !errors.Is(err, explain.ErrUnknownNode) {
		t.Errorf("got %v for a node that does not exist", err)
	}
}

// If no single edit is enough, the answer must suggest a combination in which every edit is needed.
func TestSuggestionContainsOnlyNecessaryEdits(t *testing.T) {
	s := scenario{rsc: dummy("web", ""), cons: banNode1, nodeAttrs: map[string]string{"node1": "standby=on"}, running: "web@node2"}
	in := sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1}
	a, err := explain.Explain(in, explain.Question{Resource: "web", Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	if len(a.Changes) != 1 || a.Changes[0].Single() {
		t.Fatalf("want one change of several edits:\n%s", a.Text())
	}
	for i := range a.Changes[0].Edits {
		less := a.Changes[0]
		less.Edits = slices.Delete(slices.Clone(less.Edits), i, i+1)
		if verifyChange(t, in, less) == "" {
			t.Errorf("%s is not needed:\n%s", a.Changes[0].Edits[i], a.Text())
		}
	}
	if why := verifyChange(t, in, a.Changes[0]); why != "" {
		t.Errorf("the change does not have the predicted effect: %s\n%s", why, a.Text())
	}
}
