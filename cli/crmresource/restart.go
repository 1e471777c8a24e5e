// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// writeTimeout is the timeout for CIB writes that Ctrl-C cannot interrupt.
const writeTimeout = 30 * time.Second

// restartTarget returns the resource that a restart must stop and start. This is either the resource that the user
// named, or the clone or bundle that contains it. If the restart is limited to one node, restartTarget also
// returns that node.
func (k *invocation) restartTarget() (*status.Resource, *status.Node, error) {
	top := k.r
	if top.Parent != nil && (top.Parent.Variant == status.Clone || k.n != nil && top.Top(false).Variant == status.Clone) {
		top = top.Top(true)
	}
	switch {
	case top.Parent != nil && top.Parent.Bundle != nil:
		return nil, nil, exit.Errorf(exit.InvalidParam, "crm_resource: %s is a part of the bundle %s: "+
			"restart the bundle instead, and add --node to restart it on one host only", top.ID, top.Parent.ID)
	case !top.Active(false):
		return nil, nil, exit.Errorf(exit.NoSuch, "crm_resource: %s is not running anywhere and so cannot be restarted", k.o.resource)
	case !top.Is(status.Managed) || hasUnmanagedPart(top, k.n):
		return nil, nil, exit.Errorf(exit.Unsatisfied,
			"Unmanaged resources cannot be restarted.\nError performing operation: %s", exit.Unsatisfied)
	case k.n != nil && !isActiveOn(top, k.n.Name):
		return nil, nil, exit.Errorf(exit.NoSuch, "crm_resource: %s is not running on %s and so cannot be restarted",
			k.o.resource, k.n.Name)
	case k.n == nil || top.Variant != status.Clone && top.Bundle == nil:
		return top, nil, nil
	case top.Bundle != nil && top.Bundle.HasNode(k.n):
		return nil, nil, exit.Errorf(exit.InvalidParam,
			"crm_resource: %s is a replica of %s: use --node to specify the node that hosts the replica", k.n.Name, top.ID)
	}
	return top, k.n, nil
}

// hasUnmanagedPart reports whether r contains a primitive that is both active and unmanaged. A primitive is
// unmanaged, for example, if its node is in maintenance mode. During a restart, the cluster would stop the rest of
// r but never stop that primitive, so the restart would hang. If n is not nil, only the primitives on node n are
// considered.
func hasUnmanagedPart(r *status.Resource, n *status.Node) bool {
	return slices.ContainsFunc(primitivesOf(r), func(p *status.Resource) bool {
		return !p.Is(status.Managed) && p.Active(false) && (n == nil || slices.Contains(p.ActiveOn, n))
	})
}

// isActiveOn reports whether any part of r runs on a node. For a bundle, it ignores the replicas'
// remote connection resources, because they can run on any node.
func isActiveOn(r *status.Resource, node string) bool {
	return slices.ContainsFunc(primitivesOf(r), func(p *status.Resource) bool {
		return (r.Bundle == nil || p.Launcher == nil) &&
			slices.ContainsFunc(p.ActiveOn, func(n *status.Node) bool { return n.Name == node })
	})
}

// restart stops a resource and starts it again.
func (k *invocation) restart() error {
	top, node, err := k.restartTarget()
	if err != nil {
		return err
	}
	limit, err := parseDuration("--timeout", k.o.timeout)
	if err != nil {
		return err
	}
	if limit == 0 {
		limit = 5 * time.Minute
	}
	return k.withController(func(c crmd.Controller) error {
		ctx, cancel := context.WithTimeout(k.ctx, limit)
		defer cancel()
		if node != nil {
			return k.restartOn(ctx, c, top.ID, node.Name)
		}
		return k.restartAll(ctx, c, top)
	})
}

