// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// Bounds of what the DC waits for in the CIB.
const (
	// rewriteAfter is waited after a write that was refused, at least.
	rewriteAfter = time.Second
	// needPatience is how long the document has to show a write. One that was made to a
	// document which another one replaced is never shown.
	needPatience = 10 * time.Second
)

// write changes the CIB as the DC. No computation happens before the document
// shows it.
func (d *Controller) write(what string, req cib.Request) { d.writeThen(what, req, nil) }

func (d *Controller) writeThen(what string, req cib.Request, then func(v cib.Version, err error)) {
	req.Client = "crmd"
	t := d.NextToken()
	d.writes[t] = func(v cib.Version, err error) {
		if err != nil {
			d.Log(step.Error, "cib write refused", "what", what, "error", err.Error())
			d.Emit(step.SetTimer{Name: timerRewrite, At: d.Now.Mono + max(rewriteAfter, d.repeats("write "+what))})
		}
		if then != nil {
			then(v, err)
		}
	}
	d.Emit(step.Write{Token: t, Req: req})
}

// A batch is several writes that are one step. Then hears the first error, or nil, once
// all have an answer.
type batch struct {
	left int
	err  error
	then func(error)
}

// one adds a write, and returns what takes its answer.
func (b *batch) one() func(cib.Version, error) {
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

// rewrite writes again what the CIB does not say, and plans with what it says.
func (d *Controller) rewrite() {
	d.doubt = true
	for _, name := range slices.Sorted(maps.Keys(d.removing)) {
		d.remove(name)
	}
	d.want("a write of the dc was refused")
}

// mustShow holds computations back until the document has reached a version.
func (d *Controller) mustShow(v cib.Version) {
	if d.need.Compare(v) < 0 {
		d.need, d.needSince = v, d.Now.Mono
	}
}

// giveUpNeed ends the wait for a version that the document does not reach.
func (d *Controller) giveUpNeed() {
	if d.behind() && d.Now.Mono >= d.needSince+needPatience {
		d.Log(step.Warn, "the cib does not reach the version of a write: it was replaced", "version", d.Version.String(), "awaited", d.need.String())
		d.need = cib.Version{}
		d.saw(true)
	}
}

// whenSeen runs f once the document has reached a version.
func (d *Controller) whenSeen(v cib.Version, f func()) {
	if d.Version.Compare(v) >= 0 {
		f()
		return
	}
	d.awaited = append(d.awaited, awaited{v, f})
}

// awaited is something to do when the document has reached a version.
type awaited struct {
	v cib.Version
	f func()
}

// saw runs what the document's present version was awaited for; a replaced
// document ends all waiting.
func (d *Controller) saw(replaced bool) {
	list := d.awaited
	d.awaited = nil
	for _, a := range list {
		if replaced || d.Version.Compare(a.v) >= 0 {
			a.f()
			continue
		}
		d.awaited = append(d.awaited, a)
	}
}

// WriteDone answers a Write or Attr.
//
// It is told of those of this node's own half too: the DC computes from a document
// that shows them.
func (d *Controller) WriteDone(t step.Token, v cib.Version, err error) {
	if err == nil {
		d.mustShow(v)
	}
	if f := d.writes[t]; f != nil {
		delete(d.writes, t)
		if view.NoSuch(err) {
			err = nil // what was to be deleted is not there
		}
		f(v, err)
	}
}

// deleteOwn deletes a part of the status of a node. The change that the
// document then shows is expected.
func (d *Controller) deleteOwn(uuid, xpath string, then func(error)) {
	d.expectGone[uuid]++
	d.writeThen("delete "+xpath, cib.Request{Op: cib.OpDelete, XPath: xpath}, func(v cib.Version, err error) {
		d.whenSeen(v, func() { d.expectGone[uuid]-- })
		if then != nil {
			then(err)
		}
	})
}

// eraseHistory deletes the history of a node that was fenced.
func (d *Controller) eraseHistory(uuid string, then func(error)) {
	d.erasing[uuid]++
	d.deleteOwn(uuid, view.StatePath(uuid, "lrm"), func(err error) {
		d.whenSeen(d.need, func() { d.erasing[uuid]-- })
		if err != nil {
			d.abort("the history of a fenced node is not erased")
		}
		if then != nil {
			then(err)
		}
	})
}

// setAttr changes a node attribute as the DC.
func (d *Controller) setAttr(up cib.AttrUpdate, then func(cib.Version, error)) {
	t := d.NextToken()
	d.writes[t] = func(v cib.Version, err error) {
		if err != nil {
			d.Log(step.Error, "attribute not set", "node", up.Node, "name", up.Name, "error", err.Error())
		}
		if then != nil {
			then(v, err)
		}
	}
	d.Emit(step.Attr{Token: t, Up: up})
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

// remove deletes a node's entries. Where the CIB refuses that, [Controller.rewrite] does
// it again.
func (d *Controller) remove(name string) {
	b := &batch{then: func(err error) {
		if err == nil {
			delete(d.removing, name)
		}
	}}
	for _, x := range []string{"//nodes/node[@uname='%s']", "//status/node_state[@uname='%s']"} {
		d.writeThen("removal of "+name, cib.Request{Op: cib.OpDelete, XPath: fmt.Sprintf(x, xpathSafe(name))}, b.one())
	}
}

// xpathSafe drops what would end a quoted string of an XPath; node names have no
// such characters.
func xpathSafe(s string) string { return strings.NewReplacer("'", "", `"`, "").Replace(s) }
