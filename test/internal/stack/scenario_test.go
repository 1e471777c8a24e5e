// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestScenarioTextRoundTrip(t *testing.T) {
	for seed := range uint64(200) {
		want := slices.Concat(Generate(seed, false), Generate(seed, true))
		got, err := Parse(want.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("seed %d (-generated +parsed):\n%s", seed, diff)
		}
	}
}

func TestParseReportsInvalidLine(t *testing.T) {
	for _, text := range []string{
		"explode", "kill crmd", "kill deamon=crmd", "kill daemon=crm", "kill for=3", "write on=strat", "resource copies=x",
		"expect", "expect runs=node1", "expect trace='(a'", "expect trace='a b", "expect trace=''", "expect up=all times=1",
	} {
		text = "cluster\n" + text
		if _, err := Parse(text); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("Parse(%q) = %v, want an error about line 2", text, err)
		}
	}
}

func TestSimulationIsDeterministic(t *testing.T) {
	for _, seed := range sampleSeeds(15) {
		var first, second bytes.Buffer
		_ = Run(Generate(seed, seed%2 == 1), &first)
		_ = Run(Generate(seed, seed%2 == 1), &second)
		a, b := strings.Split(first.String(), "\n"), strings.Split(second.String(), "\n")
		for i := range min(len(a), len(b)) {
			if a[i] != b[i] {
				t.Fatalf("seed %d: line %d of the traces differs:\n%s\n%s", seed, i+1, a[i], b[i])
			}
		}
	}
}

func TestShrinkRemovesIrrelevantSteps(t *testing.T) {
	s, err := Parse("cluster nodes=4\nresource name=web\nwrite times=2\nfreeze node=dc for=3s after=1s\nrefresh")
	if err != nil {
		t.Fatal(err)
	}
	got := shrink(s, func(s Scenario) bool { return strings.Contains(s.String(), "for=3s") })
	if want := "cluster\nfreeze node=dc for=3s\n"; got.String() != want {
		t.Errorf("got\n%vwant\n%s", got, want)
	}
}

func TestQuotedValuesRoundTrip(t *testing.T) {
	s, err := Parse(`expect trace='a\d "b"' \` + "\n" + `  cib="//a[@b='c d']" no-cib=//a[@b='c']`)
	want := Scenario{{"expect", []Arg{{"trace", `a\d "b"`}, {"cib", "//a[@b='c d']"}, {"no-cib", "//a[@b='c']"}}}}
	again, _ := Parse(s.String())
	if err != nil || !cmp.Equal(s, want) || !cmp.Equal(again, want) {
		t.Errorf("got %v and then %v, error %v", s, again, err)
	}
}

func TestExpectations(t *testing.T) {
	const text = "cluster nodes=3\nresource name=web prefer=node2\nresource name=db kind=promotable\n" +
		"move resource=web to=node3\nmove resource=db to=node1\npower-off node=host:web as=old for=1m\n"
	for steps, want := range map[string]string{
		`expect resource=web runs=node2 not-on=old count=1 fenced=old down=old up=node1,node2 quorate=node1,node2
		expect resource=db runs=node1,node2 promoted=node1 cib=//primitive[@id='web'] no-cib=//group
		expect trace='node2 agent: start of web' times=1 no-trace='agent: stop' since=step
		expect resource=web runs=node2 for=5s
		expect up=all within=2m`: "",
		"expect resource=web runs=node3":           unmetExpectation,
		"expect resource=db runs=node1":            unmetExpectation,
		"expect resource=db promoted=none":         unmetExpectation,
		"expect resource=web not-on=node2":         unmetExpectation,
		"expect fenced=none":                       unmetExpectation,
		"expect up=all within=5s":                  unmetExpectation,
		"expect down=old for=2m":                   unmetExpectation,
		"expect trace='node3 agent: start of web'": unmetExpectation,
		"expect trace='start of web' times=2":      unmetExpectation,
		"expect no-trace='agent: stop of web'":     unmetExpectation,
		"expect cib=//group":                       unmetExpectation,
		"expect no-cib=//group[":                   unmetExpectation,
		"expect resource=wbe runs=none":            faultyScenario,
		"kill node=node9\nexpect fenced=old":       faultyScenario,
		"write on=migrate_to\nexpect fenced=old":   faultyScenario,
	} {
		s, err := Parse(text + steps)
		if err != nil {
			t.Fatal(err)
		}
		if f := Run(s, nil); f == nil && want != "" || f != nil && f.Checker != want {
			t.Errorf("%s: got %v, want a failure of the kind %q", steps, f, want)
		}
	}
}
