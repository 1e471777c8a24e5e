// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/reload"
)

// These are the timeouts of a reload.
const (
	// readTimeout limits how long a node may take to read its file, which can include
	// resolving the names in the nodelist.
	readTimeout = 8 * time.Second
	// roundTimeout limits the wait for the votes of all nodes.
	roundTimeout = 2 * readTimeout
	// Overlap is the length of a grace period that follows each reload, whether the reload succeeded or failed. During
	// that period, a node accepts the keys and addresses of both the old and the new configuration. A node that was
	// disconnected during the reload may run a different configuration than its peers. The grace period lets that node
	// rejoin.
	Overlap = 10 * time.Second
)

// maxReloadText is the maximum size in bytes of the configuration text in a reload's Prepare
// message. If the text is longer, the nodes compare only the digests of their configurations.
const maxReloadText = cpg.MaxExtra - 16<<10

// reloadState holds the engine's state for configuration reloads.
type reloadState struct {
	core             *tape.Reload
	draft            *Draft // the staged configuration
	isAutomatic      bool   // this node has staged the configuration on its own initiative
	answer           chan reloadAnswer
	overlap          clock.Timer
	lastKeyCheck     time.Duration // when the file was last reread to look for a new key
	lastAddressCheck time.Duration // when the file was last reread to look for a new address
	apply            chan struct{} // a semaphore that serializes calls of Draft.Apply
}

type reloadAnswer struct {
	report messaging.ReloadReport
	err    error
}

// Reload makes all nodes apply their configuration files. If any node cannot apply its
// file, no node changes its configuration.
func (b *Bus) Reload(ctx context.Context) (messaging.ReloadReport, error) {
	answer := make(chan reloadAnswer, 1)
	var failed error
	err := b.e.call(ctx, func() {
		isForced := b.e.refusals.takeForce()
		switch {
		case b.e.cfg.Read == nil:
			failed = fmt.Errorf("%w: cannot reload, because this daemon was started without a configuration file",
				messaging.ErrInvalid)
		case b.e.reload.answer != nil:
			failed = reload.ErrBusy
		default:
			b.e.reload.answer, b.e.refusals.isReloadForced = answer, isForced
			b.e.announce("notice", "CFG", "Config reload requested by node %d", b.e.cfg.Self)
			b.e.handleReloadActions(b.e.reload.core.Ask())
		}
	})
	if err == nil {
		err = failed
	}
	if err != nil {
		return messaging.ReloadReport{}, err
	}
	select {
	case a := <-answer:
		return a.report, a.err
	case <-ctx.Done():
		return messaging.ReloadReport{}, ctx.Err()
	case <-b.e.done:
		return messaging.ReloadReport{}, messaging.ErrClosed
	}
}

// handleReloadActions executes actions of the reload state machine.
func (e *Engine) handleReloadActions(as []reload.Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *reload.Read:
			e.publishReloadStatus(true, nil)
			e.readConfigAsync(func(d *Draft, err error) { e.voteOnReload(a, d, err) })
		case *reload.Behind:
			e.cfg.Log.Warn("the other nodes run a different configuration; rereading corosync.conf",
				"node", uint32(a.Node), "digest", fmt.Sprintf("%x", a.Stamp.Digest))
			e.readConfigAsync(func(d *Draft, err error) { e.applyMissedReload(a, d, err) })
		case *reload.Submit:
			e.queueOperation(operation{Op: opReload, Reload: &a.Message})
		case *reload.Commit:
			e.commitDraft(a.Number)
		case *reload.Drop:
			e.dropDraft(a.Reasons)
		case *reload.Answer:
			if e.reload.answer != nil {
				e.reload.answer <- reloadAnswer{err: a.Err}
				e.reload.answer = nil
			}
		case *reload.Patience:
			e.cfg.Clock.AfterFunc(roundTimeout, func() {
				e.post(func() { e.handleReloadActions(e.reload.core.Expired(a.Round)) })
			})
		case *reload.Differs:
			e.cfg.Log.Error("this node's configuration differs from that of the other nodes: make the files equal and reload",
				"node", uint32(a.Node))
			e.announce("error", "CFG", "The configuration of this node differs from that of node %d", a.Node)
		}
	}
}

