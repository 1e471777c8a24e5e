// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/value"
)

// ErrNotCIB is returned for a document whose root element is not <cib>.
var ErrNotCIB = errors.New("status: the document is not a CIB")

// A Cluster is the configuration and state of a cluster, unpacked from a CIB.
type Cluster struct {
	// Root is a private, normalized copy of the CIB. Its status section is not copied but shared
	// with the original document.
	Root            *etree.Element
	Now             time.Time
	Quorate         bool
	HaveFencing     bool // a fence device or a watchdog is configured
	HaveRemoteNodes bool
	// The Postponed field lists the containers and bundles that have a configuration change that cannot take
	// effect yet. Such a change replaces a guest or remote node. It takes effect once the old node has stopped its
	// resources or has been fenced.
	Postponed       []string
	EnableUnfencing bool
	Sanitized       bool // private parameters were removed, so compare secure digests
	Options         Options
	DC              *Node
	Nodes           []*Node     // sorted by name
	Resources       []*Resource // top-level resources, highest priority first
	Tags            map[string][]string
	Templates       map[string][]string // IDs of the resources that use each template
	Tickets         map[string]*Ticket
	Failed          []*FailedOp
	Intents         []Intent
	ParamChecks     []ParamCheck
	RecheckBy       time.Time
	Errors          []string // configuration errors
	Warnings        []string

	// Instances is the number of resource instances. Disabled and Blocked are the numbers of
	// disabled and blocked instances.
	Instances, Disabled, Blocked int

	rscDefaults, opDefaults *etree.Element
	resourcesXML            *etree.Element
	statusXML               *etree.Element
	states                  map[string]*etree.Element // the first node_state of each node name
	noReconnect             []string                  // see Settings.NoReconnect
	pendingMigrations       []pendingMigration
	failedMigrations        []*Resource // resources that might be active on a migration's target after migrate_to has failed
	heldMigrations          []*Resource // resources whose migration target went offline while in maintenance
	arrivals                []arrival
	runByQuorate            *bool // caches the result of IsRunByQuorate
	stopNeeded              []*Resource
	departing               []*Node                              // nodes that lack quorum and are shutting down
	histories               map[string]map[string]*etree.Element // lrm_resource by node name and resource ID
	digests                 map[digestKey]*Digest
	restarts                map[*etree.Element]bool // expired history entries, whose parameters count as changed
	named                   map[string][]*Resource  // resources by ID and by history ID, in search order
	nodeNamed               map[string]*Node        // omits the nodes whose names differ only in case
	defaults                Places                  // see [Cluster.defaultPlaces]
}

// A Ticket is the state of a ticket in a multi-site cluster.
type Ticket struct {
	ID               string
	Granted, Standby bool
	LastGranted      int64
	State            map[string]string
}

// IntentKind identifies the action that an [Intent] asks for, such as fencing or a stop.
type IntentKind int

// The types of Intent. In the comments below, "Node", "Rsc", "Task" and "IntervalMS" are fields of
// [Intent].
const (
	IntentFence          IntentKind = iota // fence Node
	IntentAction                           // a recurring operation (Task, IntervalMS) is already active
	IntentStop                             // stop Rsc on Node
	IntentDemote                           // demote Rsc on Node
	IntentStopOptional                     // make the stops of Rsc on Node optional
	IntentClearFailCount                   // clear the fail count of Rsc on Node
	IntentDeleteHistory                    // delete the history of Rsc on Node
)

// An Intent asks the scheduler to create an action that the operation history calls for. An example
// is the stop of a failed resource.
type Intent struct {
	Kind       IntentKind
	Node       *Node
	Rsc        *Resource
	Task       string
	IntervalMS uint
	Reason     string
	// PriorityDelay is true for a fencing intent to which priority-fencing-delay applies.
	//
	// AfterRemoteFencing is used for an intent that clears the fail count of a remote connection. If the field is
	// true, the fail count is cleared only after the remote node has been fenced.
	PriorityDelay, AfterRemoteFencing bool
	// Managed is true if the resource was managed when the intent was recorded. Unpacking may mark
	// the resource as unmanaged later, if the resource turns out to run on a node in maintenance
	// mode.
	Managed bool
	// Offline is true if the node could not run actions when the intent was recorded. The intent's
	// action is then unrunnable, even if unpacking later finds that the node is an online remote
	// node.
	Offline bool
	// AfterFencingOf is the lost source of a migration, or nil. An IntentStop on the migration's target normally waits
	// until that source has been fenced. A stop before the fencing would prove nothing, because the resource could
	// still arrive on the target afterward.
	AfterFencingOf *Node
}

// A ParamCheck is a deferred comparison of a history entry's parameters with the configured ones.
// The scheduler runs it after the resources have been assigned to nodes.
type ParamCheck struct {
	Op   *etree.Element
	Rsc  *Resource
	Node *Node
	// LastFailure is true if the history entry records a failure, and false if it records an active
	// operation.
	LastFailure bool
}

// A FailedOp is a failed operation. Failures that are ignored are included.
type FailedOp struct {
	XML        *etree.Element
	Node       *Node
	Rsc        *Resource
	Key        string // operation_key, or the entry's ID if that is missing
	Task       string
	IntervalMS uint
	CallID     int
	Exit       ExitCode
	Status     ExecStatus
	Reason     string // exit-reason
}

// Settings are the inputs of Unpack that do not come from the CIB.
type Settings struct {
	Now time.Time
	// LocationOnly skips the status section, for callers that need only the configuration.
	LocationOnly bool
	Sanitized    bool
	// NoReconnect lists remote and guest nodes that the cluster must treat as lost if they are
	// disconnected, instead of reconnecting to them. It is a space-separated string rather than a
	// slice, so that Settings values can be compared with ==.
	NoReconnect string
}

