// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestMain(m *testing.M) {
	lab.Reap()
	code := m.Run()
	if binDir != "" {
		_ = os.RemoveAll(binDir)
	}
	os.Exit(code)
}

// binDir is the directory of the compiled programs. It is empty until they have been
// built.
var binDir string

// programs builds all programs once and returns their directory. If $QUORATE_FAULTS_BIN
// is set, it returns that directory instead.
var programs = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv("QUORATE_FAULTS_BIN"); dir != "" {
		return dir, nil
	}
	dir, err := os.MkdirTemp("", "quorate-bin-")
	if err != nil {
		return "", err
	}
	binDir = dir
	cmd := exec.Command("go", "build", "-o", dir, "./cmd/...")
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return dir, nil
})

// seed returns the seed for the switch.
func seed(t *testing.T) uint64 {
	t.Helper()
	text := os.Getenv("QUORATE_FAULTS_SEED")
	if text == "" {
		return 1
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("QUORATE_FAULTS_SEED: %v", err)
	}
	return n
}

func logDir() string {
	if dir := os.Getenv("E2E_LOGS"); dir != "" {
		return dir
	}
	return filepath.Join(os.TempDir(), "quorate-faults-logs")
}

// missingPrerequisite returns the reason why this machine cannot run the nodes, or "" if it can.
func missingPrerequisite() string {
	if os.Geteuid() != 0 {
		return "the nodes need root (network namespaces, TAP devices)"
	}
	f, err := os.OpenFile("/dev/net/tun", os.O_RDWR, 0)
	if err != nil {
		return "the nodes need TAP devices: " + err.Error()
	}
	_ = f.Close()
	return ""
}
