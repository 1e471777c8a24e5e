// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"
)

// systemd can lose track of a running service in four ways:
//   - It drops an alias when the unit is disabled.
//   - It discards the main PID when it unloads a stopped unit.
//   - It deletes the PID file after a failed start.
//   - It forgets a PartOf= dependency if the unit file that declares it is lost.
//
// In each case, the resource would appear to be stopped. The Class therefore keeps its own
// record of the unit's primary name, parts (see parts.go), main processes and PID files.
// [Class.queryUnit] combines that record with the state that systemd reports.

// A footprint records where a resource might still be running. It is kept until the resource is known to be stopped.
type footprint struct {
	// Unit is the primary name of the unit, if the resource names the unit by an alias.
	Unit string `json:"unit,omitempty"`
	// PIDFiles holds the paths of the PID files of services whose start is unfinished or has failed. An entry is
	// added when the cluster begins the start, and is removed when the service is seen to be active. The key is ""
	// for the resource's own unit, and the unit name for a part or worker.
	PIDFiles map[string]string `json:"pid_files,omitempty"`
	// StartedAt is the monotonic time of the cluster's last start action, in microseconds. If a probe has found the unit
	// active instead, it is the time of that probe.
	StartedAt uint64 `json:"started_at,omitempty"`
	// Parts holds the names of the parts and workers that the unit had when it was last seen active.
	Parts []string `json:"parts,omitempty"`
	// Oneshots has an entry for each of the resource's oneshot services (parts and workers) that might have run while
	// the resource was active. The value is a cutoff time on the monotonic clock, in microseconds. If the service both
	// started and stopped before the cutoff, it does not matter whether that stop failed. A stop also adds the
	// other parts whose stop commands must succeed; see [Class.requireStopCommands].
	Oneshots map[string]uint64 `json:"oneshots,omitempty"`
	// Processes holds the main processes of the unit and its parts.
	Processes []knownProcess `json:"processes,omitempty"`
	// IsCloned is set if the resource was a clone instance when it was last seen active; see [Class.isExclusive].
	IsCloned bool `json:"cloned,omitempty"`
	// IsStopping is set when the cluster begins to stop the unit. It stays set until a stop succeeds or the unit is
	// seen active again.
	IsStopping bool `json:"stopping,omitempty"`
}

// A knownProcess is the form in which a [footprint] stores the main process of a service (see [mainProcess]).
type knownProcess struct {
	PID     uint32 `json:"pid"`
	KnownAt uint64 `json:"known_at"`
	Part    string `json:"part,omitempty"` // the part that runs the process, or "" for the resource's own unit
	// IsUnsupervised is set for a daemon that was launched by an unfinished or failed start. systemd does not know
	// about such a process, and therefore does not send it any signal during a stop.
	IsUnsupervised bool `json:"unsupervised,omitempty"`
}

func (p knownProcess) main() mainProcess { return mainProcess{p.PID, p.KnownAt} }

// add records a process, unless the process has ended or is already recorded. It also drops the entries of processes that
// have ended, which keeps the list short.
func (f *footprint) add(p knownProcess) {
	f.Processes = slices.DeleteFunc(f.Processes, func(old knownProcess) bool { return !old.main().isRunning() })
	if p.main().isRunning() && !slices.ContainsFunc(f.Processes, func(old knownProcess) bool { return old.PID == p.PID }) {
		f.Processes = append(f.Processes, p)
	}
}

// observe adds the state of the named unit to the footprint.
func (f *footprint) observe(name string, u unit) {
	if u.id != name && !isStopped(u) {
		f.Unit = cmp.Or(f.Unit, u.id)
	}
	if isActive(u) {
		f.forgetProcessesOf("")
		f.IsStopping = false
		f.Parts, f.StartedAt = u.parts, cmp.Or(f.StartedAt, monotonicNow())
	}
	f.add(knownProcess{PID: u.service.main.pid, KnownAt: u.service.main.knownAt})
	for _, m := range u.runningParts {
		f.forgetProcessesOf(m.name)
		f.add(knownProcess{PID: m.main.pid, KnownAt: m.main.knownAt, Part: m.name})
	}
}

