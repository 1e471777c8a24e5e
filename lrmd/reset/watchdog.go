// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fdstore"
)

// Software is the device name that selects a timer in this process instead of a kernel
// watchdog.
const Software = "software"

// These are the kernel's WDIOS_DISABLECARD and WDIOS_ENABLECARD.
const (
	disableCard = 1
	enableCard  = 2
)

// storedName is the name under which the watchdog device is kept in systemd's file descriptor store. The store
// keeps an armed device open if the executor crashes. This matters because Linux restarts or even stops the
// countdown when the device is closed.
const storedName = "watchdog"

var (
	errNoWayOut   = errors.New("the watchdog cannot be disarmed and will reset this machine: load its driver with nowayout=0")
	errBadTimeout = errors.New("does not support a timeout")
)

// A Watchdog resets the machine unless it is fed. It is safe for concurrent use.
type Watchdog struct {
	// Root is the node's root directory, as for [Machine]. Device is the path of the
	// watchdog device, [Software] or [sbd.DaemonWatchdog], and defaults to /dev/watchdog.
	Root, Device string
	Clock        clock.Clock
	// The Record field is the path of a file that names the armed watchdog device. A restarted executor keeps feeding
	// the named device, even if another device has been configured. Otherwise, the armed device would reset the
	// machine. The file must not survive a reboot. If the field is empty, no file is written.
	Record string

	mu      sync.Mutex
	file    *os.File      // guarded by mu
	timeout time.Duration // guarded by mu; timeout set on the open device
	kept    bool          // guarded by mu; systemd's store holds the open device
	timer   clock.Timer   // guarded by mu
	daemon  sbdDaemon     // guarded by mu; the sbd daemon that was last found to hold the device
	// The reliedOn field is set if the cluster already relied on SBD to fence this node when the executor started. The
	// executor then accepts even an unreliable watchdog driver, because the alternative is to leave the SBD watcher
	// without any watchdog.
	reliedOn bool

	// fakeIoctl replaces the driver in tests. It is a pointer so that Watchdog remains comparable.
	fakeIoctl *func(f *os.File, request uint, value int) (int, error)
	fakeInfo  *unix.WatchdogInfo // describes the driver that fakeIoctl simulates
}

// Inherit takes over the watchdog device if systemd has kept the device open after an executor crashed. The
// countdown is not affected. Call Inherit before any other method, and before the process starts a child.
func (w *Watchdog) Inherit() {
	_, err := os.Stat(filepath.Join(w.Root, stateFile))
	w.reliedOn = err == nil
	w.adopt(fdstore.Inherit()[storedName])
}

func (w *Watchdog) adopt(f *os.File) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.file, w.kept = f, f != nil
}

// Close closes the device and leaves it armed. The argument is the time that remains until the watchdog should
// fire. Closing the device restarts the countdown, so Close first lowers the device's timeout to that time,
// rounded up to whole seconds.
func (w *Watchdog) Close(left time.Duration) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.file == nil {
		return nil
	}
	_, err := w.ioctl(unix.WDIOC_SETTIMEOUT, max(int(math.Ceil(left.Seconds())), 1))
	// Remove the device from systemd's store as well. The next executor opens it again.
	return errors.Join(err, w.closeLocked())
}

// Feed arms the watchdog or restarts its countdown, and returns its name. A timeout of 0
// disarms it.
func (w *Watchdog) Feed(timeout time.Duration) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	path := cmp.Or(w.armedDevice(), w.Device, "/dev/watchdog")
	switch {
	case w.Root != "" && w.Root != "/":
		return "", ErrRelocated
	case path == sbd.DaemonWatchdog:
		return w.feedBesideSBDLocked(timeout)
	case path == Software:
		return "a software watchdog, which does not work if the kernel or the executor hangs", w.feedTimerLocked(timeout)
	}
	if err := w.feedDeviceLocked(path, timeout); errors.Is(err, unix.EBUSY) {
		return "", fmt.Errorf("watchdog: %w; another program is using the device, such as systemd with RuntimeWatchdogSec", err)
	} else if errors.Is(err, errNoWayOut) {
		return "", fmt.Errorf("watchdog %s: %w", path, err)
	} else if err != nil {
		return "", fmt.Errorf("watchdog: %w; load a watchdog driver such as softdog, or set WATCHDOG_DEVICE in /etc/default/quorate", err)
	}
	return path, nil
}

// armedDevice returns the path of the device that this or an earlier executor has armed, or "" if there is none.
func (w *Watchdog) armedDevice() string {
	path, _ := os.ReadFile(w.Record) // After an error, path is empty and os.Stat fails.
	if _, err := os.Stat(string(path)); err != nil {
		return ""
	}
	return string(path)
}

