// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/pengine/status"
)

// moveResource returns the handler for the "move" or "ban" command. The command creates a location
// constraint, which by default remains until the user clears it.
func moveResource(ban bool) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		id := args[0]
		args, force := takeWord(args[1:], "force", "--force")
		args, once := takeWord(args, "--once")
		t, err := sh.selectResource(ctx, id)
		if err != nil {
			return err
		}
		before := config.View(t.CIB)
		if _, err := before.Resources([]string{id}); err != nil {
			return err
		}
		o := resource.MoveOptions{BanSource: force || sh.force, AllowCurrent: force || sh.force, Temporary: once}
		if t.Node, o.Until, err = nodeAndLifetime(t.Cluster, args, time.Now()); err != nil {
			return err
		}
		operation, done := t.Move, "Move constraint created for "+id+" away from its node"
		switch {
		case ban:
			operation, done = t.Ban, "Ban constraint created for "+id
		case t.Node != nil:
			done = "Move constraint created for " + id + " to " + t.Node.Name
		}
		change, err := operation(o)
		if refusal, ok := errors.AsType[*resource.Error](err); ok && refusal.Reason == resource.AlreadyThere {
			return wordErrorf(refusal.Object, "%s, so there is nothing to move; to keep it there, add 'force'", refusal)
		} else if err != nil {
			return markRefusedWord(err)
		}
		if err := sh.previewAndApply(ctx, t, change); err != nil {
			return err
		}
		sh.info("%s", done)
		if once {
			return sh.endMove(ctx, id, slices.DeleteFunc(change.Written(), func(e *etree.Element) bool {
				// Keep a ban that existed before the command ran.
				return strings.HasPrefix(document.ID(e), location.BanPrefix) && before.Taken(document.ID(e))
			}))
		}
		sh.info("Use `crm resource clear %s` to remove this constraint", id)
		return sh.waitIfRequested(ctx)
	}
}

// selectResource reads the latest CIB and looks up a resource in it.
func (sh *shell) selectResource(ctx context.Context, id string) (resource.Target, error) {
	root, err := sh.loadLatestCIB(ctx)
	if err != nil {
		return resource.Target{}, err
	}
	t, err := resource.Select(root, id, "", time.Now())
	if err != nil {
		// Prefer the configuration's error, because it suggests a similar ID.
		_, missing := config.View(root).Resources([]string{id})
		return t, cmp.Or(missing, markRefusedWord(err))
	}
	return t, nil
}

// previewAndApply applies a move or a ban, unless it would stop a service and the user declines.
func (sh *shell) previewAndApply(ctx context.Context, t resource.Target, change resource.Change) error {
	// The change may not fit the user's copy of the CIB, because ACLs can hide parts of it. The cluster then decides.
	if after, err := change.Apply(t.CIB); err == nil {
		guard := &outageGuard{sh: sh, warns: true}
		if err := guard.check(t.CIB, after); err != nil {
			return err
		}
	}
	return sh.applyChange(ctx, change)
}

// applyChange sends the writes of an operation, and prints its warnings.
func (sh *shell) applyChange(ctx context.Context, change resource.Change) error {
	return sh.withCIB(func(store cib.Store) error {
		written := false
		for _, s := range change {
			tagLines(sh.io.Stderr, "WARNING", s.Warning)
			if s.Write == nil {
				continue
			}
			s.Write.Client, written = "crm", true
			if _, err := store.Do(ctx, *s.Write); err != nil {
				return err
			}
		}
		if written {
			return nil
		}
		return cibio.Confirm(ctx, store, "crm")
	})
}

// nodeAndLifetime parses an optional node and an optional lifetime, in either order. It returns the time at which the
// lifetime ends, or the zero time if there is no lifetime.
func nodeAndLifetime(c *status.Cluster, args []string, now time.Time) (node *status.Node, until time.Time, err error) {
	for _, a := range args {
		n, noNode := findNode(c, a)
		lifetime, noDuration := iso8601.ParseDuration(a)
		end, noTime := iso8601.ParseTime(a, time.Local, now)
		switch {
		case noNode == nil && node == nil:
			node = n
		case a == "forever":
		case noDuration == nil:
			until = lifetime.AddTo(now.UTC())
		case noTime == nil && end.After(now):
			until = end
		case node == nil && noTime != nil:
			return nil, time.Time{}, noNode
		default:
			return nil, time.Time{}, wordErrorf(a, "expected a lifetime such as PT5M or a time in the future, not %s", a)
		}
	}
	return node, until, nil
}

// endMove implements the --once option of a move. It waits for the move to finish, and then removes the constraints
// that the move created. If another client has changed one of these constraints in the meantime, endMove keeps that
// constraint. If removing the constraints would make resources move again, endMove removes nothing and returns an
// error.
func (sh *shell) endMove(ctx context.Context, id string, own []*etree.Element) error {
	if err := sh.waitUntilIdle(ctx); err != nil {
		return fmt.Errorf("the move of %s has not finished; its constraint stays until you run 'crm resource clear "+
			"%[1]s'", id)
	}
	err := sh.updateConfiguration(ctx, func(conf *config.Config) error {
		for _, written := range own {
			if o, ok := conf.Find(document.ID(written)); ok && document.Equal(o.Element, written) {
				if err := conf.Delete(o.ID); err != nil {
					return err
				}
			}
		}
		p, err := preview.Of(conf.Base(), conf.Root(), time.Now())
		if p.Disturbs {
			return fmt.Errorf("the location constraint was not removed, "+
				"because removing it would make resources move again; raise resource-stickiness, "+
				"then run 'crm resource clear %s'", id)
		}
		return err
	})
	if err == nil {
		sh.info("Removed migration constraints for %s", id)
	}
	return err
}

func clearResource(ctx context.Context, sh *shell, args []string) error {
	t, err := sh.selectResource(ctx, args[0])
	if err != nil {
		return err
	}
	if len(args) > 1 {
		if t.Node, err = findNode(t.Cluster, args[1]); err != nil {
			return err
		}
	}
	change, err := t.Clear(resource.ClearOptions{})
	if err != nil {
		return markRefusedWord(err)
	}
	if err := sh.applyChange(ctx, change); err != nil {
		return err
	}
	sh.info("Removed migration constraints for %s", args[0])
	return sh.waitIfRequested(ctx)
}
