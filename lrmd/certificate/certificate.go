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

// These constants name the operation parameters that carry a start certificate. The certificate is the evidence that a
// resource is not running on other nodes.
const (
	// Param holds the certificate in the format of [Certificate.String].
	Param = "CRM_meta_start_certificate"
	// RivalsParam holds the space-separated names of the nodes on which the resource must
	// not be running. An operation without this parameter needs no certificate.
	RivalsParam = "CRM_meta_start_rivals"
)

// A Kind is a reason to believe that a resource is not running on a node.
type Kind string

// These are the values of [Kind]. The comment on each constant describes what [Ground.Evidence] holds for that
// kind.
const (
	Stopped  Kind = "stopped"        // the call ID of the operation that stopped or migrated the resource
	Probed   Kind = "probe-negative" // the probe that found the resource stopped
	Fenced   Kind = "fenced"         // the fencing operation, if known
	NeverRan Kind = "never-ran"      // no evidence; the node has no history for the resource
	// LeaseExpired is used in clusters without fencing. It means that the node is lost, and that the deadline by which
	// the node had to stop its resources has passed.
	LeaseExpired Kind = "lease-expired"
	// Waived means that the configuration does not require proof, as with requires=quorum
	// or on-fail=ignore.
	Waived Kind = "waived"
	// Unpromoted means that the node's history shows no promoted instance. This kind of evidence permits a promotion on
	// another node, but not a start, because an unpromoted instance might be running.
	Unpromoted Kind = "unpromoted"
	// MayRun means that the resource might be running on the node. This kind never permits a start or a promotion.
	// [Ground.Evidence] names the operation that might have left the resource running.
	MayRun Kind = "may-run"
)

// A Ground is one entry of a [Certificate]. It states what is known about the resource on one node,
// and the evidence for that.
type Ground struct {
	Node     string
	Kind     Kind
	Evidence string
}

// A Certificate is the evidence that a resource can safely be started or promoted. It
// lists what is known about the resource on each other node.
type Certificate struct {
	Resource string
	Grounds  []Ground
}

// String formats the certificate, for example "web node2=stopped:17 node3=never-ran".
func (c Certificate) String() string {
	words := []string{c.Resource}
	for _, g := range c.Grounds {
		words = append(words, strings.TrimSuffix(url.QueryEscape(g.Node)+"="+string(g.Kind)+":"+g.Evidence, ":"))
	}
	return strings.Join(words, " ")
}

// Of returns an operation's certificate, or the zero value if there is none.
func Of(op lrmd.Op) Certificate {
	resource, rest, _ := strings.Cut(op.Params[Param], " ")
	c := Certificate{Resource: resource}
	for word := range strings.FieldsSeq(rest) {
		node, ground, _ := strings.Cut(word, "=")
		kind, evidence, _ := strings.Cut(ground, ":")
		node, _ = url.QueryUnescape(node) // an error yields "", which is not the name of any node
		c.Grounds = append(c.Grounds, Ground{node, Kind(kind), evidence})
	}
	return c
}

// Rivals formats a list of node names as the value of [RivalsParam].
func Rivals(nodes []string) string {
	words := make([]string, len(nodes))
	for i, n := range nodes {
		words[i] = url.QueryEscape(n)
	}
	return strings.Join(words, " ")
}

// Check returns an error unless the operation's certificate shows that the operation is
// safe to run.
func Check(op lrmd.Op) error {
	rivals, needed := op.Params[RivalsParam]
	if !needed || !slices.Contains([]string{"start", "promote", "migrate_to", "migrate_from"}, op.Action) {
		return nil
	}
	c := Of(op)
	if c.Resource != op.Resource {
		return fmt.Errorf("%s refused: the action carries no certificate to show that %s is stopped on all other nodes",
			op.Action, op.Resource)
	}
	grounds := []Kind{Stopped, Probed, Fenced, NeverRan, LeaseExpired, Waived}
	others, state := 0, "run" // others counts the other nodes on which the resource may be active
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
			return fmt.Errorf("%s refused: the certificate does not show the state of %s on node %s",
				op.Action, op.Resource, node)
		}
	}
	return nil
}
