// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents/secret"
)

func TestMaintenanceActionNeedsMaintenanceMode(t *testing.T) {
	d := newOutageFixture(t)
	d.goLive()
	d.step("call", "maintenance action db start\nmaintenance on db\nmaintenance action db start")
	calls, err := os.ReadFile(d.agent + ".log")
	if out := d.out.String(); err != nil || string(calls) != "start db\n" || !strings.Contains(out, "db is managed by the cluster") {
		t.Errorf("the agent's calls are %q, %v\n%s", calls, err, out)
	}
}

func TestSettingAStashedSecretKeepsItStashed(t *testing.T) {
	d := newOutageFixture(t)
	d.goLive()
	d.step("call", "resource secret db set password first\nconfigure clone dbs db")
	store := secret.Folder(d.io.Paths.Abs("/var/lib/pacemaker/lrm/secrets"))
	for _, c := range []struct{ line, want string }{
		{"resource param db set password clear-1", "clear-1"},
		{"resource param dbs set password clear-2", "clear-2"},
		{"configure set db.password clear-3", "clear-3"},
	} {
		d.step("call", c.line)
		got, err := store.Get(secret.Key{Resource: "db", Param: "password"})
		cib, _ := os.ReadFile(filepath.Join(d.io.Paths.Root, "cib.xml"))
		if err != nil || got != c.want || strings.Contains(string(cib), "clear-") || !strings.Contains(string(cib), secret.Placeholder) {
			t.Errorf("%s: the secret is %q, %v\n%s\n%s", c.line, got, err, &d.out, cib)
		}
	}
}

func TestShadowCommitKeepsTheLivePromotionScore(t *testing.T) {
	shadowTool, _ := newFixture(t).sh.find("crm_shadow")
	for name, commit := range map[string]func(d *fixture){
		"crm":        func(d *fixture) { d.step("call", "cib commit plan") },
		"crm_shadow": func(d *fixture) { shadowTool.Run(t.Context(), d.io, []string{"--force", "--commit", "plan"}) },
	} {
		d := newOutageFixture(t)
		d.step("call", "node attribute alpha set master-db 1001\ncib new plan\n-c plan configure set db.port 5432\n"+
			"node attribute alpha set master-db 7")
		commit(d)
		cib, err := os.ReadFile(d.io.Env("CIB_file"))
		if text := string(cib); err != nil || !strings.Contains(text, `"5432"`) || !strings.Contains(text, `"7"`) || strings.Contains(text, "1001") {
			t.Errorf("%s: %v\n%s\n%s", name, err, &d.out, cib)
		}
	}
}
