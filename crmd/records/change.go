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

// maxWords bounds the lines that describe one change.
const maxWords = 100

// A Change is one write of the configuration.
type Change struct {
	Epoch              uint64
	At                 time.Time
	User, Client, Node string
	Words              []string // a line for each thing that it did, without secrets
}

// Describe words a stored change for a user who is not [Access.Blind]. It edits the
// patchsets. The zone is that of the nodes' clocks.
func Describe(ch disk.Change, a Access, zone *time.Location) Change {
	by := history.AuthorOf(ch)
	_, version := history.Versions(ch)
	at, _ := time.ParseInLocation(operation.WrittenLayout, by.When, zone) // zero where it is not recorded
	censor(ch.Forward, a)
	censor(ch.Back, a)
	lines := history.Words(ch)
	if more := len(lines) - maxWords; more > 0 {
		lines = append(lines[:maxWords], fmt.Sprintf("and %d more", more))
	}
	return Change{Epoch: version.Epoch, At: at, User: by.User, Client: by.Tool, Node: by.Node, Words: lines}
}

// censor takes secrets and the bookkeeping of trials out of a patchset.
func censor(diff *etree.Element, a Access) {
	Mask(diff)
	for _, c := range slices.Collect(document.Children(diff, "change")) {
		path := document.Get(c, "path")
		if e := document.Child(c, ""); e != nil && document.Get(c, "operation") == "create" {
			path += "/" + e.Tag + "[@id='" + document.ID(e) + "']"
		}
		// A trial brings the section acls with it, for its seal.
		section := strings.HasSuffix(strings.TrimSuffix(path, "[@id='']"), "/acls")
		if a.Hides && private(path) || strings.Contains(path, "[@id='"+trial.SetID) || section && document.At(c, "acls", "acl_target") == nil {
			diff.RemoveChild(c)
		}
		if isSecret(document.At(c, "change-result", "nvpair")) {
			for attr := range document.All(c, "change-attr") {
				document.Set(attr, "value", Hidden)
			}
		}
	}
}
