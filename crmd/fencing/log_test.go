// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strconv"
	"testing"
	"time"
)

var wall = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func TestHistoryIsBounded(t *testing.T) {
	l := NewLog()
	for i := range 3 * MaxHistory {
		l.Record(0, Event{ID: strconv.Itoa(i), Target: "n", State: StateSuccess})
	}
	if got := l.History(""); len(got) != MaxHistory || got[0].ID != strconv.Itoa(3*MaxHistory-1) {
		t.Errorf("%d events, newest %s", len(got), got[0].ID)
	}
	l.Clear("n")
	if got := l.History("*"); len(got) != 0 {
		t.Errorf("%d events after clearing", len(got))
	}
}

func TestLogsAgreeOnTheResultInAnyOrder(t *testing.T) {
	ascending := []Event{
		{ID: "a", State: StatePending},
		{ID: "a", State: StateFailed, Abandoned: true, Completed: wall.Add(time.Hour)},
		{ID: "a", State: StateFailed, Completed: wall.Add(time.Minute)},
		{ID: "a", State: StateSuccess, Completed: wall},
	}
	for i, strong := range ascending {
		for _, weak := range ascending[:i] {
			one, other := NewLog(), NewLog()
			one.Record(0, weak)
			other.Record(0, strong)
			if one.KnowsMore(other.History("")) || !other.KnowsMore(one.History("")) || other.Record(0, weak) {
				t.Errorf("%+v does not supersede %+v", strong, weak)
			}
			one.Merge(other.History(""))
			if want := []Event{strong}; !slices.Equal(one.History(""), want) || !slices.Equal(other.History(""), want) {
				t.Errorf("the histories are %+v and %+v, want %+v", one.History(""), other.History(""), want)
			}
		}
	}
}

func TestOnlyTheClustersOwnFailuresDelayAFencing(t *testing.T) {
	failure := Event{Target: "N", Action: "reboot", Client: Controller + ".1", State: StateFailed}
	for name, tc := range map[string]struct {
		change func(*Event)
		want   time.Duration
	}{
		"third failure":        {func(*Event) {}, 4 * time.Second},
		"administrator's test": {func(e *Event) { e.Client = "stonith_admin" }, 2 * time.Second},
		"unfencing":            {func(e *Event) { e.Action = "on" }, 2 * time.Second},
		"withdrawal":           {func(e *Event) { e.Cause = string(Withdrawn) }, 2 * time.Second},
		"abandoned operation":  {func(e *Event) { e.Abandoned = true }, 2 * time.Second},
		"success":              {func(e *Event) { e.State = StateSuccess }, 0},
	} {
		l, e := NewLog(), failure
		for _, e.ID = range []string{"1", "2"} {
			l.Record(0, e)
		}
		e.ID = "3"
		tc.change(&e)
		l.Record(0, e)
		if got, _ := l.Pause(0, "off", "n"); got != tc.want {
			t.Errorf("after the %s, the pause is %v, want %v", name, got, tc.want)
		}
	}
}

// The agent of a lost runner may still switch the target on, so a fencing has to wait for it.
func TestPowerOnIsRememberedAfterItsRunnerIsLost(t *testing.T) {
	l := NewLog()
	job := Job{ID: "a", Target: "N", Action: "on", Timeout: time.Minute, Devices: []string{"x", "y"}}
	l.Note(time.Second, Status{Job: job, Phase: Running})
	l.ForgetJobs()
	if got, want := l.SwitchedOnBy("n"), time.Minute+time.Second; got != want || len(l.Jobs()) > 0 {
		t.Errorf("the action ends by %v, want %v; the jobs are %v", got, want, l.Jobs())
	}
	l.Record(0, job.Event(StateSuccess))
	if got := l.SwitchedOnBy("n"); got != 0 {
		t.Errorf("after its success, the action ends by %v", got)
	}
}
