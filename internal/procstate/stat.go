// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/prometheus/procfs"
)

// A Stat holds some of the fields of /proc/PID/stat.
type Stat struct {
	Name    string // the name of the program, shortened by the kernel
	State   string // the state of the main thread, such as "S" for sleeping or "Z" for a zombie
	Parent  int    // the PID of the parent
	Group   int    // the ID of the process group
	Session int    // the ID of the session
	Threads int    // the number of threads
	Start   uint64 // the start time in clock ticks since boot
}

// IsAlive reports whether any thread of the process still exists. The State field alone is not enough, because the
// main thread can be a zombie while another thread is still blocked in the kernel.
func (s Stat) IsAlive() bool { return s.State != "Z" && s.State != "X" || s.Threads > 1 }

// ReadStat returns the state of a process. After an error, use [IsGone] to find out whether the process has exited.
func ReadStat(pid int) (Stat, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return Stat{}, err
	}
	return statOf(p)
}

// All returns the state of every process that can be read, by PID.
func All() map[int]Stat {
	all := map[int]Stat{}
	processes, _ := procfs.AllProcs() // an error leaves no process to find
	for _, p := range processes {
		if s, err := statOf(p); err == nil {
			all[p.PID] = s
		}
	}
	return all
}

func statOf(p procfs.Proc) (Stat, error) {
	s, err := p.Stat()
	return Stat{
		Name:    s.Comm,
		State:   s.State,
		Parent:  s.PPID,
		Group:   s.PGRP,
		Session: s.Session,
		Threads: s.NumThreads,
		Start:   s.Starttime,
	}, err
}

// IsGone reports whether an error from [ReadStat] proves that the process does not exist. Other errors, such as a lack
// of file descriptors, say nothing about the process.
func IsGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) }
