// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/test/internal/soak/judge"
)

// A witness owns the event log and passes the events to the judge. The agents on all nodes
// append to the same file, so the file has all events in a single order.
type witness struct {
	out, in *os.File

	mu         sync.Mutex
	unread     []byte            // an incomplete last line; guarded by mu
	judge      *judge.Judge      // guarded by mu
	violations []judge.Violation // guarded by mu
}

func newWitness(dir string) (*witness, error) {
	path := filepath.Join(dir, "events")
	out, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, fmt.Errorf("soak: create the event log: %w", err)
	}
	in, err := os.Open(path)
	if err != nil {
		_ = out.Close()
		return nil, fmt.Errorf("soak: open the event log: %w", err)
	}
	return &witness{out: out, in: in, judge: judge.New(layout)}, nil
}

func (w *witness) close() {
	_ = w.out.Close()
	_ = w.in.Close()
}

// record appends an event to the log.
func (w *witness) record(kind judge.Kind, node, resource, detail string) {
	e := judge.Event{
		Time:     time.Now().Format("15:04:05.000"),
		Kind:     kind,
		Node:     node,
		Resource: resource,
		Detail:   strings.ReplaceAll(detail, "\n", " "),
	}
	if _, err := fmt.Fprintln(w.out, e); err != nil {
		w.recordViolation("lab", err)
	}
}

// recordViolation records a violation that the judge cannot detect from the event log.
func (w *witness) recordViolation(check string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.violations = append(w.violations, judge.Violation{Guarantee: check, Text: err.Error()})
}

// catchUp passes new events from the log to the judge. The caller must hold mu.
func (w *witness) catchUp() {
	data, err := io.ReadAll(w.in)
	if err != nil {
		w.violations = append(w.violations, judge.Violation{Guarantee: "lab", Text: err.Error()})
	}
	w.unread = append(w.unread, data...)
	complete := bytes.LastIndexByte(w.unread, '\n') + 1
	for line := range strings.Lines(string(w.unread[:complete])) {
		e, err := judge.ParseEvent(line)
		if err != nil {
			w.violations = append(w.violations, judge.Violation{Guarantee: "lab", Text: err.Error()})
		}
		for _, v := range w.judge.Observe(e) {
			v.Text = e.Time + " " + v.Text
			w.violations = append(w.violations, v)
		}
	}
	w.unread = w.unread[complete:]
}

func (w *witness) holders(resource string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.catchUp()
	return w.judge.Holders(resource)
}

// checkServicesRunning returns an error unless every service is running.
func (w *witness) checkServicesRunning() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.catchUp()
	if missing := w.judge.Missing(); len(missing) > 0 {
		return fmt.Errorf("not running: %s", strings.Join(missing, ", "))
	}
	return nil
}

// endRound marks the end of a test round in the event log, and returns the violations found in that
// round.
func (w *witness) endRound() []judge.Violation {
	w.record(judge.Rest, judge.None, judge.None, judge.None)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.catchUp()
	found := w.violations
	w.violations = nil
	return found
}
