// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/quorate/quorate/cib/document"
)

func testReadOnlyRole(b *tab) {
	b.load(`role reader read xpath:/cib deny xpath:"//nvpair[@name='password']"
acl_target anna reader
property enable-acl=true`)
	b.ensureLoggedOut()
	defer b.ensureLoggedOut()
	b.login("anna")
	b.awaitText("#verdict", allUp)
	before := b.sh(2, "cibadmin --query --scope configuration")
	b.press("", "import")
	b.awaitText("main", "Your role reader does not allow changing resources", "queue=orders", "runs on node2 and stays there", "!password")
	b.awaitText("[data-plan]:enabled", "^$")
	for _, q := range []string{"do=stop&id=shop", "do=standby&node=node1", "do=cleanup&id=shop", "do=fence&node=node1&confirm=node1"} {
		digest := awaitJS[string](b, `fetch("/plan?" + %s, {method: "POST"}).then(r => r.text()).then(t => t.match(/digest="(\w+)/)[1])`, q)
		if got := b.post("/apply", q+"&digest="+digest); got != http.StatusForbidden {
			b.t.Errorf("%s: %d", q, got)
		}
	}
	// Check that the console passes the user's identity on to the controller. The console does
	// not check the permission to test a fence device; only the controller does. A rejection
	// therefore shows that the controller has received the identity.
	if got := b.post("/check-device", "id=power"); got != http.StatusForbidden {
		b.t.Errorf("device check: got status %d, want 403", got)
	}
	b.expectOutput("cibadmin --query --scope configuration", regexp.QuoteMeta(before))
	b.press("nav", "History")
	b.awaitText("#content", "enable-acl=true", "!queue=")

	b.load(`role shopkeeper write xpath:"//group[@id='shop']/meta_attributes"
acl_target anna reader shopkeeper`)
	b.press("nav", "Services")
	b.press("#row-import", "Stop")
	b.awaitText("#plan", "does not allow this change")
	b.press("", "Cancel")
	b.press("#row-shop", "Stop")
	b.apply("Stop shop")
}

// testEscapingAndLayout checks that pages escape names and values. It also checks the layout and
// accessibility of every page that the other tests do not check.
func testEscapingAndLayout(b *tab) {
	const nasty, shown = "<i id=\"x\">'&\u202e\u009b", `<i id="x">'&\\u202e\\(u00|x)9b`
	b.pipe(2, nasty, `v=$(cat); crm_attribute -N node1 -n note -v "$v"; crm_resource -r report -p queue -v "$v"; crm_ticket -t "<i id=x>" -g -f`)
	b.pipe(2, `<primitive id="report" description="`+document.EscapeAttr(nasty)+`"/>`, "cibadmin --modify --xml-pipe; crm_resource --wait")
	defer b.sh(2, `crm_ticket -t "<i id=x>" --cleanup -f`)
	b.sh(1, "kill -9 $(cat /run/report.pid)")
	for _, p := range [][3]string{
		{"/", `queue <i id="x">`},
		{"/service?id=report", shown},
		{"/history", shown},
		{"/services", shown, "services"},
		{"/find?q=repo", shown, "find"},
		{"/tickets", "<i id=x>", "tickets"},
		{"/nodes", "Votes", "nodes"},
		{"/whatif?e=fails:report", "is recovered", "whatif-fails"},
		{"/constraints", "runs where", "constraints"},
		{"/edit?form=text", "Secrets", "text"},
		{"/roles?user=anna", "nothing", "roles"},
		{"/add", "nginx", "add"},
		{"/clusters", "3 of 3", "clusters"},
		{"/report", "support", "report"},
		{"/help", "troubleshooting.md", "help"},
		{"/help?page=console.md", "Ending a login"},
	} {
		b.visit(2, p[0])
		b.awaitText("main", p[1], "![\u202e\u009b]")
		if awaitJS[bool](b, `!!document.querySelector("#x")`) {
			b.t.Errorf("%s contains the injected markup", p[0])
		}
		if p[2] != "" {
			b.auditPage(p[2])
		}
	}
}

func report(b *tab) {
	b.visit(2, "/report")
	b.press("", "Create a report")
	b.awaitText("#content", "Running")
	b.awaitText("#content", "Done", "Missing: the journal$")
	b.sh(2, "usermod -aG systemd-journal hacluster")
	b.ensureLoggedOut()
	b.visit(2, "/report")
	b.press("", "Create a report")
	b.awaitText("#content", "Done", "!Missing")
	b.pipe(2, string(b.download("Download")), "cd /tmp; tar xz; bunzip2 report/*/pengine/*")
	b.expectOutput("grep -c orders /tmp/report/node2/cib.xml; grep -c shop-web /tmp/report/node2/crm_mon.txt", `^[1-9]`)
	b.expectOutput("grep -rl hush-0815 /tmp/report || true", "^$")
}

// curlLogin logs in to node 2 from another node, and returns the HTTP status.
func (b *tab) curlLogin(from int, name, word string) string {
	return b.sh(from, "curl -sk --noproxy '*' -o /dev/null -w '%{http_code}' https://node2:7630/login -d user="+name+" -d password="+word)
}

