// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
)

const (
	// storageCheckInterval is the interval at which the CIB directory is checked while
	// nothing is being written.
	storageCheckInterval = 10 * time.Second
	firstSaveRetry       = time.Second // initial delay before a failed save is retried
	// These two durations control when cib.xml, the file that administrators and other programs read, is
	// rewritten. A change is first written only to the change log, which is synced at once. cib.xml is rewritten
	// once no further change has arrived for the duration settlePause. If changes keep arriving, settleLatest is
	// the maximum delay after the first change.
	settlePause   = time.Second
	settleLatest  = 10 * time.Second
	reportTimeout = 5 * time.Second
	mountinfo     = "/proc/self/mountinfo"
)

// ErrRestart means that the daemon must be restarted before it can store the CIB again.
var ErrRestart = errors.New("engine: the daemon must restart to store the CIB, because its mount of the CIB directory is stale")

// storage is the state of the goroutine that writes to disk.
type storage struct {
	store *disk.Store
	// startedStale is set if the mount of the CIB directory was already stale (see [disk.Stale]) when the daemon
	// started. In that case, restarting the daemon would not make the directory writable.
	startedStale bool
	unsaved      []*replica.Persist // versions of the document that are not stored yet
	mark         replica.Mark       // replication metadata of the latest version
	saved        uint64             // index of the latest version that was stored
	discards     []*etree.Element   // discarded documents, which must be saved before any version
	rescued      bool               // RunDir holds a temporary copy of a CIB that could not be stored
	copied       []*etree.Element   // the discarded documents that were copied to RunDir
	wait         time.Duration      // delay before the next retry of a failed save
	behind       bool               // cib.xml lacks some logged changes
	since        time.Duration      // time of the first change that cib.xml lacks
	settle       time.Duration      // time at which cib.xml will be rewritten
	restart      chan struct{}
	awaited      chan struct{} // signaled when a reply is waiting for the disk
	pace         rateLimiter
}

// Restart returns a channel that is closed when the daemon needs a restart. That happens if this process can no
// longer write to the CIB directory but a new process could. Before the engine closes the channel, it saves a
// temporary copy of the document in Config.RunDir.
func (e *Engine) Restart() <-chan struct{} { return e.disk.restart }

// saveAll stores each new version of the document, and retries until the latest version is on disk.
func (e *Engine) saveAll() {
	if e.disk.store == nil {
		return
	}
	for e.scheduleRewrite(); ; {
		expired, t := after(e.clk, e.nextSaveDelay())
		select {
		case <-e.saves.more:
			sleepOrWake(e.ctx, e.clk, e.disk.pace.reserve(e.clk.Now(), diskStep), e.disk.awaited)
			e.takeQueued()
		case <-expired:
		case <-e.ctx.Done():
			t.Stop()
			e.saveAtShutdown()
			return
		}
		t.Stop()
		if !e.saveOnce() {
			return
		}
	}
}

// nextSaveDelay returns how long the disk writer may sleep if no new version arrives.
func (e *Engine) nextSaveDelay() time.Duration {
	switch {
	case len(e.disk.unsaved) > 0:
		return e.disk.wait
	case e.disk.behind:
		return min(storageCheckInterval, max(0, e.disk.settle-e.clk.Now()))
	}
	return storageCheckInterval
}

// saveAtShutdown brings cib.xml up to date at shutdown.
func (e *Engine) saveAtShutdown() {
	var err error
	e.takeQueued()
	if len(e.disk.unsaved) > 0 {
		if err = e.saveVersions(); err != nil {
			e.keepUnsaved()
		} else {
			e.removeCopy()
		}
	}
	if err = errors.Join(err, e.disk.store.Settle()); err != nil {
		e.cfg.Log.Error("cannot store the CIB at shutdown", "folder", e.cfg.Dir, "err", err)
	}
}

