// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/standin"
	"github.com/quorate/quorate/internal/paths"
)

// fakeAgent is a script that acts as both a resource agent and a fence agent. It keeps its state in a file. The
// file exists while the resource is running, or while the fenced node is powered off. The script has a case
// statement with one branch for each action. To inject a bug, a test replaces the word FAULT with an additional
// branch. The additional branch comes first, so it overrides the correct branch for the same action.
const fakeAgent = `#!/bin/sh
s=$QUORATE_ROOT/state
case ${1:-$(sed -n 's/^action=//p')} in
FAULT
meta*) echo '<resource-agent name="a"><parameters><parameter name="port" unique="1"/></parameters>
  <actions><action name="reload"/><action name="status"/></actions></resource-agent>' ;;
start | demote | off) : >$s ;;
promote) echo promoted >$s ;;
stop | on) rm -f $s ;;
status) [ ! -e $s ] || exit 2 ;;
monitor) [ -z "$1" ] || [ -e $s ] || exit 7; [ ! -s $s ] || exit 8 ;;
esac
`

const cib = `<cib><configuration><nodes><node id="2" uname="n2"/></nodes><resources><primitive id="web" class="ocf" provider="t" type="a">
<instance_attributes id="p"><nvpair id="port" name="port" value="80"/></instance_attributes></primitive></resources></configuration>
<status><node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources><lrm_resource id="web" class="ocf" provider="t" type="a">
<lrm_rsc_op id="web_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`

func TestBugsInAgentsAreDetected(t *testing.T) {
	self, _ := os.Hostname()
	const cycle = "stonith:fence_a --power-cycle -N "
	for _, row := range []struct {
		args, fault, says string
		code              exit.Code
	}{
		{"ocf:t:a -p port=81", "", "ok +demote when demoted", exit.OK},
		{"ocf:t:a", "validate-all) exit 3 ;;", "skip +validate-all", exit.OK},
		{"ocf:t:a", "validate-all) exit 6 ;;", "FAIL +validate-all", exit.Error},
		{"ocf:t:a", "stop) rm $s ;;", "FAIL +stop when stopped", exit.Error},
		{"ocf:t:a", "start) ;;", `FAIL +monitor +the agent returned 7 \(not running\)`, exit.Error},
		{"ocf:t:a", "start) set -C; : >$s ;;", "FAIL +start when started", exit.Error},
		{"ocf:t:a", "reload) rm $s ;;", "FAIL +monitor after reload", exit.Error},
		{"ocf:t:a -p", "promote) ;;", "FAIL +monitor when promoted", exit.Error},
		{"ocf:t:a -t 2s", "start) : >$s; sleep 60 ;;", "FAIL +start +Timed Out", exit.Error},
		{"ocf:t:a", "start) : >$s.lock; sleep 1; mv $s.lock $s ;; stop) rm -f $s; [ ! -e $s.lock ] ;;", "FAIL +stop after the timeout", exit.Error},
		{"ocf:t:a", "monitor) ;; stop) : >$s ;;", "is already running", exit.Unsafe},
		{"ocf:t:a port=80", "", "the cluster already runs this service as web", exit.Unsafe},
		{"ocf:t:a prot=80", "", "has no parameter prot", exit.Usage},
		{"ocf:t", "", "is not an agent", exit.Usage},
		{"nagios:a", "", "is not supported", exit.NotInstalled},
		{cycle + "n2", "", "ok +off when off", exit.OK},
		{cycle + "n2", "off) ;;", `FAIL +status after off .* expected 2 \(off\)`, exit.Error},
		{cycle + self, "", "the test runs on that machine", exit.Unsafe},
		{"stonith:fence_a -N n2", "on) ;;", "skip +off", exit.OK},
	} {
		dir, script := t.TempDir(), strings.Replace(fakeAgent, "FAULT", row.fault, 1)
		for name, text := range map[string]string{"usr/lib/ocf/resource.d/t/a": script, "usr/sbin/fence_a": script, "cib.xml": cib} {
			os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
			os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755)
		}
		var out strings.Builder
		env := map[string]string{}
		serveCIB(t, dir, "cib.xml")
		io := &cli.IO{Stdout: &out, Stderr: &out, Paths: paths.Tree{Root: dir}, Env: func(k string) string { return env[k] }}
		code := exit.Code(Tools()[0].Run(t.Context(), io, strings.Fields("test "+row.args)))
		if code != row.code || !regexp.MustCompile(row.says).MatchString(out.String()) {
			t.Errorf("%+v: exit code %d\n%s", row, code, &out)
		}
		if _, err := os.Stat(filepath.Join(dir, "state")); err == nil {
			t.Errorf("%+v: left running, or off", row)
		}
	}
}

func serveCIB(t *testing.T, root, file string) {
	t.Helper()
	stop, err := standin.Serve(paths.Tree{Root: root}, filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
}

func TestAgentIsNotRunIfCIBIsUnreadable(t *testing.T) {
	for name, tc := range map[string]struct {
		file, says string
		code       exit.Code
	}{
		"damaged CIB": {"usr/lib/ocf/resource.d/t/a", "cannot check whether the cluster already runs", exit.Unsafe},
		"no daemon":   {"", "cibd is not running here", exit.OK},
	} {
		dir := t.TempDir()
		agent := filepath.Join(dir, "usr/lib/ocf/resource.d/t/a")
		if err := os.MkdirAll(filepath.Dir(agent), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(agent, []byte(strings.Replace(fakeAgent, "FAULT", "", 1)), 0o755); err != nil {
			t.Fatal(err)
		}
		env := map[string]string{}
		if tc.file != "" {
			serveCIB(t, dir, tc.file)
		}
		var out strings.Builder
		io := &cli.IO{Stdout: &out, Stderr: &out, Paths: paths.Tree{Root: dir}, Env: func(k string) string { return env[k] }}
		code := exit.Code(Tools()[0].Run(t.Context(), io, []string{"test", "ocf:t:a"}))
		if code != tc.code || !strings.Contains(out.String(), tc.says) {
			t.Errorf("%s: exit code %d\n%s", name, code, &out)
		}
	}
}
