// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// registeredDescription is stored in the description attribute of each fence device that was created by "stonith_admin
// --register". The tool replaces or deletes a device only if the device has this description. Like Pacemaker's
// stonith_admin, the tool never changes a device that an administrator has configured.
const registeredDescription = "registered by stonith_admin"

// lastLevel is the highest index of a fencing level.
const lastLevel = 9

// editCIB lets a callback edit a copy of the CIB, and then writes the
// resulting changes to the cluster.
func editCIB(ctx context.Context, io *cli.IO, edit func(root *etree.Element) error) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	store, err := cibsource.Open(io)
	if err != nil {
		return cibsource.Failed("stonith_admin: Could not connect to the CIB", err)
	}
	defer func() { _ = store.Close() }()
	var refusal error
	err = cibsource.Edit(ctx, store, "stonith_admin", func(root *etree.Element) error {
		if document.Section(root, "resources") == nil {
			refusal = exit.Errorf(exit.InsufficientPriv,
				"stonith_admin: this user is not allowed to read the resources section of the CIB")
		} else {
			refusal = edit(root)
		}
		return refusal
	})
	if err != nil && refusal == nil {
		return cibsource.Failed("stonith_admin: Could not change the CIB", err)
	}
	return err
}

// register adds a device, or replaces one that this tool registered earlier.
func (o *options) register(io *cli.IO, root *etree.Element) error {
	if o.agent == "" {
		return exit.Errorf(exit.Usage, "stonith_admin: Please specify an agent to register using -a,--agent [value]")
	}
	params, err := o.parameters(io)
	if err != nil {
		return err
	}
	if err := o.deregister(root); err != nil {
		return err
	}
	device := document.Add(document.Section(root, "resources"), "primitive",
		"id", o.arg, "class", "stonith", "type", o.agent, "description", registeredDescription)
	set := document.Add(device, "instance_attributes", "id", unusedID(root, o.arg+"-instance_attributes"))
	for _, name := range slices.Sorted(maps.Keys(params)) {
		document.Add(set, "nvpair", "id", unusedID(root, document.ID(set)+"-"+name), "name", name, "value", params[name])
	}
	return nil
}

// deregister removes a device that this tool registered. A missing device is not an error.
func (o *options) deregister(root *etree.Element) error {
	device := document.ByID(document.Section(root, "resources"), "primitive", o.arg)
	switch {
	case device == nil:
		return nil
	case document.Get(device, "description") != registeredDescription:
		return exit.Errorf(exit.Exists,
			"stonith_admin: %s was not registered by stonith_admin: change or delete it with crm configure", o.arg)
	}
	device.Parent().RemoveChildAt(device.Index())
	return nil
}

// registerLevel adds devices to one fencing level of a target.
func (o *options) registerLevel(root *etree.Element) error {
	if o.index < 1 || o.index > lastLevel || len(o.members) == 0 {
		return exit.Errorf(exit.Usage,
			"stonith_admin: a fencing level needs an --index from 1 to %d and at least one --device", lastLevel)
	}
	var level *etree.Element
	if found := o.levels(root); len(found) > 0 {
		level = found[0]
	} else {
		topology := document.Section(root, "fencing-topology")
		if topology == nil {
			topology = document.Add(document.Child(root, "configuration"), "fencing-topology")
		}
		index := strconv.Itoa(o.index)
		level = document.Add(topology, "fencing-level",
			append([]string{"id", unusedID(root, "fl-"+o.arg+"-"+index), "index", index}, targetAttributes(o.arg)...)...)
	}
	devices := strings.FieldsFunc(document.Get(level, "devices"), func(r rune) bool { return r == ',' })
	for _, d := range o.members {
		if !slices.Contains(devices, d) {
			devices = append(devices, d)
		}
	}
	document.Set(level, "devices", strings.Join(devices, ","))
	return nil
}

// deregisterLevel removes one fencing level of a target, or all its levels if no index is given.
func (o *options) deregisterLevel(root *etree.Element) error {
	if o.index < 0 || o.index > lastLevel {
		return exit.Errorf(exit.Usage, "stonith_admin: --index must be from 1 to %d, or 0 for all levels", lastLevel)
	}
	for _, level := range o.levels(root) {
		level.Parent().RemoveChildAt(level.Index())
	}
	return nil
}

// levels returns the fencing levels that match the target and index on the command line.
func (o *options) levels(root *etree.Element) []*etree.Element {
	var found []*etree.Element
	for level := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		meant := o.index == 0 || document.Get(level, "index") == strconv.Itoa(o.index)
		for pair := range slices.Chunk(targetAttributes(o.arg), 2) {
			meant = meant && document.Get(level, pair[0]) == pair[1]
		}
		if meant {
			found = append(found, level)
		}
	}
	return found
}

// targetAttributes converts a target such as NODE, @PATTERN or ATTRIBUTE=VALUE to the XML
// attributes of a fencing-level element.
func targetAttributes(text string) []string {
	if pattern, ok := strings.CutPrefix(text, "@"); ok {
		return []string{"target-pattern", pattern}
	}
	if name, value, ok := strings.Cut(text, "="); ok {
		return []string{"target-attribute", name, "target-value", value}
	}
	return []string{"target", text}
}

// unusedID returns an unused ID that is derived from text.
func unusedID(root *etree.Element, text string) string {
	stem := attrs.SanitizeID(text)
	id := stem
	for n := 1; document.ByID(root, "", id) != nil; n++ {
		id = stem + "-" + strconv.Itoa(n)
	}
	return id
}
