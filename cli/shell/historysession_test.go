// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bzip2"
)

// A historyStep is a command of the history level, and a pattern that its output must match.
type historyStep struct{ command, want string }

func runHistorySteps(t *testing.T, sh *shell, out *bytes.Buffer, steps []historyStep) {
	t.Helper()
	for _, s := range steps {
		out.Reset()
		sh.runLine(t.Context(), "history "+s.command)
		if !regexp.MustCompile(s.want).Match(out.Bytes()) {
			t.Errorf("%s: want %s in\n%s", s.command, s.want, out)
		}
	}
}

// writeBzip2Report returns the path of an archive with the given files and a symbolic link. The files were written
// in the first minutes of 2024.
func writeBzip2Report(t *testing.T, files map[string]string) string {
	t.Helper()
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	err := w.WriteHeader(&tar.Header{Name: "r/cib.xml", Typeflag: tar.TypeSymlink, Linkname: "beta/cib.xml"})
	for name, text := range files {
		written := time.Date(2024, 1, 1, 0, 5, 0, 0, time.Local)
		err = errors.Join(err, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(text)), ModTime: written}))
		_, failed := w.Write([]byte(text))
		err = errors.Join(err, failed)
	}
	path := filepath.Join(t.TempDir(), "report.tar.bz2")
	if err := errors.Join(err, w.Close(), os.WriteFile(path, bzip2.Compress(packed.Bytes()), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestHistoryReadsPacemakerReports(t *testing.T) {
	const log = `Dec 31 23:59:58 beta pacemaker-schedulerd[7]:  notice: Calculated transition 3, saving inputs in /x/pe-input-4.bz2
Dec 31 23:59:59.250 beta pacemaker-controld  [8] (log_executor_event) 	notice: Result of start operation for web on beta: ok
Jan  1 00:00:01 beta pacemaker-controld[8]:  notice: Transition 3 (Complete=1, Source=/x/pe-input-4.bz2): Complete
Jan  1 00:02:00 beta cron[9]: unrelated
`
	const input = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="beta"/></nodes><resources><primitive id="web" class="lsb" type="x"/></resources><constraints/></configuration>
<status><node_state id="1" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`
	report := writeBzip2Report(t, map[string]string{
		"r/ha-log.txt":                  log,
		"r/beta/ha-log.txt":             log,
		"r/beta/pacemaker.log":          log,
		"r/beta/pengine/pe-input-4.bz2": string(bzip2.Compress([]byte(input))),
	})
	sh, out, _ := newTestShell(t)
	runHistorySteps(t, sh, out, []historyStep{
		{"source " + report, `^$`},
		{"info", `Nodes: beta\nPeriod: 2023-12-31 23:59:58 - 2024-01-01 00:02:00\n`},
		{"peinputs", `^2023-12-31 23:59:58  beta/pe-input-4\n$`},
		{"resource web", `^.*Start web.*\n.*Result of start.*\n$`},
		{"node be.*", `Result of start`},
		{"transition log 4", `^.*Result of start.*\n.*Transition 3.*\n$`},
		{"transition 0 nograph vv", `^Transition beta/pe-input-4 `},
		{"transition tags 4", `^web\n$`},
		{"source " + writeBzip2Report(t, map[string]string{"../outside": "x"}), `^ERROR: cannot unpack`},
	})
}

func TestHistorySessionOutlivesTheShell(t *testing.T) {
	home := t.TempDir()
	newShell := func() (*shell, *bytes.Buffer) {
		sh, out, _ := newTestShell(t)
		sh.setEnv("HOME", home)
		return sh, out
	}
	sh, out := newShell()
	isolateNode(t, sh, t.TempDir())
	if err := os.CopyFS(sh.io.Paths.PengineDir(), os.DirFS(filepath.Join(savedReport(t), "alpha/pengine"))); err != nil {
		t.Fatal(err)
	}
	runHistorySteps(t, sh, out, []historyStep{
		{"session update", `no current session`},
		{"session save ../x", `not a valid name`},
		{"session load", `expected NAME`},
		{"limit @1700000000 @1800000030", `^$`},
		{"session save outage", `^$`},
		{"session save outage", `outage exists`},
		{"exclude probe", `^$`},
		{"session update", `^$`},
		{"session pack", `outage.tar.gz`},
	})
	sh, out = newShell()
	isolateNode(t, sh, t.TempDir()) // the saved report must be enough
	runHistorySteps(t, sh, out, []historyStep{
		{"session list", `^outage\n$`},
		{"session load outage", `^$`},
		{"session", `^current session: outage\n$`},
		{"exclude", `^probe\n$`},
		{"info", `Transitions: 1\n`},
		{"session delete outage", `^$`},
		{"session load outage", `outage does not exist`},
		{fmt.Sprintf("source %s/.cache/crm/history-sessions/outage.tar.gz", home), `^WARNING: skipped`},
		{"info", `Transitions: 1\n`},
	})
}
