// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibro

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

const query = `<cib_command cib_op="cib_query" cib_callid="4" cib_callopt="4352"/>`

// A fakeStore returns a fixed document or error. Its watch ends when the channel of changes is closed.
type fakeStore struct {
	cib.Store
	text    string
	err     error
	changes chan struct{}
}

func (s *fakeStore) as(string) cib.Store { return s }

func (s *fakeStore) Do(context.Context, cib.Request) (cib.Result, error) {
	return cib.Result{Output: []byte(s.text)}, s.err
}

func (s *fakeStore) Watch(context.Context) (cib.Watch, error) { return s, nil }

func (*fakeStore) Close() error { return nil }

func (s *fakeStore) Next(ctx context.Context) (cib.Change, error) {
	select {
	case _, ok := <-s.changes:
		if ok {
			return cib.Change{}, nil
		}
		return cib.Change{}, cib.ErrCutOff
	case <-ctx.Done():
		return cib.Change{}, ctx.Err()
	}
}

func newSession(s *fakeStore) *session {
	return &session{store: s, queried: make(chan struct{}, 1), subscribe: func(bool) {}}
}

func TestOnlySBDGetsTheCIBWithoutItsSchema(t *testing.T) {
	for _, c := range []struct{ client, text, want string }{
		{"sbd:pcmk", `<cib epoch="1" validate-with="pacemaker-4.0"><status/></cib>`, "none"},
		{"sbd:pcmk", `<cib epoch="1"><status/></cib>`, "none"},
		{"other", `<cib epoch="1" validate-with="pacemaker-4.0"><status/></cib>`, "pacemaker-4.0"},
	} {
		s := newSession(&fakeStore{text: c.text})
		_, err1 := s.answer(t.Context(), []byte(`<c cib_op="register" cib_clientname="`+c.client+`"/>`), true)
		text, err2 := s.answer(t.Context(), []byte(query), true)
		reply, err3 := document.Parse(text)
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		root := document.At(reply, "cib_calldata", "cib")
		if document.Get(root, "validate-with") != c.want || document.Get(root, "epoch") != "1" || document.Get(reply, "cib_callid") != "4" {
			t.Errorf("%s gets %s", c.client, text)
		}
	}
}

func TestRefusalsAreAnsweredAndFailuresEndTheConnection(t *testing.T) {
	for _, c := range []struct {
		request string
		err     error
		want    string // "" if the connection must end
	}{
		{query, &cib.Error{Code: cib.CodeNoPriv}, `cib_rc="-13"/>`},
		{query, cib.ErrClosed, ""},
		{`<c cib_op="cib_erase"/>`, nil, `cib_rc="-95"/>`},
		{`<c cib_op="cib_query" cib_callopt="2" cib_section="//x"/>`, nil, `cib_rc="-95"/>`},
		{`<c`, nil, ""},
	} {
		text, err := newSession(&fakeStore{text: "<cib/>", err: c.err}).answer(t.Context(), []byte(c.request), true)
		if (err != nil) != (c.want == "") || !strings.Contains(string(text), c.want) {
			t.Errorf("%s with the error %v: got %s, %v", c.request, c.err, text, err)
		}
	}
}

func TestBufferLeavesRoomForTheCIBToGrow(t *testing.T) {
	for size, want := range map[int]int{10: minBuffer, minBuffer: growthFactor * minBuffer} {
		if got := (Service{(&fakeStore{text: strings.Repeat("x", size)}).as}).Buffer(); got != want {
			t.Errorf("a CIB of %d bytes gets a buffer of %d, want %d", size, got, want)
		}
	}
}

func TestNotificationsWaitForTheClientAndMissNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &fakeStore{text: "<cib/>", changes: make(chan struct{})}
		s := newSession(store)
		var sent atomic.Int32
		ended := make(chan error)
		go func() {
			ended <- s.notify(t.Context(), func(context.Context, []byte) error { sent.Add(1); return nil })
		}()
		wantAfter := func(d time.Duration, want int32) {
			t.Helper()
			<-time.After(d) // simulated time
			if got := sent.Load(); got != want {
				t.Fatalf("got %d notifications, want %d", got, want)
			}
		}
		for range 100 {
			store.changes <- struct{}{}
			wantAfter(time.Second, 1)
		}
		for range 2 {
			if _, err := s.answer(t.Context(), []byte(query), true); err != nil {
				t.Fatal(err)
			}
			wantAfter(2*notifyPause, 2)
		}
		close(store.changes)
		if err := <-ended; !errors.Is(err, cib.ErrCutOff) {
			t.Errorf("a lost watch ends the notifications with %v", err)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	f.Add(query, true)
	f.Add(`<c cib_op="noop"/>`, false)
	f.Add(`<c cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>`, true)
	f.Fuzz(func(t *testing.T, request string, wantsResponse bool) {
		if text, err := newSession(&fakeStore{text: "<cib/>"}).answer(t.Context(), []byte(request), wantsResponse); err == nil {
			if _, err := document.Parse(text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}
