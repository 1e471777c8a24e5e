// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"cmp"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

var (
	errAlarmOnly    = errors.New("only raises an alarm, and never resets the machine")
	errStopsOnClose = errors.New("would stop when lrmd exits, because its driver has neither magic close nor nowayout=1")
)

// ipmiIdentity is the name of the ipmi_watchdog driver. That driver supports magic close, but reports no features.
const ipmiIdentity = "IPMI"

// checkDriverLocked checks that the newly opened device is a watchdog. If the device is about to be armed,
// checkDriverLocked also checks that the device can be relied on to reset the machine. A device that fails the
// check is disarmed and closed.
func (w *Watchdog) checkDriverLocked(arming bool) error {
	path := w.file.Name()
	info, err := w.driverInfo()
	switch {
	case err != nil:
		return errors.Join(fmt.Errorf("%s is not a watchdog device", path), w.closeLocked())
	case !arming || w.reliedOn:
		return nil
	case info.Options&unix.WDIOF_ALARMONLY != 0:
		err = errAlarmOnly
	case info.Options&unix.WDIOF_MAGICCLOSE != 0 || unix.ByteSliceToString(info.Identity[:]) == ipmiIdentity:
		return nil
	default:
		if _, err := w.ioctl(unix.WDIOC_SETOPTIONS, disableCard); errors.Is(err, unix.EBUSY) {
			return nil // The driver has nowayout=1, so even closing the device does not stop the countdown.
		}
		err = errStopsOnClose
	}
	_ = w.disarmLocked() // Even if this fails, the closed device will not reset the machine.
	return fmt.Errorf("%s %w", path, err)
}

func (w *Watchdog) driverInfo() (*unix.WatchdogInfo, error) {
	if w.fakeIoctl != nil {
		return cmp.Or(w.fakeInfo, &unix.WatchdogInfo{Options: unix.WDIOF_MAGICCLOSE}), nil
	}
	return unix.IoctlGetWatchdogInfo(int(w.file.Fd()))
}
