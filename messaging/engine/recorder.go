// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/totem"
)

// dumpKey is the cmap key that triggers a dump of the flight recorder, as in corosync.
const dumpKey = "runtime.blackbox.dump_flight_data"

// Recording files are named in the same way as corosync's black box files.
const (
	dumpName = "fdata"
	// maxDumps is the number of recordings that are kept.
	maxDumps = 8
)

// stepCore passes an event to the Totem state machine, and updates the statistics and the
// quorum lease.
func (e *Engine) stepCore(ev totem.Event) []totem.Action {
	before, lost := e.core.State(), uint64(0)
	if _, ok := ev.(*totem.Timer); ok {
		lost = e.core.Stats().TokenLost
	}
	actions := e.tape.Step(e.now, ev)
	e.traffic.afterStep(e.now, before, lost, ev, e.core)
	if slices.ContainsFunc(actions, leavesRing) {
		// A node that is alone passes the tokens of its next ring in the same step. They must not renew the old lease.
		e.arbitration.lease.Part()
	}
	e.renewLease()
	return actions
}

func leavesRing(a totem.Action) bool {
	n, ok := a.(*totem.Notice)
	return ok && n.Name == "state_changed" && n.From == "operational"
}

// serializeRecording encodes the contents of the flight recorder as a recording file. If final
// is true, the result also includes the current state of the state machines, so the caller
// must make sure that this state is consistent.
func (e *Engine) serializeRecording(why string, final bool) []byte {
	return e.tape.Dump(recorder.Header{Node: uint32(e.cfg.Self), Program: buildVersion(), Wall: e.cfg.Clock.Wall(), Why: why}, final)
}

// buildVersion returns the version of this build.
func buildVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	words := []string{info.Main.Version}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" || s.Key == "vcs.modified" && s.Value == "true" {
			words = append(words, s.Key+"="+s.Value)
		}
	}
	return strings.Join(words, " ")
}

// Recording returns the contents of the flight recorder in its file format.
func (b *Bus) Recording(ctx context.Context) (file []byte, err error) {
	if b.e.tape.Recorder() == nil {
		return nil, errNoRecorder
	}
	err = b.e.call(ctx, func() { file = b.e.serializeRecording("asked for", true) })
	return file, err
}

var errNoRecorder = fmt.Errorf("%w: the flight recorder is disabled", messaging.ErrInvalid)

// Dump writes the flight recorder to a file and returns the path. The engine pauses only
// while the data is copied, not while it is written.
func (b *Bus) Dump(ctx context.Context) (string, error) {
	if b.e.cfg.DumpDir == "" {
		return "", errNoRecorder
	}
	file, err := b.Recording(ctx)
	if err != nil {
		return "", err
	}
	return b.e.writeDump(file)
}

// writeDump writes a recording, updates the symbolic link to it and deletes old
// recordings.
func (e *Engine) writeDump(file []byte) (string, error) {
	dir := e.cfg.DumpDir
	stamp := e.cfg.Clock.Wall().UTC().Format("2006-01-02T15:04:05.000")
	path := filepath.Join(dir, fmt.Sprintf("%s-%s-%d", dumpName, stamp, os.Getpid()))
	if err := atomicfile.WriteFile(path, file, 0o600); err != nil {
		return "", fmt.Errorf("engine: write the recording: %w", err)
	}
	link := filepath.Join(dir, dumpName)
	if err := os.Remove(link); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return path, fmt.Errorf("engine: create the symbolic link to the recording: %w", err)
	}
	if err := os.Symlink(filepath.Base(path), link); err != nil {
		return path, fmt.Errorf("engine: create the symbolic link to the recording: %w", err)
	}
	e.cfg.Log.Info("recording written", "path", path, "bytes", len(file))
	return path, dropDumps(dir)
}

// dropDumps deletes all but the newest maxDumps recordings. Sorting the file names puts the recordings in chronological
// order.
func dropDumps(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("engine: look for old recordings: %w", err)
	}
	var names []string
	for _, d := range entries {
		if strings.HasPrefix(d.Name(), dumpName+"-") && d.Type().IsRegular() {
			names = append(names, d.Name())
		}
	}
	slices.Sort(names)
	for len(names) > maxDumps {
		if err := os.Remove(filepath.Join(dir, names[0])); err != nil {
			return fmt.Errorf("engine: delete an old recording: %w", err)
		}
		names = names[1:]
	}
	return nil
}

// dumpOnFailure writes a flight recording if the engine stops with an error or a panic. If
// it recovers a panic, it raises that panic again after writing the recording.
func (e *Engine) dumpOnFailure() {
	p := recover()
	why, final := "", false
	switch {
	case p != nil:
		why = fmt.Sprintf("panic: %v", p)
	case e.fatalErr != nil:
		why, final = e.fatalErr.Error(), true
	}
	if why != "" {
		e.dump(why, final)
	}
	if p != nil {
		panic(p)
	}
}

// dump writes a flight recording when the engine stops. It does nothing if recording is disabled.
func (e *Engine) dump(why string, final bool) {
	if e.cfg.DumpDir == "" || e.tape.Recorder() == nil {
		return
	}
	if _, err := e.writeDump(e.serializeRecording(why, final)); err != nil {
		e.cfg.Log.Error("cannot write the recording", "error", err)
	}
}

// recordedSpan returns the time span and the number of events in the flight recorder.
func (e *Engine) recordedSpan() (time.Duration, uint64) {
	from, events := e.tape.Recorder().Span()
	if events == 0 {
		return 0, 0
	}
	return e.cfg.Clock.Now() - from, events
}
