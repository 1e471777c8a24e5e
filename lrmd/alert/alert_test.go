// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alert

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

// lineWriter is a log writer that sends each line to a channel, so that a test can wait for
// it.
type lineWriter chan string

func (l lineWriter) Write(p []byte) (int, error) {
	l <- string(bytes.TrimSpace(p))
	return len(p), nil
}

func script(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "agent")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAlertAgentFailureIsLogged(t *testing.T) {
	log := make(lineWriter, 10)
	r := New([]string{"PATH=/bin:/usr/bin"}, clock.Runtime(), slog.New(slog.NewTextHandler(log, nil)))
	r.user = func() (*syscall.Credential, error) { return nil, nil }
	out := filepath.Join(t.TempDir(), "out")
	a := lrmd.Alert{
		ID: "mail", Path: script(t, `echo "$CRM_alert_kind" >"$to"; exit 3`),
		Env: map[string]string{"CRM_alert_kind": "node", "to": out}, Timeout: time.Minute,
	}
	if err := r.Start(a); err != nil {
		t.Fatal(err)
	}
	if line := <-log; !strings.Contains(line, "alert=mail") || !strings.Contains(line, "exit_code=3") {
		t.Errorf("logged: %s", line)
	}
	if text, err := os.ReadFile(out); string(text) != "node\n" {
		t.Errorf("the agent saw %q, %v", text, err)
	}
	for _, bad := range []lrmd.Alert{{Path: "agent", Timeout: 1}, {Path: a.Path}} {
		if err := r.Start(bad); !errors.Is(err, lrmd.ErrInvalid) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

func TestAlertQueueIsBounded(t *testing.T) {
	log := make(lineWriter, 2*maxRunning)
	r := New(nil, clock.Runtime(), slog.New(slog.NewTextHandler(log, nil)))
	r.user = func() (*syscall.Credential, error) { return nil, nil }
	const taken = maxRunning + 3
	r.queueSlots = semaphore.NewWeighted(taken)
	gate := filepath.Join(t.TempDir(), "gate")
	if err := syscall.Mkfifo(gate, 0o600); err != nil {
		t.Fatal(err)
	}
	a := lrmd.Alert{ID: "slow", Path: script(t, "read line <"+gate+"; exit 1"), Timeout: time.Minute}
	for range taken {
		if err := r.Start(a); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Start(a); !errors.Is(err, lrmd.ErrBusy) {
		t.Errorf("starting an alert with a full queue returned %v", err)
	}
	var end sync.WaitGroup
	end.Go(func() {
		for range taken {
			<-log
		}
	})
	opened, err := os.OpenFile(gate, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	if _, err := opened.WriteString(strings.Repeat("\n", taken)); err != nil {
		t.Fatal(err)
	}
	end.Wait()
}
