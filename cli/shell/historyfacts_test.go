// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/pengine/decisions"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// inputWithParam returns a scheduler input in which the resource db was started with a parameter set to "s3cr3t-value",
// and which now configures the given value for it. The resource web is waiting to be started.
func inputWithParam(name, value string) string {
	digest := opdigest.All(map[string]string{name: "s3cr3t-value"})
	return fmt.Sprintf(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" execution-date="1800000000">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="beta"/></nodes><resources><primitive id="web" class="lsb" type="x"/>
<clone id="dbs"><primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<instance_attributes id="p"><nvpair id="p1" name="%s" value="%s"/></instance_attributes></primitive></clone></resources><constraints/></configuration>
<status><node_state id="1" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0"
interval="0" call-id="2" rc-code="0" op-status="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="%s"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`, name, value, digest)
}

// writeTree writes files to a new directory and returns its path. It compresses the files whose names end in .bz2.
func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		data, path := []byte(text), filepath.Join(dir, name)
		if filepath.Ext(name) == ".bz2" {
			data = bzip2.Compress(data)
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// isolateNode makes the shell work on a stopped node with the given root directory. The node knows no other nodes, and
// cannot run programs such as ssh and journalctl.
func isolateNode(t *testing.T, sh *shell, root string) {
	t.Helper()
	t.Setenv("PATH", t.TempDir())
	sh.setEnv("CIB_file", "")
	sh.io.Paths.Root = root
}

func TestMaskedSecretsDoNotLookLikeChanges(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"password", "***", `^[^\n]*\n  Start web \( beta \)\n$`},
		{"api_token", "******", `^[^\n]*\n  Start web \( beta \)\n$`},
		{"url", "https://admin:***@db", `^[^\n]*\n  Start web \( beta \)\n$`},
		{"state", "another", `Restart db:0`},
	} {
		sh, out, _ := newTestShell(t)
		runHistorySteps(t, sh, out, []historyStep{
			{"source " + writeTree(t, map[string]string{"beta/pengine/pe-input-1.bz2": inputWithParam(c.name, c.value)}), `^$`},
			{"transitions", c.want},
			{"transition 1 scores", `recomputed`},
		})
		if got, want := strings.Contains(out.String(), "Restart"), c.name == "state"; got != want {
			t.Errorf("%s=%s: the replay has a restart = %v, want %v:\n%s", c.name, c.value, got, want, out)
		}
	}
}

func TestLiveHistoryMasksSecretsAndShowsNoRestart(t *testing.T) {
	sh, out, _ := newTestShell(t)
	input := inputWithParam("passwd", "s3cr3t-value")
	isolateNode(t, sh, writeTree(t, map[string]string{
		"var/lib/pacemaker/cib/cib.xml":            strings.ReplaceAll(input, "<node ", "<other "),
		"var/lib/pacemaker/pengine/pe-input-1.bz2": input,
	}))
	if err := os.WriteFile(filepath.Join(sh.io.Paths.PengineDir(), "pe-input-2.bz2"), []byte("BZh9 cut off"), 0o600); err != nil {
		t.Fatal(err)
	}
	saved := filepath.Join(t.TempDir(), "input.xml")
	runHistorySteps(t, sh, out, []historyStep{
		{"transitions", `^WARNING: [^\n]*pe-input-2.bz2: the file is damaged[^\n]*\n[^\n]*pe-input-1\n  Start web \( beta \)\n$`},
		{"transition 2", `ERROR: the saved input \S+/pe-input-2 is damaged`},
		{"transition save 1 " + saved, ``},
	})
	if text, err := os.ReadFile(saved); err != nil || strings.Contains(string(text), "s3cr3t") {
		t.Errorf("the saved input is not masked: %v\n%s", err, text)
	}
}

func TestHistoryPrefersRecordedDecisions(t *testing.T) {
	input := decisions.Append([]byte(inputWithParam("password", "***")), []sched.Change{
		{Verb: "Restart", Resource: "db:0", From: "beta", To: "beta", Reason: "resource definition change"},
	})
	sh, out, _ := newTestShell(t)
	runHistorySteps(t, sh, out, []historyStep{
		{"source " + writeTree(t, map[string]string{"beta/pengine/pe-input-1.bz2": string(input)}), `^$`},
		{"latest", `^Transition [^(\n]*\nPreceding events:\nDecided:\n  Restart db:0 \( beta \) due to resource definition change\nThen:\n$`},
		{"transition 1 scores", `Transition Summary:(.|\n)*Restart +db:0`},
	})
}

