// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"slices"
	"strings"
)

// A Section is a bit mask that selects sections of the status output, such as the node list.
type Section uint32

// The individual sections.
const (
	SecStack Section = 1 << iota
	SecDC
	SecTimes
	SecCounts
	SecOptions
	SecNodes
	SecResources
	SecAttributes
	SecOperations
	SecFailcounts
	SecFailures
	SecFencingFailed
	SecFencingPending
	SecFencingSucceeded
	SecTickets
	SecBans
	SecMaintenance
)

// Groups of sections.
const (
	SecSummary = SecStack | SecDC | SecTimes | SecCounts | SecOptions | SecMaintenance
	SecFencing = SecFencingFailed | SecFencingPending | SecFencingSucceeded
	SecAll     = SecSummary | SecNodes | SecResources | SecAttributes | SecOperations | SecFailcounts |
		SecFailures | SecFencing | SecTickets | SecBans
	// SecDefault is the set of sections in the default text output.
	SecDefault = SecSummary&^SecOptions | SecNodes | SecResources | SecFailures | SecFencingFailed | SecFencingPending
)

var sectionNames = map[string]Section{
	"all": SecAll, "attributes": SecAttributes, "bans": SecBans, "counts": SecCounts, "dc": SecDC,
	"failcounts": SecFailcounts, "failures": SecFailures, "fencing": SecFencing,
	"fencing-failed": SecFencingFailed, "fencing-pending": SecFencingPending,
	"fencing-succeeded": SecFencingSucceeded, "maint-mode": SecMaintenance, "nodes": SecNodes,
	"operations": SecOperations, "options": SecOptions, "resources": SecResources, "stack": SecStack,
	"summary": SecSummary, "tickets": SecTickets, "times": SecTimes,
}

// sectionWords is the list of section names for error messages.
const sectionWords = "all, attributes, bans[:PREFIX], counts, dc, default, failcounts, failures, fencing, " +
	"fencing-failed, fencing-pending, fencing-succeeded, maint-mode, nodes, none, operations, options, " +
	"resources, stack, summary, tickets, times"

// Include adds sections to s, given the comma-separated value of --include. If the value contains
// "bans:PREFIX", Include returns PREFIX.
func (s *Section) Include(list string, def Section) (banPrefix string, err error) {
	for word := range strings.SplitSeq(list, ",") {
		if prefix, ok := strings.CutPrefix(word, "bans:"); ok {
			*s |= SecBans
			banPrefix = prefix
			continue
		}
		switch word {
		case "none":
			*s = 0
		case "default", "defaults":
			*s |= def
		default:
			bits, ok := sectionNames[word]
			if !ok {
				return "", fmt.Errorf("--include options: %s", sectionWords)
			}
			*s |= bits
		}
	}
	return banPrefix, nil
}

// Exclude removes the sections in a comma-separated list from s.
func (s *Section) Exclude(list string) error {
	for word := range strings.SplitSeq(list, ",") {
		bits, ok := sectionNames[word]
		switch {
		case word == "none":
			*s = SecAll
		case !ok:
			words := slices.DeleteFunc(strings.Split(sectionWords, ", "), func(w string) bool { return w == "default" })
			return fmt.Errorf("--exclude options: %s", strings.ReplaceAll(strings.Join(words, ", "), "[:PREFIX]", ""))
		default:
			*s &^= bits
		}
	}
	return nil
}
