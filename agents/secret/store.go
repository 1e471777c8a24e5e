// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"crypto/md5" //nolint:gosec // cibsecret's checksum detects truncation, not tampering
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/sensitive"
)

// Placeholder is the value that replaces a secret in the CIB.
const Placeholder = placeholder

// ErrDigest means that a secret does not match its stored checksum.
var ErrDigest = errors.New("secret: the value does not match its stored checksum")

// A Folder is the path of the directory in which a node stores its secrets.
type Folder string

// A Key identifies a secret parameter.
type Key struct{ Resource, Param string }

func (d Folder) file(k Key) (string, error) {
	if !agents.ValidName(k.Resource) || !agents.ValidName(k.Param) || strings.HasSuffix(k.Param, ".sign") {
		return "", fmt.Errorf("secret: parameter %q of resource %q is not a valid file name", k.Param, k.Resource)
	}
	return filepath.Join(string(d), k.Resource, k.Param), nil
}

func sumOf(value string) string {
	sum := md5.Sum([]byte(value)) //nolint:gosec // cibsecret's file format uses MD5
	return hex.EncodeToString(sum[:])
}

// Set stores a secret, atomically replacing any previous value.
func (d Folder) Set(k Key, value string) error {
	file, err := d.file(k)
	if err != nil {
		return err
	}
	if len(value) > maxSecret || strings.ContainsAny(value, "\n\x00") || strings.TrimRight(value, " \t\r") != value {
		return fmt.Errorf("secret: the value must be a single line of at most %d bytes without trailing white space", maxSecret)
	}
	if value == sensitive.Mask || value == placeholder {
		return fmt.Errorf("secret: %s only stands for a secret; enter the real value", value)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fmt.Errorf("secret: %w", err)
	}
	// An agent may read the secret at any moment. Write the files in this order, so that the stored value
	// always has a matching checksum.
	sum := []byte(sumOf(value) + "\n")
	for _, f := range []struct {
		path string
		data []byte
	}{{nextSumFile(file), sum}, {file, []byte(value + "\n")}, {file + ".sign", sum}} {
		if err := atomicfile.WriteFile(f.path, f.data, 0o600); err != nil {
			return err
		}
	}
	return os.Remove(nextSumFile(file))
}

// nextSumFile returns the file that holds the checksum of a secret's new value while the secret is
// being replaced.
func nextSumFile(file string) string {
	return filepath.Join(filepath.Dir(file), "."+filepath.Base(file)+".next.sign")
}

// Get returns a secret. If the checksum is missing or wrong, it returns both the value
// and an error.
func (d Folder) Get(k Key) (string, error) {
	file, err := d.file(k)
	if err != nil {
		return "", err
	}
	value, err := readFile(file)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrMissing, err)
	}
	sum, err := readFile(file + ".sign")
	if err != nil {
		return value, fmt.Errorf("%w: %w", ErrMissing, err)
	}
	if sum != sumOf(value) {
		return value, ErrDigest
	}
	return value, nil
}

// Remove deletes a secret.
func (d Folder) Remove(k Key) error {
	file, err := d.file(k)
	if err != nil {
		return err
	}
	for _, f := range []string{file, file + ".sign", nextSumFile(file)} {
		if err := os.Remove(f); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("secret: %w", err)
		}
	}
	_ = os.Remove(filepath.Dir(file)) // succeeds only if this was the resource's last secret
	return nil
}

// Keys returns the keys of all secrets in the directory.
func (d Folder) Keys() ([]Key, error) {
	found, err := filepath.Glob(filepath.Join(string(d), "*", "*"))
	if err != nil {
		return nil, fmt.Errorf("secret: %w", err)
	}
	var keys []Key
	for _, f := range found {
		if !strings.HasSuffix(f, ".sign") && !strings.HasPrefix(filepath.Base(f), ".") {
			keys = append(keys, Key{filepath.Base(filepath.Dir(f)), filepath.Base(f)})
		}
	}
	return keys, nil
}
