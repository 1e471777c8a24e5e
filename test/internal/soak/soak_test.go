// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/internal/soak/judge"
)

var (
	seed    = flag.Uint64("soak.seed", 1, "seed of the random rounds")
	minutes = flag.Float64("soak.minutes", 5, "how long to begin new rounds")
	overlap = flag.Float64("soak.overlap", 0.6, "probability that another step joins a round")
	token   = flag.Duration("soak.token", 3*time.Second, "token timeout of the ring")
	script  = flag.String("soak.script", "", "play these rounds instead of random ones")
)

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

func TestSoakScriptRoundTrip(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 200 {
		want := randomRound(rng, 0.6)
		got, err := parseScript(want.String())
		if err != nil || len(got) != 1 || !slices.Equal(got[0], want) {
			t.Fatalf("%v is parsed as %v: %v", want, got, err)
		}
	}
	for _, bad := range []string{"", "explode", "freeze node=node9", "freeze hold=long", "freeze &"} {
		if _, err := parseScript(bad); err == nil {
			t.Errorf("the invalid script %q was accepted", bad)
		}
	}
}

func startLab(t *testing.T) *lab.Lab {
	t.Helper()
	tier.RequireFull(t)
	if why := lab.Missing(); why != "" {
		t.Fatal(why)
	}
	l, err := lab.Start(t.Context(), lab.Options{Nodes: len(layout.Nodes) + 1, Image: os.Getenv("E2E_IMAGE")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(); err != nil {
			t.Error(err)
		}
	})
	return l
}

func startCluster(t *testing.T, l *lab.Lab, token time.Duration) *cluster {
	t.Helper()
	c, err := newCluster(t.Context(), l, token)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	if !report(t, c, "setup", c.finishRound(t.Context())) {
		t.FailNow()
	}
	return c
}

// report fails the test and saves the logs if any guarantee was violated. It returns true
// if there were no violations.
func report(t *testing.T, c *cluster, name string, violations []judge.Violation) bool {
	t.Helper()
	if len(violations) == 0 {
		return true
	}
	for _, v := range violations {
		t.Errorf("%s: %s", v.Guarantee, v.Text)
	}
	dir, err := os.MkdirTemp(os.Getenv("E2E_LOGS"), "quorate-soak-"+name+"-")
	if err != nil {
		t.Fatal(err)
	}
	events, err := os.ReadFile(c.witness.in.Name())
	err = errors.Join(err, os.WriteFile(filepath.Join(dir, "events.txt"), events, 0o644), c.lab.SaveLogs(t.Context(), dir))
	t.Logf("logs: %s", dir)
	if err != nil {
		t.Error(err)
	}
	return false
}

func TestSoak(t *testing.T) {
	var scripted []round
	if *script != "" {
		var err error
		if scripted, err = parseScript(*script); err != nil {
			t.Fatal(err)
		}
	}
	l := startLab(t)
	c := startCluster(t, l, *token)
	rng := rand.New(rand.NewPCG(*seed, 0))
	deadline := time.Now().Add(time.Duration(*minutes * float64(time.Minute)))
	for i := 0; i < len(scripted) || scripted == nil && time.Now().Before(deadline); i++ {
		if c == nil {
			c = startCluster(t, l, *token)
		}
		r := randomRound(rng, *overlap)
		if scripted != nil {
			r = scripted[i]
		}
		t.Logf("round %d at %s: %v", i+1, time.Now().Format(time.TimeOnly), r)
		c.runRound(t.Context(), r)
		if !report(t, c, "round"+strconv.Itoa(i+1), c.finishRound(t.Context())) {
			c.close() // Discard the damaged cluster, so that it does not affect later rounds.
			c = nil
		}
	}
}

// This test checks that the faults of the power switch's status reach the cluster. Both pauses are shorter than the token
// timeout, so only evidence can get the node fenced.
func TestWrongEvidenceCostsOneFencingAndLateEvidenceNone(t *testing.T) {
	c := startCluster(t, startLab(t), 30*time.Second)
	for _, tc := range []struct {
		step     step
		fencings int
	}{
		{step{kind: "late-status", node: "node2", hold: 4 * time.Second}, 0},
		{step{kind: "wrong-status", node: "node2", hold: 15 * time.Second}, 1},
	} {
		lies := c.lies.Load()
		c.runRound(t.Context(), round{tc.step})
		if !report(t, c, tc.step.kind, c.finishRound(t.Context())) {
			return
		}
		removals := strings.Count(c.lab.Node(1).Journal(t.Context()), "name=node2 evidence=power_off")
		if fencings := len(c.lab.Fence().Records()); c.lies.Load() == lies || removals != tc.fencings || fencings != tc.fencings {
			t.Errorf("%s: %d wrong answers, %d removals on evidence and %d fencings; want a wrong answer and %d of the others",
				tc.step.kind, c.lies.Load()-lies, removals, fencings, tc.fencings)
		}
	}
}

// Each test case violates one guarantee without the cluster's knowledge, and the judge
// must detect the violation.
func TestSabotageIsDetectedByTheChecker(t *testing.T) {
	c := startCluster(t, startLab(t), *token)
	holder := func() string { return cmp.Or(c.witness.holders("vm")...) }
	for _, tc := range []struct {
		guarantee string
		sabotage  func(ctx context.Context)
	}{
		{"G1", func(ctx context.Context) { // Start a second instance by hand.
			c.witness.record(judge.MayStop, judge.None, "vm", "sabotage")
			c.run(ctx, nextNode(holder()), "export OCF_RESKEY_service=vm; "+agentPath+" start; "+agentPath+" stop")
		}},
		{"G2", func(ctx context.Context) { // The power switch reports a successful fencing without cutting the power.
			c.lab.Fence().Lie(true)
			c.powerLoss(ctx, step{node: holder()})
			c.expectServices(ctx, recoveryLimit)
			c.lab.Fence().Lie(false)
		}},
		{"G3", func(ctx context.Context) { c.run(ctx, "node1", "stonith_admin --reboot node2") }},
		{"G4", func(ctx context.Context) { // Keep a service stopped.
			c.witness.record(judge.MayStop, judge.None, "vm", "sabotage")
			c.runOnAnyNode(ctx, "crm_resource -r vm --meta -p target-role -v Stopped && crm_resource --wait")
			c.expectServices(ctx, time.Second)
			c.runOnAnyNode(ctx, "crm_resource -r vm --meta -d target-role")
		}},
		{"G5", func(ctx context.Context) { // Delete an acknowledged write.
			c.write(ctx, 1)
			c.runOnAnyNode(ctx, "crm_attribute -s ledger -n write-1 -D")
		}},
	} {
		tc.sabotage(t.Context())
		violations := c.finishRound(t.Context())
		t.Logf("deliberate violation of %s: %v", tc.guarantee, violations)
		if !slices.ContainsFunc(violations, func(v judge.Violation) bool { return v.Guarantee == tc.guarantee }) {
			t.Errorf("the violation of %s was not detected", tc.guarantee)
		}
	}
}
