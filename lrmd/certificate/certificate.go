// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package certificate

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/lrmd"
)

// The parameters of a start.
const (
	// Param is the certificate, as [Certificate.String] writes it.
	Param = "CRM_meta_start_certificate"
	// RivalsParam lists the nodes on which the resource must not run, parted by blanks. A start
	// without it needs no certificate.
	RivalsParam = "CRM_meta_start_rivals"
)

// A Kind is how it is known that a resource does not run on a node.
type Kind string

// The kinds, with their evidence.
const (
	Stopped  Kind = "stopped"        // the call that stopped it, or moved it away
	Probed   Kind = "probe-negative" // the call that did not find it
	Fenced   Kind = "fenced"         // the fencing operation, where it is known
	NeverRan Kind = "never-ran"      // the node has no record of it
	// LeaseExpired is for clusters without fencing: the node is lost, and its time to stop is over.
	LeaseExpired Kind = "lease-expired"
	// Waived is the configuration's word, as by requires=quorum or on-fail=ignore.
	Waived Kind = "waived"
	// Unpromoted is a ground for promotions only: no record leaves an instance promoted there.
	Unpromoted Kind = "unpromoted"
	// MayRun is no ground; its evidence is the operation that left the resource so.
	MayRun Kind = "may-run"
)

// A Ground is what is known of one node.
type Ground struct {
	Node     string
	Kind     Kind
	Evidence string
}

// A Certificate is for one resource.
type Certificate struct {
	Resource string
	Grounds  []Ground
}

// String returns the form "web node2=stopped:17 node3=never-ran".
func (c Certificate) String() string {
	words := []string{c.Resource}
	for _, g := range c.Grounds {
		words = append(words, strings.TrimSuffix(url.QueryEscape(g.Node)+"="+string(g.Kind)+":"+g.Evidence, ":"))
	}
	return strings.Join(words, " ")
}

// Of returns the certificate of an operation; the zero value where it has none.
func Of(op lrmd.Op) Certificate {
	resource, rest, _ := strings.Cut(op.Params[Param], " ")
	c := Certificate{Resource: resource}
	for word := range strings.FieldsSeq(rest) {
		node, ground, _ := strings.Cut(word, "=")
		kind, evidence, _ := strings.Cut(ground, ":")
		node, _ = url.QueryUnescape(node) // "" is no rival's name
		c.Grounds = append(c.Grounds, Ground{node, Kind(kind), evidence})
	}
	return c
}

// Rivals returns the value of [RivalsParam] for nodes.
func Rivals(nodes []string) string {
	words := make([]string, len(nodes))
	for i, n := range nodes {
		words[i] = url.QueryEscape(n)
	}
	return strings.Join(words, " ")
}

// Check returns why an operation must not run, or nil.
func Check(op lrmd.Op) error {
	rivals, needed := op.Params[RivalsParam]
	if !needed || !slices.Contains([]string{"start", "promote", "migrate_to", "migrate_from"}, op.Action) {
		return nil
	}
	c := Of(op)
	if c.Resource != op.Resource {
		return fmt.Errorf("%s refused: no certificate says that %s runs nowhere else", op.Action, op.Resource)
	}
	grounds := []Kind{Stopped, Probed, Fenced, NeverRan, LeaseExpired, Waived}
	others, state := 0, "run" // how many other nodes may be in that state
	if op.Action == "promote" {
		limit, _ := strconv.Atoi(op.Params["CRM_meta_promoted_max"])
		grounds, others, state = append(grounds, Unpromoted), max(limit-1, 0), "be promoted"
	}
	named := map[string]bool{}
	for _, g := range c.Grounds {
		if !slices.Contains(grounds, g.Kind) {
			others--
		}
		if others < 0 {
			return fmt.Errorf("%s refused: %s may %s on %s (%s)", op.Action, op.Resource, state, g.Node, g.Evidence)
		}
		named[strings.ToLower(url.QueryEscape(g.Node))] = true
	}
	for node := range strings.FieldsSeq(rivals) {
		if !named[strings.ToLower(node)] {
			return fmt.Errorf("%s refused: the certificate of %s says nothing of %s", op.Action, op.Resource, node)
		}
	}
	return nil
}
