// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/lrmd"
)

func raLevel() *level {
	return &level{name: "ra", short: "resource agents and their parameters", commands: []command{
		{name: "classes", short: "list the classes of agents", run: raClasses},
		{name: "list", usage: "CLASS [PROVIDER]", short: "list the agents of a class", run: raList},
		{name: "providers", usage: "TYPE [CLASS]", short: "list the providers of an agent", run: raProviders},
		{
			name:    "info",
			aliases: []string{"meta"},
			usage:   "{[CLASS:[PROVIDER:]]TYPE|cluster|TYPE CLASS [PROVIDER]}",
			short:   "show an agent's description and parameters",
			run:     raInfo,
		},
		{
			name:  "validate",
			usage: "[CLASS:[PROVIDER:]]TYPE [NAME=VALUE…]",
			short: "ask an agent to validate parameters",
			run:   raValidate,
		},
	}}
}

func raClasses(ctx context.Context, sh *shell, _ []string) error {
	for _, class := range sh.cachedAgents().classes().Names(ctx) {
		line := class
		if class == "ocf" {
			providers, err := sh.cachedAgents().classes().Providers(ctx, "")
			if err == nil && len(providers) > 0 {
				line += " / " + strings.Join(providers, " ")
			}
		}
		sh.io.Printf("%s\n", line)
	}
	return nil
}

func raList(ctx context.Context, sh *shell, args []string) error {
	class := args[0]
	if known := sh.cachedAgents().classes().Names(ctx); !slices.Contains(known, class) {
		return fmt.Errorf("ra.list: class %s does not exist; the classes are %s", class, strings.Join(known, ", "))
	}
	found, err := sh.cachedAgents().classes().Agents(ctx, class, strings.Join(args[1:], ""))
	if err != nil {
		return err
	}
	slices.SortFunc(found, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	sh.printColumns(slices.Compact(found))
	return nil
}

func raProviders(ctx context.Context, sh *shell, args []string) error {
	found, err := sh.cachedAgents().classes().Providers(ctx, args[0])
	if err != nil {
		return err
	}
	if class := argument(args, 1); class != "" && class != "ocf" {
		return wordErrorf(class, "ra.providers: only the class ocf has providers")
	}
	sh.io.Printf("%s\n", strings.Join(found, " "))
	return nil
}

// resolveAgent parses an agent name. If the name omits the class or the provider, resolveAgent
// searches for a class or provider that has an agent of that type.
func (sh *shell) resolveAgent(ctx context.Context, spec string) lrmd.Agent {
	parts := strings.Split(spec, ":")
	a := lrmd.Agent{Class: parts[0], Type: parts[len(parts)-1]}
	switch {
	case len(parts) == 3:
		a.Provider = parts[1]
	case len(parts) == 1 || parts[0] == "ocf":
		a.Class, a.Provider = "ocf", sh.cachedAgents().provider(ctx, a.Type)
	}
	if len(parts) > 1 {
		return a
	}
	if sh.cachedAgents().metadataOf(ctx, a) != nil {
		return a
	}
	for _, class := range []string{"stonith", "systemd", "lsb"} {
		if other := (lrmd.Agent{Class: class, Type: a.Type}); sh.cachedAgents().metadataOf(ctx, other) != nil {
			return other
		}
	}
	return a
}

func raInfo(ctx context.Context, sh *shell, args []string) error {
	// Accept the form "meta TYPE CLASS [PROVIDER]" too. Moving the first argument to the end and
	// joining with colons converts it to CLASS[:PROVIDER]:TYPE.
	name := strings.Join(append(slices.Clone(args[1:]), args[0]), ":")
	m := daemonOptions(name)
	if m == nil {
		a := sh.resolveAgent(ctx, name)
		m, name = sh.cachedAgents().metadataOf(ctx, a), agentName(a)
		if m == nil {
			return sh.noAgent(ctx, a)
		}
	}
	sh.printPaged(ctx, describeAgent(name, m))
	return nil
}

// daemonOptions returns the options of the named daemon in the form of agent metadata, or nil if
// name is not a daemon.
func daemonOptions(name string) *metadata.Agent {
	if name == "pacemaker-fenced" || name == "stonithd" {
		return &metadata.Agent{Short: "Parameters of all fence devices", Parameters: asParameters(options.Of(options.OfDevice))}
	}
	daemons, ok := map[string]options.Daemon{
		"pacemaker-controld":   options.Controld,
		"crmd":                 options.Controld,
		"pacemaker-schedulerd": options.Schedulerd,
		"pengine":              options.Schedulerd,
		"pacemaker-based":      options.Based, "cib": options.Based, "cluster": options.Controld | options.Schedulerd | options.Based,
	}[name]
	if !ok {
		return nil
	}
	list := slices.DeleteFunc(slices.Clone(options.Of(options.OfCluster)), func(o *options.Option) bool {
		return o.Documents&daemons == 0
	})
	return &metadata.Agent{Short: "Cluster properties", Parameters: asParameters(list)}
}

func asParameters(list []*options.Option) []metadata.Parameter {
	var out []metadata.Parameter
	for _, o := range list {
		if !o.Generated {
			out = append(out, metadata.Parameter{
				Name:    o.Name,
				Type:    cmp.Or(strings.Join(o.Values, "|"), string(o.Type)),
				Default: o.Default,
				Short:   o.Text,
			})
		}
	}
	return out
}

func typeAndDefault(p metadata.Parameter) string {
	if p.Default == "" {
		return p.Type
	}
	return p.Type + ", [" + p.Default + "]"
}

func describeAgent(name string, m *metadata.Agent) string {
	var b strings.Builder
	fmt.Fprintln(&b, strings.TrimSpace(m.Short+" ("+name+")\n\n"+strings.TrimSpace(m.Long)))
	if len(m.Parameters) > 0 {
		b.WriteString("\nParameters (*: required, []: default):\n")
	}
	for _, p := range m.Parameters {
		if p.Required {
			p.Name += "*"
		}
		fmt.Fprintf(&b, "\n%s (%s): %s\n", p.Name, typeAndDefault(p), p.Short)
		for line := range strings.Lines(strings.TrimSpace(p.Long)) {
			fmt.Fprintf(&b, "    %s\n", strings.TrimRight(line, "\n"))
		}
	}
	if len(m.Actions) > 0 {
		b.WriteString("\nOperations' defaults (advisory minimum):\n\n")
	}
	for _, op := range m.Actions {
		if op.Name != "meta-data" && op.Name != "validate-all" {
			fmt.Fprintf(&b, "    %-13s %s\n", op.Name, strings.Join(advisedAttributes(op), " "))
		}
	}
	return b.String()
}

// advisedAttributes formats the timeout, interval and role that an agent's metadata recommends for
// an operation, as NAME=VALUE words.
func advisedAttributes(op metadata.Action) []string {
	var out []string
	for _, t := range [][2]string{{"timeout", formatDuration(op.Timeout)}, {"interval", formatDuration(op.Interval)}, {"role", op.Role}} {
		if t[1] != "" && t[1] != "0s" {
			out = append(out, t[0]+"="+t[1])
		}
	}
	return out
}

func raValidate(ctx context.Context, sh *shell, args []string) error {
	a, params := sh.resolveAgent(ctx, args[0]), map[string]string{}
	for _, p := range args[1:] {
		name, v, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return wordErrorf(p, "ra.validate: expected NAME=VALUE, not %s", p)
		}
		params[name] = v
	}
	agent := crmresource.Agent{Class: a.Class, Provider: a.Provider, Type: a.Type}
	return sh.call("crm_resource", func(io *cli.IO) error { return crmresource.Validate(ctx, io, agent, params) })
}
