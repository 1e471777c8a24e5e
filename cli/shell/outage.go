// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// An outageGuard previews an operation on resources or nodes before it is applied. If the operation would stop a
// service, the guard asks a user at a terminal for confirmation. At the shell's prompt, it also shows the preview of
// an operation that stops nothing.
type outageGuard struct {
	sh *shell
	// If warns is set, the guard names the services that will stop even if it does not ask. The warning goes to
	// standard error, because scripts may parse standard output.
	warns bool
	// accepted holds the primitives that the user has asked or agreed to stop. An operation starts over after a
	// concurrent change, and the user is then asked again only if it would stop further services.
	accepted []string
}

var errNotConfirmed = errors.New("nothing was changed; use 'crm -F' to skip the confirmation")

// check previews the replacement of the CIB before with the CIB after. It returns an error if the user declines.
func (g *outageGuard) check(before, after *etree.Element) error {
	sh := g.sh
	// A change to a shadow copy stops nothing until it is committed, and that commit has its own preview.
	asks := sh.ask != nil && !sh.force && sh.io.Env("CIB_shadow") == ""
	if !asks && !sh.interactive && !g.warns {
		return nil
	}
	p, err := preview.Of(before, after, time.Now())
	if err != nil {
		tagLines(sh.io.Stderr, "WARNING", "cannot predict what the cluster will do: "+err.Error())
		return nil
	}
	lost := slices.DeleteFunc(slices.Concat(p.Stopping, p.Unpromoted), func(id string) bool { return slices.Contains(g.accepted, id) })
	g.accepted = append(g.accepted, lost...)
	switch {
	case asks && len(lost) > 0:
		sh.printPreview(p)
		if !sh.confirm("This takes %s out of service. Do you want to proceed", strings.Join(lost, ", ")) {
			return errNotConfirmed
		}
	case sh.interactive:
		sh.printPreview(p)
	case g.warns && len(lost) > 0:
		toStderr := &shell{io: ioForTool(sh.io, sh.io.Tool)}
		toStderr.io.Stdout = sh.io.Stderr
		toStderr.printPreview(preview.Preview{Stopping: p.Stopping, Unpromoted: p.Unpromoted})
	}
	return nil
}

// accept records that the user has asked to stop the given resources, so that stopping them needs no confirmation.
func (g *outageGuard) accept(conf *config.Config, ids []string) error {
	named, err := conf.Resources(ids)
	if err != nil {
		return err
	}
	c, err := unpackCluster(conf.Base(), false)
	if err != nil {
		return err
	}
	for _, e := range named {
		if r := c.FindResource(document.ID(e), status.MatchBasename); r != nil {
			for _, p := range resource.Primitives(r) {
				g.accepted = append(g.accepted, p.XMLID())
			}
		}
	}
	return nil
}

// updateWithOwnPreview is like [shell.updateConfiguration], for a change that is previewed before it is made. It does
// not show the preview again afterward.
func (sh *shell) updateWithOwnPreview(ctx context.Context, change func(*config.Config) error) error {
	silent := *sh
	silent.interactive = false
	return silent.updateConfiguration(ctx, change)
}
