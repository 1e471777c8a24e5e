// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

func TestConditionsForAcceptingLateFencingResult(t *testing.T) {
	const ordered, joined, answered = 10, 20, 30 // seconds
	tests := []struct {
		name                string
		used, missed, left  time.Duration
		active, heard, want bool
	}{
		{name: "lost before the answer", used: 5, left: 29, want: true},
		{name: "lost after the answer", used: 5, left: 31, want: true},
		{name: "lost long before the answer", used: 5, left: 22},
		{name: "lost long after the answer", used: 5, left: 41},
		{name: "heard after the answer", used: 5, left: 31, heard: true},
		{name: "given a resource", used: 25, left: 29},
		{name: "given a resource after the answer", used: 31, left: 32},
		{name: "orders missed before the join", used: 5, missed: 15, left: 29, want: true},
		{name: "orders missed after the join", used: 5, missed: 25, left: 29},
		{name: "not known to be empty", used: 5, left: 29, active: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := (&Registry{}).Get("1")
			r.Apply(RingEntered, 0)
			r.SetController(messaging.MemberID{Node: 1, Client: 1}, 0)
			r.Joined(joined * time.Second)
			r.FenceLate(Report{LeaveBy: (answered + 10) * time.Second}, ordered*time.Second, answered*time.Second)
			if r.ConfirmLate(!tt.active, answered*time.Second) {
				t.Fatal("a node that is present counts as fenced")
			}
			r.MayGetResources(tt.used * time.Second)
			r.MayHaveMissedOrders(tt.missed * time.Second)
			if tt.heard {
				r.Heard()
			}
			r.Depart(ControllerUnreachable, tt.left*time.Second)
			r.Depart(RingLeft, tt.left*time.Second)
			got := r.ConfirmLate(!tt.active, max(tt.left, answered)*time.Second)
			if got != tt.want || r.IsFenced() != tt.want {
				t.Errorf("ConfirmLate returned %t in state %s, want %t", got, r.State(), tt.want)
			}
		})
	}
}

func TestReturningNodeGetsGracePeriod(t *testing.T) {
	r := (&Registry{}).Get("1")
	r.Apply(RingEntered, 0)
	r.SetController(messaging.MemberID{Node: 1, Client: 1}, 0)
	r.Depart(ControllerUnreachable, time.Second)
	r.Depart(RingLeft, time.Second)
	r.Apply(RingEntered, time.Minute)
	if left := r.GraceLeft(time.Minute+time.Second, 3*time.Second); left != 2*time.Second {
		t.Errorf("GraceLeft = %v, want 2s", left)
	}
}

func TestLateFencingResultRequiresProbeAfterReboot(t *testing.T) {
	for events, want := range map[string]bool{
		"order reboot join probe":         true,
		"order reboot join":               false,
		"order reboot probe join":         false,
		"order restart join probe":        false,
		"migrate reboot join probe":       false,
		"order reboot join order probe":   false,
		"order reboot join probe order":   false,
		"migrate order reboot join probe": false,
	} {
		r, now := (&Registry{}).Get("1"), time.Second
		enter := func(boot string) {
			r.Apply(RingEntered, now)
			r.SetController(messaging.MemberID{Node: 1, Client: 1}, now)
			r.Identify(Introduction{Boot: boot}, now)
		}
		leave := func() {
			r.Depart(ControllerUnreachable, now)
			r.Depart(RingLeft, now)
		}
		steps := map[string]func(){
			"order":   func() { r.MayGetResources(now) },
			"migrate": func() { r.MayGetMigration(now) },
			"probe":   r.BeginProbe,
			"join":    func() { r.Joined(now) },
			"restart": func() { leave(); enter("first") },
			"reboot":  func() { leave(); enter("second") },
		}
		enter("first")
		for event := range strings.FieldsSeq(events) {
			now += time.Second
			steps[event]()
		}
		leave()
		r.FenceLate(Report{LeaveBy: time.Minute}, time.Second, now)
		if got := r.ConfirmLate(true, now); got != want {
			t.Errorf("after %q, ConfirmLate returned %t, want %t", events, got, want)
		}
	}
}

func TestBootIDFromPeerNeverReplacesObservedBootID(t *testing.T) {
	for observed, want := range map[Introduction]string{{}: "told", {Boot: "seen"}: "seen", {Run: "no boot ID"}: ""} {
		r := (&Registry{}).Get("1")
		if observed != (Introduction{}) {
			r.Identify(observed, 0)
		}
		r.LearnBoot("told")
		if got := r.LastBoot(); got != want {
			t.Errorf("after %+v, the boot is %q, want %q", observed, got, want)
		}
	}
}
