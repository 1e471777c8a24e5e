// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rgmanager

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/services"
	"github.com/quorate/quorate/pengine/status"
)

const clustatShort = "show members and services in rgmanager's format"

// clustatOptions holds the options that select what clustat shows.
type clustatOptions struct {
	service, member string
	xml, quorum     bool
}

func runClustat(ctx context.Context, io *cli.IO, args []string) int {
	var l clustatOptions
	cmd := &cobra.Command{Use: "clustat", Short: clustatShort, Args: cobra.NoArgs}
	f := cmd.Flags()
	f.StringVarP(&l.service, "service", "s", "", "Show only this `SERVICE`")
	f.StringVarP(&l.member, "member", "m", "", "Show only this `NODE`")
	f.BoolVarP(&l.xml, "xml", "x", false, "Print XML")
	f.BoolVarP(&l.quorum, "quorum", "Q", false, "Print nothing; exit with status 0 if the cluster has quorum, and 1 otherwise")
	every := f.Uint16P("interval", "i", 0, "Repeat the output every `SECONDS` seconds")
	cmd.RunE = func(*cobra.Command, []string) error {
		for {
			err := services.With(ctx, io, services.RequestTimeout, func(_ context.Context, cluster *services.Cluster) error {
				c := view{cluster}
				text, err := c.list(l)
				io.Printf("%s", text)
				return err
			})
			if err != nil || *every == 0 {
				return err
			}
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(time.Duration(*every) * time.Second):
			}
		}
	}
	return cli.Execute(ctx, io, cmd, args)
}

func (v view) list(l clustatOptions) (string, error) {
	nodes, shown := v.Nodes, v.Services()
	switch {
	case l.quorum && v.Quorate:
		return "", nil
	case l.quorum:
		return "", exit.Silent(exit.Error)
	case l.service != "":
		s := v.service(l.service)
		if s == nil {
			return "", fmt.Errorf("clustat: no service is named %q", l.service)
		}
		nodes, shown = nil, []*status.Resource{s}
	case l.member != "":
		n := v.FindNode(l.member)
		if n == nil {
			return "", fmt.Errorf("clustat: no member is named %q", l.member)
		}
		nodes, shown = []*status.Node{n}, nil
	}
	name := options.Read(v.Root, v.Now).Text("cluster-name")
	if l.xml {
		return v.listXML(name, nodes, shown), nil
	}
	head := fmt.Sprintf("Cluster Status for %s @ %s\nMember Status: %s\n\n",
		name, v.Now.Format(time.ANSIC), services.IfElse(v.Quorate, "Quorate", "Inquorate"))
	return services.IfElse(l.service+l.member == "", head, "") + v.tables(nodes, shown), nil
}

func (v view) tables(nodes []*status.Node, shown []*status.Resource) string {
	const nodeRow, serviceRow = " %-40s %4s %s\n", " %-30s %-30s %s\n"
	var b strings.Builder
	if len(nodes) > 0 {
		fmt.Fprintf(&b, nodeRow+nodeRow, "Member Name", "ID  ", "Status", "------ ----", "----", "------")
	}
	for _, n := range nodes {
		fmt.Fprintf(&b, nodeRow, n.Name, n.ID,
			services.IfElse(n.Online, "Online", "Offline")+services.IfElse(n.Name == v.Self, ", Local", "")+
				services.IfElse(slices.Contains(v.AvailableNodes(), n.Name), ", rgmanager", ""))
	}
	if len(shown) > 0 {
		b.WriteString(services.IfElse(len(nodes) > 0, "\n", ""))
		fmt.Fprintf(&b, serviceRow+serviceRow, "Service Name", "Owner (Last)", "State", "------- ----", "----- ------", "-----")
	}
	for _, s := range shown {
		fmt.Fprintf(&b, serviceRow, serviceTitle(s), cmp.Or(services.Owner(s), "("+v.lastOwner(s)+")"), v.state(s)+services.IfElse(isFrozen(s), " [Z]", ""))
	}
	return b.String()
}

func (v view) listXML(name string, nodes []*status.Node, shown []*status.Resource) string {
	bit := func(b bool) string { return services.IfElse(b, "1", "0") }
	root := document.New("clustat", "version", "4.1.1")
	document.Add(root, "cluster", "name", name)
	document.Add(root, "quorum", "quorate", bit(v.Quorate), "groupmember", bit(slices.Contains(v.AvailableNodes(), v.Self)))
	list := document.Add(root, "nodes")
	for _, n := range nodes {
		id, _ := strconv.ParseUint(string(n.ID), 10, 32) // a remote node has no numeric ID
		document.Add(list, "node", "name", n.Name, "state", bit(n.Online), "local", bit(n.Name == v.Self),
			"rgmanager", bit(slices.Contains(v.AvailableNodes(), n.Name)), "qdisk", "0", "nodeid", fmt.Sprintf("0x%08x", id))
	}
	numbers := map[string]string{
		"stopped":    "110",
		"starting":   "111",
		"started":    "112",
		"stopping":   "113",
		"failed":     "114",
		"recovering": "118",
		"disabled":   "119",
	}
	list = document.Add(root, "groups")
	for _, s := range shown {
		document.Add(list, "group", "name", serviceTitle(s), "state", numbers[v.state(s)], "state_str", v.state(s),
			"flags", bit(isFrozen(s)), "flags_str", services.IfElse(isFrozen(s), "frozen", ""),
			"owner", cmp.Or(services.Owner(s), "none"), "last_owner", v.lastOwner(s))
	}
	return "<?xml version=\"1.0\"?>\n" + string(document.Format(root))
}

// serviceTitle returns a service's name with its prefix, "service:" or "vm:".
func serviceTitle(s *status.Resource) string {
	m := services.Members(s)
	return services.IfElse(len(m) == 1 && document.Get(m[0].XML, "type") == "VirtualDomain", "vm:", "service:") + s.ID
}

func (v view) service(name string) *status.Resource {
	for _, s := range v.Services() {
		if name == s.ID || name == serviceTitle(s) {
			return s
		}
	}
	return nil
}

func isFrozen(s *status.Resource) bool { return !s.Is(status.Managed) }

func (v view) state(s *status.Resource) string {
	var blocked, failed, partial bool
	for _, r := range services.Members(s) {
		blocked = blocked || r.Is(status.Failed) && r.Is(status.Blocked)
		if r.Is(status.Critical) {
			failed = failed || r.Is(status.Failed)
			partial = partial || len(r.ActiveOn) == 0 || r.PendingAction == "start"
		}
	}
	switch active := services.Owner(s) != ""; {
	case blocked:
		return "failed"
	case s.Disabled():
		return services.IfElse(active, "stopping", "disabled")
	case !active:
		return "stopped"
	case failed:
		return "recovering"
	case partial:
		return services.IfElse(v.Idle, "failed", "starting")
	}
	return "started"
}

// lastOwner returns the node that ran the service's most recent stop operation.
func (v view) lastOwner(s *status.Resource) string {
	name, latest := "none", int64(-1)
	for _, n := range v.Nodes {
		for _, r := range services.Members(s) {
			for op := range document.Children(v.History(n.Name, r.ID), "lrm_rsc_op") {
				when, _ := strconv.ParseInt(document.Get(op, "last-rc-change"), 10, 64) // 0 if it is unknown
				if document.Get(op, "operation") == "stop" && when > latest {
					name, latest = n.Name, when
				}
			}
		}
	}
	return name
}
