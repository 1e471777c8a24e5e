// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/sensitive"
)

// Limits on the stored files.
const (
	DefaultBackups = 100
	maxBroken      = 10
	maxFile        = 80 << 20
	reserve        = 64 << 10 // bytes that must remain free after a write
)

// Errors that a [Store] returns.
var (
	// ErrDamaged means that a file is not a CIB or does not match its digest.
	ErrDamaged = errors.New("disk: damaged CIB file")
	// ErrFull means that there is no space for another document.
	ErrFull = errors.New("disk: no space left for the CIB")
)

// A Store manages the directory that holds one node's CIB.
type Store struct {
	dir     string
	backups int
	next    int // number of the next cib-N.raw
	statfs  func(path string, st *unix.Statfs_t) error

	log  changeLog
	file fs.FileInfo // cib.xml as last read or written, or nil
	// The field "stored" holds the document that is on disk, without its status section. If the field "consistent"
	// is true, the next version can be logged as a difference from this document. Otherwise cib.xml must be
	// rewritten.
	stored       *etree.Element
	mark         Mark // the Mark of the stored document
	consistent   bool
	digest       string // digest of cib.xml; cleared once the digest has been written to the change log
	size         int    // size of cib.xml in bytes
	pendingBytes int    // bytes of changes that are not in cib.xml yet
	// damagedParts lists the log files in which Load found damage. These files are kept until cib.xml has been
	// rewritten. If the daemon restarts earlier, Load finds the files and reports the damage again.
	damagedParts []int
	// isReplayed is set if Load has applied an undamaged log to cib.xml, and nothing has been stored since.
	isReplayed bool
	// isScrubbed is set if [Store.Scrub] has succeeded, and no secret can have been stashed or unstashed since.
	isScrubbed bool
}

// A Note describes a problem that Load found, or how Load recovered from it.
type Note struct {
	File string
	Text string
	Err  error
}

// Open opens a CIB directory, creating it if necessary. backups is the number of older documents to keep; 0
// means DefaultBackups.
func Open(dir string, backups int) (*Store, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("disk: create CIB directory: %w", err)
	}
	if backups <= 0 {
		backups = DefaultBackups
	}
	return &Store{dir: dir, backups: backups, statfs: unix.Statfs, log: newChangeLog(dir)}, nil
}

// Lost reports whether cib.xml is missing or differs from the file that the store last read or wrote. The file can
// differ because somebody has overwritten it or has mounted another file system on the directory.
func (s *Store) Lost() bool {
	info, err := os.Lstat(s.path())
	if err != nil || s.file == nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return !os.SameFile(info, s.file) || info.Size() != s.file.Size() || !info.ModTime().Equal(s.file.ModTime())
}

// rememberFile records the identity of cib.xml for [Store.Lost].
func (s *Store) rememberFile() {
	s.file, _ = os.Lstat(s.path()) // If Lstat fails, Lost can detect only a missing cib.xml, not a replaced one.
}

func (s *Store) path() string { return filepath.Join(s.dir, "cib.xml") }

// CheckAccess returns an error if cib.xml or a file of the change log exists but cannot be opened for a reason that says
// nothing about its content, such as a wrong owner. Call it before [Store.Load], which would treat the file as damaged
// and continue without the writes in it.
func (s *Store) CheckAccess() error {
	paths := []string{s.path()}
	parts, _ := listParts(s.dir) // Load reports a directory that cannot be listed.
	for _, n := range parts {
		paths = append(paths, filepath.Join(s.dir, partName(n)))
	}
	for _, path := range paths {
		f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
		switch {
		case err == nil:
			_ = f.Close()
		case errors.Is(err, fs.ErrPermission):
			return fmt.Errorf("disk: %w; make hacluster the owner of the directory and of its files", err)
		case errors.Is(err, unix.EMFILE), errors.Is(err, unix.ENFILE), errors.Is(err, unix.ENOMEM):
			return fmt.Errorf("disk: %w; free some memory or file descriptors, and start the daemon again", err)
		}
	}
	return nil
}

