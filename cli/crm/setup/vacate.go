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

// RemovalSkipsFencing reports whether a node might still be running resources, and removing the node would keep
// the cluster from fencing it. After such a removal, the cluster would start a second copy of those resources on
// other nodes.
//
// This risk exists for a node that was lost. It also exists for a node that shut down while its resources were in
// maintenance or unmanaged. Fence devices do not count as running resources here, because a started fence device
// has no process.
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
			return fmt.Errorf("%s might still be running resources: let the cluster manage them again, "+
				"or make sure that they are stopped and use --force", name)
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
