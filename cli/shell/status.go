// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/internal/nearest"
)

// statusWords maps each argument of crm status to its effect.
var statusWords = map[string]func(*crmmon.ShowOptions){
	"full": func(o *crmmon.ShowOptions) {
		o.View.Inactive, o.View.ByNode, o.View.Timing = true, true, true
		o.View.Sections |= statusview.SecTickets | statusview.SecOperations | statusview.SecFailcounts
	},
	"bynode":     func(o *crmmon.ShowOptions) { o.View.ByNode = true },
	"inactive":   func(o *crmmon.ShowOptions) { o.View.Inactive = true },
	"ops":        func(o *crmmon.ShowOptions) { o.View.Sections |= statusview.SecOperations },
	"timing":     func(o *crmmon.ShowOptions) { o.View.Timing = true },
	"failcounts": func(o *crmmon.ShowOptions) { o.View.Sections |= statusview.SecFailcounts },
	"verbose":    func(*crmmon.ShowOptions) {},
	"quiet":      func(o *crmmon.ShowOptions) { o.View.Quiet = true },
	"noheaders":  func(o *crmmon.ShowOptions) { o.HideHeaders = true },
	"detail":     func(o *crmmon.ShowOptions) { o.View.Detail = true },
	"brief":      func(o *crmmon.ShowOptions) { o.View.Brief = true },
	"tickets":    func(o *crmmon.ShowOptions) { o.View.Sections |= statusview.SecTickets },
	"simple":     func(o *crmmon.ShowOptions) { o.Format = crmmon.OneLine },
	"xml":        func(o *crmmon.ShowOptions) { o.Format = crmmon.LegacyXML },
	"html":       func(o *crmmon.ShowOptions) { o.Format = crmmon.HTML },
	"--json":     func(o *crmmon.ShowOptions) { o.Format = crmmon.JSON },
}

func statusUsage() string {
	return "[" + strings.Join(slices.Sorted(maps.Keys(statusWords)), "|") + "]…"
}

func showStatus(ctx context.Context, sh *shell, args []string) error {
	var o crmmon.ShowOptions
	o.View.Inactive = len(args) == 0
	for _, w := range args {
		apply, known := statusWords[w]
		switch {
		case known && (o.Words == nil || w == "--json"):
			apply(&o)
		case o.Words != nil || strings.HasPrefix(w, "-"): // pass this and all later arguments to crm_mon unchanged
			o.Words = append(o.Words, w)
		default:
			return wordErrorf(w, "status: unknown word %s%s\nusage: status %s", w,
				nearest.Hint(w, slices.Sorted(maps.Keys(statusWords))), statusUsage())
		}
	}
	return sh.printStatus(ctx, o)
}

func showNodeStatus(ctx context.Context, sh *shell, args []string) error {
	if len(args) > 0 {
		c, err := sh.loadCluster(ctx, false)
		if err != nil {
			return err
		}
		if _, err := findNode(c, args[0]); err != nil {
			return err
		}
	}
	return sh.printStatus(ctx, crmmon.ShowOptions{View: statusview.Options{ByNode: true, Node: argument(args, 0)}})
}

func (sh *shell) printStatus(ctx context.Context, o crmmon.ShowOptions) error {
	if err := sh.call("crm_mon", func(io *cli.IO) error { return errorOfCode(crmmon.Show(ctx, io, o)) }); err != nil {
		return fmt.Errorf("status: crm_mon (rc=%d)", exit.Of(err))
	}
	if o.Format != crmmon.JSON {
		sh.io.Printf("\n")
	}
	if o.Format == crmmon.Text && o.Words == nil && o.View.Node == "" {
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
		if node := document.Get(l, "node"); node != "" && (strings.HasPrefix(id, location.PreferPrefix) || strings.HasPrefix(id, location.BanPrefix)) {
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
	err := sh.call("crm_verify", func(io *cli.IO) error { return cibtool.Verify(ctx, io, cibtool.Options{Schedule: simulate.Verify}) })
	if err != nil || len(args) == 0 {
		return err
	}
	return sh.showScores(ctx, simulate.ScoreOptions{})
}

func (sh *shell) showScores(ctx context.Context, o simulate.ScoreOptions) error {
	return sh.call("crm_simulate", func(io *cli.IO) error { return simulate.ShowScores(ctx, io, o) })
}
