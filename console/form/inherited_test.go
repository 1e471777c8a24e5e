// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form_test

import (
	"errors"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/status"
)

// editWeb submits the form of the resource "web", and returns that resource as the scheduler sees it afterward.
func editWeb(t *testing.T, resources string, values url.Values) *status.Resource {
	t.Helper()
	now := time.Unix(1_800_000_000, 0)
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" admin_epoch="0" num_updates="0">` +
		`<configuration><crm_config/><nodes/><resources>` + resources + `</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	picture, err := view.Draw(root, now)
	if err != nil {
		t.Fatal(err)
	}
	values.Set("form", "resource")
	values.Set("id", "web")
	describe := func(string) (metadata.Agent, error) { return metadata.Agent{}, errors.New("not installed") }
	f, err := form.Open(form.Source{Picture: picture, Describe: describe}, values)
	if err != nil {
		t.Fatal(err)
	}
	edited, err := f.Apply()
	if err != nil {
		t.Fatal(err)
	}
	c, err := status.Unpack(edited, status.Settings{Now: now})
	if err != nil {
		t.Fatal(err)
	}
	return c.FindResource("web", status.MatchExact)
}

func TestEditedValueTakesEffect(t *testing.T) {
	const stickiness = `name="resource-stickiness" value="1"/></meta_attributes>`
	for name, resources := range map[string]string{
		"a later set has a higher score": `<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">` +
			`<meta_attributes id="low"><nvpair id="low-1" ` + stickiness +
			`<meta_attributes id="high" score="10"><nvpair id="high-1" ` + stickiness + `</primitive>`,
		"a shared set has a higher score": `<primitive id="db" class="ocf" provider="pacemaker" type="Dummy">` +
			`<meta_attributes id="shared" score="10"><nvpair id="shared-1" ` + stickiness + `</primitive>` +
			`<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id-ref="shared"/></primitive>`,
	} {
		t.Run(name, func(t *testing.T) {
			web := editWeb(t, resources, url.Values{"m:resource-stickiness": {"50"}})
			if got := web.Meta["resource-stickiness"]; got != "50" {
				t.Errorf("the stickiness is %q, want 50", got)
			}
		})
	}
}

// This test checks that adding a monitor to a resource does not disable the monitor of the resource's template.
// The scheduler ignores the template's monitors as soon as the resource defines a monitor of its own. The form
// must therefore preserve the template's monitor explicitly.
func TestAddingAMonitorKeepsTheInheritedMonitor(t *testing.T) {
	web := editWeb(t, `<template id="base" class="ocf" provider="pacemaker" type="Dummy">`+
		`<operations><op id="base-monitor" name="monitor" interval="10s"/></operations></template>`+
		`<primitive id="web" template="base"/>`, url.Values{"op::name": {"monitor"}, "op::interval": {"60s"}})
	var intervals []string
	for op := range document.All(web.XML, "op") {
		intervals = append(intervals, document.Get(op, "interval"))
	}
	slices.Sort(intervals)
	if want := []string{"10s", "60s"}; !slices.Equal(intervals, want) {
		t.Errorf("the monitors have the intervals %v, want %v", intervals, want)
	}
}
