// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"os"
	osexec "os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
)

// webActions returns the actions of webdemo, a small demonstration web server that shows
// which node it runs on.
func webActions() map[string]action {
	return map[string]action{
		"start": webStart, "stop": webStop, "monitor": webMonitor, "status": webMonitor,
		"validate-all": webValidate, "serve": webServe,
	}
}

// webTimeout is how long the server may take to respond to a monitor.
const webTimeout = 5 * time.Second

func (c *Call) webAddress() (string, error) {
	port := c.param("port", "8080")
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return "", fmt.Errorf("parameter port: %q is not between 1 and 65535", port)
	}
	host := c.param("address", "")
	if host != "" && net.ParseIP(host) == nil {
		return "", fmt.Errorf("parameter address: %q is not an address", host)
	}
	return net.JoinHostPort(host, port), nil
}

func webValidate(_ context.Context, c *Call) agents.ExitCode {
	if _, err := c.webAddress(); err != nil {
		return c.failNotConfigured("%v", err)
	}
	if root := c.param("docroot", ""); root != "" && !c.isProbe() {
		if st, err := os.Stat(root); err != nil || !st.IsDir() {
			return c.fail(agents.NotInstalled, "parameter docroot: %s is not a directory", root)
		}
	}
	return agents.OK
}

// webProcess returns the server process recorded in the state file, or the zero Process
// if it is not running.
func (c *Call) webProcess() (p agents.Process, file string, err error) {
	file = c.stateFile("pid")
	b, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return p, file, nil
	}
	if err != nil {
		return p, file, err
	}
	var pid int
	var start uint64
	if _, err := fmt.Sscan(string(b), &pid, &start); err != nil || pid <= 1 || start == 0 || exec.StartTime(pid) != start {
		return p, file, nil //nolint:nilerr // a stale file means that the server is not running
	}
	return agents.Process{PID: pid, Start: start}, file, nil
}

func webStart(ctx context.Context, c *Call) agents.ExitCode {
	if rc := webValidate(ctx, c); rc != agents.OK {
		return rc
	}
	addr, _ := c.webAddress()
	p, file, err := c.webProcess()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	if p.PID != 0 {
		return agents.OK
	}
	// Open the listening socket here and pass it to the server. That way, the start action
	// fails if the port is in use, and the server accepts connections as soon as the
	// action has finished.
	lis, err := (&net.ListenConfig{}).Listen(ctx, "tcp", addr)
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	defer func() { _ = lis.Close() }()
	tcp, ok := lis.(*net.TCPListener)
	if !ok {
		return c.fail(agents.GenericError, "the listener is not a TCP socket")
	}
	f, err := tcp.File()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	defer func() { _ = f.Close() }()
	self, err := os.Executable()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	cmd := osexec.Command(self, "ocf", "webdemo", "serve") //nolint:noctx // the server outlives this process
	cmd.ExtraFiles = []*os.File{f}
	cmd.Env = append(os.Environ(), "QUORATE_EXECUTOR=")
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	pid := cmd.Process.Pid
	note := fmt.Sprintf("%d %d\n", pid, exec.StartTime(pid))
	if err := writeFile(file, []byte(note)); err != nil {
		_ = cmd.Process.Kill()
		return c.fail(agents.GenericError, "%v", err)
	}
	_ = cmd.Process.Release()
	return agents.OK
}

// stopGrace is how long a process gets to exit after each signal.
const stopGrace = 2 * time.Second

func webStop(_ context.Context, c *Call) agents.ExitCode {
	p, file, err := c.webProcess()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	if p.PID != 0 && !terminate(p.PID) {
		return c.fail(agents.GenericError, "cannot stop the web server: process %d cannot be killed", p.PID)
	}
	if err := os.Remove(file); err != nil && !os.IsNotExist(err) {
		return c.fail(agents.GenericError, "%v", err)
	}
	return agents.OK
}

// terminate sends SIGTERM and then SIGKILL to a process, and reports whether it has
// exited.
func terminate(pid int) bool {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return errors.Is(err, unix.ESRCH)
	}
	defer func() { _ = unix.Close(fd) }()
	for _, sig := range []unix.Signal{unix.SIGTERM, unix.SIGKILL} {
		_ = unix.PidfdSendSignal(fd, sig, nil, 0)
		if waitForExit(fd, stopGrace) {
			return true
		}
	}
	return false
}

// waitForExit waits for a process to exit and reports whether it exited in time.
func waitForExit(fd int, within time.Duration) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(within.Milliseconds()))
		if !errors.Is(err, unix.EINTR) {
			return n == 1
		}
	}
}

func webMonitor(ctx context.Context, c *Call) agents.ExitCode {
	addr, err := c.webAddress()
	if err != nil {
		return c.failNotConfigured("%v", err)
	}
	p, _, err := c.webProcess()
	switch {
	case err != nil:
		return c.fail(agents.GenericError, "%v", err)
	case p.PID == 0:
		return agents.NotRunning
	}
	host, port, _ := net.SplitHostPort(addr)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	ctx, cancel := context.WithTimeout(ctx, webTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, "http://"+net.JoinHostPort(host, port)+"/", nil)
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return c.fail(agents.GenericError, "server does not answer: %v", err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode >= http.StatusInternalServerError {
		return c.fail(agents.GenericError, "the server returned %s", resp.Status)
	}
	return agents.OK
}

// webServe runs the web server on the socket inherited from webStart.
func webServe(ctx context.Context, c *Call) agents.ExitCode {
	lis, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		return c.fail(agents.GenericError, "the serve action is for internal use; "+
			"run the start action instead (no listening socket was inherited: %v)", err)
	}
	srv := &http.Server{Handler: webHandler(c), ReadHeaderTimeout: webTimeout}
	go func() {
		<-ctx.Done()
		_ = srv.Close()
	}()
	if err := srv.Serve(lis); err != nil && !errors.Is(err, http.ErrServerClosed) {
		return c.fail(agents.GenericError, "%v", err)
	}
	return agents.OK
}

func webHandler(c *Call) http.Handler {
	if root := c.param("docroot", ""); root != "" {
		return http.FileServer(http.Dir(root))
	}
	node := c.param("CRM_meta_on_node", "")
	if node == "" {
		node, _ = os.Hostname()
	}
	text := c.param("text", "It works.")
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Node", strings.ReplaceAll(node, "\n", " "))
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = io.WriteString(w, "<!DOCTYPE html><title>webdemo</title><p>"+html.EscapeString(text)+
			"</p><p>Served by node "+html.EscapeString(node)+".</p>\n")
	})
}
