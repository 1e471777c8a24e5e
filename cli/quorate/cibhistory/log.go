// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"context"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/quote"
)

// A logEntry describes one change. Its fields are documented in docs/operations/json/cib-log.md.
type logEntry struct {
	Version    string   `json:"version"`
	AdminEpoch uint64   `json:"admin_epoch"`
	Epoch      uint64   `json:"epoch"`
	Written    string   `json:"written"`
	Node       string   `json:"node"`
	User       string   `json:"user"`
	Tool       string   `json:"tool"`
	Summary    []string `json:"summary"`
}

// printLog lists the configuration changes, newest first. If a nonzero CIB version is given, it lists only the
// change that produced that version.
func (c *invocation) printLog(ctx context.Context, only cib.Version) error {
	// The CIB supplies only the names of nodes. The log must also work while the cluster is down.
	ctx, cancel := context.WithTimeout(ctx, namesTimeout)
	defer cancel()
	now, _ := cibsource.Load(ctx, c.io)
	var entries []logEntry
	for ch, err := range c.changes() {
		if err != nil {
			return withExitCode(err)
		}
		_, to := history.Versions(ch)
		if only != (cib.Version{}) && to != only {
			continue
		}
		entry := newLogEntry(ch, now)
		if c.as != asJSON {
			c.printEntry(entry, ch)
		}
		entries = append(entries, entry)
		if len(entries) == c.number || only == to {
			break
		}
	}
	if len(entries) == 0 {
		return exit.Errorf(exit.NoSuch,
			"quorate cib: found no matching change in %s on this node; note that only root and hacluster can read the change log",
			c.io.Paths.CIBDir())
	}
	if c.as == asJSON {
		return output.WriteJSON(c.io.Stdout, "cib-log", map[string]any{"changes": entries})
	}
	return nil
}

func newLogEntry(ch disk.Change, now *etree.Element) logEntry {
	_, to := history.Versions(ch)
	by := history.AuthorOf(ch)
	return logEntry{
		Version:    fmt.Sprintf("%d.%d", to.AdminEpoch, to.Epoch),
		AdminEpoch: to.AdminEpoch,
		Epoch:      to.Epoch,
		Written:    by.When,
		Node:       by.Node,
		User:       by.User,
		Tool:       by.Tool,
		Summary:    history.Describe(ch, now),
	}
}

func (c *invocation) printEntry(e logEntry, ch disk.Change) {
	c.io.Printf("%s  %s", e.Version, quote.Line(e.Written))
	for _, part := range [][2]string{{"on", e.Node}, {"by", e.User}, {"with", e.Tool}} {
		if part[1] != "" {
			c.io.Printf(" %s %s", part[0], quote.Line(part[1]))
		}
	}
	c.io.Printf("\n")
	if c.patch {
		c.io.Printf("%s", document.Format(ch.Forward))
		return
	}
	for _, line := range e.Summary {
		c.io.Printf("    %s\n", line)
	}
}
