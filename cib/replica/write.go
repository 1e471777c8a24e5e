// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// An effect describes what must happen after a write has been applied and before the write can be acknowledged.
type effect uint8

const (
	affectsStatus effect = iota // a majority must apply the write
	needsStorage                // it must also be on enough disks, as for a ticket revocation
	repeatsConfig               // a write that may repeat the present configuration; see [Core.stampUnchanged]
	changesConfig               // a configuration change, which also needs a [stamp]
)

// write applies a request to the document and publishes the change.
func (c *Core) write(req cib.Request, meta operation.Meta) (operation.Outcome, error) {
	out, err := c.writes.Next(c.root, req, meta)
	if err == nil && out.Changed && !req.DryRun {
		c.act(&Publish{Old: c.root, New: out.Root, Client: meta.Client, Op: req.Op})
		c.root = out.Root
	}
	return out, err
}

// executeWrite applies a client's write, updates the record, and stores the result if necessary.
func (c *Core) executeWrite(from messaging.MemberID, m *message) (cib.Result, effect, error) {
	old, req := c.root, cib.Request(*m.Req)
	if req.Op == cib.OpDeleteAttrs { // only the replica itself may use this operation
		return cib.Result{}, needsStorage, &cib.Error{Code: cib.CodeUsage, Op: req.Op, Msg: fmt.Sprintf("Operation %q is not supported", req.Op)}
	}
	if req.Op == cib.OpModifyIfCurrent && !c.writesInTerm(from) {
		return cib.Result{}, needsStorage, notCurrentError()
	}
	out, err := c.write(req, *m.Meta)
	switch {
	case err != nil:
		// Return needsStorage even though the write failed. The returned value determines the Light flag of the
		// request's cached result, and that flag must be the same on all replicas. Release ad9bb27 leaves the flag
		// unset for a failed write.
		return cib.Result{}, needsStorage, err
	case c.root == old:
		return out.Result, c.effectWithoutChange(m.Req), nil
	}
	held := len(c.grants)
	revoked := c.trackTickets(old, from, m.Seq)
	// Give the write a number (see [stamp]), so that a merge prefers this document and keeps the write. The
	// controllers' own writes (HeldOnly) need no such protection, because every new DC repeats them.
	if out.Config && !req.HeldOnly {
		c.stampWrite(from)
		raised := out.Result.Version.AdminEpoch > operation.VersionOf(old).AdminEpoch
		if raised && req.Op != cib.OpErase && req.Op != cib.OpUpgrade {
			c.record.AdminEpoch = out.Result.Version.AdminEpoch
		}
	}
	if out.Config && req.HeldOnly {
		c.noteHeldChange()
	}
	if out.Config || revoked || len(c.grants) > held {
		c.persist()
	}
	switch {
	case out.Config:
		return out.Result, changesConfig, nil
	case carriesConfig(m.Req):
		// The request contains a configuration, but that configuration equals the current one. The write has
		// changed only something else, such as cib-last-written.
		return out.Result, repeatsConfig, nil
	case revoked || c.mayRevoke(old, req.Data) || searchesAllSections(m.Req):
		return out.Result, needsStorage, nil
	}
	return out.Result, affectsStatus, nil
}

// effectWithoutChange determines what must happen before a no-op write is acknowledged. Even such a write might
// have to wait for the disks. It might repeat an earlier configuration change or ticket revocation that has not
// been stored yet.
func (c *Core) effectWithoutChange(req *sentRequest) effect {
	if req.Section != "status" {
		return effectOfRepetition(req)
	}
	if bytes.Contains(req.Data, []byte("<ticket")) || strings.Contains(req.XPath, "ticket") {
		return needsStorage
	}
	return affectsStatus
}

// effectOfRetry determines what must happen before a retried request is answered. The answer itself is the cached
// result of the first attempt.
func (a *cachedResult) effectOfRetry(m *message) effect {
	if a.Light || m.Kind != kindWrite {
		return affectsStatus
	}
	return effectOfRepetition(m.Req)
}

// statusTags matches the names of elements that occur only in the status section.
const statusTags = `(status|node_state|transient_attributes|lrm\w*|tickets|ticket_state)`

// statusPath matches XPath expressions that begin in the status section.
var statusPath = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^/+(cib/+)?` + statusTags + `([/\[]|$)`)
})

// statusData matches a request's data if it is an element of the status section.
var statusData = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(<\?xml[^>]*>\s*)?<` + statusTags + `[\s/>]`)
})

// isStatusSection reports whether a request's section is the status section or a part of it.
func isStatusSection(section string) bool {
	path, _ := document.SectionPath(section)
	return len(path) > 0 && path[0] == "status"
}

// isStatusPath reports whether an XPath expression is certain to select nothing outside the status section. Each
// alternative of a union must begin in that section, and must not use a parent step or an explicit axis.
func isStatusPath(path string) bool {
	for part := range strings.SplitSeq(path, "|") {
		if !statusPath().MatchString(strings.TrimSpace(part)) || strings.Contains(part, "/..") || strings.Contains(part, "::") {
			return false
		}
	}
	return true
}

// addressesStatus reports whether a request is meant for the status section. For an XPath expression, it checks
// only where the path begins, so the expression might still select nodes outside that section.
func addressesStatus(req *sentRequest) bool {
	return isStatusSection(req.Section) || statusPath().MatchString(req.XPath) || req.XPath == "" && statusData().Match(req.Data)
}

// carriesConfig reports whether a request's data is a whole CIB or a patchset that includes the configuration.
func carriesConfig(req *sentRequest) bool {
	return !addressesStatus(req) &&
		(bytes.Contains(req.Data, []byte("<configuration")) || bytes.Contains(req.Data, []byte("/cib/configuration")))
}

// searchesAllSections reports whether a request might match elements in any section of the CIB. Such a request is
// acknowledged only after the disks have stored it, even if it has changed only the status section. The client might
// have intended to change the configuration too. The configuration can stay unchanged for two reasons. An earlier
// attempt might have made the change already, and that change might not be on disk yet. Or this replica might lack the
// element that the client wanted to change.
//
// A request that has changed only the status section gets no write number ([stamp]). With a stamp, a mere status change
// could make this document win a merge against the configuration of an absent node.
func searchesAllSections(req *sentRequest) bool {
	switch {
	case req.HeldOnly:
		return false
	case req.XPath != "":
		return !isStatusPath(req.XPath)
	}
	return (req.Op == cib.OpDelete || req.Op == cib.OpDeleteAll) && !addressesStatus(req)
}

// effectOfRepetition returns the [effect] of a write that changed nothing but must still wait for the disks. Such a
// write is normally assumed to repeat an earlier configuration change (repeatsConfig). A dry run, a cib_sync request or
// a write to the status section cannot be such a repetition. For those requests, the result is needsStorage, which only
// requires waiting for the disks.
func effectOfRepetition(req *sentRequest) effect {
	if req.DryRun || req.Op == cib.OpSync || addressesStatus(req) {
		return needsStorage
	}
	return repeatsConfig
}