// Load returns the newest undamaged document with the logged changes applied, or nil if there is none.
func (s *Store) Load() (*etree.Element, []Note) {
	var notes []Note
	s.stored, s.mark, s.consistent, s.digest, s.pendingBytes = nil, Mark{}, false, "", 0
	s.damagedParts, s.isReplayed, s.isScrubbed = nil, false, false
	older := s.listBackups()
	s.next = 0
	if len(older) > 0 {
		s.next = (older[0].n + 1) % s.backups
	}
	s.removeTempFiles()
	s.rememberFile()
	f, err := read(s.path())
	switch {
	case err == nil:
		return s.replay(f, true, nil)
	case errors.Is(err, fs.ErrNotExist):
		if len(older) == 0 {
			return nil, nil
		}
		notes = append(notes, Note{s.path(), "cib file is missing", err})
	default:
		aside := s.setAside()
		notes = append(notes, Note{s.path(), "the CIB file is damaged and has been moved to " + filepath.Base(aside), err})
	}
	for _, o := range older {
		f, err := read(filepath.Join(s.dir, o.name))
		if err == nil {
			return s.replay(f, false, append(notes, Note{o.name, "using a backup of the CIB file", nil}))
		}
		notes = append(notes, Note{o.name, "a backup of the CIB file is damaged", err})
	}
	return nil, append(notes, Note{s.dir, "the CIB file and all its backups are damaged; starting with an empty configuration", nil})
}

// replay applies the logged changes to a document that was read from a file.
func (s *Store) replay(f file, latest bool, notes []Note) (*etree.Element, []Note) {
	log := readChanges(s.dir, func(part int) {
		s.damagedParts = append(s.damagedParts, part)
		notes = append(notes, Note{partName(part), "a record of the change log is damaged; " +
			"skipped that record and all later records in the same file", ErrDamaged})
	})
	list, err := changesSince(log, f.digest, latest)
	if err != nil {
		notes = append(notes, Note{s.dir, "the change log is damaged", err})
	}
	root := f.root
	for i, ch := range list {
		next, err := patch.Apply(root, ch.Forward)
		if err != nil { // the failed patch may have modified root, so start over
			notes = append(notes, Note{s.dir, fmt.Sprintf("%d logged changes do not apply to the document and were skipped",
				len(list)-i), err})
			list = list[:i]
			root = f.reparse()
			for _, ch := range list {
				root, _ = patch.Apply(root, ch.Forward) // cannot fail: the first attempt applied these same changes
			}
			break
		}
		root = next
	}
	s.stored, s.mark, s.digest = withoutStatus(root), f.mark.withChanges(list), f.digest
	isClean := latest && f.digest != "" && len(s.damagedParts) == 0
	s.consistent, s.isReplayed = isClean && len(list) == 0, isClean && len(list) > 0 && len(notes) == 0
	if s.consistent {
		s.size = f.size
	} else {
		s.pendingBytes = f.size
	}
	return root, notes
}

// IsForeign reports whether the loaded file lacks a digest. Such a file was written by another program or by hand.
func (s *Store) IsForeign() bool { return s.digest == "" }

// ReadLatest reads the file cib.xml of a directory and applies the changes that were logged after it. Unlike
// [Store.Load], it changes nothing in the directory and does not fall back on backups.
func ReadLatest(dir string) (*etree.Element, error) {
	s := Store{dir: dir}
	f, err := read(s.path())
	if err != nil {
		return nil, err
	}
	root, _ := s.replay(f, true, nil) // If the log is damaged, skip the same changes that the daemon would skip.
	return root, nil
}

// Ahead returns roughly how many bytes of stored data have not been written to cib.xml yet. It
// returns 0 if cib.xml is up to date. Normally the result is the size of the changes that were
// logged since cib.xml was last written.
//
// After [Store.Load], the result also includes the size of the whole loaded file if cib.xml
// needs to be rewritten. That is the case if Load used a backup, if the file had no digest, or
// if Load had to apply logged changes.
func (s *Store) Ahead() int { return s.pendingBytes }

