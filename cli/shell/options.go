// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/term"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cli/shell/prefs"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/sensitive"
)

func optionsLevel() *level {
	commands := []command{
		{name: "show", usage: "[all|OPTION]", short: "show the options", run: showOptions},
		{name: "set", usage: "OPTION VALUE", short: "change an option", run: setOption},
		{name: "save", short: "save the options for later sessions", run: saveOptions},
		{name: "reset", short: "reset all options to their defaults", run: func(ctx context.Context, sh *shell, _ []string) error {
			if sh.prefs["user"] != "" {
				sh.setEnv("CIB_user", "")
			}
			sh.prefs, sh.userPrefs, sh.force, sh.io.Force, sh.wait = nil, nil, false, false, false
			return sh.saveOptionsIfOneShot(ctx)
		}},
	}
	for _, o := range prefs.All() {
		usage := "[VALUE]"
		if o.Values != nil {
			usage = "[" + strings.Join(o.Values, "|") + "|VALUE]"
		}
		commands = append(commands, command{
			name:  o.Name,
			usage: usage,
			short: o.Text,
			run: func(ctx context.Context, sh *shell, args []string) error {
				if len(args) == 0 {
					return showOptions(ctx, sh, []string{o.Name})
				}
				return setOption(ctx, sh, []string{o.Name, args[0]})
			},
		})
	}
	return &level{name: "options", short: "settings of the shell", commands: commands}
}

// userFile returns the path of one of the shell's per-user files, such as ~/.config/crm/crm.conf. It takes the
// base directory from the given XDG environment variable. If that variable is not set, it uses a default directory
// under $HOME. If $HOME is not set either, it returns "".
func (sh *shell) userFile(variable, usual, name string) string {
	switch dir, home := sh.io.Env(variable), sh.io.Env("HOME"); {
	case dir != "":
		return filepath.Join(dir, "crm", name)
	case home != "":
		return filepath.Join(home, usual, "crm", name)
	}
	return ""
}

func (sh *shell) optionsFile() string { return sh.userFile("XDG_CONFIG_HOME", ".config", "crm.conf") }

// readOptions reads the system-wide options and then the user's. Both files are optional.
func (sh *shell) readOptions() {
	sh.prefs, sh.userPrefs = prefs.Values{}, prefs.Values{}
	if text, err := os.ReadFile(sh.io.Paths.Abs("/etc/crm/crm.conf")); err == nil {
		sh.prefs.Read(string(text))
	}
	if text, err := os.ReadFile(sh.optionsFile()); err == nil {
		sh.userPrefs.Read(string(text))
	}
	maps.Copy(sh.prefs, sh.userPrefs)
	for name := range sh.prefs {
		sh.applyOption(name)
	}
}

func (sh *shell) applyOption(name string) {
	switch v := sh.prefs.Get(name); name {
	case "force":
		sh.force = v == "yes"
		sh.io.Force = sh.force
	case "wait":
		sh.wait = v == "yes"
	case "user":
		sh.setEnv("CIB_user", v)
	}
}

func optionNamed(name string) (prefs.Option, error) {
	o, ok := prefs.Lookup(name)
	if !ok {
		return o, wordErrorf(name, "option %s does not exist%s", name, nearest.Hint(name, prefs.Names()))
	}
	return o, nil
}

// setTemporaryOption sets an option for this run without saving it.
func (sh *shell) setTemporaryOption(name, text string) (prefs.Option, error) {
	o, err := optionNamed(name)
	if err == nil {
		text, err = o.Parse(text)
	}
	if err != nil {
		return o, err
	}
	if sh.prefs == nil {
		sh.prefs, sh.userPrefs = prefs.Values{}, prefs.Values{}
	}
	sh.prefs[o.Name] = text
	sh.applyOption(o.Name)
	return o, nil
}

func setOption(ctx context.Context, sh *shell, args []string) error {
	o, err := sh.setTemporaryOption(args[0], args[1])
	if err != nil {
		return err
	}
	if o.Idle != "" {
		sh.warn("%s has no effect: %s", o.Name, o.Idle)
	}
	sh.userPrefs[o.Name] = sh.prefs[o.Name]
	return sh.saveOptionsIfOneShot(ctx)
}

func switchDebug(_ context.Context, sh *shell, args []string) error {
	_, err := sh.setTemporaryOption("debug", args[0])
	return err
}

// saveOptionsIfOneShot saves the shell's options if crm is running a single command from its command
// line. crm exits right after that command, so a changed option would otherwise be lost.
func (sh *shell) saveOptionsIfOneShot(ctx context.Context) error {
	if !sh.oneShot {
		return nil
	}
	return saveOptions(ctx, sh, nil)
}

func showOptions(_ context.Context, sh *shell, args []string) error {
	args, _ = takeWord(args, "all")
	if len(args) == 0 {
		args = prefs.Names()
	}
	for _, name := range args {
		o, err := optionNamed(name)
		if err != nil {
			return err
		}
		sh.io.Printf("%s %q\n", o.Name, sh.prefs.Get(o.Name))
	}
	return nil
}

func saveOptions(_ context.Context, sh *shell, _ []string) error {
	file := sh.optionsFile()
	if file == "" {
		return errors.New("options.save: cannot determine where to save crm.conf; set HOME")
	}
	old, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(filepath.Dir(file), 0o700)
	}
	if err != nil {
		return fmt.Errorf("options.save: %w", err)
	}
	return writeFile(file, sh.userPrefs.Write(string(old)))
}

// isHidden reports whether the value of the named parameter must be hidden. The user's patterns can only add to
// the secrets that all tools hide.
func (sh *shell) isHidden(name string) bool {
	patterns := strings.Split(sh.prefs.Get("obscure-pattern"), "|")
	return sensitive.Named(name) || slices.ContainsFunc(patterns, func(p string) bool { return p != "" && glob(p, name) })
}

// highlighter returns the function that show uses to highlight words, or nil for no highlighting.
func (sh *shell) highlighter() func(grammar.Part, string) string {
	capable := sh.terminalHeight() > 0 && sh.io.Env("TERM") != "dumb" && sh.io.Env("NO_COLOR") == ""
	switch style := sh.prefs.Get("output"); {
	case style == "uppercase":
		return func(p grammar.Part, word string) string {
			if p == grammar.Keyword {
				return strings.ToUpper(word)
			}
			return word
		}
	case style == "color-always", style == "color" && capable:
		colors := prefs.Colors(sh.prefs.Get("colorscheme"))
		return func(p grammar.Part, word string) string { return fmt.Sprintf("\x1b[%dm%s\x1b[0m", colors[p], word) }
	}
	return nil
}

// terminalHeight returns the height of the terminal, or 0 if standard output is not a terminal.
func (sh *shell) terminalHeight() int {
	if f, ok := sh.io.Stdout.(*os.File); ok {
		if _, height, err := term.GetSize(int(f.Fd())); err == nil {
			return height
		}
	}
	return 0
}

// printPaged prints text. In an interactive session it uses the pager if the text does not fit on the
// screen.
func (sh *shell) printPaged(ctx context.Context, text string) {
	pager := cmp.Or(sh.prefs.Get("pager"), sh.io.Env("PAGER"))
	if rows := sh.terminalHeight(); sh.interactive && pager != "" && rows > 0 && strings.Count(text, "\n") >= rows {
		//nolint:gosec // the user chose the pager, and the pager handles Ctrl-C itself
		cmd := exec.CommandContext(context.WithoutCancel(ctx), "sh", "-c", pager)
		cmd.Env = append([]string{"LESS=R"}, os.Environ()...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(text), sh.io.Stdout, sh.io.Stderr
		if cmd.Run() == nil {
			return
		}
	}
	sh.io.Printf("%s", text)
}
