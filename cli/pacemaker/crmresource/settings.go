// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/optionlist"
)

// listOptions lists the options of resources or of fence devices.
func (k *invocation) listOptions() error {
	for _, l := range []optionlist.List{optionlist.Fencing, optionlist.Primitive} {
		switch {
		case l.Name != k.o.arg:
		case k.o.as == "xml":
			k.body = append(k.body, l.Element())
			return nil
		default:
			k.io.Printf("%s", l.Text(k.o.all))
			return nil
		}
	}
	return exit.Errorf(exit.Usage, "crm_resource: Error parsing option --list-options\n  %q is neither primitive nor fencing", k.o.arg)
}

// warn prints a warning if a meta attribute that was just set will not have the expected effect.
func (k *invocation) warn() {
	if k.o.attributeKind != resource.Meta {
		return
	}
	if text := optionlist.Doubt(k.o.arg, k.o.value, optionlist.OfResource...); text != "" {
		k.io.Errorf("crm_resource: warning: %s\n", text)
	}
}
