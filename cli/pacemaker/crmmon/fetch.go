// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/corosync"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// Timeouts for fetching the status.
const (
	cibTimeout     = 10 * time.Second
	controlTimeout = 2 * time.Second
)

// A source provides the cluster status, from the local daemons or from a file.
type source struct {
	store   cib.Store
	control crmd.Controller // nil for a file
	cluster bool
}

func open(io *cli.IO) (*source, error) {
	store, err := cibsource.Open(io)
	if err != nil {
		return nil, err
	}
	s := &source{store: store, cluster: cibsource.File(io) == ""}
	if s.cluster {
		if s.control, err = cibsource.Controller(io); err != nil {
			return nil, errors.Join(err, store.Close())
		}
	}
	return s, nil
}

func (s *source) close() {
	_ = s.store.Close()
	if s.control != nil {
		_ = s.control.Close()
	}
}

// view fetches the current status.
func (s *source) view(ctx context.Context, show statusview.Options) (*statusview.View, error) {
	ask, cancel := context.WithTimeout(ctx, cibTimeout)
	defer cancel()
	v := &statusview.View{Options: show}
	// Query the CIB daemon and the controller concurrently, because each can be slow on a busy node.
	var wg sync.WaitGroup
	defer wg.Wait()
	if s.cluster {
		wg.Go(func() { s.askController(ask, v) })
	}
	root, err := cibio.Read(ask, s.store)
	if err != nil {
		return nil, err
	}
	c, err := status.Unpack(root, status.Settings{Now: time.Now()})
	if err != nil {
		return nil, exit.Errorf(exit.DataErr, "%w", err)
	}
	v.Cluster = c
	v.Blocks = sync.OnceValue(func() []string { return blocksIn(ctx, root) })
	return v, nil
}

// blocksIn runs the scheduler on a CIB, and returns the scheduler's warnings about blocked actions.
func blocksIn(ctx context.Context, root *etree.Element) []string {
	plan, err := sched.Schedule(sched.Input{CIB: schema.Current(root), Now: time.Now(), Canceled: ctx.Err})
	if err != nil {
		return nil
	}
	return plan.Blocks
}

// askController adds the controller's state and the fencing history to a status view. If the
// controller is unreachable, the fencing history is marked as unknown.
func (s *source) askController(ctx context.Context, v *statusview.View) {
	ask, cancel := context.WithTimeout(ctx, controlTimeout)
	defer cancel()
	v.Daemon = &statusview.Daemon{State: "running", Updated: time.Now()}
	if _, err := s.control.Status(ask); err != nil {
		v.Daemon.State = "starting_daemons"
		v.FencingUnknown = true
		return
	}
	events, err := s.control.FenceHistory(ask, "*")
	v.Fencing, v.FencingUnknown = events, err != nil
}

// whyNotInCluster explains why this node is not part of a cluster. It returns "" if the node is a
// member or is still joining.
func (s *source) whyNotInCluster(ctx context.Context, io *cli.IO, v *statusview.View, err error) string {
	switch {
	case !s.cluster:
	case errors.Is(err, ipc.ErrUnavailable):
		return cmp.Or(corosync.Obstacle(ctx, io),
			"start this node with 'systemctl start quorate.target'; note that only root and members of haclient can see its status")
	case err == nil && v.Cluster.DC == nil:
		return corosync.Obstacle(ctx, io)
	}
	return ""
}

// describeError returns the exit code and the message lines for an error from the source.
func describeError(tool string, simple bool, err error) (exit.Code, []string) {
	code := cibsource.Code(err)
	why := code.String()
	switch {
	case errors.Is(err, ipc.ErrUnavailable):
		why = "Connection refused"
	case errors.Is(err, ipc.ErrDenied):
		why = "Permission denied"
	case errors.Is(err, ipc.ErrSilent):
		why = err.Error()
	case code != exit.Disconnect && code != exit.Timeout:
		return code, []string{err.Error()}
	}
	prefix := ""
	if simple {
		prefix = "CLUSTER CRIT: "
	}
	return code, []string{
		"error: Could not connect to launcher: " + why,
		fmt.Sprintf("%s: %sConnection to cluster failed: %s", tool, prefix, why),
	}
}

// writeLegacyXML writes the elements inside the legacy <crm_mon> root element.
func writeLegacyXML(w io.Writer, body []*etree.Element) error {
	root := document.New("crm_mon", "version", cli.PacemakerVersion)
	for _, e := range body {
		root.AddChild(e)
	}
	output.Fit(root)
	_, err := w.Write(document.Format(root))
	return err
}

// An atomicFileWriter buffers the new content of a file and replaces the file atomically.
type atomicFileWriter struct {
	bytes.Buffer
	path string
}

func (r *atomicFileWriter) commit() error {
	if err := atomicfile.WriteFile(r.path, r.Bytes(), 0o644); err != nil {
		return exit.Errorf(exit.CantCreat, "%w", err)
	}
	return nil
}
