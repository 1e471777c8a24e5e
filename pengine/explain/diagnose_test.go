// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

var (
	promotableDB = `<clone id="db"><meta_attributes id="db-m">` + nvpairs("db-m", "promotable=true") + `</meta_attributes>` +
		dummy("pg", "") + `</clone>`
	withPromotedDB = `<rsc_colocation id="with-db" rsc="web" with-rsc="db" with-rsc-role="Promoted" score="INFINITY"/>`
)

// failedToStart adds a failed start on each of the nodes to the scenario. In the message, NODE stands for the node.
func (s scenario) failedToStart(rsc, message string, nodes ...string) scenario {
	s.ops, s.transient = map[string]string{}, map[string]string{}
	for _, n := range nodes {
		s.ops[rsc+"@"+n] = strings.Replace(historyEntryXML(rsc, "start", "0", n, 4, 1, 0), "/>",
			` exit-reason="`+strings.ReplaceAll(message, "NODE", n)+`"/>`, 1) + historyEntryXML(rsc, "stop", "0", n, 5, 0, 0)
		s.transient[n] = "fail-count-" + rsc + "#start_0=INFINITY"
	}
	return s
}

// dateRule returns a location constraint whose rule consists of the given expressions.
func dateRule(rsc, score, expressions string) string {
	return `<rsc_location id="night" rsc="` + rsc + `"><rule id="night-r" score="` + score + `">` + expressions + `</rule></rsc_location>`
}

func dateSpec(fields string) string {
	return `<date_expression id="d" operation="date_spec"><date_spec id="ds" ` + fields + `/></date_expression>`
}

const until2330 = `<date_expression id="d" operation="lt" end="2027-01-15 23:30:00Z"/>`

func diagnose(t *testing.T, s scenario, resource string) (explain.Diagnosis, *explain.Answer) {
	t.Helper()
	in := sched.Input{CIB: s.cib(t), Now: testTime, TransitionID: 1} // 08:00 on Friday, 15 January 2027
	e, err := explain.New(in)
	if err != nil {
		t.Fatal(err)
	}
	d, err := e.Diagnose(resource)
	if err != nil {
		t.Fatal(err)
	}
	a, err := e.Ask(explain.Question{Resource: resource})
	if err != nil {
		t.Fatal(err)
	}
	if a.Diagnosis.Condition != d.Condition {
		t.Errorf("the answer has the condition %s, but the diagnosis has %s", a.Diagnosis.Condition, d.Condition)
	}
	for _, c := range a.Changes {
		if why := verifyChange(t, in, c); why != "" {
			t.Errorf("%v: %v does not hold: %s", c.Edits, c.Effect, why)
		}
	}
	return d, a
}

