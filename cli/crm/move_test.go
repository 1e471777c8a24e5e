// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"bytes"
	"io"
	"slices"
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

// This test checks which constraints the --once option removes after each form of "move" and "ban". The option may
// remove a constraint only if the command could have written that constraint.
func TestTemporaryMoveRemovesOnlyItsOwnConstraints(t *testing.T) {
	prefer, banA, banB := "cli-prefer-web", "cli-ban-web-on-a", "cli-ban-web-on-b"
	for m, want := range map[move][]string{
		{"move", "web", "a", false}: {prefer},
		{"move", "web", "a", true}:  {prefer, banA, banB},
		{"move", "web", "", false}:  {banA, banB},
		{"ban", "web", "a", true}:   {banA},
		{"ban", "web", "", false}:   {banA, banB},
	} {
		got := slices.DeleteFunc([]string{prefer, banA, banB, "cli-ban-db-on-a"}, func(id string) bool { return !m.prefers(id) && !m.mayBan(id) })
		if !slices.Equal(got, want) {
			t.Errorf("%+v claims %q, want %q", m, got, want)
		}
	}
}
