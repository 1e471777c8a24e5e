// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
)

// registeredDescription is the description of each device that [Device.Register] has created. Only such a device is
// replaced or deleted, because Pacemaker's stonith_admin never changes a device that an administrator has configured.
const registeredDescription = "registered by stonith_admin"

// LastLevel is the highest index of a fencing level.
const LastLevel = 9

// These are the reasons for which an edit is refused.
var (
	ErrConfigured = errors.New("the device was configured, not registered")
	ErrBadLevel   = errors.New("the fencing level has an invalid index or no devices")
)

// A Device is a fence device.
type Device struct {
	ID, Agent string
	Params    map[string]string
}

// Register adds the device to a CIB, or replaces one that was registered earlier. The CIB must have a resources section.
func (d Device) Register(root *etree.Element) error {
	if err := d.Deregister(root); err != nil {
		return err
	}
	device := document.Add(document.Section(root, "resources"), "primitive",
		"id", d.ID, "class", "stonith", "type", d.Agent, "description", registeredDescription)
	set := document.Add(device, "instance_attributes", "id", unusedID(root, d.ID+"-instance_attributes"))
	for _, name := range slices.Sorted(maps.Keys(d.Params)) {
		document.Add(set, "nvpair", "id", unusedID(root, document.ID(set)+"-"+name), "name", name, "value", d.Params[name])
	}
	return nil
}

// Deregister removes the registered device that has the same ID. A missing device is not an error.
func (d Device) Deregister(root *etree.Element) error {
	device := document.ByID(document.Section(root, "resources"), "primitive", d.ID)
	switch {
	case device == nil:
		return nil
	case document.Get(device, "description") != registeredDescription:
		return ErrConfigured
	}
	device.Parent().RemoveChildAt(device.Index())
	return nil
}

// A Level is a fencing level.
type Level struct {
	Target  string // NODE, @PATTERN or ATTRIBUTE=VALUE
	Index   int    // from 1 to LastLevel
	Devices []string
}

// Register adds the devices to the level, which it creates if necessary.
func (l Level) Register(root *etree.Element) error {
	if l.Index < 1 || l.Index > LastLevel || len(l.Devices) == 0 {
		return ErrBadLevel
	}
	var level *etree.Element
	if found := l.find(root); len(found) > 0 {
		level = found[0]
	} else {
		topology := document.Section(root, "fencing-topology")
		if topology == nil {
			topology = document.Add(document.Child(root, "configuration"), "fencing-topology")
		}
		index := strconv.Itoa(l.Index)
		level = document.Add(topology, "fencing-level",
			append([]string{"id", unusedID(root, "fl-"+l.Target+"-"+index), "index", index}, targetAttributes(l.Target)...)...)
	}
	devices := strings.FieldsFunc(document.Get(level, "devices"), func(r rune) bool { return r == ',' })
	for _, d := range l.Devices {
		if !slices.Contains(devices, d) {
			devices = append(devices, d)
		}
	}
	document.Set(level, "devices", strings.Join(devices, ","))
	return nil
}

// Deregister removes the level, or all levels of the target if the index is 0.
func (l Level) Deregister(root *etree.Element) error {
	if l.Index < 0 || l.Index > LastLevel {
		return ErrBadLevel
	}
	for _, level := range l.find(root) {
		level.Parent().RemoveChildAt(level.Index())
	}
	return nil
}

// find returns the fencing-level elements that match the target and the index.
func (l Level) find(root *etree.Element) []*etree.Element {
	var found []*etree.Element
	for level := range document.Children(document.Section(root, "fencing-topology"), "fencing-level") {
		meant := l.Index == 0 || document.Get(level, "index") == strconv.Itoa(l.Index)
		for pair := range slices.Chunk(targetAttributes(l.Target), 2) {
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
