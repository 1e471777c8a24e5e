// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/sensitive"
)

// scrubbedName is the file that lists the stashed secrets whose clear text has been removed from the directory. It is
// written last, so an interrupted scrub is repeated.
const scrubbedName = "scrubbed"

// stashes describes the stashed secrets of a document.
type stashes struct {
	params map[string]bool // by "RESOURCE NAME"
	// The map ids has an entry for each nvpair of the document's resources. The entry is true for a stashed secret.
	ids map[string]bool
}

func stashesOf(root *etree.Element) stashes {
	s := stashes{params: map[string]bool{}, ids: map[string]bool{}}
	eachPair(document.Section(root, "resources"), "", func(param string, pair *etree.Element) {
		isStashed := document.Get(pair, "value") == sensitive.Placeholder
		if s.ids[document.ID(pair)] = isStashed; isStashed {
			s.params[param] = true
		}
	})
	return s
}

// eachPair calls f for each nvpair below e. It passes the ID of the enclosing primitive or template and the pair's name.
func eachPair(e *etree.Element, resource string, f func(param string, pair *etree.Element)) {
	for child := range document.Children(e, "") {
		switch child.Tag {
		case "nvpair":
			f(resource+" "+document.Get(child, "name"), child)
		case "primitive", "template":
			eachPair(child, document.ID(child), f)
		default:
			eachPair(child, resource, f)
		}
	}
}

// hide replaces the earlier values of the stashed secrets below e with the placeholder, and reports whether there were any.
func (s stashes) hide(e *etree.Element, resource string) (changed bool) {
	eachPair(e, resource, func(param string, pair *etree.Element) {
		isStashed, exists := s.ids[document.ID(pair)]
		if value := document.Get(pair, "value"); value != "" && value != sensitive.Placeholder && (isStashed || !exists && s.params[param]) {
			document.Set(pair, "value", sensitive.Placeholder)
			changed = true
		}
	})
	return changed
}

// hideInRecord is like hide, for the two patchsets of a log record.
func (s stashes) hideInRecord(record *etree.Element) (changed bool) {
	for diff := range document.Children(record, "diff") {
		for change := range document.Children(diff, "change") {
			if !s.hide(change, resourceIn(document.Get(change, "path"))) {
				continue
			}
			changed = true
			if attr := document.ChildWith(document.Child(change, "change-list"), "change-attr", "name", "value"); attr != nil {
				document.Set(attr, "value", sensitive.Placeholder)
			}
		}
	}
	return changed
}

// resourceIn returns the ID of the primitive or template in the path of a change, or "".
func resourceIn(path string) string {
	for _, step := range []string{"/primitive[@id='", "/template[@id='"} {
		if _, rest, ok := strings.Cut(path, step); ok {
			id, _, _ := strings.Cut(rest, "'")
			return id
		}
	}
	return ""
}

// Scrub removes the clear text of every stashed secret from the older documents and from the change log. They then read as
// if the secret had always been stashed. Scrub does nothing unless a secret has been stashed since its last success, so it
// can be called after each write. Damaged files are left as they are.
//
// Each file is replaced atomically, and Scrub first brings cib.xml up to date. [Store.Load] therefore returns the same
// document after a power loss at any point.
func (s *Store) Scrub() error {
	if s.isScrubbed || s.stored == nil {
		return nil
	}
	secrets, marker := stashesOf(s.stored), filepath.Join(s.dir, scrubbedName)
	list := slices.Sorted(maps.Keys(secrets.params))
	text, _ := os.ReadFile(marker) // Without the file, no secret counts as scrubbed.
	done := strings.Split(string(text), "\n")
	var err error
	if slices.ContainsFunc(list, func(param string) bool { return !slices.Contains(done, param) }) {
		if err = s.Settle(); err == nil {
			err = s.scrubFiles(secrets)
		}
	}
	if now := strings.Join(list, "\n"); err == nil && now != string(text) {
		err = atomicfile.WriteFile(marker, []byte(now), 0o600)
	}
	if err != nil {
		return fmt.Errorf("disk: remove stashed secrets from older files: %w", err)
	}
	s.isScrubbed = true
	return nil
}

