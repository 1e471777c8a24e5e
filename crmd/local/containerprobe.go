// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// probeUnmanagedContainers probes the containers of guest nodes after a refresh. It probes a refreshed container
// only if the container is unmanaged and its guest node is connected. The probe is needed because an administrator
// might have moved the container by hand. The scheduler will not order the probe on this node, because a refresh
// does not erase the container's history; see [machine.keepsRemoteOnline].
func (l *machine) probeUnmanagedContainers(refreshed []string) {
	containers := slices.DeleteFunc(slices.Clone(refreshed), func(rsc string) bool {
		r := l.history.Resource(rsc)
		return !l.keepsRemoteOnline(rsc) || r.Agent.IsConnection() || history.IsHandover(r.Last())
	})
	if len(containers) == 0 || l.leaving {
		return
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return
	}
	for _, rsc := range containers {
		instance, _ := l.history.Instance(rsc)
		if r := c.FindResource(rsc, status.MatchExact); r != nil && !r.Is(status.Managed) && instance.Known() {
			l.invokeOp(l.probeOf(instance))
		}
	}
}

// probeOf returns a probe operation for a running resource instance. The probe uses the parameters with which the
// instance was started. Its expected result is success, so the instance still counts as active while the probe is
// pending.
func (l *machine) probeOf(i lrmd.Instance) lrmd.Op {
	params := maps.Clone(l.history.Resource(i.Resource).Given)
	delete(params, "CRM_meta_interval")
	return i.Apply(lrmd.Op{
		Resource: i.Resource, Action: "monitor", Params: params,
		Timeout:  history.Millis(params["CRM_meta_timeout"]),
		UserData: graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}.String(),
	})
}
