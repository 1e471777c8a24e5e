// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

// This test checks that restarting a group also stops a member that has its own target-role=Started. A member's
// target-role overrides the group's target-role, so the restart must change the member's value too, and restore
// that value afterward.
func TestRestartOfGroupOverridesTargetRoleOfMember(t *testing.T) {
	member := func(id, role string) string {
		return `<primitive id="` + id + `" class="lsb" type="x"><meta_attributes id="` + id + `-m">` +
			`<nvpair id="` + id + `-r" name="target-role" value="` + role + `"/></meta_attributes></primitive>`
	}
	b := newFixture(t)
	text := strings.Replace(site, "</resources>", `<group id="pair">`+member("on", "Started")+member("off", "Stopped")+"</group></resources>", 1)
	if err := os.WriteFile(b.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	wantRoles := func(want string) {
		var roles []string
		for nv := range document.All(document.ByID(b.root(), "group", "pair"), "nvpair") {
			roles = append(roles, document.Get(nv, "value"))
		}
		if got := strings.Join(roles, " "); got != want {
			t.Errorf("the values of target-role are %q, want %q", got, want)
		}
	}
	k := &invocation{o: new(options), ctx: t.Context(), io: &cli.IO{
		Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
	}}
	if err := k.load(); err != nil {
		t.Fatal(err)
	}
	// Ignore the error. The fake controller deliberately fails while the tool waits for the resource to stop.
	_ = k.restartAsIfRunning(failingController{meanwhile: func() { wantRoles("STOPPED Stopped STOPPED") }}, "pair", "")
	wantRoles("Started Stopped")
}
