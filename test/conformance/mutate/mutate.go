// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package mutate

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// DefaultSteps is the default maximum number of changes for one seed.
const DefaultSteps = 4

// maxTries limits the attempts to find a random mutation that is applicable to the CIB.
const maxTries = 40

// A Kind is one type of change to a CIB.
type Kind struct {
	Name string
	// apply makes the change and describes it. It returns "" if the change is not applicable.
	apply func(s *state) string
}

// Kinds returns all kinds of change.
func Kinds() []Kind {
	return slices.Concat(nodeKinds, stateKinds, optionKinds, resourceKinds, collectiveKinds, operationKinds,
		constraintKinds, setKinds, ruleKinds, historyKinds, failureKinds, remoteKinds)
}

// A Change describes a modification that was made.
type Change struct {
	Kind string
	What string // the affected object and the new value
}

func (c Change) String() string { return c.Kind + " " + c.What }

// Mutate makes at least one and at most maxSteps changes to a CIB. The seed determines the changes.
// Generated timestamps are relative to the given time.
//
// The last argument is an optional mask for minimizing a failing case. If it is not nil, change i
// is applied only if keep[i] is true.
func Mutate(root *etree.Element, seed uint64, maxSteps int, now time.Time, keep []bool) []Change {
	first := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // repeatable on purpose
	kinds := Kinds()
	var out []Change
	for i := range 1 + first.IntN(maxSteps) {
		if keep != nil && (i >= len(keep) || !keep[i]) {
			continue
		}
		s := newState(root, rand.New(rand.NewPCG(seed, uint64(i)+1)), now, i) //nolint:gosec // repeatable on purpose
		for range maxTries {
			k := kinds[s.IntN(len(kinds))]
			if what := k.apply(s); what != "" {
				out = append(out, Change{Kind: k.Name, What: what})
				break
			}
		}
	}
	return out
}

// One makes a single change of the named kind to a CIB. It returns false if no such change is applicable to the
// CIB.
func One(root *etree.Element, kind string, seed uint64, now time.Time) (Change, bool) {
	s := newState(root, rand.New(rand.NewPCG(seed, 1)), now, 0) //nolint:gosec // repeatable on purpose
	for _, k := range Kinds() {
		if k.Name == kind {
			what := k.apply(s)
			return Change{Kind: kind, What: what}, what != ""
		}
	}
	return Change{}, false
}

// state holds a CIB that is being modified.
type state struct {
	*rand.Rand

	root, config, options, nodes, resources, constraints, status *etree.Element

	now    time.Time
	prefix string
	taken  map[string]bool // IDs that were used by earlier changes
	ids    int
}

func newState(root *etree.Element, r *rand.Rand, now time.Time, step int) *state {
	s := &state{Rand: r, root: root, now: now, prefix: fmt.Sprintf("mut%d-", step), taken: map[string]bool{}}
	for e := range document.All(root, "") {
		if id := document.ID(e); strings.HasPrefix(id, s.prefix) {
			s.taken[id] = true
		}
	}
	s.config = ensure(root, "configuration")
	s.options = ensure(s.config, "crm_config")
	s.nodes = ensure(s.config, "nodes")
	s.resources = ensure(s.config, "resources")
	s.constraints = ensure(s.config, "constraints")
	s.status = ensure(root, "status")
	return s
}

// ensure returns the child with the given tag, creating it if necessary.
func ensure(e *etree.Element, tag string) *etree.Element {
	if k := document.Child(e, tag); k != nil {
		return k
	}
	return document.Add(e, tag)
}

// ensureID returns the child of e with the given tag. If that child is missing, ensureID creates it
// with a unique ID.
func (s *state) ensureID(e *etree.Element, tag string) *etree.Element {
	if k := document.Child(e, tag); k != nil {
		return k
	}
	return document.Add(e, tag, "id", s.id())
}

// ensureFirstChild returns the child element with the given tag. If there is none, it inserts one as
// the first child.
func (s *state) ensureFirstChild(e *etree.Element, tag string) *etree.Element {
	if k := document.Child(e, tag); k != nil {
		return k
	}
	k := document.New(tag, "id", s.id())
	e.InsertChildAt(0, k)
	return k
}

// id returns a new unique ID.
func (s *state) id() string {
	for {
		s.ids++
		if id := s.prefix + strconv.Itoa(s.ids); !s.taken[id] {
			return id
		}
	}
}

// pick returns a random element of list, or the zero value if the list is empty.
func pick[T any](s *state, list []T) T {
	var none T
	if len(list) == 0 {
		return none
	}
	return list[s.IntN(len(list))]
}

