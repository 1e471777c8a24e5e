// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messaging

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// A NodeID identifies a node. As in corosync.conf's nodelist, valid IDs range from 1 to
// 2³²−1, and 0 means no node.
type NodeID uint32

// A RingID identifies one configuration of the ring. It consists of an increasing sequence number and the node ID
// of the ring's representative. The representative is the member with the lowest node ID, and it forms the ring.
type RingID struct {
	Rep NodeID
	Seq uint64
}

// String formats the ring ID as corosync's tools do: Rep in decimal, a dot and Seq in
// lower-case hexadecimal.
func (r RingID) String() string { return fmt.Sprintf("%d.%x", r.Rep, r.Seq) }

// A MemberID identifies a member of a process group, which is a client connection to a
// node's messaging daemon. A daemon never reuses a Client number while it runs.
type MemberID struct {
	Node   NodeID
	Client uint64
}

// A Reason explains why a member joined or left a process group. See cpg(8).
type Reason uint8

// The reasons for joining or leaving a group. Their values are the same as in corosync's
// CPG API.
const (
	ReasonJoin     Reason = 1 // the process joined
	ReasonLeave    Reason = 2 // the process called Leave
	ReasonNodeDown Reason = 3 // the member's node left the ring
	ReasonNodeUp   Reason = 4 // the member's node joined the ring
	ReasonProcDown Reason = 5 // the member disconnected without calling Leave
)

// A MemberChange is an entry in the Joined or Left list of a [ConfigChange].
type MemberChange struct {
	Member MemberID
	Reason Reason
}

// An Event is a *Message or a *ConfigChange. All members of a group receive events in the
// same order.
type Event interface{ groupEvent() }

// A Message is a delivered multicast. The sender also receives its own messages.
type Message struct {
	From MemberID
	Body []byte
	// Transitional is true if the message is delivered during a membership change: some
	// members have already been lost, but the [ConfigChange] that reports the loss is still to
	// come. This node might have missed earlier messages that the lost members received.
	Transitional bool
}

// A ConfigChange announces the group's new membership. Members that stay in the group from one
// ConfigChange to the next receive the same messages in between (virtual synchrony). A member that was
// absent for a long time can appear in both Left and Joined. Process Left before Joined.
type ConfigChange struct {
	Ring    RingID
	Members []MemberID // sorted by node, then client
	Joined  []MemberChange
	Left    []MemberChange
}

func (*Message) groupEvent()      {}
func (*ConfigChange) groupEvent() {}

// MaxMessage is the maximum size of a multicast body in bytes.
const MaxMessage = 64 << 20

// The process groups that the cluster itself uses. Their members take part in cluster
// decisions, so only root and the daemons' user may join them.
const (
	GroupCIB        = "cib"
	GroupController = "crmd"
	GroupRecords    = "crmd-records"
)

// IsReservedGroup reports whether a process group is one that the cluster itself uses. That includes the groups of DLM,
// sbd and Pacemaker's daemons, whose names end in a zero byte. These programs take any member for one of their own. DLM,
// for example, has a node fenced if a member on that node fails.
func IsReservedGroup(name string) bool {
	switch name {
	case GroupCIB, GroupController, GroupRecords, "dlm:controld\x00", "sbd:cluster\x00",
		"attrd\x00", "cib\x00", "crmd\x00", "pacemakerd\x00", "stonith-ng\x00":
		return true
	}
	return strings.HasPrefix(name, "dlm:ls:")
}

// A Bus is the interface of a node's messaging daemon for local clients. It is safe for
// concurrent use.
type Bus interface {
	// Join makes the caller a member of the group. The new member's first event is the ConfigChange that announces
	// its own join.
	Join(ctx context.Context, group string) (Group, error)
	// WatchQuorum returns a watch that yields the current view and then each change.
	// Changes are not queued, so a slow reader sees only the latest view.
	WatchQuorum(ctx context.Context) (QuorumWatch, error)
	// Status returns the current state of the ring, links, nodes and votes.
	Status(ctx context.Context) (Status, error)
	// Cmap returns the configuration and statistics keys that start with prefix, sorted
	// by key.
	Cmap(ctx context.Context, prefix string) ([]CmapEntry, error)
	// SetExpectedVotes changes the expected votes on all nodes, as corosync-quorumtool -e
	// does.
	SetExpectedVotes(ctx context.Context, votes uint32) error
	// Close closes the connection and leaves all groups that were joined through it.
	Close() error
}

// A Group is the caller's membership in one process group.
type Group interface {
	Self() MemberID
	// Multicast queues body for totally ordered delivery. It blocks while the ring's
	// queue is full, and returns once the message has been accepted, which may be before
	// it is delivered. The caller may then reuse body. Messages sent through one Group
	// are delivered in the order sent. No such order is guaranteed between different
	// Groups on the same node.
	Multicast(ctx context.Context, body []byte) error
	// Next waits for the next event. It must not be called concurrently. After ErrCutOff
	// or ErrClosed, the membership has ended and the caller must join again.
	Next(ctx context.Context) (Event, error)
	// Leave leaves the group. The other members see ReasonLeave.
	Leave(ctx context.Context) error
}

