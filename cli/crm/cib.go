// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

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

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/cli/exit"
)

// scratchPrefix begins the name of a copy that was given none and ends with the session.
const scratchPrefix = "tmp-"

func cibLevel() *level {
	return &level{name: "cib", short: "shadow copies of the configuration", commands: checked([]command{
		{name: "list", short: "list the copies", run: func(_ context.Context, sh *shell, _ []string) error {
			for _, name := range sh.shadows() {
				sh.io.Printf("%s\n", name)
			}
			return nil
		}},
		{name: "new", usage: "[NAME] [withstatus|force|--force|empty]…", short: "make a copy and work on it", run: newShadow},
		{name: "use", usage: "[SHADOW|live] [withstatus]", short: "work on a copy, or on the cluster", run: func(ctx context.Context, sh *shell, args []string) error {
			args, _ = takeWord(args, "withstatus") // a copy always has the status of when it was made
			return sh.useShadow(ctx, argument(args, 0))
		}},
		{name: "commit", usage: "[SHADOW]", short: "replace the configuration of the cluster by a copy", run: commitShadow},
		{name: "reset", usage: "[SHADOW]", short: "make a copy again from the cluster", run: resetShadow},
		{name: "delete", usage: "SHADOW", short: "delete a copy", run: deleteShadow},
		{name: "diff", short: "show how the copy differs from the cluster", run: diffShadow},
		{name: "import", usage: "{FILE|NUMBER} [NAME]", short: "make a copy of a file or a saved input of the policy engine, and work on it", run: importShadow},
		{name: "cibstatus", short: "try out failures on paper", level: cibstatusLevel},
	})}
}

// live reports whether commands work on the cluster, not on a file or a copy.
func (sh *shell) live() bool { return cibsource.File(sh.io) == "" }

func (sh *shell) shadows() []string {
	entries, _ := os.ReadDir(filepath.Dir(cibsource.Shadow(sh.io, "any"))) // no folder, no copies
	var out []string
	for _, e := range entries {
		if name, ok := strings.CutPrefix(e.Name(), "shadow."); ok && !e.IsDir() {
			out = append(out, name)
		}
	}
	return out
}

// shadowNamed returns the name of a copy that exists; "" is the one in use.
func (sh *shell) shadowNamed(name string) (string, error) {
	name = cmp.Or(name, sh.io.Env("CIB_shadow"))
	if name == "" {
		return "", errors.New("cib: expected the name of a copy; cib list has them")
	}
	if !slices.Contains(sh.shadows(), name) {
		return "", atWord(name, "%s: no such shadow CIB%s", name, didYouMean(name, sh.shadows()))
	}
	return name, nil
}

// useShadow has all commands work on a shadow copy, or on the cluster.
func (sh *shell) useShadow(ctx context.Context, name string) error {
	if name == "live" || name == "" {
		name = ""
	} else if _, err := sh.shadowNamed(name); err != nil {
		return err
	}
	if sh.pending() && !sh.confirm("The changes that are not committed will be dropped. Do you want to proceed") {
		return errors.New("cib.use: there are changes that are not committed; commit or refresh first")
	}
	return sh.switchTo(ctx, name, sh.beginConfigure)
}

// switchTo changes the CIB in use; follow brings a session of configure there.
func (sh *shell) switchTo(ctx context.Context, shadow string, follow func(context.Context) error) error {
	before := sh.io
	sh.environment("CIB_shadow", shadow)
	if sh.session != nil {
		if err := follow(ctx); err != nil {
			sh.io = before
			return err
		}
	}
	sh.undos, sh.whatIf = nil, nil
	return nil
}

// shadowTool runs crm_shadow without its advice for other shells.
func (sh *shell) shadowTool(ctx context.Context, args ...string) error {
	if said, err := sh.silently(ctx, "crm_shadow", append([]string{"-b"}, args...)...); err != nil {
		return errors.New(said)
	}
	return nil
}

func (sh *shell) createShadow(ctx context.Context, verb, name string, force bool) error {
	switch {
	case name == "live":
		return atWord(name, "live stands for the cluster; choose another name")
	case force || sh.force:
		return sh.shadowTool(ctx, "--force", verb, name)
	}
	return sh.shadowTool(ctx, verb, name)
}

// newShadow makes a copy. Pending changes come along, so that they can be committed there.
func newShadow(ctx context.Context, sh *shell, args []string) error {
	args, _ = takeWord(args, "withstatus")
	args, force := takeWord(args, "force", "--force")
	args, empty := takeWord(args, "empty")
	name, verb := argument(args, 0), "--create"
	if name == "" {
		name, force = scratchPrefix+strconv.Itoa(os.Getpid()), true
		sh.scratch = cibsource.Shadow(sh.io, name)
	}
	if empty {
		verb = "--create-empty"
	}
	if err := sh.createShadow(ctx, verb, name, force); err != nil {
		return err
	}
	sh.info("%s shadow CIB created", name)
	return sh.switchTo(ctx, name, sh.catchUp)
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
	if err := sh.createShadow(ctx, "--create-empty", name, false); err != nil {
		return err
	}
	if err := writeFile(cibsource.Shadow(sh.io, name), string(document.Format(root))); err != nil {
		return err
	}
	sh.info("%s shadow CIB created", name)
	return sh.useShadow(ctx, name)
}

// readDocument reads a whole CIB from a file, which may be packed.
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
		return nil, fmt.Errorf("%s: expected a cib with a configuration", file)
	}
	return root, nil
}

// commitShadow shows and asks as any commit does. The copy was checked when it was changed.
func commitShadow(ctx context.Context, sh *shell, args []string) error {
	name, err := sh.shadowNamed(argument(args, 0))
	if err != nil {
		return err
	}
	root, err := readDocument(cibsource.Shadow(sh.io, name))
	if err != nil {
		return err
	}
	if sh.pending() {
		sh.warn("changes that are not committed to %s stay behind", name)
	}
	onCluster := *sh
	onCluster.io, onCluster.session, onCluster.undos = cibsource.Real(sh.io), nil, nil
	now, err := onCluster.present(ctx)
	if err != nil {
		return err
	}
	changed, err := onCluster.submit(ctx, config.Between(trial.Without(now), trial.Without(root)), commitMode{force: true})
	if err != nil {
		return err
	}
	sh.info("committed '%s' shadow CIB to the cluster", name)
	if sh.io.Env("CIB_shadow") == "" {
		sh.undos = append(sh.undos, onCluster.undos...)
	}
	if sh.scratch == cibsource.Shadow(sh.io, name) && !sh.pending() {
		err = sh.useShadow(ctx, "live")
	}
	return errors.Join(err, sh.catchUp(ctx), onCluster.followUp(ctx, changed))
}

func resetShadow(ctx context.Context, sh *shell, args []string) error {
	name, err := sh.shadowNamed(argument(args, 0))
	if err != nil {
		return err
	}
	return errors.Join(sh.shadowTool(ctx, "--force", "--reset", name), sh.catchUp(ctx))
}

func deleteShadow(ctx context.Context, sh *shell, args []string) error {
	if args[0] == sh.io.Env("CIB_shadow") {
		return fmt.Errorf("cib.delete: %s is in use; cib use live first", args[0])
	}
	return sh.shadowTool(ctx, "--force", "--delete", args[0])
}

func diffShadow(ctx context.Context, sh *shell, _ []string) error {
	err := sh.tool(ctx, "crm_shadow", "--diff")
	if exit.Of(err) == exit.Error { // there are differences
		return nil
	}
	return err
}
