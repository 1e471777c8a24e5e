// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/crmshadow"
	"github.com/quorate/quorate/internal/nearest"
)

// scratchPrefix starts the name of an unnamed shadow copy, which is deleted when the shell exits.
const scratchPrefix = "tmp-"

func cibLevel() *level {
	return &level{name: "cib", short: "shadow copies of the configuration", commands: []command{
		{name: "list", short: "list the shadow copies", run: func(_ context.Context, sh *shell, _ []string) error {
			for _, name := range sh.shadows() {
				sh.io.Printf("%s\n", name)
			}
			return nil
		}},
		{
			name:  "new",
			usage: "[NAME] [withstatus|force|--force|empty]…",
			short: "create a shadow copy and switch to it",
			run:   newShadow,
		},
		{
			name:  "use",
			usage: "[SHADOW|live] [withstatus]",
			short: "switch to a shadow copy, or back to the live cluster",
			run: func(ctx context.Context, sh *shell, args []string) error {
				args, _ = takeWord(args, "withstatus") // "withstatus" is ignored; shadow copies always include the status
				return sh.useShadow(ctx, argument(args, 0))
			},
		},
		{name: "commit", usage: "[SHADOW]", short: "replace the cluster's configuration with a shadow copy", run: commitShadow},
		{
			name:  "reset",
			usage: "[SHADOW]",
			short: "overwrite a shadow copy with the cluster's current configuration",
			run:   resetShadow,
		},
		{name: "delete", usage: "SHADOW", short: "delete a shadow copy", run: deleteShadow},
		{name: "diff", short: "show how the shadow copy differs from the cluster", run: diffShadow},
		{name: "import", usage: "{FILE|NUMBER} [NAME]", short: "create a shadow copy from a file or a saved " +
			"scheduler input, and switch to it", run: importShadow},
		{name: "cibstatus", short: "simulate failures", level: cibstatusLevel},
	}}
}

// isLive reports whether commands act on the live cluster rather than on a file
// or a shadow copy.
func (sh *shell) isLive() bool { return cibsource.File(sh.io) == "" }

func (sh *shell) shadows() []string {
	// If the directory does not exist, there are no shadow copies.
	entries, _ := os.ReadDir(filepath.Dir(cibsource.Shadow(sh.io, "any")))
	var out []string
	for _, e := range entries {
		if name, ok := strings.CutPrefix(e.Name(), "shadow."); ok && !e.IsDir() {
			out = append(out, name)
		}
	}
	return out
}

// resolveShadowName checks that a shadow copy exists and returns its name. An empty name stands for the
// copy in use.
func (sh *shell) resolveShadowName(name string) (string, error) {
	name = cmp.Or(name, sh.io.Env("CIB_shadow"))
	if name == "" {
		return "", errors.New("cib: expected the name of a shadow copy; use 'cib list' to list them")
	}
	if !slices.Contains(sh.shadows(), name) {
		return "", wordErrorf(name, "%s: no such shadow CIB%s", name, nearest.Hint(name, sh.shadows()))
	}
	return name, nil
}

// useShadow directs all later commands to a shadow copy or, if name is "live" or empty, to the
// cluster.
func (sh *shell) useShadow(ctx context.Context, name string) error {
	if name == "live" || name == "" {
		name = ""
	} else if _, err := sh.resolveShadowName(name); err != nil {
		return err
	}
	if sh.hasPendingChanges() && !sh.confirm("Uncommitted changes will be dropped. Do you want to proceed") {
		return errors.New("cib.use: there are uncommitted changes; commit or refresh first")
	}
	return sh.switchCIB(ctx, name, sh.beginConfigure)
}

// switchCIB makes the shell work on a shadow copy or on the live CIB. If a configure session is open, switchCIB
// also calls the given callback, which must switch the session to the same CIB.
func (sh *shell) switchCIB(ctx context.Context, shadow string, follow func(context.Context) error) error {
	before := sh.io
	sh.setEnv("CIB_shadow", shadow)
	if sh.session != nil {
		if err := follow(ctx); err != nil {
			sh.io = before
			return err
		}
	}
	sh.undos, sh.simulated = nil, nil
	return nil
}

// changeShadow creates, resets or deletes a shadow copy. The output of crm_shadow is shown only if that fails.
func (sh *shell) changeShadow(ctx context.Context, o crmshadow.Options) error {
	if output, err := sh.capture("crm_shadow", func(io *cli.IO) error { return crmshadow.Do(ctx, io, o) }); err != nil {
		return errors.New(output)
	}
	return nil
}

func (sh *shell) createShadow(ctx context.Context, a crmshadow.Action, name string, force bool) error {
	if name == "live" {
		return wordErrorf(name, "the name live is reserved for the cluster; choose another name")
	}
	return sh.changeShadow(ctx, crmshadow.Options{Action: a, Name: name, Force: force || sh.force})
}

// newShadow creates a shadow copy and switches to it. Pending changes are kept, so that they can be
// committed to the copy.
func newShadow(ctx context.Context, sh *shell, args []string) error {
	args, _ = takeWord(args, "withstatus")
	args, force := takeWord(args, "force", "--force")
	args, empty := takeWord(args, "empty")
	name, action := argument(args, 0), crmshadow.Create
	if name == "" {
		name, force = scratchPrefix+strconv.Itoa(os.Getpid()), true
		sh.scratch = cibsource.Shadow(sh.io, name)
	}
	if empty {
		action = crmshadow.CreateEmpty
	}
	if err := sh.createShadow(ctx, action, name, force); err != nil {
		return err
	}
	sh.info("%s shadow CIB created", name)
	return sh.switchCIB(ctx, name, sh.rebaseSession)
}

func importShadow(ctx context.Context, sh *shell, args []string) error {
	file := args[0]
	if _, err := strconv.Atoi(file); err == nil {
		file = "pe-input-" + file + ".bz2"
	}
	if _, err := os.Stat(file); err != nil && strings.HasPrefix(file, "pe-") {
		file = filepath.Join(sh.io.Paths.PengineDir(), file)
	}
	root, err := readDocument(file)
	if err != nil {
		return fmt.Errorf("cib.import: %w", err)
	}
	name := cmp.Or(argument(args, 1), strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)))
	if err := sh.createShadow(ctx, crmshadow.CreateEmpty, name, false); err != nil {
		return err
	}
	if err := writeFile(cibsource.Shadow(sh.io, name), string(document.Format(root))); err != nil {
		return err
	}
	sh.info("%s shadow CIB created", name)
	return sh.useShadow(ctx, name)
}

// readDocument reads a complete CIB from a file, which may be compressed.
func readDocument(file string) (*etree.Element, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", file, exit.Reason(err))
	}
	defer f.Close()
	root, err := cibsource.Parse(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if root.Tag != "cib" || document.Child(root, "configuration") == nil {
		return nil, fmt.Errorf("%s: expected a cib element with a configuration section", file)
	}
	return root, nil
}

// commitShadow commits a shadow copy to the cluster. Like any other commit, it shows a preview and asks for
// confirmation. Errors in the configuration do not block this commit, because the shell already checked each
// change when the user edited the shadow copy.
func commitShadow(ctx context.Context, sh *shell, args []string) error {
	name, err := sh.resolveShadowName(argument(args, 0))
	if err != nil {
		return err
	}
	root, err := readDocument(cibsource.Shadow(sh.io, name))
	if err != nil {
		return err
	}
	if sh.hasPendingChanges() {
		sh.warn("your uncommitted changes are not part of shadow CIB %s, so they are not sent to the cluster", name)
	}
	onCluster := *sh
	onCluster.io, onCluster.session, onCluster.undos = cibsource.Real(sh.io), nil, nil
	now, err := onCluster.loadLatestCIB(ctx)
	if err != nil {
		return err
	}
	conf := config.New(trial.Without(now), nil)
	conf.SetConfiguration(trial.Without(root))
	for _, note := range conf.Notes() {
		sh.info("%s", note)
	}
	changed, err := onCluster.submit(ctx, conf, commitMode{force: true})
	if err != nil {
		return err
	}
	sh.info("committed '%s' shadow CIB to the cluster", name)
	if sh.io.Env("CIB_shadow") == "" {
		sh.undos = append(sh.undos, onCluster.undos...)
	}
	if sh.scratch == cibsource.Shadow(sh.io, name) && !sh.hasPendingChanges() {
		err = sh.useShadow(ctx, "live")
	}
	return errors.Join(err, sh.rebaseSession(ctx), onCluster.awaitAndExplain(ctx, changed))
}

func resetShadow(ctx context.Context, sh *shell, args []string) error {
	name, err := sh.resolveShadowName(argument(args, 0))
	if err != nil {
		return err
	}
	return errors.Join(sh.changeShadow(ctx, crmshadow.Options{Action: crmshadow.Reset, Name: name, Force: true}), sh.rebaseSession(ctx))
}

func deleteShadow(ctx context.Context, sh *shell, args []string) error {
	if args[0] == sh.io.Env("CIB_shadow") {
		return fmt.Errorf("cib.delete: %s is in use; run 'cib use live' first", args[0])
	}
	return sh.changeShadow(ctx, crmshadow.Options{Action: crmshadow.Delete, Name: args[0], Force: true})
}

func diffShadow(ctx context.Context, sh *shell, _ []string) error {
	err := sh.call("crm_shadow", func(io *cli.IO) error { return crmshadow.Do(ctx, io, crmshadow.Options{Action: crmshadow.Diff}) })
	if exit.Of(err) == exit.Error { // crm_shadow --diff exits with 1 if there are differences
		return nil
	}
	return err
}
