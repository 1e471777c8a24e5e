// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
)

const blackboxUsage = `corosync-blackbox [-f <file>] [-o] [-r] [-h]

Asks the messaging daemon to save its recording of the last few minutes, and prints it.
If the daemon is not running, the newest saved recording is printed.
options:
	-f	Print this recording without contacting the daemon.
	-o	Print the newest saved recording without contacting the daemon.
	-r	Replay the recording and report whether the protocols behave the same way.
	-h	Print basic usage.
`

func runBlackbox(ctx context.Context, io *cli.IO, args []string) int {
	opts, _, err := getopt("corosync-blackbox", args, "f:orh", nil)
	if err != nil {
		io.Errorf("%s\n", err)
		return exitError
	}
	newest := filepath.Join(io.Paths.StateDir(), "fdata")
	file, replay := "", false
	for _, o := range opts {
		switch o.name {
		case "f":
			file = o.arg
		case "o":
			file = newest
		case "r":
			replay = true
		case "h":
			io.Printf("%s", blackboxUsage)
			return exitOK
		}
	}
	if file == "" {
		var code int
		if file, code = requestDump(ctx, io, newest); code != exitOK {
			return code
		}
	}
	return printRecording(io, file, replay)
}

// requestDump asks messagingd to save its flight recording (its log of recent events) to a file. It returns the file's
// path and an exit code. The last argument is the path of the most recently saved recording. If the daemon is not
// running, requestDump returns that path.
func requestDump(ctx context.Context, io *cli.IO, newest string) (file string, code int) {
	bus, _, err := dial(ctx, io)
	if err != nil {
		io.Errorf("Failed to initialize the cmap API. Error CS_ERR_LIBRARY\n")
		return newest, exitOK
	}
	defer func() { _ = bus.Close() }()
	if file, err = bus.Dump(ctx); err != nil {
		io.Errorf("Could not write the recording: %s\n", csError(err))
		return "", exitError
	}
	return file, exitOK
}

// printRecording prints a recording in the style of qb-blackbox.
func printRecording(io *cli.IO, file string, replay bool) int {
	f, err := os.Open(file)
	if err != nil {
		io.Errorf("Could not open %s: %s\n", file, strerror(err))
		return exitError
	}
	defer func() { _ = f.Close() }()
	rec, err := recorder.Read(f)
	if err != nil {
		io.Errorf("Could not read %s: %s\n", file, err)
		return exitError
	}
	h := rec.Header
	if err := tape.Check(h); err != nil {
		io.Errorf("Could not read %s: %s\n", file, err)
		return exitError
	}
	io.Printf("Recording of node %d, %s, by %s (%s)\n", h.Node, h.Wall.Format(time.RFC3339), h.Program, h.Why)
	n, from, to := 0, time.Duration(0), time.Duration(0)
	for i := range rec.Segments {
		for _, r := range rec.Segments[i].Records {
			if n == 0 {
				from = r.At
			}
			n++
			to = r.At
			if !replay {
				io.Printf("rec=[%d] %s Log Message=%s\n", n, (r.At - from).Round(time.Microsecond), tape.Text(r))
			}
		}
	}
	io.Printf("Finishing replay: records found [%d], %s\n", n, (to - from).Round(time.Millisecond))
	if !replay {
		return exitOK
	}
	report, err := new(tape.Player).Replay(rec)
	if err != nil {
		io.Errorf("The replay differs from the recording: %s\n", err)
		return exitError
	}
	io.Printf("The replay of %d events matches the recording\n", report.Events)
	return exitOK
}