// oneOf returns one of its arguments at random.
func (s *state) oneOf(words ...string) string { return pick(s, words) }

func (s *state) chance(percent int) bool { return s.IntN(100) < percent }

// descendants returns the descendants of e that have the given tag.
func descendants(e *etree.Element, tag string) []*etree.Element {
	return slices.Collect(document.All(e, tag))
}

func children(e *etree.Element, tag string) []*etree.Element {
	return slices.Collect(document.Children(e, tag))
}

// primitives returns all configured primitives.
func (s *state) primitives() []*etree.Element { return descendants(s.resources, "primitive") }

var resourceTags = []string{"primitive", "group", "clone", "master", "bundle"}

// anyResources returns all configured resources of any variant.
func (s *state) anyResources() []*etree.Element {
	var out []*etree.Element
	for e := range document.All(s.resources, "") {
		if slices.Contains(resourceTags, e.Tag) {
			out = append(out, e)
		}
	}
	return out
}

// resourceID returns the ID of a random resource, or occasionally an ID that does not exist.
func (s *state) resourceID() string {
	if s.chance(2) {
		return "no-such-resource"
	}
	return document.ID(pick(s, s.anyResources()))
}

// topID returns the ID of a random resource, usually a top-level one.
func (s *state) topID() string {
	var top []*etree.Element
	for e := range document.Children(s.resources, "") {
		if slices.Contains(resourceTags, e.Tag) {
			top = append(top, e)
		}
	}
	if s.chance(30) {
		return s.resourceID()
	}
	return document.ID(pick(s, top))
}

// nodeName returns the name of a random node, or occasionally a name that does not exist.
func (s *state) nodeName() string {
	if s.chance(2) {
		return "no-such-node"
	}
	return document.Get(pick(s, children(s.nodes, "node")), "uname")
}

func (s *state) nodeStates() []*etree.Element { return children(s.status, "node_state") }

func (s *state) score() string {
	return s.oneOf("INFINITY", "-INFINITY", "0", "1", "-1", "10", "100", "-100", "500", "1000", "-1000", "999999",
		"+INFINITY", "2000000")
}

func (s *state) role() string {
	return s.oneOf("Promoted", "Unpromoted", "Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave")
}

// randomPastTime returns a random time in the past as a Unix timestamp.
func (s *state) randomPastTime() string {
	back := pick(s, []int64{0, 1, 5, 30, 59, 60, 61, 119, 120, 300, 600, 3600, 86400, 31536000})
	return strconv.FormatInt(s.now.Unix()-back, 10)
}

// setPair sets an nvpair in an attribute set of the owner element. It picks a random attribute set that has the given
// tag, such as meta_attributes.
func (s *state) setPair(owner *etree.Element, tag, name, value string) string {
	sets := children(owner, tag)
	set := pick(s, sets)
	if set == nil {
		set = s.ensureFirstChild(owner, tag)
	}
	if set.SelectAttr("id-ref") != nil {
		return ""
	}
	if p := document.ChildWith(set, "nvpair", "name", name); p != nil && s.chance(90) {
		if document.Get(p, "value") == value {
			return ""
		}
		document.Set(p, "value", value)
		document.Unset(p, "id-ref")
		if document.ID(p) == "" {
			document.Set(p, "id", s.id())
		}
	} else {
		document.Add(set, "nvpair", "id", s.id(), "name", name, "value", value)
	}
	return document.ID(owner) + " " + tag + " " + name + "=" + value
}

// dropPair removes a random nvpair from the owner element. It considers only the attribute sets that have the given
// tag, such as meta_attributes.
func (s *state) dropPair(owner *etree.Element, tag string) string {
	var pairs []*etree.Element
	for _, set := range children(owner, tag) {
		pairs = append(pairs, children(set, "nvpair")...)
	}
	p := pick(s, pairs)
	if p == nil {
		return ""
	}
	p.Parent().RemoveChild(p)
	return document.ID(owner) + " " + tag + " " + document.Get(p, "name")
}

func remove(e *etree.Element) string {
	if e == nil || e.Parent() == nil {
		return ""
	}
	e.Parent().RemoveChild(e)
	return e.Tag + " " + document.ID(e) + document.Get(e, "uname")
}

// schemaAtLeast reports whether the CIB's schema is at least version major.minor.
func (s *state) schemaAtLeast(major, minor int) bool {
	v, ok := strings.CutPrefix(document.Get(s.root, "validate-with"), "pacemaker-")
	if !ok {
		return false
	}
	a, b, _ := strings.Cut(v, ".")
	x, _ := strconv.Atoi(a)
	y, _ := strconv.Atoi(b)
	return x > major || x == major && y >= minor
}
