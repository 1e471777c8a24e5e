// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
)

// Agents caches the metadata of the configured fence agents. The zero value is an empty cache.
type Agents struct {
	info map[string]*fence.Info // an entry is nil while its metadata is being fetched
}

// Track updates the cache for the given CIB, and drops each agent that is no longer configured. It returns the
// names of the agents whose metadata has to be fetched.
func (a *Agents) Track(root *etree.Element) (ask []string) {
	info := map[string]*fence.Info{}
	for e := range document.All(document.Section(root, "resources"), "") {
		if e.Tag != "primitive" && e.Tag != "template" || document.Get(e, "class") != "stonith" {
			continue
		}
		name := document.Get(e, "type")
		known, asked := a.info[name]
		info[name] = known
		if !asked && !slices.Contains(ask, name) {
			ask = append(ask, name)
		}
	}
	a.info = info
	return ask
}

// Learn stores the result of fetching an agent's metadata.
func (a *Agents) Learn(agent string, info fence.Info, err error) {
	if _, asked := a.info[agent]; asked {
		info.Undescribed = err != nil
		a.info[agent] = &info
	}
}

// Retry makes the next call of [Agents.Track] return the agents whose metadata could not be fetched.
func (a *Agents) Retry() {
	maps.DeleteFunc(a.info, func(_ string, i *fence.Info) bool { return i != nil && i.Undescribed })
}

// Awaited reports whether any agent's metadata is still being fetched.
func (a *Agents) Awaited() bool { return slices.Contains(slices.Collect(maps.Values(a.info)), nil) }

// Devices is like [Registered], but adds what the agents' metadata says about each device.
func (a *Agents) Devices(root *etree.Element, now time.Time, on string) []Device {
	list := Registered(root, now, on)
	for i := range list {
		if d, info := &list[i], a.info[list[i].Agent]; info != nil && !info.Undescribed {
			d.Unfences = d.Unfences || info.OnAutomatic
			d.HasStatus = info.Supports("status")
			d.OnTarget, d.OffOnly = info.OnTarget, !info.Supports("on") && d.Options.Verb("on") == "on"
		}
	}
	return list
}

// Problems returns a warning for each device that is not configured for unfencing although its agent requires
// unfencing. The scheduler reads only the configuration and not the agent's metadata, so the scheduler would never
// unfence nodes with such a device.
func (a *Agents) Problems(root *etree.Element, now time.Time) (list []string) {
	automatic := func(i *fence.Info) bool { return i != nil && i.OnAutomatic }
	if !slices.ContainsFunc(slices.Collect(maps.Values(a.info)), automatic) {
		return nil
	}
	for _, d := range Registered(root, now, "") {
		if !d.Unfences && automatic(a.info[d.Agent]) {
			list = append(list, d.ID+": "+d.Agent+" has to unfence each node before the node runs resources: add meta provides=unfencing")
		}
	}
	return list
}
