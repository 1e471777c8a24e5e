// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
)

// This file prevents late CIB writes from taking effect after the connection to a remote node has moved to another
// cluster node. A write can be late if the connection's former host had to wait for a CIB daemon that was down or hung.
// Such a write could erase or replace the history that the new host has written, and the resources on the remote node
// would then be started a second time.

// attachmentAttr is an attribute of a remote node's node_state element. Whenever a cluster
// node records the remote node as connected, it stores the ID of its connection in this
// attribute.
const attachmentAttr = "attachment"

// newAttachmentID returns a value for [attachmentAttr]. All values of one controller process have the same prefix.
func (l *machine) newAttachmentID() string { return l.Boot + "/" + l.Cfg.NewID() }

// unlessTakenOver adds a condition to a CIB request that modifies the status of the named remote node. The condition
// makes the request do nothing if another controller has taken over the remote node. The condition compares the CIB
// with this controller's copy, so it does not detect a takeover that the copy already shows. If the request has an
// XPath, the XPath must begin with "/cib/status".
func (l *machine) unlessTakenOver(name string, req cib.Request) cib.Request {
	const section = "/cib/status"
	recorded := fmt.Sprintf("string(node_state[@id=%s]/@%s)", xpath.Literal(name), attachmentAttr)
	seen := document.Get(l.NodeState(name), attachmentAttr)
	condition := fmt.Sprintf("[%[1]s=%[2]s or starts-with(%[1]s,%[3]s)]", recorded, xpath.Literal(seen), xpath.Literal(l.Boot+"/"))
	req.XPath = section + condition + strings.TrimPrefix(req.XPath, section)
	req.CanCreate = false
	return req
}
