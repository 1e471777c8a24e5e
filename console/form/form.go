// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/quote"
)

// A Field is one input of a form.
type Field struct {
	Name, Label, Help       string
	Value, Default          string
	Choices                 []string // the allowed values
	Required, Secret, Lines bool
	Problem                 string
	// Seal stands for a secret's current value, so that the form can tell whether it has changed.
	Seal string

	changed bool
	// overtaken describes a change that somebody else has made to the field since the page was loaded, or is "".
	overtaken string
	check     func(string) error
	set       func(string)
}

// A Group is a set of fields under one heading.
type Group struct {
	Title           string
	Folded, Compact bool
	Fields          []*Field
}

// A Form creates or edits one part of the configuration.
type Form struct {
	Title, Intro string
	Section      string // the CIB section that the user must be allowed to write
	Creates      bool   // the form adds a permanent object
	Groups       []Group
	Warnings     []string // parts of the input that look like mistakes, but do not prevent the change

	root   *etree.Element // the copy of the configuration that the form edits
	finish func() error
	// isOneObject is set if all fields belong to one object. Otherwise each field is a setting of its own.
	isOneObject bool
}

// A Source holds the data from which forms are built.
type Source struct {
	Picture  *view.Picture
	Describe func(agent string) (metadata.Agent, error) // takes a name such as ocf:heartbeat:IPaddr2
	// SealKey is a random text that keeps a user from guessing a secret by its [Field.Seal].
	SealKey string
}

// Open returns the form named by the query parameter "form", filled in with the query's values.
func Open(src Source, q url.Values) (*Form, error) {
	build := map[string]func(*Form, Source, url.Values) error{
		"resource": (*Form).resource, "new": (*Form).newResource, "recipe": (*Form).recipe, "options": (*Form).options,
		"node": (*Form).node, "text": (*Form).text, "xml": (*Form).xml, "object": (*Form).object,
	}[q.Get("form")]
	if build == nil {
		return nil, fmt.Errorf("unknown form %q", q.Get("form"))
	}
	f := &Form{Section: "resources", root: view.Configuration(src.Picture.Root)}
	if err := build(f, src, q); err != nil {
		return nil, err
	}
	f.Groups = slices.DeleteFunc(f.Groups, func(g Group) bool { return len(g.Fields) == 0 })
	for _, field := range f.Fields() {
		field.fill(q, f.Creates, src.SealKey)
	}
	f.refuseOvertaken()
	return f, nil
}

const reloadAdvice = "Copy your edits and reload the page."

// refuseOvertaken marks the edited fields whose object has changed since the page was loaded.
func (f *Form) refuseOvertaken() {
	var all []string
	for _, field := range f.Fields() {
		if field.overtaken != "" {
			all = append(all, field.overtaken)
		}
	}
	for _, field := range f.Fields() {
		difference := field.overtaken
		if f.isOneObject {
			difference = strings.Join(all, ", ")
		}
		if field.changed && difference != "" {
			field.Problem = "Someone else changed this after the page was loaded: " + difference + ". " + reloadAdvice
		}
	}
}

func seal(key, value string) string {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(value))
	return hex.EncodeToString(mac.Sum(nil))
}

// difference compares the field's current value with the one that the page showed.
func (f *Field) difference(q url.Values) string {
	was := q.Get("was:" + f.Name)
	switch {
	case f.Lines: // a text editor compares the objects in the text
	case q.Has("was:"+f.Name) && was != f.Value:
		return fmt.Sprintf("%s is now %q instead of %q", f.Label, f.Value, was)
	case q.Has("seal:"+f.Name) && q.Get("seal:"+f.Name) != f.Seal:
		return f.Label + " has a new value"
	}
	return ""
}

// Fields lists the fields of all groups.
func (f *Form) Fields() []*Field {
	var all []*Field
	for _, g := range f.Groups {
		all = append(all, g.Fields...)
	}
	return all
}

// Apply returns the configuration with the change applied. It must be called at most once.
func (f *Form) Apply() (*etree.Element, error) {
	for _, field := range f.Fields() {
		if field.Problem != "" {
			return nil, fmt.Errorf("%s: %s", field.Label, field.Problem)
		}
		if field.changed && field.set != nil {
			field.set(field.Value)
		}
	}
	if f.finish != nil {
		if err := f.finish(); err != nil {
			return nil, err
		}
	}
	return f.root, nil
}

