// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package legacy

import (
	"context"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/settings"
)

// dir is the directory under /usr in which clients such as crmsh expect Pacemaker's daemons.
const dir = "lib/pacemaker"

// Tools returns the stand-ins for pacemakerd and Pacemaker's other daemons.
func Tools() []cli.Tool {
	tools := []cli.Tool{{Name: "pacemakerd", Short: "show the version, or shut down the cluster on this node " +
		"(a stand-in for Pacemaker's daemon)", Run: runPacemakerd}}
	for _, d := range daemons {
		tools = append(tools, cli.Tool{
			Name: d.name, Short: "show the version or the supported options (a stand-in for Pacemaker's daemon)", Dir: dir,
			Run: func(_ context.Context, io *cli.IO, args []string) int { return d.run(io, args) },
		})
	}
	return tools
}

// A program is a stand-in for one Pacemaker daemon. It prints the metadata for that daemon's
// cluster options.
type program struct {
	name, short string
	documents   options.Daemon
}

var daemons = []program{
	{"pacemaker-controld", "Cluster options of the controller", options.Controld},
	{"pacemaker-schedulerd", "Cluster options of the policy engine", options.Schedulerd},
	{"pacemaker-based", "Cluster options of the cluster information base", options.Based},
	{"pacemaker-fenced", "Parameters that every fence device has", options.Fenced},
}

// build is the text that version strings show in place of Pacemaker's commit hash.
const build = "quorate-" + cli.Release

func (p program) run(io *cli.IO, args []string) int {
	if len(args) == 0 {
		io.Errorf("%s: Quorate's daemons run as separate systemd units (systemctl status quorate.target); "+
			"this program supports only the commands 'version' and 'metadata'\n", p.name)
		return int(exit.Usage)
	}
	switch strings.TrimLeft(args[0], "-") {
	case "version", "$":
		io.Printf("CRM Version: %s (%s)\n", cli.PacemakerVersion, build)
		return 0
	case "metadata", "meta-data":
		io.Printf("<?xml version=\"1.0\"?>\n%s", document.Format(settings.Metadata(p.documents, p.name, p.short)))
		return 0
	}
	io.Errorf("%s: unknown argument %q; expected version or metadata\n", p.name, args[0])
	return int(exit.Usage)
}

// runPacemakerd handles the pacemakerd options that agents and clients use.
func runPacemakerd(ctx context.Context, io *cli.IO, args []string) int {
	if len(args) == 0 {
		io.Errorf("pacemakerd: start the stack with systemctl start quorate.target, or quorate run\n")
		return int(exit.Usage)
	}
	switch args[0] {
	case "-$", "--version":
		cli.PrintVersion(io)
		return 0
	case "-F", "--features":
		io.Printf("Pacemaker %s (Build: %s)\n Supporting v%s: corosync-ge-2 systemd\n", cli.PacemakerVersion, build, cli.FeatureSet)
		return 0
	case "-?", "--help":
		io.Printf("Usage:\n  pacemakerd --version|--features|--shutdown\n")
		return 0
	case "--complete-word":
		for _, option := range []string{"--features", "--help", "--shutdown", "--version"} {
			if strings.HasPrefix(option, args[len(args)-1]) {
				io.Printf("%s\n", option)
			}
		}
		return 0
	case "-S", "--shutdown":
		return shutdown(ctx, io)
	}
	io.Errorf("pacemakerd: Unknown option %s\n", args[0])
	return int(exit.Usage)
}

// shutdown asks the controller to stop this node's resources and shut down.
func shutdown(ctx context.Context, io *cli.IO) int {
	c, err := cibsource.Controller(io)
	if err == nil {
		defer func() { _ = c.Close() }()
		err = c.RequestShutdown(ctx)
	}
	if err != nil {
		io.Errorf("pacemakerd: %v\n", err)
	}
	return int(cibsource.Code(err))
}
