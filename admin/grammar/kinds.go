// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Kind describes one kind of object: its syntax and its place in the configuration.
type Kind struct {
	Name    string
	Aliases []string
	Usage   string // the syntax of the arguments
	Short   string // a one-line description for the help
	Section string // the CIB section of such objects, or "" for an object that is a whole section
	// Rank is the position of this kind of object in the output of "show". If several kinds have the same rank,
	// their objects are sorted as a single list.
	Rank int

	least int      // the minimum number of arguments
	tags  []string // the names of its XML elements
	ends  []string // the keywords that end a list of name-value pairs
	read  func(*reader) (*etree.Element, error)
	write func(*writer, *etree.Element)
}

// resourceWords are the keywords that end an attribute set in a resource definition.
var resourceWords = []string{"params", "meta", "utilization", "operations", "op", "op_params", "op_meta"}

// The kinds table defines the configuration language. Objects are shown in the order of
// this table.
var kinds = []*Kind{
	{
		Name: "node", Section: "nodes", Short: "define a cluster node and its attributes",
		Usage: "[ID:] NAME[:TYPE] [attributes NAME=VALUE…] [utilization NAME=VALUE…]",
		least: 1, tags: []string{"node"}, ends: []string{"attributes", "utilization"}, read: readNode, write: writeNode,
	},
	{
		Name: "rsc_template", Section: "resources", Rank: 1, Short: "define settings that several primitives share",
		Usage: "ID [CLASS:[PROVIDER:]]TYPE [params …] [meta …] [utilization …] [op NAME …]…",
		least: 2, tags: []string{"template"}, ends: resourceWords, read: readPrimitive, write: writePrimitive,
	},
	{
		Name: "primitive", Aliases: []string{"resource"}, Section: "resources", Rank: 2, Short: "define a resource",
		Usage: "ID {[CLASS:[PROVIDER:]]TYPE|@TEMPLATE} [params NAME=VALUE…] [meta …] [utilization …] [op NAME ATTRIBUTE=VALUE…]…",
		least: 2, tags: []string{"primitive"}, ends: resourceWords, read: readPrimitive, write: writePrimitive,
	},
	{
		Name: "bundle", Section: "resources", Rank: 3, Short: "define a set of containers and the resource that runs in them",
		Usage: "ID {docker|podman} image=IMAGE [NAME=VALUE…] [network …] [storage storage-mapping …] [primitive RESOURCE] [meta …]",
		least: 2,
		tags:  []string{"bundle"},
		ends:  []string{"params", "meta", "network", "storage", "primitive"},
		read:  readBundle,
		write: writeBundle,
	},
	{
		Name: "group", Section: "resources", Rank: 4, Short: "define resources that run together and start in order",
		Usage: "ID RESOURCE… [params …] [meta …]",
		least: 2, tags: []string{"group"}, ends: resourceWords[:2], read: readCollection, write: writeCollection,
	},
	{
		Name: "ms", Aliases: []string{"master"}, Section: "resources", Rank: 5, Short: "define a promotable clone (deprecated form)",
		Usage: "ID RESOURCE [params …] [meta …]",
		least: 2, tags: []string{"master"}, ends: resourceWords[:2], read: readCollection, write: writeCollection,
	},
	{
		Name: "clone", Section: "resources", Rank: 6, Short: "run a resource on several nodes",
		Usage: "ID RESOURCE [params …] [meta …]",
		least: 2, tags: []string{"clone"}, ends: resourceWords[:2], read: readCollection, write: writeCollection,
	},
	{
		Name: "tag", Section: "tags", Rank: 7, Short: "define a name for a set of objects", Usage: "ID OBJECT…",
		least: 2, tags: []string{"tag"}, read: readTag, write: writeTag,
	},
	{
		Name: "location", Section: "constraints", Rank: 8, Short: "constrain the nodes on which a resource runs",
		Usage: "ID {RESOURCE|/PATTERN/|{ RESOURCE… }} [role=ROLE] [resource-discovery=HOW] {SCORE: NODE|rule [SCORE:] EXPRESSION…}",
		least: 2, tags: []string{"rsc_location"}, read: readLocation, write: writeLocation,
	},
	{
		Name:    "colocation",
		Aliases: []string{"collocation"},
		Section: "constraints",
		Rank:    8,
		Short:   "keep resources on the same node, or apart",
		Usage:   "ID SCORE: RESOURCE[:ROLE] WITH[:ROLE]… [node-attribute=NAME]",
		least:   2, tags: []string{"rsc_colocation"}, read: readColocation, write: writeColocation,
	},
	{
		Name: "order", Section: "constraints", Rank: 8, Short: "constrain the order in which resources start and stop",
		Usage: "ID [Mandatory:|Optional:|Serialize:] FIRST[:ACTION] THEN[:ACTION]… [symmetrical=BOOL]",
		least: 2, tags: []string{"rsc_order"}, read: readOrder, write: writeOrder,
	},
	{
		Name: "rsc_ticket", Section: "constraints", Rank: 9, Short: "run resources only at the site that holds a ticket",
		Usage: "ID TICKET: RESOURCE[:ROLE]… [loss-policy=stop|demote|fence|freeze]",
		least: 2, tags: []string{"rsc_ticket"}, read: readTicket, write: writeTicket,
	},
	{
		Name: FencingTopology, Rank: 9, Short: "define which devices fence each node, and in which order",
		Usage: "[{NODE:|attr:NAME=VALUE|pattern:REGEX}] DEVICE[,DEVICE…]…",
		tags:  []string{"fencing-topology"}, read: readTopology, write: writeTopology,
	},
	{
		Name: "property", Section: "crm_config", Rank: 10, Short: "set cluster properties", Usage: "[SET:] [rule …] NAME=VALUE…",
		least: 1, tags: []string{"cluster_property_set"}, read: readProperties, write: writeProperties,
	},
	{
		Name:    "rsc_defaults",
		Section: "rsc_defaults",
		Rank:    11,
		Short:   "set default meta attributes for resources",
		Usage:   "[SET:] [rule …] NAME=VALUE…",
		least:   1, tags: []string{"meta_attributes"}, read: readProperties, write: writeProperties,
	},
	{
		Name:    "op_defaults",
		Section: "op_defaults",
		Rank:    12,
		Short:   "set default attributes for operations",
		Usage:   "[SET:] [rule …] NAME=VALUE…",
		least:   1, tags: []string{"meta_attributes"}, read: readProperties, write: writeProperties,
	},
	{
		Name: "role", Section: "acls", Rank: 13, Short: "define permissions on parts of the configuration",
		Usage: "ID {read|write|deny} {xpath:PATH|ref:ID|type:ELEMENT|cib|node|property|meta:ID…}…",
		least: 2, tags: []string{"acl_role"}, read: readRole, write: writeRole,
	},
	{
		Name: "acl_target", Section: "acls", Rank: 14, Short: "assign roles to a user", Usage: "USER ROLE…",
		least: 2, tags: []string{"acl_target"}, read: readTarget, write: writeTarget,
	},
	{
		Name: "acl_group", Section: "acls", Rank: 14, Short: "assign roles to a group of users", Usage: "GROUP ROLE…",
		least: 2, tags: []string{"acl_group"}, read: readTarget, write: writeTarget,
	},
	{
		Name:    "user",
		Section: "acls",
		Rank:    14,
		Short:   "define the permissions of a user (schemas before 2.0)",
		Usage:   "USER {role:ROLE…|read|write|deny …}",
		least:   2, tags: []string{"acl_user"}, read: readUser, write: writeUser,
	},
	{
		Name: "alert", Section: "alerts", Rank: 15, Short: "define a program to notify of cluster events",
		Usage: "ID PATH [attributes …] [meta …] [select {nodes|fencing|resources|attributes { NAME… }}…] [to RECIPIENT]…",
		least: 2,
		tags:  []string{"alert"},
		ends:  []string{"attributes", "meta", "select", "to", "}"},
		read:  readAlert,
		write: writeAlert,
	},
}

