// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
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

	"github.com/beevik/etree"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/internal/atomicfile"
)

// Bounds of what is kept.
const (
	DefaultBackups = 100
	maxBroken      = 10
	maxFile        = 80 << 20
	reserve        = 64 << 10 // free bytes that a write leaves
)

// Errors of the store.
var (
	// ErrDamaged: a file is no CIB, or not what was written.
	ErrDamaged = errors.New("disk: damaged CIB file")
	// ErrFull: there is no room for another document.
	ErrFull = errors.New("disk: no space left for the CIB")
)

// A Store is the folder of one node's CIB.
type Store struct {
	dir     string
	backups int
	next    int // number of the next cib-N.raw
	statfs  func(path string, st *unix.Statfs_t) error

	log changes
	// stored is the document that the folder has, bare. Changes may rest on it if sure.
	stored *etree.Element
	mark   Mark // of stored
	sure   bool
	digest string // of cib.xml, until a change names it
	size   int    // of cib.xml
	ahead  int    // bytes of the changes that cib.xml has not
}

// A Note tells what Load met.
type Note struct {
	File string
	Text string
	Err  error
}

// Open makes the folder if need be. backups is how many older documents are
// kept, 0 the default.
func Open(dir string, backups int) (*Store, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("disk: make CIB folder: %w", err)
	}
	if backups <= 0 {
		backups = DefaultBackups
	}
	return &Store{dir: dir, backups: backups, statfs: unix.Statfs, log: newChanges(dir)}, nil
}

// Lost reports whether there is no document in the folder.
func (s *Store) Lost() bool {
	_, err := os.Lstat(s.path())
	return errors.Is(err, fs.ErrNotExist)
}

func (s *Store) path() string { return filepath.Join(s.dir, "cib.xml") }

// Load gives the newest undamaged document with the changes since, nil where there is
// none.
func (s *Store) Load() (*etree.Element, []Note) {
	var notes []Note
	s.stored, s.mark, s.sure, s.digest, s.ahead = nil, Mark{}, false, "", 0
	older := s.older()
	s.next = 0
	if len(older) > 0 {
		s.next = (older[0].n + 1) % s.backups
	}
	s.tidy()
	f, err := read(s.path())
	switch {
	case err == nil:
		return s.forward(f, true, nil)
	case errors.Is(err, fs.ErrNotExist):
		if len(older) == 0 {
			return nil, nil
		}
		notes = append(notes, Note{s.path(), "cib file is missing", err})
	default:
		aside := s.setAside()
		notes = append(notes, Note{s.path(), "cib file is damaged and set aside as " + filepath.Base(aside), err})
	}
	for _, o := range older {
		f, err := read(filepath.Join(s.dir, o.name))
		if err == nil {
			return s.forward(f, false, append(notes, Note{o.name, "older cib file is used", nil}))
		}
		notes = append(notes, Note{o.name, "older cib file is damaged", err})
	}
	return nil, append(notes, Note{s.dir, "no undamaged cib file is left, beginning with an empty configuration", nil})
}

// forward brings a document to where the log of changes leads.
func (s *Store) forward(f file, latest bool, notes []Note) (*etree.Element, []Note) {
	list, err := since(s.dir, f.digest, latest)
	if err != nil {
		notes = append(notes, Note{s.dir, "the log of changes is damaged", err})
	}
	root := f.root
	for i, ch := range list {
		next, err := patch.Apply(root, ch.Forward)
		if err != nil { // the tree is spoiled
			notes = append(notes, Note{s.dir, fmt.Sprintf("%d changes do not fit the document and are left out", len(list)-i), err})
			list = list[:i]
			root = f.again()
			for _, ch := range list {
				root, _ = patch.Apply(root, ch.Forward) // as before
			}
			break
		}
		root = next
	}
	s.stored, s.mark, s.digest = bare(root), f.mark.after(list), f.digest
	if s.sure = latest && len(list) == 0 && f.digest != ""; s.sure {
		s.size = f.size
	} else {
		s.ahead = f.size
	}
	return root, notes
}

// Ahead returns how many bytes of changes cib.xml has not. Another document than the
// one in it, or one without digest, counts whole.
func (s *Store) Ahead() int { return s.ahead }

// Size is about how many bytes the document takes.
func (s *Store) Size() int { return s.size + s.ahead }

type backup struct {
	name string
	n    int
	time int64
}

