// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	crmdmachine "github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/pengine/status"
)

// RemovalSkipsFencing reports whether removing a node is unsafe because the node might still be running resources.
// The cluster cannot fence a node that has been removed. It would start a second copy of the node's resources on
// other nodes.
//
// A node might still be running resources in two cases: it left the cluster unexpectedly, or it shut down while its
// resources were unmanaged or in maintenance mode. Fence devices do not count as running resources here, because a
// fence device has no running process even when it is started.
func RemovalSkipsFencing(c *status.Cluster, n *status.Node) bool {
	isService := func(r *status.Resource) bool { return r == nil || !r.Is(status.FenceDevice) }
	namesService := func(id string) bool { return isService(c.FindResource(id, status.MatchBasename)) }
	return c.Options.FencingEnabled &&
		(n.Unclean || slices.ContainsFunc(n.Running, isService) || slices.ContainsFunc(n.Unprobed, namesService))
}

// CheckStop returns an error if stopping the cluster daemons would reset one of the named nodes. That happens to a node that
// leaves resources running while an absent node relies on it to reset itself. The function inspect, which can be slow, is called
// only if resources would stay active.
func CheckStop(c *status.Cluster, nodes []string, inspect func() []crmdmachine.Report) error {
	stays := func(r *status.Resource) bool { return !r.Is(status.Managed) && !r.Is(status.FenceDevice) }
	leavesResources := func(name string) bool {
		n := c.FindNode(name)
		return n != nil && slices.ContainsFunc(n.Running, stays)
	}
	if !slices.ContainsFunc(nodes, leavesResources) {
		return nil
	}
	for _, m := range inspect() {
		isStopped := slices.ContainsFunc(nodes, func(name string) bool { return strings.EqualFold(name, m.Node) })
		if isStopped && len(m.ReliedOnBy) > 0 && leavesResources(m.Node) {
			return fmt.Errorf("nothing was stopped, because %s would be reset: its unmanaged resources would keep running, and absent "+
				"nodes rely on its watchdog (%s): start the cluster on those nodes, remove them, or let the cluster manage the "+
				"resources again; crm --force accepts the reset", m.Node, strings.Join(m.ReliedOnBy, ", "))
		}
	}
	return nil
}

// checkVacatedStep returns a step that fails if the named node may still be running resources. The "via" argument
// names the host on which to query the CIB.
func (c Cluster) checkVacatedStep(via, name string) Step {
	check := func(ctx context.Context, host string) error {
		root, err := c.readCIB(ctx, host)
		if err != nil {
			return err
		}
		cluster, err := status.Unpack(root, status.Settings{Now: time.Now()})
		if err != nil {
			return fmt.Errorf("cannot read the CIB: %w", err)
		}
		if n := cluster.FindNode(name); n != nil && RemovalSkipsFencing(cluster, n) {
			return fmt.Errorf("%s might still be running resources: let the cluster manage those resources again, "+
				"or make sure that they are stopped and then use --force", name)
		}
		return nil
	}
	return Step{what: "check that " + name + " runs no resources", nodes: []string{via}, do: check}
}

func (c Cluster) readCIB(ctx context.Context, host string) (*etree.Element, error) {
	out, err := c.Fleet.Output(ctx, host, "cibadmin", "--query")
	if err != nil {
		return nil, err
	}
	root, err := document.Parse([]byte(out))
	if err != nil {
		return nil, fmt.Errorf("cannot read the CIB: %w", err)
	}
	return root, nil
}
