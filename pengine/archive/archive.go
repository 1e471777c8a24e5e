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
	"github.com/quorate/quorate/pengine/decisions"
	"github.com/quorate/quorate/pengine/sched"
)

// Series is a sequence of numbered input files.
type Series string

// The series in which inputs are archived.
const (
	Input Series = "pe-input" // no warnings or errors
	Warn  Series = "pe-warn"  // there is a problem in the cluster, such as a failure
	Error Series = "pe-error" // there is an error in the configuration
)

const (
	// The constant Most is the maximum number of files in a series of archived inputs. It also applies if the series is
	// configured as unlimited (a negative limit). Pacemaker, in contrast, lets an unlimited series grow until the disk
	// is full.
	Most = 5000

	queueSize = 16 // maximum number of inputs waiting to be written
	// pauseFactor sets the pause after each write: the pause lasts pauseFactor times as
	// long as the write took. This limits compression to a quarter of one CPU.
	pauseFactor = 3
	// warnInterval is the minimum time between two warnings about dropped inputs.
	warnInterval = time.Minute
	// saveTimeout limits how long Save waits for the disk.
	saveTimeout = time.Second
	// closeTimeout limits how long Close waits for queued inputs to be written. It must be less than 10 s, because
	// systemd kills a daemon that takes longer than that to stop.
	closeTimeout = 5 * time.Second
)

// An Item is a scheduler input to archive.
type Item struct {
	Series Series
	Most   int       // maximum files in the series; 0 disables the series, and a negative value means [Most]
	CIB    []byte    // XML text; must not be modified afterward
	Graph  []byte    // the resulting transition graph
	At     time.Time // the current time that was passed to the scheduler
	// Changes is what the scheduler decided. It is recorded after the CIB.
	Changes []sched.Change
	// Idle is true if the scheduler produced no actions for this input. If the archive cannot keep
	// up, it drops idle inputs first.
	Idle bool
	// Private restricts who can read the input. If Private is false, root, the daemons and the operators' group
	// can read the input. If Private is true, the operators' group loses access, both to this input and to all
	// inputs that were archived earlier. The caller sets the field when ACLs are enabled in the CIB.
	Private bool
}

type job struct {
	Item
	path string
	next int
}

// An Archive stores scheduler inputs in a directory.
type Archive struct {
	dir     string
	clock   clock.Clock
	log     *slog.Logger
	jobs    chan job
	saving  chan struct{} // semaphore that allows one call of Archive.save at a time
	closing chan struct{}
	done    chan struct{}
	free    func(dir string) (free, size uint64, err error)

	mu       sync.Mutex
	next     map[Series]int    // guarded by mu
	last     [sha256.Size]byte // fingerprint of the last saved input; guarded by mu
	path     string            // file of the last saved input; guarded by mu
	closed   bool              // guarded by mu
	dropped  int               // inputs dropped since the last warning; guarded by mu
	warnedAt time.Duration     // time of the last warning, or 0; guarded by mu
	private  bool              // the Private field of the last item; guarded by mu
}

// New returns an archive that uses the given directory. It creates the directory if necessary.
func New(dir string, clk clock.Clock, log *slog.Logger) (*Archive, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a := &Archive{
		dir: dir, clock: clk, log: log, free: freeSpace, next: map[Series]int{},
		jobs: make(chan job, queueSize), saving: make(chan struct{}, 1), closing: make(chan struct{}), done: make(chan struct{}),
	}
	go a.writeLoop()
	return a, nil
}

// volatileAttrs matches the root element's volatile attributes. Their values change even if the cluster's state stays
// the same.
var volatileAttrs = lazy.Regexp(` (admin_epoch|epoch|num_updates|cib-last-written|update-[a-z]+|execution-date|transition_id)="[^"]*"`)

