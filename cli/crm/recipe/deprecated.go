// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe forwards to package admin/recipe, so that programs written for earlier releases still compile.
//
// Deprecated: This package has moved to [github.com/quorate/quorate/admin/recipe].
package recipe

import (
	"github.com/quorate/quorate/admin/recipe"
)

// These types have moved to the new package.
type (
	Recipe = recipe.Recipe
	Param  = recipe.Param
)

// All calls [recipe.All].
func All() []Recipe { return recipe.All() }

// Find calls [recipe.Find].
func Find(name string) (Recipe, error) { return recipe.Find(name) }

// Render calls [recipe.Render].
func Render(name string, args []string) (string, error) { return recipe.Render(name, args) }

// RenderForm calls [recipe.RenderForm].
func RenderForm(text string) (string, error) { return recipe.RenderForm(text) }
