// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
)

// statusFlags maps the arguments of crm status to crm_mon options.
var statusFlags = map[string][]string{
	"full": {"-r", "-n", "-c", "-o", "-t", "-f"}, "bynode": {"-n"}, "inactive": {"-r"}, "ops": {"-o"}, "timing": {"-t"},
	"failcounts": {"-f"}, "verbose": {"-V"}, "quiet": {"-Q"}, "simple": {"-s"}, "xml": {"--as-xml"}, "noheaders": {"-D"},
	"detail": {"-R"}, "brief": {"-b"}, "tickets": {"-c"}, "html": {"--output-as=html"},
}

func statusUsage() string {
	return "[" + strings.Join(slices.Sorted(maps.Keys(statusFlags)), "|") + "]…"
}

func showStatus(ctx context.Context, sh *shell, args []string) error {
	call, humanReadable := []string{"-1"}, true
	if len(args) == 0 {
		call = append(call, "-r")
	}
	for i, w := range args {
		if strings.HasPrefix(w, "-") { // pass this and all later arguments to crm_mon unchanged
			call, humanReadable = append(call, args[i:]...), false
			break
		}
		call = append(call, statusFlags[w]...) // unknown words are ignored for compatibility
		humanReadable = humanReadable && !slices.Contains([]string{"xml", "html", "simple"}, w)
	}
	if err := sh.runTool(ctx, "crm_mon", call...); err != nil {
		return fmt.Errorf("status: crm_mon (rc=%d)", exit.Of(err))
	}
	sh.io.Printf("\n")
	if humanReadable {
		sh.printReminders(ctx)
	}
	return nil
}

// printReminders warns about a commit that is waiting for confirmation, and about constraints that the "move" and
// "ban" commands left behind. It prints nothing if the user is not allowed to read the configuration.
func (sh *shell) printReminders(ctx context.Context) {
	store, err := cibsource.Open(ioForTool(sh.io, "crm"))
	if err != nil {
		return
	}
	defer func() { _ = store.Close() }()
	res, err := store.Do(ctx, cib.Request{Op: cib.OpQuery, Section: "configuration"})
	if err != nil {
		return
	}
	section, err := document.Parse(res.Output)
	if err != nil {
		return
	}
	root := document.New("cib")
	root.AddChild(section)
	for l := range document.Children(document.Section(root, "constraints"), "rsc_location") {
		id := document.ID(l)
		if node := document.Get(l, "node"); node != "" && (strings.HasPrefix(id, "cli-prefer-") || strings.HasPrefix(id, "cli-ban-")) {
			sh.info("%s is left over from a move or a ban; `crm resource clear` removes it", id)
		}
	}
	if _, isPending := trial.Pending(root); !isPending {
		return
	}
	// A "commit --confirm" is still unconfirmed. Read the whole CIB, which is needed to check whether that commit
	// can be rolled back.
	if res, err = store.Do(ctx, cib.Request{Op: cib.OpQuery}); err != nil {
		return
	}
	if root, err = document.Parse(res.Output); err == nil {
		sh.warnUnconfirmed(root)
	}
}

func verifyCluster(ctx context.Context, sh *shell, args []string) error {
	if err := sh.runTool(ctx, "crm_verify", "-LV"); err != nil || len(args) == 0 {
		return err
	}
	return sh.runTool(ctx, "crm_simulate", "-sL")
}
