// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/messaging"
)

// Timing of the CIB daemon.
const (
	writeTimeout  = 30 * time.Second
	snapshotEvery = 250 * time.Millisecond
)

// A cibDisk is the directory in which a node stores its CIB.
type cibDisk struct {
	// The replaced field is set when the disk is replaced, and cleared once the node has rejoined and the cluster has
	// settled.
	replaced bool

	stored    *etree.Element // nil on an empty disk
	mark      replica.Mark
	terms     []byte // the controller's file of fencing terms
	fullUntil time.Duration
}

// A cibSnapshot is the state that a CIB daemon saves so that it can resume after a
// restart. It does not survive a reboot.
type cibSnapshot struct {
	state *replica.Snapshot
	at    time.Duration
}

// A cibServer is a simulated CIB daemon. It runs the real replica code, but replaces the I/O code of
// package cib/engine with a model.
type cibServer struct {
	*process
	core    *replica.Core
	member  *member
	calls   map[uint64]func(cib.Result, error)
	lastID  uint64
	timers  map[string]*replica.StartTimer
	ticking bool
	changes uint64 // the replica's change count at the last snapshot
	unsaved *replica.Persist
	saving  bool
	failing bool // the last attempt to store the document failed
	watcher func(*replica.Publish)
}

func startCIB(p *process) *cibServer {
	s := &cibServer{process: p, calls: map[uint64]func(cib.Result, error){}, timers: map[string]*replica.StartTimer{}}
	s.core = replica.Start(s.load())
	s.keepSnapshot()
	s.joinGroup()
	return s
}

// load returns the document and the snapshot that the daemon finds at startup.
func (s *cibServer) load() replica.Config {
	found := replica.Config{Mark: s.m.disk.mark, Seed: s.w.newID(), Now: s.m.wall()}
	if stored := s.m.disk.stored; stored != nil {
		var err error
		found.Root, err = disk.Decode(disk.Encode(stored))
		must(err)
	}
	if left := s.m.snapshot; left.state != nil {
		found.Snapshot, found.SnapshotAge = left.state.Encode(), s.w.now-left.at
	}
	return found
}

func (s *cibServer) joinGroup() {
	b := s.m.bus
	if b == nil || !b.running() {
		s.after(s.w.randomBetween(20*time.Millisecond, 250*time.Millisecond), s.joinGroup)
		return
	}
	s.member = &member{
		client:  s.process,
		group:   cibGroup,
		changed: func(c *messaging.ConfigChange) { s.step(&replica.View{Change: c}) },
		deliver: func(from messaging.MemberID, body []byte) { s.step(&replica.Deliver{From: from, Body: body}) },
	}
	b.join(s.member, func() {
		s.step(&replica.Lost{})
		s.joinGroup()
	})
	s.step(&replica.Joined{Self: s.member.id})
	b.watch(s.process, func(v messaging.QuorumView) { s.step(&replica.Quorum{View: v}) })
}

func (s *cibServer) step(ev replica.Event) {
	for _, a := range s.core.Step(ev) {
		s.act(a)
	}
	if s.core.Waiting() && !s.ticking {
		s.ticking = true
		s.after(replica.TickEvery, func() {
			s.ticking = false
			s.step(&replica.Tick{})
		})
	}
}

func (s *cibServer) startTimer(a *replica.StartTimer) {
	if s.timers[a.Name] != nil {
		return
	}
	s.timers[a.Name] = a
	s.after(a.After, func() {
		if s.timers[a.Name] == a {
			delete(s.timers, a.Name)
			s.step(&replica.TimerFired{Name: a.Name})
		}
	})
}

func (s *cibServer) act(a replica.Action) {
	switch a := a.(type) {
	case *replica.Multicast:
		s.member.multicast(a.Body)
	case *replica.Publish:
		s.w.onPublish(s.m, a)
		if s.watcher != nil {
			s.watcher(a)
		}
	case *replica.Persist:
		s.unsaved = a
		s.saveAfter(s.w.randomBetween(time.Millisecond, 10*time.Millisecond))
	case *replica.Answer:
		if done := s.calls[a.ID]; done != nil {
			delete(s.calls, a.ID)
			done(a.Result, a.Err)
		}
	case *replica.StartTimer:
		s.startTimer(a)
	case *replica.StopTimer:
		delete(s.timers, a.Name)
		if a.Name == "" {
			clear(s.timers)
		}
	case *replica.Checkpoint:
		s.saveSnapshot(a.Snapshot)
	case *replica.Discard:
		s.w.logf(s.m, "cibd: saves the discarded version %v", operation.VersionOf(a.Root))
	case *replica.Notice:
		s.w.logf(s.m, "cibd: %s %v", a.Name, a.Attrs)
	default:
		panic(unmodeled(a))
	}
}

