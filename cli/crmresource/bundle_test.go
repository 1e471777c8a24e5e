// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pengine/status"
)

// withBundle returns a fixture with a bundle named "box". One of the bundle's containers
// is running, on the node alpha.
func withBundle(t *testing.T) fixture {
	t.Helper()
	b := newFixture(t)
	text := strings.NewReplacer("</resources>", `<bundle id="box"><podman image="i" replicas="2"/><network control-port="3122"/>
<primitive id="inner" class="ocf" provider="pacemaker" type="Dummy"/></bundle></resources>`,
		"/>\n<node_state id=\"2\"", `><lrm id="1"><lrm_resources><lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
<lrm_rsc_op id="box-podman-0_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
</lrm_resource></lrm_resources></lrm></node_state><node_state id="2"`).Replace(site)
	if err := os.WriteFile(b.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b fixture) invocationFor(rsc, node string) *invocation {
	b.t.Helper()
	c, err := status.Unpack(b.root(), status.Settings{Now: time.Now()})
	if err != nil {
		b.t.Fatal(err)
	}
	k := &invocation{o: new(options), c: c, n: c.FindNode(node)}
	k.r = k.find(rsc)
	return k
}

func TestMetaAttributeIsSetOnPrimitiveInsideBundle(t *testing.T) {
	b := withBundle(t)
	b.must("-r inner --meta -p target-role -v Stopped")
	if v, _ := b.value("inner", "target-role"); v != "Stopped" {
		t.Errorf("target-role is %q", v)
	}
}

func TestCleanupCoversEveryBundleReplica(t *testing.T) {
	k := withBundle(t).invocationFor("inner", "")
	top := k.r.Top(false)
	if name := cleanupName(top); name != "inner" {
		t.Errorf("the controller is asked about %s", name)
	}
	k.c.FindNode("box-0").Online, k.c.FindNode("box-1").Online = true, true
	if got := k.cleanupMessages(top); !slices.Equal(got, []string{"Cleaned up inner:0 on box-0", "Cleaned up inner:1 on box-1"}) {
		t.Error(got)
	}
}

func TestRestartOfBundledPrimitiveRestartsBundle(t *testing.T) {
	b := withBundle(t)
	for _, row := range [][3]string{
		{"inner", "", "box everywhere"},
		{"box", "alpha", "box on alpha"},
		{"box", "beta", "is not running on beta"},
		{"box-podman-0", "", "is a part of the bundle box"},
	} {
		r, n, err := b.invocationFor(row[0], row[1]).restartTarget()
		got := fmt.Sprint(err)
		if n != nil {
			got = r.ID + " on " + n.Name
		} else if r != nil {
			got = r.ID + " everywhere"
		}
		if !strings.Contains(got, row[2]) {
			t.Errorf("%q: %s", row, got)
		}
	}
}
