// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/sensitive"
)

const (
	// defaultDir is the default directory for secrets.
	defaultDir = "/var/lib/pacemaker/lrm/secrets"
	// placeholder is the value that replaces a secret in the CIB.
	placeholder = sensitive.Placeholder
	// maxSecret is the maximum size of a secret in bytes.
	maxSecret = 64 << 10
)

// ErrMissing means that a secret is missing or corrupt on this node.
var ErrMissing = errors.New("secret: not available on this node")

// IsPlaceholder reports whether a parameter's value in the CIB stands for a secret.
func IsPlaceholder(value string) bool { return value == placeholder }

// ForAction returns the parameters for an action, with the secrets filled in. If a secret is unavailable,
// ForAction returns a failure result instead, and the action must not run. A stop action is an exception: it runs
// with the secrets that are available, because a resource must be stopped even if a secret is missing.
func ForAction(dir, resource, action string, params map[string]string) (map[string]string, *agents.Result) {
	available, err := resolveAvailable(dir, resource, params)
	if err == nil || action == "stop" {
		return available, nil
	}
	r := agents.Failed(agents.NotConfigured, agents.StatusNoSecrets, "%v", err)
	return nil, &r
}

// resolveAvailable returns the parameters with all readable secrets filled in. A secret that cannot be read keeps
// its placeholder. If any secrets cannot be read, resolveAvailable also returns one of the read errors.
func resolveAvailable(dir, resource string, params map[string]string) (out map[string]string, failure error) {
	for name, value := range params {
		if value != placeholder {
			continue
		}
		s, err := read(dir, resource, name)
		if err != nil {
			failure = err
			continue
		}
		if out == nil {
			out = maps.Clone(params)
		}
		out[name] = s
	}
	if out == nil {
		out = params
	}
	return out, failure
}

func read(dir, resource, name string) (string, error) {
	// All instances of a clone share the same secrets.
	resource, _, _ = strings.Cut(resource, ":")
	if resource == "" {
		return "", fmt.Errorf("%w: parameter %s is a secret, but no resource name was given", ErrMissing, name)
	}
	if !agents.ValidName(resource) || !agents.ValidName(name) {
		return "", fmt.Errorf("%w: parameter %q of resource %q is not a valid file name", ErrMissing, name, resource)
	}
	if dir == "" {
		dir = defaultDir
	}
	path := filepath.Join(dir, resource, name)
	// [Folder.Set] might be replacing the secret right now. Read the checksum files both before and after the value.
	// Then one of the checksums always matches the value, no matter when the update happens.
	before, _ := readFile(path + ".sign")
	text, err := readFile(path)
	if err != nil {
		return "", fmt.Errorf("%w: parameter %s of %s: %w", ErrMissing, name, resource, err)
	}
	next, _ := readFile(nextSumFile(path))
	after, err := readFile(path + ".sign")
	if err != nil {
		return "", fmt.Errorf("%w: parameter %s of %s: %w", ErrMissing, name, resource, err)
	}
	if !slices.Contains([]string{strings.ToLower(before), next, strings.ToLower(after)}, sumOf(text)) {
		return "", fmt.Errorf("%w: parameter %s of %s does not match the checksum in %s.sign", ErrMissing, name, resource, path)
	}
	return text, nil
}

// readFile reads a file and trims trailing white space.
func readFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, maxSecret+1))
	if err != nil {
		return "", err
	}
	if len(b) > maxSecret {
		return "", fmt.Errorf("%s is larger than %d bytes", path, maxSecret)
	}
	return strings.TrimRight(string(b), " \t\r\n"), nil
}
