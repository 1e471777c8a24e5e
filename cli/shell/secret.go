// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"strings"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/pengine/status"
)

// setStashedSecret runs "configure set ID.NAME VALUE" if NAME is a stashed parameter of a primitive, and reports whether it is.
// The secret changes at once and cannot wait for a commit, so this applies only to a command on crm's command line. In a longer
// session, the commit refuses the clear text.
func (sh *shell) setStashedSecret(ctx context.Context, path, value string) (done bool, err error) {
	id, name, _ := strings.CutLast(path, ".")
	if !sh.oneShot || value == "" || value == sensitive.Mask {
		return false, nil
	}
	c, err := unpackCluster(sh.session.conf.Root(), false)
	if err != nil {
		return false, err
	}
	r := c.FindResource(id, status.MatchBasename)
	if r == nil || r.Variant != status.Primitive || c.Params(r, nil)[name] != sensitive.Placeholder {
		return false, nil
	}
	return true, sh.call("crm_resource", func(io *cli.IO) error {
		return crmresource.SetAttribute(ctx, io, id, resource.Attribute{Kind: resource.Parameter, Name: name}, value)
	})
}
