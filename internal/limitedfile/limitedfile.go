// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package limitedfile

import (
	"fmt"
	"io"
	"os"
)

// maxSize is the size of the largest file that Read accepts. It is the same as the limit for a CIB.
const maxSize = 64 << 20

// Read is like [os.ReadFile], but returns an error if the file is larger than 64 MiB.
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxSize+1))
	if len(data) > maxSize {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxSize>>20)
	}
	return data, err
}
