<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-FileCopyrightText: The Quorate authors -->
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Quorate cluster node</short>
  <description>The traffic between the nodes of a Quorate cluster, on up to eight links.</description>
  <port protocol="udp" port="5405-5412"/>
</service>
