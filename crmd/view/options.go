// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"maps"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// ReadOptions rereads the cluster options from the CIB.
func (c *Cluster) ReadOptions() {
	c.Options, c.timedOptionsAt = options.Read(c.Root, c.Now.Wall), time.Time{}
	for range document.All(document.Resolved(c.Root, document.At(c.Root, "configuration", "crm_config")), "date_expression") {
		c.timedOptionsAt = c.Now.Wall
	}
}

// UpdateTimedOptions rereads the cluster options, at most once a second, if they have date rules. It reports whether
// an option has changed.
func (c *Cluster) UpdateTimedOptions() bool {
	if c.timedOptionsAt.IsZero() || c.timedOptionsAt.Unix() == c.Now.Wall.Unix() {
		return false
	}
	before := c.Options.Values()
	c.ReadOptions()
	return !maps.Equal(before, c.Options.Values())
}
