// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/value"
	sim "github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// simulateUsage describes the arguments of the commands that run the scheduler.
const simulateUsage = "[scores|utilization|actions|nograph|v|vv|vvv|vvvv|vvvvv]…"

// A simulatedStatus is a copy of the cluster status that the user changes with the cibstatus
// commands, for example by injecting a node failure.
type simulatedStatus struct {
	origin string // live, shadow:NAME or a file
	root   *etree.Element
	events []string // the events injected since the status was loaded
}

func cibstatusLevel() *level {
	return &level{name: "cibstatus", short: "simulate failures without affecting the cluster", commands: []command{
		{
			name:  "load",
			usage: "{FILE|shadow:SHADOW|live}",
			short: "discard the simulated events, and load the status section from a CIB",
			run: func(ctx context.Context, sh *shell, args []string) error {
				return sh.loadStatus(ctx, args[0])
			},
		},
		{
			name:  "save",
			usage: "[FILE|shadow:SHADOW]",
			short: "save the status to a file or a shadow copy",
			run:   withSimulatedStatus(saveStatus),
		},
		{
			name:  "origin",
			short: "show where the status was loaded from",
			run: withSimulatedStatus(func(_ context.Context, sh *shell, _ []string) error {
				sh.io.Printf("%s\n", sh.simulated.origin)
				return nil
			}),
		},
		{
			name:  "show",
			usage: "[changed]",
			short: "show the status, or the simulated events",
			run:   withSimulatedStatus(showSimulatedStatus),
		},
		{
			name:  "quorum",
			usage: "{true|false|BOOLEAN}",
			short: "simulate gaining or losing quorum",
			run:   injectCommand("quorum", injectQuorum),
		},
		{
			name:  "node",
			usage: "NODE {online|offline|unclean}",
			short: "simulate a node joining, leaving or failing",
			run:   injectCommand("node", injectNode),
		},
		{
			name:  "ticket",
			usage: "TICKET {grant|revoke|activate|standby}",
			short: "simulate a change to a ticket",
			run:   injectCommand("ticket", injectTicket),
		},
		{
			name:  "op",
			usage: "OPERATION PRIMITIVE EXIT [done|pending|cancelled|timeout|notsupported|error] [NODE]",
			short: "simulate the result of an operation",
			run:   injectCommand("op", injectResult),
		},
		{name: "run", usage: simulateUsage, short: "show what the cluster would do", run: withSimulatedStatus(simulateHandler(false))},
		{
			name:  "simulate",
			usage: simulateUsage,
			short: "show the actions that the cluster would take, and the resulting status",
			run:   withSimulatedStatus(simulateHandler(true)),
		},
	}}
}

// withSimulatedStatus wraps the handler of a cibstatus command. If no simulated status exists yet, the
// wrapper creates one from the current CIB's status before it calls the handler.
func withSimulatedStatus(run handler) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		if sh.simulated == nil {
			origin := "live"
			if name := sh.io.Env("CIB_shadow"); name != "" {
				origin = "shadow:" + name
			}
			if err := sh.loadStatus(ctx, origin); err != nil {
				return err
			}
		}
		return run(ctx, sh, args)
	}
}

func (sh *shell) originFile(origin string) string {
	if name, ok := strings.CutPrefix(origin, "shadow:"); ok {
		return cibsource.Shadow(sh.io, name)
	}
	return origin
}

func (sh *shell) loadStatus(ctx context.Context, origin string) (err error) {
	w := &simulatedStatus{origin: origin}
	if origin == "live" {
		w.root, err = cibsource.Load(ctx, cibsource.Real(sh.io))
	} else {
		w.root, err = readDocument(sh.originFile(origin))
	}
	if err != nil {
		return cibsource.Failed("cibstatus: cannot read the status", err)
	}
	sh.simulated = w
	return nil
}