// Size returns the approximate size of the document in bytes.
func (s *Store) Size() int { return s.size + s.pendingBytes }

type backup struct {
	name string
	n    int
	time int64
}

// listBackups lists the cib-N.raw backups, newest first.
func (s *Store) listBackups() []backup {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil
	}
	var list []backup
	for _, e := range entries {
		num, ok := strings.CutPrefix(e.Name(), "cib-")
		if !ok {
			continue
		}
		num, ok = strings.CutSuffix(num, ".raw")
		n, err := strconv.Atoi(num)
		if !ok || err != nil || n < 0 {
			continue
		}
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		list = append(list, backup{e.Name(), n, info.ModTime().UnixNano()})
	}
	slices.SortFunc(list, func(a, b backup) int {
		if a.time != b.time {
			return int(min(1, max(-1, b.time-a.time)))
		}
		return b.n - a.n
	})
	return list
}

// keepBackupsInOrder ensures that backup n does not have an earlier modification time than the previous backup,
// even if the clock has been set back. Backup numbers wrap around, so the store relies on modification times to
// find the newest backup.
func (s *Store) keepBackupsInOrder(n int) {
	previous, err1 := os.Lstat(s.backupPath((n + s.backups - 1) % s.backups))
	current, err2 := os.Lstat(s.backupPath(n))
	if err1 == nil && err2 == nil && current.ModTime().Before(previous.ModTime()) {
		// Ignore the error. At worst, if cib.xml is damaged later, Load falls back to a backup that is not the
		// newest.
		_ = os.Chtimes(s.backupPath(n), time.Time{}, previous.ModTime().Add(time.Millisecond))
	}
}

func (s *Store) backupPath(n int) string { return filepath.Join(s.dir, fmt.Sprintf("cib-%d.raw", n)) }

// removeTempFiles removes the temporary files of interrupted writes.
func (s *Store) removeTempFiles() {
	left, err := filepath.Glob(filepath.Join(s.dir, ".cib.xml*"))
	if err != nil {
		return
	}
	for _, f := range left {
		_ = os.Remove(f) // a leftover file is harmless
	}
}

func (s *Store) setAside() string {
	to := s.path() + ".broken"
	for n := range maxBroken {
		name := fmt.Sprintf("%s.%d", to, n)
		if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) || n == maxBroken-1 {
			to = name
			break
		}
	}
	_ = os.Rename(s.path(), to) // if it fails, the next Save replaces the file
	return to
}

// Add stores successive versions of the document. If possible, it only appends the differences between the
// versions to the change log, and leaves cib.xml unchanged until [Store.Settle] is called. Once Add has returned
// nil, the last of the versions will survive a power loss.
func (s *Store) Add(versions ...*etree.Element) error {
	marked := make([]Marked, len(versions))
	for i, root := range versions {
		marked[i].Root = root
	}
	return s.AddMarked(marked...)
}

// SetMark replaces the metadata (the [Mark]) of the loaded document. Call it after [Store.Load] has recovered the
// document from a damaged directory. The new metadata reaches the disk when cib.xml is next written.
func (s *Store) SetMark(m Mark) {
	s.mark, s.consistent, s.isReplayed = m, false, false
}

