// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli/exit"
)

const unknownWord = "zz-unknown"

// completeLines holds full command lines for the tools that take operands. One more word is too many for each of them.
var completeLines = map[string][]string{
	"adopt":                         {}, // Every operand names a node, and the tool refuses to run below a root directory.
	"init":                          {}, // Every operand names a host.
	"survives":                      {}, // Every operand names a resource.
	"agent":                         {"test ocf:pacemaker:Dummy"},
	"alert":                         {""},
	"backup":                        {"file"},
	"restore":                       {"file"},
	"cib":                           {"log 0.1", "show 0.1", "undo 0.1", "discarded 1"},
	"cibadmin":                      {"-Q", "--empty pacemaker-3.0", "--feature-list"},
	"cibsecret":                     {"sync", "get web a", "set web a b", "--receive"},
	"cl_status":                     {"hbstatus", "listnodes", "nodestatus node1", "hbparameter -p deadtime"},
	"console":                       {"share url"},
	"convert":                       {"cman"},
	"corosync-cmapctl":              {"-s key str value", "-p file", "-C all"},
	"corosync-qdevice-net-certutil": {"-r -n name"},
	"crm":                           {"", "version", "--version", "status"},
	"crm_report":                    {"dest"},
	"hb_standby":                    {"all"},
	"hb_takeover":                   {"all"},
	"ocf":                           {"Dummy monitor"},
	"remote":                        {"authkey"},
	"sbd":                           {"list", "message node1 test"},
	"pacemaker-controld":            {"metadata"},
}

var usageComplaint = regexp.MustCompile(unknownWord + `|^usage: |^accepts `)

// TestNoToolIgnoresAWord passes an unknown word to every tool: by itself, after each option of the original tool, or after
// a complete list of operands. The tool must fail because of that word.
func TestNoToolIgnoresAWord(t *testing.T) {
	options := originalOptions(t)
	box := sandbox{t.TempDir()}
	t.Chdir(box.root)
	t.Setenv("PATH", t.TempDir()) // No tool can run ssh, systemctl or any other program.
	cib := `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes/>` +
		`<resources/><constraints/></configuration><status/></cib>`
	if err := os.WriteFile("cib.xml", []byte(cib), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tool := range tools() {
		lines, hasOperands := completeLines[tool.Name]
		if !hasOperands {
			lines = []string{""}
			for option, arity := range options[tool.Name] {
				if arity == noValue && !helpOption.MatchString(option) {
					lines = append(lines, option)
				}
			}
		}
		for _, line := range lines {
			code, stdout, stderr := box.run(t, tool.Name, append(strings.Fields(line), unknownWord)...)
			if code == 0 || code != int(exit.Usage) && !usageComplaint.MatchString(stderr+stdout) {
				t.Errorf("%s %s %s: exit code %d: %s", tool.Name, line, unknownWord, code, stderr)
			}
		}
	}
}