func (f *Field) fill(q url.Values, creates bool, sealKey string) {
	switch {
	case f.Secret && f.Value != "":
		f.Value, f.Seal = records.Hidden, seal(sealKey, f.Value)
	case !f.Lines:
		f.Value = quote.Line(f.Value)
	}
	// Add the current value to the choices if it is missing. For example, the CIB may say "on"
	// while the choices are "true" and "false".
	if f.Choices != nil && !slices.Contains(f.Choices, f.Value) {
		f.Choices = append([]string{f.Value}, f.Choices...)
	}
	if !creates {
		f.overtaken = f.difference(q)
	}
	was := f.Value
	if q.Has("was:" + f.Name) {
		was = q.Get("was:" + f.Name)
	}
	if q.Has(f.Name) {
		f.Value = q.Get(f.Name)
	}
	f.changed = creates || f.Value != was
	if !f.changed {
		return
	}
	if !f.Secret {
		f.Value = strings.TrimSpace(f.Value)
	}
	var err error
	switch {
	case f.Value == "" && f.Required:
		err = errors.New("This field is required.")
	case f.Value == "":
	case f.Secret && strings.Contains(f.Value, records.Hidden):
		err = errors.New("Clear the field, then type the new secret.")
	case f.Value == records.Hidden:
		err = errors.New("This field is not a secret, so asterisks cannot stand for its value. Type the value.")
	case f.check != nil:
		err = f.check(f.Value)
	case f.Choices != nil && !slices.Contains(f.Choices, f.Value):
		err = errors.New("Choose a value from the list.")
	}
	if err != nil {
		f.Problem = err.Error()
	}
}

// bindPair makes a form field read and write an nvpair of the owner element. Attribute sets with
// rules are ignored; the user can change those only in the text editor.
func (f *Form) bindPair(field *Field, owner *etree.Element, tag string, names ...string) *Field {
	var nv *etree.Element
	for _, set := range plainSets(owner, tag) {
		for _, name := range names {
			nv = cmp.Or(nv, document.ChildWith(set, "nvpair", "name", name))
		}
	}
	if nv != nil { // if several attribute sets define this name, edit the nvpair that takes precedence
		set, deciding := rule.PrecedenceOf(f.root, owner, tag).Unconditional().Source(document.Get(nv, "name"))
		if slices.Contains(plainSets(owner, tag), set) && deciding.Parent() == set {
			nv = deciding
		}
	}
	field.Value = document.Get(nv, "value")
	field.Secret = field.Secret || secret.Named(field.Label)
	field.set = func(v string) {
		switch {
		case nv != nil && v == "":
			nv.Parent().RemoveChild(nv)
		case nv != nil:
			document.Set(nv, "value", v)
		case v != "":
			f.addPair(owner, tag, field.Label, v)
		}
	}
	return field
}

func (f *Form) addPair(owner *etree.Element, tag, name, v string) {
	usual := cmp.Or(map[string]string{"crm_config": "cib-bootstrap-options", "node": "nodes-" + document.ID(owner)}[owner.Tag],
		cmp.Or(document.ID(owner), owner.Tag)+"-"+tag)
	home := attrs.SetForNewPair(f.root, owner, tag, notInID.ReplaceAllString(usual, "."), name, owner.Tag != "crm_config")
	set := document.ChildWith(owner, tag, "id", document.ID(home))
	if set == nil {
		set = home
		owner.AddChild(set)
	}
	document.Add(set, "nvpair", "id", f.freeID(document.ID(set)+"-"+name), "name", name, "value", v)
}

func plainSets(owner *etree.Element, tag string) []*etree.Element {
	return slices.DeleteFunc(slices.Collect(document.Children(owner, tag)), func(set *etree.Element) bool {
		return document.Child(set, "rule") != nil || document.ID(set) == ""
	})
}

// addRemainingFields appends a form field for each nvpair of the owner element, unless the list already has a
// field for that nvpair. It returns the extended list.
func (f *Form) addRemainingFields(known []*Field, prefix string, owner *etree.Element, tag string) []*Field {
	for _, set := range plainSets(owner, tag) {
		for nv := range document.Children(set, "nvpair") {
			name := document.Get(nv, "name")
			if name != "" && quote.Plain(name) && !slices.ContainsFunc(known, func(k *Field) bool { return k.Label == name }) {
				known = append(known, f.bindPair(&Field{Name: prefix + name, Label: name}, owner, tag, name))
			}
		}
	}
	return known
}

var notInID = regexp.MustCompile(`[^A-Za-z0-9_.-]`)

func (f *Form) freeID(want string) string {
	want = notInID.ReplaceAllString(want, ".")
	id := want
	for n := 2; document.ByID(f.root, "", id) != nil; n++ {
		id = want + "-" + strconv.Itoa(n)
	}
	return id
}

// splitVisible divides form fields into those that are visible and those that are initially
// collapsed. Required fields come first in the visible list.
func splitVisible(fields []*Field) (shown, rest []*Field) {
	var set []*Field
	for _, f := range fields {
		switch {
		case f.Required:
			shown = append(shown, f)
		case f.Value != "":
			set = append(set, f)
		default:
			rest = append(rest, f)
		}
	}
	return append(shown, set...), rest
}
