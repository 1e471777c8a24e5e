// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
)

const commitUsage = "[force|--force|replace|--replace|--dry-run|--json|--confirm TIME]…"

// commitTries limits how often a commit is retried because of concurrent changes.
const commitTries = 20

var (
	errNotCommitted     = errors.New("nothing was committed")
	errConcurrentChange = errors.New("other clients keep changing the configuration, so nothing was committed; try again")
)

// A commitMode holds the options of a commit.
type commitMode struct {
	force   bool          // commit despite errors
	replace bool          // refuse the commit if anything else has changed
	dry     bool          // show the changes without sending them
	confirm time.Duration // the cluster rolls back the commit unless it is confirmed within this time
	undoes  bool          // this commit reverts another one and is not added to the undo stack
	review  *review       // if not nil, receives what the commit has found and done
}

func commit(ctx context.Context, sh *shell, args []string) error {
	// When a script ends, the shell normally commits the pending changes automatically. Disable the automatic commit if
	// this command has any option other than "force" and "replace". Do this before validating the options. Otherwise a
	// mistyped --dry-run would only make this command fail, and the shell would still commit the changes at the end of
	// the script.
	careful, _ := takeWord(args, "force", "--force", "replace", "--replace")
	sh.session.noAutoCommit = len(careful) > 0 && sh.hasPendingChanges()
	args, err := sh.checkArguments(&command{name: "commit", usage: commitUsage}, args)
	if err != nil {
		return err
	}
	var mode commitMode
	for i := 0; i < len(args); i++ {
		switch strings.TrimPrefix(args[i], "--") {
		case "force":
			mode.force = true
		case "replace":
			mode.replace = true
		case "dry-run":
			mode.dry = true
		case "json":
			mode.review = &review{}
		case "confirm":
			i++
			mode.confirm, _ = value.Duration(args[i])
			if mode.confirm < trial.Shortest || mode.confirm > trial.Longest {
				return wordErrorf(args[i], "configure.commit: expected a time from 1s to 24h, such as 5m")
			}
			if !sh.isLive() {
				return errors.New("configure.commit: --confirm requires the live cluster; changes to a file or a " +
					"shadow copy cannot be rolled back automatically")
			}
		}
	}
	if mode.force && !sh.io.Force {
		sh.io.Force = true
		defer func() { sh.io.Force = false }()
	}
	if mode.review != nil {
		return sh.reportAsJSON(mode.review, func() error { return sh.commitPending(ctx, mode) })
	}
	return sh.commitPending(ctx, mode)
}

// commitPending commits the session's changes, if there are any.
func (sh *shell) commitPending(ctx context.Context, mode commitMode) error {
	if mode.dry && !sh.session.conf.Changed() {
		sh.session.edited = false // after a dry run, do not send an empty write when the session ends
	}
	settled, err := sh.confirmEdits(ctx)
	switch {
	case err != nil:
		return err
	case !settled:
		return sh.commitAs(ctx, mode)
	case sh.interactive || mode.dry || mode.confirm > 0:
		sh.info("there is nothing to commit")
	}
	return nil
}

// confirmEdits handles a commit if the user's editing commands have left the configuration unchanged. It sends the
// cluster a write that contains no changes. [cibio.Confirm] explains why this empty write is needed.
//
// confirmEdits returns false if the caller must do a real commit instead. A real commit is
// needed if the session has changes, or if the user entered values that differ from the
// cluster's current values.
func (sh *shell) confirmEdits(ctx context.Context) (settled bool, err error) {
	s := sh.session
	if s.conf.Changed() || !s.edited {
		return !s.conf.Changed(), nil
	}
	err = sh.withLatestCIB(ctx, func(now *etree.Element) error {
		_, conflicts := s.conf.Rebase(trial.Without(now))
		if settled = conflicts == nil; !settled {
			return nil
		}
		return sh.confirmUnchanged(ctx, now)
	})
	if settled && err == nil {
		s.edited = false
		s.conf.ForgetStated()
	}
	return settled, err
}

