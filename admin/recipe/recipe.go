// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
)

// A Recipe describes how to configure one kind of service.
type Recipe struct {
	Name, Short string
	Needs       string  // what must be set up on the nodes beforehand
	parts       []part  // the service itself, followed by its auxiliary resources
	settings    []Param // the parameters that only writeRelations reads
	// writeRelations writes the groups, clones and constraints that connect the recipe's primitives.
	// It is nil if the recipe creates nothing but one primitive.
	writeRelations func(*builder)
}

// A part is one of the primitives that a recipe creates.
type part struct {
	name     string // the prefix of its parameters; "" for the service itself
	suffix   string // appended to the service's ID to form this part's ID
	optional bool   // the part is omitted unless the user gives one of its parameters
	agent    string
	params   []Param
	derived  func(*builder) []string // computes additional parameters, as name=value
	ops      string
}

// A Param is a parameter of a recipe.
type Param struct {
	Name, Short, Default string
	Required             bool
}

// Find returns the recipe with the given name.
func Find(name string) (Recipe, error) {
	var names []string
	for _, r := range Scripts() {
		if r.Name == name {
			return r, nil
		}
		names = append(names, r.Name)
	}
	return Recipe{}, unknownNameError("service", name, names)
}

func unknownNameError(kind, name string, known []string) error {
	if near := nearest.Word(name, known); near != "" {
		return fmt.Errorf("unknown %s %s; did you mean %s?", kind, name, near)
	}
	if len(known) == 0 {
		return fmt.Errorf("unknown %s %s; expected none", kind, name)
	}
	return fmt.Errorf("unknown %s %s; expected one of %s", kind, name, strings.Join(known, ", "))
}

func (p part) key(param string) string { return strings.TrimPrefix(p.name+":"+param, ":") }

// Params returns the recipe's parameters. The names include any prefix, as in virtual-ip:ip.
func (r Recipe) Params() []Param {
	var list []Param
	for _, p := range r.parts {
		id := Param{Name: p.key("id"), Short: "the name of the resource", Required: p.name == ""}
		if p.name != "" {
			id.Short += "; the default is ID-" + p.suffix
		}
		list = append(list, id)
		for _, param := range p.params {
			param.Name = p.key(param.Name)
			if p.optional && param.Required {
				param.Required, param.Short = false, param.Short+"; required to add a "+p.name
			}
			list = append(list, param)
		}
	}
	return append(list, r.settings...)
}

// Values parses NAME=VALUE arguments and returns the values, keyed by the parameters' full names.
func (r Recipe) Values(args []string) (map[string]string, error) {
	var names []string
	for _, p := range r.Params() {
		names = append(names, p.Name)
	}
	values := map[string]string{}
	for _, a := range args {
		name, value, ok := strings.Cut(a, "=")
		if !ok || !quote.Plain(a) {
			return nil, fmt.Errorf("%s: expected NAME=VALUE on a single line, not %q", r.Name, a)
		}
		name = strings.TrimPrefix(name, r.Name+":")
		i := slices.IndexFunc(names, func(n string) bool { return n == name || strings.HasSuffix(n, ":"+name) })
		if i < 0 {
			return nil, fmt.Errorf("%s: %w", r.Name, unknownNameError("parameter", name, names))
		}
		values[names[i]] = value
	}
	return values, nil
}

// Render returns the configuration that the named recipe generates from NAME=VALUE arguments.
func Render(name string, args []string) (string, error) {
	r, err := Find(name)
	if err != nil {
		return "", err
	}
	b := &builder{ids: map[string]string{}}
	if b.values, err = r.Values(args); err != nil {
		return "", err
	}
	var wrong []error
	for _, p := range r.parts {
		if !p.optional || slices.ContainsFunc(p.params, func(param Param) bool { return b.values[p.key(param.Name)] != "" }) {
			wrong = append(wrong, b.primitive(p))
		}
	}
	for _, s := range r.settings {
		wrong = append(wrong, checkSetting(s, b.values[s.Name]))
	}
	if err := errors.Join(wrong...); err != nil {
		return "", err
	}
	if r.writeRelations != nil {
		r.writeRelations(b)
	}
	return b.text.String(), nil
}

