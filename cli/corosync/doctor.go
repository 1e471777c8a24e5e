// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/observe"
	"github.com/quorate/quorate/messaging/client"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/tokengap"
)

const doctorShort = "recommend a token timeout for this cluster, and check whether multicast works"

func runDoctor(ctx context.Context, io *cli.IO, args []string) int {
	cmd := &cobra.Command{
		Use: "doctor", Short: doctorShort, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			bus, status, err := dial(cmd.Context(), io)
			if err != nil {
				return exit.Errorf(exit.Disconnect,
					"quorate doctor: messagingd does not answer (start it: systemctl start quorate-messagingd; "+
						"only root and members of haclient can reach it): %w", err)
			}
			defer func() { _ = bus.Close() }()
			keys, err := readKeys(cmd.Context(), bus, "stats.token_gap.", "stats.schedmiss.", "totem.token",
				"runtime.config.totem.token", unreachedKey)
			if err != nil {
				return exit.Errorf(exit.Error, "quorate doctor: %w", err)
			}
			io.Printf("%s", tokenAdvice(keys))
			if status.Transport == string(conf.UDP) {
				io.Printf("\n%s", multicastAdvice(keys))
			}
			printFindings(io, health.Check(observe.Cluster(cmd.Context(), io)))
			return nil
		},
	}
	return cli.Execute(ctx, io, cmd, args)
}

// printFindings prints the problems that "quorate check" finds. They do not affect the exit code.
func printFindings(io *cli.IO, findings []health.Finding) {
	findings = slices.DeleteFunc(findings, func(f health.Finding) bool { return f.Severity < health.Warning })
	if len(findings) > 0 {
		io.Printf("\nProblems, as quorate check reports them:\n")
	}
	for _, f := range findings {
		io.Printf("  %s: %s\n", f.Severity, f)
	}
}

// cmapKeys holds cmap values by key.
type cmapKeys map[string]string

func readKeys(ctx context.Context, bus *client.Bus, prefixes ...string) (cmapKeys, error) {
	out := cmapKeys{}
	for _, p := range prefixes {
		es, err := bus.Cmap(ctx, p)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", p, err)
		}
		for _, e := range es {
			out[e.Key] = e.Value
		}
	}
	return out, nil
}

// millis reads a key whose value is a number of milliseconds, and returns it as a duration. It returns 0 if the key is
// not set.
func (k cmapKeys) millis(key string) time.Duration {
	f, _ := strconv.ParseFloat(k[key], 64)
	return time.Duration(f * float64(time.Millisecond))
}

func (k cmapKeys) timeText(key string) string {
	return time.UnixMilli(k.millis(key).Milliseconds()).Format(time.DateTime)
}

// longestDelay finds the longest delay among the cmap keys PREFIX0.delay, PREFIX1.delay and so on. It returns that
// key's name without the final "delay", and the delay itself. For example, if PREFIX1.delay has the highest value, the
// first result is "PREFIX1.".
func (k cmapKeys) longestDelay(prefix string) (found string, delay time.Duration) {
	for i := 0; k[fmt.Sprintf("%s%d.delay", prefix, i)] != ""; i++ {
		key := fmt.Sprintf("%s%d.", prefix, i)
		if d := k.millis(key + "delay"); d > delay {
			found, delay = key, d
		}
	}
	return found, delay
}

// tokenAdvice describes whether the token timeout is long enough for the delays that this node has
// seen.
func tokenAdvice(k cmapKeys) string {
	const worst = "stats.token_gap.worst."
	token, gap := k.millis("runtime.config.totem.token"), k.millis(worst+"delay")
	var b strings.Builder
	p := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	p("Token timeout: %d ms", token.Milliseconds())
	since := k.timeText("stats.token_gap.since")
	if gap == 0 {
		p("  No token has arrived from another node since %s, so there is nothing to base a recommendation on.", since)
		return b.String()
	}
	p("  Longest time without the token since %s: %d ms (ended at %s).", since, gap.Milliseconds(), k.timeText(worst+"timestamp"))
	_, day := k.longestDelay("stats.token_gap.")
	p("  Longest time without the token in the last %d hours: %d ms.", tokengap.Hours, day.Milliseconds())
	if key, missed := k.longestDelay("stats.schedmiss."); missed > 0 {
		p("  messagingd on this node did not run for %d ms (ended at %s): the machine was paused or overloaded.",
			missed.Milliseconds(), k.timeText(key+"timestamp"))
		gap = max(gap, missed)
	}
	least := tokengap.Least(gap)
	if !tokengap.Short(token, gap) {
		p("  The timeout is sufficient: at least %d ms is recommended (twice the longest delay).", least.Milliseconds())
		return b.String()
	}
	// Compute the value to recommend for totem.token. In a cluster with more than two nodes, the effective timeout
	// is longer than totem.token, because each node after the second adds some time. Subtract that extra time from
	// the timeout that is needed.
	file := k.millis("totem.token")
	if file == 0 {
		file = conf.DefaultToken
	}
	p("  The timeout is too short: at least %d ms is recommended (twice the longest delay).", least.Milliseconds())
	p("  Set totem.token to %d in corosync.conf on all nodes, then run corosync-cfgtool -R;", (least - token + file).Milliseconds())
	p("  or find out what delayed the nodes or their network. To reset the statistics: corosync-cmapctl -C totem")
	return b.String()
}

// unreachedKey is the name of a cmap key. The key lists the nodes that do not receive this node's multicast
// packets.
const unreachedKey = "runtime.totem.multicast.unreached"

// multicastAdvice returns a message about the nodes that do not receive this node's
// multicast packets.
func multicastAdvice(k cmapKeys) string {
	who := k[unreachedKey]
	if who == "" {
		return "Multicast: reaches all connected nodes.\n"
	}
	return "Multicast: does not reach " + who + "\n" +
		"  These nodes receive the messages by unicast instead, so the cluster still works.\n" +
		"  Enable an IGMP querier in that network, or disable IGMP snooping;\n" +
		"  or set totem.transport to knet, which needs no multicast, and restart all nodes.\n"
}
