// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package dlm holds what Quorate needs to know about the distributed lock manager of Linux.
//
// A lockspace holds the locks of one GFS2 or OCFS2 file system, or of one shared volume group. The daemon dlm_controld
// tells the kernel which nodes are members of each lockspace. If that daemon exits, as it does when messagingd exits, the
// lockspaces are abandoned: the node keeps its locks and may keep writing, but no daemon can take control of the
// lockspaces again. Only a reset of the machine removes them.
package dlm
