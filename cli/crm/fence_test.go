// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorate/quorate/cli"
)

func TestNodeIsFencedWithConfiguredAction(t *testing.T) {
	for action, want := range map[string]string{"reboot": "--reboot", "off": "--fence"} {
		path := filepath.Join(t.TempDir(), "cib.xml")
		text := `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>` +
			`<cluster_property_set id="o"><nvpair id="a" name="stonith-action" value="` + action + `"/></cluster_property_set>` +
			`</crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var got []string
		record := cli.Tool{Run: func(_ context.Context, _ *cli.IO, args []string) int { got = args; return 0 }}
		sh := &shell{
			io:   &cli.IO{Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": path}[name] }},
			find: func(string) (cli.Tool, bool) { return record, true },
		}
		if err := fenceNode(t.Context(), sh, []string{"node2"}); err != nil || !slices.Equal(got, []string{want, "node2"}) {
			t.Errorf("with stonith-action=%s, the arguments are %q and the error is %v", action, got, err)
		}
	}
}
