// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package optionlist

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
)

// A List describes one output of --list-options=NAME, such as the list of cluster options.
type List struct {
	Name string // cluster, fencing or primitive
	kind options.Kind

	agent, title, text string
}

// These are the lists that --list-options accepts.
var (
	Cluster = List{
		"cluster", options.OfCluster, "cluster-options", "Cluster options",
		"Options of the whole cluster, also called properties. They are set in cluster_property_set elements of the section crm_config.",
	}
	Fencing = List{
		"fencing", options.OfDevice, "fence-attributes", "Common parameters of fence devices",
		"Parameters common to all fence devices. They are interpreted by the cluster, not by the fence agent.",
	}
	Primitive = List{
		"primitive", options.OfPrimitive, "primitive-meta", "Meta-attributes of primitives",
		"Options of a single resource, set in its meta_attributes.",
	}
)

// OfResource lists the kinds of options that can be set as meta attributes of a resource.
var OfResource = []options.Kind{options.OfPrimitive, options.OfCollection}

// The Doubt function validates a new value for an option. If the value will not have the expected effect, the
// function returns a warning. Otherwise it returns "".
func Doubt(name, value string, kinds ...options.Kind) string {
	if p, bad := options.Check("", name, value, kinds...); bad {
		return p.Text
	}
	return ""
}

// Text formats the list for users. Text(true) includes the advanced options.
func (l List) Text(all bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s\n", l.title, l.text)
	for _, o := range options.Of(l.kind) {
		if !o.Advanced {
			describe(&b, "  ", o)
		}
	}
	if all {
		b.WriteString("\n  * ADVANCED OPTIONS:\n")
		for _, o := range options.Of(l.kind) {
			if o.Advanced {
				describe(&b, "    ", o)
			}
		}
	}
	return b.String()
}

func describe(b *strings.Builder, indent string, o *options.Option) {
	fmt.Fprintf(b, "\n%s* %s: %s\n", indent, o.Name, o.Text)
	if more := extraNotes(o); more != "" {
		fmt.Fprintf(b, "%s  * %s\n", indent, more)
	}
	by := ""
	if o.Generated {
		by = " (set by the cluster)"
	}
	fmt.Fprintf(b, "%s  * Possible values%s: %s\n", indent, by, describeValuesAndDefault(o))
}

// describeValuesAndDefault describes the allowed values of an option and its default.
func describeValuesAndDefault(o *options.Option) string {
	if o.Type != options.Select {
		if o.Default == "" {
			return string(o.Type) + " (no default)"
		}
		return fmt.Sprintf("%s (default: %s)", o.Type, o.Default)
	}
	var words []string
	for _, v := range o.Values {
		q := `"` + v + `"`
		if v == o.Default {
			q += " (default)"
		}
		words = append(words, q)
	}
	return strings.Join(words, ", ")
}

// extraNotes returns up to two sentences to append to an option's description. If the option has a different name
// in Pacemaker 3, one sentence gives that name. If the option has no effect, one sentence explains why.
func extraNotes(o *options.Option) string {
	var list []string
	if o.Newer != "" {
		list = append(list, "In Pacemaker 3, this option is named "+o.Newer+".")
	}
	if o.Idle != "" {
		list = append(list, "It has no effect: "+o.Idle+".")
	}
	return strings.Join(list, " ")
}

// Element formats the list as OCF agent metadata. An option with several names is listed once per
// name, because clients use the metadata to decide which names are valid.
func (l List) Element() *etree.Element {
	root, params := newAgentMetadata(l.agent, l.title, l.text)
	for _, o := range options.Of(l.kind) {
		for _, name := range o.Names() {
			p := document.Add(params, "parameter", "name", name, "advanced", digit(o.Advanced), "generated", digit(o.Generated))
			if name == o.Older {
				document.Add(document.Add(p, "deprecated"), "replaced-with", "name", o.Name)
			}
			addDescriptions(p, strings.TrimSpace(o.Text+". "+extraNotes(o)), o.Text)
			content(p, o, string(o.Type))
		}
	}
	return root
}

func digit(on bool) string {
	if on {
		return "1"
	}
	return "0"
}

// newAgentMetadata returns an empty agent metadata document and the element to which parameters
// should be added.
func newAgentMetadata(name, short, long string) (root, params *etree.Element) {
	root = document.New("resource-agent", "name", name, "version", cli.PacemakerVersion)
	document.Add(root, "version").SetText("1.1")
	addDescriptions(root, long, short)
	return root, document.Add(root, "parameters")
}

func addDescriptions(e *etree.Element, long, short string) {
	document.Add(e, "longdesc", "lang", "en").SetText(long)
	document.Add(e, "shortdesc", "lang", "en").SetText(short)
}

func content(p *etree.Element, o *options.Option, typ string) {
	c := document.Add(p, "content", "type", typ)
	if o.Default != "" {
		document.Set(c, "default", o.Default)
	}
	for _, v := range o.Values {
		document.Add(c, "option", "value", v)
	}
}

// Metadata returns the output of the metadata command of one of Pacemaker's daemons.
func Metadata(daemon options.Daemon, name, short string) *etree.Element {
	root, params := newAgentMetadata(name, short, short)
	for _, k := range []options.Kind{options.OfCluster, options.OfDevice} {
		for _, o := range options.Of(k) {
			if o.Documents&daemon == 0 {
				continue
			}
			p := document.Add(params, "parameter", "name", o.Name)
			text := o.Text
			if o.Advanced {
				text = "*** Advanced Use Only *** " + text // clients recognize advanced options by this text
			}
			long := strings.TrimSpace(text + ". " + extraNotes(o))
			if len(o.Values) > 0 {
				long += "  Allowed values: " + strings.Join(o.Values, ", ")
			}
			addDescriptions(p, long, text)
			content(p, o, classicType(o.Type))
		}
	}
	return root
}

// classicType returns the name of an option type in the daemon metadata of Pacemaker
// 2.1.5.
func classicType(t options.Type) string {
	switch t {
	case options.Duration, options.Timeout:
		return "time"
	case options.Score, options.Port:
		return "integer"
	case options.Boolean, options.Integer, options.Percentage, options.Select, options.String:
	}
	return string(t)
}