func TestDamagedInputAffectsOnlyItsOwnEntry(t *testing.T) {
	good := inputWithParam("state", "another")
	sh, out, _ := newTestShell(t)
	runHistorySteps(t, sh, out, []historyStep{
		{"source " + writeTree(t, map[string]string{
			"beta/pengine/pe-input-1.bz2": good,
			"beta/pengine/pe-input-2.bz2": good[:len(good)/2],
		}), `^$`},
		{"events", `Restart db:0(.|\n)*pe-input-2: the saved input beta/pe-input-2 is damaged`},
		{"resource dbs", `pe-input-2 is damaged(.|\n)*Restart db:0`},
		{"latest", `pe-input-2 is damaged.*\nTransition beta/pe-input-1 `},
	})
}

func TestEventsOfAFailoverTakeFewLines(t *testing.T) {
	move := func(verb, id, from string) sched.Change {
		return sched.Change{Verb: verb, Resource: id, From: from, To: "beta", Role: status.RoleStarted, Next: status.RoleStarted}
	}
	input := func(changes ...sched.Change) string {
		return string(decisions.Append([]byte(inputWithParam("a", "b")), changes))
	}
	journal := func(node string, lines ...string) string {
		var text strings.Builder
		for _, line := range lines {
			second, rest, _ := strings.Cut(line, " ")
			fmt.Fprintf(&text, "2027-01-15T08:00:%s+0000 %s %s\n", second, node, rest)
		}
		return text.String()
	}
	everywhere := []string{
		`01.0 messagingd[1]: msg="link changed" node=1 link=0 to=down`,
		`02.0 crmd[2]: msg="node left the ring" node=alpha id=1`,
		`04.0 crmd[2]: msg="Operation 'reboot' targeting alpha by beta for crmd: success"`,
	}
	fence := sched.Change{Verb: "Fence (reboot)", Node: "alpha", Reason: "peer is gone"}
	sh, out, _ := newTestShell(t)
	runHistorySteps(t, sh, out, []historyStep{
		{"source " + writeTree(t, map[string]string{
			"beta/pengine/pe-warn-0.bz2":  input(fence, move("Move", "ip", "alpha"), move("Move", "web", "alpha")),
			"beta/pengine/pe-input-1.bz2": input(move("Start", "ip", ""), move("Start", "web", "")),
			"gamma/journal.log": journal("gamma", append(everywhere,
				`40.0 messagingd[1]: msg="link changed" node=2 link=1 to=down`)...),
			"beta/journal.log": journal("beta", append(everywhere,
				`03.0 pengined[3]: msg="transition computed" input=/x/pe-warn-0.bz2`,
				`03.1 crmd[2]: msg="Requesting fencing (reboot) targeting node alpha" action=1`,
				`04.1 crmd[2]: msg="Transition 1 (Complete=1, Skipped=2, Source=/x/pe-warn-0.bz2): Stopped"`,
				`05.0 pengined[3]: msg="transition computed" input=/x/pe-input-1.bz2`,
				`05.1 crmd[2]: msg="Initiating monitor operation db_monitor_0 on beta" action=1`,
				`05.2 crmd[2]: msg="Result of monitor operation for db on beta: 0" op_status=0`,
				`05.3 crmd[2]: msg="Result of start operation for ip on beta: 0" op_status=0`,
				`05.4 crmd[2]: msg="Result of start operation for web on beta: 0" op_status=0`,
				`05.5 crmd[2]: msg="Result of monitor operation for mail on beta: 7" op_status=0 interval=0s`,
				`06.0 crmd[2]: msg="Transition 2 (Complete=3, Source=/x/pe-input-1.bz2): Complete"`,
				`30.0 crmd[2]: msg="Result of stop operation for web on beta: 1" op_status=2`,
				`30.1 crmd[2]: msg="Transition 3 action 1 (web_stop_0 on beta) failed" rc=1`)...),
		}), `^$`},
		{"events", `^.*node left the ring node=alpha.*
.*pe-warn-0: Fence \(reboot\) alpha 'peer is gone'
.*Requesting fencing.*
.*Operation 'reboot'.*
.*pe-input-1: Start ip, web \( beta \)
.*started ip, web on beta
.*Result of stop operation for web on beta: 1.*
.*link changed node=2 link=1.*
$`},
		{"transition pe-warn-0", `Move web \( alpha -> beta \) \(not run\)\n`},
	})
}

func TestHistoryStopsWhenCanceled(t *testing.T) {
	report := writeTree(t, map[string]string{"beta/pengine/pe-input-1.bz2": inputWithParam("a", "b")})
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, command := range []string{"events", "resource web", "node beta", "transitions", "latest", "why web", "refresh"} {
		sh, out, _ := newTestShell(t)
		sh.runLine(t.Context(), "history source "+report)
		if sh.runLine(canceled, "history "+command); out.String() != "ERROR: context canceled\n" {
			t.Errorf("%s: got %q", command, out)
		}
	}
}