// Unpack parses a CIB without modifying it. The caller must not modify the status section while the
// returned Cluster is in use.
func Unpack(root *etree.Element, set Settings) (*Cluster, error) {
	if root == nil || root.Tag != "cib" {
		return nil, ErrNotCIB
	}
	c := &Cluster{Root: normalize(privateCopy(schema.Current(root), !set.LocationOnly)), Now: set.Now, Sanitized: set.Sanitized}
	c.nodeNamed = map[string]*Node{}
	c.noReconnect = strings.Fields(set.NoReconnect)
	c.Quorate = value.True(document.Get(c.Root, "have-quorum"))
	config := document.Child(c.Root, "configuration")
	c.opDefaults = document.Child(config, "op_defaults")
	c.rscDefaults = document.Child(config, "rsc_defaults")
	c.resourcesXML = document.Child(config, "resources")
	c.statusXML = document.Child(c.Root, "status")
	c.unpackConfig(document.Child(config, "crm_config"))
	c.supplyExitCodes()
	c.states = indexStates(c.statusXML)
	c.unpackNodes(document.Child(config, "nodes"))
	c.unpackRemoteNodes(set.LocationOnly)
	c.unpackResources(set.LocationOnly)
	c.unpackTags(document.Child(config, "tags"))
	if !set.LocationOnly {
		c.extendHolderMaintenance()
		c.unpackStatus()
		c.completeNodeAttrs()
	}
	for _, r := range c.Resources {
		c.countInstances(r)
	}
	return c, nil
}

func indexStates(status *etree.Element) map[string]*etree.Element {
	states := map[string]*etree.Element{}
	for e := range document.Children(status, "node_state") {
		if name, ok := document.Lookup(e, "uname"); ok && states[name] == nil {
			states[name] = e
		}
	}
	return states
}

// privateCopy copies the parts of a CIB that unpacking may modify. The status section can be very large, so it is
// normally shared with the original. It is copied only if the caller needs the operation history and the section's
// parent pointers are wrong (see [hasReliableParents]).
func privateCopy(root *etree.Element, needsHistory bool) *etree.Element {
	cp := &etree.Element{Space: root.Space, Tag: root.Tag, Attr: slices.Clone(root.Attr)}
	for _, t := range root.Child {
		switch e, ok := t.(*etree.Element); {
		case !ok:
		case e.Tag == "status" && (!needsHistory || hasReliableParents(e)):
			cp.Child = append(cp.Child, e) // the element's parent is still the original document
		default:
			cp.AddChild(document.Clone(e))
		}
	}
	return cp
}

// hasReliableParents reports whether all descendants of e have correct parent pointers. Unpacking needs those
// pointers to get from a history entry to its siblings. They can be wrong in a document that was built with a
// [document.Draft], as the daemons' documents are.
func hasReliableParents(e *etree.Element) bool {
	return !slices.ContainsFunc(e.Child, func(t etree.Token) bool {
		child, isElement := t.(*etree.Element)
		return isElement && (child.Parent() != e || !hasReliableParents(child))
	})
}

func (c *Cluster) errorf(format string, args ...any) {
	c.Errors = appendOnce(c.Errors, fmt.Sprintf(format, args...))
}

func (c *Cluster) warnf(format string, args ...any) {
	c.Warnings = appendOnce(c.Warnings, fmt.Sprintf(format, args...))
}

// maxMessages limits the number of errors and of warnings that are recorded.
const maxMessages = 1000

func appendOnce(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	if len(list) >= maxMessages {
		return list
	}
	return append(list, s)
}

func (c *Cluster) addIntent(i Intent) {
	i.Managed = i.Rsc != nil && i.Rsc.Is(Managed)
	n := i.Node
	i.Offline = n != nil && !n.Online && (!n.IsGuest() || n.RemoteReset)
	switch i.Kind {
	case IntentStop:
		i.Rsc.stopIntended = true
		if i.Managed && i.Offline && !n.Unclean {
			defer c.FenceNode(n, "stop is unrunnable", false)
		}
	case IntentStopOptional:
		if !i.Rsc.stopIntended {
			return // no stop has been requested, so there is nothing to make optional
		}
	}
	c.Intents = append(c.Intents, i)
}

// ruleInput returns a context for evaluating configuration rules. The context holds the current
// time, but no node attributes.
func (c *Cluster) ruleInput() *rule.Input { return &rule.Input{Now: c.Now, Change: c.recheck} }

// countInstances adds a resource to the instance counts that status tools show.
func (c *Cluster) countInstances(r *Resource) {
	if r.Bundle != nil {
		for _, rep := range r.Bundle.Replicas {
			for _, k := range rep.Parts() {
				c.countInstances(k)
			}
		}
		return
	}
	if len(r.Children) > 0 {
		for _, k := range r.Children {
			c.countInstances(k)
		}
		return
	}
	if r.Is(Removed) && r.Role <= RoleStopped {
		return
	}
	c.Instances++
	if r.Disabled() {
		c.Disabled++
	}
	if r.Is(Blocked) {
		c.Blocked++
	}
}

func (c *Cluster) unpackTags(tags *etree.Element) {
	c.Tags = map[string][]string{}
	for t := range document.Children(tags, "tag") {
		id := document.ID(t)
		for ref := range document.Children(t, "obj_ref") {
			if o := document.ID(ref); id != "" && o != "" {
				c.Tags[id] = append(c.Tags[id], o)
			}
		}
	}
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m { // any order: the keys are sorted below
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}
