// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/lazy"
)

// Series is the kind of an input.
type Series string

// The series.
const (
	Input Series = "pe-input" // nothing remarkable
	Warn  Series = "pe-warn"  // something is wrong in the cluster
	Error Series = "pe-error" // something is wrong in the configuration
)

const (
	// Most bounds a series for which the configuration has no bound (below 0).
	// Pacemaker keeps such inputs until the disk is full.
	Most = 5000

	queueSize = 16 // inputs that wait to be written
	// rest is how long the writer rests after an input, as a multiple of what that
	// took: compressing never takes more than a quarter of a processor.
	rest = 3
	// quiet is the time between two complaints of one kind.
	quiet = time.Minute
)

// An Item is one input that may be kept.
type Item struct {
	Series Series
	Most   int       // of the series; 0 keeps nothing, below 0 is [Most]
	CIB    []byte    // XML text, not to be changed afterwards
	Graph  []byte    // what was decided
	At     time.Time // for which it was decided
	// Idle marks an input that led to no action. It gives way when inputs come
	// faster than they can be written.
	Idle bool
	// Private: the input is for the daemons and root alone, as the CIB itself, and so
	// are all that were kept before. Else the operators' group may read it.
	Private bool
}

type job struct {
	Item
	path string
	next int
}

// An Archive keeps inputs in a folder.
type Archive struct {
	dir     string
	clock   clock.Clock
	log     *slog.Logger
	jobs    chan job
	closing chan struct{}
	done    chan struct{}
	free    func(dir string) (free, size uint64, err error)

	mu      sync.Mutex
	next    map[Series]int    // guarded by mu
	last    [sha256.Size]byte // of the input kept last; guarded by mu
	path    string            // of that input; guarded by mu
	closed  bool              // guarded by mu
	dropped int               // inputs not kept since the last complaint; guarded by mu
	told    time.Duration     // when that was, 0 for never; guarded by mu
	private bool              // of the last item; guarded by mu
}

// New returns the archive in a folder, which is made where it is not there.
func New(dir string, clk clock.Clock, log *slog.Logger) (*Archive, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a := &Archive{
		dir: dir, clock: clk, log: log, free: freeSpace, next: map[Series]int{},
		jobs: make(chan job, queueSize), closing: make(chan struct{}), done: make(chan struct{}),
	}
	go a.write()
	return a, nil
}

// volatile are the attributes of the first tag that change without a change of the
// cluster.
var volatile = lazy.Regexp(` (admin_epoch|epoch|num_updates|cib-last-written|update-[a-z]+|execution-date|transition_id)="[^"]*"`)

// fingerprint is the same for the same state with the same outcome.
func fingerprint(texts ...[]byte) [sha256.Size]byte {
	h := sha256.New()
	for _, text := range texts {
		tag := bytes.IndexByte(text, '>') + 1
		h.Write(volatile().ReplaceAll(text[:tag], nil))
		h.Write(text[tag:])
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Save keeps an input and returns the file's name, "" where it is not kept. The
// file is written later. An input that says the same as the last one, and led to
// the same graph, is not kept again.
func (a *Archive) Save(in Item) string {
	a.guard(in.Private)
	if in.Most == 0 {
		return ""
	}
	if in.Most < 0 {
		in.Most = Most
	}
	sum := fingerprint(in.CIB, in.Graph)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed || sum == a.last {
		return a.path
	}
	n, known := a.next[in.Series]
	if !known {
		n = a.readNext(in.Series)
	}
	if n >= in.Most {
		n = 0
	}
	if len(a.jobs) >= queueSize || in.Idle && len(a.jobs) >= queueSize/2 {
		a.dropped++
		if now := a.clock.Now(); a.told == 0 || now >= a.told+quiet {
			a.log.Warn("inputs not kept: they come faster than they may be compressed", "inputs", a.dropped, "folder", a.dir)
			a.dropped, a.told = 0, max(now, 1)
		}
		return ""
	}
	j := job{Item: in, path: filepath.Join(a.dir, string(in.Series)+"-"+strconv.Itoa(n)+".bz2"), next: n + 1}
	a.jobs <- j // has room: only this method sends, under the mutex
	a.next[in.Series], a.last, a.path = n+1, sum, j.path
	return j.path
}

// guard takes the inputs that are there from the operators' group when they become
// private.
func (a *Archive) guard(private bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if private && !a.private {
		kept, _ := filepath.Glob(filepath.Join(a.dir, "pe-*-*.bz2")) // fails only for a bad pattern
		for _, path := range kept {
			if err := os.Chmod(path, 0o600); err != nil && !errors.Is(err, fs.ErrNotExist) {
				a.log.Warn("input stays open to the operators' group", "file", path, "error", err)
			}
		}
	}
	a.private = private
}

// mode is the mode of new inputs.
func (a *Archive) mode() fs.FileMode {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.private {
		return 0o600
	}
	return 0o640
}

func (a *Archive) lastFile(s Series) string { return filepath.Join(a.dir, string(s)+".last") }

// readNext is the number that the series goes on with.
func (a *Archive) readNext(s Series) int {
	text, err := os.ReadFile(a.lastFile(s))
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			a.log.Warn("sequence not read", "series", string(s), "error", err)
		}
		return 0
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// write is the goroutine that writes.
func (a *Archive) write() {
	defer close(a.done)
	for j := range a.jobs {
		began := a.clock.Now()
		a.makeRoom()
		if err := a.writeOne(j); err != nil {
			a.log.Error("input not kept", "file", j.path, "error", err)
		}
		pause := a.clock.NewTimer(rest * (a.clock.Now() - began))
		select {
		case <-pause.C():
		case <-a.closing:
		}
		pause.Stop()
	}
}

func (a *Archive) writeOne(j job) error {
	root, err := document.Parse(j.CIB)
	if err != nil {
		return err
	}
	document.Set(root, "execution-date", strconv.FormatInt(j.At.Unix(), 10))
	if err := atomicfile.WriteFile(j.path, bzip2.Compress(document.Format(root)), a.mode()); err != nil {
		return err
	}
	return atomicfile.WriteFile(a.lastFile(j.Series), []byte(strconv.Itoa(j.next)+"\n"), 0o640)
}

// Close waits until everything is written.
func (a *Archive) Close() error {
	a.mu.Lock()
	if !a.closed {
		a.closed = true
		close(a.closing)
		close(a.jobs)
	}
	a.mu.Unlock()
	<-a.done
	return nil
}
