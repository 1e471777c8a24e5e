// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/advice"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/lrmd/classes"
)

// unknownAgents lists the resources whose agent is not installed on this machine. If this machine is not a cluster
// node, it is not expected to have every agent. The function then checks only OCF agents, and only if their
// provider is installed.
func unknownAgents(ctx context.Context, io *cli.IO, root *etree.Element, lines document.Lines) []advice.Hint {
	table := classes.Local(io.Paths)
	type source struct{ class, provider string }
	known := map[source][]string{}
	list := func(s source) []string {
		if _, asked := known[s]; !asked {
			known[s], _ = table.Agents(ctx, s.class, s.provider)
		}
		return known[s]
	}
	node := isNode(root)
	var hints []advice.Hint
	for e := range document.All(document.Section(root, "resources"), "") {
		class, typ := document.Get(e, "class"), document.Get(e, "type")
		if e.Tag != "primitive" && e.Tag != "template" || !slices.Contains([]string{"ocf", "lsb", "stonith"}, class) {
			continue // listing systemd units would be too slow
		}
		from := source{class, document.Get(e, "provider")}
		if !node && (class != "ocf" || len(list(from)) == 0) || slices.Contains(list(from), typ) {
			continue
		}
		name := class + ":" + typ
		if from.provider != "" {
			name = class + ":" + from.provider + ":" + typ
		}
		text := fmt.Sprintf("%s %s: this machine has no agent %s; install the agent on all nodes that may run the resource",
			e.Tag, document.ID(e), name)
		if near := nearest.Word(typ, list(from)); near != "" {
			text += " (or did you mean " + near + "?)"
		}
		hints = append(hints, advice.Hint{Line: lines[e], Text: text})
	}
	return hints
}

// isNode reports whether this machine is a node in the configuration.
func isNode(root *etree.Element) bool {
	host, err := os.Hostname()
	if err != nil {
		return false
	}
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if strings.EqualFold(document.Get(n, "uname"), host) {
			return true
		}
	}
	return false
}
