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
	conf := config.New(f.root, nil)
	objects, id := conf.Objects(), q.Get("id")
	if o, ok := conf.Find(id); ok {
		objects = []grammar.Object{o}
	} else if id == grammar.FencingTopology {
		objects = nil
		f.Intro = "For example: fencing_topology node1: ipmi1 pdu-a,pdu-b. "
	} else if id != "" {
		return conf.Missing(id)
	}
	config.Sort(objects)
	f.Title = "Edit " + cmp.Or(id, "the configuration")
	f.makeTextEditor(q, "Configuration in crm shell syntax", conf.Text(objects, editorStyle), func(text string) (*etree.Element, error) {
		list, err := conf.ReadText(strings.NewReader(text))
		if err == nil {
			err = conf.Exchange(objects, list)
		}
		f.Warnings = conf.Warnings()
		return conf.Root(), err
	})
	return nil
}

func (f *Form) xml(_ Source, q url.Values) error {
	whole := document.Child(f.root, "configuration")
	if whole == nil {
		return errors.New("your role does not allow reading the configuration")
	}
	f.Title = "Edit the configuration as XML"
	f.makeTextEditor(q, "XML", grammar.XML(whole, editorStyle), func(text string) (*etree.Element, error) {
		e, err := grammar.ParseXML([]byte(text))
		if err != nil {
			return nil, err
		}
		edited := &etree.Element{Tag: f.root.Tag, Attr: f.root.Attr}
		edited.AddChild(e)
		outermost := slices.DeleteFunc(config.View(edited).Objects(), func(o grammar.Object) bool {
			return grammar.IsResource(o.Element.Parent())
		})
		if err := config.View(f.root).Unmask(outermost); err != nil {
			return nil, err
		}
		if faults := schema.Validate(edited, nil); len(faults) > 0 {
			return nil, fmt.Errorf("%s: %s", faults[0].Path, faults[0].Msg)
		}
		return edited, nil
	})
	return nil
}

// editorStyle formats text that masks secrets and can be read back.
var editorStyle = grammar.Style{IDs: true, Hide: sensitive.Named}

// makeTextEditor turns f into a form with a single text field. The function read converts the edited text to a CIB.
func (f *Form) makeTextEditor(q url.Values, label, text string, read func(string) (*etree.Element, error)) {
	f.Intro += "Objects that you remove from the text are deleted. " +
		"Secrets are shown as " + sensitive.Mask + " and keep their values unless you replace them."
	unix := strings.NewReplacer("\r\n", "\n").Replace
	edited := f.root
	field := &Field{Name: "text", Label: label, Value: text, Lines: true, Required: true, check: func(v string) (err error) {
		if q.Has("was:text") && unix(q.Get("was:text")) != text {
			return errors.New("Someone else changed this configuration after the page was loaded. Copy your edits and reload the page.")
		}
		edited, err = read(unix(v))
		return err
	}}
	f.Groups = []Group{{Title: "Configuration", Fields: []*Field{field}}}
	f.finish = func() error {
		f.root, _ = merge.Diff(f.root, edited).Apply(f.root) // this keeps the order of the unchanged objects
		return nil
	}
}
