// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// Meta describes the origin of a request. It is the same on every replica.
type Meta struct {
	Node    string // the node that received the request
	Client  string
	User    string
	Written string // the origin's wall-clock time in the format WrittenLayout
	// KeepStatus preserves the status section when the whole document is replaced or erased. In a running
	// cluster, that section belongs to the controllers.
	KeepStatus bool
	// File is set if the document is a standalone file instead of the live CIB. The attributes that record
	// the last writer are then left unchanged.
	File bool
}

// WrittenLayout is the time.Format layout of cib-last-written.
const WrittenLayout = "Mon Jan _2 15:04:05 2006"

// An Outcome is the result of applying a write to a document.
type Outcome struct {
	Root *etree.Element // the resulting document; the input document if nothing changed
	// The Changed field is true if the write changed anything. The Config field is true if the
	// change must be stored on disk, because it affects the configuration, the epochs, the schema
	// or the ports for remote access.
	Changed, Config bool
	Result          cib.Result
}

// writer holds the state of one write while it is applied.
type writer struct {
	req  cib.Request
	meta Meta
	old  *etree.Element
	// draft builds the new document. The field root is the draft's root element.
	draft *document.Draft
	root  *etree.Element
	data  *etree.Element // the operand, or nil
	// The versioned flag is set if the operation has set the version numbers itself.
	versioned bool
	// guard enforces the user's ACLs. It is nil if none apply.
	guard *acl.Guard
	// The series field is the [Series] that the write belongs to, or nil. After a successful write, the fields
	// weight and commit are used to update that Series.
	series *Series
	weight document.Weight
	commit func()
}

// Apply applies a write. It does not modify root, and a changed document shares no elements with root.
func Apply(root *etree.Element, req cib.Request, meta Meta) (Outcome, error) {
	w := writer{req: req, meta: meta, old: root}
	out, err := w.write()
	if out.Changed {
		out.Root = document.Clone(out.Root)
	}
	return out, err
}

func (w *writer) write() (Outcome, error) {
	if err := w.edit(); err != nil {
		return Outcome{}, err
	}
	return w.finish()
}

// edit makes the requested change in a draft of the document, without validating the result.
func (w *writer) edit() error {
	if w.req.Op == cib.OpModifyIfCurrent {
		base, now := w.req.Base, VersionOf(w.old)
		if base == nil || base.AdminEpoch != now.AdminEpoch || base.Epoch != now.Epoch {
			return w.refuse(cib.CodeOld, msgOld)
		}
		w.req.Op = cib.OpModify
	}
	w.startDraft(w.old)
	if len(w.req.Data) > 0 {
		read := document.Parse
		if !w.meta.File { // replicas of ad9bb27 accept only UTF-8
			read = func(data []byte) (*etree.Element, error) {
				return document.ParseString(string(data), document.DefaultLimits())
			}
		}
		data, err := read(w.req.Data)
		if err != nil {
			return w.refuse(cib.CodeDataErr, "Could not parse input: "+err.Error())
		}
		w.data = data
	}
	if w.req.XPath == "" {
		_, ok := document.SectionPath(w.req.Section)
		switch {
		case ok:
		case w.req.Op == cib.OpDelete:
			w.req.Section = "" // as in Pacemaker, deleting from an unknown section is not an error
		default:
			return w.refuse(cib.CodeConfig, fmt.Sprintf("%s: unknown section %q", msgSchema, w.req.Section))
		}
	}
	return w.runWithACLs()
}

// startDraft starts a new draft from the given document.
func (w *writer) startDraft(from *etree.Element) {
	w.draft = document.NewDraft(from)
	w.root = w.draft.Root()
}

func (w *writer) run() error {
	if w.req.XPath != "" {
		return w.applyToXPath()
	}
	switch w.req.Op {
	case cib.OpCreate:
		return w.create()
	case cib.OpModify:
		return w.modify()
	case cib.OpReplace:
		return w.replace()
	case cib.OpDelete:
		return w.delete()
	case cib.OpDeleteAttrs:
		return w.deleteAttrs()
	case cib.OpDeleteAll:
		return w.refuse(cib.CodeUsage, "Deleting all matches needs an XPath")
	case cib.OpErase:
		return w.erase()
	case cib.OpBump:
		a, e, _ := document.Versions(w.root)
		document.SetVersions(w.root, a, e+1, 0)
		w.versioned = true
		return nil
	case cib.OpUpgrade:
		return w.upgrade()
	case cib.OpApplyPatch:
		return w.patch()
	case cib.OpSync:
		return nil
	}
	return w.refuse(cib.CodeUsage, fmt.Sprintf("Operation %q is not supported", w.req.Op))
}

