// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// A triggerWriter calls a function when the shell prints a given text.
type triggerWriter struct {
	io.Writer
	text    string
	trigger func()
}

func (w triggerWriter) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(w.text)) {
		w.trigger()
	}
	return w.Writer.Write(p)
}

// This test checks that "move --once" removes only its own, unmodified constraints. While the move is in progress,
// a second administrator either adds a new constraint or changes the constraint that the move created. The second
// administrator's constraint must still exist after the move has finished.
func TestTemporaryMoveKeepsConstraintsOfOtherClients(t *testing.T) {
	for _, tc := range []struct {
		other []string
		want  string
	}{
		{[]string{"status", "web"}, ""},
		{[]string{"ban", "web", "alpha"}, "cli-ban-web-on-alpha"},
		{[]string{"move", "web", "beta", "PT1H", "force"}, "cli-prefer-web"},
		{[]string{"move", "web", "beta", "force"}, "cli-prefer-web"},
	} {
		d := newFixture(t)
		d.runSecondShell("", "-F", "configure", "primitive", "web", "ocf:test:svc", "meta", "target-role=Stopped")
		plain, triggered := *d.io, false
		w := triggerWriter{&d.out, "Move constraint created", func() {
			triggered = true
			run(t.Context(), &plain, Options{Find: d.sh.find}, append([]string{"resource"}, tc.other...))
		}}
		d.io.Stdout, d.io.Stderr = w, w
		d.runSecondShell("", "resource", "move", "web", "beta", "--once")
		root, err := readDocument(d.io.Env("CIB_file"))
		d.must(err)
		got := ""
		for location := range document.All(root, "rsc_location") {
			got += document.ID(location)
		}
		if !triggered || got != tc.want {
			t.Errorf("after %q the constraints are %q, want %q:\n%s", tc.other, got, tc.want, &d.out)
		}
	}
}

// This test checks which constraints remain after each form of "move" and "ban" with the --once option. The resource
// is stopped, and it is already banned from the node alpha.
func TestTemporaryMoveRemovesOnlyItsOwnConstraints(t *testing.T) {
	for _, line := range []string{"move web beta", "move web beta force", "move web beta PT1H", "ban web beta", "ban web alpha"} {
		d := newFixture(t)
		d.runSecondShell("", "-F", "configure", "primitive", "web", "ocf:test:svc", "meta", "target-role=Stopped")
		d.runSecondShell("", "resource", "ban", "web", "alpha")
		d.out.Reset()
		d.runSecondShell("", strings.Fields("resource "+line+" --once")...)
		if got := d.locations(); got != "cli-ban-web-on-alpha" || strings.Contains(d.out.String(), "ERROR") {
			t.Errorf("after %q the constraints are %q:\n%s", line, got, &d.out)
		}
	}
}

// locations returns the IDs of the location constraints.
func (d *fixture) locations() string {
	root, err := readDocument(d.io.Env("CIB_file"))
	d.must(err)
	var ids []string
	for location := range document.All(root, "rsc_location") {
		ids = append(ids, document.ID(location))
	}
	return strings.Join(ids, " ")
}

func TestMoveToCurrentNodeSaysSo(t *testing.T) {
	d := newFixture(t)
	d.step("given", "primitive web ocf:test:svc port=1")
	d.runSecondShell("", "resource", "move", "web", "alpha")
	if got := d.out.String(); !strings.Contains(got, "ERROR: web is already running on alpha") || d.locations() != "" {
		t.Errorf("constraints %q, output:\n%s", d.locations(), got)
	}
}