// End resets, powers off or crashes the machine, depending on the kind of poison pill. It does not wait for the
// watchdog. A power-off can stop the watchdog's countdown, and can block if a disk hangs.
func (w *Watchdog) End(pill sbd.Message) error {
	key, call := "b", unix.LINUX_REBOOT_CMD_RESTART
	switch pill {
	case sbd.Off:
		key, call = "o", unix.LINUX_REBOOT_CMD_POWER_OFF
	case sbd.Crashdump:
		key = "c"
	}
	err := sysrq(w.Root, allowFile, triggerFile, key)
	if errors.Is(err, ErrRelocated) {
		return err
	}
	return errors.Join(err, unix.Reboot(call)) // fallback for a kernel without SysRq
}

func (w *Watchdog) feedTimerLocked(timeout time.Duration) error {
	if w.timer != nil {
		w.timer.Stop()
	}
	if timeout == 0 {
		return nil
	}
	var caps [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0])
	if err != nil || caps[0].Effective&(1<<unix.CAP_SYS_BOOT) == 0 {
		return errors.New("the software watchdog cannot reboot this machine: the executor lacks CAP_SYS_BOOT")
	}
	w.timer = w.Clock.AfterFunc(timeout, func() { _ = w.End(sbd.Reset) }) // there is no fallback if this fails
	return nil
}

// feedDeviceLocked feeds or disarms the watchdog device. It opens the device even for a request to disarm it. The
// device might still be armed after a crash of the previous executor.
func (w *Watchdog) feedDeviceLocked(path string, timeout time.Duration) error {
	if w.file == nil {
		f, err := os.OpenFile(path, os.O_WRONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		w.file, w.timeout = f, 0
		if err := w.checkDriverLocked(timeout > 0); err != nil {
			return err
		}
	}
	if timeout == 0 {
		return w.disarmLocked()
	}
	if timeout != w.timeout {
		if err := w.setTimeoutLocked(path, timeout); err != nil {
			return errors.Join(err, w.disarmLocked())
		}
		// Enable the device explicitly. Opening a device normally arms it, but this executor might have inherited an
		// open device that the previous executor disabled just before it crashed. An error can be ignored. The same
		// ioctl both enables and disables the device. If the driver lacks that ioctl, the device cannot have been
		// disabled.
		_, _ = w.ioctl(unix.WDIOC_SETOPTIONS, enableCard)
		w.timeout = timeout
		if w.armedDevice() != path {
			// Record which device is armed. If the write fails, the next executor uses the configured device.
			_ = os.WriteFile(w.Record, []byte(path), 0o600)
		}
	}
	if !w.kept {
		w.kept = fdstore.Keep(storedName, w.file.Fd()) == nil // If this fails, the next feed tries again.
	}
	_, err := w.ioctl(unix.WDIOC_KEEPALIVE, 0)
	return err
}

// setTimeoutLocked sets the timeout of the open device. It returns errBadTimeout only if the driver refuses the
// value. If the device itself has failed, a different error is returned, because the [Guard] must then enforce the
// deadline with its own timer.
func (w *Watchdog) setTimeoutLocked(path string, timeout time.Duration) error {
	want, got := int(timeout.Seconds()), 0
	_, err := w.ioctl(unix.WDIOC_SETTIMEOUT, want)
	if err == nil {
		got, err = w.ioctl(unix.WDIOC_GETTIMEOUT, 0)
	}
	isRefused := errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENOTTY)
	switch {
	case err != nil && !isRefused:
		return fmt.Errorf("set the timeout of %s: %w", path, err)
	case err != nil, got == 0, got > want:
		return fmt.Errorf("%s %w of %v", path, errBadTimeout, timeout)
	}
	return nil
}

func (w *Watchdog) disarmLocked() error {
	_, err := w.file.WriteString("V") // the magic close character, which lets the driver disarm
	if _, refusal := w.ioctl(unix.WDIOC_SETOPTIONS, disableCard); errors.Is(refusal, unix.EBUSY) {
		err = errNoWayOut
	} else {
		_ = os.Remove(w.Record) // The file does not exist if the device was not armed.
	}
	return errors.Join(err, w.closeLocked())
}

// closeLocked removes the device from systemd's file descriptor store and closes the device. If the removal fails, the
// device is left open. Closing it would lock this executor out, because the device cannot be reopened while systemd
// holds a descriptor for it.
func (w *Watchdog) closeLocked() error {
	w.timeout = 0
	if w.kept {
		if err := fdstore.Remove(storedName); err != nil {
			return fmt.Errorf("remove the watchdog device from systemd's file descriptor store: %w", err)
		}
	}
	f := w.file
	w.file, w.kept = nil, false
	return f.Close()
}

// ioctl sends a request to the open device. It returns the timeout if the request is WDIOC_GETTIMEOUT, and
// 0 otherwise.
func (w *Watchdog) ioctl(request uint, value int) (int, error) {
	if w.fakeIoctl != nil {
		return (*w.fakeIoctl)(w.file, request, value)
	}
	fd := int(w.file.Fd())
	switch request {
	case unix.WDIOC_GETTIMEOUT:
		seconds, err := unix.IoctlGetUint32(fd, request)
		return int(seconds), err
	case unix.WDIOC_KEEPALIVE:
		return 0, unix.IoctlWatchdogKeepalive(fd)
	}
	return 0, unix.IoctlSetPointerInt(fd, request, value)
}