// readConfigAsync reads the configuration in the background, and then calls the given
// function while holding the engine's lock.
func (e *Engine) readConfigAsync(then func(*Draft, error)) {
	if e.cfg.Read == nil {
		then(nil, fmt.Errorf("%w: cannot reload, because this daemon was started without a configuration file",
			messaging.ErrInvalid))
		return
	}
	e.wg.Go(func() {
		ctx, cancel := context.WithTimeout(e.lifetimeContext(), readTimeout)
		defer cancel()
		d, err := e.cfg.Read(ctx)
		e.post(func() { then(d, err) })
	})
}

// prepareDraft validates the configuration that a reload has read. If it is valid, the engine starts to accept its
// key and addresses, but does not apply it yet.
func (e *Engine) prepareDraft(d *Draft, err error) reload.Result {
	if err != nil {
		return reload.Result{Faults: errorLines(err)}
	}
	res := reload.Result{Digest: d.Digest, Faults: e.validateDraft(d)}
	if len(d.Text) <= maxReloadText {
		res.Text = d.Text
	}
	if len(res.Faults) == 0 {
		if err := e.stageDraft(d); err != nil {
			res.Faults = errorLines(err)
		} else {
			e.reload.draft = d
			e.endOverlap()
		}
	}
	return res
}

// voteOnReload casts this node's vote in a reload, based on the file that it has read.
func (e *Engine) voteOnReload(a *reload.Read, d *Draft, err error) {
	if !e.reload.core.Wants(a.Round) {
		return
	}
	e.reload.isAutomatic = a.Round.Origin == e.cfg.Self && e.reload.answer == nil
	res := e.prepareDraft(d, err)
	if len(res.Faults) == 0 && a.Round.Origin == e.cfg.Self && !e.reload.isAutomatic {
		if refusal := e.checkReload(&d.Config); refusal != nil {
			res.Faults = []string{strings.TrimPrefix(refusal.Error(), messaging.ErrInvalid.Error()+": ")}
		}
	}
	if err == nil && len(a.Digest) > 0 && len(a.Theirs) > 0 && string(a.Digest) != string(d.Digest[:]) {
		res.Faults = append(res.Faults, d.Compare(a.Round.Origin, a.Theirs)...)
	}
	e.handleReloadActions(e.reload.core.Read(a.Round, res))
}

// applyMissedReload applies a configuration reload that the other nodes completed without
// this node.
func (e *Engine) applyMissedReload(a *reload.Behind, d *Draft, err error) {
	if e.reload.core.Catching(*a) {
		e.reload.isAutomatic = true
		e.handleReloadActions(e.reload.core.Follow(*a, e.prepareDraft(d, err)))
	}
}

// rereadInterval limits how often the configuration is reread to look for a new key. The limit is needed because anyone
// can make this node reread the configuration by sending a packet with an unknown key ID.
const rereadInterval = 5 * time.Second

// onUnknownKey is called when a packet arrives that is encrypted with an unknown key. The cluster might have
// changed its key while this node was disconnected for longer than [Overlap]. This node therefore rereads its key
// file, provided that the node is alone in its ring. If the file contains the packet's key, the node switches to
// that key.
func (e *Engine) onUnknownKey(id uint64) {
	now := e.cfg.Clock.Now()
	if e.cfg.Read == nil || len(e.ringSet) > 1 || e.reload.core.Open() ||
		e.reload.lastKeyCheck != 0 && now-e.reload.lastKeyCheck < rereadInterval {
		return
	}
	e.reload.lastKeyCheck = now
	e.readConfigAsync(func(d *Draft, err error) {
		if err != nil || d.Config.Key.ID() != id || len(e.ringSet) > 1 || e.reload.core.Open() {
			return
		}
		e.cfg.Log.Warn("the other nodes use a new authkey; switching to that key, which is already in this node's key file")
		e.guard.Stage(d.Config.Key)
		if err := e.guard.Switch(d.Config.Key); err != nil {
			e.cfg.Log.Error("cannot change the key", "error", err)
			return
		}
		e.startOverlap()
	})
}

