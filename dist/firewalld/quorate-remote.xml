<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-FileCopyrightText: The Quorate authors -->
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Quorate remote node</short>
  <description>The connection from a Quorate cluster to a remote node.</description>
  <port protocol="tcp" port="3121"/>
</service>
