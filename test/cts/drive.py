# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
"""drive.py SOURCE SUITE runs the cases of Pacemaker 3.0's cts-SUITE against Quorate.

It erases the cluster on this machine, so run it only on a lab node. A case passes if its commands
have the exit codes and output that the suite expects. Patterns for the logs of Pacemaker's daemons
are not checked, and XML is not validated against Pacemaker's schemas.
"""
import pathlib
import re
import runpy
import subprocess
import sys
from unittest import mock
from xml.etree import ElementTree

if not pathlib.Path("/run/lab").is_dir():
    sys.exit("refusing to run: this machine is not a lab node")
source, suite = pathlib.Path(sys.argv[1]), sys.argv[2]
SETTINGS = {
    "PYTHON": "/usr/bin/python3", "CRM_DAEMON_DIR": "/usr/sbin", "PCMK_OCF_ROOT": "/usr/lib/ocf",
    "localstatedir": "/var", "runstatedir": "/run", "PCMK__OCF_TMP_DIR": "/run/resource-agents",
}
# The suites kill processes by name. Kill their test service through its systemd unit instead, and
# skip killing pacemaker-fenced, which Quorate does not have.
KILLS = {"pkill": "systemctl kill -s KILL pacemaker-cts-dummyd@3", "killall": "true"}


def configure(name, target):
    target = pathlib.Path(target)
    target.write_text(re.sub(r"@(\w+)@", lambda m: SETTINGS.get(m[1], m[0]), (source / (name + ".in")).read_text()))
    target.chmod(0o755)
    return str(target)


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True, timeout=120, stdout=subprocess.DEVNULL)


def fresh_daemons():
    shell("""systemctl stop quorate.target quorate-lrmd 'pacemaker-cts-*'; systemctl reset-failed
rm -rf /var/lib/pacemaker/cib/* /run/cts-resource-* /run/resource-agents/* /run/Dummy-*""")
    if suite == "exec":
        shell("systemctl start quorate-lrmd")
    else:
        shell("systemctl start quorate.target; crm cluster wait_for_startup")


def failure(case):
    fresh_daemons()
    for command in case._cmds:
        if command["kill"]:
            command["kill"] = KILLS.get(command["kill"].split()[0], command["kill"])
        try:
            case.run_cmd(command)
        except Exception as error:
            return " ".join(f"{command['cmd']} {command['args']}: {error!r} {error}".split())[:600]
    return None


configure("python/pacemaker/buildoptions.py", source / "python/pacemaker/buildoptions.py")
for file, directory in {
    "fence_dummy": "/usr/sbin", "pacemaker-cts-dummyd": "/usr/sbin", "LSBDummy": "/etc/init.d",
    "pacemaker-cts-dummyd@.service": "/etc/systemd/system",
}.items():
    configure("cts/support/" + file, f"{directory}/{file}")
for variant in "auto_unfence", "no_reboot", "no_on", "no_nodeid":
    pathlib.Path("/usr/sbin/fence_dummy_" + variant).symlink_to("fence_dummy")
# The suites fence node1 to node3, so this machine must have a different name.
shell("hostname cts; sed -i s/node1/cts/ /etc/hostname /etc/corosync/corosync.conf; systemctl daemon-reload")
sys.path.insert(0, str(source / "python"))
sys.modules["pacemaker._library"] = mock.Mock()
sys.modules["pacemaker._cts.corosync"] = mock.Mock(localname=lambda: "cts")
sys.modules["pacemaker._cts.validate"] = mock.Mock(validate=lambda text, *_: ElementTree.fromstring(text))

names = runpy.run_path(configure("cts/cts-" + suite, source / "suite.py"))
cases = next(c for name, c in names.items() if re.fullmatch(r"\w+Tests", name))()
if suite == "exec":
    cases._rsc_classes.remove("heartbeat")  # the suite has no cases for this class
for name in dir(cases):
    if name.startswith("build_"):
        getattr(cases, name)()
for case in cases._tests:
    why = failure(case)
    print(f"failed {case.name}: {why}" if why else f"passed {case.name}" + " (log not compared)" * bool(case._patterns), flush=True)
