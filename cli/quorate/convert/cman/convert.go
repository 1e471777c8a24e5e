// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/value"
)

const file = "cluster.conf"

type converter struct {
	*plan.Plan
	root   *etree.Element
	lines  document.Lines
	read   map[*etree.Element]map[string]bool // the attributes that the conversion has read
	usedBy map[*etree.Element]string          // maps each shared resource definition to the service that uses it
	// clusterMounts maps each resource that mounts a cluster file system to its element.
	clusterMounts map[*plan.Resource]*etree.Element
}

// Convert converts the cluster.conf in dir. If the conversion fails, the messages in the
// returned plan say why.
func Convert(dir fs.FS) *plan.Plan {
	c := &converter{
		Plan:          &plan.Plan{},
		read:          map[*etree.Element]map[string]bool{},
		usedBy:        map[*etree.Element]string{},
		clusterMounts: map[*plan.Resource]*etree.Element{},
	}
	if c.parse(dir) {
		c.convertNodes()
		c.convertTotem()
		c.convertQuorum()
		c.convertLogging()
		c.convertServices()
		c.convertFencing()
		c.convertLockManager()
	}
	if !c.Refused() {
		c.warnUnused(c.root)
	}
	return c.Plan
}

func (c *converter) parse(dir fs.FS) bool {
	data, err := fs.ReadFile(dir, file)
	if err == nil {
		c.root, c.lines, err = document.ParseLines(data)
	}
	switch fault, malformed := errors.AsType[*document.SyntaxError](err); {
	case malformed:
		c.Errorf(plan.Place{File: file, Line: fault.Line}, "%s", fault.Msg)
	case err != nil:
		c.Errorf(c.locationOf(nil), "cannot %v: copy the file from a node, or specify its directory with --from", err)
	case c.root.Tag != "cluster":
		c.Errorf(c.locationOf(c.root), "the outermost element is <%s>, not <cluster>", c.root.Tag)
	}
	return !c.Refused()
}

// warnUnused warns about every element and attribute that the conversion did not read.
func (c *converter) warnUnused(e *etree.Element) {
	read, visited := c.read[e]
	if !visited {
		c.Warnf(c.locationOf(e), "<%s> is ignored: it is unused, or Quorate has no equivalent", e.Tag)
		return
	}
	for _, a := range e.Attr {
		if !read[a.FullKey()] && a.Value != "" {
			c.Warnf(c.locationOf(e), "attribute %s of <%s> has no effect", a.FullKey(), e.Tag)
		}
	}
	for _, child := range e.ChildElements() {
		c.warnUnused(child)
	}
}

func (c *converter) locationOf(e *etree.Element) plan.Place {
	return plan.Place{File: file, Line: c.lines[e]}
}

func (c *converter) withLocation(e *etree.Element, reason string) string {
	return fmt.Sprintf("%s: %s", c.locationOf(e), reason)
}

// markRead marks an element and the given attributes as handled.
func (c *converter) markRead(e *etree.Element, attrs ...string) {
	if c.read[e] == nil {
		c.read[e] = map[string]bool{}
	}
	for _, name := range attrs {
		c.read[e][name] = true
	}
}

// findAll returns the descendants of e that match a path of element names.
func (c *converter) findAll(e *etree.Element, path ...string) []*etree.Element {
	if len(path) == 0 {
		return []*etree.Element{e}
	}
	c.markRead(e)
	var found []*etree.Element
	for child := range document.Children(e, path[0]) {
		found = append(found, c.findAll(child, path[1:]...)...)
	}
	return found
}

// section returns a child of <cluster>, or an empty element if there is none.
func (c *converter) section(tag string) *etree.Element {
	return append(c.findAll(c.root, tag), document.New(tag))[0]
}

// find searches a list for an element in which the named attribute has the wanted value. If there is no exact
// match, it searches again and ignores case. It returns nil if nothing matches.
func find(list []*etree.Element, attr, want string) *etree.Element {
	i := slices.IndexFunc(list, func(e *etree.Element) bool { return document.Get(e, attr) == want })
	if i < 0 {
		i = slices.IndexFunc(list, func(e *etree.Element) bool { return strings.EqualFold(document.Get(e, attr), want) })
	}
	if i < 0 {
		return nil
	}
	return list[i]
}

func (c *converter) text(e *etree.Element, name string) string {
	c.markRead(e, name)
	return strings.TrimSpace(document.Get(e, name))
}

func (c *converter) requiredText(e *etree.Element, name string) string {
	text := c.text(e, name)
	if text == "" {
		c.Errorf(c.locationOf(e), "<%s> needs the attribute %s", e.Tag, name)
	}
	return text
}

func (c *converter) number(e *etree.Element, name string, absent int) int {
	text := c.text(e, name)
	n, err := strconv.ParseUint(text, 10, 31)
	if err == nil {
		return int(n)
	}
	if text != "" {
		c.Errorf(c.locationOf(e), "%s=%q of <%s> is not a non-negative integer", name, text, e.Tag)
	}
	return absent
}

func (c *converter) flag(e *etree.Element, name string, absent bool) bool {
	text := c.text(e, name)
	if yes, ok := value.Bool(text); ok {
		return yes
	}
	if text != "" {
		c.Errorf(c.locationOf(e), "%s=%q of <%s> is neither 1 nor 0", name, text, e.Tag)
	}
	return absent
}

func (c *converter) duration(e *etree.Element, name string) time.Duration {
	text := c.text(e, name)
	d, ok := value.Duration(text)
	if !ok && text != "" {
		c.Errorf(c.locationOf(e), "%s=%q of <%s> is not a valid time: specify a number of seconds", name, text, e.Tag)
	}
	return d
}