// fingerprint hashes XML documents. It ignores their volatile attributes.
func fingerprint(texts ...[]byte) [sha256.Size]byte {
	h := sha256.New()
	for _, text := range texts {
		tag := bytes.IndexByte(text, '>') + 1
		h.Write(volatileAttrs().ReplaceAll(text[:tag], nil))
		h.Write(text[tag:])
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Save queues an input for writing and returns the path of its file, or "" if the input is
// dropped. If neither the input nor its graph has changed since the last save, Save
// returns the path of the existing file.
//
// Save sometimes has to read the directory. It returns "" if that takes longer than a second, so that a hung disk
// does not hold up a recovery.
func (a *Archive) Save(in Item) string {
	limit := a.clock.NewTimer(saveTimeout)
	defer limit.Stop()
	path := make(chan string, 1)
	for slot := a.saving; ; slot = nil {
		select {
		case slot <- struct{}{}:
			go func() {
				path <- a.save(in)
				<-a.saving
			}()
		case p := <-path:
			return p
		case <-limit.C():
			a.log.Warn("timed out writing to the directory for scheduler inputs; this input might not be saved", "dir", a.dir)
			return ""
		}
	}
}

func (a *Archive) save(in Item) string {
	a.restrictAccess(in.Private)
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
		n = a.readNextNumber(in.Series)
	}
	if n >= in.Most {
		n = 0
	}
	if len(a.jobs) >= queueSize || in.Idle && len(a.jobs) >= queueSize/2 {
		a.dropped++
		if now := a.clock.Now(); a.warnedAt == 0 || now >= a.warnedAt+warnInterval {
			a.log.Warn("dropping scheduler inputs because they arrive faster than they can be compressed",
				"inputs", a.dropped, "folder", a.dir)
			a.dropped, a.warnedAt = 0, max(now, 1)
		}
		return ""
	}
	j := job{Item: in, path: filepath.Join(a.dir, string(in.Series)+"-"+strconv.Itoa(n)+".bz2"), next: n + 1}
	// This send never blocks. Only this method sends on the channel, and it has checked for free space while holding
	// a.mu.
	a.jobs <- j
	a.next[in.Series], a.last, a.path = n+1, sum, j.path
	return j.path
}

// restrictAccess makes all archived files unreadable for the operators' group when [Item.Private] changes from
// false to true. At all other times, it leaves the files alone.
func (a *Archive) restrictAccess(private bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if private && !a.private {
		kept, _ := filepath.Glob(filepath.Join(a.dir, "pe-*-*.bz2")) // fails only for a bad pattern
		for _, path := range kept {
			if err := os.Chmod(path, 0o600); err != nil && !errors.Is(err, fs.ErrNotExist) {
				a.log.Warn("cannot restrict access to a scheduler input; the operators' group can still read it",
					"file", path, "error", err)
			}
		}
	}
	a.private = private
}

// mode returns the file mode for new inputs.
func (a *Archive) mode() fs.FileMode {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.private {
		return 0o600
	}
	return 0o640
}

func (a *Archive) lastFile(s Series) string { return filepath.Join(a.dir, string(s)+".last") }

// readNextNumber returns the next sequence number of a series from its .last file.
func (a *Archive) readNextNumber(s Series) int {
	text, err := os.ReadFile(a.lastFile(s))
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			a.log.Warn("cannot read the sequence number for archived scheduler inputs; numbering restarts at 0",
				"series", string(s),
				"error", err)
		}
		return 0
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// writeLoop is the goroutine that writes the queued inputs.
func (a *Archive) writeLoop() {
	defer close(a.done)
	for j := range a.jobs {
		began := a.clock.Now()
		a.makeRoom()
		if err := a.writeOne(j); err != nil {
			a.log.Error("cannot save scheduler input", "file", j.path, "error", err)
		}
		pause := a.clock.NewTimer(pauseFactor * (a.clock.Now() - began))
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
	data, mode := bzip2.Compress(decisions.Append(document.Format(root), j.Changes)), a.mode()
	if err := atomicfile.WriteFile(j.path, data, mode); err != nil {
		return err
	}
	// If ACLs were enabled during the write, restrictAccess has not seen the new file.
	if now := a.mode(); now < mode {
		if err := os.Chmod(j.path, now); err != nil {
			return err
		}
	}
	return atomicfile.WriteFile(a.lastFile(j.Series), []byte(strconv.Itoa(j.next)+"\n"), 0o640)
}

// Close waits until all queued inputs have been written, or for five seconds at most.
func (a *Archive) Close() error {
	a.mu.Lock()
	if !a.closed {
		a.closed = true
		close(a.closing)
		close(a.jobs)
	}
	a.mu.Unlock()
	limit := a.clock.NewTimer(closeTimeout)
	defer limit.Stop()
	select {
	case <-a.done:
	case <-limit.C():
		a.log.Warn("some scheduler inputs are not saved because writing them takes too long", "dir", a.dir, "inputs", len(a.jobs)+1)
	}
	return nil
}
