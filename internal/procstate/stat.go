// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"syscall"
)

// A Stat holds some of the fields of /proc/PID/stat.
type Stat struct {
	State   byte   // the state of the main thread, such as 'S' for sleeping or 'Z' for a zombie
	Parent  int    // the PID of the parent
	Group   int    // the ID of the process group
	Session int    // the ID of the session
	Threads int    // the number of threads
	Start   uint64 // the start time in clock ticks since boot
}

// IsAlive reports whether any thread of the process still exists. The State field alone is not enough, because the
// main thread can be a zombie while another thread is still blocked in the kernel.
func (s Stat) IsAlive() bool { return s.State != 'Z' && s.State != 'X' || s.Threads > 1 }

// ReadStat returns the state of a process. After an error, use [IsGone] to find out whether the process has exited.
func ReadStat(pid int) (Stat, error) {
	// This runs for every agent, and os.ReadFile would make ten system calls instead of three.
	path := "/proc/" + strconv.Itoa(pid) + "/stat"
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return Stat{}, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer func() { _ = syscall.Close(fd) }()
	var b [maxStat]byte
	n, err := syscall.Read(fd, b[:])
	if err != nil {
		return Stat{}, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return parseStat(b[:n])
}

// maxStat is more than the length of /proc/PID/stat, which has 52 fields.
const maxStat = 2048

// IsGone reports whether an error from [ReadStat] proves that the process does not exist. Other errors, such as a lack
// of file descriptors, say nothing about the process.
func IsGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) }

// parseStat parses the content of /proc/PID/stat. The second field is the program name in parentheses and can contain
// any character, so fields are counted from the last closing parenthesis.
func parseStat(b []byte) (Stat, error) {
	i := bytes.LastIndexByte(b, ')')
	f := bytes.Fields(b[i+1:])
	if i < 0 || len(f) < 20 || len(f[0]) != 1 {
		return Stat{}, fmt.Errorf("cannot parse the process state %q", b)
	}
	s := Stat{State: f[0][0]}
	var errs [5]error
	s.Parent, errs[0] = strconv.Atoi(string(f[1]))
	s.Group, errs[1] = strconv.Atoi(string(f[2]))
	s.Session, errs[2] = strconv.Atoi(string(f[3]))
	s.Threads, errs[3] = strconv.Atoi(string(f[17]))
	s.Start, errs[4] = strconv.ParseUint(string(f[19]), 10, 64)
	if err := errors.Join(errs[:]...); err != nil {
		return Stat{}, fmt.Errorf("cannot parse the process state %q: %w", b, err)
	}
	return s, nil
}
