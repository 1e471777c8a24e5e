// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/launch"
	"github.com/quorate/quorate/internal/quote"
)

const (
	// journalTimeout limits how long a failed start waits for the journal, because the wait delays recovery.
	journalTimeout = time.Second
	journalLines   = 3
	// maxJournalLine limits the length of a quoted line in bytes, because exit reasons are stored in the CIB.
	maxJournalLine = 160
)

// explainFailedStart adds the last lines that the unit has logged since the given time to the reason of a failed
// start. The unit's state shows only that it has failed, whereas its log usually says why.
func (c *Class) explainFailedStart(ctx context.Context, name string, since time.Time, r *agents.Result) {
	if r.Status != agents.StatusDone || r.Exit != agents.GenericError {
		return
	}
	if lines := quoteLog(c.mgr.journal(ctx, name, since)); lines != "" {
		r.Reason += "; its log says " + lines
	}
	r.Reason += "; see journalctl -u " + name
}

func (*bus) journal(ctx context.Context, name string, since time.Time) string {
	return readJournal(ctx, "/bin/journalctl", name, since)
}

func readJournal(ctx context.Context, journalctl, name string, since time.Time) string {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	argv := launch.Indirectly(journalctl, "--quiet", "--no-pager", "--output=cat", fmt.Sprint("--lines=", journalLines),
		fmt.Sprintf("--since=@%d.%06d", since.Unix(), since.Nanosecond()/1000), "_SYSTEMD_UNIT="+name)
	output := make(chan []byte, 1)
	// The goroutine outlives this call if journalctl is stuck on a hung disk. The runner then gives up by itself.
	go func() { output <- exec.Runner{}.Run(ctx, exec.Command{Path: argv[0], Args: argv[1:]}).Stdout }()
	select {
	case text := <-output:
		return string(text)
	case <-ctx.Done():
		return ""
	}
}

// quoteLog formats log lines for an exit reason. It returns "" if there are none.
func quoteLog(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		line = quote.Line(strings.TrimSpace(line))
		if len(line) > maxJournalLine {
			line = strings.ToValidUTF8(line[:maxJournalLine], "") + "..."
		}
		if line != "" {
			lines = append(lines, "'"+line+"'")
		}
	}
	return strings.Join(lines[max(len(lines)-journalLines, 0):], ", ")
}
