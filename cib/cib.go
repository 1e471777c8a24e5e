// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cib

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// Version orders CIB documents: admin_epoch first, then epoch, then
// num_updates.
type Version struct {
	AdminEpoch, Epoch, NumUpdates uint64
}

// String formats the version as Pacemaker does: three numbers separated by dots.
func (v Version) String() string {
	return fmt.Sprintf("%d.%d.%d", v.AdminEpoch, v.Epoch, v.NumUpdates)
}

// Op is the kind of a request. Its values are the names of Pacemaker's CIB operations.
type Op string

// The operations that a [Request] can ask for.
const (
	OpQuery      Op = "cib_query"
	OpCreate     Op = "cib_create"
	OpModify     Op = "cib_modify"
	OpReplace    Op = "cib_replace"
	OpDelete     Op = "cib_delete"
	OpDeleteAll  Op = "cib_delete_alt" // deletes every match of an XPath expression
	OpErase      Op = "cib_erase"
	OpBump       Op = "cib_bump"
	OpUpgrade    Op = "cib_upgrade"
	OpApplyPatch Op = "cib_apply_diff"
	OpSync       Op = "cib_sync"
)

// OpDeleteAttrs deletes transient attributes. The request's data is a status element with one
// node_state per node, which lists the nvpairs to delete. The operation does not exist in Pacemaker and
// is for internal use: a live CIB uses it to apply an [AttrUpdate], but does not accept it from
// clients.
const OpDeleteAttrs Op = "cib_delete_attrs"

// OpModifyIfCurrent is a conditional [OpModify], which does not exist in Pacemaker. It lets a client read the CIB
// and write a change without first sending [OpSync].
//
// The change takes effect only if two conditions hold. First, the configuration must still have the version
// [Request.Base]. Second, the cluster must be certain that no acknowledged write is missing from this version.
// Otherwise the request fails with CodeOld. The client must then send OpSync, read the CIB again and use OpModify.
const OpModifyIfCurrent Op = "cib_modify_if_current"

// A Request asks for one operation on the CIB. It is applied by every replica
// in the same order.
type Request struct {
	Op      Op
	Section string // a section such as "resources" or "status"; "" means the whole document
	XPath   string // an XPath 1.0 expression, used instead of Section
	Data    []byte // XML text of the operand
	// CanCreate lets a modify operation create a missing element (cibadmin -c).
	CanCreate bool
	// NoChildren omits child elements from the result of a query (cibadmin -n).
	NoChildren bool
	// NodePath makes an XPath query return the paths of the matches (cibadmin -e).
	NodePath bool
	// Score evaluates "value++" and "value+=n" in attribute values as increments.
	Score bool
	// Force accepts a configuration change that a later merge could discard, such as one without quorum. It also
	// lets [OpReplace] replace the document with one that has an older version.
	Force bool
	// DryRun computes the result without changing the document.
	DryRun bool
	// User is the user whose ACLs apply; "" means the daemon itself. Groups are the user's operating system
	// groups. The daemon determines them from the connection and never takes them from the client.
	User   string
	Groups []string
	// Client is the name of the requesting program. It is recorded in the update-client attribute.
	Client string
	// ID identifies a write so that it can be retried safely. It must be unique and at
	// most MaxID bytes long. An empty ID disables deduplication.
	//
	// A write that is sent again with the same ID, to any node, is applied only once. The
	// retry returns the result of the first attempt, but omits output that exceeds 16 KiB.
	// The cluster remembers the latest 4096 IDs, as long as at least one replica keeps
	// running.
	ID string
	// HeldOnly makes a write return without waiting for any disk. The write is acknowledged as soon as a
	// majority of the replicas have applied it in memory.
	//
	// HeldOnly also affects [OpSync]. An OpSync request normally waits for replicas that have not joined yet,
	// because those replicas might have writes that this node lacks. With HeldOnly, the request fails with CodeOld
	// instead of waiting. In addition, the caller can set Data to <ring seq="N"/>. The request then fails unless
	// the daemon has already seen the ring (the cluster membership) with sequence number N. A controller adds sole="true"
	// if no other node can be running the cluster. Under two_node, the survivor accepts configuration changes only after that.
	HeldOnly bool
	// Base is the version of the CIB that the client read before it built an [OpModifyIfCurrent] request.
	// Base.NumUpdates is ignored, so the request must not depend on the status section. Other operations ignore
	// Base.
	Base *Version
	// AnyDisks lets a configuration change succeed although this node cannot store it, if enough other nodes can. After
	// 3 s, the change no longer waits for any disk that it can do without. The flag is meant for resource agents,
	// which cannot turn to another node as an administrator can.
	AnyDisks bool
}

// A Result is the answer to a Request that succeeded. Failures are errors; see
// [Error].
type Result struct {
	Output  []byte // XML text, or nil
	Version Version
	// Applied reports whether the document changed.
	Applied bool
}

// A Change describes one change of the document: the resulting version and a patchset in Pacemaker's format
// 2 (<diff format="2">).
type Change struct {
	Version  Version
	Patchset []byte
	// Client is the program that made the change (update-client).
	Client string
	// Snapshot holds the whole document. It is set instead of Patchset in two cases. The first case is the initial
	// change that a watch delivers. The second case is a replacement of the document, which can happen when this node
	// joins the cluster or when partitions merge.
	Snapshot []byte
	// The field Line is an opaque token that identifies an uninterrupted sequence of changes. [WatchAfter] needs the
	// token to resume a watch after this change. The token is "" if the watch cannot be resumed. The token is needed
	// because two different sequences of changes can use the same version number.
	Line string
}

