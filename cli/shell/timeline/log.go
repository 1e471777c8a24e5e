// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/quote"
)

// An Entry is one line of a node's log.
type Entry struct {
	At            time.Time
	Node, Program string
	Text          string
}

// String returns the entry as one line.
func (e Entry) String() string {
	return quote.Line(e.At.Format("Jan 02 15:04:05.000") + " " + e.Node + " " + e.Program + ": " + e.Text)
}

// parseEntry parses a line in journalctl's short-iso-precise format.
func parseEntry(line string) (Entry, bool) {
	f := strings.SplitN(strings.TrimRight(line, "\n"), " ", 4)
	if len(f) < 4 {
		return Entry{}, false
	}
	at, err := time.Parse(time.RFC3339, f[0])
	if err != nil { // older releases of systemd have no colon in the zone
		at, err = time.Parse("2006-01-02T15:04:05-0700", f[0])
	}
	program, _, _ := strings.Cut(strings.TrimSuffix(f[2], ":"), "[")
	text := strings.TrimPrefix(f[3], "msg=")
	if quoted, err := strconv.QuotedPrefix(text); err == nil {
		message, _ := strconv.Unquote(quoted) // cannot fail, because QuotedPrefix accepted the text
		text = message + text[len(quoted):]
	}
	return Entry{At: at, Node: f[1], Program: program, Text: text}, err == nil
}

// relabelProbes changes "monitor" to "probe" in the log entries that report a probe's result.
// Otherwise a normal probe result of "not running" would look like a failed monitor. The entries of older releases do not
// state the interval, so they are recognized only if the log includes that of the DC.
func relabelProbes(log []Entry) {
	asked := map[string]bool{} // keys have the form "RESOURCE on NODE"
	for i, e := range log {
		if rest, ok := strings.CutPrefix(e.Text, "Initiating monitor operation "); ok {
			what, _, _ := strings.Cut(rest, " action=")
			asked[strings.Replace(what, "_monitor_0 ", " ", 1)] = true
		} else if rest, ok := strings.CutPrefix(e.Text, "Result of monitor operation for "); ok {
			if what, _, _ := strings.Cut(rest, ": "); asked[what] || strings.HasSuffix(rest, " interval=0s") {
				delete(asked, what)
				log[i].Text = "Result of probe operation for " + rest
			}
		}
	}
}

// Events returns the log entries that report cluster events. These are fencing, evidence about silent nodes, and changes
// to the configuration, the membership, quorum, the DC or a resource's state.
func Events(log []Entry) []Entry {
	return matching(log, `^(configuration (\d|reloaded)|node (entered|left) the ring|quorum changed|link changed|this node is the dc now|`+
		`a member was (removed on evidence|silent and has recovered)|Requesting fencing|`+
		`Operation '|fencing is|policy engine (error|failed)|Transition \d+ action .* failed|`+
		`Result of (start|stop|promote|demote|migrate|reload)|Result of monitor [^=]*: ([1-79]|\d\d+) |Result of probe [^=]*: [^7])`)
}

// About returns the entries that mention any of the given resources or nodes.
func About(log []Entry, names []string) []Entry {
	var quoted []string
	for _, n := range names {
		quoted = append(quoted, regexp.QuoteMeta(strings.ToValidUTF8(n, "")))
	}
	// Also match a name at the start of an operation key, as in web_start_0.
	return matching(log, `(^|[^\w.-])(`+strings.Join(quoted,
		"|")+`)(_(start|stop|monitor|promote|demote|migrate_to|migrate_from)_\d+)?($|[^\w.-])`)
}

func matching(log []Entry, pattern string) []Entry {
	re := regexp.MustCompile(pattern)
	return slices.DeleteFunc(slices.Clone(log), func(e Entry) bool { return !re.MatchString(e.message()) })
}
