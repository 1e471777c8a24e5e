// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
)

// orderedPair is a format string for a CIB in which resource b starts after resource a. Its three arguments are the
// DC's node ID, extra constraints and the operation history.
const orderedPair = `<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="%s"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="v" name="dc-version" value="2.1.5-quorate"/>
<nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="a" class="lsb" type="a"/><primitive id="b" class="lsb" type="b"/></resources>
<constraints><rsc_order id="ab" first="a" then="b"/>%s</constraints></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="1"><lrm_resources>%s</lrm_resources></lrm></node_state></status></cib>`

func TestStatusExplainsBlockedRecovery(t *testing.T) {
	const (
		back   = `<rsc_order id="ba" first="b" then="a"/>`
		failed = `<lrm_resource id="a" class="lsb" type="a"><lrm_rsc_op id="a_last_0" operation="start" interval="0"
call-id="1" rc-code="6" op-status="0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000"/></lrm_resource>`
	)
	for name, c := range map[string]struct{ dc, constraint, history, format, want string }{
		"failed prerequisite": {"1", "", failed, "text", "a has failed and has no node left to run on: start of b on n1"},
		"cycle":               {"1", back, "", "html", "the order constraints form a cycle"},
		"cold start":          {"1", "", "", "text", ""},
		"no DC":               {"", "", failed, "text", ""},
		"XML":                 {"1", "", failed, "xml", ""},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cib.xml")
			if err := os.WriteFile(file, fmt.Appendf(nil, orderedPair, c.dc, c.constraint, c.history), 0o600); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			io := &cli.IO{Stdout: &out, Stderr: &out, Env: func(name string) string { return map[string]string{"CIB_file": file}[name] }}
			code := Run(t.Context(), io, []string{"-1", "--output-as", c.format})
			_, section, shown := strings.Cut(out.String(), "Recovery Blocked")
			if code != 0 || shown != (c.want != "") || !strings.Contains(section, c.want) {
				t.Errorf("exit code %d, and the status is:\n%s", code, &out)
			}
		})
	}
}
