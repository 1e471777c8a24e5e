// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package services

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// RequestTimeout limits a command that does not wait for resources to move.
const RequestTimeout = 30 * time.Second

// A Cluster holds the connections to the local daemons and the latest snapshot of the
// cluster status.
type Cluster struct {
	*status.Cluster
	Self string // this node's name
	Idle bool   // the cluster has a DC and no transition is running

	IO         *cli.IO
	Store      cib.Store
	Controller crmd.Controller
}

// With connects to the daemons, reads the cluster status and runs a callback. The time
// limit applies to all three steps together.
func With(ctx context.Context, io *cli.IO, limit time.Duration, do func(context.Context, *Cluster) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	down := func(err error) error {
		return fmt.Errorf("%s: cannot reach the cluster on this machine (is it started?): %w", io.Tool, err)
	}
	c := &Cluster{IO: io}
	var err error
	if c.Controller, err = cibsource.Controller(io); err != nil {
		return down(err)
	}
	defer func() { _ = c.Controller.Close() }()
	if c.Store, err = cibsource.Open(io); err != nil {
		return down(err)
	}
	defer func() { _ = c.Store.Close() }()
	if err := c.Refresh(ctx); err != nil {
		return down(err)
	}
	return do(ctx, c)
}

// Refresh reads the cluster status again.
func (c *Cluster) Refresh(ctx context.Context) error {
	st, err := c.Controller.Status(ctx)
	if err != nil {
		return err
	}
	root, err := cibio.Read(ctx, c.Store)
	if err != nil {
		return err
	}
	state, err := status.Unpack(root, status.Settings{Now: time.Now()})
	if err == nil {
		c.Cluster, c.Self, c.Idle = state, st.Node, st.DC != "" && st.Idle
	}
	return err
}

// Services returns the top-level groups and primitives, except fence devices.
func (c *Cluster) Services() []*status.Resource {
	return slices.DeleteFunc(slices.Clone(c.Resources), func(r *status.Resource) bool {
		return r.Variant != status.Group && r.Variant != status.Primitive ||
			document.Get(r.XML, "class") == "stonith" || r.Is(status.Removed)
	})
}

// AvailableNodes returns the nodes that can currently run services.
func (c *Cluster) AvailableNodes() []string {
	var names []string
	for _, n := range c.Nodes {
		if n.Online && !n.Unclean && !n.Standby && !n.Shutdown && !n.Maintenance {
			names = append(names, n.Name)
		}
	}
	return names
}

// Members returns the primitives of a service.
func Members(service *status.Resource) []*status.Resource {
	if service.Variant == status.Group {
		return service.Children
	}
	return []*status.Resource{service}
}

// Owner returns the node on which any part of a service is active, or "".
func Owner(service *status.Resource) string {
	for _, r := range Members(service) {
		if len(r.ActiveOn) > 0 {
			return r.ActiveOn[0].Name
		}
	}
	return ""
}

// IfElse returns yes if the condition holds, and no otherwise.
func IfElse(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}
