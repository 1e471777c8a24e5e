// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/limitedfile"
)

// The forms type implements the shell's "template" level. A form is a file in the user's
// configuration directory that holds the parameters of a service.
type forms struct {
	current string // the form to use if a command does not name one
}

func (f *forms) level() *level {
	return &level{name: "template", short: "configure a common service by filling in a form", commands: []command{
		{name: "list", usage: "[templates|configs]", short: "list the available services and the saved forms", run: f.list},
		{name: "new", usage: "[NAME] SERVICE [params NAME=VALUE…]", short: "create a form", run: f.create},
		{
			name:  "load",
			usage: "NAME",
			short: "select the form that other commands use by default",
			run: f.withFormPath(func(_ context.Context, _ *shell, path string) error {
				f.current = filepath.Base(path)
				return nil
			}),
		},
		{
			name:  "edit",
			usage: "[NAME]",
			short: "fill in a form in an editor",
			run: f.withFormPath(func(ctx context.Context, sh *shell, path string) error {
				return sh.runEditor(ctx, path)
			}),
		},
		{
			name:  "show",
			usage: "[NAME]",
			short: "show the configuration that a form generates",
			run: f.withFormPath(func(_ context.Context, sh *shell, path string) error {
				text, err := renderForm(path)
				sh.io.Printf("%s", text)
				return err
			}),
		},
		{name: "apply", usage: "[update] [NAME]", short: "add a form's objects to the configuration; with 'update', " +
			"replace objects that have the same IDs", run: f.apply},
		{
			name:  "delete",
			usage: "NAME",
			short: "delete a form",
			run:   f.withFormPath(func(_ context.Context, _ *shell, path string) error { return os.Remove(path) }),
		},
	}}
}

func (sh *shell) formsDir() string {
	return filepath.Join(cmp.Or(sh.io.Env("XDG_CONFIG_HOME"), filepath.Join(sh.io.Env("HOME"), ".config")), "crm", "forms")
}

// withFormPath turns a callback into a command handler. The callback receives the path of the
// form that the user named, or of the current form if none was named.
func (f *forms) withFormPath(run func(ctx context.Context, sh *shell, path string) error) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		name := cmp.Or(strings.Join(args, " "), f.current)
		path := filepath.Join(sh.formsDir(), name)
		if _, err := os.Stat(path); err != nil || !agents.ValidName(name) {
			return fmt.Errorf("template: there is no form %q; use 'template list' to list forms, or 'template new' "+
				"to create one", name)
		}
		return run(ctx, sh, path)
	}
}

func (f *forms) list(ctx context.Context, sh *shell, args []string) error {
	if !slices.Contains(args, "configs") {
		if err := listRecipes(ctx, sh, nil); err != nil || slices.Contains(args, "templates") {
			return err
		}
		sh.io.Printf("\nForms:\n")
	}
	kept, err := os.ReadDir(sh.formsDir())
	for _, k := range kept {
		sh.io.Printf("%s\n", k.Name())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (f *forms) create(_ context.Context, sh *shell, args []string) error {
	var params []string
	if i := slices.Index(args, "params"); i >= 0 {
		args, params = args[:i], args[i+1:]
	}
	if len(args) == 0 || len(args) > 2 || !agents.ValidName(args[0]) {
		return errors.New("template.new: expected new [NAME] SERVICE [params NAME=VALUE…]")
	}
	r, err := recipe.Find(args[len(args)-1])
	if err != nil {
		return err
	}
	values, err := r.Values(append([]string{"id=" + args[0]}, params...))
	if err != nil {
		return err
	}
	path := filepath.Join(sh.formsDir(), args[0])
	if _, err := os.Stat(path); err == nil {
		return fmt.Errorf("template.new: the form %s exists; edit or delete it", args[0])
	}
	if err := os.MkdirAll(sh.formsDir(), 0o700); err != nil {
		return err
	}
	f.current = args[0]
	return writeFile(path, r.Form(values))
}

func (f *forms) apply(ctx context.Context, sh *shell, args []string) error {
	update := len(args) > 0 && args[0] == "update"
	if update {
		args = args[1:]
	}
	return f.withFormPath(func(ctx context.Context, sh *shell, path string) error {
		text, err := renderForm(path)
		if err != nil {
			return err
		}
		return sh.addService(ctx, text, update || sh.force)
	})(ctx, sh, args)
}

func renderForm(path string) (string, error) {
	text, err := limitedfile.Read(path)
	if err != nil {
		return "", err
	}
	return recipe.RenderForm(string(text))
}
