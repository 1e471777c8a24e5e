// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// A Node is one node of a Cluster.
type Node struct {
	Name    string
	Address netip.Addr
	cluster *Cluster
	root    string
	port    uint16        // the TCP port of a remote node, or zero for a cluster node
	run     *exec.Cmd     // the supervisor process that StartStack started last
	ended   chan struct{} // closed when that process has exited
}

// Command returns a command that runs a program with the user, the network and the environment of the node. The programs
// under test come first in its search path.
func (n *Node) Command(ctx context.Context, argv ...string) *exec.Cmd {
	c := n.cluster
	launcher := []string{"env", "--"}
	if c.Isolated {
		launcher = []string{"nsenter", "--net=" + c.netns, "--"}
	}
	cmd := exec.CommandContext(ctx, launcher[0], append(launcher[1:], argv...)...)
	cmd.Env = []string{
		"PATH=" + c.Bin + ":/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + n.root, "LANG=C.UTF-8",
		"QUORATE_ROOT=" + n.root, "QUORATE_PROGRAM=" + filepath.Join(c.Bin, "quorate"), "OCF_RA_PATH=" + c.Agents,
	}
	cmd.Dir, cmd.SysProcAttr = c.Dir, &syscall.SysProcAttr{Setsid: true}
	if c.runsAsNobody() {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

// Spawn starts a program on the node. Its output goes to the node's log.
func (n *Node) Spawn(argv ...string) (*exec.Cmd, error) {
	log, err := os.OpenFile(n.root+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("bare: %w", err)
	}
	defer log.Close()
	cmd := n.Command(context.Background(), argv...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("bare: %s: %w", n.Name, err)
	}
	return cmd, nil
}

// Log returns what the daemons have logged.
func (n *Node) Log() string {
	text, _ := os.ReadFile(n.root + ".log")
	return string(text)
}

// Start simulates a boot: it clears the node's /run and starts the daemons.
func (n *Node) Start() error {
	if err := os.RemoveAll(n.Path("run")); err != nil {
		return fmt.Errorf("bare: %w", err)
	}
	return n.StartStack()
}

// StartStack starts the node's daemons.
func (n *Node) StartStack() error {
	argv := []string{"quorate", "run", "--root", n.root}
	if n.port != 0 {
		// On a real remote node, systemd-tmpfiles creates the agents' directory.
		if err := n.WriteFile("run/resource-agents/.keep", 0o644, nil); err != nil {
			return err
		}
		argv = []string{"remoted", "--root", n.root, "--address", n.Address.String(), "--port", strconv.Itoa(int(n.port))}
	}
	cmd, err := n.Spawn(argv...)
	if err != nil {
		return err
	}
	ended := make(chan struct{})
	n.run, n.ended = cmd, ended
	go func() {
		defer close(ended)
		_ = cmd.Wait()
	}()
	return nil
}

// StopStack shuts the node's daemons down cleanly, as before an upgrade, and waits for them to exit.
func (n *Node) StopStack(ctx context.Context) error {
	if err := n.run.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("bare: stop %s: %w", n.Name, err)
	}
	select {
	case <-n.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("bare: stop %s: %w", n.Name, ctx.Err())
	}
}

// Tool runs an operator tool on the node and returns its output and exit code.
func (n *Node) Tool(ctx context.Context, argv ...string) (stdout, stderr string, code int) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	var out, errOut bytes.Buffer
	cmd := n.Command(ctx, append([]string{"quorate"}, argv...)...)
	cmd.Stdout, cmd.Stderr = &out, &errOut
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		return "", err.Error(), -1
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// Path returns the location of one of the node's files on this machine.
func (n *Node) Path(name string) string { return filepath.Join(n.root, name) }

// WriteFile creates a file and its directories below the node's root directory, and gives them to the node's user.
func (n *Node) WriteFile(name string, mode os.FileMode, text []byte) error {
	path := n.Path(name)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, text, mode)
	}
	for ; err == nil && path != n.cluster.Dir; path = filepath.Dir(path) {
		err = n.cluster.chown(path)
	}
	if err != nil {
		return fmt.Errorf("bare: create a file on %s: %w", n.Name, err)
	}
	return nil
}

// Configure edits the node's corosync.conf.
func (n *Node) Configure(change func(conf string) string) error {
	const conf = "etc/corosync/corosync.conf"
	text, err := os.ReadFile(n.Path(conf))
	if err != nil {
		return fmt.Errorf("bare: configure %s: %w", n.Name, err)
	}
	return n.WriteFile(conf, 0o644, []byte(change(string(text))))
}

// Link creates a symbolic link at the given path on the node. The link points to a file that several nodes share.
func (n *Node) Link(shared, path string) error {
	if err := os.Symlink(shared, n.Path(path)); err != nil {
		return fmt.Errorf("bare: share a file with %s: %w", n.Name, err)
	}
	return nil
}
