// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

const (
	fileName = "journal"
	// maxLine is the maximum size of a record in bytes.
	maxLine = 16 << 20
	// rewriteAfter is the minimum number of bytes that are appended before the file is
	// compacted.
	rewriteAfter = 4 << 20
)

// A Journal appends records to a File. It is not safe for concurrent use.
type Journal struct {
	file     File
	gap      bool  // a write failed, and the file has not been rewritten since
	appended int64 // bytes appended since the last rewrite
	base     int64 // size of the file after the last rewrite
}

// The versions of the file format. A version 1 file has no version field, and it does not
// show whether the executor shut down cleanly or was killed.
const (
	firstVersion = 1
	// Since holdsVersion, the holds are stored beside the file.
	holdsVersion = 3
	// Version is the current format version, which is written in the first line.
	// Increment it for any change that older builds would misread.
	Version = 3
)

// An Origin describes what an agent process was started for.
type Origin struct {
	// The Run field identifies the unfinished execution of an operation for which the process was started. The field is
	// 0 if the executor has already tried to kill the process and failed.
	Run queue.Run `json:"-"`
	// Changes lists the resources that the process may change. It is empty for a monitor.
	Changes []string `json:"changes,omitempty"`
}

// A State is the result of replaying a journal.
type State struct {
	// Version is the format version of the file that was read. It is ignored when
	// writing.
	Version int
	// Boot identifies the executor process that wrote the journal. It is empty if no
	// executor has written one.
	Boot string
	// Kernel is the kernel's boot ID. If it has changed, nothing recorded in the journal
	// is still running.
	Kernel string
	queue.Saved
	// The Running field lists the agent processes that may still be running. A process that has no entry in Origins
	// stays listed until the journal is rewritten, even if its operation has ended.
	Running []agents.Process
	// The Origins field describes the processes in Running. Journals of release 70c3bf3 have none.
	Origins map[agents.Process]Origin
	// The Unfinished field lists the operations that have no result yet. The entries omit the operations' parameters.
	// The field is used only if the disk had no room for the full records of these operations. The next executor uses
	// the list only to find the operations' agent processes.
	Unfinished []queue.Pending
	// The Gap flag is set if the journal has an unreadable line. An incomplete last line does not set the flag. If the
	// flag is set, the Strays field lists every resource in the journal as possibly running. The reason is that the
	// unreadable line might have recorded the start of any resource.
	Gap bool
}

// Trusted returns the saved state that a new executor can rely on. The whole state is trusted only if the previous
// executor crashed, the machine has not rebooted, and no record is missing.
//
// From a version 1 journal, Trusted takes only the last call ID and the names of the resources that might be running.
// Nothing else can be trusted, because version 1 does not record whether the executor crashed. Version 1 also does not
// record which resources the cluster has stopped tracking.
func (s State) Trusted(kernel string) queue.Saved {
	switch {
	case s.Kernel != kernel:
		return queue.Saved{LastCall: s.LastCall}
	case s.Version <= firstVersion:
		return queue.Saved{LastCall: s.LastCall, Strays: s.WithoutResults().Strays}
	case s.Gap:
		return queue.Saved{LastCall: s.LastCall, Strays: s.Strays, Instances: s.Instances}
	}
	return s.Saved
}

// New returns a journal that writes to f. Call [Journal.Rewrite] first.
func New(f File) *Journal { return &Journal{file: f} }

// Open opens the journal in dir and returns the state that the previous executor left in
// it. The old records stay in the file until [Journal.Rewrite] is called.
func Open(dir string) (*Journal, State, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, State{}, fmt.Errorf("journal: %w", err)
	}
	path := filepath.Join(dir, fileName)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, State{}, fmt.Errorf("journal: %w", err)
	}
	s, err := Read(f)
	if err != nil {
		_ = f.Close()
		return nil, State{}, fmt.Errorf("journal: read %s: %w", path, err)
	}
	return New(&diskFile{path: path, f: f}), s, nil
}

// Read replays a journal.
func Read(r io.Reader) (State, error) {
	st := newReplay()
	br := bufio.NewReaderSize(r, 64<<10)
	for {
		line, err := readLine(br)
		var rec record
		if json.Unmarshal(line, &rec) == nil {
			st.apply(rec)
		} else if err == nil {
			// Treat the unreadable line as a missing record. The exception is a last line without a newline, which is
			// harmless: the executor died while it was writing that record, and so never acted on it.
			st.skipUnreadableLine()
		}
		if errors.Is(err, io.EOF) {
			return st.state(), nil
		}
		if err != nil {
			return State{}, err
		}
	}
}

