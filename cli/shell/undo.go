// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/exit"
)

const (
	// maxUndos limits the number of commits that a session can undo.
	maxUndos = 20
)

const nothingToUndo = "There is nothing to undo, because the change has already been reverted or concerns only the state of agents"

// pushUndo pushes the inverse of a commit onto the undo stack.
func (sh *shell) pushUndo(done *config.Config) {
	sh.undos = append(sh.undos[max(0, len(sh.undos)-maxUndos+1):], config.Between(done.Root(), done.Base()))
}

// withRollbackRecord returns the CIB that a commit should write. The argument span is the time within which the
// user must confirm the commit. If span is positive, the returned CIB includes a new rollback record, which
// describes how to revert the commit. If span is zero, the commit needs no confirmation and gets no rollback
// record. The returned CIB then still keeps the record of any earlier unconfirmed commit.
func (sh *shell) withRollbackRecord(now *etree.Element, merged *config.Config, span time.Duration) (*etree.Element, error) {
	_, pending := trial.Pending(now)
	switch {
	case span > 0 && pending:
		return nil, errors.New("another commit is waiting for confirmation, so nothing was committed; confirm or " +
			"undo that commit first")
	case span > 0:
		if options.Read(now, time.Now()).Bool("enable-acl") {
			sh.warn("until you confirm this commit, " +
				"any user who may read the cluster properties can see the values that the commit changes")
		}
		return trial.Begin(now, merged.Root(), time.Now(), span)
	}
	return trial.Carry(now, merged.Root())
}

// warnUnconfirmed prints a reminder if a commit is waiting for confirmation.
func (sh *shell) warnUnconfirmed(root *etree.Element) {
	t, pending := trial.Pending(root)
	if !pending || !sh.isLive() {
		return
	}
	if left := time.Until(t.Deadline).Round(time.Second); left >= 0 {
		sh.warn("The cluster will roll back the commit of epoch %d at %s (in %s) unless you run `crm configure confirm` first",
			t.Epoch, t.Deadline.Local().Format(time.TimeOnly), left)
		return
	}
	if _, err := trial.TakeBack(root); err != nil {
		sh.warn("The commit of epoch %d was not confirmed in time, but cannot be rolled back (%v); "+
			"run `crm configure confirm` and correct the configuration by hand", t.Epoch, err)
		return
	}
	sh.warn("The commit of epoch %d was not confirmed in time, and the cluster will roll it back once it has quorum. "+
		"To roll the commit back now, run `crm configure undo`", t.Epoch)
}

// withLatestCIB loads the latest CIB and passes it to the callback, which must compute a patchset and send the
// patchset to the cluster. If the cluster refuses the patchset because another client has changed the
// configuration, withLatestCIB reloads the CIB and tries again.
func (sh *shell) withLatestCIB(ctx context.Context, send func(now *etree.Element) error) error {
	for range commitTries {
		now, err := sh.loadLatestCIB(ctx)
		if err != nil {
			return err
		}
		if err := send(now); exit.Of(err) != exit.Old {
			return err
		}
	}
	return errConcurrentChange
}

func confirmCommit(ctx context.Context, sh *shell, _ []string) error {
	return sh.withLatestCIB(ctx, func(now *etree.Element) error { return sh.confirmPending(ctx, now) })
}

func (sh *shell) confirmPending(ctx context.Context, now *etree.Element) error {
	diff, err := trial.Confirm(now)
	if err != nil {
		return errors.New("configure.confirm: no commit is waiting for confirmation; 'configure log' shows whether " +
			"one was rolled back")
	}
	if err := sh.sendPatch(ctx, diff); err != nil {
		return fmt.Errorf("configure.confirm: %w; 'configure log' shows whether the commit was just rolled back", err)
	}
	sh.info("The commit is confirmed")
	return nil
}