// forgetProcessesOf removes a unit's PID file and processes from the footprint. It is called when the unit is
// active, because systemd then supervises the unit. The unit's earlier main processes are irrelevant at that
// point, because a daemon can replace its main process with a new one.
func (f *footprint) forgetProcessesOf(part string) {
	delete(f.PIDFiles, part)
	f.Processes = slices.DeleteFunc(f.Processes, func(p knownProcess) bool { return p.Part == part })
}

// isEmpty reports whether the footprint holds nothing that has to be remembered.
func (f *footprint) isEmpty() bool {
	return f.Unit == "" && len(f.PIDFiles)+len(f.Parts)+len(f.Oneshots)+len(f.Processes) == 0 && f.StartedAt == 0 && !f.IsStopping
}

// A footprintStore keeps the footprint of each resource in memory and on disk.
type footprintStore struct {
	dir     string // "" if the footprints are not saved
	mu      sync.Mutex
	records map[string]footprint // by the unit name that the resource uses; guarded by mu
}

// The update method lets the callback modify a resource's footprint, and returns the modified footprint.
func (s *footprintStore) update(name string, change func(*footprint)) footprint {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, ok := s.records[name]
	if !ok {
		loadRecord(s.dir, name, &old)
	}
	f := old
	f.PIDFiles, f.Oneshots, f.Processes = maps.Clone(old.PIDFiles), maps.Clone(old.Oneshots), slices.Clone(old.Processes)
	change(&f)
	switch {
	case !f.isEmpty():
		s.records[name] = f
		if !reflect.DeepEqual(f, old) {
			saveRecord(s.dir, name, f)
		}
	case !old.isEmpty():
		delete(s.records, name)
		removeRecord(s.dir, name)
	}
	return f
}

// The get method returns the footprint of a resource.
func (s *footprintStore) get(name string) footprint { return s.update(name, func(*footprint) {}) }

// readPIDFiles looks for daemons that were launched by a start action that has failed or has not finished. It reads
// their PIDs from the PID files, adds them to the resource's footprint, and returns the footprint. A process is ignored
// if it was created before the start action began, because a stale PID file can name any process. The files are read
// without the lock, because they might be on a file system that hangs.
func (s *footprintStore) readPIDFiles(name string) footprint {
	before := s.get(name)
	for _, part := range slices.Sorted(maps.Keys(before.PIDFiles)) {
		p := trustedProcessIn(before.PIDFiles[part])
		s.update(name, func(f *footprint) {
			if f.PIDFiles[part] != "" && p.beganAfter(f.StartedAt) {
				f.add(knownProcess{PID: p.pid, KnownAt: p.knownAt, Part: part, IsUnsupervised: true})
			}
		})
	}
	return s.get(name)
}

func (s *footprintStore) observe(name string, u unit) {
	s.update(name, func(f *footprint) { f.observe(name, u) })
}

// primaryName returns the name under which systemd knows the unit of a resource, even if an alias has been removed.
func (c *Class) primaryName(name string) string { return cmp.Or(c.footprints.get(name).Unit, name) }

// queryUnit asks systemd once for the state of a unit, and combines the answer with the unit's footprint. If the
// unit is inactive or failed, but a process in the footprint is still running, queryUnit sets the field
// "abandoned" in the result.
func (c *Class) queryUnit(ctx context.Context, name string) (unit, error) {
	u, err := c.mgr.unit(ctx, c.primaryName(name))
	if err == nil {
		err = c.addLostParts(ctx, name, &u)
	}
	if err == nil {
		err = c.checkOneshotParts(ctx, name, &u)
	}
	if err != nil || !hasEnded(u) {
		return u, err
	}
	for _, p := range c.footprints.readPIDFiles(name).Processes {
		if !p.main().isRunning() {
			continue
		}
		var part unit
		if p.Part != "" {
			if part, err = c.mgr.unit(ctx, p.Part); err != nil {
				return u, err
			}
		}
		// Ignore the process if it belongs to a part that is still active. systemd still supervises that part, and
		// the part's stop job might be waiting for the cluster to shut down.
		u.abandoned = u.abandoned || !isActive(part)
	}
	return u, nil
}

