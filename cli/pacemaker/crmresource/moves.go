// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/iso8601"
)

// move implements --move. With --force, it also bans the resource from its current node.
func (k *invocation) move() error { return k.relocate(resource.Target.Move) }

// ban implements --ban.
func (k *invocation) ban() error { return k.relocate(resource.Target.Ban) }

func (k *invocation) relocate(operation func(resource.Target, resource.MoveOptions) (resource.Change, error)) error {
	o := resource.MoveOptions{Promoted: k.o.promoted, BanSource: k.o.force, AllowCurrent: k.o.force}
	lifetime, invalid := iso8601.ParseDuration(cmp.Or(k.o.lifetime, "PT0S"))
	if k.o.lifetime != "" {
		o.Until = lifetime.AddTo(time.Now().UTC())
	}
	change, err := operation(k.target(), o)
	if err == nil && invalid != nil {
		return exit.Errorf(exit.Usage, "crm_resource: Invalid duration specified: %s\n"+
			"Please refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations", k.o.lifetime)
	}
	return k.apply(change, err)
}

// clear removes the constraints that --move and --ban created.
func (k *invocation) clear() error {
	return k.apply(k.target().Clear(resource.ClearOptions{OnlyExpired: k.o.expired, AnyPreference: k.o.force}))
}
