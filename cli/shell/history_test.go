// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/quorate/quorate/internal/bzip2"
)

// savedReport creates a directory with the contents of an unpacked crm_report archive, and returns the directory's
// path. The report describes a resource "web" in a group "site". The resource is initially stopped, and the
// cluster starts it a minute later. The report has logs from two nodes, which use different time zones.
func savedReport(t *testing.T) string {
	t.Helper()
	input := func(at int, role string) string {
		return string(bzip2.Compress(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" execution-date="%d"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="beta"/></nodes><resources><group id="site"><meta_attributes id="m"><nvpair id="m1" name="target-role" value="%s"/></meta_attributes>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></group></resources><constraints/></configuration>
<status><node_state id="1" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`, at, role)))
	}
	const change = "2027-01-15T08:01:00Z alpha cib: configuration 0.2.0 by root with crm: site started\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"alpha/pengine/pe-input-9.bz2":  input(1800000000, "Stopped"),
		"alpha/pengine/pe-input-10.bz2": input(1800000060, "Started"),
		"alpha/pengine/pe-input-11.bz2": "cut off",
		"alpha/changes.log":             change,
		"beta/changes.log":              change,
		"alpha/journal.log": `2027-01-15T08:01:00.200000+0000 alpha pengined[7]: msg="transition computed" input=/x/pe-input-10.bz2
2027-01-15T08:01:00.300000+0000 alpha crmd[8]: msg="Initiating monitor operation web_monitor_0 on beta" action=1
2027-01-15T08:01:02.000000+0000 alpha crmd[8]: msg="Transition 2 (Complete=1, Source=/x/pe-input-10.bz2): Complete"
`,
		"beta/journal.log": `-- Boot 1 --
2027-01-15T03:01:00.400000-05:00 beta crmd[8]: msg="Result of monitor operation for web on beta: 7" call_id=1
2027-01-15T03:01:01.000000-05:00 beta crmd[8]: msg="Result of start operation for web on beta: 0" call_id=2
2027-01-15T03:05:00.000000-05:00 beta crmd[8]: msg="Result of monitor operation for web-2 on beta: 7" call_id=3
`,
	} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestHistoryCommandsWorkOnSavedReports(t *testing.T) {
	sh, out, _ := newTestShell(t)
	for _, c := range [][2]string{
		{"source " + t.TempDir(), `neither logs nor scheduler inputs`},
		{"source " + savedReport(t), `skipped: alpha/pengine/pe-input-11`},
		{"resource site", `^.*site started\n.*pe-input-10: .*Start web \( beta \)\n.*Result of start.*\n$`},
		{"transitions", `^.*alpha/pe-input-10\n.*Start web.*\n$`},
		{"latest", `Preceding events:\n.*site started\nDecided:\n.*Start web.*\nThen:\n.*Result of start.*\n$`},
		{"why web -2", `target-role of \w+ is Stopped`},
		{"diff 9 alpha/pe-input-10", `\n-.*target-role=Stopped\n\+.*target-role=Started`},
		{"show 9 status", `Online: \[ beta \]`},
		{"transition -3", `there is no transition -3`},
		{"resource web-2", `^.*Result of monitor.*\n$`},
		{"exclude start|probe", `^$`},
		{"log beta", `^.*web-2.*\n$`},
		{"limit @1800000030", `^$`},
		{"info", `Transitions: 1\n`},
		{"limit 1H 90M", `90M is before 1H`},
	} {
		out.Reset()
		if sh.runLine(t.Context(), "history "+c[0]); !regexp.MustCompile(c[1]).Match(out.Bytes()) {
			t.Errorf("%s: want %s in\n%s", c[0], c[1], out)
		}
	}
}