// restartAll restarts a resource on all nodes. It sets the resource's target-role to Stopped, waits for the
// resource to stop, and then restores the previous target-role. A member of the resource might have its own
// target-role, which would keep the member running. restartAll then sets the member's target-role to Stopped too,
// and restores it afterward.
//
// A target-role that is already Stopped is left unchanged, because an administrator or a concurrent restart has
// set that value.
func (k *invocation) restartAll(ctx context.Context, c crmd.Controller, top *status.Resource) error {
	id := top.ID
	k.o.arg = "target-role"
	var (
		changed []pairPlace
		err     error
	)
	for _, r := range append([]*status.Resource{top}, k.descendantsWithAttribute(top, "meta_attributes")...) {
		var role pairPlace
		if role, err = k.placeOf(r, "meta_attributes"); err != nil {
			break
		}
		configured := k.configuredMeta(r)
		if role.stops() || r != top && (configured == "" || strings.EqualFold(configured, "Stopped")) {
			continue
		}
		changed = append(changed, role)
		if err = k.runUninterruptibly(func() error { return k.setRole(r, attrs.StoppedForRestart) }); err != nil {
			break
		}
	}
	if err == nil && len(changed) == 0 {
		return exit.Errorf(exit.Unsatisfied, "crm_resource: %s is already being stopped or restarted and so cannot be restarted", id)
	}
	if err == nil {
		err = k.awaitIdle(ctx, c, func() bool { r := k.find(id); return r != nil && !r.Active(false) })
	}
	for _, role := range changed {
		err = errors.Join(err, k.runUninterruptibly(func() error { return k.restoreRole(role) }))
	}
	if err != nil {
		return err
	}
	return k.awaitIdle(ctx, c, func() bool { r := k.find(id); return r != nil && r.Active(false) })
}

// restartOn restarts a clone or bundle on one node. It bans the resource from the node, waits for the resource to
// stop there, and removes the ban. The ban's ID ends in "-restart", to avoid overwriting a ban that an
// administrator created. If the tool fails to remove the ban, the user can remove it with crm_resource --clear.
func (k *invocation) restartOn(ctx context.Context, c crmd.Controller, id, node string) error {
	ban := document.Compact(document.New("rsc_location", "id", "cli-ban-"+id+"-on-"+node+"-restart", "rsc", id,
		"node", node, "score", "-INFINITY"))
	active := func() int {
		if r := k.find(id); r != nil {
			return len(slices.DeleteFunc(primitivesOf(r), func(p *status.Resource) bool { return !p.Active(false) }))
		}
		return 0
	}
	before := active()
	stop := k.runUninterruptibly(func() error {
		return k.write(cib.Request{Op: cib.OpModify, Section: "constraints", CanCreate: true, Data: ban})
	})
	if stop == nil {
		stop = k.awaitIdle(ctx, c, func() bool { r := k.find(id); return r == nil || !isActiveOn(r, node) })
	}
	lift := func() error { return k.write(cib.Request{Op: cib.OpDelete, Section: "constraints", Data: ban}) }
	if err := errors.Join(stop, k.runUninterruptibly(lift)); err != nil {
		return err
	}
	return k.awaitIdle(ctx, c, func() bool { return active() >= before })
}

// runUninterruptibly runs f to completion, even if the user presses Ctrl-C. A restart uses it for two kinds of CIB
// write: the write that stops the resource, and the write that starts the resource again. If either write were
// interrupted, the resource could stay stopped.
func (k *invocation) runUninterruptibly(f func() error) error {
	interruptible := k.ctx
	lasting, cancel := context.WithTimeout(context.WithoutCancel(interruptible), writeTimeout)
	defer cancel()
	k.ctx = lasting
	defer func() { k.ctx = interruptible }()
	return f()
}

func (k *invocation) setRole(r *status.Resource, role string) error {
	k.o.meta, k.o.quiet, k.o.force = true, true, true
	k.o.arg, k.o.value = "target-role", role
	k.r = r
	return k.setParameter()
}

// The stops method reports whether the nvpair exists and holds the target-role Stopped.
func (p pairPlace) stops() bool {
	return strings.EqualFold(document.Get(p.existing, "value"), "Stopped")
}

// keepsRunning reports whether the nvpair exists and holds a target-role other than Stopped.
func (p pairPlace) keepsRunning() bool { return document.Get(p.existing, "value") != "" && !p.stops() }

// restoreRole restores a target-role nvpair to its state before the restart. It leaves the nvpair alone if another
// client has changed the value in the meantime.
func (k *invocation) restoreRole(p pairPlace) error {
	req := cib.Request{
		Op: cib.OpDelete,
		XPath: "/cib/configuration/resources//meta_attributes/nvpair[@id=" + xpath.Literal(p.id) + "]" +
			"[@value=" + xpath.Literal(attrs.StoppedForRestart) + "]",
	}
	if p.keepsRunning() {
		req.Op, req.Data = cib.OpReplace, document.Compact(p.existing)
	}
	if err := k.write(req); exit.Of(err) != exit.NoSuch {
		return err
	}
	return nil
}
