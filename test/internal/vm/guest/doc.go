// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command guest is the part of the virtual-machine lab that runs inside each guest. It is installed as lab-guest and
// as fence_vm.
//
//	lab-guest prepare   configures the guest's address and iSCSI name
//	lab-guest serve     runs the commands that the lab sends
//	fence_vm            is a fence agent for the lab's power switch
package main
