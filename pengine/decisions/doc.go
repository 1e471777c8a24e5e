// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package decisions records what the scheduler decided, in a comment at the end of a saved scheduler input.
//
// Running the scheduler on a saved input again does not always repeat its decisions: a report masks the secrets in the
// input, and the reader may be another release. The record is a comment after the root element, so programs that
// read the input as a CIB ignore it.
package decisions
