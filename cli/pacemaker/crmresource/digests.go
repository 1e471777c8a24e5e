// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/pengine/status"
)

// showDigests shows the digests that the cluster uses to detect parameter changes.
func (k *invocation) showDigests() error {
	if k.n == nil {
		return exit.Errorf(exit.Usage, "crm_resource: Must supply a node name with -N/--node")
	}
	if k.r.Variant != status.Primitive {
		return exit.Errorf(exit.UnimplementFeature, "crm_resource: digests exist only for primitives, and %s is not a primitive",
			k.r.ID)
	}
	list := k.c.Digests(k.r, k.n, k.o.overrides)
	if k.o.as == "xml" {
		k.body = []*etree.Element{digestsXML(k.r.ID, k.n.Name, list)}
		return nil
	}
	action := list.Task
	switch {
	case list.IntervalMS > 0:
		action = fmt.Sprintf("%dms-interval %s", list.IntervalMS, list.Task)
	case list.Task == "monitor":
		action = "probe"
	}
	k.io.Printf("Digests for %s %s action on %s:\n", k.r.ID, action, k.n.Name)
	for _, d := range list.Digests {
		what := d.Kind
		if what != "all" {
			what = strings.Replace(what, "non", "non-", 1)
		}
		k.io.Printf("  * %s (%s parameters)\n", d.Sum, what)
	}
	return nil
}

func digestsXML(rsc, node string, list status.DigestList) *etree.Element {
	e := document.New("digests", "resource", rsc, "node", node, "task", list.Task, "interval", fmt.Sprintf("%dms", list.IntervalMS))
	for _, d := range list.Digests {
		params := document.Add(document.Add(e, "digest", "type", d.Kind, "hash", d.Sum), "parameters")
		names := slices.Sorted(maps.Keys(d.Params))
		slices.Reverse(names) // put the agent's parameters before CRM_meta_*
		for _, name := range names {
			document.Set(params, name, d.Params[name])
		}
	}
	return e
}
