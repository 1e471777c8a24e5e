// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/cli/quorate/adopt/internal/handover"
)

// boothState is what the cluster's booth daemons report. The script booth.sh explains the handlers.
type boothState struct {
	leases   map[string]handover.Lease // by ticket
	handlers map[string][]string       // the paths of the before-acquire handlers, by the node that runs boothd
}

func (b boothState) nodesWithHandlers() []string { return slices.Sorted(maps.Keys(b.handlers)) }

// held returns the tickets that this site holds.
func (b boothState) held() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.leases)), func(name string) bool { return !b.leases[name].Held })
}

// askBooth asks all nodes, because the CIB does not show where boothd runs until the probes have finished.
func (j *job) askBooth(ctx context.Context) (boothState, error) {
	b := boothState{leases: map[string]handover.Lease{}, handlers: map[string][]string{}}
	configs := j.before.BoothConfigs()
	if len(configs) == 0 {
		return b, nil
	}
	answers, err := j.runScriptOnAll(ctx, j.nodes, "leases", configs...)
	for i, node := range j.nodes {
		r := parseReport(answers[i])
		for _, line := range r["ticket"] {
			name, rest, held := strings.Cut(line, " ")
			owner, expires, _ := strings.Cut(rest, " ")
			b.leases[name] = handover.Lease{Held: held, Owner: owner, Expires: expires}
		}
		if r.has("handler") {
			b.handlers[node] = r["handler"]
		}
	}
	return b, err
}

// systemDirectories hold programs that must not be replaced, because booth is not their only user.
var systemDirectories = []string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}

func (j *job) checkBooth() {
	for _, node := range j.booth.nodesWithHandlers() {
		for _, handler := range j.booth.handlers[node] {
			if !path.IsAbs(handler) || slices.Contains(systemDirectories, path.Dir(handler)) {
				j.obstacles = append(j.obstacles, fmt.Sprintf("%s: the before-acquire-handler %s cannot be replaced during the "+
					"migration: name a script of its own in booth's configuration, by its absolute path, and restart booth",
					node, handler))
			}
		}
	}
	for _, name := range j.booth.held() {
		j.remarks = append(j.remarks, "booth keeps renewing ticket "+name+", but if this site is cut off from the others "+
			"during the migration, nothing stops the services that depend on it")
	}
}

func (j *job) replaceHandlers(ctx context.Context, node string) error {
	args := append([]string{strings.Join(j.booth.held(), " ")}, j.booth.handlers[node]...)
	_, err := j.runScript(ctx, node, "replace-handlers", args...)
	return err
}

// restoreHandlers does nothing if the migration has left maintenance mode on. A handler might fail in that mode, and
// the services would keep running while another site gets the ticket.
func (j *job) restoreHandlers(ctx context.Context, node string) error {
	if errors.Is(j.outcome, errMaintenanceKept) {
		return nil
	}
	_, err := j.runScript(ctx, node, "restore-handlers")
	return err
}

func (j *job) lostTickets(now *handover.State) error {
	return fmt.Errorf("this site has lost these tickets during the migration: %s", strings.Join(now.LostTickets(j.before), " "))
}