// undo reverts the commit that is waiting for confirmation, if there is one. Otherwise it reverts the last commit
// of this shell session. If the session has no commit to undo, it reverts the last change that any user made to
// the cluster.
func undo(ctx context.Context, sh *shell, args []string) error {
	if sh.session.conf.Changed() {
		return errors.New("configure.undo: there are uncommitted changes; use 'refresh' to drop them")
	}
	now, err := sh.loadLatestCIB(ctx)
	if err != nil {
		return err
	}
	_, pending := trial.Pending(now)
	switch last := len(sh.undos) - 1; {
	case pending && len(args) == 0:
		err = sh.withLatestCIB(ctx, func(now *etree.Element) error { return sh.undoUnconfirmed(ctx, now) })
	case last >= 0 && len(args) == 0:
		if err = sh.revert(ctx, sh.undos[last]); err == nil {
			sh.undos = sh.undos[:last]
		}
	default:
		err = sh.undoFromHistory(ctx, now, args)
	}
	if err != nil {
		return err
	}
	return errors.Join(sh.beginConfigure(ctx), sh.waitIfRequested(ctx))
}

func (sh *shell) revert(ctx context.Context, back *config.Config) error {
	changed, err := sh.submit(ctx, back, commitMode{undoes: true})
	if err == nil && len(changed) == 0 {
		sh.info("%s", nothingToUndo)
	}
	return err
}

func (sh *shell) undoUnconfirmed(ctx context.Context, now *etree.Element) error {
	diff, err := trial.TakeBack(now)
	if err != nil {
		return fmt.Errorf("configure.undo: %w; run 'configure confirm' and correct the configuration by hand", err)
	}
	next, err := patch.Apply(document.Clone(now), diff)
	if err != nil {
		return fmt.Errorf("configure.undo: %w", err)
	}
	if err := sh.reviewChanges(ctx, config.Between(trial.Without(now), next), commitMode{undoes: true, force: true}); err != nil {
		return err
	}
	return sh.sendPatch(ctx, diff)
}

// undoFromHistory reverts a change found in this node's CIB history.
func (sh *shell) undoFromHistory(ctx context.Context, now *etree.Element, args []string) error {
	if !sh.isLive() {
		return errors.New("configure.undo: you are editing a file or a shadow copy, which has no history; " +
			"you can undo only the commits made in this session")
	}
	changes := disk.Changes(sh.io.Paths.CIBDir())
	var version cib.Version
	var err error
	if len(args) > 0 {
		version, err = history.ParseVersion(args[0])
	} else {
		version, err = lastUserChange(now, changes)
	}
	if err != nil {
		return fmt.Errorf("configure.undo: %w", err)
	}
	before, after, err := history.Around(now, changes, version)
	if err != nil {
		return fmt.Errorf("configure.undo: %w; run 'configure log' to list the changes", err)
	}
	sh.info("Undoing the change that led to version %d.%d", version.AdminEpoch, version.Epoch)
	if document.Get(before, "validate-with") != document.Get(after, "validate-with") {
		return sh.undoSchemaChange(ctx, changes, version)
	}
	return sh.revert(ctx, config.Between(trial.Without(after), trial.Without(before)))
}

// undoSchemaChange reverts a change of the CIB's schema, which an ordinary commit cannot do.
func (sh *shell) undoSchemaChange(ctx context.Context, changes history.Changes, version cib.Version) error {
	return sh.withLatestCIB(ctx, func(now *etree.Element) error {
		diff, err := history.UndoPatchset(now, changes, version)
		switch {
		case err != nil:
			return fmt.Errorf("configure.undo: %w", err)
		case diff == nil:
			sh.info("%s", nothingToUndo)
			return sh.confirmUnchanged(ctx, now)
		}
		return sh.sendPatch(ctx, diff)
	})
}

// lastUserChange finds the newest change that a person made, and returns its CIB version.
func lastUserChange(now *etree.Element, changes history.Changes) (cib.Version, error) {
	version, client, err := history.LastByPerson(now, changes)
	switch {
	case errors.Is(err, history.ErrUnknown):
		return version, fmt.Errorf("found no change to undo (%w); note that only root and hacluster can read the change log", err)
	case client == trial.Client:
		return version, fmt.Errorf("there is nothing to undo, because the cluster has already rolled back the last "+
			"commit; to apply that commit again, use 'undo %d.%d'", version.AdminEpoch, version.Epoch)
	}
	return version, err
}