// older lists the older documents, newest first.
func (s *Store) older() []backup {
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

// tidy removes what an interrupted write left.
func (s *Store) tidy() {
	left, err := filepath.Glob(filepath.Join(s.dir, ".cib.xml.*"))
	if err != nil {
		return
	}
	for _, f := range left {
		_ = os.Remove(f) // a leftover that stays does no harm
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

// Add stores versions of the document, each of which came of the one before, and does
// so by their changes where that is possible. When it returns nil, the last one survives
// a power loss. cib.xml is as it was: [Store.Settle] brings it up to date.
func (s *Store) Add(versions ...*etree.Element) error {
	marked := make([]Marked, len(versions))
	for i, root := range versions {
		marked[i].Root = root
	}
	return s.AddMarked(marked...)
}

// AddMarked is like [Store.Add], and stores each version atomically with its mark.
func (s *Store) AddMarked(versions ...Marked) error {
	newest := versions[len(versions)-1]
	if !s.sure || s.log.part != nil && !s.log.attached() || s.Lost() {
		return s.save(newest)
	}
	base := s.digest
	var records []byte
	last, mark := s.stored, s.mark
	for _, v := range versions {
		next := bare(v.Root)
		n := len(records)
		logged := v.Mark
		if base == "" { // the first record repeats the mark of cib.xml, which may get lost
			logged = logged.since(mark)
		}
		records = s.log.appendRecord(records, base, logged, last, next)
		if len(records) > n {
			base, mark = "", v.Mark
		}
		last = next
	}
	if len(records) > 0 {
		if err := s.log.write(records); err != nil {
			s.sure = false // the records may be there or not: nothing may rest on them
			return s.save(newest)
		}
		s.stored, s.mark, s.digest = last, mark, ""
	}
	s.ahead += len(records)
	if mark != newest.Mark {
		// Older releases cannot read a record without a change, so a new mark alone goes to cib.xml.
		return s.save(newest)
	}
	if s.log.size >= s.log.full && s.Settle() == nil { // else later: the changes are stored
		s.log.end()
	}
	return nil
}

// Settle brings cib.xml up to date with the changes.
func (s *Store) Settle() error {
	if s.ahead == 0 {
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
	// A new mark alone must not push an older configuration out of the backups.
	sameConfig := s.sure && s.ahead == 0 && v.Mark != s.mark &&
		document.Equal(document.Child(s.stored, "configuration"), document.Child(root, "configuration"))
	if err := s.Room(len(data)); err != nil {
		return err
	}
	// Pacemaker refuses a file whose signature does not match, and takes one without.
	unsign(s.path())
	if _, err := os.Lstat(s.path()); err == nil && !sameConfig {
		old := filepath.Join(s.dir, fmt.Sprintf("cib-%d.raw", s.next))
		_ = os.Remove(old)
		unsign(old)
		// Without the link there is one older document less, no harm to this one.
		if os.Link(s.path(), old) == nil {
			s.next = (s.next + 1) % s.backups
		}
	}
	if err := atomicfile.WriteFile(s.path(), data, 0o600); err != nil {
		s.sure = false // which of the two documents will be there is not known
		if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
			return fmt.Errorf("%w in %s: %w", ErrFull, s.dir, err)
		}
		return fmt.Errorf("disk: save CIB: %w", err)
	}
	s.stored, s.sure, s.digest, s.size, s.ahead = bare(root), true, seal(data), len(data), 0
	s.mark = v.Mark
	return nil
}

// unsign removes the signature that Pacemaker left beside a file.
func unsign(path string) { _ = os.Remove(path + ".sig") }

const (
	sealBegin = "<!-- quorate sha256 "
	sealEnd   = " -->\n"
)

// Encode gives the content of a file: document without status, and digest.
func Encode(root *etree.Element) []byte { return encode(Marked{Root: root}) }

func encode(v Marked) []byte {
	data := v.Mark.appendComment(document.Format(bare(v.Root)))
	sum := sha256.Sum256(data)
	return append(data, sealBegin+hex.EncodeToString(sum[:])+sealEnd...)
}

// noStatus is the status section of all that is stored.
var noStatus = document.New("status")

// bare returns what is stored of a document. It shares the elements, which nobody may
// change from then on.
func bare(root *etree.Element) *etree.Element {
	b := &etree.Element{Space: root.Space, Tag: root.Tag, Attr: slices.Clone(root.Attr)}
	for _, t := range root.Child {
		if e, ok := t.(*etree.Element); ok && e.Tag == "status" {
			t = noStatus
		}
		b.Child = append(b.Child, t)
	}
	return b
}

// seal returns the digest that a file states, or nothing.
func seal(data []byte) string {
	i := bytes.LastIndex(data, []byte(sealBegin))
	if i < 0 {
		return ""
	}
	return strings.TrimSuffix(string(bytes.TrimSpace(data[i+len(sealBegin):])), " -->")
}

// Decode is the way back; it verifies the digest if there is one.
func Decode(data []byte) (*etree.Element, error) {
	if i := bytes.LastIndex(data, []byte(sealBegin)); i >= 0 {
		sum := sha256.Sum256(data[:i])
		if seal(data) != hex.EncodeToString(sum[:]) {
			return nil, fmt.Errorf("%w: the digest does not match: it was changed by hand or by a fault of the disk", ErrDamaged)
		}
	}
	root, err := document.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if root.Tag != "cib" {
		return nil, fmt.Errorf("%w: the root is %s, not cib", ErrDamaged, root.Tag)
	}
	return root, nil
}

// Read reads one file. It follows no symbolic link and waits for no pipe.
func Read(path string) (*etree.Element, error) {
	f, err := read(path)
	return f.root, err
}

// file is a document as a file has it.
type file struct {
	root   *etree.Element
	digest string // "" where it has none
	mark   Mark
	size   int
	again  func() *etree.Element // reads it once more
}

func read(path string) (file, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return file{}, fmt.Errorf("disk: open: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return file{}, fmt.Errorf("disk: stat: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxFile {
		return file{}, fmt.Errorf("%w: %s is no file of at most %d bytes", ErrDamaged, path, maxFile)
	}
	data, err := io.ReadAll(io.LimitReader(f, maxFile))
	if err != nil {
		return file{}, fmt.Errorf("disk: read %s: %w", path, err)
	}
	root, err := Decode(data)
	again := func() *etree.Element {
		root, _ := Decode(data) // it was decoded before
		return root
	}
	return file{root: root, digest: seal(data), mark: markIn(data), size: len(data), again: again}, err
}