// mergeInto returns a copy of root in which the status section is replaced by the
// simulated status.
func (w *simulatedStatus) mergeInto(root *etree.Element) *etree.Element {
	root = document.Clone(root)
	if old := document.Child(root, "status"); old != nil {
		root.RemoveChild(old)
	}
	root.AddChild(document.Clone(w.section()))
	if quorum, ok := document.Lookup(w.root, "have-quorum"); ok {
		document.Set(root, "have-quorum", quorum)
	}
	return root
}

func (w *simulatedStatus) section() *etree.Element {
	return cmp.Or(document.Child(w.root, "status"), document.New("status"))
}

// simulationInput returns the CIB to use as the input of a simulation. If a configure session is open, the CIB has
// the session's configuration, including uncommitted changes. If the user has loaded a simulated status with the
// cibstatus commands, the CIB has that status.
func (sh *shell) simulationInput() *etree.Element {
	switch {
	case sh.simulated == nil:
		return document.Clone(sh.session.conf.Root())
	case sh.session == nil:
		return sh.simulated.mergeInto(sh.simulated.root)
	}
	return sh.simulated.mergeInto(sh.session.conf.Root())
}

func saveStatus(_ context.Context, sh *shell, args []string) error {
	to := cmp.Or(argument(args, 0), sh.simulated.origin)
	if to == "live" {
		return errors.New("cibstatus.save: cannot save a simulated status to the live cluster; name a file or " +
			"shadow:NAME")
	}
	file, root := sh.originFile(to), sh.simulationInput()
	if _, err := os.Stat(file); err == nil { // if the file exists, keep its configuration and replace only its status
		if root, err = readDocument(file); err != nil {
			return fmt.Errorf("cibstatus.save: %w", err)
		}
	}
	return writeFile(file, string(document.Format(sh.simulated.mergeInto(root))))
}

func showSimulatedStatus(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		sh.printPaged(ctx, grammar.XML(sh.simulated.section(), grammar.Style{Hide: sh.isHiddenInStatus}))
		return nil
	}
	for _, e := range sh.simulated.events {
		sh.io.Printf("%s\n", e)
	}
	return nil
}

// isHiddenInStatus is like [shell.isHidden], except for fail counts and promotion scores. Their names contain the ID of a
// resource, which may look like the name of a secret.
func (sh *shell) isHiddenInStatus(name string) bool {
	return !strings.Contains(name, "#") && !strings.HasPrefix(name, "master-") && sh.isHidden(name)
}

// injectCommand returns a handler that applies an event to the simulated status.
func injectCommand(name string, event func(root *etree.Element, c *status.Cluster, args []string) error) handler {
	return withSimulatedStatus(func(_ context.Context, sh *shell, args []string) error {
		root := sh.simulationInput()
		c, err := status.Unpack(root, status.Settings{Now: time.Now()})
		if err == nil {
			err = event(root, c, args)
		}
		if err != nil {
			return fmt.Errorf("cibstatus.%s: %w", name, err)
		}
		w := sh.simulated
		w.root, w.events = (&simulatedStatus{root: root}).mergeInto(w.root), append(w.events, name+" "+words.Join(args))
		return nil
	})
}

func inject(root *etree.Element, events sim.Injections) error {
	var out sim.TextOutput
	if _, err := sim.Simulate(root, sim.Options{Now: time.Now(), Quiet: true, Inject: events, Out: &out}); err != nil {
		return err
	}
	if text := out.Errors.String(); text != "" {
		return errors.New(text)
	}
	return nil
}

func injectQuorum(root *etree.Element, _ *status.Cluster, args []string) error {
	on, ok := value.Bool(args[0])
	if !ok {
		return wordErrorf(args[0], "expected true or false")
	}
	document.Set(root, "have-quorum", strconv.FormatBool(on))
	return nil
}

func injectNode(root *etree.Element, c *status.Cluster, args []string) error {
	n, err := findNode(c, args[0])
	if err != nil {
		return err
	}
	one := []string{n.Name}
	return inject(root, map[string]sim.Injections{"online": {Up: one}, "offline": {Down: one}, "unclean": {Fail: one}}[args[1]])
}

