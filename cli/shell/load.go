// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/limitedfile"
)

// writeFile writes a file that only the user can read, because it may contain secrets.
func writeFile(path, text string) error {
	write := atomicfile.WriteFile
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		write = os.WriteFile // write through a link, pipe or device instead of replacing it
	}
	if err := write(path, []byte(text), 0o600); err != nil {
		return fmt.Errorf("%s: %s", path, exit.Reason(err))
	}
	return nil
}

// parse reads configuration objects from r. The input is XML if the argument xml is true, and is in the crm
// language otherwise.
func (sh *shell) parse(r io.Reader, xml bool) ([]grammar.Object, error) {
	if xml {
		return config.ReadXML(r)
	}
	list, err := sh.session.conf.ReadText(r)
	for _, warning := range sh.session.conf.Warnings() {
		tagLines(sh.io.Stderr, "WARNING", warning)
	}
	return list, err
}

const loadUsage = "[--dry-run] [--json] [xml] {replace|update|push} {FILE|URL|-}"

// errWouldChange is the result of a dry run that has found a change, if the dry run is the shell's only command. It has
// no text, because it only sets the exit code.
var errWouldChange = errors.New("")

// exitWouldChange is the exit code for errWouldChange. The codes 1 and 2 mean an error and a wrong option.
const exitWouldChange = 3

func load(ctx context.Context, sh *shell, args []string) error {
	args, dry := takeWord(args, "--dry-run")
	args, asJSON := takeWord(args, "--json")
	switch {
	case dry:
		return sh.loadDry(ctx, args, asJSON)
	case asJSON:
		return errors.New("configure.load: expected --dry-run with --json; to report a real change as JSON, use 'commit --json'")
	}
	return sh.editSession(ctx, true, func() error {
		before := document.Clone(sh.session.conf.Root())
		if err := sh.loadFile(ctx, args); err != nil {
			return err
		}
		sh.printNotes()
		if changed := config.Between(before, sh.session.conf.Root()).ChangedIDs(); len(changed) > 0 {
			sh.info("changed: %s", strings.Join(changed, " "))
		} else {
			sh.info("nothing to change")
		}
		return nil
	})
}

// loadDry shows what loading a file and committing would do. It changes neither the cluster nor the session.
func (sh *shell) loadDry(ctx context.Context, args []string, asJSON bool) error {
	var loaded *config.Config
	err := sh.editSession(ctx, false, func() error {
		own := sh.session.conf
		defer func() { sh.session.conf = own }()
		loaded = own.Clone()
		sh.session.conf = loaded
		return sh.loadFile(ctx, args)
	})
	if err != nil && asJSON {
		return sh.reportAsJSON(&review{}, func() error { return err })
	}
	if err != nil {
		return err
	}
	out := sh.io.Stdout
	if asJSON {
		out = sh.io.Stderr
	}
	tagLines(out, "INFO", strings.Join(loaded.Notes(), "\n"))
	changed, err := sh.dryRun(ctx, loaded, asJSON)
	switch {
	case err == nil && !changed:
		tagLines(out, "INFO", "nothing to change")
	case err == nil && sh.oneShot:
		return errWouldChange
	}
	return err
}

// loadFile applies the objects of a file to the session's configuration.
func (sh *shell) loadFile(ctx context.Context, args []string) error {
	xml := len(args) > 0 && args[0] == "xml"
	if xml {
		args = args[1:]
	}
	if len(args) != 2 {
		return errors.New("configure.load: expected 2 arguments: load " + loadUsage)
	}
	conf := sh.session.conf
	push := func(list []grammar.Object) error { return conf.Push(list, sh.force) }
	how, ok := map[string]func([]grammar.Object) error{"replace": conf.Replace, "update": conf.Update, "push": push}[args[0]]
	if !ok {
		return fmt.Errorf("configure.load: unknown method %s, expected replace, update or push", args[0])
	}
	in, err := sh.openInput(ctx, args[1])
	if err != nil {
		return fmt.Errorf("could not open %s: %s", args[1], exit.Reason(err))
	}
	defer in.Close()
	list, err := sh.parse(in, xml)
	switch {
	case err != nil:
	case len(list) == 0 && args[0] != "update" && len(conf.Objects()) > 0:
		// Such a file is usually the result of a failed command or template, so not even --force applies it.
		err = errors.New("the input defines no objects; to delete the whole configuration, use 'erase'")
	default:
		err = how(list)
	}
	if err != nil {
		return fmt.Errorf("%w\nnothing was loaded from %s", err, args[1])
	}
	return nil
}

// fetchTimeout limits the time to download a configuration.
const fetchTimeout = time.Minute

// openInput opens a file, a URL, or standard input.
func (sh *shell) openInput(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(sh.io.Stdin), nil
	}
	if !strings.HasPrefix(name, "http://") && !strings.HasPrefix(name, "https://") {
		return os.Open(strings.TrimPrefix(name, "file://"))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, name, nil)
	if err != nil {
		return nil, err
	}
	res, err := (&http.Client{Timeout: fetchTimeout}).Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		return nil, errors.Join(errors.New(res.Status), res.Body.Close())
	}
	return http.MaxBytesReader(nil, res.Body, cib.MaxRequest), nil
}

// writeTemp writes text to a new temporary file that only the user can read, and returns its path.
func writeTemp(pattern, text string) (string, error) {
	f, err := os.CreateTemp("", pattern)
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(text)
	if err := errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// parseEditedSelection parses the arguments of the "edit" and "filter" commands, and returns the selected objects.
// If the user asked for XML, the selection also includes the groups and clones that contain the selected objects,
// and all their members. These additional objects appear in the XML, so the user can change or delete them too.
func (sh *shell) parseEditedSelection(args []string) (selection, error) {
	c, err := sh.parseSelection(args)
	if err == nil && c.xml {
		c.objects = sh.session.conf.DocumentObjects(c.objects)
	}
	return c, err
}

// edit opens the selected objects in an editor. If the result is invalid, it offers to edit again.
func edit(ctx context.Context, sh *shell, args []string) error {
	if sh.ask == nil {
		return errors.New("edit needs a terminal; use load, set or filter in scripts")
	}
	// A terminal is attached, so the shell can ask the user questions, such as whether to edit again.
	sh.interactive = true
	c, err := sh.parseEditedSelection(args)
	if err != nil {
		return err
	}
	before := sh.formatSelection(c, grammar.Style{IDs: true})
	file, err := writeTemp("crm-*.cli", before)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file) }()
	for {
		if err := sh.runEditor(ctx, file); err != nil {
			return err
		}
		text, err := limitedfile.Read(file)
		if err != nil || string(text) == before {
			return err
		}
		err = sh.replaceSelection(c, bytes.NewReader(text))
		if err == nil {
			return nil
		}
		tagLines(sh.io.Stderr, "ERROR", err.Error())
		// With --force, do not ask whether to edit again. That option answers every question with yes, so the loop
		// would never end.
		if sh.force || !sh.confirm("Edit again (answering no discards the changes)") {
			return errors.New("the edit was discarded")
		}
	}
}

// runEditor runs the user's editor on a file. The editor setting is interpreted by sh.
func (sh *shell) runEditor(ctx context.Context, file string) error {
	command := cmp.Or(sh.prefs.Get("editor"), sh.io.Env("EDITOR"), sh.io.Env("VISUAL"))
	if strings.TrimSpace(command) == "" {
		command = "vi"
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", command+` "$1"`, "sh", file) //nolint:gosec // runs the editor that the user chose
	cmd.Stdin, cmd.Stdout, cmd.Stderr = sh.io.Stdin, sh.io.Stdout, sh.io.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("editor %s: %w", command, err)
	}
	return nil
}

// replaceSelection replaces the selected objects with the objects read from r.
func (sh *shell) replaceSelection(c selection, r io.Reader) error {
	list, err := sh.parse(r, c.xml)
	if err != nil {
		return err
	}
	err = sh.session.conf.Exchange(c.objects, list)
	sh.printNotes()
	return err
}

func filter(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return errors.New("configure.filter: expected a program: filter PROGRAM [xml] [ID…]")
	}
	c, err := sh.parseEditedSelection(args[1:])
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", args[0]) //nolint:gosec // runs the program that the user chose
	cmd.Stdin = strings.NewReader(sh.formatSelection(c, grammar.Style{IDs: true, OneLine: true}))
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, sh.io.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("filter %s: %w", args[0], err)
	}
	return sh.replaceSelection(c, &out)
}
