// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pacemakerd

import (
	"context"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/optionlist"
	"github.com/quorate/quorate/cli/internal/output"
)

// dir is the directory under /usr in which clients such as crmsh expect Pacemaker's daemons.
const dir = "lib/pacemaker"

// Tools returns the stand-ins for pacemakerd and Pacemaker's other daemons.
func Tools() []cli.Tool {
	tools := []cli.Tool{{Name: "pacemakerd", Short: pacemakerdSummary, Run: runPacemakerd}}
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

func (p program) run(io *cli.IO, args []string) int {
	if len(args) == 0 {
		io.Errorf("%s: Quorate's daemons run as separate systemd units (systemctl status quorate.target); "+
			"this program supports only the commands 'version' and 'metadata'\n", p.name)
		return int(exit.Usage)
	}
	if len(args) > 1 {
		io.Errorf("%s: unknown argument %q; expected only version or metadata\n", p.name, args[1])
		return int(exit.Usage)
	}
	switch strings.TrimLeft(args[0], "-") {
	case "version", "$":
		io.Printf("CRM Version: %s (%s)\n", cli.PacemakerVersion, output.Build)
		return 0
	case "metadata", "meta-data":
		io.Printf("<?xml version=\"1.0\"?>\n%s", document.Format(optionlist.Metadata(p.documents, p.name, p.short)))
		return 0
	}
	io.Errorf("%s: unknown argument %q; expected version or metadata\n", p.name, args[0])
	return int(exit.Usage)
}