// A QuorumWatch is a subscription to the quorum view.
type QuorumWatch interface {
	// Next returns the current view on the first call. Later calls wait until the view
	// differs from the one returned last.
	Next(ctx context.Context) (QuorumView, error)
	Close() error
}

// A QuorumView is a snapshot of the membership and the votes.
type QuorumView struct {
	Ring          RingID
	Quorate       bool
	ExpectedVotes uint32
	TotalVotes    uint32
	Quorum        uint32
	Self          NodeID
	Nodes         []Node // members and configured nodes, sorted by ID
	WaitForAll    bool   // quorum is withheld despite enough votes, until all nodes have been seen
	Flags         []string
	DeviceVotes   uint32 // the quorum device's share of ExpectedVotes, even if the device is not voting
}

// A Node is a ring member or a node in the configuration.
type Node struct {
	ID     NodeID
	Name   string // name from the nodelist, or "" if there is none
	Addr   string // the node's first address
	Votes  uint32
	Member bool
	// JoinedRing is the sequence number of the ring in which the node last joined the local node. It is 0 if the node
	// is not a member. If it differs between two views, the node was absent
	// or restarted its messaging daemon in between, even if both views list it as a member.
	JoinedRing uint64
	// Unused is true if the node is a member, and no controller has run on it since its machine booted. The cluster has
	// then started nothing there.
	Unused bool
}

// Status holds the information that the status tools display.
type Status struct {
	View        QuorumView
	Self        NodeID
	Name        string
	ClusterName string
	Transport   string
	Version     string
	State       string // gather, commit, recovery, operational
	Links       []Link
	Rotation    time.Duration // smoothed duration of one token rotation
}

// A Link is a network link from this node to one peer.
type Link struct {
	Number    int
	LocalAddr string
	Peer      NodeID
	PeerAddr  string
	Connected bool
	Enabled   bool
}

// A CmapEntry is one key of the configuration and statistics map (cmap). Type is a cmap
// type name, such as str, u8, u32 or i32. Value is the value as text, in hexadecimal for
// the bin type.
type CmapEntry struct {
	Key, Type, Value string
}

// A CmapEvent is the kind of change to a cmap key.
type CmapEvent uint8

// The kinds of change to a cmap key.
const (
	CmapAdded    CmapEvent = 1
	CmapModified CmapEvent = 2
	CmapDeleted  CmapEvent = 3
)

// A CmapChange is a change to one key. Entry holds the new value, or the last value if
// the key was deleted.
type CmapChange struct {
	Event CmapEvent
	Entry CmapEntry
}

// A CmapWatch is a subscription to cmap keys.
type CmapWatch interface {
	// Next returns all existing keys as CmapAdded on the first call. Later calls wait for
	// changes. A reader that falls too far behind gets ErrCutOff.
	Next(ctx context.Context) ([]CmapChange, error)
	Close() error
}

// Admin holds the administrative operations that are not part of [Bus]. Both the
// in-process and the socket implementation of Bus provide it.
type Admin interface {
	// Groups lists all process groups with their members, sorted by name.
	Groups(ctx context.Context) ([]GroupInfo, error)
	// SetVotes changes the number of votes that the given node has. The change applies throughout the cluster.
	SetVotes(ctx context.Context, node NodeID, votes uint32) error
	// SetCmap sets a key in this node's cmap. If the entry has no type, SetCmap deletes the key instead. Some
	// keys, such as quorum.cancel_wait_for_all, trigger an action when they are set. Keys that reflect
	// corosync.conf or the cluster state are read-only.
	SetCmap(ctx context.Context, entry CmapEntry) error
	// Reload makes all nodes in the ring apply their current configuration files, at the same point in the message
	// order. If any node rejects its file, all nodes keep their old configuration. The error is then [ErrRefused],
	// and the error text lists each node's reasons.
	Reload(ctx context.Context) (ReloadReport, error)
	// WatchCmap subscribes to the cmap keys that start with the given prefix. The returned watch first yields the
	// existing keys, and then each change. Statistics are computed on demand and cannot be watched.
	WatchCmap(ctx context.Context, prefix string) (CmapWatch, error)
	// ClearStats resets the counters of one part of the statistics: totem, knet, ipc,
	// schedmiss or all.
	ClearStats(ctx context.Context, part string) error
	// KillNode makes another node's daemon exit, as corosync-cfgtool -k does.
	KillNode(ctx context.Context, node NodeID) error
	// ReopenLogs reopens this node's log files after they have been rotated.
	ReopenLogs(ctx context.Context) error
	// Dump writes the contents of the daemon's flight recorder, which holds the daemon's most recent events, to a
	// file on this node. It returns the file's path.
	Dump(ctx context.Context) (string, error)
	// Shutdown makes this node leave the ring and its daemon exit.
	Shutdown(ctx context.Context) error
}

// A ReloadReport lists the keys that a reload affected.
type ReloadReport struct {
	// Changed lists the keys that have a new value, as "key: old → new".
	Changed []string
	// Kept lists the keys that changed in the file but are read only at startup. Their
	// old values are still in use.
	Kept []string
}

// GroupInfo describes one process group.
type GroupInfo struct {
	Name    string
	Members []GroupMember
}

// A GroupMember describes a member of a group for the status tools.
type GroupMember struct {
	ID   MemberID
	PID  uint32
	Addr string // first address of the member's node
}
