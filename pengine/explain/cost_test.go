// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

// withDateRules returns a cluster with the resources r0, r1 and so on. A date rule with the given fields stops every
// tenth resource, and each of the others has a preferred node.
func withDateRules(t testing.TB, resources int, fields string) sched.Input {
	var s scenario
	for i := range resources {
		id := fmt.Sprint("r", i)
		s.rsc += dummy(id, "")
		if i%10 == 0 {
			s.cons += strings.ReplaceAll(dateRule(id, "-INFINITY", dateSpec(fields)), ` id="`, ` id="`+id+"-")
		} else {
			s.cons += fmt.Sprintf(`<rsc_location id="%s-home" rsc="%[1]s" node="node1" score="1"/>`, id)
			s.running += " " + id + "@node1"
		}
	}
	return sched.Input{CIB: s.cib(t), Now: testTime}
}

func diagnoseAll(t testing.TB, in sched.Input, resources int) {
	e, err := explain.New(in)
	if err != nil {
		t.Fatal(err)
	}
	for i := range resources {
		d, err := e.Diagnose(fmt.Sprint("r", i))
		if err != nil || (d.Condition == explain.Scheduled) != (i%10 == 0) {
			t.Fatalf("r%d: got %+v and the error %v", i, d, err)
		}
	}
}

// The number of allocations stands for the work, because it does not depend on the load of the machine.
func TestResourcesWithEqualDateRulesShareTheSearchForTheirStart(t *testing.T) {
	const resources = 200
	for _, fields := range []string{`hours="6-17"`, `years="2020-"`} {
		in := withDateRules(t, resources, fields)
		first := testing.AllocsPerRun(1, func() { diagnoseAll(t, in, 1) })
		all := testing.AllocsPerRun(1, func() { diagnoseAll(t, in, resources) })
		if all > 2*first {
			t.Errorf("%s: diagnosing all resources takes %.1f times the work of diagnosing one", fields, all/first)
		}
	}
}

func TestCanceledDiagnosisIsNotReportedAsOutage(t *testing.T) {
	s := scenario{rsc: dummy("web", ""), options: "symmetric-cluster=false", cons: dateRule("web", "0", dateSpec(`weekdays="7"`))}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	e, err := explain.New(sched.Input{CIB: s.cib(t), Now: testTime, Canceled: ctx.Err})
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if d, err := e.Diagnose("web"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %+v and the error %v, want a cancellation", d, err)
	}
}

func BenchmarkDiagnoseAll(b *testing.B) {
	for _, fields := range []string{`hours="6-17"`, `years="2020-"`} {
		in := withDateRules(b, 1000, fields)
		b.Run(fields, func(b *testing.B) {
			for b.Loop() {
				diagnoseAll(b, in, 1000)
			}
		})
	}
}
