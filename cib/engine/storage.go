// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
)

const (
	// storageCheck is how often the folder is looked at while nothing is written.
	storageCheck = 10 * time.Second
	firstSave    = time.Second // before a document that was not stored is tried again
	// The changes are durable at once. cib.xml, which people and other programs read,
	// follows when there is a pause between them, and after a while in any case.
	settlePause  = time.Second
	settleLatest = 10 * time.Second
	tellTimeout  = 5 * time.Second
	mountinfo    = "/proc/self/mountinfo"
)

// ErrRestart ends an engine that has to be a new process to store anything.
var ErrRestart = errors.New("engine: this process has an outdated view of the CIB folder, a new one is needed")

// storage is what the saving goroutine knows of the folder.
type storage struct {
	store *disk.Store
	// bornStale: the process began like that, and another one would not help.
	bornStale bool
	unsaved   []*replica.Persist // versions of the document that are not stored yet
	mark      replica.Mark       // of the latest version
	discards  []*etree.Element   // to be saved before any version
	rescued   bool               // what is unsaved is still with what the last process left
	wait      time.Duration      // before what could not be stored is tried again
	behind    bool               // cib.xml lacks changes
	since     time.Duration      // the first of them
	settle    time.Duration      // when it gets them
	restart   chan struct{}
	awaited   chan struct{} // has something when a client of this node waits for the disk
	pace      pace
}

// Restart is closed when the process should end so that a new one can store the
// CIB; what this one has is kept in Config.RunDir.
func (e *Engine) Restart() <-chan struct{} { return e.disk.restart }

// saveAll stores the versions of the document as they come, and tries again until the
// latest is stored.
func (e *Engine) saveAll() {
	if e.disk.store == nil {
		return
	}
	for e.plan(); ; {
		t := e.clk.NewTimer(e.pause())
		select {
		case <-e.saves.more:
			rest(e.ctx, e.clk, e.disk.pace.turn(e.clk.Now()), e.disk.awaited)
			e.takeQueued()
		case <-t.C():
		case <-e.ctx.Done():
			t.Stop()
			e.saveLast()
			return
		}
		t.Stop()
		if !e.saveOnce() {
			return
		}
	}
}

// pause is how long there is nothing to do for the folder if nothing comes.
func (e *Engine) pause() time.Duration {
	switch {
	case len(e.disk.unsaved) > 0:
		return e.disk.wait
	case e.disk.behind:
		return min(storageCheck, max(0, e.disk.settle-e.clk.Now()))
	}
	return storageCheck
}

// saveLast leaves cib.xml as the document is.
func (e *Engine) saveLast() {
	var err error
	e.takeQueued()
	if len(e.disk.unsaved) > 0 {
		err = e.add()
	}
	if err = errors.Join(err, e.disk.store.Settle()); err != nil {
		e.cfg.Log.Error("cib not stored at the end", "folder", e.cfg.Dir, "err", err)
	}
}

// saveOnce stores what is not stored, or looks whether that would be possible. It
// reports whether the engine goes on.
func (e *Engine) saveOnce() bool {
	if now := e.present.Load(); len(e.disk.unsaved) == 0 && now.version.Epoch > 0 && e.disk.store.Lost() {
		e.disk.unsaved = []*replica.Persist{{Root: now.root, Mark: e.disk.mark}} // the directory was emptied or replaced
	}
	err := e.makeRoom(int(e.size.Load()))
	switch {
	case len(e.disk.unsaved) > 0:
		begin := e.clk.Now()
		if err == nil {
			err = e.add()
		}
		e.met.saved.Observe((e.clk.Now() - begin).Seconds())
		if err != nil {
			e.met.saveErrors.Inc()
		}
		last := e.disk.unsaved[len(e.disk.unsaved)-1]
		if e.post(e.ctx, &replica.Stored{Index: last.Index, Err: err}) != nil {
			e.saveLast()
			return false
		}
		if err != nil {
			e.disk.unsaved = []*replica.Persist{last}
		}
	case err == nil && e.disk.behind && e.clk.Now() >= e.disk.settle:
		err = e.disk.store.Settle()
	}
	e.size.Store(int64(e.disk.store.Size()))
	e.trouble(err)
	e.plan()
	if err == nil {
		if e.disk.rescued {
			e.disk.rescued = false
			_ = os.RemoveAll(e.rescue()) // the newer one counts, so what stays does no harm
		}
		e.disk.unsaved, e.disk.wait = nil, firstSave
		return true
	}
	e.disk.wait = min(2*e.disk.wait, storageCheck)
	return !e.outdated()
}

// takeQueued takes over what the replica wants stored. A discarded document is queued before the
// version that replaces it, so it has to be taken afterwards.
func (e *Engine) takeQueued() {
	e.disk.unsaved = append(e.disk.unsaved, e.saves.all()...)
	if n := len(e.disk.unsaved); n > 0 {
		e.disk.mark = e.disk.unsaved[n-1].Mark
	}
	all := append(e.disk.discards, e.discards.all()...)
	e.disk.discards = all[max(0, len(all)-disk.MaxDiscarded):]
}

// add stores the unsaved versions. It overwrites no discarded document that it could not save first.
func (e *Engine) add() error {
	for len(e.disk.discards) > 0 {
		saved, err := e.disk.store.Discard(e.disk.discards[0])
		if err != nil {
			return err
		}
		e.cfg.Log.Warn("discarded configuration saved",
			"version", operation.VersionOf(e.disk.discards[0]).String(),
			"file", saved.Path,
			"restore_with", fmt.Sprint("quorate cib restore ", saved.Number))
		e.disk.discards = e.disk.discards[1:]
	}
	versions := make([]disk.Marked, len(e.disk.unsaved))
	for i, p := range e.disk.unsaved {
		versions[i] = disk.Marked{Root: p.Root, Mark: disk.Mark(p.Mark)}
	}
	return e.disk.store.AddMarked(versions...)
}

