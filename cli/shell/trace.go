// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/value"
)

// defaultTraceDir is where agents write traces unless trace_dir is set.
const defaultTraceDir = "/var/lib/heartbeat/trace_ra"

// operationNames are the operations that the cluster runs.
var operationNames = []string{
	"start", "stop", "monitor", "probe", "promote", "demote", "notify", "migrate_to", "migrate_from",
	"reload", "reload-agent",
}

// translateProbe converts the operation name "probe" to its form in the CIB, which is a monitor
// with interval 0. Other operations are returned unchanged.
func translateProbe(name, interval string) (string, string) {
	if name == "probe" {
		return "monitor", "0"
	}
	return name, interval
}

func traceResource(ctx context.Context, sh *shell, args []string) error {
	dir := ""
	if last := len(args) - 1; last > 0 && filepath.IsAbs(args[last]) {
		args, dir = args[:last], args[last]
	}
	if len(args) > 3 {
		return wordErrorf(args[3], "resource.trace: expected a directory that begins with /")
	}
	err := sh.changeOperations(ctx, args, func(conf *config.Config, p *etree.Element, name, interval string) error {
		return conf.Trace(p, name, interval, dir)
	})
	if err == nil {
		sh.info("Trace for %s is written to %s on the node that runs it", args[0], cmp.Or(dir, defaultTraceDir))
	}
	return err
}

func untraceResource(ctx context.Context, sh *shell, args []string) error {
	return sh.changeOperations(ctx, args, func(conf *config.Config, p *etree.Element, name, interval string) error {
		conf.Untrace(p, name, interval)
		return nil
	})
}

// changeOperations parses the arguments RESOURCE [OPERATION [INTERVAL]], calls the change callback for each primitive
// in the resource, and commits the result. The normal commit checks apply, because changing the parameters of a start
// operation restarts the resource.
func (sh *shell) changeOperations(
	ctx context.Context, args []string,
	change func(conf *config.Config, p *etree.Element, name, interval string) error,
) error {
	name, interval := translateProbe(argument(args, 1), argument(args, 2))
	if name != "" && !slices.Contains(operationNames, name) {
		return wordErrorf(name, "expected an operation, not %s%s", name, nearest.Hint(name, operationNames))
	}
	if _, ok := value.Duration(interval); !ok && interval != "" {
		return wordErrorf(interval, "expected an interval such as 10s, not %s", interval)
	}
	now, err := sh.loadLatestCIB(ctx)
	if err != nil {
		return err
	}
	conf := config.New(trial.Without(now), nil)
	ids, err := primitivesOf(conf, args[:1])
	for _, id := range ids {
		o, _ := conf.Find(id)
		err = errors.Join(err, change(conf, o.Element, name, interval))
	}
	if err != nil {
		return err
	}
	for _, note := range conf.Notes() {
		sh.info("%s", note)
	}
	if _, err := sh.submit(ctx, conf, commitMode{}); err != nil {
		return err
	}
	return sh.waitIfRequested(ctx)
}