// confirmUnchanged sends a write that contains no changes. By acknowledging that write, the cluster confirms the
// configuration in the given CIB. The write fails with [exit.Old] if the cluster's configuration has changed after the
// given CIB was read. See [cibio.Confirm].
func (sh *shell) confirmUnchanged(ctx context.Context, now *etree.Element) error {
	diff := document.New("diff", "format", "2")
	patch.IgnoreStatusVersion(diff, now)
	return sh.sendPatch(ctx, diff)
}

// commitAs sends the session's changes to the cluster and then reloads the configuration.
func (sh *shell) commitAs(ctx context.Context, mode commitMode) error {
	changed, err := sh.submit(ctx, sh.session.conf, mode)
	if err != nil || mode.dry {
		return err
	}
	if err := sh.beginConfigure(ctx); err != nil {
		return fmt.Errorf("the changes were committed, but the configuration could not be read again: %w", err)
	}
	return sh.awaitAndExplain(ctx, changed)
}

// submit commits the changes in conf. It merges them with any concurrent changes, validates the
// result, previews the cluster's reaction, and writes the CIB. It returns the IDs of the changed
// objects.
func (sh *shell) submit(ctx context.Context, conf *config.Config, mode commitMode) ([]string, error) {
	for range commitTries {
		now, err := sh.loadLatestCIB(ctx)
		if err != nil {
			return nil, err
		}
		merged, err := sh.mergeChanges(conf, trial.Without(now), mode)
		if err != nil {
			return nil, err
		}
		if mode.dry {
			if found := check.Refusals(now, merged.Root(), "crm", time.Now()); len(found) > 0 {
				return nil, errors.New(hazard.Refusal(found))
			}
		}
		if err := sh.reviewChanges(ctx, merged, mode); err != nil || mode.dry {
			return nil, err
		}
		next, err := sh.withRollbackRecord(now, merged, mode.confirm)
		if err == nil {
			err = sh.sendChanges(ctx, now, next)
		}
		if errors.Is(err, errConcurrentChange) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if mode.review != nil {
			mode.review.committed = true
		}
		if !mode.undoes {
			sh.pushUndo(merged)
		}
		sh.warnUnconfirmed(next)
		return merged.ChangedIDs(), nil
	}
	return nil, errConcurrentChange
}

// mergeChanges applies the uncommitted changes in conf to the latest CIB. A conflict is an error even if the commit is
// forced.
func (sh *shell) mergeChanges(conf *config.Config, now *etree.Element, mode commitMode) (*config.Config, error) {
	if mode.undoes {
		next, err := merge.Diff(conf.Base(), conf.Root()).Undo(now)
		if err != nil {
			return nil, sh.conflictError(err, conf, now, "nothing was undone; undo the later change first, or edit the configuration")
		}
		return config.Between(now, next), nil
	}
	if mode.replace && !config.Same(conf.Seen(), now) {
		return nil, errors.New("the configuration was changed by somebody else in the meantime; " +
			"run commit without 'replace' to keep both their changes and yours")
	}
	merged, err := conf.Rebase(now)
	if err != nil {
		return nil, sh.conflictError(err, conf, now, "nothing was committed; run 'refresh' and repeat your changes")
	}
	return merged, nil
}

// conflictError shows each conflicting object as the user saw it, as it is now, and as the user wants it.
func (sh *shell) conflictError(err error, conf *config.Config, now *etree.Element, advice string) error {
	conflicts, ok := errors.AsType[merge.Conflicts](err)
	if !ok {
		return err
	}
	var lines []string
	seen, theirs := config.View(conf.Seen()), config.View(now)
	for _, c := range conflicts {
		line := func(in *config.Config) string { return cmp.Or(in.Line(c.Object, sh.isHidden), "(none)") }
		lines = append(lines, fmt.Sprintf("somebody else changed %s in the meantime", c))
		if line(seen) == line(theirs) {
			lines[len(lines)-1] += ": " + quote.Line(c.Difference)
			continue
		}
		lines = append(lines, "  before: "+line(seen), "  theirs: "+line(theirs), "  yours:  "+line(conf))
	}
	return joinAsError(append(lines, advice))
}

