// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/clock"
)

// This file detects hung daemons while [Env.ToleratePause] has lengthened their systemd watchdogs. The controller gives
// up on a hung daemon soon after the unit's WatchdogSec, and has the node fenced, so the restart must not come later.
//
// systemd cannot tell a hung daemon from a paused machine. Another daemon can, because a pause stops it too. Each daemon
// therefore records its watchdog pings in a pulse file, and messagingd counts its own ticks between two of them.
//
// messagingd has no privilege to send signals to lrmd, which runs as root. Each daemon therefore opens a kill socket,
// and asks the kernel to send it SIGKILL when a datagram arrives there. That works even if no thread of the daemon runs.

const (
	pulseTick = time.Second
	// shortPause is a tolerated pause that is too short to lengthen the watchdog of any unit.
	shortPause = 5 * time.Second
	// pulseFormat is the content of a pulse file: the PID, the unit's WatchdogSec in nanoseconds, and the number of pings.
	pulseFormat = "%d %d %d\n"
)

// pulseDaemons lists the daemons that have a pulse file.
var pulseDaemons = []string{"cibd", "crmd", "lrmd", "pengined", "transitiond"}

func (e *Env) pulseFile(name string) string { return filepath.Join(e.Paths.RunDir(), name+".pulse") }

func (e *Env) killSocket(name string) string { return filepath.Join(e.Paths.RunDir(), name+".kill") }

// A pulseReading is the content of a pulse file.
type pulseReading struct {
	pid      int
	interval time.Duration
	pings    uint64
}

// A pulse holds a daemon's own pulse file and kill socket. Like systemd's watchdog, they are in force from the end of the
// daemon's start to the beginning of its stop.
type pulse struct {
	mu           sync.Mutex
	file, socket *os.File     // guarded by mu; nil unless they are in force
	written      pulseReading // guarded by mu
	hasEnded     bool         // guarded by mu
}

// beginPulse creates the pulse file and the kill socket of this daemon, if it needs them.
func (e *Env) beginPulse(interval time.Duration) {
	if !slices.Contains(pulseDaemons, e.Name) {
		return
	}
	if err := e.pulse.begin(e.pulseFile(e.Name), e.killSocket(e.Name), interval); err != nil {
		e.Log.Warn("messagingd cannot watch this daemon, so a hang may get the node fenced; "+
			"check the free space and the owner of the directory, and restart the daemon", "directory", e.Paths.RunDir(), "error", err)
	}
}

func (p *pulse) begin(file, socket string, interval time.Duration) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasEnded {
		return nil
	}
	// Never write to an existing file, because some daemons run as root, and the directory belongs to another user.
	_ = os.Remove(file) // a failure makes the next call fail
	if p.file, err = os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644); err != nil {
		return err
	}
	p.written = pulseReading{pid: os.Getpid(), interval: interval}
	if err = p.write(); err == nil {
		p.socket, err = openKillSocket(socket)
	}
	if err != nil {
		p.close()
	}
	return err
}

func (p *pulse) write() error {
	p.written.pings++
	_, err := p.file.WriteAt(fmt.Appendf(nil, pulseFormat, p.written.pid, p.written.interval, p.written.pings), 0)
	return err
}

func (p *pulse) close() {
	_, _ = p.socket.Close(), p.file.Close() // either may be nil
	p.socket, p.file = nil, nil
}

// beat records a watchdog ping. If that fails, it closes the kill socket, because the daemon would seem to hang.
func (p *pulse) beat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file != nil && p.write() != nil {
		p.close()
	}
}

func (p *pulse) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hasEnded = true
	p.close()
}

// openKillSocket creates a socket that kills this process when it receives a datagram. Only its owner may send one.
func openKillSocket(path string) (*os.File, error) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", path, err)
	}
	f := os.NewFile(uintptr(fd), path) //nolint:gosec // A file descriptor is not negative.
	set := func(command, value int) error {
		_, err := unix.FcntlInt(f.Fd(), command, value)
		return err
	}
	err = errors.Join(f.Chmod(0o600), set(unix.F_SETOWN, os.Getpid()), set(unix.F_SETSIG, int(unix.SIGKILL)), set(unix.F_SETFL, unix.O_ASYNC))
	if err == nil {
		_ = os.Remove(path) // a failure makes the next call fail
		err = unix.Bind(fd, &unix.SockaddrUnix{Name: path})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create %s: %w", path, err), f.Close())
	}
	return f, nil
}

// sendKill sends a datagram to a kill socket. The error is ECONNREFUSED if no daemon has the socket open.
func sendKill(path string) error {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	return unix.Sendto(fd, []byte{0}, 0, &unix.SockaddrUnix{Name: path})
}

// readPulse reads a pulse file, and reports whether it is valid.
func readPulse(path string) (r pulseReading, ok bool) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return r, false
	}
	defer func() { _ = f.Close() }()
	text, _ := io.ReadAll(io.LimitReader(f, 64)) // Sscanf rejects an empty text
	_, err = fmt.Sscanf(string(text), pulseFormat, &r.pid, &r.interval, &r.pings)
	return r, err == nil && r.interval > 0
}

// A pulseWatch holds the latest reading of each daemon's pulse file.
type pulseWatch map[string]watchedPulse

type watchedPulse struct {
	pulseReading
	silence time.Duration // the sum of the ticks since the reading last changed
}

// KillHungDaemons kills each of the node's other daemons that has sent no watchdog ping for its unit's WatchdogSec, not
// counting pauses of the machine. The daemon that calls [Env.ToleratePause] must run it. It returns when ctx is done.
func (e *Env) KillHungDaemons(ctx context.Context) {
	watch, ck := pulseWatch{}, clock.Boottime()
	for {
		isNeeded, period := e.toleratesLongPause.Load(), 2*clock.Housekeeping
		if isNeeded {
			period = pulseTick
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(clock.UntilMultiple(ck, period)): // A pause counts as one tick.
		}
		if isNeeded {
			e.checkPulses(watch)
		}
	}
}

// checkPulses does the work of one tick.
func (e *Env) checkPulses(watch pulseWatch) {
	for _, name := range pulseDaemons {
		r, ok := readPulse(e.pulseFile(name))
		w := watchedPulse{pulseReading: r}
		if last := watch[name]; ok && last.pulseReading == r {
			w.silence = last.silence + pulseTick
		}
		if ok && w.silence >= r.interval {
			e.killHung(name, r)
			w.silence = 0
		}
		watch[name] = w
	}
}

func (e *Env) killHung(name string, r pulseReading) {
	switch err := sendKill(e.killSocket(name)); {
	case err == nil:
		e.Log.Error("killing the daemon because it has not sent a watchdog ping in time", "daemon", name, "pid", r.pid, "limit", r.interval)
	case !errors.Is(err, unix.ECONNREFUSED) && !errors.Is(err, unix.ENOENT): // otherwise the daemon is stopping or has exited
		e.Log.Error("cannot kill a daemon that sends no watchdog pings; kill it yourself", "daemon", name, "pid", r.pid, "error", err)
	}
}
