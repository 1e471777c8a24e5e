// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/services"
	haconf "github.com/quorate/quorate/cli/quorate/convert/heartbeat"
)

func handOverTool(name, short string, give bool) cli.Tool {
	return cli.Tool{Name: name, Short: short, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		cmd := &cobra.Command{Use: name + " [all|foreign|local|failback]", Short: short}
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			which := append(args, "all")[0]
			if len(args) > 1 || !slices.Contains([]string{"all", "foreign", "local", "failback"}, which) {
				return errors.New("usage: " + cmd.Use)
			}
			if which == "failback" { // "failback" selects the services that are not on their preferred nodes
				which = services.IfElse(give, "foreign", "local")
			}
			return services.With(cmd.Context(), io, services.RequestTimeout, func(ctx context.Context, cluster *services.Cluster) error {
				c := view{cluster}
				updates, err := c.handOverUpdates(which, give)
				for i := 0; err == nil && i < len(updates); i++ {
					err = c.Store.SetAttr(ctx, updates[i])
				}
				if err != nil {
					return fmt.Errorf("%s: %w", name, err)
				}
				if give {
					io.Printf("Going standby [%s].\n", which)
				}
				return nil
			})
		}
		return cli.Execute(ctx, io, cmd, args)
	}}
}

// preferredNodes returns the preferred node of each service that was converted from haresources.
func (v view) preferredNodes() map[string]string {
	homes := map[string]string{}
	for location := range document.Children(document.Section(v.Root, "constraints"), "rsc_location") {
		for e := range document.All(location, "expression") {
			if home, ok := strings.CutPrefix(document.Get(e, "attribute"), haconf.HandOver); ok {
				homes[document.Get(location, "rsc")] = home
			}
		}
	}
	return homes
}

// handOverUpdates returns the node attribute updates that move services between nodes. The first argument selects
// the services: "all", "local" or "foreign". The second argument gives the direction. It is true for hb_standby,
// which moves the services off this node. It is false for hb_takeover, which moves the services to this node.
func (v view) handOverUpdates(which string, give bool) ([]cib.AttrUpdate, error) {
	homes := slices.Compact(slices.Sorted(maps.Values(v.preferredNodes())))
	if len(homes) == 0 {
		return nil, errors.New("this command moves only services that were converted from haresources, and this cluster has none: " +
			"use 'crm resource move' or 'crm node standby' instead")
	}
	takes := func(node string) bool { return (node == v.Self) != give }
	if !slices.ContainsFunc(v.AvailableNodes(), takes) {
		return nil, errors.New("no node can take over the services, because all nodes that could receive them are offline, " +
			"in standby or in maintenance: see crm_mon -1")
	}
	var updates []cib.AttrUpdate
	for _, home := range homes {
		if which != "all" && (home == v.Self) != (which == "local") {
			continue
		}
		for _, node := range v.AvailableNodes() {
			up := cib.AttrUpdate{Node: node, Name: haconf.HandOver + home, Value: haconf.Gives}
			if takes(node) {
				up.Value = haconf.Takes
			}
			updates = append(updates, up)
		}
	}
	return updates, nil
}

// resourceStatus returns heartbeat's term for the set of services that this node runs,
// such as "local" or "all".
func (v view) resourceStatus() string {
	if !v.Idle {
		return "transition"
	}
	var local, foreign, hasOwn, peersHaveOwn bool
	homes := v.preferredNodes()
	for _, s := range v.Services() {
		own, here := homes[s.ID] == v.Self, services.Owner(s) == v.Self
		local, foreign = local || own && here, foreign || !own && here
		hasOwn, peersHaveOwn = hasOwn || own, peersHaveOwn || !own
	}
	switch {
	case foreign && (local || !hasOwn), local && !peersHaveOwn && len(v.AvailableNodes()) == 1:
		return "all"
	case local:
		return "local"
	case foreign:
		return "foreign"
	}
	return "none"
}
