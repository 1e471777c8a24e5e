// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pacemakerd

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/document"
)

const (
	sbdPing  = `<m crm_task="ping" crm_sys_from="17_sbd:pcmk" reference="r"/>`
	toolPing = `<m crm_task="ping" crm_sys_from="17_crmadmin" reference="r"/>`
)

// ping returns the state in the answer, and the age of its timestamp in seconds.
func ping(t *testing.T, s *session, request string) (state string, age int64) {
	t.Helper()
	text, err := s.answer(t.Context(), []byte(request))
	if err != nil {
		t.Fatal(err)
	}
	reply, err := document.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	e := document.At(reply, "crm_xml", "ping_response")
	stamp, _ := strconv.ParseInt(document.Get(e, "crm-timestamp"), 10, 64)
	return document.Get(e, "pacemakerd_state"), time.Now().Unix() - stamp
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestTimestampAdvancesOnlyWhileTheDaemonsAnswer(t *testing.T) {
	for title, c := range map[string]struct {
		takes       time.Duration
		err         error
		least, most int64
	}{
		"healthy": {most: 0},
		"slow":    {takes: 2 * time.Second, least: 1, most: 6},
		"dead":    {err: errors.New("refused"), least: 10, most: 10},
		"hung":    {takes: time.Hour, least: 10, most: 16},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			s := &session{isAdmin: true, Service: New(func(ctx context.Context) error {
				if time.Now().Equal(began) {
					return nil
				}
				select {
				case <-time.After(c.takes):
					return c.err
				case <-ctx.Done():
					return ctx.Err()
				}
			}, time.Now)}
			defer s.end()
			_, age := ping(t, s, sbdPing)
			for range 10 {
				<-time.After(time.Second) // simulated time
				_, age = ping(t, s, sbdPing)
			}
			if age < c.least || age > c.most {
				t.Errorf("%s: the timestamp is %d s old, want %d to %d", title, age, c.least, c.most)
			}
		})
	}
}

func TestOnlySBDStartsTheNodeAndLearnsOfItsStop(t *testing.T) {
	service := New(func(context.Context) error { return errors.New("stopped") }, time.Now)
	tool, impostor, sbd := &session{Service: service, isAdmin: true}, &session{Service: service}, &session{Service: service, isAdmin: true}
	service.BeginShutdown()
	if state, _ := ping(t, tool, toolPing); state != stateStopping {
		t.Errorf("got the state %s during the shutdown", state)
	}
	reported := service.CompleteShutdown(func() {})
	service.BeginShutdown()
	ping(t, tool, toolPing)
	ping(t, impostor, sbdPing)
	tool.end()
	impostor.end()
	if isClosed(service.Watched()) || isClosed(reported) || !service.Accepts() {
		t.Error("another client has been taken for sbd")
	}
	if state, age := ping(t, sbd, sbdPing); state != stateComplete || age > 60 {
		t.Errorf("sbd gets the state %s with the age %d", state, age)
	}
	if !isClosed(service.Watched()) || isClosed(reported) || service.Accepts() {
		t.Error("the service must refuse sbd's next watcher, and wait for the current one to disconnect")
	}
	sbd.end()
	if !isClosed(reported) {
		t.Error("the stop does not count as reported")
	}
}

func TestSBDLosesTheCIBBeforeItLearnsOfTheStop(t *testing.T) {
	service := New(func(context.Context) error { return nil }, time.Now)
	sbd := &session{Service: service, isAdmin: true}
	ping(t, sbd, sbdPing)
	reported := service.CompleteShutdown(func() {
		if state, _ := ping(t, sbd, sbdPing); state == stateComplete || service.Accepts() {
			t.Errorf("while the CIB is open, the state is %s, and new watchers are accepted = %t", state, service.Accepts())
		}
		sbd.end() // as without SBD_SYNC_RESOURCE_STARTUP
	})
	if !isClosed(reported) {
		t.Error("the service waits for a watcher that has left")
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(sbdPing)
	f.Add(`<m crm_task="quit"/>`)
	f.Fuzz(func(t *testing.T, request string) {
		s := &session{Service: New(func(context.Context) error { return nil }, time.Now)}
		defer s.end()
		if text, err := s.answer(t.Context(), []byte(request)); err == nil {
			if _, err := document.Parse(text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}