// scrubFiles rewrites the change log and the older documents. A log record names the backup that it applies to by its digest.
// The log is rewritten first, because a repeated scrub can compute a backup's new digest again, but not its old one.
func (s *Store) scrubFiles(secrets stashes) error {
	paths, digests := []string{}, map[string]string{}
	candidates, err := s.olderDocuments()
	if err != nil {
		return err
	}
	for _, path := range candidates {
		if old, data := scrubbedDocument(path, secrets); data != nil {
			paths, digests[old] = append(paths, path), storedDigest(data)
		}
	}
	delete(digests, "")
	parts, err := listParts(s.dir)
	if err != nil {
		return err
	}
	for _, n := range parts {
		if err := s.log.scrubPart(n, secrets, digests); err != nil {
			return err
		}
	}
	for _, path := range paths { // Read each document again, because all of them together might not fit into memory.
		if _, data := scrubbedDocument(path, secrets); data != nil {
			removeSignature(path)
			if err := replaceKeepingTime(path, data); err != nil {
				return err
			}
		}
	}
	return nil
}

// olderDocuments returns the paths of the backups and of the discarded documents.
func (s *Store) olderDocuments() ([]string, error) {
	var paths []string
	for _, b := range s.listBackups() {
		paths = append(paths, filepath.Join(s.dir, b.name))
	}
	discarded, err := ListDiscarded(s.dir)
	for _, d := range discarded {
		paths = append(paths, d.Path)
	}
	return paths, err
}

// scrubbedDocument returns the digest of a CIB file and its content without the secrets. The content is nil if the file has
// none of them or cannot be read.
func scrubbedDocument(path string, secrets stashes) (digest string, data []byte) {
	f, err := read(path)
	if err != nil || !secrets.hide(f.root, "") {
		return "", nil
	}
	return f.digest, encode(Marked{Root: f.root, Mark: f.mark})
}

// replaceKeepingTime atomically replaces a file. It keeps the modification time, by which the backups are ordered.
func replaceKeepingTime(path string, data []byte) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	next := filepath.Join(filepath.Dir(path), ".scrubbing")
	if err == nil {
		err = atomicfile.WriteFile(next, data, 0o600)
	}
	if err == nil {
		err = os.Chtimes(next, time.Time{}, info.ModTime())
	}
	if err == nil {
		err = os.Rename(next, path)
	}
	if err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}

// scrubPart rewrites one log file without the secrets. The map digests gives the new digests of the rewritten backups.
func (c *changeLog) scrubPart(n int, secrets stashes, digests map[string]string) error {
	rest, err := readPartData(c.dir, n)
	if err != nil {
		return err
	}
	var data []byte
	changed := false
	for {
		body, after, ok := cutRecord(rest)
		if !ok {
			break
		}
		if clean := scrubbedRecord(body, secrets, digests); clean != nil {
			body, changed = clean, true
		}
		data, rest = append(fmt.Appendf(data, recordHead, crc32.Checksum(body, castagnoli()), len(body)), body...), after
	}
	if !changed {
		return nil
	}
	if isDamaged(rest) { // Keep the damage, so that it is still reported.
		data = append(data, rest...)
	}
	isOpen, path := c.part != nil && n == c.n, filepath.Join(c.dir, partName(n))
	if isOpen {
		c.closePart()
	}
	if err := replaceKeepingTime(path, data); err != nil || !isOpen || isDamaged(rest) {
		return err
	}
	// Continue in the same file. The number of files is limited, so starting a new one would drop older changes.
	c.size, c.allocated = int64(len(data)), int64(len(data))
	c.part, err = os.OpenFile(path, os.O_WRONLY, 0)
	return err
}

// scrubbedRecord returns the body of a log record without the secrets, or nil if the record needs no change.
func scrubbedRecord(body []byte, secrets stashes, digests map[string]string) []byte {
	if !bytes.Contains(body, []byte("nvpair")) && !bytes.HasPrefix(body, []byte("<change base=")) {
		return nil
	}
	record, err := document.ParseString(string(body), recordLimits())
	if err != nil {
		return nil
	}
	digest, isRebased := digests[document.Get(record, "base")]
	if isRebased {
		document.Set(record, "base", digest)
	}
	if !secrets.hideInRecord(record) && !isRebased {
		return nil
	}
	return append(document.Compact(record), '\n')
}
