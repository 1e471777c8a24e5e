// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"errors"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// Options lets the program supply the scheduler, so that this package need not import it.
type Options struct {
	// Schedule returns the errors and warnings that the scheduler would log for a configuration. If
	// it is nil, crm_verify skips that check.
	Schedule func(root *etree.Element) (errors, warnings []string)
}

// Tools returns cibadmin, crm_attribute and the other tools that read and change the CIB.
func Tools(opts Options) []cli.Tool {
	return []cli.Tool{
		{Name: "cibadmin", Short: "query and edit the cluster configuration", Brief: true, Run: cibadmin},
		{Name: "crm_attribute", Short: "query and update cluster options and node attributes", Brief: true, Run: crmAttribute},
		{Name: "crm_standby", Short: "query or set the standby mode of a node", Run: crmStandby},
		{Name: "crm_master", Short: "query or set a promotion score", Brief: true, Run: crmMaster},
		{Name: "crm_failcount", Short: "query or delete fail counts", Run: crmFailcount},
		{Name: "attrd_updater", Short: "query and update node attributes", Brief: true, Run: attrdUpdater},
		{Name: "crm_verify", Short: "check a configuration for errors", Run: func(ctx context.Context, io *cli.IO, args []string) int {
			return crmVerify(ctx, io, args, opts.Schedule)
		}},
		{Name: "crm_diff", Short: "compare two configurations, or apply a patchset to one", Run: crmDiff},
	}
}

// addSwitch declares an option without a value, which calls a function each time it occurs.
func addSwitch(fs *pflag.FlagSet, name, short, usage string, set func()) {
	fs.BoolFuncP(name, short, usage, func(text string) error {
		on, err := strconv.ParseBool(text)
		if on {
			set()
		}
		return err
	})
}

// maxInput limits the size of input read from a file or standard input.
const maxInput = 64 << 20

var errTooLarge = errors.New("input exceeds 64 MiB")

func readAll(r io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxInput+1))
	if err == nil && len(text) > maxInput {
		return nil, errTooLarge
	}
	return text, err
}

// readFile reads a file, or standard input for "-".
func readFile(sys *cli.IO, path string) ([]byte, error) {
	if path == "-" {
		return readAll(sys.Stdin)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readAll(f)
}

// parse parses XML. As in Pacemaker's tools, the error message says where the XML came
// from.
func parse(text []byte, err error, source string) (*etree.Element, error) {
	if err == nil {
		var root *etree.Element
		if root, err = document.Parse(text); err == nil {
			return root, nil
		}
	}
	return nil, exit.Errorf(exit.Config, "Couldn't parse input from %s.\n  %w", source, err)
}

// withTimeout returns a context that expires after the given time. If the time is not positive, the context never
// expires.
func withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}

// closeInBackground starts to close a store, and returns without waiting. For a short-lived tool, waiting for the
// gRPC connection to shut down would add a few percent to the run time. The process usually exits before the
// connection is closed. No write is lost, because every call to the store has already returned.
func closeInBackground(store cib.Store) {
	go func() { _ = store.Close() }()
}

// errorText returns Pacemaker's message for a CIB error.
func errorText(err error) string { return cibsource.Words(err) }

// operationError wraps an error in the standard message "TOOL: Error performing operation: …".
func operationError(tool string, err error) error {
	if err == nil {
		return nil
	}
	code := cibsource.Code(err)
	if code == exit.Disconnect {
		return exit.Errorf(code, "%s: Could not connect to the CIB: %s", tool, errorText(err))
	}
	return exit.Errorf(code, "%s: Error performing operation: %s", tool, errorText(err))
}

// withoutMessage returns an error with the same exit code but no text, for use when the text has already
// been printed.
func withoutMessage(err error) error {
	if err == nil {
		return nil
	}
	return exit.Errorf(exit.Of(err), "")
}
