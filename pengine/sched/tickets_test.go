// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
)

// stepsUntilStable simulates a few transitions. It returns their steps and the resulting CIB.
func stepsUntilStable(t *testing.T, root *etree.Element) ([]string, *etree.Element) {
	t.Helper()
	var steps []string
	for range 3 {
		g, next := runTransition(t, root)
		steps, root = append(steps, stackSteps(g)...), next
	}
	return steps, root
}

// hasStep reports whether one of the steps begins with the prefix.
func hasStep(steps []string, prefix string) bool {
	return slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, prefix) })
}

func TestTicketAppliesInsideClonesAndBundles(t *testing.T) {
	const (
		clone  = "clone c meta.promotable=true\n  group g\n    primitive p\n    primitive q\n"
		bundle = "bundle b podman.image=i podman.promoted-max=1 network.control-port=9999\n" +
			"  primitive p meta.container-attribute-target=host\n"
		promoted = " T rsc-role=Promoted loss-policy=demote"
		set      = `xml constraints <rsc_ticket id="t" ticket="T"><resource_set id="s"><resource_ref id="g"/></resource_set></rsc_ticket>`
	)
	for name, c := range map[string]struct{ config, up, down string }{
		"group":                     {clone + "ticket t g T", "start p", "stop p"},
		"group in a set":            {clone + set, "start p", "stop p"},
		"promoted group":            {clone + "ticket t g" + promoted, "promote p", "demote p"},
		"member":                    {clone + "ticket t p T", "start p", "stop p"},
		"promoted bundle":           {bundle + "ticket t b" + promoted, "promote p", "demote p"},
		"bundle primitive":          {bundle + "ticket t p T", "start p", "stop p"},
		"promoted bundle primitive": {bundle + "ticket t p" + promoted, "promote p", "demote p"},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option fencing-enabled=false dc-version=2.1.5-quorate\n" +
				"node n1 transient.master-p=5 transient.master-q=5\ngranted T false\n" + c.config)
			if err != nil {
				t.Fatal(err)
			}
			steps, root := stepsUntilStable(t, root)
			if hasStep(steps, c.up) {
				t.Errorf("without the ticket: %q", steps)
			}
			document.Set(document.ByID(root, "ticket_state", "T"), "granted", "true")
			if steps, root = stepsUntilStable(t, root); !hasStep(steps, c.up) {
				t.Errorf("after the grant: %q", steps)
			}
			document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
			if steps, _ = stepsUntilStable(t, root); !hasStep(steps, c.down) || hasStep(steps, c.up) {
				t.Errorf("after the revocation: %q", steps)
			}
		})
	}
}
