package hba

import (
	"net/netip"
	"strings"
	"testing"
)

func TestTheFirstMatchingRuleApplies(t *testing.T) {
	rules, err := Parse(`# A comment.
local     all          all                                 peer
host      replication  all            all                  trust
host      all          all            10.9.0.0 255.255.0.0 reject # another comment
hostssl   all          +admins        10.0.0.0/8           cert
hostnossl sameuser     all            ::1/128              trust
host      samerole,"all" \
                       ann, "b ""o"""  all                 md5
hostssl   shop         "+admins"      all                  cert-or-password clientcert=verify-ca` + "\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		user, database, address, groups string
		encrypted                       bool
		want                            string
	}{
		{"ann", "replication", "1.1.1.1", "", true, ""},
		{"ann", "shop", "10.9.3.4", "admins", true, "reject"},
		{"ann", "shop", "10.8.3.4", "admins", true, "cert verify-full"},
		{"ann", "shop", "10.8.3.4", "admins", false, ""},
		{"ann", "shop", "11.8.3.4", "admins", true, ""},
		{"eve", "eve", "::1", "", false, "trust"},
		{"eve", "eve", "::1", "", true, ""},
		{"eve", "eve", "127.0.0.1", "", false, ""},
		{"ann", "shop", "1.1.1.1", "shop", false, "scram-sha-256"},
		{`b "o"`, "all", "1.1.1.1", "", false, "scram-sha-256"},
		{`b "o"`, "other", "1.1.1.1", "", false, ""},
		{"+admins", "shop", "1.1.1.1", "", true, "cert-or-password verify-ca"},
	} {
		got := ""
		if r := rules.Match(Client{User: c.user, Database: c.database, Address: netip.MustParseAddr(c.address),
			Encrypted: c.encrypted, Groups: strings.Fields(c.groups)}); r != nil {
			got = strings.TrimSpace(string(r.Method) + " " + string(r.ClientCert))
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestInvalidRulesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"# nothing":                               "no rules",
		"\nhost all all all":                      "line 2: a rule has the form",
		"host all all":                            "a rule has the form",
		"hostgssenc all all all trust":            "connection type",
		`host all all "all" trust`:                "address",
		"host all all db.example.org trust":       "address",
		"host all all 10.0.0.0 255.0.255.0 trust": "address",
		"host all all ::1 255.0.0.0 trust":        "address",
		"host all all all radius":                 "method",
		"host all all all trust,reject":           "lists",
		"host all all all cert":                   "hostssl",
		"hostssl all all all md5 map=people":      "option",
		"host all @admins all trust":              "included files",
		`host all "ann all trust`:                 "not closed",
		"host all ,ann all trust":                 "empty",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}
