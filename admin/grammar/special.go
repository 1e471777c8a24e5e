// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Monitor is a recurring operation to add to an existing resource.
type Monitor struct {
	Resource string
	Op       *etree.Element
}

// MonitorUsage describes the arguments of the monitor command.
const MonitorUsage = "RESOURCE[:ROLE] INTERVAL[:TIMEOUT]"

// ParseMonitor reads monitor RESOURCE[:ROLE] INTERVAL[:TIMEOUT].
func ParseMonitor(list []string) (Monitor, error) {
	fail := func(reason string, at int) (Monitor, error) {
		return Monitor{}, &Error{Kind: "monitor", Reason: reason, Words: list, At: at}
	}
	if len(list) != 3 {
		return fail("expected 2 arguments: monitor "+MonitorUsage, min(len(list), 3))
	}
	op := document.New("op", "name", "monitor")
	rsc, role, ok := strings.Cut(list[1], ":")
	if ok {
		i := slices.IndexFunc(roles, func(r string) bool { return strings.EqualFold(r, role) })
		if i < 0 {
			return fail("invalid role '"+role+"' for "+rsc+", expected one of "+strings.Join(roles, ", "), 1)
		}
		document.Set(op, "role", roles[i])
	}
	interval, timeout, ok := strings.Cut(list[2], ":")
	document.Set(op, "interval", interval)
	if ok {
		document.Set(op, "timeout", timeout)
	}
	return Monitor{rsc, op}, nil
}

// XMLUsage describes the arguments of the xml command.
const XMLUsage = "<ELEMENT …>"

// parseXML reads xml <ELEMENT …>.
func parseXML(list []string) (Object, error) {
	// The message omits the XML, which might contain secrets.
	fail := func(format string, args ...any) (Object, error) {
		return Object{}, &Error{Kind: "xml", Reason: fmt.Sprintf(format, args...), Words: list[:1]}
	}
	if len(list) != 2 {
		return fail("expected 1 argument: xml %s", XMLUsage)
	}
	e, err := ParseXML([]byte(list[1]))
	if err != nil {
		return fail("cannot parse XML data: %v", err)
	}
	section := "rsc_defaults"
	if e.Tag == "op_defaults" && len(e.ChildElements()) == 1 {
		section, e = e.Tag, e.ChildElements()[0]
		e.Parent().RemoveChild(e)
	}
	if o := ObjectOf(e, section); o.Kind != nil {
		return o, nil
	}
	return fail("expected a configuration object, such as a primitive, but found %s", e.Tag)
}
