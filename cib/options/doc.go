// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package options defines the meaning of the settings in the CIB. It has a table entry for each cluster
// option, meta-attribute, operation attribute and pcmk_* parameter of a fence device. An entry gives the
// option's names, type, default and description, and the packages that use it.
//
// [Read] returns the cluster options of a CIB. All layers use it, so they always agree on values and defaults:
//
//	o := options.Read(root, now)
//	if o.Bool("stonith-enabled") { … }
//	wait := o.Duration("stonith-timeout")
//
// An option with an invalid value is treated as unset, and [Cluster.Problems] reports the value. The package
// performs no I/O.
package options
