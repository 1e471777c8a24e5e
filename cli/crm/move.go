// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/forecast"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/pengine/status"
)

// moveResource returns the handler for the "move" or "ban" command. The command creates a location
// constraint, which by default remains until the user clears it.
func moveResource(verb string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		id := args[0]
		args, force := takeWord(args[1:], "force", "--force")
		args, once := takeWord(args, "--once")
		root, err := sh.loadLatestCIB(ctx)
		if err != nil {
			return err
		}
		c, err := status.Unpack(root, status.Settings{Now: time.Now(), LocationOnly: true, Sanitized: true})
		if err != nil {
			return err
		}
		node, lifetime, err := nodeAndLifetime(c, args, time.Now())
		if err != nil {
			return err
		}
		if _, err := config.View(c.Root).Resources([]string{id}); err != nil {
			return err
		}
		call, where := []string{"-Q", "-r", id, "--" + verb}, "away from its node"
		if force = force || sh.force; force {
			call = append(call, "--force")
		}
		if node != "" {
			call, where = append(call, "-N", node), "to "+node
		}
		if lifetime != "" {
			call = append(call, "--lifetime", lifetime)
		}
		if err := sh.runTool(ctx, "crm_resource", call...); err != nil {
			return err
		}
		var own []*etree.Element
		if once {
			if own, err = sh.constraintsOfMove(ctx, move{verb, id, node, force}, config.View(c.Root)); err != nil {
				return err
			}
		}
		if verb == "ban" {
			sh.info("Ban constraint created for %s", id)
		} else {
			sh.info("Move constraint created for %s %s", id, where)
		}
		if once {
			return sh.endMove(ctx, id, own)
		}
		sh.info("Use `crm resource clear %s` to remove this constraint", id)
		return sh.waitIfRequested(ctx)
	}
}

// nodeAndLifetime parses an optional node and an optional lifetime, in either order. It returns the
// lifetime as an ISO 8601 duration.
func nodeAndLifetime(c *status.Cluster, args []string, now time.Time) (node, lifetime string, err error) {
	for _, a := range args {
		n, noNode := findNode(c, a)
		_, noDuration := iso8601.ParseDuration(a)
		end, noTime := iso8601.ParseTime(a, time.Local, now)
		switch {
		case noNode == nil && node == "":
			node = n.Name
		case a == "forever":
		case noDuration == nil:
			lifetime = a
		case noTime == nil && end.After(now):
			lifetime = fmt.Sprintf("PT%dS", end.Sub(now)/time.Second+1)
		case node == "" && noTime != nil:
			return "", "", noNode
		default:
			return "", "", wordErrorf(a, "expected a lifetime such as PT5M or a time in the future, not %s", a)
		}
	}
	return node, lifetime, nil
}

// A move holds the arguments of a "move" or "ban" command. The node is "" if the command names none.
type move struct {
	verb, resource, node string
	force                bool
}

// The prefers method reports whether the command m writes a cli-prefer constraint with the given ID. Only a "move"
// command with a destination node writes such a constraint.
func (m move) prefers(id string) bool {
	return m.verb == "move" && m.node != "" && id == "cli-prefer-"+m.resource
}

// mayBan reports whether the command m might write a cli-ban constraint with the given ID. If m is a "ban" command with
// a node name, only the ID for that node matches. Two other commands ban the resource from its current node: a command
// without a node name, and a forced "move". mayBan does not know the current node, so for these two commands it accepts
// the ID of a ban on any node.
func (m move) mayBan(id string) bool {
	node, isBan := strings.CutPrefix(id, "cli-ban-"+m.resource+"-on-")
	if m.verb == "ban" && m.node != "" {
		return isBan && node == m.node
	}
	return isBan && (m.node == "" || m.force)
}

// constraintsOfMove returns the constraints that a "move" or "ban" command has just written. The last argument is
// the configuration from before the command ran. A ban that already existed in that configuration is not included
// in the result.
func (sh *shell) constraintsOfMove(ctx context.Context, m move, before *config.Config) ([]*etree.Element, error) {
	root, err := sh.loadCIB(ctx)
	if err != nil {
		return nil, err
	}
	var own []*etree.Element
	for _, o := range config.View(root).Objects() {
		if m.prefers(o.ID) || m.mayBan(o.ID) && !before.Taken(o.ID) {
			own = append(own, o.Element)
		}
	}
	return own, nil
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
		f, err := forecast.Of(conf.Base(), conf.Root(), time.Now())
		if f.Disturbs {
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
	call := []string{"-Q", "-r", args[0], "--clear"}
	if len(args) > 1 {
		call = append(call, "-N", args[1])
	}
	if err := sh.runTool(ctx, "crm_resource", call...); err != nil {
		return err
	}
	sh.info("Removed migration constraints for %s", args[0])
	return sh.waitIfRequested(ctx)
}