// hasAliasChanged reports whether a resource's unit name is an alias that no longer points to the unit recorded in the
// resource's footprint. It also returns true if systemd does not answer.
func (c *Class) hasAliasChanged(ctx context.Context, name, recorded string) bool {
	u, err := c.mgr.unit(ctx, name)
	return err != nil || u.id != recorded
}

// monotonicNow returns the current time in the form of systemd's monotonic timestamps.
func monotonicNow() uint64 { return uint64(timeSince(0).Microseconds()) } //nolint:gosec // It is not negative.

// pidFilePoll is how often the PID files are read during a start. The interval is short because systemd deletes such a
// file as soon as the start has failed.
const pidFilePoll = 20 * time.Millisecond

// recordStart records that the cluster is about to start the unit u. It also starts a goroutine that polls the PID
// files of the unit and its parts. The polling continues after the start action has ended, because a part might
// still be starting. The polling ends at the deadline of ctx, or earlier if the resource stops or if every unit
// with a PID file has been seen active.
func (c *Class) recordStart(ctx context.Context, name string, u unit) {
	c.footprints.update(name, func(f *footprint) {
		if u.id != name {
			f.Unit = cmp.Or(f.Unit, u.id)
		}
		f.PIDFiles, f.StartedAt = maps.Clone(u.pidFiles), monotonicNow()
	})
	if len(u.pidFiles) == 0 {
		return
	}
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	go func() {
		defer cancel()
		for c.pause(ctx, pidFilePoll) {
			if len(c.footprints.readPIDFiles(name).PIDFiles) == 0 {
				return
			}
		}
	}()
}

// unwatchIdleParts stops watching the PID files of inactive parts after the resource has been started. A part can stay
// inactive, for example because its Condition= checks failed. If its PID file were still watched, an unrelated service
// that later writes to the file would be mistaken for the part.
func (c *Class) unwatchIdleParts(ctx context.Context, name string) {
	for part := range c.footprints.get(name).PIDFiles {
		if part == "" {
			continue
		}
		if u, err := c.mgr.unit(ctx, part); err == nil && u.active == "inactive" && !u.hasJob {
			c.footprints.update(name, func(f *footprint) { delete(f.PIDFiles, part) })
		}
	}
}

// terminateUnsupervised sends SIGTERM to the daemons that an unsuccessful start has left behind. systemd does not
// terminate those daemons, because it does not know about them. The method must be called after the unit's stop
// job has ended. Before it sends any signal, it waits for the unit's parts to finish stopping, so that their stop
// commands are not interrupted.
func (c *Class) terminateUnsupervised(ctx context.Context, name string) error {
	if !slices.ContainsFunc(c.footprints.readPIDFiles(name).Processes, func(p knownProcess) bool { return p.IsUnsupervised }) {
		return nil
	}
	if _, err := c.waitUntil(ctx, name, func(u unit) bool { return u.stoppingPart == "" }); err != nil {
		return err
	}
	for _, p := range c.footprints.readPIDFiles(name).Processes {
		owner := cmp.Or(p.Part, name)
		u, err := c.unitState(ctx, owner)
		if err != nil {
			return err
		}
		if p.IsUnsupervised && hasEnded(u) && !u.hasJob && p.main().terminate() {
			c.cfg.Log.Warn("terminating a daemon that was left running after its unit failed to start", "unit", owner, "pid", p.PID)
		}
	}
	return nil
}

// forgetFootprint discards the footprint of a resource that is known to be stopped.
func (c *Class) forgetFootprint(ctx context.Context, name string) {
	if primary := c.primaryName(name); primary != name {
		c.resources.Delete(primary)
	}
	c.forgetOneshotParts(ctx, name)
	c.footprints.update(name, func(f *footprint) { *f = footprint{} })
}
