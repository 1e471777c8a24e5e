// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging"
)

const cluster = `<cib epoch="3" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources><primitive id="power" class="stonith" type="fence_x"><instance_attributes id="p">
<nvpair id="p-l" name="login" value="operator7"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="power" node="node3" score="-INFINITY"/></constraints>
<acls><acl_role id="look"><acl_permission id="a" kind="read" xpath="/cib"/><acl_permission id="b" kind="deny" reference="p"/></acl_role>
<acl_role id="less"><acl_permission id="c" kind="deny" reference="l"/></acl_role>
<acl_target id="reader"><role id="look"/></acl_target><acl_target id="narrow"><role id="look"/><role id="less"/></acl_target></acls>
</configuration><status><node_state id="1" uname="node1"/></status></cib>`

type store struct{ cib.Store }

func (store) Do(context.Context, cib.Request) (cib.Result, error) {
	return cib.Result{Output: []byte(cluster)}, nil
}

// start runs three keepers with one saved scheduler input each, and returns the keeper of node1. The fence device
// is unreachable from node2.
func start(t *testing.T) (*Keeper, *cibtest.Net) {
	ring := cibtest.NewNet()
	var first *Keeper
	for id := range messaging.NodeID(3) {
		tree := paths.Tree{Root: t.TempDir()}
		os.MkdirAll(tree.PengineDir(), 0o700)
		os.WriteFile(filepath.Join(tree.PengineDir(), "pe-input-1.bz2"), bzip2.Compress([]byte(cluster)), 0o600)
		os.WriteFile(filepath.Join(tree.PacemakerDir(), "other.bz2"), nil, 0o600)
		k := New(Config{
			Bus: ring.Bus(id+1, fmt.Sprint("node", id+1)), Store: store{}, Paths: tree, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
			Call: func(_ context.Context, c fence.Call) agents.Result {
				if id == 1 || c.Action != "monitor" {
					return agents.Result{Exit: agents.GenericError, Reason: "no route"}
				}
				return agents.Result{}
			},
		})
		first = cmp.Or(first, k)
		go k.Run(t.Context())
	}
	synctest.Wait()
	return first, ring
}

func TestSchedulerInputsAreCollectedFromReachableNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, ring := start(t)
		r := k.As(acl.User{})
		ring.Kill(3)
		if list, nodes, err := r.Inputs(t.Context()); len(list) != 2 || !slices.Equal(nodes, []string{"node1", "node2"}) {
			t.Errorf("got inputs %v from nodes %v (error: %v); want one each from node1 and node2", list, nodes, err)
		}
		data, err := r.Read(t.Context(), "node2", "pe-input-1")
		if text, _ := document.Text(data); string(text) != cluster {
			t.Errorf("read %q: %v", text, err)
		}
		if _, err := r.Read(t.Context(), "node3", "pe-input-1"); !errors.Is(err, crmd.ErrNoNode) {
			t.Errorf("reading from a dead node: got %v, want ErrNoNode", err)
		}
		if _, err := r.Read(t.Context(), "node2", "../other"); !errors.Is(err, crmd.ErrInvalid) {
			t.Errorf("reading a file that is not a saved input: got %v, want ErrInvalid", err)
		}
	})
}

func TestFenceDeviceIsCheckedFromEveryAllowedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := start(t)
		got, err := k.As(acl.User{}).CheckDevice(t.Context(), "power")
		if want := []records.Check{{Node: "node1"}, {Node: "node2", Failure: "no route"}}; !slices.Equal(got, want) {
			t.Errorf("%v: %v", got, err)
		}
		if _, err := k.As(acl.User{}).CheckDevice(t.Context(), "other"); !errors.Is(err, crmd.ErrInvalid) {
			t.Errorf("checking an unknown device: got %v, want ErrInvalid", err)
		}
	})
}

func TestACLsApplyToSavedInputsAndChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := start(t)
		r := k.As(acl.User{Name: "reader"})
		if a, err := r.Access(t.Context()); !a.Hides || a.Blind || a.Writes("resources") || len(a.Protected) != 1 {
			t.Errorf("%+v: %v", a, err)
		}
		if data, err := r.Read(t.Context(), "node2", "pe-input-1"); !bytes.Contains(data, []byte("fence_x")) || bytes.Contains(data, []byte("operator7")) {
			t.Errorf("%s: %v", data, err)
		}
		if _, err := r.CheckDevice(t.Context(), "power"); !errors.Is(err, crmd.ErrDenied) {
			t.Errorf("CheckDevice: got %v, want ErrDenied", err)
		}
		if _, err := r.Reverse(t.Context(), 3); !errors.Is(err, crmd.ErrDenied) {
			t.Errorf("Reverse: got %v, want ErrDenied", err)
		}
		for _, name := range []string{"narrow", "unlisted"} {
			r := k.As(acl.User{Name: name})
			_, errRead := r.Read(t.Context(), "node1", "pe-input-1")
			if _, err := r.Changes(t.Context()); !errors.Is(err, crmd.ErrDenied) || !errors.Is(errRead, crmd.ErrDenied) {
				t.Errorf("%s: %v, %v", name, err, errRead)
			}
		}
	})
}

func TestMachinesAreInspectedThroughTheRing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, ring := start(t)
		ring.Kill(3)
		reports, err := k.As(acl.User{}).Machines(t.Context())
		if err != nil || len(reports) != 2 {
			t.Fatalf("got %d reports, want 2: %v", len(reports), err)
		}
		r := reports[1]
		if r.Node != "node2" || len(r.Disks) == 0 || len(r.Silent) != 6 || r.Clock.Before(r.Asked) || r.Clock.After(r.Answered) {
			t.Errorf("node2, which runs no daemons, reports %+v", r)
		}
	})
}
