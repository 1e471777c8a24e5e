// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

// A sample holds the parts of a small CIB.
type sample struct{ options, node, resources, constraints, rest, status string }

func (s sample) cib(t *testing.T) *etree.Element {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, `<cib><configuration>
<crm_config><cluster_property_set id="options">%s</cluster_property_set></crm_config>
<nodes><node id="1" uname="a"><instance_attributes id="a">%s</instance_attributes></node></nodes>
<resources>%s</resources><constraints>%s</constraints>%s</configuration><status>%s</status></cib>`,
		nvpairs("options", s.options), nvpairs("a", s.node), s.resources, s.constraints, s.rest, s.status))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// nvpairs converts "name=value;name=value" to XML.
func nvpairs(owner, settings string) string {
	var b strings.Builder
	for setting := range strings.SplitSeq(settings, ";") {
		if name, value, ok := strings.Cut(setting, "="); ok {
			fmt.Fprintf(&b, `<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, owner, name, value)
		}
	}
	return b.String()
}

func ocfResource(id, kind, params, meta string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="%s"><instance_attributes id="%[1]s-i">%[3]s`+
		`</instance_attributes><meta_attributes id="%[1]s-m">%[4]s</meta_attributes></primitive>`, id, kind, nvpairs(id, params), nvpairs(id, meta))
}

// historyOn returns the state of node a with one resource's operations, each given as "ACTION RC" or "ACTION pending".
func historyOn(stateAttrs, id string, ops ...string) string {
	var b strings.Builder
	for i, op := range ops {
		action, rc, _ := strings.Cut(op, " ")
		call, status := i+1, 0
		if rc == "pending" {
			call, status, rc = -1, -1, "193"
		}
		fmt.Fprintf(&b, `<lrm_rsc_op id="%d" operation="%s" interval="0" call-id="%d" op-status="%d" rc-code="%s"/>`, i, action, call, status, rc)
	}
	return fmt.Sprintf(`<node_state id="1" uname="a" %s><lrm><lrm_resources><lrm_resource id="%s">%s</lrm_resource></lrm_resources></lrm></node_state>`,
		stateAttrs, id, b.String())
}

func waiversOf(found []Hazard) string {
	var list []string
	for _, h := range found {
		list = append(list, h.Waiver())
	}
	return strings.Join(list, " ")
}

const onlineNode = `in_ccm="true" expected="member"`

func TestActiveResourceKeepsItsIdentity(t *testing.T) {
	const refused = "active-resource:db"
	db, renamed := ocfResource("db", "pgsql", "port=1", ""), ocfResource("pg", "pgsql", "port=1", "")
	started := historyOn(onlineNode, "db", "monitor 7", "start 0")
	unit := func(id, class, kind string) string {
		return fmt.Sprintf(`<primitive id="%s" class="%s" type="%s"/>`, id, class, kind)
	}
	templated := func(kind string) string {
		return `<template id="t" class="systemd" type="` + kind + `"/><primitive id="db" template="t"/>`
	}
	for name, c := range map[string]struct {
		from, status string
		to           sample
		want         string
	}{
		"rename":                 {db, started, sample{resources: renamed}, refused},
		"rename into a group":    {db, started, sample{resources: `<group id="g">` + renamed + `</group>`}, refused},
		"rename of an instance":  {`<clone id="c">` + db + `</clone>`, historyOn(onlineNode, "db:1", "promote 0"), sample{resources: renamed}, refused},
		"rename while starting":  {db, historyOn(onlineNode, "db", "start pending", "monitor 7"), sample{resources: renamed}, refused},
		"rename after bad stop":  {db, historyOn(onlineNode, "db", "stop 1"), sample{resources: renamed}, refused},
		"rename on unclean node": {db, historyOn(`in_ccm="0" expected="member"`, "db", "start 0"), sample{resources: renamed}, refused},
		"rename with new netmask": {
			ocfResource("db", "IPaddr2", "ip=192.0.2.1", ""), started,
			sample{resources: ocfResource("vip", "IPaddr2", "ip=192.0.2.1;cidr_netmask=24", "")},
			refused,
		},
		"rename with new class":    {unit("db", "lsb", "pg"), started, sample{resources: unit("pg", "systemd", "pg.service")}, refused},
		"new agent":                {db, started, sample{resources: ocfResource("db", "pgsqlms", "port=1", "")}, refused},
		"new agent in template":    {templated("a"), started, sample{resources: templated("b")}, refused},
		"deletion in maintenance":  {db, started, sample{options: "maintenance-mode=true"}, refused},
		"node in maintenance":      {db, started, sample{node: "maintenance=on"}, refused},
		"orphans are not stopped":  {db, started, sample{options: "stop-removed-resources=false"}, refused},
		"orphans are not managed":  {db, started, sample{rest: `<rsc_defaults><meta_attributes id="d">` + nvpairs("d", "is-managed=false") + `</meta_attributes></rsc_defaults>`}, refused},
		"ordinary deletion":        {db, started, sample{}, ""},
		"another service":          {db, started, sample{resources: ocfResource("pg", "pgsql", "port=2", "")}, ""},
		"new parameter":            {db, started, sample{resources: ocfResource("db", "pgsql", "port=2", "")}, ""},
		"move into a group":        {db, started, sample{resources: `<group id="g">` + db + `</group>`}, ""},
		"rename after stop":        {db, historyOn(onlineNode, "db", "start 1", "stop 0"), sample{resources: renamed}, ""},
		"rename of missing agent":  {db, historyOn(onlineNode, "db", "monitor 5"), sample{resources: renamed}, ""},
		"rename after node's exit": {db, historyOn(`in_ccm="false" expected="down"`, "db", "start 0"), sample{resources: renamed}, ""},
		"rename of fence device":   {unit("db", "stonith", "fence_x"), started, sample{resources: unit("x", "stonith", "fence_x")}, ""},
		"waived":                   {db, started, sample{resources: renamed, options: "waived-rules=quorum, active-resource"}, ""},
		"waived for this resource": {db, started, sample{resources: renamed, options: "waived-rules=active-resource:db"}, ""},
		"waived for another":       {db, started, sample{resources: renamed, options: "waived-rules=active-resource:web"}, refused},
	} {
		c.to.status = c.status
		w := Write{Before: sample{resources: c.from, status: c.status}.cib(t), After: c.to.cib(t), Forced: true}
		if got := waiversOf(Check(w)); got != c.want {
			t.Errorf("%s: hazards %q, want %q", name, got, c.want)
		}
	}
}

func TestWaiverCoversTheWriteThatRemovesIt(t *testing.T) {
	w := Write{Before: sample{options: "waived-rules=quorum"}.cib(t), After: sample{}.cib(t), Isolated: "no quorum"}
	if got := Check(w); len(got) > 0 {
		t.Errorf("refused: %v", got)
	}
}

func TestTwoResourcesCannotShareAService(t *testing.T) {
	mounts := func(dir, metaA, metaB string) string {
		return ocfResource("a", "Filesystem", "directory=/srv", metaA) + ocfResource("b", "Filesystem", "directory="+dir, metaB)
	}
	const off = "target-role=Stopped"
	for name, c := range map[string]struct {
		cib  sample
		want string
	}{
		"mount point":   {sample{resources: mounts("/srv/", "", "")}, "same-service:b"},
		"one disabled":  {sample{resources: mounts("/srv", "", off)}, "same-service:b"},
		"address":       {sample{resources: ocfResource("a", "IPaddr2", "ip=192.0.2.1", "") + ocfResource("b", "IPaddr", "ip=192.0.2.1", "")}, "same-service:b"},
		"two points":    {sample{resources: mounts("/srv/b", "", "")}, ""},
		"both disabled": {sample{resources: mounts("/srv", off, off)}, ""},
		"separate probes": {sample{
			resources:   `<group id="g">` + mounts("/srv", "", "") + `</group>`,
			constraints: `<rsc_location id="l" rsc="g" node="a" score="-INFINITY" resource-discovery="never"/>`,
		}, ""},
	} {
		if got := waiversOf(Check(Write{Before: sample{}.cib(t), After: c.cib.cib(t)})); got != c.want {
			t.Errorf("%s: hazards %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyNewHazardsAreRefused(t *testing.T) {
	old := sample{resources: ocfResource("a", "pgsql", "password=******;comment=******", "")}
	if got := waiversOf(Find(old.cib(t), time.Time{})); got != "masked-secret:a-password" {
		t.Errorf("stored hazards: %q", got)
	}
	next := sample{resources: old.resources + ocfResource("b", "pgsql", "", "")}
	if got := Check(Write{Before: old.cib(t), After: next.cib(t)}); got != nil {
		t.Errorf("an unrelated change is refused: %v", got)
	}
	next.resources = old.resources + ocfResource("b", "pgsql", "password=******", "")
	got := Refusal(Check(Write{Before: old.cib(t), After: next.cib(t)}))
	want := `Change is refused because it is unsafe
  the value of password in b-password is the mask ******, which only hides a secret: enter the real value (rule masked-secret)
  To accept the risk, add "masked-secret:b-password" to the cluster option waived-rules`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestIsolatedNodeRefusesConfigurationChanges(t *testing.T) {
	standby := sample{node: "standby=on"}
	for name, c := range map[string]struct {
		w    Write
		to   sample
		want string
	}{
		"isolated":       {Write{Isolated: "no quorum"}, standby, "quorum"},
		"with quorum":    {Write{}, standby, ""},
		"forced":         {Write{Isolated: "no quorum", Forced: true}, standby, ""},
		"by an agent":    {Write{Isolated: "no quorum", ByAgent: true}, standby, ""},
		"status":         {Write{Isolated: "no quorum"}, sample{status: "<tickets/>"}, ""},
		"waived":         {Write{Isolated: "no quorum"}, sample{options: "waived-rules=quorum"}, ""},
		"quorum ignored": {Write{Isolated: "no quorum"}, sample{options: "no-quorum-policy=ignore"}, ""},
	} {
		c.w.Before, c.w.After = sample{}.cib(t), c.to.cib(t)
		if got := waiversOf(Check(c.w)); got != c.want {
			t.Errorf("%s: hazards %q, want %q", name, got, c.want)
		}
	}
}

func TestProtectionsThatAreOffAreListed(t *testing.T) {
	if got := ProtectionsOff(sample{resources: ocfResource("a", "pgsql", "", "")}.cib(t), time.Time{}); got != nil {
		t.Errorf("with the defaults: %q", got)
	}
	root := sample{
		options: "waived-rules=quorum qourum:x;startup-fencing=false;no-quorum-policy=ignore",
		resources: ocfResource("a", "pgsql", "", "requires=quorum") +
			`<primitive id="b" class="lsb" type="b"><operations><op id="o" name="stop" interval="0" on-fail="ignore"/></operations></primitive>`,
	}.cib(t)
	want := []string{
		"waived rule quorum", "waived rule qourum:x (no such rule)", "startup-fencing=false", "no-quorum-policy=ignore",
		"requires=quorum on a", "on-fail=ignore on the stop of b",
	}
	if diff := cmp.Diff(want, ProtectionsOff(root, time.Time{})); diff != "" {
		t.Error(diff)
	}
}

func TestManualListsEveryRule(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/refusals.md")
	if err != nil {
		t.Fatal(err)
	}
	fencing, err := os.ReadFile("../../docs/operations/fencing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Names() {
		if !strings.Contains(string(page)+string(fencing), "| `"+name+"` |") {
			t.Errorf("the manual has no row for the rule %s", name)
		}
	}
}
