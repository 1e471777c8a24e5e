// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/admin/boothconf"
	"github.com/quorate/quorate/admin/setup"
)

const (
	geoInitUsage = `[-y] -s "NAME=ADDRESS…" -t "TICKET…" [-a ARBITRATOR] [--expire SECONDS] [--acquire-after SECONDS]`
	geoJoinUsage = `[-y] -c HOST -s "NAME=ADDRESS…"`
)

// boothGroup defines, in the crm language, the resource group that runs booth together with the site's
// IP address. The resource IDs are the same as in crmsh.
const boothGroup = `primitive booth-ip ocf:heartbeat:IPaddr2 params ip=%s op monitor interval=10s
primitive booth-site ocf:pacemaker:booth-site op monitor interval=10s meta resource-stickiness=INFINITY
group g-booth booth-ip booth-site
`

// geoOptions parses the options of a geo command and checks that the required ones are set.
func (e *hostCommand) geoOptions(command string, args []string, required ...string) error {
	e.flags.BoolP("quiet", "q", false, "")
	rest, err := e.parse(args)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("cluster.%s: unexpected argument %s; put lists in quotes", command, rest[0])
	}
	for _, name := range required {
		if e.flags.Lookup(name).Value.String() == "" {
			return fmt.Errorf("cluster.%s: expected --%s", command, name)
		}
	}
	return nil
}

func (e *hostCommand) geoInit(ctx context.Context, args []string) (err error) {
	var cfg boothconf.Config
	clusters, tickets := e.flags.StringP("clusters", "s", "", ""), e.flags.StringP("tickets", "t", "", "")
	e.flags.StringVarP(&cfg.Arbitrator, "arbitrator", "a", "", "")
	e.flags.Uint16Var(&cfg.Expire, "expire", 600, "")
	e.flags.Uint16Var(&cfg.AcquireAfter, "acquire-after", 60, "")
	if err := e.geoOptions("geo_init", args, "clusters", "tickets"); err != nil {
		return err
	}
	if cfg.Sites, err = boothconf.ParseSites(*clusters); err != nil {
		return err
	}
	cfg.Tickets = boothconf.Split(*tickets)
	booth, err := e.NewBooth(ctx, cfg)
	if err != nil {
		return err
	}
	return e.becomeSite(ctx, booth, cfg.Sites)
}

func (e *hostCommand) geoJoin(ctx context.Context, args []string) error {
	host, clusters := e.flags.StringP("cluster-node", "c", "", ""), e.flags.StringP("clusters", "s", "", "")
	if err := e.geoOptions("geo_join", args, "cluster-node", "clusters"); err != nil {
		return err
	}
	sites, err := boothconf.ParseSites(*clusters)
	if err != nil {
		return err
	}
	booth, err := e.FetchBooth(ctx, *host)
	if err != nil {
		return err
	}
	return e.becomeSite(ctx, booth, sites)
}

func (e *hostCommand) becomeSite(ctx context.Context, booth setup.Booth, sites []boothconf.Site) error {
	plan, addr, err := e.Site(ctx, booth, sites)
	if err := e.runPlan(ctx, plan, err); err != nil {
		return err
	}
	return e.sh.addService(ctx, fmt.Sprintf(boothGroup, addr), e.sh.force)
}

func (e *hostCommand) geoArbitrator(ctx context.Context, args []string) error {
	host := e.flags.StringP("cluster-node", "c", "", "")
	if err := e.geoOptions("geo_init_arbitrator", args, "cluster-node"); err != nil {
		return err
	}
	booth, err := e.FetchBooth(ctx, *host)
	if err != nil {
		return err
	}
	plan, err := e.Arbitrator(ctx, booth)
	return e.runPlan(ctx, plan, err)
}
