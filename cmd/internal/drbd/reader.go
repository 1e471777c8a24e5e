// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package drbd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/launch"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/internal/realtime"
)

const (
	// timeout is how long drbdsetup may run.
	timeout = 2 * time.Second
	// reuse is how long a result is reused. It limits the number of processes that scrapes can start.
	reuse = time.Second
	// maxOutput is the maximum number of bytes that are read from drbdsetup.
	maxOutput = 8 << 20

	// versionFile exists while the driver is loaded.
	versionFile = "/sys/module/drbd/version"
	// As with ha_cluster_exporter, a split-brain handler can create a file in markerDir. The file's name consists of
	// markerPrefix, the resource, a hyphen and the volume.
	markerDir    = "/var/run/drbd/splitbrain"
	markerPrefix = "drbd-split-brain-detected-"
)

// A Reader reads the driver's state. It is not safe for concurrent use.
type Reader struct {
	Paths paths.Tree
	Clock clock.Clock
	Log   *slog.Logger

	running  chan struct{} // closed when the last drbdsetup has exited
	last     *readings.DRBD
	lastTime time.Duration
}

// Read returns the driver's state, or nil if the driver is not loaded. In that case Read does not run drbdsetup,
// which would load the driver.
func (r *Reader) Read(ctx context.Context) *readings.DRBD {
	began := r.Clock.Now()
	if r.last != nil && began < r.lastTime+reuse {
		return r.last
	}
	version, err := os.ReadFile(r.Paths.Abs(versionFile))
	if err != nil {
		return nil
	}
	resources, err := r.readInBackground(ctx, string(version))
	if err != nil && (r.last == nil || !r.last.Failed) {
		r.Log.Warn("cannot read the state of DRBD for the metrics", "error", err.Error())
	}
	r.lastTime = r.Clock.Now()
	r.last = &readings.DRBD{Failed: err != nil, Took: r.lastTime - began, Resources: resources, SplitBrains: r.splitBrains()}
	return r.last
}

func (r *Reader) readInBackground(ctx context.Context, version string) ([]readings.DRBDResource, error) {
	if r.running != nil {
		select {
		case <-r.running:
		default:
			return nil, errors.New("the previous drbdsetup has not exited")
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer r.Clock.AfterFunc(timeout, cancel).Stop()
	var resources []readings.DRBDResource
	var err error
	done := make(chan struct{})
	r.running = done
	// The goroutine cannot be waited for, because it lasts as long as a process that may be unkillable.
	go func() {
		defer close(done)
		resources, err = readResources(ctx, version)
	}()
	select {
	case <-done:
		return resources, err
	case <-ctx.Done():
		return nil, fmt.Errorf("drbdsetup did not answer within %v", timeout)
	}
}

func readResources(ctx context.Context, version string) ([]readings.DRBDResource, error) {
	parse, args := parseStatus, []string{"status", "--json"}
	if strings.HasPrefix(version, "8.") {
		parse, args = parseEvents, []string{"events2", "--now", "--statistics", "all"}
	}
	out, err := drbdsetup(ctx, args)
	if err != nil {
		return nil, fmt.Errorf("drbdsetup %s: %w", strings.Join(args, " "), err)
	}
	return parse(out)
}

// drbdsetup returns the program's output once the program has exited. The program is killed when ctx is done. It does
// not inherit the executor's real-time priority.
func drbdsetup(ctx context.Context, args []string) ([]byte, error) {
	program, err := exec.LookPath("drbdsetup")
	if err != nil {
		return nil, err
	}
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = null.Close() }()
	output, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = output.Close() }()
	argv := launch.Indirectly(append([]string{program}, args...)...)
	p, err := realtime.StartProcess(argv[0], argv, &os.ProcAttr{
		Env:   []string{"PATH=" + os.Getenv("PATH")},
		Files: []*os.File{null, input, null},
	})
	_ = input.Close()
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() {
		_ = p.Kill()
		_ = output.Close()
	})()
	text, readErr := io.ReadAll(io.LimitReader(output, maxOutput))
	state, err := p.Wait()
	if err == nil && !state.Success() {
		err = errors.New(state.String())
	}
	return text, errors.Join(err, readErr)
}

func (r *Reader) splitBrains() (list []readings.DRBDSplitBrain) {
	files, _ := os.ReadDir(r.Paths.Abs(markerDir)) // The directory exists only after a split brain.
	for _, f := range files {
		name, isMarker := strings.CutPrefix(f.Name(), markerPrefix)
		if resource, volume, ok := strings.CutLast(name, "-"); isMarker && ok {
			list = append(list, readings.DRBDSplitBrain{Resource: resource, Volume: volume})
		}
	}
	return list
}
