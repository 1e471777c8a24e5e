// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/internal/clock"
)

func TestScriptsFollowHeartbeatConventions(t *testing.T) {
	dir := t.TempDir()
	const text = "#!/bin/sh\nprintf '%s,' \"$@\" >>\"$LOG\"\necho \"$SAYS\"\nexit $CODE\n"
	if err := os.WriteFile(filepath.Join(dir, "pump"), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	class := New(Config{Dir: dir, Exec: exec.Runner{Clock: clock.Boottime()}})
	for _, c := range []struct {
		action, says, code, calls string
		want                      agents.ExitCode
	}{
		{"monitor", "pump is running", "3", "a b,,c,status,", agents.OK},
		{"monitor", "NOT running", "0", "a b,,c,status,", agents.NotRunning},
		{"monitor", "ok", "0", "a b,,c,status,", agents.NotRunning},
		{"monitor", "pump is not currently running", "3", "a b,,c,status,", agents.NotRunning},
		{"monitor", "pump is stopped for BOOKS", "3", "a b,,c,status,", agents.NotRunning},
		{"monitor", "NOT_RUNNING", "0", "a b,,c,status,", agents.NotRunning},
		{"monitor", "pump RUNNING", "0", "a b,,c,status,", agents.OK},
		{"monitor", "one stopped, one running", "3", "a b,,c,status,", agents.OK},
		{"monitor", "proxy STOPPED, database RUNNING", "0", "a b,,c,status,", agents.OK},
		{"monitor", "no RUNNING_PID file", "0", "a b,,c,status,", agents.NotRunning},
		{"start", "OK", "1", "a b,,c,status,", agents.OK},
		{"start", "stopped", "0", "a b,,c,status,a b,,c,start,", agents.OK},
		{"start", "stopped", "7", "a b,,c,status,a b,,c,start,", agents.GenericError},
		{"stop", "stopped", "1", "a b,,c,stop,a b,,c,status,", agents.OK},
		{"monitor", "ERROR: Generic error", "1", "a b,,c,status,", agents.GenericError},
		{"monitor", "ERROR: pump is not running", "1", "a b,,c,status,", agents.NotRunning},
		{"stop", "ERROR: Generic error", "1", "a b,,c,stop,a b,,c,status,", agents.GenericError},
		{"stop", "no answer", "4", "a b,,c,stop,a b,,c,status,", agents.GenericError},
		{"stop", "off", "3", "a b,,c,stop,a b,,c,status,", agents.OK},
		{"stop", "Running", "1", "a b,,c,stop,a b,,c,status,", agents.GenericError},
		{"stop", "", "2", "a b,,c,stop,a b,,c,status,", agents.GenericError},
		{"promote", "", "0", "", agents.Unimplemented},
	} {
		log := filepath.Join(t.TempDir(), "log")
		r := class.Run(t.Context(), agents.Request{
			Type: "pump", Action: c.action, Timeout: time.Minute, Params: map[string]string{"1": "a b", "3": "c", "CRM_meta_x": "y"},
			Env: []string{"LOG=" + log, "SAYS=" + c.says, "CODE=" + c.code},
		})
		if calls, _ := os.ReadFile(log); r.Exit != c.want || string(calls) != c.calls {
			t.Errorf("%+v: got %v after %s", c, r.Exit, calls)
		}
	}
	if r := class.Run(t.Context(), agents.Request{Type: "absent", Action: "start"}); r.Exit != agents.NotInstalled {
		t.Errorf("running a missing script returned %+v", r)
	}
	described, err := class.Metadata(t.Context(), "", "pump")
	if err != nil {
		t.Fatal(err)
	}
	if a, err := metadata.Parse([]byte(described)); err != nil || len(a.Parameters) != MaxArguments {
		t.Errorf("metadata: %v\n%s", err, described)
	}
}

func TestSecretArgumentIsSubstitutedAndRedacted(t *testing.T) {
	dir, secrets := t.TempDir(), t.TempDir()
	const text = "#!/bin/sh\n[ \"$1\" = swordfish ] && echo \"running with $1\"\n"
	if err := os.WriteFile(filepath.Join(dir, "pump"), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	class := New(Config{Dir: dir, Secrets: secrets, Exec: exec.Runner{Clock: clock.Boottime()}})
	req := agents.Request{Instance: "p", Action: "monitor", Params: map[string]string{"1": "lrm://"}}
	req.Type = "pump"
	if r := class.Run(t.Context(), req); r.Status == agents.StatusDone {
		t.Errorf("the script ran without its secret: %+v", r)
	}
	if err := secret.Folder(secrets).Set(secret.Key{Resource: "p", Param: "1"}, "swordfish"); err != nil {
		t.Fatal(err)
	}
	if r := class.Run(t.Context(), req); r.Exit != agents.OK || strings.Contains(string(r.Stdout), "swordfish") {
		t.Errorf("got %+v, want success without the secret in the output", r)
	}
}
