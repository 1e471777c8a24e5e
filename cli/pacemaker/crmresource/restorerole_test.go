// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/crmd"
)

// A failingController is a fake controller that fails when a restart waits for the resource to stop. Before it fails,
// it runs a callback, so that a test can inspect or change the CIB in the middle of the restart.
type failingController struct {
	crmd.Controller
	meanwhile func()
}

func (c failingController) Status(context.Context) (crmd.Status, error) {
	c.meanwhile()
	return crmd.Status{}, context.Canceled
}

// This test checks that a restart makes no lasting change to a resource's target-role. The restart temporarily sets
// target-role to Stopped. Afterward it must restore the previous value, or remove the attribute if there was no
// previous value. The restart must not change a target-role in an attribute set that has a rule. It also must not
// overwrite a value that another client sets during the restart.
func TestRestartPreservesConfiguredTargetRole(t *testing.T) {
	const (
		ruled = `<meta_attributes id="ruled"><rule id="nr" score="0"><date_expression id="ne" operation="gt" start="2100-01-01"/></rule>` +
			`<nvpair id="np" name="target-role" value="Stopped"/></meta_attributes>`
		started = `<meta_attributes id="m"><nvpair id="p" name="target-role" value="Started"/></meta_attributes>`
	)
	for name, tc := range map[string]struct{ sets, meanwhile, want string }{
		"no value":                     {"", "", ""},
		"a plain value":                {started, "", "Started"},
		"a rule that stops it later":   {ruled, "", "Stopped"},
		"a rule that starts it now":    {strings.NewReplacer("2100", "2000", "Stopped", "Started").Replace(ruled), "", "Started"},
		"a value is set meanwhile":     {"", "Unpromoted", "Unpromoted"},
		"it is stopped meanwhile":      {started, "Stopped", "Stopped"},
		"a value is changed meanwhile": {started, "Unpromoted", "Unpromoted"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			text := strings.Replace(site, `description="text"/>`, ">"+tc.sets+"</primitive>", 1)
			if err := os.WriteFile(b.path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			k := &invocation{o: new(options), ctx: t.Context(), io: &cli.IO{
				Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
			}}
			if err := k.load(); err != nil {
				t.Fatal(err)
			}
			err := k.restartAsIfRunning(failingController{meanwhile: func() {
				other := &invocation{o: new(options), ctx: k.ctx, io: k.io, store: k.store}
				if tc.meanwhile == "" || other.load() != nil {
					return
				}
				other.r = resource.Find(other.c, "db")
				role := resource.Attribute{Kind: resource.Meta, Name: "target-role"}
				if err := other.apply(other.target().Set(role, tc.meanwhile)); err != nil {
					t.Error(err)
				}
			}}, "db", "")
			if !errors.Is(err, context.Canceled) {
				t.Fatalf("the restart did not wait for the stop: %v", err)
			}
			var roles []string
			for nv := range document.All(document.ByID(b.root(), "primitive", "db"), "nvpair") {
				roles = append(roles, document.Get(nv, "value"))
			}
			if got := strings.Join(roles, " "); got != tc.want {
				t.Errorf("the values of target-role are %q, want %q", got, tc.want)
			}
		})
	}
}

// This test checks that --restart waits until the local CIB is up to date before it reads the CIB. A restart saves
// the resource's target-role at the beginning and restores the saved value at the end. If the CIB were outdated,
// the restart would restore an outdated value.
func TestRestartWaitsForLatestCIB(t *testing.T) {
	if !verbs["restart"].edits {
		t.Error("--restart does not synchronize before it reads the CIB")
	}
}
