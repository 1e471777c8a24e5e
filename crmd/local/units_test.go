// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

func TestExecutorIsToldWhichSystemdUnitsAreResources(t *testing.T) {
	l := nodeRunning(t, `<cib><configuration><crm_config/><nodes/><resources>
		<primitive id="db" class="systemd" type="postgresql"/>
		<template id="shared" class="service" type="worker"/>
		<template id="unused" class="systemd" type="spare"/>
		<group id="g">
			<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
			<primitive id="web" class="lsb" type="apache2"/>
			<primitive id="job" template="shared"/>
		</group>
	</resources><constraints/></configuration><status/></cib>`)
	expect := func(when string, want ...string) {
		t.Helper()
		var got []string
		for _, a := range l.Take() {
			if x, ok := a.(step.SetUnits); ok {
				got = append(got, fmt.Sprint(x.Types))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s, the executor receives %q, want %q", when, got, want)
		}
	}
	l.LRMSnapshot(lrmd.Snapshot{Boot: "first"})
	expect("after its first snapshot", "[apache2 postgresql worker]")
	l.Configured()
	expect("after an unrelated change")
	resources := document.Section(l.Root, "resources")
	resources.RemoveChild(document.Child(resources, "primitive"))
	l.Configured()
	expect("after a deletion", "[apache2 worker]")
	l.LRMSnapshot(lrmd.Snapshot{Boot: "second"})
	expect("after its restart", "[apache2 worker]")
}
