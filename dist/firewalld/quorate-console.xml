<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-FileCopyrightText: The Quorate authors -->
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Quorate web console</short>
  <description>The web console of a Quorate cluster.</description>
  <port protocol="tcp" port="7630"/>
</service>