// reloadIfAddressChanged reloads the local configuration if this node's address has changed. The node has to start
// the reload itself, because its peers cannot reach it. The method requires three conditions: the node is alone in
// its ring, the machine has lost the addresses that the engine uses, and corosync.conf lists the machine's new
// addresses.
func (e *Engine) reloadIfAddressChanged() {
	now := e.cfg.Clock.Now()
	alone := func() bool { return len(e.ringSet) == 1 && len(e.cfg.Nodes) > 1 && !e.reload.core.Open() }
	if e.cfg.Stranded == nil || !alone() || e.reload.lastAddressCheck != 0 && now-e.reload.lastAddressCheck < rereadInterval {
		return
	}
	e.reload.lastAddressCheck = now
	e.wg.Go(func() {
		ctx, cancel := context.WithTimeout(e.lifetimeContext(), readTimeout)
		defer cancel()
		if !e.cfg.Stranded(ctx) {
			return
		}
		e.post(func() {
			if alone() {
				e.cfg.Log.Warn("this node's ring address no longer exists on this machine; reloading corosync.conf to use the new address")
				e.handleReloadActions(e.reload.core.Ask())
			}
		})
	})
}

// commitDraft applies the staged configuration.
func (e *Engine) commitDraft(number uint64) {
	d := e.reload.draft
	e.reload.draft = nil
	if d == nil {
		e.fail(fmt.Errorf("engine: the cluster committed configuration %d, but this node has not prepared it and cannot apply it",
			number))
		return
	}
	if err := e.applyDraft(d); err != nil {
		e.fail(fmt.Errorf("engine: configuration %d was committed but cannot be applied: %w", number, err))
		return
	}
	if err := d.Publish(); err != nil {
		e.cfg.Log.Error("cannot update cmap", "error", err)
	}
	e.publishView()
	e.cfg.Log.Info("configuration reloaded", "number", number, "digest", d.Digest.String(),
		"changed", d.Report.Changed, "kept", d.Report.Kept)
	for _, k := range d.Report.Kept {
		key, _, _ := strings.Cut(k, ":")
		e.announce("notice", "CFG", "Modified entry '%s' in corosync.conf cannot be changed at run-time", key)
	}
	e.publishReloadStatus(false, nil)
	e.startOverlap()
	if e.reload.answer != nil {
		e.reload.answer <- reloadAnswer{report: d.Report}
		e.reload.answer = nil
	}
	if d.Apply != nil {
		e.wg.Go(func() {
			e.reload.apply <- struct{}{}
			defer func() { <-e.reload.apply }()
			d.Apply()
		})
	}
}

// dropDraft discards the new configuration after a reload has failed. The engine still accepts the new key and
// addresses for a while. A node that was disconnected during the reload may have applied the new configuration, and
// must be able to rejoin.
func (e *Engine) dropDraft(reasons []string) {
	e.reload.draft = nil
	if len(reasons) > 0 {
		e.cfg.Log.Error("reload refused: the old configuration stays on all nodes", "reasons", reasons)
		for _, r := range reasons {
			e.announce("error", "CFG", "Configuration reload failed: %s", r)
		}
	}
	e.publishReloadStatus(false, reasons)
	e.startOverlap()
}

func (e *Engine) startOverlap() {
	e.endOverlap()
	e.reload.overlap = e.cfg.Clock.AfterFunc(Overlap, func() {
		e.post(func() {
			if e.reload.draft == nil {
				e.retireOldConfig()
			}
		})
	})
}

func (e *Engine) endOverlap() {
	if e.reload.overlap != nil {
		e.reload.overlap.Stop()
		e.reload.overlap = nil
	}
}

// These are corosync's values for config.reload_status.
const (
	statusOK    = "1"
	statusError = "2"
)

// publishReloadStatus updates the cmap keys that report the state of a reload.
func (e *Engine) publishReloadStatus(running bool, reasons []string) {
	on := uint64(0)
	if running {
		on = 1
	}
	e.setCmapUint("config.reload_in_progress", 8, on)
	e.setCmapUint("config.totemconfig_reload_in_progress", 8, on)
	if running {
		return
	}
	status := statusOK
	if len(reasons) > 0 {
		status = statusError
	}
	e.setCmap(messaging.CmapEntry{Key: "config.reload_status", Type: "i32", Value: status})
	const message = "config.reload_error_message" // corosync-cfgtool reports a failure if this key exists
	if len(reasons) == 0 {
		e.cfg.Cmap.Delete(message)
	} else {
		e.setCmapStr(message, strings.Join(reasons, "; "))
	}
}
