// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

// running returns the state of a one-node cluster in which all of the given resources run.
func running(t *testing.T, resources, constraints string) *State {
	t.Helper()
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources>` + resources + `</resources><constraints>` + constraints + `</constraints></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources/></lrm></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	history := document.At(root, "status", "node_state", "lrm", "lrm_resources")
	for p := range document.All(document.Section(root, "resources"), "primitive") {
		r := document.Add(history, "lrm_resource", "id", document.ID(p), "class", "ocf", "provider", "lab", "type", document.Get(p, "type"))
		document.Add(r, "lrm_rsc_op", "id", document.ID(p)+"_last_0", "operation", "monitor", "call-id", "1", "rc-code", "0",
			"op-status", "0", "interval", "0", "transition-key", "1:1:7:x")
	}
	s, err := Read(string(document.Format(root)), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func primitive(id, agent, name, value string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="lab" type=%[2]q><instance_attributes id="%[1]s-p">`+
		`<nvpair id="%[1]s-v" name=%[3]q value=%[4]q/></instance_attributes></primitive>`, id, agent, name, value)
}

func TestObstacleNamesResourcesThatDependOnDLM(t *testing.T) {
	var (
		dlm   = primitive("dlm", "controld", "args", "")
		lockd = primitive("lockd", "lvmlockd", "adopt", "1")
		vg    = primitive("vg", "LVM-activate", "vg_access_mode", "lvmlockd")
		fs    = primitive("fs", "Filesystem", "fstype", "gfs2")
		other = primitive("app", "Dummy", "fake", "1") + primitive("local", "Filesystem", "fstype", "ext4") +
			primitive("localvg", "LVM-activate", "vg_access_mode", "system_id")
	)
	clone := func(id, members string) string {
		return fmt.Sprintf(`<clone id="%[1]s"><group id="%[1]s-group">%s</group></clone>`, id, members)
	}
	for _, c := range []struct {
		name, resources, constraints string
		want                         []string // the resources that stop, and then those in the commands
	}{
		{"no DLM", other, "", nil},
		{"one group", clone("a", dlm+lockd+vg+fs) + other, `<rsc_order id="x" first="a" then="app"/>`, []string{"app dlm fs lockd vg", "dlm"}},
		{"no constraints", clone("a", dlm+lockd) + clone("b", vg+fs) + other, "", []string{"dlm fs lockd vg", "vg", "dlm"}},
		{"dlm.service", clone("b", fs) + other, `<rsc_order id="x" first="b" then="app" kind="Optional"/>`, []string{"fs", "fs"}},
	} {
		text := strings.Join(running(t, c.resources, c.constraints).Obstacles(), "\n")
		var got []string
		for _, m := range regexp.MustCompile(`must stop: (.*)|-r (\S+) --meta -p`).FindAllStringSubmatch(text, -1) {
			got = append(got, m[1]+m[2])
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s\n%s", c.name, diff, text)
		}
	}
}
