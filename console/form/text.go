// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
)

func (f *Form) text(src Source, q url.Values) error {
	shown := view.Shown(src.Picture.Root)
	conf := config.New(shown, nil)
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
	f.makeTextEditor(q, shown, "Configuration in crm shell syntax",
		conf.Text(objects, grammar.Style{IDs: true}), func(text string) (*etree.Element, error) {
			list, err := conf.ReadText(strings.NewReader(text))
			if err == nil {
				err = conf.Exchange(objects, list)
			}
			return conf.Root(), err
		})
	return nil
}

func (f *Form) xml(src Source, q url.Values) error {
	shown := view.Shown(src.Picture.Root)
	whole := document.Child(shown, "configuration")
	if whole == nil {
		return errors.New("your role does not allow reading the configuration")
	}
	f.Title = "Edit the configuration as XML"
	f.makeTextEditor(q, shown, "XML", string(document.Format(whole)), func(text string) (*etree.Element, error) {
		e, err := document.Parse([]byte(text))
		if err != nil {
			return nil, err
		}
		edited := &etree.Element{Tag: shown.Tag, Attr: shown.Attr}
		edited.AddChild(e)
		if faults := schema.Validate(edited, nil); len(faults) > 0 {
			return nil, fmt.Errorf("%s: %s", faults[0].Path, faults[0].Msg)
		}
		return edited, nil
	})
	return nil
}

// makeTextEditor turns f into a form with a single text field. The displayed text has its secrets
// masked. Saving the form does not overwrite the real secrets, because only the user's edits are
// merged into the configuration.
func (f *Form) makeTextEditor(q url.Values, shown *etree.Element, label, text string, read func(string) (*etree.Element, error)) {
	f.Intro += "Objects that you remove from the text are deleted. " +
		"Secrets are shown as " + records.Hidden + " and keep their values unless you replace them."
	unix := strings.NewReplacer("\r\n", "\n").Replace
	edited := shown
	field := &Field{Name: "text", Label: label, Value: text, Lines: true, Required: true, check: func(v string) (err error) {
		if q.Has("was:text") && unix(q.Get("was:text")) != text {
			return errors.New("Someone else changed this configuration after the page was loaded. Copy your edits and reload the page.")
		}
		edited, err = read(unix(v))
		return err
	}}
	f.Groups = []Group{{Title: "Configuration", Fields: []*Field{field}}}
	f.finish = func() error {
		// Apply the user's edits to the real configuration, and ignore merge conflicts.
		// Conflicts are expected, because the user edited a text in which the secrets were
		// masked.
		f.root, _ = merge.Diff(shown, edited).Apply(f.root)
		for nv := range document.All(f.root, "nvpair") {
			if document.Get(nv, "value") == records.Hidden {
				return fmt.Errorf("the hidden value of %s cannot be kept, because the entry was renamed or copied; "+
					"enter the secret again", document.ID(nv))
			}
		}
		return nil
	}
}
