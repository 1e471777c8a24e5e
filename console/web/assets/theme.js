// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This script runs before the first paint, so that a page never flashes in the wrong theme.
document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
