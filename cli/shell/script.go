// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/internal/value"
)

func scriptLevel() *level {
	return &level{name: "script", short: "configure a common service with one command", commands: []command{
		{name: "list", usage: "[names]", short: "list the services", run: listRecipes},
		{
			name:    "show",
			aliases: []string{"describe"},
			usage:   "SERVICE",
			short:   "show a service's requirements and parameters",
			run:     showRecipe,
		},
		{
			name:  "verify",
			usage: "SERVICE [NAME=VALUE…]",
			short: "check a service's parameters, and show the configuration that would be added",
			run: func(ctx context.Context, sh *shell, args []string) error {
				return runRecipe(ctx, sh, append(slices.Clone(args), "dry_run=yes"))
			},
		},
		{name: "run", usage: "SERVICE [NAME=VALUE…] [dry_run=yes]", short: "add the service to the cluster", run: runRecipe},
		{
			name:  "json",
			usage: "REQUEST",
			short: `run list, show, verify or run for a program, as in '["show", "apache"]'`,
			run:   scriptJSON,
		},
	}}
}

func listRecipes(_ context.Context, sh *shell, args []string) error {
	for _, r := range recipe.Scripts() {
		if slices.Contains(args, "names") {
			sh.io.Printf("%s\n", r.Name)
		} else {
			sh.io.Printf("%-12s %s\n", r.Name, r.Short)
		}
	}
	return nil
}

func showRecipe(_ context.Context, sh *shell, args []string) error {
	r, err := recipe.Find(args[0])
	if err != nil {
		return err
	}
	sh.io.Printf("%s: %s\nThe nodes need %s.\n\nParameters (*: required, []: default):\n", r.Name, r.Short, r.Needs)
	for _, p := range r.Params() {
		if p.Required {
			p.Name += "*"
		}
		if p.Default != "" {
			p.Short += " [" + p.Default + "]"
		}
		sh.io.Printf("  %-24s %s\n", p.Name, p.Short)
	}
	return nil
}

func runRecipe(ctx context.Context, sh *shell, args []string) error {
	var rest []string
	dry := false
	for _, a := range args {
		if v, ok := strings.CutPrefix(a, "dry_run="); !ok {
			rest = append(rest, a)
		} else if dry, ok = value.Bool(v); !ok {
			return fmt.Errorf("script: dry_run must be yes or no, not %q", v)
		}
	}
	if len(rest) == 0 {
		return errors.New("script: expected a service; use 'script list' to list them")
	}
	text, err := recipe.Render(rest[0], sh.withoutRemoteParams(rest[0], rest[1:]))
	if err != nil {
		return err
	}
	if dry {
		sh.io.Printf("%s", text)
		return nil
	}
	return sh.addService(ctx, text, sh.force)
}

// withoutRemoteParams removes the parameters with which crmsh runs a script on other machines, and warns about each.
// It keeps those that the named recipe defines itself.
func (sh *shell) withoutRemoteParams(service string, params []string) []string {
	r, err := recipe.Find(service)
	if err != nil {
		return params
	}
	var kept []string
	for _, p := range params {
		name, _, _ := strings.Cut(p, "=")
		_, unknown := r.Values([]string{name + "="})
		if unknown != nil && slices.Contains([]string{"nodes", "user", "sudo", "port", "timeout"}, name) {
			sh.io.Errorf("WARNING: %s has no effect: a script changes only the configuration, and runs nothing on the nodes\n", name)
		} else {
			kept = append(kept, p)
		}
	}
	return kept
}

// addService adds the objects defined in text to the configuration. If a configure session is open, the objects
// become uncommitted changes of that session. Otherwise addService commits them immediately.
func (sh *shell) addService(ctx context.Context, text string, overwrite bool) error {
	add := func() error {
		return sh.editSession(ctx, true, func() error { return addObjects(sh.session.conf, text, overwrite) })
	}
	if sh.session != nil {
		return add()
	}
	depth := len(sh.levels)
	if err := sh.enter(ctx, configureLevel()); err != nil {
		return err
	}
	err := add()
	if err == nil {
		err = sh.dispatch(ctx, []string{"commit"})
	}
	return sh.leaveLevels(ctx, depth, err)
}

// addObjects adds the objects defined in text. It refuses to change an existing object unless
// overwrite is true.
func addObjects(conf *config.Config, text string, overwrite bool) error {
	list, err := conf.ReadText(strings.NewReader(text))
	if err != nil {
		return err
	}
	shown := func(id string) string {
		if o, ok := conf.Find(id); ok {
			return conf.Text([]grammar.Object{o}, grammar.Style{})
		}
		return ""
	}
	for _, o := range list {
		if old := shown(o.ID); old != "" && !overwrite && old != conf.Text([]grammar.Object{o}, grammar.Style{}) {
			return fmt.Errorf("%s already exists with different settings; choose another ID, or use 'crm -F' to "+
				"replace it", o.ID)
		}
	}
	return conf.Update(list)
}