// saveOnce stores the unsaved versions of the document. If there are none, it only checks that the
// CIB directory is writable. It reports whether the disk writer should continue.
func (e *Engine) saveOnce() bool {
	if now := e.current.Load(); len(e.disk.unsaved) == 0 && now.version.Epoch > 0 && e.disk.store.Lost() {
		e.disk.unsaved = []*replica.Persist{{Root: now.root, Mark: e.disk.mark}} // cib.xml was deleted or replaced
	}
	err := e.makeRoom(int(e.size.Load()))
	switch {
	case len(e.disk.unsaved) > 0:
		begin := e.clk.Now()
		if err == nil {
			err = e.saveVersions()
		}
		e.met.saved.Observe((e.clk.Now() - begin).Seconds())
		if err != nil {
			e.met.saveErrors.Inc()
			// Save a temporary copy of the CIB before reporting the failure. After the report, the other replicas no
			// longer wait for this node to store a write.
			e.keepUnsaved()
		}
		last := e.disk.unsaved[len(e.disk.unsaved)-1]
		if e.post(e.ctx, &replica.Stored{Index: last.Index, Err: err}) != nil {
			e.saveAtShutdown()
			return false
		}
		if err != nil {
			e.disk.unsaved = []*replica.Persist{last}
		}
	case err == nil && e.disk.behind && e.clk.Now() >= e.disk.settle:
		err = e.disk.store.Settle()
	}
	e.size.Store(int64(e.disk.store.Size()))
	e.noteStorageError(err)
	e.scheduleRewrite()
	if err == nil {
		e.removeCopy()
		e.disk.unsaved, e.disk.wait = nil, firstSaveRetry
		return true
	}
	e.disk.wait = min(2*e.disk.wait, storageCheckInterval)
	return !e.restartIfStale()
}

// takeQueued collects the versions and the discarded documents that are waiting to be
// written to disk.
//
// The method must read the queue of versions before the queue of discarded documents. When partitions merge, the
// discarded document is queued first, and the version that replaces it is queued second. Because takeQueued reads the
// queues in the opposite order, it never gets the new version without also getting the discarded document.
func (e *Engine) takeQueued() {
	e.disk.unsaved = append(e.disk.unsaved, e.saves.drain()...)
	if n := len(e.disk.unsaved); n > 0 {
		e.disk.mark = e.disk.unsaved[n-1].Mark
	}
	all := append(e.disk.discards, e.discards.drain()...)
	e.disk.discards = all[max(0, len(all)-disk.MaxDiscarded):]
}

// saveVersions stores the unsaved versions. It saves the discarded documents first, and
// stops if that fails.
func (e *Engine) saveVersions() error {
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
	last := e.disk.saved
	for i, p := range e.disk.unsaved {
		skips := p.Index != last+1 // true if versions were dropped because the disk failed or was slow
		versions[i] = disk.Marked{Root: p.Root, Mark: disk.Mark(p.Mark), Combined: p.Replaced || skips}
		last = max(last, p.Index)
	}
	if err := e.disk.store.AddMarked(versions...); err != nil {
		return err
	}
	e.disk.saved = last
	if err := e.disk.store.Scrub(); err != nil { // The versions are stored. The next write tries again.
		e.cfg.Log.Warn("older CIB files may still hold the clear text of a stashed secret", "err", err)
	}
	return nil
}

// scheduleRewrite schedules the next rewrite of cib.xml.
func (e *Engine) scheduleRewrite() {
	now := e.clk.Now()
	switch {
	case e.disk.store.Ahead() == 0:
		e.disk.behind = false
	case !e.disk.behind:
		e.disk.behind, e.disk.since, e.disk.settle = true, now, now+settlePause
	case now >= e.disk.settle: // the last attempt failed
		e.disk.settle = now + storageCheckInterval
	default:
		e.disk.settle = min(now+settlePause, e.disk.since+settleLatest)
	}
}

// makeRoom checks for n bytes of free space, and removes old scheduler inputs if there is not enough.
func (e *Engine) makeRoom(n int) error {
	err := e.disk.store.Room(n)
	if errors.Is(err, disk.ErrFull) && e.cfg.Inputs != "" {
		if removed := e.disk.store.MakeRoom(n, e.cfg.Inputs); removed > 0 {
			e.cfg.Log.Warn("removed old scheduler inputs to make room for the CIB", "files", removed, "folder", e.cfg.Inputs)
			err = e.disk.store.Room(n)
		}
	}
	return err
}

// noteStorageError records whether this node can store the CIB, and logs each change of that state.
func (e *Engine) noteStorageError(err error) {
	now := ""
	if err != nil {
		now = storageErrorReason(err)
	}
	before := e.storageError.Swap(&now)
	if before == nil && now == "" || before != nil && *before == now {
		return
	}
	if err != nil {
		e.cfg.Log.Error("cannot write the CIB to disk on this node", "folder", e.cfg.Dir, "err", err)
	} else {
		e.cfg.Log.Info("writing the CIB to disk works again", "folder", e.cfg.Dir)
	}
}

