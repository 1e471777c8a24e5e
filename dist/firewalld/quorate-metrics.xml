<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-FileCopyrightText: The Quorate authors -->
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Quorate metrics</short>
  <description>The Prometheus metrics of the daemons of Quorate.</description>
  <port protocol="tcp" port="9664-9669"/>
</service>