func (w *writer) refuse(code cib.Code, msg string) error {
	return &cib.Error{Code: code, Op: w.req.Op, Msg: msg}
}

// Pacemaker's messages for the most common errors.
const (
	msgNoSuch  = "No such device or address"
	msgExists  = "File exists"
	msgInvalid = "Invalid argument"
	msgOld     = "Update was older than existing configuration"
	msgSchema  = "Update does not conform to the configured schema"
	msgUpgrade = "Schema transform failed"
	msgDiff    = "Application of update diff failed"
)

// operand returns the request's data. If the data is a whole CIB and the request names a section, it
// returns only that section.
func (w *writer) operand() (*etree.Element, error) {
	in := w.data
	if in != nil && in.Tag == "cib" && !w.targetsWholeCIB() {
		in = document.Section(in, w.req.Section)
	}
	if in == nil {
		return nil, w.refuse(cib.CodeSoftware, msgInvalid+": the request has no data")
	}
	return in, nil
}

func (w *writer) targetsWholeCIB() bool {
	return w.req.Section == "" || w.req.Section == "all" || w.req.Section == "cib"
}

// section returns the path ([document.Trail]) from the root to the CIB section that the request names. It creates
// the section if the section is missing.
func (w *writer) section() document.Trail {
	tags, _ := document.SectionPath(w.req.Section)
	t := document.Trail{w.root}
	for _, tag := range tags {
		next := document.Child(t.End(), tag)
		if next == nil {
			next = document.New(tag)
			document.Append(w.draft.Edit(t), next)
		}
		t = t.Down(next)
	}
	return t
}

// finish updates the root attributes and validates the result.
func (w *writer) finish() (Outcome, error) {
	if w.root == nil || w.root.Tag != "cib" {
		return Outcome{}, w.refuse(cib.CodeConfig, msgSchema+": the root element of a CIB must be cib")
	}
	if err := w.checkVersions(); err != nil {
		return Outcome{}, err
	}
	oldConf, newConf := document.Child(w.old, "configuration"), document.Child(w.root, "configuration")
	config := !document.Equal(oldConf, newConf)
	if !config && !w.versioned && document.Equal(w.old, w.root) {
		return w.outcome(w.old, false, false), nil
	}
	if _, ok := document.Lookup(w.old, "validate-with"); !ok {
		document.Set(w.root, "validate-with", schema.Of(w.root)) // a saved CIB may lack validate-with
	}
	w.incrementVersions(config)
	if config {
		w.recordLastWriter()
	}
	a, e, n := document.Versions(w.root)
	oa, oe, on := document.Versions(w.old)
	moved := a != oa || e != oe || !HaveSameSettings(w.root, w.old)
	if config || !w.isRootUnchanged() {
		if err := w.validate(); err != nil {
			return Outcome{}, err
		}
	}
	if err := w.checkReadable(); err != nil {
		return Outcome{}, err
	}
	if !moved && n == on && document.Equal(w.old, w.root) {
		return w.outcome(w.old, false, false), nil
	}
	return w.outcome(w.root, true, config || moved), nil
}

// rootSettings are the attributes of the root element that administrators set. A change to one of them
// must be stored like a configuration change, although it does not increment the epoch.
var rootSettings = []string{"validate-with", "remote-tls-port", "remote-clear-port"}

// HaveSameSettings reports whether two CIBs agree on the attributes of the root element that administrators set.
func HaveSameSettings(a, b *etree.Element) bool {
	return slices.Equal(SettingsOf(a), SettingsOf(b))
}

// SettingsOf returns the values of the attributes that [HaveSameSettings] compares, in a fixed order.
func SettingsOf(root *etree.Element) []string {
	values := make([]string, len(rootSettings))
	for i, name := range rootSettings {
		values[i] = document.Get(root, name)
	}
	return values
}

