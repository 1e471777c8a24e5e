// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerttool

import (
	"bytes"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

const agent = `#!/bin/sh
case $CRM_alert_recipient in
slow) exec sleep 60 ;;
bad) echo "login with $password failed" >&2; exit 3 ;;
*) echo "$(id -un) $CRM_alert_kind $CRM_alert_attribute_name $CRM_alert_timestamp $SITE [$CALLER] $CRM_alert_desc" ;;
esac
`

const cibText = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config/><nodes/><resources/><constraints/><alerts>
<alert id="mail" path="@/agent">
<meta_attributes id="m"><nvpair id="m1" name="timestamp-format" value="now"/></meta_attributes>
<recipient id="r1" value="good"/><recipient id="r2" value="other"/></alert>
<alert id="marks" path="@/agent"><select><select_attributes><attribute id="a" name="mark"/></select_attributes></select></alert>
<alert id="broken" path="@/agent"><instance_attributes id="i"><nvpair id="i1" name="password" value="hunter22"/></instance_attributes>
<recipient id="r3" value="bad"/>
<recipient id="r4" value="slow"><meta_attributes id="t"><nvpair id="t1" name="timeout" value="50ms"/></meta_attributes></recipient></alert>
<alert id="gone" path="@/missing"/>
<alert id="off" path="@/agent"><meta_attributes id="e"><nvpair id="e1" name="enabled" value="false"/></meta_attributes></alert>
</alerts></configuration><status/></cib>`

func TestAgentsRunAsForARealAlert(t *testing.T) {
	runAs, err := user.Current()
	if os.Getuid() == 0 {
		runAs, err = user.Lookup(ipc.UserName)
	}
	if err != nil {
		t.Skipf("there is no user to run alert agents as: %v", err)
	}
	dir := t.TempDir()
	if err := errors.Join(
		os.Chmod(filepath.Dir(dir), 0o755),
		os.Chmod(dir, 0o755),
		os.MkdirAll(dir+"/etc/default", 0o755),
		os.WriteFile(dir+"/etc/default/quorate", []byte("SITE=north\n"), 0o600),
		os.WriteFile(dir+"/agent", []byte(agent), 0o755),
		os.WriteFile(dir+"/cib.xml", []byte(strings.ReplaceAll(cibText, "@", dir)), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CALLER", "not for agents")
	for _, c := range []struct {
		args string
		code exit.Code
		want string
	}{
		{"test mail", exit.OK, `^mail to good \(node event\): OK.*\n  stdout: ` + runAs.Username + ` node  now north \[\] test alert.*\nmail to other`},
		{"test --kind fencing mail", exit.OK, `stdout: \S+ fencing`},
		{"test marks", exit.OK, `^marks \(attribute event\): OK.*\n  stdout: \S+ attribute mark `},
		{"test broken", exit.Error, `exit status 3\n  stderr: login with \*\*\* failed\n.*slow.*timeout of 50ms\n.*2 of 2 calls failed`},
		{"test gone", exit.Error, `missing does not exist on this node`},
		{"test", exit.Error, `3 of 6 calls failed`},
		{"test off", exit.NoSuch, `off is disabled`},
		{"test mial", exit.NoSuch, `the alerts are mail, marks`},
		{"test --kind all", exit.Usage, `unknown kind`},
		{"", exit.Usage, `expected test`},
	} {
		var out bytes.Buffer
		io := &cli.IO{Stdout: &out, Stderr: &out, Paths: paths.Tree{Root: dir}, Env: func(name string) string {
			return map[string]string{"CIB_file": dir + "/cib.xml"}[name]
		}}
		if code := exit.Code(run(t.Context(), io, strings.Fields(c.args))); code != c.code || !regexp.MustCompile(c.want).Match(out.Bytes()) {
			t.Errorf("%s: got exit code %d, want %d and %s in:\n%s", c.args, code, c.code, c.want, &out)
		}
	}
}
