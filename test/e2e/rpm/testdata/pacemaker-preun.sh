#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
if [ "$1" = 0 ]; then systemctl --no-reload disable --now pacemaker.service || true; fi