func sameConfiguration(a, b *etree.Element) bool {
	a, b = document.Child(a, "configuration"), document.Child(b, "configuration")
	return a == b || a != nil && b != nil && document.Equal(a, b)
}

// reviewChanges checks the changes and shows their effect on the cluster. In an interactive session, it asks for
// confirmation if the changes affect a running resource.
func (sh *shell) reviewChanges(ctx context.Context, conf *config.Config, mode commitMode) error {
	r := cmp.Or(mode.review, &review{})
	*r = review{changed: conf.Changed()}
	if sh.interactive || mode.dry || mode.undoes || mode.review != nil {
		r.difference = conf.Diff(sh.isHidden)
	}
	for _, line := range r.difference {
		sh.info("%s", line)
	}
	r.findings = sh.check(ctx, conf, check.Introduced)
	for _, text := range findingTexts(r.findings, check.Warning) {
		sh.warn("%s", text)
	}
	wrong := findingTexts(check.Blocking(r.findings), check.Error)
	for _, text := range wrong {
		if mode.force {
			sh.warn("ignoring this error because the commit is forced: %s", text)
		} else {
			sh.io.Errorf("ERROR: %s\n", text)
		}
	}
	if len(wrong) > 0 && !mode.force && (mode.dry || !sh.confirm("Do you still want to commit")) {
		return errNotCommitted
	}
	r.preview = sh.predict(conf)
	r.regressions = sh.warnOfRegressions(ctx, conf)
	if mode.dry {
		sh.whyStopped(conf, conf.ChangedIDs())
		return nil
	}
	if r.preview.Disturbs && sh.interactive && sh.io.Env("CIB_shadow") == "" && !sh.confirm("Commit") {
		return errNotCommitted
	}
	return nil
}

// sendChanges sends the difference between the current CIB and the desired CIB as a patch. It
// returns errConcurrentChange if the configuration has changed since it was read, for example
// while the user was answering a question.
func (sh *shell) sendChanges(ctx context.Context, now, next *etree.Element) error {
	diff := patch.Make(now, next)
	if diff == nil {
		if err := sh.confirmUnchanged(ctx, now); exit.Of(err) != exit.Old {
			return err
		}
		return errConcurrentChange
	}
	version := document.Child(diff, "version")
	version.RemoveChild(document.Child(version, "target")) // the cluster assigns the new version
	if err := sh.sendPatch(ctx, diff); exit.Of(err) != exit.Old {
		return err
	}
	newer, err := sh.loadCIB(ctx)
	if err != nil {
		return err
	}
	if !sameConfiguration(now, newer) {
		return errConcurrentChange
	}
	// The configuration is unchanged. The patch must have been rejected because a status update increased the CIB's
	// version. Status updates are frequent on a busy cluster. Send the patch again with a weaker condition: the epochs
	// must still match, but num_updates may differ.
	patch.IgnoreStatusVersion(diff, newer)
	if err := sh.sendPatch(ctx, diff); exit.Of(err) != exit.Old {
		return err
	}
	return errConcurrentChange
}

func (sh *shell) sendPatch(ctx context.Context, diff *etree.Element) error {
	return sh.send(ctx, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
}

// updateConfiguration changes the configuration in a single write. It is for commands that run outside a
// configure session.
func (sh *shell) updateConfiguration(ctx context.Context, change func(*config.Config) error) error {
	for range commitTries {
		now, err := sh.loadLatestCIB(ctx)
		if err != nil {
			return err
		}
		conf := config.New(now, nil)
		if err := change(conf); err != nil {
			return err
		}
		err = sh.sendChanges(ctx, now, conf.Root())
		if err == nil && sh.interactive {
			sh.previewChanges(conf)
		}
		if !errors.Is(err, errConcurrentChange) {
			return err
		}
	}
	return errConcurrentChange
}
