// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
)

func TestProcessListExcludesForkedChildren(t *testing.T) {
	cmd := exec.Command("sh", "-c", "exec 3<&0; (read -r line <&3) & echo $!; wait")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = in.Close(), cmd.Wait() }()
	var fork int
	if _, err := fmt.Fscan(out, &fork); err != nil {
		t.Fatal(err)
	}
	shell := cmd.Process.Pid
	if got := Instances([]int{fork, os.Getpid(), shell}, "sh"); !slices.Equal(got, []int{shell}) {
		t.Errorf("instances = %v, want the shell %d without its fork %d", got, shell, fork)
	}
	if got := Instances([]int{fork}, "sh"); len(got) != 1 {
		t.Errorf("instances = %v, want %d, whose parent is not among them", got, fork)
	}
}