func TestDiagnoseTellsStoppedOnPurposeFromDown(t *testing.T) {
	web, base, stopped := dummy("web", ""), dummy("base", ""), dummy("base", "target-role=Stopped")
	order := `<rsc_order id="o1" first="base" then="web"/>`
	group := func(a, b string) string { return `<group id="web">` + dummy("a", a) + dummy("b", b) + `</group>` }
	all := []string{"node1", "node2", "node3"}
	for name, c := range map[string]struct {
		scenario
		condition      explain.Condition
		cause, command string
	}{
		"running":                          {scenario{rsc: web, running: "web@node1"}, explain.Running, "", ""},
		"starting":                         {scenario{rsc: web}, explain.Starting, "web starts on node1", "why web"},
		"target-role":                      {scenario{rsc: dummy("web", "target-role=Stopped")}, explain.Stopped, "target-role of web", "value Started"},
		"stop all":                         {scenario{rsc: web, options: "stop-all-resources=true"}, explain.Stopped, "stop-all-resources", "false"},
		"ordered after a stopped resource": {scenario{rsc: web + stopped, cons: order}, explain.Stopped, "waits for base: target-role", "resource base"},
		"colocated with a stopped resource": {
			scenario{rsc: web + stopped, cons: `<rsc_colocation id="c" rsc="web" with-rsc="base" score="INFINITY"/>`},
			explain.Stopped, "waits for base", "resource base",
		},
		"group after a stopped resource": {scenario{rsc: group("", "") + stopped, cons: order}, explain.Stopped, "waits for base", "resource base"},
		"clone after a stopped resource": {
			scenario{rsc: `<clone id="web">` + dummy("a", "") + `</clone>` + stopped, cons: order}, explain.Stopped, "waits for base", "resource base",
		},
		"last member stopped": {scenario{rsc: group("", "target-role=Stopped"), running: "a@node1"}, explain.Stopped, "target-role of b", "resource b"},
		"first member failed, last stopped": {
			scenario{rsc: group("", "target-role=Stopped")}.failedToStart("a", "no disk", all...), explain.Down,
			`node1, node2 and node3: a failed to start: "no disk"`, "--cleanup --resource a",
		},
		"different messages": {
			scenario{rsc: web}.failedToStart("web", "no disk on NODE", all...), explain.Down,
			`"no disk on node1" and will not be retried until you clean it up; node2 and node3: web has also failed`, "--cleanup",
		},
		"failed dependency": {
			scenario{rsc: web + base, cons: order}.failedToStart("base", "no disk", all...), explain.Down,
			`waits for base: node1, node2 and node3: base failed to start: "no disk"`, "--cleanup --resource base",
		},
		"failed stop": {
			scenario{rsc: dummy("web", "target-role=Stopped"), running: "web@node1", ops: map[string]string{"web@node1": historyEntryXML("web", "stop", "0", "node1", 4, 1, 0)}},
			explain.Down, "web failed to stop", "--cleanup",
		},
		"bans and standby": {
			scenario{rsc: web, cons: onlyNode2, nodeAttrs: map[string]string{"node2": "standby=on"}},
			explain.Down,
			"ban1 (score -INFINITY); node2: the node is in standby; node3: banned", "--name standby --delete",
		},
		"after one of two stopped resources": {
			scenario{
				rsc: web + stopped + dummy("spare", "target-role=Stopped"),
				cons: `<rsc_order id="o1"><resource_set id="s1" sequential="false" require-all="false"><resource_ref id="base"/>` +
					`<resource_ref id="spare"/></resource_set><resource_set id="s2"><resource_ref id="web"/></resource_set></rsc_order>`,
			},
			explain.Stopped, "waits for base", "resource base",
		},
		"started and promoted at once": {
			scenario{rsc: strings.Replace(promotableDB, `"db"`, `"web"`, 1), running: "pg@node2 pg@node3", nodeAttrs: map[string]string{"node1": "master-pg=5"}},
			explain.Starting, "", "why web",
		},
		"ticket": {scenario{rsc: web, cons: `<rsc_ticket id="t" rsc="web" ticket="berlin"/>`}, explain.Stopped, "needs ticket berlin", "why web"},
		"ticket for the promotion of a dependency": {
			scenario{
				rsc: web + promotableDB, running: "pg@node1 pg@node2 pg@node3",
				cons: withPromotedDB + `<rsc_ticket id="t" rsc="db" rsc-role="Promoted" ticket="berlin" loss-policy="demote"/>`,
			},
			explain.Stopped, "waits for db: pg needs ticket berlin", "why web",
		},
		"no quorum": {scenario{rsc: web, noQuorum: true}, explain.Down, "no quorum", "why web"},
		"lost node": {
			scenario{rsc: web + `<primitive id="f" class="stonith" type="fence_pdu"/>`, options: "fencing-enabled=true", dirty: "node1", running: "web@node1"},
			explain.Down, "waiting for node1 to be fenced", "why web",
		},
		"date rule on one node, failures on the others": {
			scenario{rsc: web, cons: dateRule("web", "-INFINITY", until2330+`<expression id="e" attribute="#uname" operation="eq" value="node1"/>`)}.
				failedToStart("web", "no disk", "node2", "node3"),
			explain.Down, "node2 and node3: web failed to start", "--cleanup",
		},
		"dependency is starting": {scenario{rsc: web + promotableDB, cons: withPromotedDB}, explain.Starting, "waits for db", "why web"},
	} {
		t.Run(name, func(t *testing.T) {
			d, a := diagnose(t, c.scenario, "web")
			if d.Condition != c.condition || !strings.Contains(d.Cause, c.cause) || !strings.Contains(d.Command, c.command) {
				t.Errorf("got %+v, want %s with %q and %q\n%s", d, c.condition, c.cause, c.command, a.Text())
			}
		})
	}
}

