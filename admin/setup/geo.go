// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/boothconf"
	"github.com/quorate/quorate/internal/ssh"
)

// Booth holds the booth configuration and key, which are identical on all sites and arbitrators.
type Booth struct{ conf, keyPath, key string }

// NewBooth generates booth.conf and the booth key for the first site of a geo cluster. If this
// machine already has a booth key, that key is reused.
func (c Cluster) NewBooth(ctx context.Context, cfg boothconf.Config) (Booth, error) {
	text, err := cfg.Text()
	if err != nil {
		return Booth{}, err
	}
	key, err := c.Fleet.ReadFile(ctx, c.Fleet.Self, boothconf.KeyPath)
	if errors.Is(err, fs.ErrNotExist) {
		key, err = rand.Text()+rand.Text(), nil
	}
	return Booth{text, boothconf.KeyPath, key}, err
}

// FetchBooth reads the booth files from a host.
func (c Cluster) FetchBooth(ctx context.Context, host string) (b Booth, err error) {
	if b.conf, err = c.Fleet.ReadFile(ctx, host, boothconf.Path); errors.Is(err, fs.ErrNotExist) {
		return b, fmt.Errorf("%s has no %s: run crm cluster geo_init on that host first", host, boothconf.Path)
	}
	keys := boothconf.Values(b.conf, "authfile")
	if err != nil || len(keys) == 0 {
		return b, err
	}
	// Reject a key path outside booth's own directory. The path comes from another site, and root will
	// write the key to that path on this machine. The other site must not be able to overwrite
	// arbitrary files.
	b.keyPath = path.Clean(keys[0])
	if path.Dir(b.keyPath) != path.Dir(boothconf.Path) {
		return b, fmt.Errorf("the booth key file on %s is %s, which is outside booth's directory: move the file to %s",
			host, b.keyPath, path.Dir(boothconf.Path))
	}
	b.key, err = c.Fleet.ReadFile(ctx, host, b.keyPath)
	return b, err
}

// hasMember reports whether booth.conf lists addr as the given kind of member, "site"
// or "arbitrator".
func (b Booth) hasMember(kind string, addr netip.Addr) bool {
	return slices.ContainsFunc(boothconf.Values(b.conf, kind), func(v string) bool {
		a, err := netip.ParseAddr(v)
		return err == nil && a == addr
	})
}

// Site returns a plan that makes this cluster a booth site. The plan installs the booth files on all of the
// cluster's nodes. Site also looks up this cluster in the given list of sites, and returns the cluster's site
// address.
func (c Cluster) Site(ctx context.Context, b Booth, sites []boothconf.Site) (plan Plan, addr netip.Addr, err error) {
	f, err := c.conf(ctx, c.Fleet.Self)
	if err != nil {
		return nil, addr, err
	}
	name := f.Value("totem.cluster_name")
	i := slices.IndexFunc(sites, func(s boothconf.Site) bool { return s.Cluster == name })
	if i < 0 {
		return nil, addr, fmt.Errorf("this cluster, %s, is not one of the sites: add %[1]s=ADDRESS to --clusters", name)
	}
	addr = sites[i].Address
	if !b.hasMember("site", addr) {
		return nil, addr, fmt.Errorf("%s is not a site in booth.conf; the sites are %s",
			addr, strings.Join(boothconf.Values(b.conf, "site"), ", "))
	}
	if _, _, err := c.inspectMembers(ctx, f.Names()); err != nil {
		return nil, addr, err
	}
	if node := f.Index(addr.String()); node >= 0 {
		return nil, addr, fmt.Errorf("the site address %s already belongs to node %s: choose an unused address, "+
			"because the site address moves between nodes together with booth", addr, f.Names()[node])
	}
	plan, err = c.installBooth(ctx, b, f.Names(), "/usr/lib/ocf/resource.d/pacemaker/booth-site", "booth-pacemaker")
	return plan, addr, err
}

// Arbitrator returns a plan that makes this machine an arbitrator.
func (c Cluster) Arbitrator(ctx context.Context, b Booth) (Plan, error) {
	self := []string{c.Fleet.Self}
	found, err := c.probe(ctx, self)
	switch {
	case err != nil:
		return nil, err
	case found[0].running:
		return nil, errors.New("a cluster node cannot be the arbitrator, " +
			"because starting booth-arbitrator.service would stop the node's cluster services: use another machine")
	case !slices.ContainsFunc(found[0].addrs, func(a address) bool { return b.hasMember("arbitrator", a.prefix.Addr()) }):
		return nil, fmt.Errorf("this machine does not have any of the arbitrator addresses in booth.conf, which are %v",
			boothconf.Values(b.conf, "arbitrator"))
	}
	plan, err := c.installBooth(ctx, b, self, "boothd", "booth")
	return append(plan, Step{
		what:  "start the booth arbitrator and enable it at boot",
		nodes: self,
		do:    c.command("systemctl", "enable", "--now", "booth-arbitrator"),
	}), err
}

const (
	needProgram = `command -v "$1" >/dev/null || { echo "$1 is missing: install the package $2" >&2; exit 1; }`
	// "booth status" exits with 7 if booth is not running.
	tryBooth = `timeout 5 booth status || case $? in
7) ;;
124) echo "booth does not respond, a known problem of booth 1.0 on new kernels: upgrade booth, or set the sysctl net.ipv6.conf.all.disable_ipv6=1" >&2; exit 1 ;;
*) exit 1 ;;
esac`
)

// installBooth returns a plan that writes the booth files to each host that does not have them yet. If a host
// already has one of the files with different content, installBooth returns an error instead of replacing the
// file. All sites and arbitrators must use the same member list, because with different lists two groups could
// each consider themselves a majority.
func (c Cluster) installBooth(ctx context.Context, b Booth, hosts []string, program, pkg string) (Plan, error) {
	if err := (Step{nodes: hosts}).each(ctx, c.command(ssh.Script(needProgram, program, pkg)...)); err != nil {
		return nil, err
	}
	var plan Plan
	for _, file := range []struct {
		path, text string
		mode       fs.FileMode
	}{{boothconf.Path, b.conf, 0o644}, {b.keyPath, b.key, 0o600}} {
		if file.path == "" {
			continue
		}
		write := Step{
			what: "write " + file.path, undo: c.command(ssh.Script(`rm -f "$QUORATE_ROOT$1"`, file.path)...),
			do: func(ctx context.Context, host string) error {
				return c.Fleet.WriteFile(ctx, host, file.path, file.text, file.mode)
			},
		}
		for _, host := range hosts {
			switch text, err := c.Fleet.ReadFile(ctx, host, file.path); {
			case errors.Is(err, fs.ErrNotExist):
				write.nodes = append(write.nodes, host)
			case err != nil:
				return nil, err
			case text != file.text:
				return nil, fmt.Errorf("%s already has the file %s with different content: if that file is not in use, "+
					"remove or rename it", host, file.path)
			}
		}
		if write.nodes != nil {
			plan = append(plan, write)
		}
	}
	return append(plan, Step{what: "check that booth can run", nodes: hosts, do: c.command(ssh.Script(tryBooth)...)}), nil
}