type builder struct {
	values map[string]string
	ids    map[string]string // the IDs of the parts generated so far, by part name
	text   strings.Builder
}

func (b *builder) line(format string, args ...any) { fmt.Fprintf(&b.text, format+"\n", args...) }

func (b *builder) primitive(p part) error {
	id := Param{Name: "id", Short: "the name of the resource", Required: p.name == ""}
	wrong := []error{check(p, id, b.values[p.key("id")])}
	b.ids[p.name] = cmp.Or(b.values[p.key("id")], b.ids[""]+"-"+p.suffix)
	var pairs []string
	for _, param := range p.params {
		value := cmp.Or(b.values[p.key(param.Name)], param.Default)
		wrong = append(wrong, check(p, param, value))
		if value != "" {
			pairs = append(pairs, param.Name+"="+words.Quote(value))
		}
	}
	if p.derived != nil {
		pairs = append(pairs, p.derived(b)...)
	}
	if len(pairs) > 0 {
		pairs = slices.Insert(pairs, 0, "params")
	}
	b.line("primitive %s %s %s", b.ids[p.name], p.agent, strings.Join(append(pairs, p.ops), " "))
	return errors.Join(wrong...)
}

var validID = lazy.Regexp(`^[A-Za-z_][\w.-]*$`)

func check(p part, param Param, value string) error {
	_, noAddress := netip.ParseAddr(value)
	switch name := p.key(param.Name); {
	case value == "" && param.Required:
		return fmt.Errorf("%s is missing: %s", name, param.Short)
	case value == "":
	case param.Name == "id" && !validID().MatchString(value):
		return fmt.Errorf("%s: %q is not a valid ID; expected a letter followed by letters, digits, '_', '.' or '-'", name, value)
	case param.Name == "ip" && noAddress != nil:
		return fmt.Errorf("%s: %q is not an IP address; put the prefix length in cidr_netmask", name, value)
	case param.Name == "directory" && !strings.HasPrefix(value, "/"):
		return fmt.Errorf("%s: %q is not an absolute path", name, value)
	}
	return nil
}

// checkSetting checks the value of one of a recipe's settings. A setting is either a Boolean with a default, or an ID.
func checkSetting(s Param, text string) error {
	_, isSwitch := value.Bool(s.Default)
	_, isBool := value.Bool(text)
	switch {
	case text == "":
	case isSwitch && !isBool:
		return fmt.Errorf("%s: %q is neither true nor false", s.Name, text)
	case !isSwitch && !validID().MatchString(text):
		return fmt.Errorf("%s: %q is not a valid ID", s.Name, text)
	}
	return nil
}

// asGroup returns a writeRelations function that puts the named primitives into one group, in
// order.
func asGroup(parts ...string) func(*builder) {
	return func(b *builder) {
		var members []string
		for _, p := range parts {
			if id := b.ids[p]; id != "" {
				members = append(members, id)
			}
		}
		b.line("group g-%s %s", b.ids[""], strings.Join(members, " "))
	}
}

// asPromotableClone returns a function for a recipe's writeRelations field. The function wraps the recipe's main
// resource in a promotable clone. The argument follower names another primitive, such as an IP address, that must
// run on the same node as the promoted instance.
func asPromotableClone(meta, follower string) func(*builder) {
	return func(b *builder) {
		b.line("clone %s-clone %[1]s meta promotable=true notify=true %s", b.ids[""], meta)
		if id := b.ids[follower]; id != "" {
			b.line("colocation %s-with-promoted inf: %[1]s %s-clone:Promoted", id, b.ids[""])
			b.line("order %s-after-promote Mandatory: %s-clone:promote %[1]s:start", id, b.ids[""])
		}
	}
}

// asClone returns a function for a recipe's writeRelations field. The function wraps the recipe's main resource in
// a clone. The argument follower names another primitive, such as an IP address, that must run on the same node as
// an instance of the clone.
func asClone(follower string) func(*builder) {
	return func(b *builder) {
		b.line("clone %s-clone %[1]s", b.ids[""])
		b.line("colocation %s-with-%s inf: %[1]s %[2]s-clone", b.ids[follower], b.ids[""])
		b.line("order %s-after-%s Optional: %[2]s-clone %[1]s", b.ids[follower], b.ids[""])
	}
}