// storageErrorReason returns the value of the cib.AttrStorage attribute for a storage error.
func storageErrorReason(err error) string {
	switch {
	case errors.Is(err, disk.ErrFull):
		return "disk full"
	case errors.Is(err, disk.ErrReadOnly):
		return "read-only"
	}
	return "failed"
}

// restartIfStale requests a restart if this process's mount of the CIB directory is stale. It reports
// whether it did.
func (e *Engine) restartIfStale() bool {
	if e.cfg.RunDir == "" || e.disk.startedStale || !isMountStale(e.cfg.Dir) {
		return false
	}
	if err := e.saveAndRequestRestart(); err != nil {
		e.cfg.Log.Error("cibd must restart before it can store the CIB; postponing the restart because a temporary "+
			"copy of the CIB cannot be saved",
			"err", err)
		return false
	}
	return true
}

// saveAndRequestRestart saves the document in RunDir and requests a restart of the daemon.
// The document must be saved because this node may have the only copy.
func (e *Engine) saveAndRequestRestart() error {
	e.takeQueued()
	if err := e.copyToRunDir(e.current.Load().root, e.disk.mark); err != nil {
		return err
	}
	// Remove the marker file (see [Engine.needsStoredFile]), so that the restarted daemon always loads the temporary
	// copy of the CIB. With the marker, the daemon ignores the copy if the CIB directory is empty. An empty directory
	// is quite possible here, because another file system might have been mounted on the directory.
	if err := os.RemoveAll(e.needsStoredFile()); err != nil {
		return err
	}
	close(e.disk.restart)
	return nil
}

// keepUnsaved saves a temporary copy of the latest CIB in RunDir after a write to the CIB directory has failed. Without
// the copy, a restarted daemon would load the older CIB from disk. If no other replica is running at that time, the
// latest changes would be lost.
func (e *Engine) keepUnsaved() {
	if e.cfg.RunDir == "" || e.isRestarting() {
		return
	}
	last := e.disk.unsaved[len(e.disk.unsaved)-1]
	err := e.copyToRunDir(last.Root, last.Mark)
	if err == nil && !e.disk.store.Lost() {
		err = os.WriteFile(e.needsStoredFile(), nil, 0o600)
	}
	if err != nil && e.disk.wait == firstSaveRetry {
		e.cfg.Log.Warn("cannot save a temporary copy of the CIB, so a restart of cibd would lose the latest changes", "err", err)
	}
}

// copyToRunDir saves a temporary copy of a document in RunDir, where [Engine.recoverUnsaved] finds it after a
// restart. It also saves any discarded documents (from a merge of partitions) that have not been written to the
// CIB directory yet.
func (e *Engine) copyToRunDir(root *etree.Element, mark replica.Mark) error {
	keep, err := disk.Open(e.rescueDir(), 1)
	if err != nil {
		return err
	}
	e.disk.rescued = true
	e.disk.copied = slices.DeleteFunc(e.disk.copied, func(d *etree.Element) bool { return !slices.Contains(e.disk.discards, d) })
	for _, discarded := range e.disk.discards[len(e.disk.copied):] {
		if _, err := keep.Discard(discarded); err != nil {
			return err
		}
		e.disk.copied = append(e.disk.copied, discarded)
	}
	return keep.AddMarked(disk.Marked{Root: root, Mark: disk.Mark(mark)})
}

// isRestarting reports whether a restart of the daemon has been requested. If so, the temporary copy of the CIB in
// RunDir must be left as it is, because the restarted daemon will load it.
func (e *Engine) isRestarting() bool {
	select {
	case <-e.disk.restart:
		return true
	default:
		return false
	}
}

// removeCopy removes the temporary copy of the CIB from RunDir, unless a restart has been requested.
func (e *Engine) removeCopy() {
	if e.disk.rescued && !e.isRestarting() {
		e.disk.rescued, e.disk.copied = false, nil
		_ = os.RemoveAll(e.rescueDir()) // on failure, the next process tries again
	}
}

