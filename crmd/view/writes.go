// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
)

// Write changes the CIB. The callback may be nil.
func (c *Cluster) Write(req cib.Request, then func(cib.Version, error)) {
	token := c.NextToken()
	if req.Client = "crmd"; then != nil {
		c.writes[token] = then
	}
	c.Emit(step.Write{Token: token, Req: req})
}

// WriteDone handles the answer to a [Cluster.Write], and ignores any other.
func (c *Cluster) WriteDone(ev step.WriteDone) {
	if then := c.writes[ev.Token]; then != nil {
		delete(c.writes, ev.Token)
		then(ev.Version, ev.Err)
	}
}

// StatusUpdate returns the request that merges a node_state element into the status section.
func StatusUpdate(state *etree.Element) cib.Request {
	section := document.New("status")
	section.AddChild(state)
	return cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: document.Compact(section)}
}

// WriteOwnState sets attributes of this node's node_state element, given as names and values.
func (c *Cluster) WriteOwnState(attrs ...string) {
	c.Write(StatusUpdate(document.New("node_state", append([]string{"id", c.UUID(), "uname", c.Cfg.Name}, attrs...)...)), nil)
}

// A Notice is the state of a transient attribute of this node that explains a problem in the status.
type Notice struct {
	hasProblem bool
	writeAt    time.Duration
}

// noticeInterval is the least time between two writes of a notice.
const noticeInterval = time.Second

// Show keeps a notice's attribute up to date, and must be called after each event. An empty text deletes the attribute. A new
// problem is shown only after the delay. The result is true if a text has just been written.
func (c *Cluster) Show(n *Notice, attr, text string, delay time.Duration) bool {
	if text != "" && !n.hasProblem {
		n.writeAt = c.Now.Mono + delay
	} else if text == "" && n.hasProblem {
		n.writeAt = 0
	}
	n.hasProblem = text != ""
	if text == c.Seen.Attr(c.UUID(), attr) || c.Stale || c.IsLeaving || !c.IsConnected() {
		return false
	}
	isDue := c.Now.Mono >= n.writeAt
	if isDue {
		n.writeAt = c.Now.Mono + noticeInterval
		c.Emit(step.Attr{Token: c.NextToken(), Up: cib.AttrUpdate{Node: c.Cfg.Name, Name: attr, Value: text, Delete: text == ""}})
	}
	c.Emit(step.SetTimer{Name: "notice " + attr, At: n.writeAt})
	return isDue && text != ""
}
