// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
)

// SetID is the id of the cluster_property_set that records an unconfirmed commit.
const SetID = "unconfirmed-commit"

// Client is the value of update-client when the cluster rolls back an unconfirmed commit.
const Client = "unconfirmed-commit"

// Shortest and Longest limit how long a commit may wait for confirmation.
const (
	Shortest = time.Second
	Longest  = 24 * time.Hour
)

const (
	sealPrefix   = SetID + "-seal-"
	nameDeadline = "unconfirmed-until"
	nameSpan     = "unconfirmed-for"
	nameEpoch    = "unconfirmed-epoch"
	// nameTemporary is the name of the nvpair that marks a change as temporary. The digest of the rollback record does
	// not cover this nvpair. Stored records and ad9bb27 depend on that.
	nameTemporary = "unconfirmed-temporary"
	// The rollback data may contain old passwords. The name of its nvpair therefore starts
	// with "passw", which makes tools mask the value.
	nameUndo = "passw-unconfirmed-undo"
)

var (
	// ErrNone means that no commit is waiting for confirmation.
	ErrNone = errors.New("trial: no commit is waiting for confirmation")
	// ErrPending means that another commit is already waiting for confirmation.
	ErrPending = errors.New("trial: another commit is waiting for confirmation")
)

// A Trial is a commit that is waiting for confirmation.
type Trial struct {
	ID       string    // unique for each trial
	Deadline time.Time // according to the committer's clock
	Span     time.Duration
	Epoch    uint64 // epoch of the configuration that the commit produced

	undo string
}

// Begin starts a confirmed commit. It takes the documents from before and after a change, and
// returns a copy of the changed document with a rollback record added.
func Begin(before, after *etree.Element, now time.Time, span time.Duration) (*etree.Element, error) {
	if _, ok := Pending(before); ok {
		return nil, ErrPending
	}
	if span < Shortest || span > Longest {
		return nil, fmt.Errorf("trial: the confirmation timeout is %v, but must be between %v and %v",
			span, Shortest, Longest)
	}
	next := document.Clone(Without(after))
	properties := document.Section(next, "crm_config")
	if properties == nil {
		return nil, errors.New("trial: crm_config is missing, or this user may not read it")
	}
	_, epoch, _ := document.Versions(before)
	undo := pack(merge.Diff(next, Without(before)))
	set := document.Add(properties, "cluster_property_set", "id", SetID)
	for _, p := range [][2]string{
		{nameDeadline, now.Add(span).UTC().Format(time.RFC3339Nano)},
		{nameSpan, span.String()},
		{nameEpoch, strconv.FormatUint(epoch+1, 10)},
		{nameUndo, undo},
	} {
		document.Add(set, "nvpair", "id", SetID+"-"+p[0], "name", p[0], "value", p[1])
	}
	acls := document.Section(next, "acls")
	if acls == nil {
		acls = document.Add(document.Child(next, "configuration"), "acls")
	}
	document.Add(acls, "acl_role", "id", sealID(set))
	return next, nil
}

// BeginTemporary is like [Begin], but is for a temporary change that the client intends to revert itself. For example,
// a client stops a resource in order to restart it. The automatic rollback is then only a safety net. Because the
// administrator never asked for a rollback, a rollback that is impossible needs no attention. See [IsOvertaken].
func BeginTemporary(before, after *etree.Element, now time.Time, span time.Duration) (*etree.Element, error) {
	next, err := Begin(before, after, now, span)
	if err == nil {
		document.Add(record(next), "nvpair", "id", SetID+"-"+nameTemporary, "name", nameTemporary, "value", "true")
	}
	return next, err
}

// Pending returns the unconfirmed commit that a document records. It ignores a record that
// is incomplete or that lacks a matching seal (see the package comment).
func Pending(root *etree.Element) (Trial, bool) {
	set := record(root)
	if set == nil {
		return Trial{}, false
	}
	deadline, errDeadline := time.Parse(time.RFC3339Nano, field(set, nameDeadline))
	span, errSpan := time.ParseDuration(field(set, nameSpan))
	epoch, errEpoch := strconv.ParseUint(field(set, nameEpoch), 10, 64)
	t := Trial{sealID(set), deadline, span, epoch, field(set, nameUndo)}
	if errors.Join(errDeadline, errSpan, errEpoch) != nil || t.seal(root) == nil {
		return Trial{}, false
	}
	return t, true
}

// Without returns a copy of the document from which the rollback record and its seal (see
// the package comment) are removed. If the document has neither, Without returns root
// itself.
func Without(root *etree.Element) *etree.Element {
	if len(recordElements(root)) == 0 {
		return root
	}
	root = document.Clone(root)
	for _, e := range recordElements(root) {
		parent := e.Parent()
		parent.RemoveChild(e)
		if parent.Tag == "acls" && len(parent.Child) == 0 {
			parent.Parent().RemoveChild(parent)
		}
	}
	return root
}

