// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
)

// showReadiness shows the results of the periodic fence device checks. It returns an error if any node cannot be fenced.
func (o *options) showReadiness(ctx context.Context, io *cli.IO) error {
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return cibsource.Failed("stonith_admin: Could not read the CIB", err)
	}
	c, err := status.Unpack(root, status.Settings{Now: time.Now()})
	switch {
	case err != nil:
		return err
	case !c.Options.FencingEnabled:
		return exit.Errorf(exit.Error, "stonith_admin: no node can be fenced because stonith-enabled is false")
	}
	list := document.New("fencing-readiness")
	var lost []string
	for _, r := range fencing.Ready(c) {
		list.AddChild(readinessXML(r))
		if o.as != "xml" {
			io.Printf("%s\n", quote.Line(r.Text(c.Now))) // the text includes agent output, so escape it
		}
		if r.Fault != "" {
			lost = append(lost, r.Node)
		}
	}
	o.body = append(o.body, list)
	switch {
	case len(lost) == 0:
		return nil
	case o.as == "xml":
		return exit.Errorf(exit.Error, "stonith_admin: these nodes cannot be fenced: %s", strings.Join(lost, ", "))
	}
	return exit.Silent(exit.Error)
}

func readinessXML(r fencing.Readiness) *etree.Element {
	switch {
	case r.Fault != "":
		return document.New("node", "name", r.Node, "state", "impossible", "reason", quote.Line(r.Fault))
	case r.Proven.IsZero():
		return document.New("node", "name", r.Node, "state", "unproven")
	}
	return document.New("node", "name", r.Node, "state", "proven", "when", r.Proven.UTC().Format(time.RFC3339), "by", r.By)
}
