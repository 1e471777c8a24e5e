// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

func (s *session) watchHolds() lrmd.HoldWatch {
	s.t.Helper()
	w, err := s.Executor.WatchHolds(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = w.Close() })
	return w
}

func (s *session) nextUpdate(w lrmd.HoldWatch) hold.Update {
	s.t.Helper()
	ev, err := w.Next(s.ctx)
	if err != nil || ev.Update == nil {
		s.t.Fatalf("got the event %+v and the error %v, want an update", ev, err)
	}
	return *ev.Update
}

func (s *session) seal(w lrmd.HoldWatch, tag string) hold.Update {
	s.t.Helper()
	if err := s.Executor.Seal(s.ctx, tag); err != nil {
		s.t.Fatal(err)
	}
	u := s.nextUpdate(w)
	if u.Tag != tag || u.Seal == "" || u.Resource != "" {
		s.t.Fatalf("got the update %+v, want a seal with the tag %s", u, tag)
	}
	return u
}

func testPermitsAndHolds(t *testing.T, s *session) {
	s.Double.Answer("start", exitedWith(0))
	s.Double.Answer("stop", exitedWith(0))
	w, active := s.watchHolds(), []hold.Hold{{Resource: "web"}}
	start := Op("web", "start", 0)
	start.Permit = hold.Permit{Seal: s.seal(w, "first").Seal, Position: 4}
	call := s.execute(start)
	if u := s.nextUpdate(w); u.Position != 4 || !slices.Equal(u.Holds, active) {
		t.Errorf("got the update %+v after a start, want position 4 and the holds %v", u, active)
	}
	if res := s.next(lrmd.OnlyResults(w)); res.CallID != call {
		t.Errorf("got the result %+v, want that of the start", res)
	}
	if u := s.seal(w, "second"); !slices.Equal(u.Holds, active) {
		t.Errorf("the seal lists the holds %v, want %v", u.Holds, active)
	}
	late := Op("db", "start", 0)
	late.Permit = hold.Permit{Seal: start.Permit.Seal, Position: 5}
	if _, err := s.Executor.Execute(s.ctx, late); !errors.Is(err, hold.ErrExpired) {
		t.Errorf("a start under the old seal returned %v, want %v", err, hold.ErrExpired)
	}
	if err := s.Executor.Pin(s.ctx, late.Permit, "db", "node2"); !errors.Is(err, hold.ErrExpired) {
		t.Errorf("a pin under the old seal returned %v, want %v", err, hold.ErrExpired)
	}
	s.execute(Op("web", "stop", 0))
	if u := s.nextUpdate(w); u.Resource != "web" || len(u.Holds) > 0 {
		t.Errorf("got the update %+v after a stop, want no holds of web", u)
	}
	s.next(lrmd.OnlyResults(w))
	if again := s.execute(start); again != call {
		t.Errorf("a retry of the start got the call ID %d, want %d", again, call)
	}
}
