// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengined

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/clock"
)

const testCIB = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="one"/></nodes>
<resources>
  <group id="shop">
    <primitive id="disk" class="ocf" provider="quorate" type="Dummy">
      <meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive>
    <primitive id="web" class="ocf" provider="quorate" type="Dummy"/>
  </group>
  <primitive id="banned" class="ocf" provider="quorate" type="Dummy"/>
  <primitive id="batch" class="ocf" provider="quorate" type="Dummy"/>
  <primitive id="remote" class="ocf" provider="quorate" type="Dummy"/>
  <clone id="caches"><primitive id="cache" class="ocf" provider="quorate" type="Dummy"/></clone>
</resources>
<constraints>
  <rsc_location id="ban" rsc="banned" node="one" score="-INFINITY"/>
  <rsc_location id="later" rsc="batch"><rule id="r" score="-INFINITY">
    <date_expression id="d" operation="lt" end="2030-01-02"/></rule></rsc_location>
  <rsc_ticket id="t" rsc="remote" ticket="main"/>
</constraints>
</configuration>
<status><node_state id="1" uname="one" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// A slowClock stands still, except that each diagnosis takes one second.
type slowClock struct {
	clock.Clock
	now  time.Duration
	runs int
}

func (c *slowClock) Now() time.Duration { return c.now }

func (c *slowClock) Wall() time.Time {
	c.runs++
	c.now += time.Second
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
}

func newDiagnoser(text *string) (*diagnoser, *slowClock) {
	c := &slowClock{}
	return &diagnoser{clock: c, log: slog.New(slog.DiscardHandler), query: func(context.Context) ([]byte, error) {
		if *text == "" {
			return nil, errors.New("cibd is down")
		}
		return []byte(*text), nil
	}}, c
}

func TestConditionsTellIntendedStopsFromOutages(t *testing.T) {
	d, _ := newDiagnoser(new(testCIB))
	var got []string
	for _, c := range d.conditions(t.Context()).Resources {
		got = append(got, c.Service+"/"+c.Resource+" "+c.Condition)
	}
	want := []string{
		"shop/disk stopped", "shop/web stopped", "banned/banned down", "batch/batch scheduled", "remote/remote stopped",
		"caches/cache starting",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestScrapesRunTheSchedulerSparingly(t *testing.T) {
	text := testCIB
	d, c := newDiagnoser(&text)
	changed := strings.Replace(testCIB, "Stopped", "Started", 1)
	for _, step := range []struct {
		what   string
		after  time.Duration
		cib    string
		runs   int
		failed bool
	}{
		{"the first scrape", 0, testCIB, 1, false},
		{"an unchanged CIB", 30 * time.Second, testCIB, 1, false},
		{"an old result", 30 * time.Second, testCIB, 2, false},
		{"a change soon after a run", 8 * time.Second, changed, 2, false},
		{"a change after the rest", time.Second, changed, 3, false},
		{"an outage of cibd", 10 * time.Second, "", 3, true},
		{"an invalid CIB", 0, "<cib", 4, true},
	} {
		c.now, text = c.now+step.after, step.cib
		if got := d.conditions(t.Context()); c.runs != step.runs || got.Failed != step.failed {
			t.Errorf("%s: got %d runs and failed=%t, want %d and %t", step.what, c.runs, got.Failed, step.runs, step.failed)
		}
	}
}

// An expiringContext is canceled after its error has been read a number of times.
type expiringContext struct {
	context.Context //nolint:containedctx // This type is a context itself.
	left            int
}

func (c *expiringContext) Err() error {
	if c.left--; c.left < 0 {
		return context.DeadlineExceeded
	}
	return nil
}

func TestTimeoutNeverYieldsWrongConditions(t *testing.T) {
	// Only a second scheduler run shows that the last resource is waiting for its date.
	text := strings.NewReplacer(`name="stonith-enabled"`, `name="symmetric-cluster"`, `rsc="batch"`, `rsc="caches"`,
		`<rule id="r" score="-INFINITY">`, `<rule id="r" score="0">`, `operation="lt" end`, `operation="gt" start`,
		`</cluster_property_set>`, `<nvpair id="o2" name="stonith-enabled" value="false"/></cluster_property_set>`).Replace(testCIB)
	for checks := 0; ; checks++ {
		ctx := &expiringContext{t.Context(), checks}
		got, err := diagnose(ctx, []byte(text), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
		if err == nil && (len(got) != 6 || got[5].Condition != "scheduled") {
			t.Fatalf("with a timeout after %d checks: got %v and no error", checks, got)
		}
		if ctx.left >= 0 {
			return
		}
	}
}