// finalizeCopy decides what happens to the temporary copy of the CIB in RunDir, if there is one. It runs after the
// engine's goroutines have ended.
//
// If the whole cluster stack is stopping, finalizeCopy creates a marker file (see [Engine.needsStoredFile]). The
// marker makes the next daemon ignore the copy if the CIB directory is empty. An empty directory might mean that
// the node is joining another cluster, and the node must not bring the old CIB into that cluster.
func (e *Engine) finalizeCopy() {
	if e.disk.rescued && !e.isRestarting() && e.core.StackStopping() && os.WriteFile(e.needsStoredFile(), nil, 0o600) != nil {
		e.removeCopy()
	}
}

func isMountStale(dir string) bool {
	text, err := os.ReadFile(mountinfo)
	return err == nil && disk.Stale(string(text), dir)
}

func (e *Engine) rescueDir() string { return e.cfg.RunDir + "/cib-unsaved" }

// needsStoredFile returns the path of a marker file. If the marker exists and the CIB directory is empty at startup,
// the daemon deletes the temporary copy of the CIB in RunDir instead of loading it. An administrator can thus reset
// the CIB by emptying the CIB directory while the daemon is stopped.
func (e *Engine) needsStoredFile() string { return e.rescueDir() + "/needs-stored" }

// recoverUnsaved looks in RunDir for a document that the daemon could not store before it was
// restarted. It compares that document with root, which the caller has loaded from the CIB
// directory, and returns the newer of the two.
//
// The argument empty is true if the CIB directory has no CIB file at all, not even a damaged
// or unreadable one.
func (e *Engine) recoverUnsaved(root *etree.Element, empty bool) *etree.Element {
	if e.cfg.RunDir == "" {
		return root
	}
	if _, err := os.Stat(e.rescueDir()); err != nil {
		return root
	}
	e.disk.rescued = true
	if _, err := os.Stat(e.needsStoredFile()); err == nil && empty {
		e.removeCopy()
		return nil
	}
	s, err := disk.Open(e.rescueDir(), 1)
	if err != nil {
		return root
	}
	left, _ := s.Load()
	if left == nil || (root != nil && operation.VersionOf(left).Compare(operation.VersionOf(root)) <= 0) {
		e.removeCopy()
		return root
	}
	e.cfg.Log.Warn("recovering the CIB from the temporary copy that cibd saved before it restarted",
		"version", operation.VersionOf(left).String())
	e.disk.mark, e.disk.discards = replica.Mark(s.Mark()), e.recoverDiscards()
	e.disk.unsaved = []*replica.Persist{{Root: left, Mark: e.disk.mark}}
	e.disk.copied = slices.Clone(e.disk.discards)
	return left
}

// recoverDiscards returns the discarded documents in RunDir. A previous run of the daemon
// leaves them there if it cannot write to the CIB directory.
func (e *Engine) recoverDiscards() []*etree.Element {
	list, failure := disk.ListDiscarded(e.rescueDir())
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
		e.cfg.Log.Error("cannot read a discarded configuration that cibd saved before it restarted", "err", failure)
	}
	return roots
}

// checkRoom refuses a configuration change if the disk could not store it. Status changes, HeldOnly
// requests and AnyDisks requests do not need this disk, so they are accepted even if it is full.
func (e *Engine) checkRoom(req cib.Request, p *publishedDoc, meta operation.Meta) error {
	if e.disk.store == nil || req.Section == "status" || req.HeldOnly || req.AnyDisks {
		return nil
	}
	err := e.makeRoom(int(e.size.Load()) + len(req.Data))
	if err == nil {
		return nil
	}
	// The disk cannot store a configuration change, so find out with a dry run whether this
	// request would change the configuration. Even a request that uses an XPath expression or
	// addresses the whole document might affect only the status section.
	if out, refused := operation.Apply(p.root, req, meta); refused != nil || !out.Config {
		return nil
	}
	// Log the storage error now, so that the user can find the reason for the refusal in the log. Otherwise the
	// error would be logged only by the next periodic disk check.
	if lasting := e.disk.store.Room(int(e.size.Load())); lasting != nil {
		e.noteStorageError(lasting)
	}
	return &cib.Error{
		Code: cib.CodeError, Op: req.Op, What: cib.OutcomeLater,
		Msg: fmt.Sprintf("Change is refused because it could not be stored: %v", err),
	}
}
