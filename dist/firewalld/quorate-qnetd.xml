<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-FileCopyrightText: The Quorate authors -->
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Quorate arbitration server</short>
  <description>The connections from cluster nodes to an arbitration server.</description>
  <port protocol="tcp" port="5403"/>
</service>