// AddMarked is like [Store.Add], but also stores the caller's metadata (a [Mark]) with each version. A version and
// its metadata are written atomically, so a crash cannot leave one without the other.
func (s *Store) AddMarked(versions ...Marked) error {
	newest := versions[len(versions)-1]
	if s.log.part != nil && !s.log.isIntact() {
		s.log.closePart()
		// The log file has been removed, so the changes since cib.xml was last written are no longer on disk.
		s.consistent = false
	}
	if s.isReplayed {
		// Write the loaded version to cib.xml first, so that the new versions can be appended to the change log.
		// Otherwise the new versions would be missing from the log, and a recovery from a backup could not get past
		// that gap. Ignore an error, because the code below then tries again to write cib.xml.
		_ = s.Settle()
	}
	s.consistent = s.consistent && !s.Lost()
	if !s.consistent {
		return s.save(newest)
	}
	base := s.digest
	var records []byte
	last, mark := s.stored, s.mark
	for _, v := range versions {
		next := withoutStatus(v.Root)
		n := len(records)
		logged := Marked{Root: next, Mark: v.Mark, Combined: v.Combined}
		// After cib.xml has been rewritten, the first log record holds a complete copy of the metadata (the Mark), in
		// case cib.xml is damaged later. Further records hold only the part of the metadata that has changed.
		if base == "" {
			logged.Mark = v.Mark.diffFrom(mark)
		}
		records = s.log.appendRecord(records, base, last, logged)
		if !isReadable(records[n:]) {
			s.consistent = false // the record is unreadable, so rewrite cib.xml instead of logging it
			return s.save(newest)
		}
		if len(records) > n {
			base, mark = "", v.Mark
		}
		last = next
	}
	s.isScrubbed = s.isScrubbed && !bytes.Contains(records, []byte(sensitive.Placeholder))
	if len(records) > 0 {
		if err := s.log.write(records); err != nil {
			s.consistent = false // the records may or may not be on disk, so no later record may depend on them
			return s.save(newest)
		}
		s.stored, s.mark, s.digest = last, mark, ""
	}
	s.pendingBytes += len(records)
	if mark != newest.Mark {
		// The newest version differs from the previous one only in its metadata (the [Mark]). Store that version
		// by rewriting cib.xml, because each log record must change the document.
		return s.save(newest)
	}
	if s.log.size >= s.log.maxSize && s.Settle() == nil { // a failure is not urgent, because the changes are in the log
		s.log.closePart()
	}
	return nil
}

// Settle rewrites cib.xml so that it includes all logged changes.
func (s *Store) Settle() error {
	if s.pendingBytes == 0 {
		return nil
	}
	return s.save(Marked{Root: s.stored, Mark: s.mark})
}

// Save replaces the stored document. When it returns nil, the document
// survives a power loss.
func (s *Store) Save(root *etree.Element) error { return s.save(Marked{Root: root}) }

func (s *Store) save(v Marked) error {
	root := v.Root
	data := encode(v)
	if len(data) > maxFile {
		return fmt.Errorf("disk: save CIB: the file would have %d bytes, but only %d can be read again; "+
			"remove configuration objects or tickets", len(data), maxFile)
	}
	s.isReplayed, s.isScrubbed = false, s.isScrubbed && root == s.stored
	// Skip the backup if the configuration is unchanged and only the metadata (the [Mark]) differs. The number of
	// backups is limited, so a redundant backup would displace the backup of an older configuration.
	sameConfig := s.consistent && s.pendingBytes == 0 && v.Mark != s.mark &&
		document.Equal(document.Child(s.stored, "configuration"), document.Child(root, "configuration"))
	if err := s.Room(len(data)); err != nil {
		return err
	}
	// Remove Pacemaker's signature file. Pacemaker rejects a CIB file with a wrong
	// signature, but accepts one without a signature.
	removeSignature(s.path())
	next := s.next // s.next advances only on success, so all retries overwrite the same backup
	if _, err := os.Lstat(s.path()); err == nil && !sameConfig {
		old := s.backupPath(s.next)
		_ = os.Remove(old)
		removeSignature(old)
		// Keep the old cib.xml as a backup by creating a hard link to it. If that fails, continue without this
		// backup.
		if os.Link(s.path(), old) == nil {
			s.keepBackupsInOrder(next)
			next = (next + 1) % s.backups
		}
	}
	if err := atomicfile.WriteFile(s.path(), data, 0o600); err != nil {
		s.consistent = false // it is unknown whether the old or the new file will survive
		if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
			return fmt.Errorf("%w in %s: %w", ErrFull, s.dir, err)
		}
		return fmt.Errorf("disk: save CIB: %w", err)
	}
	s.stored, s.consistent, s.digest, s.size, s.pendingBytes = withoutStatus(root), true, storedDigest(data), len(data), 0
	s.mark, s.next = v.Mark, next
	s.log.setAside(s.damagedParts)
	s.damagedParts = nil
	s.rememberFile()
	return nil
}

