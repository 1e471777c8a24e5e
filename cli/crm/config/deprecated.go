// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package config forwards to package admin/config, so that programs written for earlier releases still compile.
//
// Deprecated: This package has moved to [github.com/quorate/quorate/admin/config].
package config

import (
	"io"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
)

// These types have moved to the new package.
type (
	Config  = config.Config
	Missing = config.Missing
)

// Between calls [config.Between].
func Between(base, root *etree.Element) *Config { return config.Between(base, root) }

// New calls [config.New].
func New(root *etree.Element, provider func(typ string) string) *Config {
	return config.New(root, provider)
}

// ReadXML calls [config.ReadXML].
func ReadXML(r io.Reader) ([]grammar.Object, error) { return config.ReadXML(r) }

// Sort calls [config.Sort].
func Sort(list []grammar.Object) { config.Sort(list) }

// View calls [config.View].
func View(root *etree.Element) *Config { return config.View(root) }
