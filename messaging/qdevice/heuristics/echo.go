// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/icmpecho"
)

// echoEvery is the time between two echo requests to one address.
const echoEvery = 500 * time.Millisecond

// Echo sends echo requests to an address until it answers or ctx is done.
func Echo(ctx context.Context, addr netip.Addr) error {
	conn, err := icmpecho.Open(addr)
	if errors.Is(err, fs.ErrPermission) {
		return runPingProgram(ctx, addr)
	}
	if err != nil {
		return fmt.Errorf("heuristics: %w", err)
	}
	defer conn.Close()
	for ctx.Err() == nil {
		answered, err := conn.Echo(ctx, echoEvery)
		if err != nil {
			return fmt.Errorf("heuristics: %s: %w", addr, err)
		}
		if answered {
			return nil
		}
	}
	return fmt.Errorf("heuristics: %s does not answer: %w", addr, ctx.Err())
}

// runPingProgram runs the ping program, which may have privileges that this process lacks.
func runPingProgram(ctx context.Context, addr netip.Addr) error {
	wait := 1
	if at, ok := ctx.Deadline(); ok {
		wait = max(int(time.Until(at)/time.Second), 1)
	}
	for _, path := range []string{"/bin/ping", "/usr/bin/ping"} {
		if _, err := os.Stat(path); err == nil {
			return execute(ctx, []string{path, "-n", "-q", "-c", "1", "-w", strconv.Itoa(wait), addr.String()})
		}
	}
	return errors.New("heuristics: cannot ping, because this process may not open an ICMP socket and the ping program is " +
		"not installed")
}
