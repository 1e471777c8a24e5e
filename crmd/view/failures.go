// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"errors"
	"regexp"

	"github.com/quorate/quorate/cib"
)

// NoSuch reports whether an error means that the element to be deleted does not exist.
func NoSuch(err error) bool {
	var e *cib.Error
	return errors.As(err, &e) && e.Code == cib.CodeNoSuch
}

// ClearFailures returns the attribute updates that clear a resource's failures on a node. If op is "", they clear
// the failures of all operations.
func ClearFailures(node, rsc, op, intervalMS string) []cib.AttrUpdate {
	suffix := "#.*"
	if op != "" {
		if intervalMS == "" {
			intervalMS = "0"
		}
		suffix = "#" + op + "_" + intervalMS
	}
	var list []cib.AttrUpdate
	for _, what := range []string{"fail-count-", "last-failure-"} {
		up := cib.AttrUpdate{Node: node, Name: what + rsc + suffix, Delete: true}
		if op == "" {
			up.Name, up.Pattern = "^"+what+regexp.QuoteMeta(rsc)+suffix, true
		}
		list = append(list, up)
	}
	return list
}
