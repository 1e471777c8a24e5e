// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cli"
)

// TestMain runs the tests or, if RUN_TEST_DAEMON is set, makes the test binary act as a fake daemon. The fake
// daemon records a "start" event, reports readiness, waits for SIGTERM, and then records a "stop" event.
func TestMain(m *testing.M) {
	if os.Getenv("RUN_TEST_DAEMON") == "" {
		os.Exit(m.Run())
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	recordEvent("start")
	dieOnce(os.Getenv("RUN_TEST_DIES"))
	_, _ = sd.SdNotify(false, sd.SdNotifyReady)
	<-term
	recordEvent("stop")
}

// recordEvent appends a line to a file that all fake daemons share. Standard output is not used,
// because it would not preserve the order of events across daemons.
func recordEvent(word string) {
	f, err := os.OpenFile(os.Getenv("RUN_TEST_NOTES"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		fmt.Println(err)
		os.Exit(4)
	}
	fmt.Fprintf(f, "%s: %s\n", filepath.Base(os.Args[0]), word)
	_ = f.Close()
}

// dieOnce makes the named daemon exit the first time that it starts.
func dieOnce(name string) {
	me := filepath.Base(os.Args[0])
	mark := filepath.Join(filepath.Dir(os.Args[0]), me+".died")
	if _, err := os.Stat(mark); me == name && err != nil {
		_ = os.WriteFile(mark, nil, 0o600)
		code, _ := strconv.Atoi(os.Getenv("RUN_TEST_CODE"))
		os.Exit(code)
	}
}

// runNode runs a node with fake daemons until all daemons have started, and then stops the
// node. It returns the output, the lines that the daemons recorded, and the exit code.
func runNode(t *testing.T, args ...string) (lines, notes []string, code int) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "notes")
	t.Setenv("RUN_TEST_NOTES", file)
	t.Setenv("RUN_TEST_DAEMON", "1")
	dir := t.TempDir()
	for _, d := range daemonOrder {
		if err := os.Symlink(os.Args[0], filepath.Join(dir, d.name)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, w := io.Pipe()
	var out bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- runTool(ctx, &cli.IO{Stdout: &out, Stderr: w}, append([]string{"--libexec", dir, "--root", t.TempDir()}, args...))
		w.Close()
	}()
	sc := bufio.NewScanner(r)
	for sc.Scan() {
		name, text, _ := strings.Cut(sc.Text(), "|")
		lines = append(lines, strings.TrimSpace(name)+":"+text)
		if strings.Contains(text, "all daemons are started") {
			cancel()
		}
	}
	code = <-ended
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return lines, strings.Split(strings.TrimSpace(string(text)), "\n"), code
}

// daemonsWithEvent returns the names of the fake daemons that recorded an event, in the order in
// which they recorded it.
func daemonsWithEvent(lines []string, word string) []string {
	var names []string
	for _, l := range lines {
		if name, ok := strings.CutSuffix(l, ": "+word); ok {
			names = append(names, name)
		}
	}
	return names
}

func TestDaemonsStartInOrderAndStopInReverse(t *testing.T) {
	_, notes, code := runNode(t)
	if code != 0 {
		t.Errorf("code %d", code)
	}
	up := []string{"messagingd", "cibd", "lrmd", "pengined", "transitiond", "crmd"}
	if d := cmp.Diff(up, daemonsWithEvent(notes, "start")); d != "" {
		t.Error(d)
	}
	down := []string{"crmd", "transitiond", "pengined", "lrmd", "cibd", "messagingd"}
	if d := cmp.Diff(down, daemonsWithEvent(notes, "stop")); d != "" {
		t.Error(d)
	}
}

func TestDeadDaemonIsRestarted(t *testing.T) {
	t.Setenv("RUN_TEST_DIES", "cibd")
	t.Setenv("RUN_TEST_CODE", "3")
	lines, notes, code := runNode(t, "--only", "messagingd,cibd")
	if code != 0 {
		t.Errorf("code %d", code)
	}
	if d := cmp.Diff([]string{"messagingd", "cibd", "cibd"}, daemonsWithEvent(notes, "start")); d != "" {
		t.Error(d)
	}
	if !slices.Contains(lines, "cibd: the daemon exited (exit status 3); restarting it in 100ms") {
		t.Errorf("the exit is not reported in %q", lines)
	}
}

func TestControllerIsNotRestartedAfterFatalExit(t *testing.T) {
	t.Setenv("RUN_TEST_DIES", "crmd")
	t.Setenv("RUN_TEST_CODE", "100")
	lines, notes, code := runNode(t, "--only", "messagingd,crmd")
	if code != 0 {
		t.Errorf("code %d", code)
	}
	if d := cmp.Diff([]string{"messagingd", "crmd"}, daemonsWithEvent(notes, "start")); d != "" {
		t.Error(d)
	}
	if !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, "crmd: the daemon exited and will not be restarted") }) {
		t.Errorf("the final exit is not reported in %q", lines)
	}
}

func TestMissingDaemonsAreReported(t *testing.T) {
	var stderr bytes.Buffer
	code := runTool(t.Context(), &cli.IO{Stdout: io.Discard, Stderr: &stderr}, []string{"--libexec", t.TempDir()})
	if code != 5 || !strings.Contains(stderr.String(), "cannot find messagingd in") {
		t.Errorf("code %d: %s", code, &stderr)
	}
}

func TestMetricsPortsAreDerivedFromTheBasePort(t *testing.T) {
	if got, err := nextPort("127.0.0.1:9664", 3); err != nil || got != "127.0.0.1:9667" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := nextPort("9664", 0); err == nil {
		t.Error("an address without host was accepted")
	}
}

func TestPrefixerWritesWholeLines(t *testing.T) {
	var buf bytes.Buffer
	w := newPrefixer(&buf).writer("cibd")
	for _, part := range []string{"one", " line\ntwo", "\nrest"} {
		fmt.Fprint(w, part)
	}
	w.flush()
	want := "cibd        | one line\ncibd        | two\ncibd        | rest\n"
	if d := cmp.Diff(want, buf.String()); d != "" {
		t.Error(d)
	}
}

func TestHungDaemonIsKilled(t *testing.T) {
	t.Setenv("RUN_TEST_NOTES", filepath.Join(t.TempDir(), "notes"))
	t.Setenv("RUN_TEST_DAEMON", "1") // the fake daemon never sends a watchdog ping
	s := &supervisor{log: newPrefixer(io.Discard)}
	s.add("lrmd", os.Args[0], nil)
	c := s.children[0]
	c.hangLimit = time.Millisecond
	var err error
	if c.notify, err = listenNotify(t.TempDir(), c.name); err != nil {
		t.Fatal(err)
	}
	defer c.notify.close()
	if err := c.runOnce(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the daemon ended with %v, want it killed", err)
	}
}
