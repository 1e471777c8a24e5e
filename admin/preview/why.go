// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package preview

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// maxExplained limits how many resources WhyStopped explains, because each explanation
// takes several scheduler runs.
const maxExplained = 3

// maxInstancesForSuggestions is the size of the largest cluster in which WhyStopped also suggests changes. Testing the
// suggestions takes dozens of scheduler runs, which would dominate the time of a commit in a larger cluster.
const maxInstancesForSuggestions = 1000

// WhyStopped explains why the scheduler leaves enabled resources stopped. The argument ids lists the top-level
// resources to consider. A resource is explained even if only some of its members will be stopped. For a group,
// WhyStopped explains the first member that will not run. In a large cluster, the explanations give only the causes.
func WhyStopped(root *etree.Element, ids []string, now time.Time) ([]string, error) {
	if !hasStatus(root) || len(ids) == 0 {
		return nil, nil
	}
	in := sched.Input{CIB: schema.Current(Committed(root, now)), Now: now}
	r, err := sched.Schedule(in)
	if err != nil {
		return nil, err
	}
	all, asked := outcomes(r), map[string]bool{}
	for _, id := range ids {
		asked[id] = true
	}
	var stuck, out []string
	for _, top := range r.Cluster.Resources {
		members := primitives(top)
		i := slices.IndexFunc(members, func(p *status.Resource) bool { return !all[p.XMLID()].willRun })
		if i >= 0 && !members[i].Disabled() && asked[top.ID] {
			stuck = append(stuck, members[i].XMLID())
		}
	}
	if len(stuck) == 0 {
		return nil, nil
	}
	e, err := explain.New(in)
	if err != nil {
		return nil, err
	}
	// Leave out the resources that only wait for a dependency to start or to be promoted.
	stuck = slices.DeleteFunc(stuck, e.IsStarting)
	for i, id := range stuck {
		if i == maxExplained {
			return append(out, "These resources are also stopped (run 'crm resource why' to see the reason): "+
				strings.Join(stuck[i:], " ")), nil
		}
		answer, err := e.Ask(explain.Question{Resource: id, CausesOnly: r.Cluster.Instances > maxInstancesForSuggestions})
		if err != nil {
			return out, err
		}
		out = append(out, answer.Text())
	}
	return out, nil
}
