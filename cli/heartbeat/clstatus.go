// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/services"
	"github.com/quorate/quorate/cli/quorate/convert"
	haconf "github.com/quorate/quorate/cli/quorate/convert/heartbeat"
	"github.com/quorate/quorate/messaging/client"
)

const (
	clStatusShort = "show the cluster's status in heartbeat's format"
	clStatusLong  = "Commands: hbstatus, rscstatus, listnodes [-n|-p], nodestatus NODE, nodetype NODE, nodeweight NODE, " +
		"listhblinks NODE, hblinkstatus NODE DEVICE, clientstatus NODE CLIENT, hbparameter -p DIRECTIVE."
	// exitBadCommand is cl_status's exit code for an invalid command or argument.
	exitBadCommand exit.Code = 11
)

func runClStatus(ctx context.Context, io *cli.IO, args []string) int {
	cmd := &cobra.Command{Use: "cl_status COMMAND [ARGUMENT]...", Short: clStatusShort, Long: clStatusLong}
	normal := cmd.Flags().BoolP("normal", "n", false, "List only the members")
	ping := cmd.Flags().BoolP("ping", "p", false, "List only the ping nodes; for the hbparameter command, "+
		"-p is followed by the name of the directive to show")
	cmd.Flags().BoolP("message", "m", false, "Accepted for compatibility; does not change the output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		operands, known := map[string]int{
			"hbstatus": 0, "rscstatus": 0, "listnodes": 0, "nodestatus": 1, "nodetype": 1, "nodeweight": 1,
			"listhblinks": 1, "hblinkstatus": 2, "clientstatus": 2, "hbparameter": 1,
		}[args[0]]
		switch {
		case !known:
			return exit.Errorf(exitBadCommand, "ERROR: %s: invalid sub-command.", args[0])
		case len(args) <= operands:
			return exit.Errorf(exitBadCommand, "ERROR: %s: not enough arguments. %s", args[0], clStatusLong)
		case len(args) > operands+1:
			return exit.Errorf(exitBadCommand, "ERROR: %s: %w", args[0], cli.StrayWord(args[operands+1]))
		case args[0] == "hbparameter":
			return printParameter(io, args[1])
		}
		err := services.With(cmd.Context(), io, services.RequestTimeout, func(ctx context.Context, cluster *services.Cluster) error {
			c := view{cluster}
			switch args[0] {
			case "hbstatus":
				io.Printf("Heartbeat is running on this machine.\n")
			case "rscstatus":
				io.Printf("%s\n", c.resourceStatus())
			case "listnodes":
				for _, p := range slices.Backward(c.peers()) {
					if *normal == *ping || *ping == (p.kind == "ping") {
						io.Printf("%s\n", p.name)
					}
				}
			default:
				return c.describe(ctx, args[0], args[1], args[operands])
			}
			return nil
		})
		if err != nil && args[0] == "hbstatus" {
			io.Printf("Heartbeat is stopped on this machine.\n")
			return exit.Silent(exit.Error)
		}
		return err
	}
	return cli.Execute(ctx, io, cmd, args)
}

func printParameter(io *cli.IO, name string) error {
	config, err := os.ReadFile(io.Paths.Abs("/etc/ha.d/ha.cf"))
	if err != nil {
		return fmt.Errorf("cl_status: %w", err)
	}
	value, err := haconf.Parameter(config, name)
	if err != nil {
		return fmt.Errorf("cl_status: ha.cf: %w", err)
	}
	if value == "" {
		return exit.Errorf(exitBadCommand, "ERROR: ha.cf does not set %s", name)
	}
	io.Printf("%s\n", value)
	return nil
}

// A peer is a cluster member or a heartbeat ping node.
type peer struct{ name, id, kind, state string }

func (v view) peers() []peer {
	var peers []peer
	for _, n := range v.Nodes {
		p := peer{n.Name, string(n.ID), "normal", "dead"}
		if n.Pending {
			p.state = "up"
		} else if n.Online {
			p.state = "active"
		}
		peers = append(peers, p)
	}
	for e := range document.All(document.Section(v.Root, "resources"), "primitive") {
		// Find heartbeat's ping nodes. "quorate convert" turned each ping node into a ping resource, and put the
		// ping node's name into the resource's description. The resource stores the result of its pings in a node
		// attribute whose name is the resource's ID.
		if name := document.Get(e, "description"); name != "" && document.Get(e, "type") == "ping" {
			p := peer{name: name, kind: "ping", state: "dead"}
			if n := v.FindNode(v.Self); n != nil && cmp.Or(n.Attrs[document.ID(e)], "0") != "0" {
				p.state = "ping"
			}
			peers = append(peers, p)
		}
	}
	return peers
}

// describe answers a cl_status query about one node, such as nodestatus or clientstatus.
func (v view) describe(ctx context.Context, question, node, detail string) error {
	peers := v.peers()
	i := slices.IndexFunc(peers, func(p peer) bool { return strings.EqualFold(p.name, node) })
	if i < 0 {
		return exit.Errorf(exitBadCommand, "Error. May be due to incorrect node name")
	}
	switch p := peers[i]; question {
	case "nodestatus":
		v.IO.Printf("%s\n", p.state)
	case "nodetype":
		v.IO.Printf("%s\n", p.kind)
	case "nodeweight":
		v.IO.Printf("100\n") // heartbeat's default node weight, which ha.cf cannot change
	case "clientstatus":
		builtIn := slices.Contains([]string{"ccm", "cib", "crmd", "attrd"}, detail) || detail == "ipfail" && len(peers) > len(v.Nodes)
		v.IO.Printf("%s\n", services.IfElse(builtIn && p.state == "active", "online", "offline"))
	default:
		return v.describeLinks(ctx, p, question == "listhblinks", detail)
	}
	return nil
}

func (v view) describeLinks(ctx context.Context, p peer, list bool, device string) error {
	links, err := v.linkStates(ctx, p)
	if err != nil {
		return fmt.Errorf("cl_status: links to %s: %w", p.name, err)
	}
	if list {
		for _, name := range slices.Sorted(maps.Keys(links)) {
			v.IO.Printf("\t%s\n", name)
		}
		return nil
	}
	up, known := links[device]
	if !known {
		return exit.Errorf(exitBadCommand, "ERROR: node %s has no link named %s: use listhblinks to list the links",
			p.name, device)
	}
	v.IO.Printf("%s\n", services.IfElse(up, "up", "dead"))
	return nil
}

// linkStates reports, for each network device, whether the peer is reachable through it.
func (v view) linkStates(ctx context.Context, p peer) (map[string]bool, error) {
	if p.kind == "ping" {
		return map[string]bool{p.name: p.state == "ping"}, nil
	}
	bus, err := client.Dial(v.IO.Socket("messagingd"))
	if err != nil {
		return nil, err
	}
	defer func() { _ = bus.Close() }()
	st, err := bus.Status(ctx)
	if err != nil {
		return nil, err
	}
	devices, err := convert.Devices()
	links := map[string]bool{}
	for _, l := range st.Links {
		name := l.LocalAddr
		for device, prefixes := range devices {
			if slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Addr().String() == l.LocalAddr }) {
				name = device
			}
		}
		links[name] = links[name] || p.name == v.Self || l.Connected && strconv.FormatUint(uint64(l.Peer), 10) == p.id
	}
	return links, err
}
