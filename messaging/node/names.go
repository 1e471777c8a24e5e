// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// addressesInUse maps each ringX_addr value of the nodelist to the addresses that the ring uses for it.
type addressesInUse map[string][]netip.Addr

// addressesOf returns the addresses in an engine configuration that was built from c.
func addressesOf(c *conf.Config, cfg *engine.Config) addressesInUse {
	used := addressesInUse{}
	for i, n := range cfg.Nodes {
		for link, name := range c.Nodes[i].Addrs {
			if a, ok := n.Addrs[link]; ok {
				used[name] = append(used[name], a)
			}
		}
	}
	return used
}

// preferredBy returns a machine that resolves a name to the addresses in use, unless the name service has replaced one
// of them with another address of the same IP version.
//
// The nodes compare only the text of their files during a reload. A node would therefore lose contact with the others
// if it alone got an answer in another order, or with one IP version missing.
func (used addressesInUse) preferredBy(m conf.Machine) conf.Machine {
	resolve := m.Resolve
	if resolve == nil {
		return m
	}
	m.Resolve = func(name string) ([]netip.Addr, error) {
		found, err := resolve(name)
		isReplaced := func(old netip.Addr) bool {
			return !slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap() == old }) &&
				slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap().Is4() == old.Is4() })
		}
		if len(used[name]) == 0 || slices.ContainsFunc(used[name], isReplaced) {
			return found, err
		}
		return used[name], nil
	}
	return m
}
