// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"os"
	"strings"
)

// acceptedFile lists the incompatible changes to the Go API that cannot be repaired. The path is relative to the tree.
const acceptedFile = "test/api/accepted.txt"

// readAccepted returns the changes that a file lists. The file consists of paragraphs. Each paragraph gives a reason in
// lines that start with "#", and then the changes to which the reason applies.
func readAccepted(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var changes []string
	hasReason := false
	for i, line := range strings.Split(string(text), "\n") {
		switch line = strings.TrimSpace(line); {
		case line == "":
			hasReason = false
		case strings.HasPrefix(line, "#"):
			hasReason = hasReason || line != "#"
		case !hasReason:
			return nil, fmt.Errorf("%s:%d: the change has no reason: give one in a comment directly above it", path, i+1)
		default:
			changes = append(changes, line)
		}
	}
	return changes, nil
}
