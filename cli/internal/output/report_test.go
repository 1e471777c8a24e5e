// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// report runs a fake tool with the given output options. The tool produces one line of text, one
// XML element and one warning, and then fails.
func report(t *testing.T, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	r := NewReport("tool", args)
	var out, complaints bytes.Buffer
	sys := &cli.IO{Stdout: &out, Stderr: &complaints}
	cmd := &cobra.Command{Use: "tool", SilenceErrors: true, SilenceUsage: true, RunE: func(*cobra.Command, []string) error {
		return r.Run(sys, func() error {
			r.Printf("seen\n")
			r.Add(document.New("seen"))
			r.Complain("doubtful")
			return exit.Errorf(exit.NoSuch, "gone")
		})
	}}
	r.Declare(cmd, sys)
	cmd.SetArgs(args)
	err = cmd.Execute()
	return out.String(), complaints.String(), err
}

func TestReportUsesTheRequestedFormat(t *testing.T) {
	const envelope = `<pacemaker-result api-version="2.25" request="tool --output-as=xml">
  <seen/>
  <status code="105" message="No such object">
    <errors>
      <error>doubtful</error>
      <error>tool: gone</error>
    </errors>
  </status>
</pacemaker-result>
`
	for _, c := range []struct{ as, stdout, stderr string }{
		{"--output-as=text", "seen\n", "doubtful\ntool: gone\n"},
		{"--output-as=xml", envelope, ""},
		{"--output-as=none", "", ""},
	} {
		stdout, stderr, err := report(t, c.as)
		if d := cmp.Diff([]string{c.stdout, c.stderr}, []string{stdout, stderr}); d != "" {
			t.Errorf("%s: %s", c.as, d)
		}
		if exit.Of(err) != exit.NoSuch || err.Error() != "" {
			t.Errorf("%s: ends in %v with code %d", c.as, err, exit.Of(err))
		}
	}
	if _, _, err := report(t, "--output-as=json"); exit.Of(err) != exit.Error {
		t.Errorf("json: %v", err)
	}
}

func TestReportIsWrittenToTheRequestedFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "answer")
	stdout, _, err := report(t, "--output-to="+path)
	if exit.Of(err) != exit.NoSuch || stdout != "" {
		t.Errorf("%v, and %q on standard output", err, stdout)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "seen\n" {
		t.Errorf("%q, %v", text, err)
	}
	if _, _, err := report(t, "--output-to="+filepath.Join(path, "x")); exit.Of(err) != exit.CantCreat {
		t.Errorf("a file below a file: %v", err)
	}
}
