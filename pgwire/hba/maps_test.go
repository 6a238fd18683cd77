package hba

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/pgwire/identity"
)

const someMappings = `
m     /^(.*)@example\.org$  \1
m     boss                  all
m     quoted                "all"
m     lead                  +team
m     robot                 /^job_
m     "cn=dba,dc=org"       dba       claim=groups
m     staff                 sameuser  claim=groups
other eve                   all`

func TestMaps(t *testing.T) {
	mappings, err := ParseMappings(someMappings)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := Parse("hostssl all all all cert map=m\nhostssl all all all cert map=empty", mappings...)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, group, role string
		want              bool
	}{
		{"ann@example.org", "", "ann", true}, {"ann@example.org\n", "", "ann", false}, {"ann", "", "ann", false},
		{"all@example.org", "", "dba", false}, {"+team@example.org", "", "team", false},
		{"boss", "", "dba", true}, {"eve", "boss", "dba", false}, {"quoted", "", "dba", false},
		{"lead", "", "team", true}, {"lead", "", "dba", false},
		{"robot", "", "job_1", true}, {"robot", "", "dba", false},
		{"bob", "cn=dba,dc=org", "dba", true}, {"cn=dba,dc=org", "", "dba", false},
		{"bob", "staff", "bob", true}, {"bob", "staff", "ann", false},
	} {
		who := identity.Identity{Name: c.name, Claims: map[string][]string{"groups": {c.group}}}
		client := Client{User: c.role, Groups: []string{c.role}}
		if rules[0].Permits(who, client) != c.want || rules[1].Permits(who, client) {
			t.Errorf("%+v has the wrong outcome", c)
		}
	}
	for _, text := range []string{"m a", "m a,b c", "m /( a", `m /a \1`, "m a b c", "m a b claim=", "m @file a"} {
		if _, err := ParseMappings(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestInvalidOptionsAreRefusedWithoutSecrets(t *testing.T) {
	const search, token = "ldap ldapserver=h ldaptls=1 ldapbasedn=dc=org ", "oauth issuer=https://h audience=a "
	for method, want := range map[string]string{
		"ldap ldapserver=h ldapprefix=cn=":     "without encryption",
		"ldap ldapurl=ldaps://a:hush@h/dc=a":   "must have the form",
		"ldap ldapurl=ldaps://h/dc=a?uid?x":    "scope",
		"ldapbindpasswd=hush":                  "method",
		search + "ldapbindpasswd=a hush":       "option 5",
		search + "ldapbindpasswd=a @hush":      "included",
		search + "ldapbindpaswd=hush":          "not supported",
		search + "ldapbinddn=cn=a":             "together",
		search + "ldapprefix=cn=":              "cannot be combined",
		search + "ldapsearchfilter=(uid=a)":    "$username",
		search + "ldapsearchfilter=($username": "invalid",
		search + "ldapgroupbasedn=dc=org":      "a map",
		search + "ldapport=0":                  "port",
		search + "ldaptls=0":                   "twice",
		"oidc issuer=http://h audience=a":      "https",
		"oidc issuer=https://h":                "audience",
		token + "validator=x":                  "not supported",
		token + "client_secret=hush":           "console_url",
		token + "cleartext=yes":                "0 or 1",
	} {
		_, err := Parse("hostssl all all all " + method)
		if !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want %s", method, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`host all all all ldap ldapurl="ldaps://h:1/dc=a??sub?(uid=$username)" map=m`, someMappings, "a@example.org")
	f.Add(`host all all ::/0 oauth issuer=https://h audience=a client_secret=s console_url=https://c`, "", "a")
	f.Fuzz(func(t *testing.T, text, maps, name string) {
		if strings.Contains(strings.ReplaceAll(text, `"`, ""), "cafile") {
			return // It would read a file of this machine.
		}
		mappings, _ := ParseMappings(maps)
		rules, _ := Parse(text, mappings...)
		for _, r := range rules {
			if r.Permits(identity.Identity{Name: name}, Client{User: "a"}) && name != "a" && len(mappings) == 0 {
				t.Errorf("%q may use another role without a map", name)
			}
			for _, option := range r.Describe().Options {
				if identity.IsSecret(withoutValue(option)) && !strings.HasSuffix(option, "=********") {
					t.Errorf("%s is shown", option)
				}
			}
		}
	})
}

func TestSubjectsKeepTheirOrder(t *testing.T) {
	domain, name := asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, asn1.ObjectIdentifier{2, 5, 4, 3}
	raw, err := asn1.Marshal(pkix.RDNSequence{{{Type: domain, Value: "a,DC=b"}}, {{Type: name, Value: "ann"}}})
	got := Subject(&x509.Certificate{RawSubject: raw})
	if err != nil || got != `CN=ann,DC=a\,DC=b` {
		t.Errorf("got %s, %v", got, err)
	}
}
