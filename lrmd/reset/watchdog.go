// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
)

// Software is the device name that selects a timer in this process instead of a kernel
// watchdog.
const Software = "software"

// disableCard is the kernel's WDIOS_DISABLECARD.
const disableCard = 1

var errNoWayOut = errors.New("the watchdog cannot be disarmed and will reset this machine: load its driver with nowayout=0")

// A Watchdog resets the machine unless it is fed. It is safe for concurrent use.
type Watchdog struct {
	// Root is the node's root directory, as for [Machine]. Device is the path of the
	// watchdog device or the constant [Software], and defaults to /dev/watchdog.
	Root, Device string
	Clock        clock.Clock

	mu      sync.Mutex
	file    *os.File      // guarded by mu
	timeout time.Duration // guarded by mu; timeout set on the open device
	timer   clock.Timer   // guarded by mu
}

// Feed arms the watchdog or restarts its countdown, and returns its name. A timeout of 0
// disarms it.
func (w *Watchdog) Feed(timeout time.Duration) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	path := cmp.Or(w.Device, "/dev/watchdog")
	switch {
	case w.Root != "" && w.Root != "/":
		return "", ErrRelocated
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

// End resets, powers off or crashes the machine as the poison pill demands, without
// waiting for the watchdog. The watchdog stays armed.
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

// feedDeviceLocked feeds or disarms the watchdog device. It opens the device even if it
// only has to disarm it, because a crashed executor may have left the device armed.
func (w *Watchdog) feedDeviceLocked(path string, timeout time.Duration) error {
	if w.file == nil {
		f, err := os.OpenFile(path, os.O_WRONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		if _, err := unix.IoctlGetWatchdogInfo(int(f.Fd())); err != nil {
			return errors.Join(fmt.Errorf("%s is not a watchdog device", path), f.Close())
		}
		w.file, w.timeout = f, 0
	}
	fd := int(w.file.Fd())
	if timeout == 0 {
		return w.disarmLocked()
	}
	if timeout != w.timeout {
		want := int(timeout.Seconds())
		err := unix.IoctlSetPointerInt(fd, unix.WDIOC_SETTIMEOUT, want)
		if got, _ := unix.IoctlGetUint32(fd, unix.WDIOC_GETTIMEOUT); err != nil || got == 0 || int(got) > want {
			return errors.Join(fmt.Errorf("%s does not support a timeout of %v", path, timeout), w.disarmLocked())
		}
		w.timeout = timeout
	}
	return unix.IoctlWatchdogKeepalive(fd)
}

func (w *Watchdog) disarmLocked() error {
	f := w.file
	w.file = nil
	_, err := f.WriteString("V") // the magic close character, which lets the driver disarm
	if errors.Is(unix.IoctlSetPointerInt(int(f.Fd()), unix.WDIOC_SETOPTIONS, disableCard), unix.EBUSY) {
		err = errNoWayOut
	}
	return errors.Join(err, f.Close())
}
