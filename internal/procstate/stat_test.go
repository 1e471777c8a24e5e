// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"math"
	"os"
	"syscall"
	"testing"
)

func TestReadStatDescribesCurrentProcess(t *testing.T) {
	s, err := ReadStat(os.Getpid())
	if err != nil || !s.IsAlive() || s.Parent != os.Getppid() || s.Group != syscall.Getpgrp() || s.Start == 0 {
		t.Errorf("ReadStat() = %+v, %v; want a live child of process %d in group %d", s, err, os.Getppid(), syscall.Getpgrp())
	}
}

func TestReadStatReportsThatMissingProcessIsGone(t *testing.T) {
	if s, err := ReadStat(math.MaxInt32); !IsGone(err) {
		t.Errorf("ReadStat() = %+v, %v; want an error that says that the process is gone", s, err)
	}
}

func TestProgramNameMayContainParentheses(t *testing.T) {
	got, err := parseStat([]byte("7 (a) S 1 (b) Z 2 3 4 0 -1 0 0 0 0 0 0 0 0 0 20 0 5 0 600 0 0\n"))
	if want := (Stat{State: 'Z', Parent: 2, Group: 3, Session: 4, Threads: 5, Start: 600}); got != want || err != nil {
		t.Errorf("parseStat() = %+v, %v; want %+v", got, err, want)
	}
}

func FuzzParseStat(f *testing.F) {
	b, _ := os.ReadFile("/proc/self/stat")
	f.Add(b)
	f.Add([]byte("1 (a) b) c) S 1 1 1"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := parseStat(b); err == nil && s.State == 0 {
			t.Errorf("no process state was found in %q", b)
		}
	})
}
