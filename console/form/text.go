// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/sensitive"
)

func (f *Form) text(_ Source, q url.Values) error {
	id := q.Get("id")
	selection := func(conf *config.Config) []grammar.Object {
		objects := conf.Objects()
		if o, ok := conf.Find(id); ok {
			objects = []grammar.Object{o}
		} else if id != "" {
			objects = nil
		}
		config.Sort(objects)
		return objects
	}
	current := config.View(f.root)
	if _, ok := current.Find(id); !ok && id == grammar.FencingTopology {
		f.Intro = "For example: fencing_topology node1: ipmi1 pdu-a,pdu-b. "
	} else if !ok && id != "" {
		return current.Missing(id)
	}
	f.Title = "Edit " + cmp.Or(id, "the configuration")
	f.makeTextEditor(q, "Configuration in crm shell syntax", current.Text(selection(current), editorStyle),
		func(conf *config.Config, text string) error {
			list, err := conf.ReadText(strings.NewReader(text))
			if err != nil {
				return err
			}
			return conf.Exchange(selection(conf), list)
		})
	return nil
}

func (f *Form) xml(_ Source, q url.Values) error {
	whole := document.Child(f.root, "configuration")
	if whole == nil {
		return errors.New("your role does not allow reading the configuration")
	}
	f.Title = "Edit the configuration as XML"
	f.makeTextEditor(q, "XML", grammar.XML(whole, editorStyle), func(conf *config.Config, text string) error {
		e, err := grammar.ParseXML([]byte(text))
		if err != nil {
			return err
		}
		edited := &etree.Element{Tag: f.root.Tag, Attr: f.root.Attr}
		edited.AddChild(e)
		outermost := slices.DeleteFunc(config.View(edited).Objects(), func(o grammar.Object) bool {
			return grammar.IsResource(o.Element.Parent())
		})
		if err := conf.Unmask(outermost); err != nil {
			return err
		}
		if faults := schema.Validate(edited, nil); len(faults) > 0 {
			return fmt.Errorf("%s: %s", faults[0].Path, faults[0].Msg)
		}
		conf.SetConfiguration(edited)
		return nil
	})
	return nil
}

// editorStyle formats text that masks secrets and can be read back.
var editorStyle = grammar.Style{IDs: true, Hide: sensitive.Named}

// makeTextEditor turns f into a form with a single text field. The function load applies a text to a configuration.
func (f *Form) makeTextEditor(q url.Values, label, text string, load func(*config.Config, string) error) {
	f.Intro += "Objects that you remove from the text are deleted, except for nodes. " +
		"Secrets are shown as " + sensitive.Mask + " and keep their values unless you replace them."
	unix := strings.NewReplacer("\r\n", "\n").Replace
	edited := f.root
	field := &Field{Name: "text", Label: label, Value: text, Lines: true, Required: true, check: func(v string) error {
		seen := config.New(f.root, nil)
		if was := unix(q.Get("was:text")); q.Has("was:text") && was != text && load(seen, was) != nil {
			return errors.New("Someone else changed this configuration after the page was loaded. " + reloadAdvice)
		}
		conf := config.New(seen.Root(), nil)
		if err := load(conf, unix(v)); err != nil {
			return err
		}
		conf.KeepNodes()
		f.Warnings = append(conf.Warnings(), conf.Notes()...)
		next, err := merge.Diff(seen.Root(), conf.Root()).Apply(f.root)
		if err != nil {
			return fmt.Errorf("Someone else changed this after the page was loaded: %w. %s", err, reloadAdvice)
		}
		edited = next
		return nil
	}}
	f.Groups = []Group{{Title: "Configuration", Fields: []*Field{field}}}
	f.finish = func() error {
		f.root = edited
		return nil
	}
}
