// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"math"
	"os"
	"path/filepath"
	"slices"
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

func TestNamedFindsOnlyProcessesOfTheGivenUser(t *testing.T) {
	name := filepath.Base(os.Args[0])
	if pids := Named(name, os.Geteuid()); !slices.Contains(pids, os.Getpid()) {
		t.Errorf("Named(%q) = %v, which lacks this process", name, pids)
	}
	if pids := Named(name, os.Geteuid()+1); slices.Contains(pids, os.Getpid()) {
		t.Errorf("Named(%q) = %v, which has a process of another user", name, pids)
	}
}