// removeSignature removes the signature file that Pacemaker keeps next to a CIB file.
func removeSignature(path string) { _ = os.Remove(path + ".sig") }

const (
	digestBegin = "<!-- quorate sha256 "
	commentEnd  = " -->\n"
)

// Encode returns the file content for a document: the document without its status, followed by its digest.
func Encode(root *etree.Element) []byte { return encode(Marked{Root: root}) }

func encode(v Marked) []byte {
	data := v.Mark.appendComment(document.Format(withoutStatus(v.Root)))
	sum := sha256.Sum256(data)
	return append(data, digestBegin+hex.EncodeToString(sum[:])+commentEnd...)
}

// emptyStatus is the empty status section that every stored document has.
var emptyStatus = document.New("status")

// withoutStatus returns the document with an empty status section. The result shares its other elements
// with root, so they must not be modified afterwards.
func withoutStatus(root *etree.Element) *etree.Element {
	b := &etree.Element{Space: root.Space, Tag: root.Tag, Attr: slices.Clone(root.Attr)}
	empty := emptyStatus
	for _, t := range root.Child {
		if e, ok := t.(*etree.Element); ok && e.Tag == "status" {
			// A CIB without a schema can have several status sections. Use the shared emptyStatus element only for the
			// first section. A patchset cannot be computed if two sections are the same element in memory.
			t, empty = cmp.Or(empty, document.New("status")), nil
		}
		b.Child = append(b.Child, t)
	}
	return b
}

// storedDigest returns the digest that is recorded in a file, or "" if there is none.
func storedDigest(data []byte) string {
	_, digest, _ := bytes.CutLast(data, []byte(digestBegin))
	return strings.TrimSuffix(string(bytes.TrimSpace(digest)), " -->")
}

// Decode is the inverse of [Encode]. If the data ends with a digest, Decode verifies it. The
// digest is optional, unless the data contains a [Mark].
func Decode(data []byte) (*etree.Element, error) {
	if i := bytes.LastIndex(data, []byte(digestBegin)); i >= 0 {
		sum := sha256.Sum256(data[:i])
		if storedDigest(data) != hex.EncodeToString(sum[:]) {
			return nil, fmt.Errorf("%w: the digest does not match, so the file was edited by hand or corrupted on disk",
				ErrDamaged)
		}
		data = withoutTrailer(data)
	} else if bytes.Contains(data, []byte("</cib>\n"+markBegin)) {
		return nil, fmt.Errorf("%w: the last line, which holds the digest, is missing or unreadable", ErrDamaged)
	}
	root, err := document.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if root.Tag != "cib" {
		return nil, fmt.Errorf("%w: the root element is %s, not cib", ErrDamaged, root.Tag)
	}
	return root, nil
}

// Read reads a CIB file. It does not follow symbolic links or block on named pipes.
func Read(path string) (*etree.Element, error) {
	f, err := read(path)
	return f.root, err
}

// file is a parsed CIB file.
type file struct {
	root    *etree.Element
	digest  string // "" if the file has no digest
	mark    Mark
	size    int
	reparse func() *etree.Element // parses a fresh copy of the document
}

func read(path string) (file, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return file{}, fmt.Errorf("disk: open the CIB file: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return file{}, fmt.Errorf("disk: stat the CIB file: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxFile {
		return file{}, fmt.Errorf("%w: %s is not a regular file of at most %d bytes", ErrDamaged, path, maxFile)
	}
	data, err := io.ReadAll(io.LimitReader(f, maxFile))
	if err != nil {
		return file{}, fmt.Errorf("disk: read %s: %w", path, err)
	}
	root, err := Decode(data)
	again := func() *etree.Element {
		root, _ := Decode(data) // the same data was already decoded above
		return root
	}
	return file{root: root, digest: storedDigest(data), mark: parseMark(data), size: len(data), reparse: again}, err
}
