// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cmd/internal/drbd"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/lrmd/reset"
)

// exportDevices exports the state of the watchdog, and passes the state of the SBD disks and of DRBD to the controller.
func exportDevices(ctx context.Context, env *daemon.Env, guard *reset.Guard) (stop func()) {
	gauge := func(name, help string, value func(reset.Status) float64) {
		env.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help},
			func() float64 { return value(guard.Status()) }))
	}
	number := map[bool]float64{true: 1}
	gauge("quorate_watchdog_armed", "1 if the watchdog is armed, otherwise 0.",
		func(s reset.Status) float64 { return number[s.Timeout > 0] })
	gauge("quorate_watchdog_failing", "1 if the last attempt to arm or feed the watchdog failed, otherwise 0.",
		func(s reset.Status) float64 { return number[s.Failing] })
	gauge("quorate_watchdog_timeout_seconds", "Timeout of the watchdog, or 0 if it is not armed.",
		func(s reset.Status) float64 { return s.Timeout.Seconds() })

	mirrors := &drbd.Reader{Paths: env.Paths, Clock: env.Clock, Log: env.Log}
	return readings.Serve(ctx, env.Paths.Socket(readings.StorageSocket), env.Log, func(ctx context.Context) readings.Storage {
		storage := readings.Storage{DRBD: mirrors.Read(ctx)}
		for _, d := range guard.Status().Disks {
			storage.SBD = append(storage.SBD, readings.SBDDisk{
				Device: d.Device, Readable: d.Readable, Watchdog: d.Timeouts.Watchdog, MsgWait: d.Timeouts.MsgWait,
			})
		}
		return storage
	})
}
