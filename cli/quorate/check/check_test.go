// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
)

// stoppedService is a cluster of one node, without fencing, in which the service web does not run.
const stoppedService = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config><nodes><node id="1" uname="node1"/></nodes>
<resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

func TestExitCodesAreThoseOfANagiosPlugin(t *testing.T) {
	for _, tt := range []struct {
		cib, args string
		code      int
		output    string
	}{
		{stoppedService, "", 2, `^CRITICAL \[service-down\] web .*\nWARNING \[no-fencing\] .*\n$`},
		{stoppedService, "--ignore=service-down", 1, `^WARNING \[no-fencing\] .*\n$`},
		{stoppedService, "--ignore=service-down,no-fencing", 0, `^OK: .*CIB file`},
		{stoppedService, "--output-as=json", 2, `(?s)"kind": "check".*"exit_code": 2.*"code": "service-down",\s+"subjects": \[\s+"web"`},
		{stoppedService, "--ignore=typo", 3, `"typo" is not one of`},
		{stoppedService, "--output-as=xml", 3, `must be text or json`},
		{stoppedService, "--unknown", 3, `unknown`},
		{"<cib", "", 3, `^UNKNOWN \[unchecked\] the CIB file .* cannot be read`},
	} {
		file := filepath.Join(t.TempDir(), "cib.xml")
		if err := os.WriteFile(file, []byte(tt.cib), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		io := &cli.IO{Stdout: &out, Stderr: &out, Tool: "check", Env: func(name string) string { return map[string]string{"CIB_file": file}[name] }}
		io.Paths.Root = t.TempDir()
		if code := runCheck(t.Context(), io, strings.Fields(tt.args)); code != tt.code || !regexp.MustCompile(tt.output).MatchString(out.String()) {
			t.Errorf("%q: exit code %d, want %d and %s:\n%s", tt.args, code, tt.code, tt.output, &out)
		}
	}
}
