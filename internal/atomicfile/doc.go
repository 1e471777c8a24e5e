// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package atomicfile replaces files atomically. A reader sees either the complete old
// content or the complete new content, even after a power loss at any moment. Once
// WriteFile has returned nil, the new content is durable.
package atomicfile
