// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/crypto/bcrypt"
)

func noEnv(string) string { return "" }

func run(ctx context.Context, p process, body Body) (code int, stderr string) {
	var buf bytes.Buffer
	p.name = "testd"
	p.stderr = &buf
	if p.getenv == nil {
		p.getenv = noEnv
	}
	code = p.run(ctx, func(fs *flag.FlagSet) func(context.Context, *Env) error {
		fs.Bool("own", false, "a flag of the daemon")
		return body
	})
	return code, buf.String()
}

func TestFlagsArePassedToDaemon(t *testing.T) {
	dir := t.TempDir()
	var env *Env
	code, _ := run(t.Context(), process{args: []string{"-own", "--root", dir, "operand"}}, func(_ context.Context, e *Env) error {
		env = e
		return nil
	})
	if code != 0 || env.Paths.Root != dir || len(env.Args) != 1 || env.Args[0] != "operand" {
		t.Errorf("code %d, env %+v", code, env)
	}
	if got, want := env.Paths.Socket("cibd"), filepath.Join(dir, "/run/quorate/cibd.sock"); got != want {
		t.Errorf("socket %s, want %s", got, want)
	}
	if got := (Paths{}).CorosyncConf(); got != "/etc/corosync/corosync.conf" {
		t.Errorf("without a root: %s", got)
	}
}

func TestRootDirectoryIsReadFromEnvironment(t *testing.T) {
	getenv := func(k string) string { return map[string]string{RootVariable: "/n1"}[k] }
	var root string
	run(t.Context(), process{getenv: getenv}, func(_ context.Context, e *Env) error {
		root = e.Paths.Root
		return nil
	})
	if root != "/n1" {
		t.Errorf("root %q", root)
	}
}

func TestExitCodes(t *testing.T) {
	nothing := func(context.Context, *Env) error { return nil }
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, tc := range []struct {
		name   string
		ctx    context.Context
		args   []string
		body   Body
		code   int
		stderr string
	}{
		{"end", t.Context(), nil, nothing, 0, ""},
		{"help", t.Context(), []string{"-h"}, nothing, 0, "-metrics"},
		{"bad flag", t.Context(), []string{"-nonsense"}, nothing, 64, "nonsense"},
		{"bad level", t.Context(), []string{"-log-level", "loud"}, nothing, 64, `log level "loud"`},
		{"failure", t.Context(), nil, func(context.Context, *Env) error { return errors.New("no ring") }, 1, "no ring"},
		{"final failure", t.Context(), nil, func(context.Context, *Env) error {
			return fmt.Errorf("crmd: %w", Final(errors.New("this node was fenced")))
		}, 100, "this node was fenced"},
		{"stopped by a signal", cancelled, nil, func(ctx context.Context, _ *Env) error { return ctx.Err() }, 0, ""},
	} {
		code, stderr := run(tc.ctx, process{args: tc.args}, tc.body)
		if code != tc.code || !strings.Contains(stderr, tc.stderr) {
			t.Errorf("%s: code %d, want %d; stderr %q", tc.name, code, tc.code, stderr)
		}
	}
}

func TestShutdownStatusIsSentToSystemd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	run(t.Context(), process{}, func(_ context.Context, env *Env) error {
		env.Stopping("web: its stop\nfailed")
		return nil
	})
	b := make([]byte, 1024)
	n, err := conn.Read(b)
	// A daemon does not wait for its own stop notification, because systemd may be slow to accept it. The notification
	// of an earlier test can therefore arrive here.
	for err == nil && string(b[:n]) == "STOPPING=1" {
		n, err = conn.Read(b)
	}
	if want := "STATUS=web: its stop failed\nEXTEND_TIMEOUT_USEC=60000000"; err != nil || string(b[:n]) != want {
		t.Errorf("systemd was told %q, %v, want %q", b[:n], err, want)
	}
}

