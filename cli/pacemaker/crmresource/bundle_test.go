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

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/crmd"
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

func (b fixture) target(rsc, node string) resource.Target {
	b.t.Helper()
	c, err := status.Unpack(b.root(), status.Settings{Now: time.Now()})
	if err != nil {
		b.t.Fatal(err)
	}
	return resource.Target{CIB: b.root(), Cluster: c, Name: rsc, Resource: resource.Find(c, rsc), Node: c.FindNode(node)}
}

// restartAsIfRunning restarts a resource that the loaded CIB may show as stopped.
func (k *invocation) restartAsIfRunning(c crmd.Controller, id, node string) error {
	k.o.resource, k.r, k.n = id, resource.Find(k.c, id), k.c.FindNode(node)
	if !k.r.Active(false) {
		resource.Primitives(k.r)[0].ActiveOn = k.c.Nodes[:1]
	}
	plan, err := k.target().Restart()
	if err != nil {
		return k.toolError(err)
	}
	return k.runRestart(k.ctx, c, plan)
}

func TestMetaAttributeIsSetOnPrimitiveInsideBundle(t *testing.T) {
	b := withBundle(t)
	b.must("-r inner --meta -p target-role -v Stopped")
	if v, _ := b.value("inner", "target-role"); v != "Stopped" {
		t.Errorf("target-role is %q", v)
	}
}

func TestCleanupCoversEveryBundleReplica(t *testing.T) {
	target := withBundle(t).target("inner", "")
	target.Cluster.FindNode("box-0").Online, target.Cluster.FindNode("box-1").Online = true, true
	req, lines := target.Cleanup(resource.CleanupOptions{})
	if req.Resource != "inner" {
		t.Errorf("the controller is asked about %s", req.Resource)
	}
	if !slices.Equal(lines, []string{"Cleaned up inner:0 on box-0", "Cleaned up inner:1 on box-1"}) {
		t.Error(lines)
	}
}

func TestRestartOfBundledPrimitiveRestartsBundle(t *testing.T) {
	b := withBundle(t)
	for _, row := range [][3]string{
		{"inner", "", `<bundle id="box">`},
		{"box", "alpha", `rsc="box" node="alpha"`},
		{"box", "beta", "is not running on beta"},
		{"box-podman-0", "", "is a part of the bundle box"},
	} {
		plan, err := b.target(row[0], row[1]).Restart()
		got := fmt.Sprint(err)
		if err == nil {
			got = string(plan.Stop[0].Write.Data)
		}
		if !strings.Contains(got, row[2]) {
			t.Errorf("%q: %s", row, got)
		}
	}
}