func injectTicket(root *etree.Element, _ *status.Cluster, args []string) error {
	one := args[:1]
	return inject(root, map[string]sim.Injections{
		"grant": {Grant: one}, "revoke": {Revoke: one}, "activate": {TicketOn: one}, "standby": {TicketStandby: one},
	}[args[1]])
}

var (
	// exitNames holds the names of the agent exit codes, indexed by code.
	exitNames = []string{
		"success", "generic", "args", "unimplemented", "perm", "installed", "configured",
		"not_running", "master", "failed_master",
	}
	// opStates holds the names for the numeric values of the op-status attribute. The values start at -1, so the
	// name of value n is at index n+1.
	opStates = []string{"pending", "done", "cancelled", "timeout", "notsupported", "error"}
)

func injectResult(root *etree.Element, c *status.Cluster, args []string) error {
	r, err := findPrimitive(c, args[1])
	if err != nil {
		return err
	}
	code, err := strconv.Atoi(args[2])
	if err != nil {
		code = slices.Index(exitNames, args[2])
	}
	if code < 0 {
		return wordErrorf(args[2], "expected a number or one of %s", strings.Join(exitNames, ", "))
	}
	where, _ := takeWord(args[3:], opStates...)
	if len(where) == 0 {
		where = activeOn(c, args[1])
	}
	if len(where) != 1 {
		return fmt.Errorf("%s is running on %d nodes; specify the node", args[1], len(where))
	}
	n, err := findNode(c, where[0])
	if err != nil {
		return err
	}
	key, err := operationKey(r, args[0])
	key = args[1] + "_" + key
	if err == nil {
		err = inject(root, sim.Injections{Ops: []string{fmt.Sprintf("%s@%s=%d", key, n.Name, code)}})
	}
	if state := slices.Index(opStates, argument(args, 3)); state >= 0 && err == nil {
		for op := range document.All(sim.NodeState(root, n.Name, string(n.ID)), "lrm_rsc_op") {
			if document.Get(op, "operation_key") == key {
				document.Set(op, "op-status", strconv.Itoa(state-1))
			}
		}
	}
	return err
}

// operationKey converts NAME[:INTERVAL] to NAME_MILLISECONDS. If the interval is omitted,
// it is taken from the resource's first operation called NAME.
func operationKey(r *status.Resource, text string) (string, error) {
	name, interval, _ := strings.Cut(text, ":")
	if !slices.Contains(operationNames, name) {
		return "", wordErrorf(name, "expected one of %s", strings.Join(operationNames, ", "))
	}
	for _, op := range r.Operations() {
		if document.Get(op, "name") == name {
			interval = cmp.Or(interval, document.Get(op, "interval"))
		}
	}
	name, interval = translateProbe(name, interval)
	d, ok := value.Duration(cmp.Or(interval, "0"))
	if !ok {
		return "", wordErrorf(text, "expected an interval such as 10s")
	}
	return fmt.Sprintf("%s_%d", name, d.Milliseconds()), nil
}

// simulateHandler returns a handler that shows the actions that the scheduler would take. If apply
// is true, the handler also shows the cluster status after those actions.
func simulateHandler(apply bool) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		root := sh.simulationInput()
		if sh.simulated == nil {
			now, err := sh.loadCIB(ctx)
			if err != nil {
				return err
			}
			merged, _ := sh.session.conf.Rebase(now)
			root = merged.Root()
		}
		if sh.simulated != nil && sh.currentLevel().name != "cibstatus" {
			sh.info("using the simulated status from cibstatus; run refresh to return to the real status")
		}
		root, err := sim.Prepare(root, func(w string) { sh.warn("%s", w) })
		if err != nil {
			return err
		}
		r, err := sim.Simulate(root, sim.Options{
			Now: time.Now(), Process: true, Simulate: apply,
			Scores: slices.Contains(args, "scores"), Utilization: slices.Contains(args, "utilization"),
		})
		if err != nil {
			return err
		}
		sh.printPaged(ctx, r.Text)
		return nil
	}
}