// Lookup finds a kind by its name or alias, ignoring case.
func Lookup(name string) (*Kind, bool) {
	i := slices.IndexFunc(kinds, func(k *Kind) bool {
		same := func(n string) bool { return strings.EqualFold(n, name) }
		return same(k.Name) || slices.ContainsFunc(k.Aliases, same)
	})
	if i < 0 {
		return nil, false
	}
	return kinds[i], true
}

// Kinds lists the kinds of objects in the order in which they are shown.
func Kinds() []*Kind { return slices.Clone(kinds) }

// Names lists the names of the kinds.
func Names() []string {
	out := make([]string, len(kinds))
	for i, k := range kinds {
		out[i] = k.Name
	}
	return out
}

// ObjectOf wraps an XML element in an Object. The result has a nil Kind if no crm command defines such
// an element.
//
// The second argument is the name of the CIB section that contains the element. If it is empty, the tag of the
// element's parent is used. The section is needed to classify a meta_attributes element, which can belong to
// either rsc_defaults or op_defaults.
func ObjectOf(e *etree.Element, section string) Object {
	if section == "" && e.Parent() != nil {
		section = e.Parent().Tag
	}
	o := Object{Element: e, ID: document.ID(e)}
	for _, k := range kinds {
		if slices.Contains(k.tags, e.Tag) && (e.Tag != "meta_attributes" || k.Section == section) {
			o.Kind = k
			break
		}
	}
	if e.Tag == "fencing-topology" {
		o.ID = FencingTopology
	}
	return o
}
