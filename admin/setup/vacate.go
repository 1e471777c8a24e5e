// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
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
