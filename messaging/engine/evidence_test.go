// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"errors"
	"log/slog"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// A patientLab is a ring of three nodes with a token timeout of 10 s that tolerates a silence of 22 s.
type patientLab struct {
	*conformance.Lab
	t   *testing.T
	mu  sync.Mutex
	log bytes.Buffer // guarded by mu
}

func withPatientLab(t *testing.T, tune func(*engine.Config), test func(t *testing.T, l *patientLab)) {
	synctest.Test(t, func(t *testing.T) {
		l := &patientLab{Lab: conformance.NewLab(t, 3), t: t}
		l.Log = slog.New(slog.NewTextHandler(&lockedWriter{mu: &l.mu, w: &l.log}, nil))
		l.Tune = func(c *engine.Config) {
			c.Totem.Token, c.Totem.Patience, c.Link = 10*time.Second, 12*time.Second, link.DefaultConfig(10*time.Second)
			c.Link.CheckLoss, c.Link.Tolerance = true, 22*time.Second
			if tune != nil {
				tune(c)
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		<-time.After(time.Second) // simulated time, here and below
		test(t, l)
	})
}

func (l *patientLab) isolateNode3() {
	cut := conformance.AddrOf(3)
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == cut || dst == cut })
}

// awaitSilence returns evidence about the next silence that node 1 reports.
func (l *patientLab) awaitSilence() messaging.Evidence {
	l.t.Helper()
	w, err := l.Nodes[1].Bus.WatchSilence(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	defer w.Close()
	for {
		list, err := w.Next(l.t.Context())
		if err != nil {
			l.t.Fatal(err)
		}
		if len(list) > 0 {
			return messaging.Evidence{Node: list[0].Node, Period: list[0].Period, Source: messaging.EvidencePowerOff, Detail: "plug\n3"}
		}
	}
}

func (l *patientLab) report(e messaging.Evidence, want error) {
	l.t.Helper()
	if err := l.Nodes[1].Bus.ReportGone(l.t.Context(), e); !errors.Is(err, want) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.t.Fatalf("the report returned %v, want %v:\n%s", err, want, &l.log)
	}
}

func (l *patientLab) wantLog(text string, times int) {
	l.t.Helper()
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := strings.Count(l.log.String(), text); n != times {
		l.t.Errorf("the log has %q %d times, want %d:\n%s", text, n, times, &l.log)
	}
}

// refuse passes "port unreachable" errors about node 3 to node 1 for a period.
func (l *patientLab) refuse(period time.Duration, tell func(*engine.Engine, int, netip.Addr)) {
	for range period / (100 * time.Millisecond) {
		tell(l.Nodes[1].Engine, 0, conformance.AddrOf(3))
		<-time.After(100 * time.Millisecond)
	}
}

func TestEvidenceRemovesSilentMemberOnAllSurvivors(t *testing.T) {
	withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
		began := time.Now()
		l.isolateNode3()
		l.report(l.awaitSilence(), nil)
		l.Await(2, true, 1, 2)
		if took := time.Since(began); took > 1200*time.Millisecond {
			t.Errorf("the removal took %s", took)
		}
		wantKeys(t, l.Lab, 2, "runtime.members.3.evidence", map[string]string{"runtime.members.3.evidence": "power_off: plug 3"})
		l.wantLog(`node=3 name=node3 evidence=power_off detail="plug 3" witness=1`, 2)

		// The next loss has no evidence.
		l.Hub.SetDrop(nil)
		l.AwaitWhole()
		l.isolateNode3()
		if took := l.Await(2, true, 1, 2); took < 21*time.Second {
			t.Errorf("a silent node was removed after %s", took)
		}
		wantKeys(t, l.Lab, 2, "runtime.members.3.evidence", map[string]string{})
	})
}

// This test checks that the survivors wait for the quorum lease of a node that was removed on wrong evidence.
func TestEvidenceDoesNotShortenQuorumLease(t *testing.T) {
	withPatientLab(t, func(c *engine.Config) { c.Lease = 15 * time.Second }, func(t *testing.T, l *patientLab) {
		l.isolateNode3()
		l.report(l.awaitSilence(), nil)
		l.Await(1, true, 1, 2)
		if l.Nodes[3].View().Quorate {
			t.Error("the survivors use their new ring while the isolated node still has quorum")
		}
		l.wantLog("witness=1", 2)
	})
}

func TestEvidenceAboutEarlierSilenceIsRefused(t *testing.T) {
	withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
		l.isolateNode3()
		old := l.awaitSilence()
		l.Hub.SetDrop(nil)
		<-time.After(time.Second)
		l.report(old, messaging.ErrStale)
		l.isolateNode3()
		current := l.awaitSilence()
		l.report(old, messaging.ErrStale)
		current.Source = "Power off"
		l.report(current, messaging.ErrInvalid)
	})
}

func TestSurvivedPauseIsReportedWithItsLength(t *testing.T) {
	withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
		ring := l.Nodes[1].View().Ring
		for _, pause := range []time.Duration{15 * time.Second, 2 * time.Second} {
			l.isolateNode3()
			<-time.After(pause)
			l.Hub.SetDrop(nil)
			<-time.After(5 * time.Second)
		}
		if now := l.Nodes[1].View().Ring; now != ring {
			t.Errorf("the ring changed from %s to %s", ring, now)
		}
		l.wantLog(`silent and has recovered" self=1 node=3 name=node3 for=15`, 1)
		keys, err := l.Nodes[1].Bus.Cmap(t.Context(), "stats.pause.")
		if err != nil || len(keys) != 3 || keys[0].Key != "stats.pause.3.delay" || keys[1].Value != "22000" {
			t.Fatalf("%v, %v", keys, err)
		}
		if ms, _ := strconv.ParseFloat(keys[0].Value, 64); ms < 15000 || ms > 15400 {
			t.Errorf("the longest pause was %v ms, want 15 s", ms)
		}
	})
}

func TestClosedPortIsEvidenceUnlessDisabledOrDoubtful(t *testing.T) {
	for name, tc := range map[string]struct {
		isDisabled bool
		tell       func(*engine.Engine, int, netip.Addr)
		removals   int
	}{
		"from the peer": {false, (*engine.Engine).Refused, 2},
		"disabled":      {true, (*engine.Engine).Refused, 0},
		"from a router": {false, (*engine.Engine).Rejected, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withPatientLab(t, func(c *engine.Config) { c.Link.IgnoreRefusals = tc.isDisabled }, func(t *testing.T, l *patientLab) {
				l.refuse(3*time.Second, tc.tell) // the errors mean nothing while the node is heard
				l.isolateNode3()
				l.refuse(900*time.Millisecond, tc.tell)
				l.wantLog("peer silent", 0)
				l.refuse(400*time.Millisecond, tc.tell)
				l.wantLog("evidence=port_closed", tc.removals)
				l.wantLog("peer silent", tc.removals/2)
			})
		})
	}
}

func TestRestartedMemberIsReplacedAtOnce(t *testing.T) {
	withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
		l.Kill(3)
		<-time.After(5 * time.Second)
		l.Hub.SetDrop(nil)
		l.Start(3)
		if took := l.Await(3, true, 1, 2, 3); took > time.Second {
			t.Errorf("the ring formed after %s", took)
		}
		l.wantLog("node=3 name=node3 evidence=new_boot", 2)
		l.wantLog("has recovered", 0)
	})
}
