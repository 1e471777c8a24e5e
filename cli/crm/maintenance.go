// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/pengine/status"
)

func maintenanceLevel() *level {
	toggle := func(on string) handler {
		return func(ctx context.Context, sh *shell, args []string) error {
			if len(args) > 0 {
				return resourceMaintenance(ctx, sh, []string{args[0], on})
			}
			return sh.toolAndWait(ctx, "crm_attribute", "-t", "crm_config", "-n", "maintenance-mode", "-v", on)
		}
	}
	return &level{name: "maintenance", short: "have the cluster leave resources alone", commands: checked([]command{
		{name: "on", usage: "[RESOURCE]", short: "leave a resource alone, or all of them", run: toggle("true")},
		{name: "off", usage: "[RESOURCE]", short: "manage it again", run: toggle("false")},
		{name: "action", usage: "PRIMITIVE {start|stop|monitor|promote|demote|validate-all} [ssh]", short: "run an action past the cluster: here, or with ssh wherever the resource runs", run: forceAction},
	})}
}

func forceAction(ctx context.Context, sh *shell, args []string) error {
	id, action := args[0], args[1]
	root, err := (&shell{io: cibsource.Real(sh.io)}).present(ctx) // maintenance in a copy protects nothing
	if err != nil {
		return err
	}
	if _, err := config.View(root).Resources(args[:1]); err != nil {
		return err
	}
	b, err := sh.newBench(ctx, root)
	if err != nil {
		return err
	}
	if r := b.cluster.FindResource(id, status.MatchHistory|status.MatchBasename); r == nil || !r.Is(status.InMaintenance) {
		return fmt.Errorf("%s is managed by the cluster; maintenance on %[1]s first", id)
	}
	nodes := []string{b.here}
	if len(args) > 2 {
		if nodes = activeOn(b.cluster, id); len(nodes) == 0 {
			return fmt.Errorf("%s runs nowhere; without ssh the action runs here", id)
		}
	}
	for _, node := range nodes {
		code, said := b.run(ctx, node, id, action)
		if sh.io.Printf("%s", said); code != 0 {
			err = errors.Join(err, fmt.Errorf("%s of %s on %s: exit code %d", action, id, node, code))
		}
	}
	return err
}
