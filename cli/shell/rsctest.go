// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/internal/ssh"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// sshAllowance is added to an action's timeout to allow for connecting to another node.
const sshAllowance = 15 * time.Second

// An agentRunner runs resource agents directly, bypassing the cluster. It reads the agents' parameters from a copy
// of the CIB, which might contain uncommitted changes.
type agentRunner struct {
	sh      *shell
	root    *etree.Element
	cluster *status.Cluster
	here    string // this node
}

func (sh *shell) newAgentRunner(ctx context.Context, root *etree.Element) (*agentRunner, error) {
	c, err := status.Unpack(root, status.Settings{Now: time.Now()})
	if err != nil {
		return nil, err
	}
	here, err := sh.localNode(ctx)
	if err != nil { // fall back to the host name, so that agents can be tested while the cluster is stopped
		here, err = os.Hostname()
	}
	return &agentRunner{sh, root, c, here}, err
}

// run runs one action and returns the agent's exit code and output.
func (b *agentRunner) run(ctx context.Context, node, id, action string) (code int, output string) {
	timeout := defaultTimeout
	if found := b.cluster.Named(id); len(found) > 0 {
		meta := b.cluster.OpMeta(found[0], nil, action, 0, found[0].Operation(action, 0, false))
		if ms, ok := value.Int(meta["timeout"]); ok && ms > 0 {
			timeout = time.Duration(ms) * time.Millisecond
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+sshAllowance)
	defer cancel()
	if node == b.here {
		return b.runHere(ctx, id, action, timeout)
	}
	verb := cmp.Or(map[string]string{"monitor": "--force-check", "validate-all": "--validate"}[action], "--force-"+action)
	args := []string{"-r", id, verb, "-V", "--timeout", formatDuration(timeout)}
	// Send the document on standard input, so that no parameter appears in the process list.
	var out strings.Builder
	err := ssh.Shell{}.Run(ctx, node, bytes.NewReader(document.Compact(b.root)), &out,
		append([]string{"sh", "-c", `cat | crm_resource --xml-file /dev/stdin "$@"`, "sh"}, args...)...)
	if err == nil {
		return 0, out.String()
	}
	code = int(exit.Error)
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		code = ended.ExitCode()
	}
	return code, out.String() + err.Error() + "\n"
}

func (b *agentRunner) runHere(ctx context.Context, id, action string, timeout time.Duration) (code int, output string) {
	file, err := writeTemp("crm-*.xml", string(document.Compact(b.root)))
	if err != nil {
		return int(exit.Error), err.Error()
	}
	defer func() { _ = os.Remove(file) }()
	onFile := &shell{io: cibsource.Real(b.sh.io)}
	onFile.setEnv("CIB_file", file)
	output, err = onFile.capture("crm_resource", func(io *cli.IO) error { return crmresource.RunAction(ctx, io, id, action, timeout) })
	return int(exit.Of(err)), output
}

// expect runs an action and returns an error unless it exits with the wanted code.
func (b *agentRunner) expect(ctx context.Context, node, id, action string, want agents.ExitCode) error {
	if code, output := b.run(ctx, node, id, action); code != int(want) {
		return fmt.Errorf("%s of %s on %s: exit code %d instead of %d (%s)\n%s",
			action, id, node, code, int(want), want, strings.TrimSpace(output))
	}
	return nil
}

// testResources starts and monitors the primitives in order. It then stops them in reverse order, even after
// a failure.
func (b *agentRunner) testResources(ctx context.Context, node string, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	err := b.expect(ctx, node, ids[0], "start", agents.OK)
	if err == nil {
		err = b.expect(ctx, node, ids[0], "monitor", agents.OK)
	}
	if err == nil {
		err = b.testResources(ctx, node, ids[1:])
	}
	return errors.Join(err, b.expect(context.WithoutCancel(ctx), node, ids[0], "stop", agents.OK))
}

// primitivesOf returns the IDs of all primitives in the given resources.
func primitivesOf(conf *config.Config, ids []string) ([]string, error) {
	resources, err := conf.Resources(ids)
	var out []string
	for _, r := range resources {
		for p := range document.All(r, "primitive") {
			out = append(out, document.ID(p))
		}
	}
	return out, err
}

// rsctest tests the given resources on each node in turn. If the test fails on one node, rsctest skips the
// remaining nodes, because the resources might still be running on the node where the test failed.
func rsctest(ctx context.Context, sh *shell, args []string) error {
	if err := cibsource.RequireCluster(sh.io); err != nil {
		return err
	}
	b, err := sh.newAgentRunner(ctx, sh.session.conf.Root())
	if err != nil {
		return err
	}
	all := sh.ids(ctx, isNode)
	named, _ := takeWord(args, all...)
	nodes, _ := takeWord(args, named...)
	if len(nodes) == 0 {
		nodes = all
	}
	ids, err := primitivesOf(sh.session.conf, named)
	if err != nil {
		return err
	}
	if len(ids) == 0 || len(nodes) == 0 {
		return errors.New("configure.rsctest: specify a resource; the configuration must also contain at least one node")
	}
	if err := b.ensureStopped(ctx, ids, nodes); err != nil {
		return fmt.Errorf("configure.rsctest: nothing was started: %w", err)
	}
	for _, node := range nodes {
		sh.io.Printf("testing on %s: %s\n", node, strings.Join(ids, " "))
		if err := b.testResources(ctx, node, ids); err != nil {
			return err
		}
	}
	return nil
}

// ensureStopped returns an error unless it is safe to test the given primitives. Each primitive must meet three
// conditions. The primitive must be inactive in the live cluster, and the cluster must not be allowed to start it.
// Finally, the primitive's monitor action must report "not running" when ensureStopped runs it on each of the
// given nodes.
func (b *agentRunner) ensureStopped(ctx context.Context, ids, nodes []string) error {
	c, err := b.sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if slices.ContainsFunc(c.Named(id), func(r *status.Resource) bool {
			return len(r.ActiveOn) > 0 || !r.Disabled() && !r.Is(status.Removed)
		}) {
			return fmt.Errorf("the cluster is running %s or might start it; run 'resource stop %[1]s' first", id)
		}
		for _, node := range nodes {
			if err := b.expect(ctx, node, id, "monitor", agents.NotRunning); err != nil {
				return err
			}
		}
	}
	return nil
}

func validateAll(ctx context.Context, sh *shell, args []string) error {
	ids, err := primitivesOf(sh.session.conf, args)
	if err != nil {
		return err
	}
	b, err := sh.newAgentRunner(ctx, sh.session.conf.Root())
	if err != nil {
		return err
	}
	for _, id := range ids {
		err = errors.Join(err, b.expect(ctx, b.here, id, "validate-all", agents.OK))
	}
	return err
}