// A firstLine is a channel that acts as a log writer, so that a test can receive the first line logged. The channel
// must have a capacity of one.
type firstLine chan string

func (c firstLine) Write(p []byte) (int, error) {
	select {
	case c <- string(p):
	default:
	}
	return len(p), nil
}

// startMetrics runs a daemon that serves its metrics on a free port until the test ends. It waits until the daemon
// is listening, and returns the URL of the metrics.
func startMetrics(t *testing.T, args ...string) string {
	t.Helper()
	log, exited := make(firstLine, 1), make(chan int, 1)
	args = append(args, "-metrics", "127.0.0.1:0", "-log-level", "debug")
	p := process{name: "testd", args: args, stderr: log, getenv: noEnv}
	body := func(ctx context.Context, _ *Env) error {
		<-ctx.Done()
		return nil
	}
	go func() {
		exited <- p.run(t.Context(), func(*flag.FlagSet) func(context.Context, *Env) error { return body })
	}()
	t.Cleanup(func() {
		if code := <-exited; code != 0 {
			t.Errorf("the daemon exited with code %d", code)
		}
	})
	line := <-log
	m := regexp.MustCompile(`msg="serving metrics".* address=(\S+)`).FindStringSubmatch(line)
	if m == nil {
		t.Fatalf("the daemon logged %q instead of the address of its metrics", line)
	}
	return "http://" + m[1] + "/metrics"
}

func TestMetricsAreServed(t *testing.T) {
	resp, err := http.Get(startMetrics(t))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, err := io.ReadAll(resp.Body); err != nil || !bytes.Contains(text, []byte("go_goroutines")) {
		t.Errorf("the response contains no metrics: %q, %v", text, err)
	}
}

func TestMetricsRequireConfiguredPassword(t *testing.T) {
	config := filepath.Join(t.TempDir(), "web.yml")
	hash, err := bcrypt.GenerateFromPassword([]byte("tonic"), bcrypt.MinCost)
	if err == nil {
		err = os.WriteFile(config, []byte("basic_auth_users:\n  gin: "+string(hash)+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	url := startMetrics(t, "-metrics-config", config)
	for password, want := range map[string]int{"water": http.StatusUnauthorized, "tonic": http.StatusOK} {
		req, err := http.NewRequest(http.MethodGet, url, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		req.SetBasicAuth("gin", password)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("the password %q got the status %d, want %d", password, resp.StatusCode, want)
		}
	}
}

func TestLinesSentToJournalHavePriorityPrefix(t *testing.T) {
	var buf bytes.Buffer
	log, lowest, err := newLogger(&buf, "testd", "info", true)
	if err != nil {
		t.Fatal(err)
	}
	log = log.With("ring", 1).WithGroup("g")
	log.Debug("hidden")
	log.Info("ring formed", "members", 3)
	log.Error("ring lost")
	want := "<6>msg=\"ring formed\" ring=1 g.members=3\n<3>msg=\"ring lost\" ring=1\n"
	if buf.String() != want {
		t.Errorf("got %q, want %q", buf.String(), want)
	}
	if log.Enabled(t.Context(), slog.LevelDebug) {
		t.Error("debug is enabled at level info")
	}
	lowest.Set(slog.LevelDebug)
	if !log.Enabled(t.Context(), slog.LevelDebug) {
		t.Error("debug is not enabled after the level was lowered")
	}
}

func TestJournalIsDetectedByDeviceAndInode(t *testing.T) {
	f, err := os.CreateTemp(t.TempDir(), "stderr")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	fi, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	st := fi.Sys().(*syscall.Stat_t)
	stream := fmt.Sprintf("%d:%d", st.Dev, st.Ino)
	if !isJournal(f, stream) {
		t.Error("the journal stream was not recognized")
	}
	if isJournal(f, "8:1") || isJournal(f, "") || isJournal(io.Discard, stream) {
		t.Error("another stream was mistaken for the journal")
	}
}
