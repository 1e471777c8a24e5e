// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/testkit"
)

// A Result holds the output and exit code of a command that ran on a node. Code is -1 if the command did not run to
// completion.
type Result struct {
	Command string
	Stdout  string
	Stderr  string
	Code    int
	Took    time.Duration
}

// String returns the command, its exit code and all its output, for use in messages.
func (r Result) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s: exit code %d\n%s%s", r.Command, r.Code, r.Stdout, r.Stderr))
}

// Err returns nil if the command exited with 0, and otherwise an error that describes the result.
func (r Result) Err() error {
	if r.Code == 0 {
		return nil
	}
	return errors.New(r.String())
}

// rootEnvironment is the environment of a root login.
var rootEnvironment = []string{
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "TERM=dumb", "LANG=C.UTF-8", "USER=root",
}

// Exec runs a command on the node as root.
func (n *Node) Exec(ctx context.Context, argv ...string) Result {
	return n.ExecInput(ctx, nil, argv...)
}

// Shell runs a shell command line on the node.
func (n *Node) Shell(ctx context.Context, line string) Result {
	return n.Exec(ctx, "/bin/sh", "-c", line)
}

// ExecInput is like Exec, but also provides standard input.
func (n *Node) ExecInput(ctx context.Context, stdin io.Reader, argv ...string) Result {
	r := Result{Command: n.Name + "$ " + strings.Join(argv, " "), Code: -1}
	pid := n.pid()
	if pid == 0 {
		r.Stderr = "the node is powered off"
		return r
	}
	var stdout, stderr bytes.Buffer
	cmd := n.command(ctx, pid, argv)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &stdout, &stderr
	began := time.Now()
	err := cmd.Run()
	r.Took = time.Since(began)
	r.Stdout, r.Stderr = stdout.String(), stderr.String()
	var exit *exec.ExitError
	switch {
	case err == nil:
		r.Code = 0
	case errors.As(err, &exit):
		r.Code = exit.ExitCode()
	default:
		r.Stderr += err.Error()
	}
	if ctx.Err() != nil {
		r.Stderr += fmt.Sprintf("stopped after %v: %v", r.Took.Round(time.Millisecond), ctx.Err())
	}
	return r
}

func (n *Node) command(ctx context.Context, pid int, argv []string) *exec.Cmd {
	args := []string{"-t", strconv.Itoa(pid), "-m", "-u", "-i", "-n", "-p", "-C", "--"}
	cmd := exec.CommandContext(ctx, "nsenter", append(args, argv...)...)
	cmd.Env = rootEnvironment
	// The command runs as a child of nsenter, so killing only nsenter is not enough. Kill
	// the whole process group when the context is canceled.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	return cmd
}

// WriteFile writes a file to the node's disk. It also works while the node is powered off.
func (n *Node) WriteFile(path string, mode os.FileMode, text string) error {
	return writeFiles(n.Root(), []nodeFile{{path, mode, text}})
}

// ReadFile reads a file from the node's disk.
func (n *Node) ReadFile(path string) (string, error) {
	b, err := os.ReadFile(filepath.Join(n.Root(), path))
	return string(b), err
}

// Processes returns the host PIDs of the node's processes that have the given name. A forked child
// with the same name as its parent is not listed.
func (n *Node) Processes(name string) []int { return testkit.Instances(n.named(name), name) }

func (n *Node) named(name string) []int {
	ns, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", n.pid()))
	if err != nil {
		return nil
	}
	var out []int
	for _, p := range inNamespace(ns) {
		if processName(p) == name {
			out = append(out, p)
		}
	}
	return out
}

// Signal sends a signal to all of the node's processes with the given name. It returns the
// number of those processes, not counting their forked children.
func (n *Node) Signal(name string, sig syscall.Signal) int {
	found := n.named(name)
	count := len(testkit.Instances(found, name))
	for _, p := range found {
		_ = syscall.Kill(p, sig)
	}
	return count
}

// Freeze suspends all of the node's processes, as when a hypervisor pauses a virtual machine.
func (n *Node) Freeze() { n.signalAll(syscall.SIGSTOP) }

// Thaw resumes the node's processes after Freeze.
func (n *Node) Thaw() { n.signalAll(syscall.SIGCONT) }

func (n *Node) signalAll(sig syscall.Signal) {
	ns, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", n.pid()))
	if err != nil {
		return
	}
	// Signal all processes twice, because the first pass misses any child process that is being forked at that
	// moment.
	for range 2 {
		for _, p := range inNamespace(ns) {
			_ = syscall.Kill(p, sig)
		}
	}
}

// Journal returns the node's whole journal. It also works while the node is powered off.
func (n *Node) Journal(ctx context.Context, args ...string) string {
	dir := filepath.Join(n.Root(), "var/log/journal")
	if n.Running() {
		n.Exec(ctx, "journalctl", "--sync")
	}
	args = append([]string{"-D", dir, "--no-pager", "-o", "short-precise", "-q"}, args...)
	out, _ := exec.CommandContext(ctx, "journalctl", args...).CombinedOutput()
	return string(out)
}

func (n *Node) saveLogs(ctx context.Context, to string) error {
	save := func(name, text string) error {
		return os.WriteFile(filepath.Join(to, n.Name+"-"+name), []byte(text), 0o644)
	}
	console, _ := os.ReadFile(filepath.Join(n.dir, "console"))
	errs := []error{save("journal.txt", n.Journal(ctx)), save("console.txt", string(console))}
	if text, err := n.ReadFile("/var/lib/pacemaker/cib/cib.xml"); err == nil {
		errs = append(errs, save("cib-on-disk.xml", text))
	}
	// Save the scheduler inputs, so that they can be replayed with crm_simulate.
	inputs, _ := filepath.Glob(filepath.Join(n.Root(), "var/lib/pacemaker/pengine/pe-*"))
	for _, file := range inputs {
		text, err := os.ReadFile(file)
		if err == nil {
			err = save(filepath.Base(file), string(text))
		}
		errs = append(errs, err)
	}
	if n.Running() {
		short, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		errs = append(errs, save("crm_mon.txt", n.Exec(short, "crm_mon", "-1rfA").String()),
			save("cib.xml", n.Exec(short, "cibadmin", "-Q", "-l").String()))
	}
	return errors.Join(errs...)
}

// Output runs a command on the node and streams its output to a writer, so that no output is lost if the node dies.
func (n *Node) Output(ctx context.Context, to io.Writer, argv ...string) {
	if pid := n.pid(); pid != 0 {
		cmd := n.command(ctx, pid, argv)
		cmd.Stdout = to
		_ = cmd.Run() // an error is expected if the node is powered off during the command
	}
}
