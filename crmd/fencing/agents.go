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

// Agents holds what the agents of the configured devices say of themselves. The zero
// value knows none.
type Agents struct {
	info map[string]*fence.Info // nil while the answer is awaited
}

// Track forgets the agents that the configuration no longer has, and returns those that
// are to be asked.
func (a *Agents) Track(root *etree.Element) (ask []string) {
	info := map[string]*fence.Info{}
	for e := range document.All(document.Section(root, "resources"), "") {
		if e.Tag != "primitive" && e.Tag != "template" || document.Get(e, "class") != "stonith" {
			continue
		}
		name := document.Get(e, "type")
		known, asked := a.info[name]
		if info[name] = known; !asked && !slices.Contains(ask, name) {
			ask = append(ask, name)
		}
	}
	a.info = info
	return ask
}

// Learn takes in an agent's answer.
func (a *Agents) Learn(agent string, info fence.Info, err error) {
	if _, asked := a.info[agent]; asked {
		info.Undescribed = err != nil
		a.info[agent] = &info
	}
}

// Retry has the next [Agents.Track] return the agents that gave no metadata.
func (a *Agents) Retry() {
	maps.DeleteFunc(a.info, func(_ string, i *fence.Info) bool { return i != nil && i.Undescribed })
}

// Awaited reports whether an answer is outstanding.
func (a *Agents) Awaited() bool { return slices.Contains(slices.Collect(maps.Values(a.info)), nil) }

// Devices is [Registered] with what the agents have said.
func (a *Agents) Devices(root *etree.Element, now time.Time, on string) []Device {
	list := Registered(root, now, on)
	for i := range list {
		if d, info := &list[i], a.info[list[i].Agent]; info != nil && !info.Undescribed {
			d.Unfences = d.Unfences || info.OnAutomatic
			d.OnTarget, d.OffOnly = info.OnTarget, !info.Supports("on") && d.Options.Verb("on") == "on"
		}
	}
	return list
}

// Problems lists the devices that have to let nodes in and do not say so in the
// configuration, which is all that the policy engine reads.
func (a *Agents) Problems(root *etree.Element, now time.Time) (list []string) {
	automatic := func(i *fence.Info) bool { return i != nil && i.OnAutomatic }
	if !slices.ContainsFunc(slices.Collect(maps.Values(a.info)), automatic) {
		return nil
	}
	for _, d := range Registered(root, now, "") {
		if !d.Unfences && automatic(a.info[d.Agent]) {
			list = append(list, d.ID+": "+d.Agent+" has to let each node in before it runs anything: add meta provides=unfencing")
		}
	}
	return list
}
