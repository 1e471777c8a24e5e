// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/trial"
)

// maxDescriptionLines limits the number of lines that describe one change.
const maxDescriptionLines = 100

// A Change describes one write to the configuration.
type Change struct {
	Epoch              uint64
	At                 time.Time
	User, Client, Node string
	Words              []string // one line for each modification, without secrets
}

// Describe returns a description of a stored configuration change, and modifies the patchsets in ch in the
// process. The argument zone is the time zone of the nodes. Do not call Describe if the user's [Access.Blind]
// field is set.
func Describe(ch disk.Change, a Access, zone *time.Location) Change {
	by := history.AuthorOf(ch)
	_, version := history.Versions(ch)
	at, _ := time.ParseInLocation(operation.WrittenLayout, by.When, zone) // zero if the time was not recorded
	redactPatchset(ch.Forward, a)
	redactPatchset(ch.Back, a)
	lines := history.Words(ch)
	if more := len(lines) - maxDescriptionLines; more > 0 {
		lines = append(lines[:maxDescriptionLines], fmt.Sprintf("and %d more", more))
	}
	return Change{Epoch: version.Epoch, At: at, User: by.User, Client: by.Tool, Node: by.Node, Words: lines}
}

// redactPatchset removes the parts of a patchset that the user may not read, and the internal records of confirmed
// commits. [history.Words] masks the secrets.
func redactPatchset(diff *etree.Element, a Access) {
	for _, c := range slices.Collect(document.Children(diff, "change")) {
		path := document.Get(c, "path")
		if e := document.Child(c, ""); e != nil && document.Get(c, "operation") == "create" {
			path += "/" + e.Tag + "[@id='" + document.ID(e) + "']"
			if a.Hides { // the description of a moved resource includes the changes inside it
				strip(e, path)
			}
		}
		// Omit the rollback record that a confirmed commit stores in the CIB. (A confirmed
		// commit is a change that is rolled back unless the user confirms it.) Omit the
		// creation of the acls section too, because the commit might have created the section
		// just to protect that record.
		section := strings.HasSuffix(strings.TrimSuffix(path, "[@id='']"), "/acls")
		if a.Hides && isIrrelevantToPlacement(path) || strings.Contains(path, "[@id='"+trial.SetID) ||
			section && document.At(c, "acls", "acl_target") == nil {
			diff.RemoveChild(c)
		}
	}
}
