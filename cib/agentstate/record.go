// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agentstate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

const (
	// recordSet is the ID of the cluster property set that lists the names which agents have written.
	recordSet = "agent-state-names"
	// clientSuffix ends the value of update-client if an agent made the change.
	clientSuffix = "(agent)"
)

// IsAgent reports whether a value of update-client means that an agent made the change.
func IsAgent(client string) bool { return strings.HasSuffix(client, clientSuffix) }

// Recording returns a store for a tool that an agent has called. The store attributes each write to an agent, and
// records the names of the permanent node attributes and cluster properties that it sets.
func Recording(s cib.Store) cib.Store { return recorder{s} }

type recorder struct{ cib.Store }

// Do implements [cib.Store].
func (r recorder) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	req.Client += clientSuffix
	res, err := r.Store.Do(ctx, req)
	sets := req.Op == cib.OpModify || req.Op == cib.OpModifyIfCurrent || req.Op == cib.OpCreate
	if err == nil && sets && !req.DryRun && (req.Section == "nodes" || req.Section == "crm_config") {
		data, _ := document.Parse(req.Data) // the daemon has accepted the data
		for nv := range document.All(data, "nvpair") {
			r.record(ctx, document.Get(nv, "name"))
		}
	}
	return res, err
}

// SetAttr implements [cib.Store].
func (r recorder) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	err := r.Store.SetAttr(ctx, up)
	if err == nil && up.Permanent && !up.Pattern {
		r.record(ctx, up.Name)
	}
	return err
}

// record marks a name as state, unless it is one of the cluster's own settings. It ignores errors, because the agent's
// write has succeeded, and its next write tries again.
func (r recorder) record(ctx context.Context, name string) {
	_, isOption := options.Lookup(options.OfCluster, name)
	if name == "" || isCommon(name) || isOption || Modes(document.New("node"), name) {
		return
	}
	id := fmt.Sprintf("%s%.6x", recordPrefix, sha256.Sum256([]byte(name))) // a name need not be a valid ID
	query := cib.Request{Op: cib.OpQuery, XPath: "/cib/configuration/crm_config/*/nvpair[@id='" + id + "']"}
	if _, err := r.Store.Do(ctx, query); err == nil {
		return
	}
	set := document.New("cluster_property_set", "id", recordSet)
	document.Add(set, "nvpair", "id", id, "name", recordPrefix+name, "value", "true")
	_, _ = r.Do(ctx, cib.Request{Op: cib.OpModify, Section: "crm_config", CanCreate: true, Data: document.Compact(set), Client: "quorate"})
}