// Confirm returns the patchset that makes the unconfirmed commit permanent.
func Confirm(root *etree.Element) (*etree.Element, error) {
	if _, ok := Pending(root); !ok {
		return nil, ErrNone
	}
	return guardedPatchset(root, Without(root)), nil
}

// TakeBack returns the patchset that rolls back the unconfirmed commit. It keeps all later changes. If one of them has
// touched an object of the commit, the error wraps [merge.Conflicts].
func TakeBack(root *etree.Element) (*etree.Element, error) {
	t, ok := Pending(root)
	if !ok {
		return nil, ErrNone
	}
	next, err := t.rolledBack(root)
	if err != nil {
		return nil, err
	}
	if faults := schema.Validate(next, nil); len(faults) > 0 {
		return nil, fmt.Errorf("trial: rolling back the commit would make the configuration invalid: %s", faults[0])
	}
	return guardedPatchset(root, next), nil
}

func (t Trial) rolledBack(root *etree.Element) (*etree.Element, error) {
	undo, err := unpack(t.undo)
	if err != nil {
		return nil, fmt.Errorf("trial: read the rollback record: %w", err)
	}
	next, err := undo.Undo(Without(root))
	if err != nil {
		return nil, fmt.Errorf("trial: %w", err)
	}
	return next, nil
}

// Obstacles takes the documents from before and after a write, and names the objects whose change would prevent the
// rollback of the unconfirmed commit. It returns "" if the write is harmless, if it ends the wait for confirmation, or
// if the rollback was already impossible. The result contains no values, because the writer may not be allowed to see them.
func Obstacles(before, after *etree.Element) string {
	t, pending := Pending(after)
	if earlier, _ := Pending(before); !pending || earlier.ID != t.ID {
		return ""
	}
	_, err := TakeBack(after)
	if err == nil {
		return ""
	}
	if _, err := TakeBack(before); err != nil {
		return ""
	}
	if conflicts, ok := errors.AsType[merge.Conflicts](err); ok {
		return conflicts.Objects()
	}
	if len(schema.Validate(after, nil)) > 0 {
		return "" // the write fails for a better reason
	}
	return "an ID that the rollback needs"
}

// Carry returns a copy of a changed document that has the rollback record of the current document. It returns next
// itself if no commit is waiting for confirmation.
func Carry(now, next *etree.Element) (*etree.Element, error) {
	if _, pending := Pending(now); !pending {
		return next, nil
	}
	return merge.Diff(Without(now), Without(next)).Apply(now)
}

// IsOvertaken reports whether the pending commit is a temporary change (see [BeginTemporary]) that can no longer be
// rolled back. Such a commit must be ended with [Confirm] instead of [TakeBack].
func IsOvertaken(root *etree.Element) bool {
	if field(record(root), nameTemporary) == "" {
		return false
	}
	_, err := TakeBack(root)
	return err != nil
}

// guardedPatchset returns a patchset that turns the first document into the second. The CIB daemon refuses the
// patchset if the configuration has changed after the first document was read. The patchset therefore cannot
// overwrite a concurrent change. After a refusal, the caller must compute a new patchset.
func guardedPatchset(root, next *etree.Element) *etree.Element {
	diff := patch.Make(root, next)
	patch.IgnoreStatusVersion(diff, root)
	return diff
}

func (t Trial) seal(root *etree.Element) *etree.Element {
	return document.ChildWith(document.Section(root, "acls"), "acl_role", "id", t.ID)
}

func record(root *etree.Element) *etree.Element {
	return document.ChildWith(document.Section(root, "crm_config"), "cluster_property_set", "id", SetID)
}

// recordElements returns the rollback record and all seals, whether or not the seals match
// the record.
func recordElements(root *etree.Element) []*etree.Element {
	var out []*etree.Element
	if set := record(root); set != nil {
		out = append(out, set)
	}
	for role := range document.Children(document.Section(root, "acls"), "acl_role") {
		if strings.HasPrefix(document.ID(role), sealPrefix) {
			out = append(out, role)
		}
	}
	return out
}

func field(set *etree.Element, name string) string {
	return document.Get(document.ChildWith(set, "nvpair", "name", name), "value")
}

func sealID(set *etree.Element) string {
	sum := sha256.New()
	for _, name := range []string{nameDeadline, nameSpan, nameEpoch, nameUndo} {
		fmt.Fprintf(sum, "%q", field(set, name))
	}
	return fmt.Sprintf("%s%x", sealPrefix, sum.Sum(nil)[:16])
}

func pack(c merge.Change) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(c.Bytes()) // writing to a bytes.Buffer cannot fail
	_ = w.Close()
	return base64.StdEncoding.EncodeToString(b.Bytes())
}

// maxUndo is the maximum size of the decompressed rollback data, in bytes.
const maxUndo = 64 << 20

func unpack(text string) (merge.Change, error) {
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text)))
	if err != nil {
		return merge.Change{}, err
	}
	data, err := io.ReadAll(io.LimitReader(r, maxUndo))
	if err != nil {
		return merge.Change{}, err
	}
	return merge.Parse(data)
}
