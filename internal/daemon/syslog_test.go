// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestSyslogHonorsLevelAndFacility(t *testing.T) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "dev"), 0o755); err != nil {
		t.Fatal(err)
	}
	listen := func() *net.UnixConn {
		t.Helper()
		path := filepath.Join(root, "dev/log")
		_ = os.Remove(path)
		c, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	read := func(c *net.UnixConn, want string) {
		t.Helper()
		b := make([]byte, 1024)
		n, err := c.Read(b)
		if err != nil || !regexp.MustCompile(want).Match(b[:n]) {
			t.Errorf("%q, %v, want %s", b[:n], err, want)
		}
	}
	run(t.Context(), process{args: []string{"-root", root}}, func(_ context.Context, env *Env) error {
		first := listen()
		env.Log.Warn("before it was set")
		env.Syslog.Set(LevelNotice, 19)
		env.Log.Info("not severe enough")
		env.Log.Log(t.Context(), LevelNotice, "ring formed", "members", 3)
		read(first, `^<157>[A-Z][a-z]{2} [ \d]\d [\d:]{8} testd\[\d+\]: msg="ring formed" members=3\n$`)
		first.Close()
		second := listen()
		defer second.Close()
		env.Log.Error("after syslog restarted")
		read(second, `^<155>`)
		env.Syslog.Set(Silent, 19)
		if env.Syslog.conn != nil || slog.New(newJournalHandler(env.Syslog, &env.Syslog.lowest)).Enabled(t.Context(), slog.LevelError) {
			t.Error("syslog output is still enabled")
		}
		return nil
	})
}
