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
	"github.com/quorate/quorate/lrmd/queue"
)

const (
	fileName = "journal"
	// maxLine bounds one record in bytes.
	maxLine = 16 << 20
	// rewriteAfter is how many bytes are appended before the file is written
	// rewritten, if that is worth it.
	rewriteAfter = 4 << 20
)

// A Journal appends records. It is not safe for concurrent use.
type Journal struct {
	file  File
	gap   bool  // a write failed, and the file has not been rewritten since
	grown int64 // bytes since the file was rewritten
	base  int64 // its size then
}

// The versions of the format. The files of version 1 do not name it: a build
// that wrote them left the same file behind whether it was stopped or killed.
const (
	firstVersion = 1
	// Version is written into the first line. A change that older builds would
	// misread needs the next number.
	Version = 2
)

// A State is what a journal says.
type State struct {
	// Version is that of the build that wrote it; it is not written.
	Version int
	// Boot names the incarnation that wrote it; "" where there is none.
	Boot string
	// Kernel names the boot of the machine: nothing that ran before another one
	// runs now.
	Kernel string
	queue.Saved
	// Running are the processes that may still run. Those that a rewritten file
	// names belong to no run and are in it until it is written again.
	Running []agents.Process
	// Gap is set if a line other than an unfinished last one could not be read. Strays then
	// names every resource in the journal, because the line may have started any of them.
	Gap bool
}

// Trusted returns what an executor may believe of the journal of its predecessor. That is
// everything only if the predecessor died during the same boot of the machine and the journal
// has no gap. Version 1 does not show whether its writer died or was stopped.
func (s State) Trusted(kernel string) queue.Saved {
	switch {
	case s.Kernel != kernel || s.Version <= firstVersion:
		return queue.Saved{LastCall: s.LastCall}
	case s.Gap:
		return queue.Saved{LastCall: s.LastCall, Strays: s.Strays}
	}
	return s.Saved
}

// New returns a journal that writes to f. Call [Journal.Rewrite] first.
func New(f File) *Journal { return &Journal{file: f} }

// Open reads the journal of a former incarnation in dir, and begins a new one
// for the incarnation boot. What the old one said is gone from the file once
// [Journal.Rewrite] is called.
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
			// Only a last line without its newline is harmless: its writer died before acting on it.
			st.skip()
		}
		if errors.Is(err, io.EOF) {
			return st.state(), nil
		}
		if err != nil {
			return State{}, err
		}
	}
}

// readLine reads one line; of a line beyond the bound it returns nothing.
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

// Rewrite replaces the file by one that says s and nothing else. If that fails, the file is left
// without any result, and takes no records until a later Rewrite succeeds.
func (j *Journal) Rewrite(s State) error {
	b, err := s.encode()
	if err == nil {
		err = j.file.Replace(b)
	}
	j.gap = err != nil
	if err == nil {
		j.grown, j.base = 0, int64(len(b))
		return nil
	}
	err = errors.Join(err, j.file.Clear())
	// The room that has become free usually holds this much. An empty file is safe too.
	s.Saved = s.WithoutResults()
	if b, encodeErr := s.encode(); encodeErr == nil {
		_ = j.file.Append(b)
	}
	return fmt.Errorf("journal: %w", err)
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

// End leaves s behind for the executor that follows an orderly stop, and closes the file.
func (j *Journal) End(s State) error { return errors.Join(j.Rewrite(s), j.Close()) }

// Grown reports whether the file should be rewritten, because it is large or has missed a write.
func (j *Journal) Grown() bool { return j.gap || j.grown > rewriteAfter && j.grown > 4*j.base }

// Save notes a change of the queue.
func (j *Journal) Save(c queue.Change) error {
	return j.append(record{Accepted: c.Accepted, Call: c.CallID, Result: c.Result, Dropped: c.Dropped, Forgotten: c.Forgotten})
}

// Started notes a process of a run.
func (j *Journal) Started(run queue.Run, p agents.Process) error {
	return j.append(record{Run: run, Process: &p})
}

// Ended notes that a run has no process any more.
func (j *Journal) Ended(run queue.Run) error { return j.append(record{Run: run, Ended: true}) }

var errGap = errors.New("journal: an earlier write failed")

// append adds a record. After a failure it empties the file, because a journal with a gap would
// pass for a complete one, whereas an empty one has all resources probed.
func (j *Journal) append(rec record) error {
	b, err := json.Marshal(rec)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	if j.gap {
		return errGap
	}
	j.grown += int64(len(b)) + 1
	if err := j.file.Append(append(b, '\n')); err != nil {
		j.gap = true
		return fmt.Errorf("journal: %w", errors.Join(err, j.file.Clear()))
	}
	return nil
}

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }
