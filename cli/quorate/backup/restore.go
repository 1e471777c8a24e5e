// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging/conf"
)

// A restore is one run of "quorate restore".
type restore struct {
	io                 *cli.IO
	dryRun, yes, force bool
	modes              bool     // also restore the standby and maintenance settings
	only               []string // the selected parts; empty selects all

	backup *archive
	ring   []conf.NodeConf // the nodes in this node's corosync.conf before the restore

	// The remaining fields hold the plan.
	files      []fileChange
	current    *etree.Element // the live CIB that the plan is based on; nil if the plan does not involve one
	changesCIB bool           // the live configuration differs from the saved one
	cibLines   []string       // describes that difference and its effects
	isForeign  bool           // the backup comes from another cluster
	notes      []string
	refusals   []string // the reasons why the plan must not be applied
}

func (r *restore) run(ctx context.Context, source string) error {
	for _, name := range r.only {
		if !slices.Contains(allParts, part(name)) {
			return exit.Errorf(exit.Usage, "quorate restore: unknown part %q; the parts are ring, settings, secrets and cib", name)
		}
	}
	if err := r.read(source); err != nil {
		return err
	}
	if err := r.plan(ctx); err != nil {
		return err
	}
	r.printPlan()
	switch {
	case len(r.refusals) > 0:
		return exit.Errorf(exit.Unsafe, "quorate restore: %s.\nNothing was changed.", strings.Join(r.refusals, ".\nAlso, "))
	case len(r.files) == 0 && !r.changesCIB:
		r.io.Printf("Nothing needs to be restored.\n")
		return r.confirmUnchangedCIB(ctx)
	case r.dryRun:
		r.io.Printf("This was a dry run, so nothing was changed.\n")
		return nil
	case !r.isApproved(ctx):
		return exit.Errorf(exit.Unsafe, "quorate restore: nothing was changed; answer yes or add --yes to make these changes")
	}
	return r.apply(ctx)
}

func (r *restore) read(source string) error {
	f, err := os.Open(source)
	if err != nil {
		return exit.Errorf(exit.NoInput, "quorate restore: %w", err)
	}
	defer f.Close()
	if r.backup, err = decode(f); err != nil {
		return exit.Errorf(exit.DataErr, "quorate restore: cannot use %s: %s", source, quote.Line(err.Error()))
	}
	return nil
}

func (r *restore) selects(p part) bool { return len(r.only) == 0 || slices.Contains(r.only, string(p)) }

func (r *restore) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

func (r *restore) refuse(reason string) { r.refusals = append(r.refusals, quote.Line(reason)) }

func (r *restore) refuseUnlessForced(reason, advice string) {
	if r.force {
		warn(r.io, "%s", reason)
	} else {
		r.refuse(reason + ". " + advice)
	}
}

// plan compares the backup with the node. It changes nothing.
func (r *restore) plan(ctx context.Context) error {
	ring, _ := os.ReadFile(r.io.Paths.CorosyncConf()) // a node without the file belongs to no cluster
	r.ring = nodesOfRing(ring)
	r.checkCluster(identityOfRing(r.backup.contents(corosyncConf)), identityOfRing(ring))
	host, _ := os.Hostname()
	for _, f := range r.backup.files {
		where, _ := locate(f.path)
		if !r.selects(where.part) {
			continue
		}
		if f.path == machineKey && host != r.backup.Host {
			r.note("%s is not restored, because it identifies the machine %s.", machineKey, r.backup.Host)
		} else if err := r.planFile(where, f); err != nil {
			return err
		}
	}
	if mayBeRunning(ctx, r.io, "messagingd") {
		r.planForRunningNode()
	}
	r.checkRing()
	if r.backup.cib == nil && slices.Contains(r.only, string(partCIB)) {
		return exit.Errorf(exit.NoSuch, "quorate restore: the backup has no CIB")
	}
	if r.backup.cib == nil || !r.selects(partCIB) {
		return nil
	}
	return r.planCIB(ctx)
}

func (r *restore) planFile(where location, f file) error {
	var unknown []string
	f.owner, unknown = f.owner.onThisMachine()
	for _, name := range unknown {
		r.note("This machine has no %s, so its files are given to you.", name)
	}
	act, err := compare(r.io.Paths, where, f)
	if errors.Is(err, os.ErrPermission) {
		return exit.Errorf(exit.InsufficientPriv, "quorate restore: %w; run the command as root", err)
	}
	if err != nil {
		return exit.Errorf(exit.CantCreat, "quorate restore: %s", quote.Line(err.Error()))
	}
	if act != keep {
		r.files = append(r.files, fileChange{file: f, where: where, action: act})
	}
	return nil
}

// planForRunningNode refuses to replace the ring's files, because the next reload or restart would apply them to this
// node alone and cut it off from the others.
func (r *restore) planForRunningNode() {
	var ring []string
	for _, c := range r.files {
		switch {
		case c.isDir || c.action == adjust:
		case c.where.part == partRing && c.action == replace:
			ring = append(ring, c.path)
		case c.where.part == partSettings:
			r.note("The daemons read most settings only when they start.")
		case c.where.part == partSecrets:
			r.note("The secrets are restored only on this node. To copy them to the others first, " +
				"restore with --only secrets and run 'cibsecret sync'.")
		}
	}
	if len(ring) > 0 {
		r.refuse("the cluster is running on this node, so " + strings.Join(ring, " and ") + " cannot be replaced. " +
			"Stop it with 'crm cluster stop', or keep the ring's files with --only settings,secrets,cib")
	}
}

func (r *restore) printPlan() {
	lines := []string{fmt.Sprintf("Backup of %s from %s: %s", r.backup.Host, r.backup.Created.Local().Format(time.DateTime), r.backup.describe())}
	if len(r.files) > 0 {
		lines = append(lines, "Changes to the files of this node:")
	}
	for _, c := range r.files {
		lines = append(lines, "  "+string(c.action)+" "+r.io.Paths.Abs(c.path))
	}
	for _, line := range slices.Concat(lines, r.cibLines, r.notes) {
		r.io.Printf("%s\n", quote.Line(line))
	}
}

// isApproved asks the user for approval, unless the plan only creates files.
func (r *restore) isApproved(ctx context.Context) bool {
	if r.yes || !r.changesCIB && !slices.ContainsFunc(r.files, func(c fileChange) bool { return c.action == replace }) {
		return ctx.Err() == nil
	}
	r.io.Printf("Restore? (y/N) ")
	answer := make(chan string, 1)
	go func() { // a read from the terminal cannot be canceled, so it may last until the process exits
		line, _ := bufio.NewReader(r.io.Stdin).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return false
	case a := <-answer:
		return a == "y" || a == "yes"
	}
}

// confirmUnchangedCIB makes sure that a configuration which equals the saved one cannot be lost in a merge.
func (r *restore) confirmUnchangedCIB(ctx context.Context) error {
	if r.current == nil || r.dryRun {
		return nil
	}
	if err := r.writeCIB(ctx); err != nil {
		return cibsource.Failed("quorate restore", err)
	}
	return nil
}

// apply changes the files first, because the configuration may need the secrets, and because only the files can be
// rolled back without any effect on the resources.
func (r *restore) apply(ctx context.Context) error {
	t := &transaction{node: r.io.Paths}
	if err := t.apply(r.files); err != nil {
		return rollBack(t, exit.CantCreat, err)
	}
	var err error
	if r.current != nil {
		err = r.writeCIB(ctx)
	}
	if outcome := cib.OutcomeOf(err); outcome != cib.OutcomeOpen && outcome != cib.OutcomeMade {
		return rollBack(t, cibsource.Code(err), err)
	}
	if err := t.finish(); err != nil {
		warn(r.io, "cannot remove the copy of a replaced file: %v", err)
	}
	if err != nil {
		return exit.Errorf(cibsource.Code(err), "quorate restore: the files are restored, but the cluster has not confirmed "+
			"the configuration: %w; run the command again", err)
	}
	r.io.Printf("The backup is restored.\n")
	return nil
}

func rollBack(t *transaction, code exit.Code, cause error) error {
	if err := t.rollBack(); err != nil {
		return exit.Errorf(code, "quorate restore: %w\nThe rollback failed too: %w\nAny files that were replaced are kept "+
			"beside the new ones, under names that begin with %s.", cause, err, tempPrefix)
	}
	return exit.Errorf(code, "quorate restore: %w\nNothing was changed.", cause)
}
