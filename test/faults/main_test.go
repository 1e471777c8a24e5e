// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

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
