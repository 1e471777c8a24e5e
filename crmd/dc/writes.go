// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// Timeouts of CIB writes.
const (
	// rewriteAfter is the minimum delay before a refused write is retried.
	rewriteAfter = time.Second
	// versionTimeout is the time limit for a completed write to appear in the DC's local copy of the CIB. A limit is
	// needed because the write never appears if the whole CIB was replaced after the write.
	versionTimeout = 10 * time.Second
)

// write changes the CIB. No scheduler run begins until the local copy shows the change.
func (w *writer) write(what string, req cib.Request) { w.writeThen(what, req, nil) }

// writeThen is like the write method, but also passes the CIB's answer to a callback. The write counts as
// successful if the element that it addresses does not exist.
func (w *writer) writeThen(what string, req cib.Request, then func(v cib.Version, err error)) {
	w.inFlight[w.emitWrite(req)] = func(v cib.Version, err error) {
		if view.NoSuch(err) {
			err = nil
		}
		if err != nil {
			w.retryLater(what, err)
		}
		if then != nil {
			then(v, err)
		}
	}
}

// replaceIfUnchanged replaces the configuration element that matches path, which is an XPath relative to the CIB's
// root. The write fails if the configuration is newer than the local copy, because the write could otherwise undo
// the newer change.
func (w *writer) replaceIfUnchanged(what, path string, e *etree.Element, then func(cib.Version, error)) {
	root := fmt.Sprintf("/cib[@admin_epoch=%d and @epoch=%d]", w.Version.AdminEpoch, w.Version.Epoch)
	req := cib.Request{Op: cib.OpReplace, XPath: root + path, Data: document.Compact(e)}
	w.inFlight[w.emitWrite(req)] = func(v cib.Version, err error) {
		if err != nil && !view.NoSuch(err) {
			w.retryLater(what, err)
		}
		then(v, err)
	}
}

func (w *writer) emitWrite(req cib.Request) step.Token {
	req.Client = "crmd"
	token := w.NextToken()
	w.Emit(step.Write{Token: token, Req: req})
	return token
}

// retryLater logs a write that has failed, and sets the timer for [nodeStates.retryWrites].
func (w *writer) retryLater(what string, err error) {
	if view.NoSuch(err) || isFromOtherDC(err) {
		w.Log(step.Info, "a CIB write was not applied because this node is no longer recorded as the DC (dc-uuid)", "what", what)
	} else {
		w.Log(step.Error, "the CIB refused a write; retrying later", "what", what, "error", err.Error())
	}
	w.Emit(step.SetTimer{Name: timerRewrite, At: w.Now.Mono + max(rewriteAfter, w.backoff.next("write "+what, w.Now.Mono))})
}

// A batch groups several CIB writes. Once all are answered, it calls its callback with the
// first error, or with nil.
type batch struct {
	left int
	err  error
	then func(error)
}

// add adds a write to the batch and returns the handler for the write's
// answer.
func (b *batch) add() func(cib.Version, error) {
	b.left++
	return func(_ cib.Version, err error) {
		if b.err == nil {
			b.err = err
		}
		if b.left--; b.left == 0 {
			b.then(b.err)
		}
	}
}

// requireVersion blocks scheduler runs until the local copy of the CIB has reached a version.
func (w *writer) requireVersion(v cib.Version) {
	if w.required.Compare(v) < 0 {
		w.required, w.requiredSince = v, w.Now.Mono
	}
}

// expireVersionWait stops waiting for the required version after versionTimeout.
func (w *writer) expireVersionWait() {
	if w.isCIBBehind() && w.Now.Mono >= w.requiredSince+versionTimeout {
		w.Log(step.Warn, "timed out waiting for the CIB to show a completed write; assuming that the CIB was replaced",
			"version", w.Version.String(), "awaited", w.required.String())
		w.required = cib.Version{}
		w.runCallbacks(true)
	}
}

// whenSeen calls f once the local copy of the CIB has reached a version.
func (w *writer) whenSeen(v cib.Version, f func()) {
	if w.Version.Compare(v) >= 0 {
		f()
		return
	}
	w.callbacks = append(w.callbacks, versionCallback{v, f})
}

// A versionCallback is a function to call when the CIB has reached a version.
type versionCallback struct {
	v cib.Version
	f func()
}

// runCallbacks calls each waiting callback once the local CIB has reached the callback's version. If the CIB was
// replaced, it calls all callbacks.
func (w *writer) runCallbacks(replaced bool) {
	list := w.callbacks
	w.callbacks = nil
	for _, a := range list {
		if replaced || w.Version.Compare(a.v) >= 0 {
			a.f()
			continue
		}
		w.callbacks = append(w.callbacks, a)
	}
}

// writeDone handles the answer to a CIB write. It is called not only for the DC's writes, but also for the writes
// that this node makes as an ordinary member. The next scheduler run therefore sees both kinds of write.
func (w *writer) writeDone(token step.Token, v cib.Version, err error) {
	if err == nil {
		w.requireVersion(v)
	}
	if f := w.inFlight[token]; f != nil {
		delete(w.inFlight, token)
		f(v, err)
	}
}

// isFromOtherDC reports whether an attribute update has failed because the CIB names another DC.
func isFromOtherDC(err error) bool {
	e, ok := errors.AsType[*cib.Error](err)
	return ok && e.Code == cib.CodeOld
}

func parseVersion(s string) (cib.Version, bool) {
	parts := strings.Split(s, ".")
	if len(parts) != 3 {
		return cib.Version{}, false
	}
	var n [3]uint64
	for i, p := range parts {
		v, err := strconv.ParseUint(p, 10, 64)
		if err != nil {
			return cib.Version{}, false
		}
		n[i] = v
	}
	return cib.Version{AdminEpoch: n[0], Epoch: n[1], NumUpdates: n[2]}, true
}

// xpathSafe removes the characters that would end a quoted XPath string. Node names do not contain
// them.
func xpathSafe(s string) string { return strings.NewReplacer("'", "", `"`, "").Replace(s) }

// isCIBBehind reports whether the local copy of the CIB still lacks a completed
// write.
func (w *writer) isCIBBehind() bool { return w.Version.Compare(w.required) < 0 }
