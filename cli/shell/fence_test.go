// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/stonith"
)

func TestNodeIsFencedWithConfiguredAction(t *testing.T) {
	for action, want := range map[string]stonith.Action{"reboot": stonith.Reboot, "off": stonith.Off} {
		path := filepath.Join(t.TempDir(), "cib.xml")
		text := `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>` +
			`<cluster_property_set id="o"><nvpair id="a" name="stonith-action" value="` + action + `"/></cluster_property_set>` +
			`</crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		sh := &shell{io: &cli.IO{Env: func(name string) string { return map[string]string{"CIB_file": path}[name] }}}
		if got := sh.fencingAction(t.Context()); got != want {
			t.Errorf("with stonith-action=%s, the action is %d, want %d", action, got, want)
		}
	}
}
