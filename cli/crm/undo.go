// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/crm/config"
)

const (
	// maxUndos bounds the commits that a session remembers.
	maxUndos = 20
	// maxSkipped bounds how far undo looks back past the cluster's own changes.
	maxSkipped = 100
)

// remember keeps the way back of a commit.
func (sh *shell) remember(done *config.Config) {
	sh.undos = append(sh.undos[max(0, len(sh.undos)-maxUndos+1):], config.Between(done.Root(), done.Base()))
}

// withTrial returns the document to send: with the record of a new trial where a time is
// given, else with the one that the present document may have.
func (sh *shell) withTrial(now *etree.Element, merged *config.Config, span time.Duration) (*etree.Element, error) {
	_, pending := trial.Pending(now)
	switch {
	case span > 0 && pending:
		return nil, errors.New("another commit waits for confirmation, and nothing is committed; confirm or undo that one first")
	case span > 0:
		if options.Read(now, time.Now()).Bool("enable-acl") {
			sh.warn("until the confirmation, whoever may read the cluster's properties can read the values that this commit changes")
		}
		return trial.Begin(now, merged.Root(), time.Now(), span)
	case pending:
		merged, _ = merged.Rebase(now) // which differs by the record alone
	}
	return merged.Root(), nil
}

// tellTrial reminds of a commit that waits for confirmation.
func (sh *shell) tellTrial(root *etree.Element) {
	t, pending := trial.Pending(root)
	if !pending || !sh.live() {
		return
	}
	if left := time.Until(t.Deadline).Round(time.Second); left >= 0 {
		sh.warn("The cluster takes back the commit of epoch %d at %s (in %s) unless `crm configure confirm` comes first",
			t.Epoch, t.Deadline.Local().Format(time.TimeOnly), left)
		return
	}
	sh.warn("The commit of epoch %d was not confirmed in time; the cluster takes it back once it has quorum, `crm configure undo` does it now", t.Epoch)
}

func confirmCommit(ctx context.Context, sh *shell, _ []string) error {
	now, err := sh.present(ctx)
	if err != nil {
		return err
	}
	diff, err := trial.Confirm(now)
	if err != nil {
		return errors.New("configure.confirm: no commit waits for confirmation; configure log shows whether one was taken back")
	}
	if err := sh.sendPatch(ctx, diff); err != nil {
		return fmt.Errorf("configure.confirm: %w; configure log shows whether the commit was just taken back", err)
	}
	sh.info("The commit is confirmed")
	return nil
}

// undo takes back the commit on trial, else the last one of this session, else the last
// change of the cluster that somebody made.
func undo(ctx context.Context, sh *shell, args []string) error {
	if sh.session.conf.Changed() {
		return errors.New("configure.undo: there are changes that are not committed; refresh drops them")
	}
	now, err := sh.present(ctx)
	if err != nil {
		return err
	}
	_, pending := trial.Pending(now)
	switch last := len(sh.undos) - 1; {
	case pending && len(args) == 0:
		err = sh.undoTrial(ctx, now)
	case last >= 0 && len(args) == 0:
		if err = sh.takeBack(ctx, sh.undos[last]); err == nil {
			sh.undos = sh.undos[:last]
		}
	default:
		err = sh.undoLogged(ctx, now, args)
	}
	if err != nil {
		return err
	}
	return errors.Join(sh.beginConfigure(ctx), sh.await(ctx))
}

func (sh *shell) takeBack(ctx context.Context, back *config.Config) error {
	changed, err := sh.submit(ctx, back, commitMode{undoes: true})
	if err == nil && len(changed) == 0 {
		sh.info("Nothing of that change is in effect any more")
	}
	return err
}

func (sh *shell) undoTrial(ctx context.Context, now *etree.Element) error {
	diff, lost, err := trial.TakeBack(now)
	if err != nil {
		return fmt.Errorf("configure.undo: %w", err)
	}
	next, err := patch.Apply(document.Clone(now), diff)
	if err != nil {
		return fmt.Errorf("configure.undo: %w", err)
	}
	if len(lost) > 0 {
		sh.warn("later changes go with it: %s", strings.Join(lost, " "))
	}
	if err := sh.admit(ctx, config.Between(trial.Without(now), next), commitMode{undoes: true, force: true}); err != nil {
		return err
	}
	return sh.sendPatch(ctx, diff)
}

// undoLogged takes back a change out of this node's history of the CIB.
func (sh *shell) undoLogged(ctx context.Context, now *etree.Element, args []string) error {
	if !sh.live() {
		return errors.New("configure.undo: a file or a shadow copy has no history; only commits of this session can be undone")
	}
	changes := disk.Changes(sh.io.Paths.CIBDir())
	version, err := lastByHand(now, changes)
	if len(args) > 0 {
		version, err = history.ParseVersion(args[0])
	}
	if err != nil {
		return fmt.Errorf("configure.undo: %w", err)
	}
	before, after, err := history.Around(now, changes, version)
	if err != nil {
		return fmt.Errorf("configure.undo: %w; configure log lists the changes", err)
	}
	sh.info("Undoing the change that led to version %d.%d", version.AdminEpoch, version.Epoch)
	if document.Get(before, "validate-with") != document.Get(after, "validate-with") {
		return sh.tool(ctx, "cib", "undo", version.String()) // a commit does not change the schema
	}
	return sh.takeBack(ctx, config.Between(trial.Without(after), trial.Without(before)))
}

// lastByHand finds the newest change that is neither the controller's nor a confirmation.
func lastByHand(now *etree.Element, changes history.Changes) (cib.Version, error) {
	skipped := 0
	for ch, err := range changes {
		if err != nil {
			return cib.Version{}, err
		}
		if skipped++; skipped > maxSkipped {
			break
		}
		_, version := history.Versions(ch)
		before, after, err := history.Around(now, changes, version)
		if err != nil {
			return version, err
		}
		switch client := document.Get(after, "update-client"); {
		case client == trial.Client:
			return version, fmt.Errorf("the cluster has taken the last commit back already; undo %d.%d makes it again", version.AdminEpoch, version.Epoch)
		case client == "crmd":
		case document.Get(before, "validate-with") != document.Get(after, "validate-with"), !sameConfiguration(trial.Without(before), trial.Without(after)):
			return version, nil
		}
	}
	return cib.Version{}, errors.New("this node knows no change to undo; root and hacluster can read its history")
}
