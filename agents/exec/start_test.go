// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// This test checks that the shell runs a script that has no "#!" line, but no other file that the kernel rejects.
func TestOnlyPlainScriptsFallBackToShell(t *testing.T) {
	for _, tc := range []struct {
		name, text string
		runs       bool
	}{
		{"script", "exit $1\n", true},
		{"misplaced line that names the shell", "# A comment\n#!/bin/sh\nexit $1\n", true},
		{"empty file", "", false},
		{"only a comment", "# A comment\n", false},
		{"blank lines", "\n\n", false},
		{"binary data", "\x7fELF\x00\x00\nexit $1\n", false},
		{"byte order mark", "\ufeff#!/usr/bin/python3\nexit $1\n", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "agent")
			if err := os.WriteFile(path, []byte(tc.text), 0o700); err != nil {
				t.Fatal(err)
			}
			o := Runner{}.Run(t.Context(), Command{Path: path, Args: []string{"3"}})
			if tc.runs && (o.Err != nil || o.Code != 3) || !tc.runs && !errors.Is(o.Err, syscall.ENOEXEC) {
				t.Errorf("the exit code is %d, and the error is %v", o.Code, o.Err)
			}
		})
	}
}