// A Store is a node's CIB daemon as its local clients see it. It is safe for
// concurrent use.
type Store interface {
	// Do executes one request. All nodes apply writes in the same order. A configuration write returns once
	// it is applied and durable on this node and on a majority of the replicas. A status write returns once
	// this node and a majority of the replicas have applied it.
	//
	// If a write fails, [OutcomeOf] reports whether it took effect. If the outcome is unknown, send the
	// request again with the same ID:
	//
	//	for {
	//		res, err := store.Do(ctx, req) // req.ID is set
	//		if out := cib.OutcomeOf(err); out != cib.OutcomeOpen && out != cib.OutcomeLater {
	//			return res, err
	//		}
	//		… // back off, and check the context
	//	}
	Do(ctx context.Context, req Request) (Result, error)
	// Watch delivers a snapshot followed by each change in order. A reader that falls too far behind gets
	// ErrCutOff and must start a new watch.
	Watch(ctx context.Context) (Watch, error)
	// SetAttr sets, changes or deletes a node attribute.
	SetAttr(ctx context.Context, up AttrUpdate) error
	// Attrs lists transient attributes. An empty name or node matches all.
	Attrs(ctx context.Context, name, node string) ([]Attr, error)
	Close() error
}

// A Resumer is a Store that can resume an interrupted watch from a given change.
type Resumer interface {
	// WatchAfter is like Watch, but resumes after the last change that the caller received. If the
	// store no longer has the later changes, the watch starts with a snapshot.
	WatchAfter(ctx context.Context, last Change) (Watch, error)
}

// WatchAfter resumes a watch after a given change. If the store is not a [Resumer], the watch starts with
// a snapshot. A typical loop is:
//
//	for last := (cib.Change{}); ; {
//		w, err := cib.WatchAfter(ctx, store, last)
//		for err == nil {
//			var ch cib.Change
//			if ch, err = w.Next(ctx); err == nil {
//				last = ch // use ch.Snapshot, or apply ch.Patchset to the previous document
//			}
//		}
//		… // back off, and check the context
//	}
func WatchAfter(ctx context.Context, s Store, last Change) (Watch, error) {
	if r, ok := s.(Resumer); ok {
		return r.WatchAfter(ctx, last)
	}
	return s.Watch(ctx)
}

// A Watch is a stream of changes to the document.
type Watch interface {
	Next(ctx context.Context) (Change, error)
	Close() error
}

// An AttrUpdate changes one node attribute.
type AttrUpdate struct {
	Node      string // node name
	Name      string
	Value     string // "value++", "value+=n" and "value-=n" change the current value
	Delete    bool
	Permanent bool   // stored in the nodes section (lifetime "forever") instead of the status section
	Set       string // ID of the attribute set; "" means the default set
	Pattern   bool   // Name is a regular expression that selects existing attributes
	Private   bool   // a newly created attribute is never written to the CIB
	// Utilization creates the attribute as a utilization attribute. It has no effect on an existing one.
	Utilization bool
	// Dampen is how long to delay the write, so that later updates can be combined with it; 0
	// writes immediately. If SetDampen is true, future updates of this attribute use the same
	// delay.
	Dampen    time.Duration
	SetDampen bool
	// DampenOnly changes the attribute's dampening delay and leaves its value unchanged.
	DampenOnly bool
	// Flush writes the attribute's pending values immediately, without waiting for the dampening delay to expire.
	// If Name is "", the pending values of all attributes are written.
	Flush bool
	// The Everywhere flag delays the acknowledgement until all nodes have applied the update.
	// Normally a majority is enough.
	Everywhere bool
	User       string   // see Request.User
	Groups     []string // see Request.Groups
	// ID deduplicates retries like Request.ID, so that "value++" increments only once.
	ID string
	// IfDC makes the update of a transient attribute conditional on which node is the DC. If IfDC is set and
	// differs from the node ID in dc-uuid, the update fails with CodeOld.
	IfDC string
	// NoWait limits how long the update of a transient attribute waits for the other nodes. If they have not answered
	// after a second, the call succeeds, and the update stays queued in order. It is meant for resource agents, whose
	// operations must not time out while the ring waits for a lost node.
	NoWait bool `codec:"-"`
}

// AttrStorage is the transient attribute that a node sets while it cannot store the CIB. Its value is the
// reason: "disk full", "read-only", "hangs" or "failed".
const AttrStorage = "cib-not-stored"

// AttrBootID is the name of the transient attribute that holds a node's boot ID. The DC writes this attribute. The
// value shows whether the node has rebooted since its other transient attributes were set.
const AttrBootID = "#boot-id"

// AttrDiscarded is the name of a transient attribute that warns of lost configuration changes. When partitions
// merge, a node's configuration can be discarded. The node then saves a copy of that configuration and sets this
// attribute. The value consists of the serial number and the version of the latest copy, such as "3 0.42". The
// attribute is removed once an administrator has restored or dismissed all copies.
const AttrDiscarded = "cib-discarded"

// An Attr is one transient node attribute.
type Attr struct {
	Node, Name, Value string
}

// Compare returns a negative number if v is older than w, 0 if they are equal, and a positive number if v is newer.
func (v Version) Compare(w Version) int {
	return cmp.Or(cmp.Compare(v.AdminEpoch, w.AdminEpoch), cmp.Compare(v.Epoch, w.Epoch),
		cmp.Compare(v.NumUpdates, w.NumUpdates))
}

// MaxRequest is the maximum size of a request's data, in bytes.
const MaxRequest = 16 << 20

// MaxID is the maximum length of a request ID, in bytes.
const MaxID = 128