// plan decides when cib.xml gets the changes that it lacks.
func (e *Engine) plan() {
	now := e.clk.Now()
	switch {
	case e.disk.store.Ahead() == 0:
		e.disk.behind = false
	case !e.disk.behind:
		e.disk.behind, e.disk.since, e.disk.settle = true, now, now+settlePause
	case now >= e.disk.settle: // it did not succeed
		e.disk.settle = now + storageCheck
	default:
		e.disk.settle = min(now+settlePause, e.disk.since+settleLatest)
	}
}

// makeRoom removes inputs of the policy engine where there is no room for a
// document.
func (e *Engine) makeRoom(n int) error {
	err := e.disk.store.Room(n)
	if errors.Is(err, disk.ErrFull) && e.cfg.Inputs != "" {
		if removed := e.disk.store.MakeRoom(n, e.cfg.Inputs); removed > 0 {
			e.cfg.Log.Warn("old policy inputs removed to make room for the cib", "files", removed, "folder", e.cfg.Inputs)
			err = e.disk.store.Room(n)
		}
	}
	return err
}

// trouble tells of a change in whether this node can store.
func (e *Engine) trouble(err error) {
	now := ""
	if err != nil {
		now = reason(err)
	}
	before := e.failing.Swap(&now)
	if before == nil && now == "" || before != nil && *before == now {
		return
	}
	if err != nil {
		e.cfg.Log.Error("cib cannot be stored on this node", "folder", e.cfg.Dir, "err", err)
	} else {
		e.cfg.Log.Info("cib is stored on this node again", "folder", e.cfg.Dir)
	}
}

// reason is the trouble in a word or two, for people who look at attributes.
func reason(err error) string {
	switch {
	case errors.Is(err, disk.ErrFull):
		return "disk full"
	case errors.Is(err, disk.ErrReadOnly):
		return "read-only"
	}
	return "failed"
}

// outdated ends the engine where only a new process can store.
func (e *Engine) outdated() bool {
	if e.cfg.RunDir == "" || e.disk.bornStale || !stale(e.cfg.Dir) {
		return false
	}
	if err := e.handOver(); err != nil {
		e.cfg.Log.Error("cib not handed over to a new process, which is needed to store it", "err", err)
		return false
	}
	return true
}

// handOver leaves the document to the next process, for this node may be the only
// one, and asks for it.
func (e *Engine) handOver() error {
	keep, err := disk.Open(e.rescue(), 1)
	if err != nil {
		return err
	}
	e.takeQueued()
	for _, root := range e.disk.discards {
		if _, err := keep.Discard(root); err != nil {
			return err
		}
	}
	latest := disk.Marked{Root: e.present.Load().root, Mark: disk.Mark(e.disk.mark)}
	if err := keep.AddMarked(latest); err != nil {
		return err
	}
	close(e.disk.restart)
	return nil
}

func stale(dir string) bool {
	text, err := os.ReadFile(mountinfo)
	return err == nil && disk.Stale(string(text), dir)
}

func (e *Engine) rescue() string { return e.cfg.RunDir + "/cib-unsaved" }

// rescued returns the newer of the document from disk and the one that an earlier
// process of this boot could not store.
func (e *Engine) rescued(root *etree.Element) *etree.Element {
	if e.cfg.RunDir == "" {
		return root
	}
	if _, err := os.Stat(e.rescue()); err != nil {
		return root
	}
	s, err := disk.Open(e.rescue(), 1)
	if err != nil {
		return root
	}
	left, _ := s.Load()
	if left == nil || (root != nil && operation.VersionOf(left).Compare(operation.VersionOf(root)) <= 0) {
		return root
	}
	e.cfg.Log.Warn("taking over the cib that the process before could not store", "version", operation.VersionOf(left).String())
	e.disk.mark, e.disk.discards = replica.Mark(s.Mark()), e.rescuedDiscards()
	e.disk.unsaved, e.disk.rescued = []*replica.Persist{{Root: left, Mark: e.disk.mark}}, true
	return left
}

// rescuedDiscards returns the discarded documents that an earlier process of this boot could not save.
func (e *Engine) rescuedDiscards() []*etree.Element {
	list, failure := disk.ListDiscarded(e.rescue())
	var roots []*etree.Element
	for _, d := range list {
		root, err := disk.Read(d.Path)
		if err != nil {
			failure = errors.Join(failure, err)
			continue
		}
		roots = append(roots, root)
	}
	if failure != nil {
		e.cfg.Log.Error("discarded configuration not taken over from the previous process", "err", failure)
	}
	return roots
}

// room refuses a change of the configuration that could not be stored. The status
// section is in memory only, so changes of it are taken with a full disk.
func (e *Engine) room(req cib.Request, p *present, meta operation.Meta) error {
	if e.disk.store == nil || req.Section == "status" || req.HeldOnly {
		return nil
	}
	err := e.makeRoom(int(e.size.Load()) + len(req.Data))
	if err == nil {
		return nil
	}
	// What a path or a whole document touches shows when it is tried.
	if out, refused := operation.Apply(p.root, req, meta); refused != nil || !out.Config {
		return nil
	}
	// Who is refused asks the log why, before the folder is looked at again.
	if lasting := e.disk.store.Room(int(e.size.Load())); lasting != nil {
		e.trouble(lasting)
	}
	return &cib.Error{
		Code: cib.CodeError, Op: req.Op, What: cib.OutcomeLater,
		Msg: fmt.Sprintf("Change is refused, it could not be stored: %v", err),
	}
}
