// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
)

func TestReadOnlyUserCannotChangeAnything(t *testing.T) {
	asks := map[string]func(context.Context, crmd.Controller) error{
		"Fence": func(ctx context.Context, c crmd.Controller) error {
			return c.Fence(ctx, "node2", "off", time.Second, 0)
		},
		"ConfirmFenced": func(ctx context.Context, c crmd.Controller) error {
			return c.ConfirmFenced(ctx, "node2")
		},
		"ClearFenceHistory": func(ctx context.Context, c crmd.Controller) error { return c.ClearFenceHistory(ctx, "") },
		"Cleanup":           func(ctx context.Context, c crmd.Controller) error { return c.Cleanup(ctx, crmd.CleanupRequest{}) },
		"Fail":              func(ctx context.Context, c crmd.Controller) error { return c.Fail(ctx, "r", "node1") },
		"RemoveNode":        func(ctx context.Context, c crmd.Controller) error { return c.RemoveNode(ctx, "node3") },
	}
	looks := map[string]bool{
		"Status": true, "NodeStatus": true, "Peers": true, "FenceHistory": true, "FenceDevices": true, "AgentMetadata": true,
		"Close": true, "RequestShutdown": true, // Package server restricts these to root and the daemons' user.
	}
	for m := range reflect.TypeFor[crmd.Controller]().Methods() {
		if looks[m.Name] == (asks[m.Name] != nil) {
			t.Errorf("no access rule is defined for %s", m.Name)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		l := newTestCluster(t)
		defer l.close()
		l.waitUntil("cluster", l.idle)
		l.configure(`crm_config <crm_config><cluster_property_set id="acl"><nvpair id="acl-on" name="enable-acl" value="true"/></cluster_property_set></crm_config>`,
			`acls <acls><acl_role id="look"><acl_permission id="w" kind="read" xpath="/cib"/></acl_role><acl_target id="watcher"><role id="look"/></acl_target></acls>`)
		for _, n := range l.nodes {
			l.waitUntil("lists", func() bool { // A controller can be idle before its CIB watch has delivered the ACLs.
				seen, _ := queryLoop(t.Context(), n.eng, func() bool { return document.ByID(n.eng.core.Document(), "acl_target", "watcher") != nil })
				return seen && l.idle()
			})
			lazy := &Lazy{}
			early := lazy.As(acl.User{Name: "watcher"})
			lazy.Set(n.eng)
			for name, ask := range asks {
				if err := ask(t.Context(), lazy.As(acl.User{Name: "watcher"})); !errors.Is(err, crmd.ErrDenied) {
					t.Errorf("%s by a read-only user: %v", name, err)
				}
				if err := ask(t.Context(), early); err == nil {
					t.Errorf("%s was allowed for a read-only user who connected before the controller started", name)
				}
			}
		}
		if err := l.nodes[0].eng.As(acl.User{Name: "root"}).Cleanup(t.Context(), crmd.CleanupRequest{}); err != nil {
			t.Errorf("clean-up by root: %v", err)
		}
	})
}
