// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"crypto/rand"
	"fmt"
	"sort"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
)

// Limits on the changes that are kept for resuming watches.
const (
	maxHistory      = 4096
	maxHistoryBytes = 16 << 20
)

// changeHistory holds the most recent changes, so that watches can be resumed. Recording
// starts with the first watch.
//
// A version number alone does not identify a document, because three events can cause a number to be reused.
// First, a restarted daemon continues from the stored version, but with an empty status section. Second, each
// partition increments the version independently. Third, an administrator can restore an older document. Each of
// these events therefore starts a new sequence of documents, called a line (see [cib.Change]). Within one line,
// versions only increase.
type changeHistory struct {
	run   string // identifies this process
	lines int
	// The field named "before" describes the state of the document just before the oldest recorded change.
	before queuedChange
	list   []queuedChange
	bytes  int
}

func (p *changeHistory) isRecording() bool { return p.lines > 0 }

// startLine clears the history and starts a new sequence of versions (see [cib.Change.Line]). The
// argument describes the first document of the sequence.
func (p *changeHistory) startLine(state queuedChange) {
	if p.run == "" {
		p.run = rand.Text()
	}
	p.lines++
	state.Patchset, state.Snapshot, state.Line = nil, nil, p.line()
	p.before, p.list, p.bytes = state, nil, 0
}

func (p *changeHistory) line() string { return fmt.Sprintf("%s.%d", p.run, p.lines) }

// add records a change. It returns the ID of the sequence of versions that the change belongs to
// (see [cib.Change.Line]).
func (p *changeHistory) add(ch queuedChange) string {
	last := &p.before
	if len(p.list) > 0 {
		last = &p.list[len(p.list)-1]
	}
	if ch.Snapshot != nil || ch.Version.Compare(last.Version) <= 0 {
		p.startLine(ch)
		return p.before.Line
	}
	ch.Line = last.Line
	p.list = append(p.list, ch)
	p.bytes += ch.size()
	for len(p.list) > maxHistory || p.bytes > maxHistoryBytes {
		p.before = p.list[0]
		p.bytes -= p.before.size()
		p.before.Patchset = nil
		p.list[0] = queuedChange{}
		p.list = p.list[1:]
	}
	return ch.Line
}

// changesAfter returns the recorded changes that a client has missed. The argument is the latest change that the
// client has received. The second result describes the document that the client has. The third result is false if
// the client's latest change is not in the history.
func (p *changeHistory) changesAfter(last cib.Change) (changes []queuedChange, state queuedChange, known bool) {
	if last.Line == "" || last.Line != p.before.Line {
		return nil, queuedChange{}, false
	}
	if last.Version == p.before.Version {
		return p.list, p.before, true
	}
	at := sort.Search(len(p.list), func(i int) bool { return p.list[i].Version.Compare(last.Version) >= 0 })
	if at == len(p.list) || p.list[at].Version != last.Version {
		return nil, queuedChange{}, false
	}
	return p.list[at+1:], p.list[at], true
}

// Watch implements cib.Store.
func (e *Engine) Watch(ctx context.Context) (cib.Watch, error) {
	return e.WatchAfter(ctx, cib.Change{})
}

// WatchAfter implements cib.Resumer.
func (e *Engine) WatchAfter(ctx context.Context, last cib.Change) (cib.Watch, error) {
	w, _, err := e.watchFrom(ctx, last, true)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (e *Engine) watchAll(ctx context.Context) (*watcher, error) {
	w, _, err := e.watchFrom(ctx, cib.Change{}, true)
	return w, err
}

// watchFrom resumes a watch after the last change that a client received. It also returns the sequence
// number of the document that the client already has.
//
// If the watch cannot be resumed, it starts with a snapshot, and the returned sequence number is 0. A watch cannot
// be resumed if the client has missed too many changes. An unprivileged user also cannot resume a watch if ACLs
// were enabled when the last received change was made.
func (e *Engine) watchFrom(ctx context.Context, last cib.Change, privileged bool) (w *watcher, from uint64, err error) {
	err = e.runInLoop(ctx, func() {
		p := e.current.Load()
		e.watch.mu.Lock()
		defer e.watch.mu.Unlock()
		now := queuedChange{cib.Change{Version: p.version}, p.seq, acl.Enabled(p.root)}
		if !e.watch.history.isRecording() {
			e.watch.history.startLine(now)
		}
		changes, state, known := e.watch.history.changesAfter(last)
		if known && len(changes) < e.cfg.WatchQueue/2 && (privileged || !state.aclsOn) {
			w, from = e.watch.addLocked(append([]queuedChange{}, changes...)...), state.seq
			return
		}
		now.Snapshot, now.Line = p.text(), e.watch.history.before.Line
		w = e.watch.addLocked(now)
	})
	return w, from, err
}

// WatchAfter implements cib.Resumer.
func (s *userStore) WatchAfter(ctx context.Context, last cib.Change) (cib.Watch, error) {
	if s.user.Privileged() {
		return s.Engine.WatchAfter(ctx, last)
	}
	if _, err := s.current.Load().viewFor(s.user); err != nil {
		return nil, err
	}
	w, from, err := s.watchFrom(ctx, last, false)
	if err != nil {
		return nil, err
	}
	return &userWatch{all: w, engine: s.Engine, user: s.user, seq: from}, nil
}