// isRootUnchanged reports whether the root element has the same attributes and the same kinds of
// children as before the write. It ignores the version numbers. If neither the root nor the
// configuration changed, the write affected only the status section and needs no validation.
func (w *writer) isRootUnchanged() bool {
	if !slices.EqualFunc(w.root.Child, w.old.Child, haveSameTag) || len(w.root.Attr) != len(w.old.Attr) {
		return false
	}
	for i := range w.root.Attr {
		a := &w.root.Attr[i]
		switch a.Key {
		case "admin_epoch", "epoch", "num_updates":
			continue
		}
		if v, ok := document.Lookup(w.old, a.FullKey()); !ok || v != a.Value {
			return false
		}
	}
	return true
}

// haveSameTag reports whether two tokens are elements with the same tag, or neither is an element.
func haveSameTag(a, b etree.Token) bool {
	x, _ := a.(*etree.Element)
	y, _ := b.(*etree.Element)
	return x == y || x != nil && y != nil && x.Space == y.Space && x.Tag == y.Tag
}

func (w *writer) outcome(root *etree.Element, changed, config bool) Outcome {
	return Outcome{
		Root: root, Changed: changed, Config: config,
		Result: cib.Result{Version: VersionOf(root), Applied: changed && !w.req.DryRun},
	}
}

// VersionOf returns the version of a document.
func VersionOf(root *etree.Element) cib.Version {
	a, e, n := document.Versions(root)
	return cib.Version{AdminEpoch: a, Epoch: e, NumUpdates: n}
}

// MaxSetVersion is the highest value to which a write may set a version number. Version numbers never decrease, so they
// need room to grow below the schema's limit of 2^63 - 1. Beyond that limit, every later write would be invalid.
const MaxSetVersion = 1 << 62

func (w *writer) checkVersions() error {
	now, old := VersionOf(w.root), VersionOf(w.old)
	isTooHigh := func(now, old uint64) bool { return now > MaxSetVersion && now > old+1 }
	if isTooHigh(now.AdminEpoch, old.AdminEpoch) || isTooHigh(now.Epoch, old.Epoch) || isTooHigh(now.NumUpdates, old.NumUpdates) {
		return w.refuse(cib.CodeConfig, fmt.Sprintf("%s: admin_epoch, epoch and num_updates must not be set above %d", msgSchema, MaxSetVersion))
	}
	if w.req.Force && w.req.Op == cib.OpReplace {
		return nil
	}
	if now.AdminEpoch < old.AdminEpoch || now.AdminEpoch == old.AdminEpoch && now.Epoch < old.Epoch {
		return w.refuse(cib.CodeOld, msgOld)
	}
	return nil
}

// incrementVersions increments the version numbers, unless the operation has set them itself.
func (w *writer) incrementVersions(config bool) {
	if w.versioned {
		return
	}
	a, e, n := document.Versions(w.root)
	oa, oe, _ := document.Versions(w.old)
	switch {
	case config:
		e, n = e+1, 0
	case !w.meta.File && (a != oa || e != oe):
		// The write has set an epoch itself. Reset num_updates in the live CIB, as ad9bb27 does. In a standalone
		// file, num_updates is incremented instead, as in Pacemaker.
		n = 0
	default:
		n++
	}
	document.SetVersions(w.root, a, e, n)
}

func (w *writer) recordLastWriter() {
	if w.meta.File {
		return
	}
	for _, kv := range [][2]string{
		{"cib-last-written", w.meta.Written},
		{"update-origin", w.meta.Node},
		{"update-client", w.meta.Client},
		{"update-user", w.meta.User},
	} {
		if kv[1] == "" || !schema.Signs(document.Get(w.root, "validate-with"), kv[0]) {
			document.Unset(w.root, kv[0])
			continue
		}
		document.Set(w.root, kv[0], kv[1])
	}
}

// formatFaults formats a list of validation errors, one per line. It includes at most
// maxReported errors.
func formatFaults(faults []schema.Fault) string {
	var b strings.Builder
	for i, f := range faults {
		if i == maxReported {
			fmt.Fprintf(&b, "\n  and %d more", len(faults)-i)
			break
		}
		b.WriteString("\n  " + f.String())
	}
	return b.String()
}

// maxReported is the maximum number of validation errors in one error message.
const maxReported = 10
