// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"fmt"
	"io/fs"
	"strconv"

	"github.com/quorate/quorate/admin/ringconf"
)

// These are the defaults of corosync 3.1, in milliseconds.
const (
	corosyncToken       = 3000
	corosyncCoefficient = 650
)

// keepTimeouts writes the timeouts that corosync uses on a node into that node's corosync.conf. Quorate waits for the
// consensus timeout only if the file sets it, so a pause that the cluster has always survived would otherwise get a
// node fenced. The keys mean the same to corosync, so they stay if the user goes back.
func (j *job) keepTimeouts(ctx context.Context, node string) error {
	text, err := j.fleet.ReadFile(ctx, node, ringconf.Path)
	if err != nil {
		return err
	}
	f := ringconf.Edit(text)
	var token, consensus int
	_, _ = fmt.Sscan(j.reports[node]["timeouts"][0], &token, &consensus) // A missing value stays 0.
	if !setTimeouts(f, token, consensus) {
		return f.Err()
	}
	if text, err = f.Text(); err != nil {
		return fmt.Errorf("%s: cannot add the timeouts to %s: %w", node, ringconf.Path, err)
	}
	mode := fs.FileMode(0o644)
	if f.Value("totem.key") != "" {
		mode = 0o600
	}
	return j.fleet.WriteFile(ctx, node, ringconf.Path, text, mode)
}

// setTimeouts adds the timeouts that the file leaves to corosync's defaults, and reports whether it added any. The
// arguments are the values in the running corosync, or 0 if they are unknown. They take precedence over the known
// defaults, which have changed between releases.
func setTimeouts(f *ringconf.File, runningToken, runningConsensus int) (hasChanged bool) {
	ensure := func(key string, value int) int {
		if text := f.Value(key); text != "" {
			value, _ = strconv.Atoi(text) // The check of the file has refused anything but a number.
			return value
		}
		f.Set(key, strconv.Itoa(value))
		hasChanged = true
		return value
	}
	growth := max(len(f.Nodes())-2, 0) * ensure("totem.token_coefficient", corosyncCoefficient)
	token := corosyncToken
	if runningToken > growth {
		token = runningToken - growth
	}
	token = ensure("totem.token", token) + growth
	ensure("totem.consensus", max(token*6/5, runningConsensus))
	return hasChanged
}
