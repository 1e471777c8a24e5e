// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/pengine/status"
)

func maintenanceLevel() *level {
	toggle := func(on string) handler {
		return func(ctx context.Context, sh *shell, args []string) error {
			if len(args) > 0 {
				return resourceMaintenance(ctx, sh, []string{args[0], on})
			}
			return sh.setAttribute(ctx, cibtool.Attribute{Scope: attrs.ScopeCrmConfig, Name: "maintenance-mode"}, on)
		}
	}
	commands := []command{
		{name: "on", usage: "[RESOURCE]", short: "put a resource, or the whole cluster, into maintenance mode", run: toggle("true")},
		{
			name:  "off",
			usage: "[RESOURCE]",
			short: "take a resource, or the whole cluster, out of maintenance mode",
			run:   toggle("false"),
		},
		{
			name:  "action",
			usage: "PRIMITIVE {start|stop|monitor|promote|demote|validate-all} [ssh]",
			short: "run a resource action on this node, bypassing the cluster; with 'ssh', run it where the resource is active",
			run:   forceAction,
		},
	}
	return &level{
		name:     "maintenance",
		short:    "put resources or the whole cluster into maintenance mode",
		commands: commands,
	}
}

func forceAction(ctx context.Context, sh *shell, args []string) error {
	id, action := args[0], args[1]
	if err := cibsource.RequireCluster(sh.io); err != nil {
		return err
	}
	root, err := sh.loadCIB(ctx)
	if err != nil {
		return err
	}
	if _, err := config.View(root).Resources(args[:1]); err != nil {
		return err
	}
	b, err := sh.newAgentRunner(ctx, root)
	if err != nil {
		return err
	}
	if r := b.cluster.FindResource(id, status.MatchHistory|status.MatchBasename); r == nil || !r.Is(status.InMaintenance) {
		return fmt.Errorf("%s is managed by the cluster; run 'maintenance on %[1]s' first", id)
	}
	nodes := []string{b.here}
	if len(args) > 2 {
		nodes = activeOn(b.cluster, id)
		if len(nodes) == 0 {
			return fmt.Errorf("%s is not running on any node; omit ssh to run the action on this node", id)
		}
	}
	for _, node := range nodes {
		code, output := b.run(ctx, node, id, action)
		sh.io.Printf("%s", output)
		if code != 0 {
			err = errors.Join(err, fmt.Errorf("%s of %s on %s: exit code %d", action, id, node, code))
		}
	}
	return err
}
