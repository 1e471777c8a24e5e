// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A Mode is a state that an administrator requests for a resource.
type Mode int

// These are the modes. Each one is a value of the meta attribute target-role, is-managed or maintenance.
const (
	Started Mode = iota
	Stopped
	Promoted
	Unpromoted
	Managed
	Unmanaged
	InMaintenance
	OutOfMaintenance
)

const targetRole = "target-role"

var modeSettings = map[Mode]struct{ name, value string }{
	Started:          {targetRole, "Started"},
	Stopped:          {targetRole, "Stopped"},
	Promoted:         {targetRole, "Promoted"},
	Unpromoted:       {targetRole, "Unpromoted"},
	Managed:          {"is-managed", "true"},
	Unmanaged:        {"is-managed", "false"},
	InMaintenance:    {"maintenance", "true"},
	OutOfMaintenance: {"maintenance", "false"},
}

// ModeOptions holds the options of [SetMode].
type ModeOptions struct {
	// Overrule is called for each member of a group or clone whose own meta attribute contradicts the mode. It reports
	// whether to remove the member's value. If Overrule is nil, all such values are removed.
	Overrule func(member, name, value string) bool
}

// SetMode puts resources into a mode. A tag stands for the tagged resources. The child of a clone stands for the
// clone, because users think of the two as one resource.
func SetMode(conf *config.Config, ids []string, m Mode, o ModeOptions) error {
	setting, ok := modeSettings[m]
	if !ok {
		return fmt.Errorf("%d is not a resource mode", m)
	}
	found, err := conf.Resources(ids)
	if err != nil {
		return err
	}
	for _, e := range found {
		if above := e.Parent(); above.Tag == "clone" || above.Tag == "master" {
			e = above
		}
		if id := document.ID(e); (m == Promoted || m == Unpromoted) && !mayPromote(conf.Base(), id) {
			return refuse(Unsuitable, id, "%s is not a promotable resource", id)
		}
		conf.SetMeta(e, setting.name, setting.value, func(member, value string) bool {
			return o.Overrule == nil || o.Overrule(member, setting.name, value)
		})
	}
	return nil
}

// mayPromote reports whether a resource is a bundle, a promotable clone or a part of such a clone.
func mayPromote(root *etree.Element, id string) bool {
	c, err := status.Unpack(root, status.Settings{LocationOnly: true})
	if err != nil {
		return false
	}
	r := c.FindResource(id, status.MatchBasename)
	return r != nil && (r.Bundle != nil || r.Top(false).Is(status.Promotable))
}
