// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

func TestClassicLogUsesCorosyncFormat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log", "corosync.log")
	wall := func() time.Time { return time.Date(2026, 11, 20, 9, 8, 7, 0, time.UTC) }
	c := NewClassicLog(slog.New(slog.DiscardHandler), wall, "node1.example.org")
	if err := c.OpenFile(path); err != nil {
		t.Fatal(err)
	}
	c.Write(engine.Announcement{Level: "notice", Subsys: "TOTEM", Text: "A new membership (1.5) was formed. Members joined: 2"})
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	want := fmt.Sprintf("Nov 20 09:08:07 [%d] node1 corosync notice  [TOTEM ] A new membership (1.5) was formed. Members joined: 2\n", os.Getpid())
	if err != nil || string(got) != want {
		t.Errorf("%q, %v, want %q", got, err, want)
	}
}

func TestClassicLogAppliesSubsystemSettings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "corosync.log")
	c := NewClassicLog(slog.New(slog.DiscardHandler), time.Now, "node1")
	l := conf.Logging{ToLogfile: true, Logfile: path, Timestamp: "off", LogfilePriority: "warning", Subsys: []conf.Subsys{
		{Name: "QUORUM", ToLogfile: conf.Off}, {Name: "VOTEQ", Debug: conf.On}, {Name: "CFG", LogfilePriority: "err"},
	}}
	if err := c.Configure(l, func(p string) string { return p }); err != nil {
		t.Fatal(err)
	}
	for _, a := range []engine.Announcement{
		{Level: "notice", Subsys: "TOTEM", Text: "no"},
		{Level: "warning", Subsys: "TOTEM", Text: "totem"},
		{Level: "error", Subsys: "QUORUM", Text: "no"},
		{Level: "debug", Subsys: "VOTEQ", Text: "voteq"},
		{Level: "warning", Subsys: "CFG", Text: "no"},
		{Level: "error", Subsys: "CFG", Text: "cfg"},
	} {
		c.Write(a)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(string(b)) {
		got = append(got, strings.Fields(line)[len(strings.Fields(line))-1])
	}
	if want := "totem voteq cfg"; strings.Join(got, " ") != want {
		t.Errorf("%v, want %s:\n%s", got, want, b)
	}
}

func TestClassicLogFiltersBySubsystem(t *testing.T) {
	for _, journal := range []bool{false, true} {
		var b bytes.Buffer
		c := NewClassicLog(slog.New(slog.NewTextHandler(&b, nil)), time.Now, "node1")
		c.Journal = journal
		err := c.Configure(conf.Logging{Subsys: []conf.Subsys{
			{Name: "TOTEM", ToSyslog: conf.Off}, {Name: "QUORUM", ToStderr: conf.Off}, {Name: "CFG", SyslogPriority: "warning"},
		}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range []engine.Announcement{
			{Level: "notice", Subsys: "TOTEM", Text: "totem"},
			{Level: "notice", Subsys: "QUORUM", Text: "quorum"},
			{Level: "notice", Subsys: "CFG", Text: "cfg"},
			{Level: "warning", Subsys: "CFG", Text: "cfg"},
		} {
			c.Write(a)
		}
		got := fmt.Sprint(regexp.MustCompile(`level=\S+|[a-z]+"`).FindAllString(b.String(), -1))
		want := `[level=INFO+2 totem" level=WARN cfg"]`
		if journal {
			want = `[level=INFO+2 quorum" level=WARN cfg"]`
		}
		if got != want {
			t.Errorf("journal %t: %s, want %s", journal, got, want)
		}
	}
}

// The announce function imitates the engine's logging helper and must have the same name. ClassicLog skips stack
// frames with that name when it looks for the source location of a message.
func announce(c *ClassicLog) {
	c.Write(engine.Announcement{Level: "notice", Subsys: "CFG", Text: "said"})
}

func TestClassicLogIncludesFileAndFunction(t *testing.T) {
	for _, tc := range []struct {
		l    conf.Logging
		want string
	}{
		{conf.Logging{}, `\[CFG   \] said`},
		{conf.Logging{FileLine: true}, `\[CFG   \] classiclog_test\.go:\d+ said`},
		{conf.Logging{FunctionName: true}, `\[CFG   \] TestClassicLogIncludesFileAndFunction said`},
		{conf.Logging{FileLine: true, FunctionName: true}, `\[CFG   \] classiclog_test\.go:TestClassicLogIncludesFileAndFunction:\d+ said`},
	} {
		var b bytes.Buffer
		c := NewClassicLog(slog.New(slog.NewTextHandler(&b, nil)), time.Now, "node1")
		if err := c.Configure(tc.l, nil); err != nil {
			t.Fatal(err)
		}
		announce(c)
		if !regexp.MustCompile(tc.want).MatchString(b.String()) {
			t.Errorf("%s, want %s", b.String(), tc.want)
		}
	}
}

func TestLogOutputsFollowConfiguration(t *testing.T) {
	const silent, failures = daemon.Silent, slog.LevelError
	for _, tc := range []struct {
		lines   string
		journal bool
		want    Outputs
	}{
		{"", true, Outputs{slog.LevelInfo, silent}},
		{"to_stderr: no\nto_syslog: yes\n", true, Outputs{slog.LevelInfo, silent}},
		{"to_syslog: no\n", true, Outputs{failures, silent}},
		{"syslog_priority: warning\n", true, Outputs{slog.LevelWarn, silent}},
		{"syslog_priority: crit\n", true, Outputs{failures, silent}},
		{"syslog_priority: notice\ndebug: on\n", true, Outputs{slog.LevelDebug, silent}},
		{"syslog_facility: local3\nsyslog_priority: notice\n", true, Outputs{failures, daemon.LevelNotice}},
		{"", false, Outputs{slog.LevelInfo, silent}},
		{"to_stderr: no\n", false, Outputs{failures, silent}},
		{"to_syslog: yes\nsyslog_priority: err\n", false, Outputs{slog.LevelInfo, slog.LevelError}},
	} {
		c, err := conf.Read("f", []byte(confText(9, 2, "")+"logging {\n"+tc.lines+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(tc.want, OutputsOf(c.Logging, tc.journal, slog.LevelInfo)); d != "" {
			t.Errorf("journal %t, %q:\n%s", tc.journal, tc.lines, d)
		}
	}
}