// logInTenUsers logs in to node 2 as ten different users.
func (b *tab) logInTenUsers() {
	for i := range 10 {
		name := fmt.Sprint("user", i)
		b.sh(2, "id "+name+" || useradd -G haclient "+name+"; echo "+name+":"+password+" | chpasswd")
		b.expectOutput("curl -skL --noproxy '*' -b /dev/null https://node2:7630/login -d user="+name+" -d password="+password, "services are up")
	}
}

func passwords(b *tab) {
	got := ""
	for range 10 {
		got += b.curlLogin(1, "anna", "wrong") + " "
	}
	got += b.curlLogin(1, "anna", password) + " " + b.curlLogin(3, "anna", password)
	if want := strings.Repeat("403 ", 5) + strings.Repeat("429 ", 6) + "303"; got != want {
		b.t.Errorf("got login statuses %s, want %s", got, want)
	}
	b.sh(2, `useradd outsider; useradd -G haclient locked; useradd -G haclient -e 2001-01-01 expired; usermod -aG haclient root
		printf '%s:`+password+`\n' outsider locked expired root | chpasswd; usermod -L locked`)
	for _, name := range []string{"outsider", "locked", "expired", "root", "unknown"} {
		if got := b.curlLogin(3, name, password); got != "403" {
			b.t.Errorf("%s: %s", name, got)
		}
	}
	b.logInTenUsers()
	mb := b.memoryMB()
	if b.t.Log(mb, "MB in use with ten more users"); mb == 0 || mb > 80 {
		b.t.Error("memory use is unknown or above 80 MB")
	}
	b.expectOutput("systemd-analyze security quorate-console --threshold=20", "exposure")
	b.t.Log(b.sh(2, "systemd-analyze security quorate-console | tail -n 1"))
}

func pam(b *tab) {
	b.sh(2, `cp /usr/share/doc/quorate/examples/quorate-console.pam /etc/pam.d/quorate-console; mkdir -p /run/mux
		systemd-run --service-type=forking saslauthd -a pam -m /run/mux; echo CONSOLE_SASLAUTHD=/run/mux/mux >>/etc/default/quorate`)
	defer b.sh(2, "echo CONSOLE_SASLAUTHD= >>/etc/default/quorate")
	got := b.curlLogin(3, "anna", "wrong") + " " + b.curlLogin(3, "anna", password)
	b.sh(2, "echo account required pam_deny.so >>/etc/pam.d/quorate-console")
	if got += " " + b.curlLogin(3, "anna", password); got != "403 303 403" {
		b.t.Error(got)
	}
}

func commands(b *tab) {
	b.expectOutput("quorate console fingerprint", "^SHA-256 ([0-9A-F]{2}:){31}")
	b.expectOutput("quorate console check-device power", "(?s)node1: answers.*node3: answers")
	b.expectOutput("quorate console input $(quorate console inputs | tail -n 1 | cut -d' ' -f3)", "execution-date")
	b.expectOutput("/usr/libexec/quorate/consoled 2>&1 || true", "user quorate-console is using the port")
	line := b.sh(1, "quorate console share")
	b.pipe(2, strings.Replace(line, "lab", "berlin", 1), "mkdir -p /etc/quorate/console; cat >/etc/quorate/console/clusters")
	b.visit(2, "/clusters")
	b.awaitText("#content", "berlin "+allUp)
}

// revocation changes the account of a logged-in user in each way that must end the login.
func revocation(b *tab) {
	const curl = "curl -sk --noproxy '*' -b /tmp/jar -c /tmp/jar -w ' %{http_code}' https://node2:7630"
	const create = "userdel -f opal || true; useradd -G haclient opal; echo opal:" + password + " | chpasswd"
	for change, reason := range map[string]string{
		"userdel -f opal":                                   "the account does not exist",
		"usermod -L opal":                                   "the account is locked",
		"usermod -e 1 opal":                                 "has expired",
		"gpasswd -d opal haclient":                          "not a member of group haclient",
		"echo opal:other | chpasswd":                        "the password has changed",
		"userdel -f opal; useradd -u 4711 -G haclient opal": "belongs to a different account",
	} {
		b.sh(2, create)
		key, _, _ := strings.Cut(b.sh(2, curl+"/login -H 'X-Quorate-Key: none' -d user=opal -d password="+password), " ")
		act := curl + "/check-device -d id=power -H 'X-Quorate-Key: " + key + "'"
		b.expectOutput(act, "^ 200$")
		b.sh(2, change)
		b.expectOutput(act, "(?s)"+reason+".* 401$")
		b.expectOutput(curl+"/nodes", "(?s)"+reason+".* 401$")
	}
	b.expectOutput("journalctl -u quorate-console -o cat", `request refused.*user=opal from=\d`)

	// An open page must return to the login page although its user does nothing.
	b.sh(2, create)
	b.ensureLoggedOut()
	b.login("opal")
	b.sh(2, "usermod -L opal")
	b.awaitText("#login", "logged out, because the account is locked")
	b.t.Log(b.sh(2, "journalctl -u 'quorate-console*' -o cat -n 12"))
}