func (s *cibServer) saveAfter(d time.Duration) {
	if s.saving {
		return
	}
	s.saving = true
	s.after(d, func() {
		s.saving = false
		saved := s.unsaved
		full := s.m.disk.fullUntil > s.w.now
		if full != s.failing {
			s.failing = full
			up := cib.AttrUpdate{Node: s.m.name, Name: cib.AttrStorage, Value: "disk full", Delete: !full}
			s.setAttr(up, func(cib.Result, error) {})
		}
		if full {
			s.step(&replica.Stored{Index: saved.Index, Err: disk.ErrFull})
			s.saveAfter(5 * time.Second)
			return
		}
		s.store()
		s.step(&replica.Stored{Index: saved.Index})
	})
}

func (s *cibServer) store() {
	s.m.disk.stored, s.m.disk.mark = s.unsaved.Root, s.unsaved.Mark
	s.unsaved = nil
}

// keepSnapshot saves the replica's state at intervals.
func (s *cibServer) keepSnapshot() {
	if s.core.Changes() != s.changes || s.w.now-s.m.snapshot.at >= replica.MaxSnapshotAge/4 {
		s.changes = s.core.Changes()
		s.saveSnapshot(s.core.Snapshot())
	}
	s.after(snapshotEvery, s.keepSnapshot)
}

func (s *cibServer) saveSnapshot(state *replica.Snapshot) {
	switch {
	case state == nil:
	case s.m.journal.full(): // the journal and the snapshot share a file system
		s.m.snapshot = cibSnapshot{}
	default:
		s.m.snapshot = cibSnapshot{state, s.w.now}
	}
}

// close stops the daemon in an orderly way.
func (s *cibServer) close() {
	if s.unsaved != nil && s.m.disk.fullUntil <= s.w.now {
		s.store()
	}
	s.saveSnapshot(s.core.Snapshot())
	if s.core.StackStopping() {
		s.m.snapshot = cibSnapshot{}
	}
	if s.member != nil {
		s.member.leave(messaging.ReasonLeave)
	}
	s.exit()
}

// write submits a request to the CIB daemon. The "done" callback runs inside the daemon and must not
// call the daemon again.
func (s *cibServer) write(req cib.Request, needsQuorum bool, done func(cib.Result, error)) {
	if s.m.disk.fullUntil > s.w.now && req.Section != "status" && !req.HeldOnly {
		done(cib.Result{}, &cib.Error{Code: cib.CodeError, Op: req.Op, What: cib.OutcomeLater, Msg: "the disk is full"})
		return
	}
	meta := operation.Meta{
		Node:       s.m.name,
		Client:     req.Client,
		Written:    s.m.wall().Format(operation.WrittenLayout),
		KeepStatus: true,
	}
	s.step(&replica.Write{ID: s.await(done), Req: req, Meta: meta, NeedsQuorum: needsQuorum})
}

// setAttr submits an update of a transient attribute.
func (s *cibServer) setAttr(up cib.AttrUpdate, done func(cib.Result, error)) {
	if up.Permanent {
		panic(errors.New("the model does not support permanent updates through SetAttr"))
	}
	if up.Node == "" {
		up.Node = s.m.name
	}
	id := attrs.NodeID(s.core.Root(), up.Node)
	if m := s.w.machine(up.Node); id == "" && m != nil && m.configured {
		id = strconv.Itoa(int(m.id))
	}
	if id == "" && !up.Flush {
		done(cib.Result{}, &cib.Error{Code: cib.CodeNoSuch, Op: cib.OpModify, Msg: "no node " + up.Node})
		return
	}
	s.step(&replica.SetAttr{ID: s.await(done), Up: attrs.Update{AttrUpdate: up, NodeID: id}})
}

func (s *cibServer) await(done func(cib.Result, error)) uint64 {
	s.lastID++
	id := s.lastID
	s.calls[id] = done
	s.after(writeTimeout, func() {
		if s.calls[id] != nil {
			s.step(&replica.GiveUp{ID: id})
		}
	})
	return id
}
