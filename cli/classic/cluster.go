// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classic

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// requestTimeout limits a command that does not wait for resources to move.
const requestTimeout = 30 * time.Second

// Tools returns the heartbeat and rgmanager commands, such as cl_status and clusvcadm.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "cl_status", Short: clStatusShort, Run: runClStatus},
		handOverTool("hb_standby", "hand services over to the other node, like heartbeat's command", true),
		handOverTool("hb_takeover", "take over services from the other node, like heartbeat's command", false),
		{Name: "clustat", Short: clustatShort, Run: runClustat},
		{Name: "clusvcadm", Short: clusvcadmShort, Run: runClusvcadm},
	}
}

// A view is a snapshot of the cluster as seen from this node.
type view struct {
	*status.Cluster
	self string
	idle bool
}

// A cluster holds the connections to the local daemons and the latest snapshot of the
// cluster status.
type cluster struct {
	view
	io         *cli.IO
	store      cib.Store
	controller crmd.Controller
}

// withCluster connects to the daemons, reads the cluster status and runs a callback. The time
// limit applies to all three steps together.
func withCluster(ctx context.Context, io *cli.IO, limit time.Duration, do func(context.Context, *cluster) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	down := func(err error) error {
		return fmt.Errorf("%s: cannot reach the cluster on this machine (is it started?): %w", io.Tool, err)
	}
	c := &cluster{io: io}
	var err error
	if c.controller, err = cibsource.Controller(io); err != nil {
		return down(err)
	}
	defer func() { _ = c.controller.Close() }()
	if c.store, err = cibsource.Open(io); err != nil {
		return down(err)
	}
	defer func() { _ = c.store.Close() }()
	if err := c.refresh(ctx); err != nil {
		return down(err)
	}
	return do(ctx, c)
}

func (c *cluster) refresh(ctx context.Context) error {
	st, err := c.controller.Status(ctx)
	if err != nil {
		return err
	}
	root, err := cibsource.Read(ctx, c.store)
	if err != nil {
		return err
	}
	state, err := status.Unpack(root, status.Settings{Now: time.Now()})
	if err == nil {
		c.view = view{state, st.Node, st.DC != "" && st.Idle}
	}
	return err
}

func (v view) services() []*status.Resource {
	return slices.DeleteFunc(slices.Clone(v.Resources), func(r *status.Resource) bool {
		return r.Variant != status.Group && r.Variant != status.Primitive ||
			document.Get(r.XML, "class") == "stonith" || r.Is(status.Removed)
	})
}

// availableNodes returns the nodes that can currently run services.
func (v view) availableNodes() []string {
	var names []string
	for _, n := range v.Nodes {
		if n.Online && !n.Unclean && !n.Standby && !n.Shutdown && !n.Maintenance {
			names = append(names, n.Name)
		}
	}
	return names
}

func members(service *status.Resource) []*status.Resource {
	if service.Variant == status.Group {
		return service.Children
	}
	return []*status.Resource{service}
}

// owner returns the node on which any part of a service is active, or "".
func owner(service *status.Resource) string {
	for _, r := range members(service) {
		if len(r.ActiveOn) > 0 {
			return r.ActiveOn[0].Name
		}
	}
	return ""
}