// readLine reads one line. It returns nil for a line longer than maxLine.
func readLine(br *bufio.Reader) ([]byte, error) {
	var line []byte
	tooLong := false
	for {
		part, err := br.ReadSlice('\n')
		if !tooLong {
			line = append(line, part...)
		}
		if len(line) > maxLine {
			line, tooLong = nil, true
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

// Rewrite replaces the file's content with s. If that fails, the file is left without any
// operation results, and the journal accepts no records until a later Rewrite succeeds.
func (j *Journal) Rewrite(s State) error {
	b, err := s.encode()
	if err == nil {
		err = j.file.Replace(b)
	}
	j.gap = err != nil
	if err == nil {
		j.appended, j.base = 0, int64(len(b))
		return nil
	}
	err = errors.Join(err, j.file.Clear())
	// Try to write a smaller state that omits the operation results. Clearing the file has usually freed enough
	// space for it. If this write fails too, the file stays empty, and the next executor starts without any saved
	// state.
	if b, encodeErr := s.reduced().encode(); encodeErr == nil {
		_ = j.file.Append(b)
	}
	return fmt.Errorf("journal: %w", err)
}

// reduced returns a smaller state for use when the journal is short of space. It drops the operation results. It keeps
// the agents that the next executor must kill, the resources that may be active, and the resources that must stay
// blocked.
func (s State) reduced() State {
	for _, p := range s.Once {
		p.Op = lrmd.Op{Resource: p.Op.Resource, Agent: p.Op.Agent, Action: p.Op.Action}
		s.Unfinished = append(s.Unfinished, p)
	}
	s.Saved = s.WithoutResults()
	return s
}

func (s State) encode() ([]byte, error) {
	var b []byte
	for _, rec := range s.records() {
		line, err := json.Marshal(rec)
		if err != nil {
			return nil, err
		}
		b = append(append(b, line...), '\n')
	}
	return b, nil
}

// End writes the final state of a clean shutdown and closes the file.
func (j *Journal) End(s State) error { return errors.Join(j.Rewrite(s), j.Close()) }

// Grown reports whether the file should be rewritten, either because it is large or
// because a write has failed.
func (j *Journal) Grown() bool { return j.gap || j.appended > rewriteAfter && j.appended > 4*j.base }

// Save records a change to the queue.
func (j *Journal) Save(c queue.Change) error { return j.append(recordOf(c)) }

func recordOf(c queue.Change) record {
	rec := record{Accepted: c.Accepted, Call: c.CallID, Result: c.Result, Dropped: c.Dropped, Forgotten: c.Forgotten, Disowned: c.Disowned}
	if c.Blocked != "" {
		rec.Blocked = []string{c.Blocked}
	}
	if c.Instance != nil {
		rec.Instances = []lrmd.Instance{*c.Instance}
	}
	return rec
}

// StartedFor records a process that was started for one run of an operation.
func (j *Journal) StartedFor(o Origin, p agents.Process) error {
	return j.append(record{Run: o.Run, Process: &p, Origin: &o})
}

// Started is like [Journal.StartedFor], but does not record which resources the process may change.
func (j *Journal) Started(run queue.Run, p agents.Process) error {
	return j.append(record{Run: run, Process: &p})
}

// Ended records that all processes of one execution of an operation have exited.
func (j *Journal) Ended(run queue.Run) error { return j.append(record{Run: run, Ended: true}) }

var errGap = errors.New("journal: an earlier write failed")

// append adds a record. If the write fails, append empties the file, so that the next
// executor cannot mistake an incomplete journal for a complete one. An empty journal is
// safe, because it causes all resources to be probed.
func (j *Journal) append(rec record) error {
	b, err := json.Marshal(rec)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	if j.gap {
		return errGap
	}
	j.appended += int64(len(b)) + 1
	if err := j.file.Append(append(b, '\n')); err != nil {
		j.gap = true
		return fmt.Errorf("journal: %w", errors.Join(err, j.file.Clear()))
	}
	return nil
}

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }
