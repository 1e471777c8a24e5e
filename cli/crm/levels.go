// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
)

// top is the level at which the shell begins.
func top() *level {
	return &level{name: "", commands: append([]command{
		{name: "status", usage: "[bynode|inactive|full|brief|…]…", short: "show the state of the cluster", run: showStatus},
		{name: "configure", short: "the configuration of the cluster", level: configureLevel},
		{name: "resource", short: "resources: start, stop, move, clean up", level: resourceLevel},
		{name: "node", short: "nodes: standby, maintenance, attributes, fencing", level: nodeLevel},
		{name: "ra", short: "resource agents and their parameters", level: raLevel},
		{name: "cib", short: "shadow copies of the configuration", level: cibLevel},
		{name: "site", short: "tickets of a cluster that is one site of several", level: siteLevel},
		{name: "maintenance", short: "have the cluster leave resources alone", level: maintenanceLevel},
		{name: "assist", short: "make common arrangements in the configuration", level: assistAlone},
		{name: "options", short: "how the shell behaves", level: optionsLevel},
		{name: "verify", short: "check the cluster's configuration", run: func(ctx context.Context, sh *shell, _ []string) error {
			return sh.tool(ctx, "crm_verify", "-LV")
		}},
	}, operatingLevels()...)}
}

// passOn makes a command that another tool carries out with the same words.
func passOn(tool string, first ...string) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		return sh.tool(ctx, tool, append(slices.Clone(first), args...)...)
	}
}

func raLevel() *level {
	return &level{name: "ra", short: "resource agents and their parameters", commands: []command{
		{name: "classes", short: "list the classes of agents", run: raClasses},
		{name: "list", usage: "CLASS [PROVIDER]", short: "list the agents of a class", run: raList},
		{name: "providers", usage: "TYPE [CLASS]", short: "list who has an agent of a type", run: raProviders},
		{name: "info", aliases: []string{"meta"}, usage: "[CLASS:[PROVIDER:]]TYPE", short: "show what an agent does, and its parameters", run: raInfo},
		{name: "validate", usage: "[CLASS:[PROVIDER:]]TYPE NAME=VALUE…", short: "have an agent check parameters", run: raValidate},
	}}
}

func (sh *shell) book() *agentBook {
	if sh.session != nil {
		return &sh.session.agents
	}
	return &agentBook{paths: sh.io.Paths}
}

func raClasses(ctx context.Context, sh *shell, _ []string) error {
	for _, class := range sh.book().classes().Names(ctx) {
		line := class
		if class == "ocf" {
			providers, err := sh.book().classes().Providers(ctx, "")
			if err == nil && len(providers) > 0 {
				line += " / " + strings.Join(providers, " ")
			}
		}
		sh.io.Printf("%s\n", line)
	}
	return nil
}

func raList(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 || len(args) > 2 {
		return errors.New("ra.list: expected a class: list CLASS [PROVIDER]")
	}
	class := args[0]
	if known := sh.book().classes().Names(ctx); !slices.Contains(known, class) {
		return fmt.Errorf("ra.list: class %s does not exist, there are %s", class, strings.Join(known, ", "))
	}
	found, err := sh.book().classes().Agents(ctx, class, strings.Join(args[1:], ""))
	if err != nil {
		return err
	}
	slices.SortFunc(found, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	sh.columns(slices.Compact(found))
	return nil
}

// screen is the width that lists are made for.
const screen = 80

// columns prints words side by side, in the order of reading.
func (sh *shell) columns(list []string) {
	width := 1
	for _, w := range list {
		width = max(width, len(w)+2)
	}
	per := max(1, screen/width)
	for i, w := range list {
		if i%per == per-1 || i == len(list)-1 {
			sh.io.Printf("%s\n", w)
		} else {
			sh.io.Printf("%-*s", width, w)
		}
	}
}

func raProviders(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return errors.New("ra.providers: expected a type of agents: providers TYPE [CLASS]")
	}
	found, err := sh.book().classes().Providers(ctx, args[0])
	if err != nil {
		return err
	}
	sh.io.Printf("%s\n", strings.Join(found, " "))
	return nil
}

// agentNamed reads the name of an agent; a class alone may be missing.
func (sh *shell) agentNamed(ctx context.Context, spec string) lrmd.Agent {
	parts := strings.Split(spec, ":")
	a := lrmd.Agent{Class: parts[0], Type: parts[len(parts)-1]}
	switch {
	case len(parts) == 3:
		a.Provider = parts[1]
	case len(parts) == 1 || parts[0] == "ocf":
		a.Class, a.Provider = "ocf", sh.book().provider(ctx, a.Type)
	}
	if len(parts) > 1 {
		return a
	}
	if sh.book().about(ctx, a) != nil {
		return a
	}
	for _, class := range []string{"stonith", "systemd", "lsb"} {
		if other := (lrmd.Agent{Class: class, Type: a.Type}); sh.book().about(ctx, other) != nil {
			return other
		}
	}
	return a
}

func raInfo(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 || len(args) > 3 {
		return errors.New("ra.info: expected an agent: info [CLASS:[PROVIDER:]]TYPE")
	}
	if len(args) > 1 { // as in: meta TYPE CLASS [PROVIDER]
		args = []string{strings.Join(append(slices.Clone(args[1:]), args[0]), ":")}
	}
	a := sh.agentNamed(ctx, args[0])
	m := sh.book().about(ctx, a)
	if m == nil {
		return fmt.Errorf("%s: got no meta-data, does this RA exist?%s", agentName(a), sh.likely(ctx, a))
	}
	sh.io.Printf("%s (%s)\n\n%s\n", m.Short, agentName(a), strings.TrimSpace(m.Long))
	if len(m.Parameters) > 0 {
		sh.io.Printf("\nParameters (*: required, []: default):\n")
	}
	for _, p := range m.Parameters {
		star, kind := "", p.Type
		if p.Required {
			star = "*"
		}
		if p.Default != "" {
			kind += ", [" + p.Default + "]"
		}
		sh.io.Printf("\n%s%s (%s): %s\n", p.Name, star, kind, p.Short)
		for line := range strings.Lines(strings.TrimSpace(p.Long)) {
			sh.io.Printf("    %s\n", strings.TrimRight(line, "\n"))
		}
	}
	sh.io.Printf("\nOperations' defaults (advisory minimum):\n\n")
	for _, op := range m.Actions {
		line := []string{op.Name}
		for _, t := range [][2]string{{"timeout", seconds(op.Timeout)}, {"interval", seconds(op.Interval)}, {"role", op.Role}} {
			if t[1] != "" && t[1] != "0s" {
				line = append(line, t[0]+"="+t[1])
			}
		}
		sh.io.Printf("    %s\n", strings.Join(line, " "))
	}
	return nil
}

func raValidate(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return errors.New("ra.validate: expected an agent: validate [CLASS:[PROVIDER:]]TYPE NAME=VALUE…")
	}
	a := sh.agentNamed(ctx, args[0])
	call := []string{"--validate", "--class", a.Class, "--agent", a.Type}
	if a.Provider != "" {
		call = append(call, "--provider", a.Provider)
	}
	for _, p := range args[1:] {
		call = append(call, "--option", p)
	}
	return sh.tool(ctx, "crm_resource", call...)
}

func siteLevel() *level {
	return &level{name: "site", short: "tickets of a cluster that is one site of several", commands: []command{
		{name: "ticket", usage: "{grant|revoke|standby|activate|show|time|delete} TICKET", short: "show and change a ticket", run: ticket},
	}}
}

var ticketFlags = map[string][]string{
	"grant": {"--grant", "--force"}, "revoke": {"--revoke", "--force"}, "standby": {"--standby"}, "activate": {"--activate"},
	"show": {"--info"}, "time": {"--get-attr", "last-granted"}, "delete": {"--cleanup"},
}

func ticket(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 2 || ticketFlags[args[0]] == nil {
		return errors.New("site.ticket: expected ticket {grant|revoke|standby|activate|show|time|delete} TICKET")
	}
	return sh.tool(ctx, "crm_ticket", append([]string{"-t", args[1]}, ticketFlags[args[0]]...)...)
}

func maintenanceLevel() *level {
	toggle := func(on string) func(context.Context, *shell, []string) error {
		return func(ctx context.Context, sh *shell, args []string) error {
			if len(args) > 0 {
				return resourceMaintenance(ctx, sh, []string{args[0], on})
			}
			return sh.tool(ctx, "crm_attribute", "-t", "crm_config", "-n", "maintenance-mode", "-v", map[string]string{"on": "true", "off": "false"}[on])
		}
	}
	return &level{name: "maintenance", short: "have the cluster leave resources alone", commands: []command{
		{name: "on", usage: "[RESOURCE]", short: "leave a resource alone, or all of them", run: toggle("on")},
		{name: "off", usage: "[RESOURCE]", short: "manage it again", run: toggle("off")},
		{name: "action", usage: "RESOURCE {start|stop|monitor|promote|demote}", short: "have this node do something with a resource, past the cluster", run: forceAction},
	}}
}

func forceAction(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 2 {
		return errors.New("maintenance.action: expected action RESOURCE {start|stop|monitor|promote|demote}")
	}
	root, err := cibsource.Load(ctx, as(sh.io, "crm"))
	if err != nil {
		return cibsource.Failed("maintenance.action", err)
	}
	if !options.Read(root, time.Now()).Bool("maintenance-mode") && !leftAlone(root, args[0]) {
		return fmt.Errorf("%s is managed by the cluster; maintenance on %s first", args[0], args[0])
	}
	verb := args[1]
	if verb == "monitor" {
		verb = "check"
	}
	return sh.tool(ctx, "crm_resource", "-r", args[0], "--force-"+verb)
}

// environment has the tools work with another value of a variable.
func (sh *shell) environment(name, value string) {
	io := *sh.io
	before := io.Env
	io.Env = func(n string) string {
		if n == name {
			return value
		}
		return before(n)
	}
	sh.io = &io
}

// leftAlone reports whether a resource has the meta attribute that has the cluster leave it
// alone.
func leftAlone(root *etree.Element, id string) bool {
	rsc := document.ByID(document.Section(root, "resources"), "", id)
	if rsc == nil {
		return false
	}
	for set := range document.Children(rsc, "meta_attributes") {
		if value.True(document.Get(document.ChildWith(set, "nvpair", "name", "maintenance"), "value")) {
			return true
		}
	}
	return false
}

func optionsLevel() *level {
	return &level{name: "options", short: "how the shell behaves", commands: []command{
		{name: "show", short: "show the options", run: func(_ context.Context, sh *shell, _ []string) error {
			sh.io.Printf("editor %q\nforce %q\nwait %q\n", sh.io.Env("EDITOR"), yes(sh.force), yes(sh.wait))
			return nil
		}},
		{name: "set", usage: "{editor COMMAND|wait yes|no|force yes|no}", short: "change one for this session", run: setOption},
	}}
}

func yes(v bool) string {
	if v {
		return "yes"
	}
	return "no"
}

func setOption(_ context.Context, sh *shell, args []string) error {
	if len(args) == 2 && args[0] == "editor" {
		sh.environment("EDITOR", args[1])
		return nil
	}
	if len(args) == 2 {
		flag, ok := map[string]*bool{"wait": &sh.wait, "force": &sh.force}[args[0]]
		if on, valid := value.Bool(args[1]); ok && valid {
			*flag = on
			return nil
		}
	}
	return errors.New("options.set: expected editor COMMAND, wait yes|no or force yes|no")
}