func TestDiagnoseFindsWhenADateRuleLetsAResourceStart(t *testing.T) {
	web := dummy("web", "")
	timed := strings.Replace(dummy("web", "target-role=Stopped"), "<nvpair", `<rule id="r" score="0">`+until2330+`</rule><nvpair`, 1)
	for name, c := range map[string]struct {
		scenario
		starts string
	}{
		"end date":     {scenario{rsc: web, cons: dateRule("web", "-INFINITY", until2330)}, "2027-01-15 23:30"},
		"hours":        {scenario{rsc: web, cons: dateRule("web", "-INFINITY", dateSpec(`hours="6-17"`))}, "2027-01-15 18:00"},
		"minutes":      {scenario{rsc: web, cons: dateRule("web", "-INFINITY", dateSpec(`minutes="0-19"`))}, "2027-01-15 08:20"},
		"months":       {scenario{rsc: web, cons: dateRule("web", "-INFINITY", dateSpec(`months="1-10"`))}, "2027-11-01 00:00"},
		"opt-in":       {scenario{rsc: web, options: "symmetric-cluster=false", cons: dateRule("web", "0", dateSpec(`weekdays="7"`))}, "2027-01-17 00:00"},
		"target-role":  {scenario{rsc: timed}, "2027-01-15 23:30"},
		"group":        {scenario{rsc: `<group id="web">` + dummy("a", "") + dummy("b", "") + `</group>`, cons: dateRule("web", "-INFINITY", until2330)}, "2027-01-15 23:30"},
		"clone":        {scenario{rsc: `<clone id="web">` + dummy("a", "") + `</clone>`, cons: dateRule("web", "-INFINITY", until2330)}, "2027-01-15 23:30"},
		"node offline": {scenario{rsc: web, down: "node3", cons: dateRule("web", "-INFINITY", until2330)}, "2027-01-15 23:30"},
		"dependency": {
			scenario{rsc: web + dummy("base", ""), cons: dateRule("base", "-INFINITY", until2330) + `<rsc_order id="o1" first="base" then="web"/>`},
			"2027-01-15 23:30",
		},
		"never": {scenario{rsc: web, cons: dateRule("web", "-INFINITY", dateSpec(`years="2020-"`))}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d, a := diagnose(t, c.scenario, "web")
			want, _ := time.Parse("2006-01-02 15:04", c.starts)
			if d.Condition != explain.Scheduled || !d.Starts.Equal(want) || !strings.Contains(d.Cause, c.starts) ||
				a.Causes[0].Kind != explain.KindSchedule || !strings.Contains(a.Outcome, c.starts) {
				t.Errorf("got %+v, want a start at %q\n%s", d, c.starts, a.Text())
			}
		})
	}
}

func TestAnswerLeadsWithRootCauseAndOffersOnlyItsRepair(t *testing.T) {
	s := scenario{rsc: promotableDB + dummy("web", ""), cons: withPromotedDB}.failedToStart("pg", "no data directory", "node1", "node2", "node3")
	_, a := diagnose(t, s, "web")
	const want = `web is stopped and will not be started
Why:
  * node1, node2 and node3: pg failed to start: "no data directory" and will not be retried until you clean it up
  * web waits for db
  * node1, node2 and node3: web has to run with db, which is not assigned to this node (constraint with-db)
What would change that:
  * after you fix the cause and clean up pg on all nodes: pg would run on node1
      crm_resource --cleanup --resource pg
`
	if diff := cmp.Diff(want, a.Text()); diff != "" {
		t.Error(diff)
	}
}

func TestAnswerSaysForEachNodeWhyNothingIsPromoted(t *testing.T) {
	s := scenario{
		rsc: promotableDB + dummy("web", ""), cons: withPromotedDB, running: "pg@node1 pg@node2 pg@node3",
		transient: map[string]string{"node2": "master-pg=-INFINITY"},
	}
	d, a := diagnose(t, s, "db")
	const want = `pg is running, but no instance is promoted
Why:
  * node1 and node3: the agent of pg has not offered this copy for promotion (it has set no promotion score)
  * node2: the agent of pg has ruled out promoting this copy (promotion score -INFINITY)
No change was found that would alter this outcome.
`
	if diff := cmp.Diff(want, a.Text()); diff != "" || d.Condition != explain.Down || !strings.Contains(d.Cause, "no instance of db is promoted") {
		t.Errorf("%+v\n%s", d, diff)
	}
	if d, a = diagnose(t, s, "web"); d.Waits != "db" || len(a.Changes) > 0 {
		t.Errorf("want web to wait for db, and no change; got %+v\n%s", d, a.Text())
	}
}
