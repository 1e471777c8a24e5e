// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// This test checks that a restart is refused if the resource already has target-role=Stopped but has not stopped yet.
// If an administrator set that value, the restart would start the resource against the administrator's wish. If an
// earlier restart set the value, the new restart would interfere with it, and the original target-role would not be
// restored.
func TestRestartIsRefusedWhileResourceIsStopping(t *testing.T) {
	for _, role := range []string{"Stopped", attrs.StoppedForRestart} {
		b := newFixture(t)
		set := `><meta_attributes id="m"><nvpair id="p" name="target-role" value="` + role + `"/></meta_attributes></primitive>`
		if err := os.WriteFile(b.path, []byte(strings.Replace(site, `description="text"/>`, set, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		k := &invocation{o: new(options), ctx: t.Context(), io: &cli.IO{
			Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
		}}
		if err := k.load(); err != nil {
			t.Fatal(err)
		}
		if err := k.restartAsIfRunning(failingController{meanwhile: func() {}}, "db", ""); exit.Of(err) != exit.Unsatisfied {
			t.Errorf("%s: the restart was not refused: %v", role, err)
		}
		if got := document.Get(document.ByID(b.root(), "nvpair", "p"), "value"); got != role {
			t.Errorf("target-role is %q, want %q", got, role)
		}
	}
}
