//go:build integration

package security

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/idp"
	"github.com/cairndb/cairn/test/harness/wait"
)

// company is a cluster with a directory and a provider. All of its secrets begin with "hush".
type company struct {
	*secureCluster
	ldap, ldaps string // addresses
	provider    *idp.Provider
}

type object = map[string]any

// oddName needs escapes both in a filter and in a distinguished name.
const oddName = "o,b+(*)"

func directoryEntries() string {
	const top = "dc=example,dc=org"
	text := "dn: " + top + "\nobjectClass: domain\ndc: example\n\n"
	for _, unit := range []string{"people", "groups"} {
		text += fmt.Sprintf("dn: ou=%s,%s\nobjectClass: organizationalUnit\nou: %[1]s\n\n", unit, top)
	}
	for _, name := range []string{"ann", "bob", "cairn", "victim", oddName} {
		text += fmt.Sprintf("dn: uid=%s,ou=people,%s\nobjectClass: account\nobjectClass: simpleSecurityObject\n"+
			"uid: %s\nuserPassword: hush-%[3]s\n\n", ldap.EscapeDN(name), top, name)
	}
	for _, group := range []string{"staff", "analysts"} {
		text += fmt.Sprintf("dn: cn=%s,ou=groups,%s\nobjectClass: groupOfNames\ncn: %[1]s\n"+
			"member: uid=ann,ou=people,%[2]s\n\n", group, top)
	}
	return text
}

func TestCompanyLogins(t *testing.T) {
	c := &company{startFromGuide(t), cluster.FreeAddress(t), cluster.FreeAddress(t), idp.StartProvider(t)}
	idp.StartLDAP(t, c.ldap, c.ldaps, filepath.Join(c.dir, "certs"), directoryEntries())
	c.admin(t, guideBlocks(t, "Create the roles")[0], `CREATE ROLE bob LOGIN; CREATE ROLE "`+oddName+`" LOGIN`)
	t.Run("LDAP options", c.ldapOptions)
	t.Run("LDAP groups", c.ldapGroups)
	t.Run("LDAP guessing", c.ldapGuessing)
	t.Run("tokens", c.tokens)
	t.Run("single sign-on", c.signOn)
	t.Run("secrets", c.secretsStayHidden)
	t.Run("certificate maps", c.certificateMaps)
	t.Run("revoked client", c.revokedClient)
	t.Run("revoked node", c.revokedNode)
}

// guideBlocks returns the code blocks of a section of the guide.
func guideBlocks(t *testing.T, title string) (blocks []string) {
	_, section, _ := strings.Cut(read(t, "../../../docs/how-to/use-company-logins.md"), "\n## "+title+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, match := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// configure gives the first node rules and maps, after replacing the guide's examples with the test's servers.
func (c *company) configure(t *testing.T, rules, maps string) {
	t.Helper()
	c.write(t, "hba.conf", "hostssl all postgres all cert\n"+strings.NewReplacer(
		"ldap1.example.org", cluster.FreeAddress(t), "ldap2.example.org", c.ldap, "directory-ca.crt", "certs/ca.crt",
		" ldap ", " ldap ldaptimeout=1m ", "SEARCH-PASSWORD", "hush-cairn", "CLIENT-SECRET", idp.ClientSecret,
		"https://login.example.org", c.provider.URL+" issuer_timeout=1m issuer_cafile="+c.provider.CAFile,
		"db1.example.org:8080", c.nodes[0].http,
	).Replace(rules))
	c.write(t, "ident.conf", maps)
	if !c.nodes[0].reload(t) {
		t.Fatal("the rules were refused")
	}
}

func (c *company) followGuide(t *testing.T, title string, replacements ...string) {
	blocks := guideBlocks(t, title)
	c.configure(t, strings.NewReplacer(replacements...).Replace(blocks[0]), blocks[1])
}

// connect logs in at the first node. The password also serves as a bearer token.
func (c *company) connect(t *testing.T, parameters string) (*pgx.Conn, error) {
	host, port, _ := strings.Cut(c.nodes[0].sql, ":")
	text := "host=" + host + " port=" + port + " dbname=postgres sslmode=verify-full sslrootcert=certs/ca.crt "
	config, err := pgx.ParseConfig(strings.ReplaceAll(text+parameters, "=certs/", "="+c.dir+"/certs/"))
	must(t, err)
	config.OAuthTokenProvider = func(context.Context) (string, error) { return config.Password, nil }
	conn, err := pgx.ConnectConfig(t.Context(), config)
	if err == nil {
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
	}
	return conn, err
}

const showIdentity = "SELECT current_user || ' is ' || system_user"

// expectLogin checks the error of a login, or else the result of showIdentity.
func (c *company) expectLogin(t *testing.T, parameters, want string) {
	t.Helper()
	conn, err := c.connect(t, parameters)
	got := fmt.Sprint(err)
	if err == nil {
		must(t, conn.QueryRow(t.Context(), showIdentity).Scan(&got))
	}
	expect(t, parameters, got, want)
}

// post calls the console's API with a certificate, if one is named. It returns the body, and a text with the status.
func (c *company) post(t *testing.T, certificate, path string, token any, body object) (result object, text string) {
	encoded, err := json.Marshal(body)
	must(t, err)
	r, err := http.NewRequest(http.MethodPost, "https://"+c.nodes[0].http+"/api/"+path, bytes.NewReader(encoded))
	must(t, err)
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {fmt.Sprint("Bearer ", token)}}
	transport := &http.Transport{TLSClientConfig: c.clientTLS(t, certificate), DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport, Timeout: wait.Limit}).Do(r)
	must(t, err)
	defer response.Body.Close()
	must(t, json.NewDecoder(response.Body).Decode(&result))
	return result, fmt.Sprint(response.Status, result)
}

func (c *company) shell(t *testing.T, token any, statement string) string {
	_, text := c.post(t, "", "sql", token, object{"sql": statement})
	return text
}

// expectConsole is expectLogin for the console. It returns the session's token.
func (c *company) expectConsole(t *testing.T, credentials object, want string) any {
	t.Helper()
	result, got := c.post(t, "", "login", nil, credentials)
	if result["token"] != nil {
		got = c.shell(t, result["token"], showIdentity)
	}
	expect(t, fmt.Sprint(credentials), got, want)
	return result["token"]
}

const (
	ann, annsEntry = "user=ann password=hush-ann", " is ldap:uid=ann,ou=people,dc=example,dc=org"
	ldapFailed     = "LDAP authentication failed"
	unauthorized   = "401 Unauthorized"
)

func (c *company) ldapOptions(t *testing.T) {
	const (
		simple  = ` ldapprefix=uid= ldapsuffix=",ou=people,dc=example,dc=org"`
		account = ` ldapbinddn="uid=cairn,ou=people,dc=example,dc=org" ldapbindpasswd=hush-cairn`
		search  = account + ` ldapbasedn="dc=example,dc=org"`
		trusted = " ldapcafile=certs/ca.crt"
	)
	startTLS := "ldaptls=1 ldapserver=" + c.ldap
	for _, options := range []string{
		startTLS + trusted + simple,
		"ldapcleartext=1 ldapserver=" + c.ldap + search,
		`ldapurl="ldaps://` + c.ldaps + `/dc=example,dc=org??sub?(uid=$username)"` + trusted + account,
	} {
		c.configure(t, "host all all all ldap "+options, "")
		c.expectLogin(t, ann, "ann"+annsEntry)
		c.expectLogin(t, "user="+oddName+" password=hush-"+oddName, oddName+" is ldap:")
		c.expectLogin(t, "user=bob password=hush-ann", ldapFailed)
		c.expectLogin(t, "user=an* password=hush-ann", ldapFailed)
		c.expectLogin(t, "user=ann password=''", "empty password")
		c.expectLogin(t, ann+" sslmode=disable", "requires an encrypted connection")
	}
	c.expectLogin(t, "user=bob ldap_user=ann password=hush-ann", ldapFailed)
	c.expectLogin(t, "user=cairn password=hush-cairn", "does not exist")
	otherName := "ldapurl=ldaps://" + strings.Replace(c.ldaps, "127.0.0.1", "localhost", 1)
	const ambiguous = " ldapsearchfilter=(|(uid=$username)(uid=bob))"
	for options, reason := range map[string]string{
		startTLS + simple:                                 "handshake failed.*unknown authority",
		otherName + trusted + simple:                      "not valid for",
		"ldaptls=1 ldapserver=ldap1.example.org" + simple: "reason=.*connection refused",
		startTLS + trusted + search + ambiguous:           "too many entries",
	} {
		c.configure(t, "host all all all ldap "+options, "")
		c.expectLogin(t, ann, ldapFailed)
		c.nodes[0].await(t, reason, 1)
	}
	c.configure(t, "host all all all ldap cleartext=1 "+startTLS+trusted+simple, "")
	c.expectLogin(t, ann+" sslmode=disable", annsEntry)
}

func (c *company) ldapGroups(t *testing.T) {
	c.followGuide(t, "Use an LDAP directory")
	c.expectLogin(t, ann, "ann"+annsEntry)
	const shared = "user=analyst password=hush-ann options='-c ldap_user=ann'"
	expect(t, "psql", c.psql(t, 0, shared, showIdentity), "analyst"+annsEntry)
	c.expectLogin(t, "user=bob password=hush-bob", ldapFailed)
	c.expectLogin(t, "user=analyst ldap_user=bob password=hush-bob", ldapFailed)
	c.expectLogin(t, "user=bob ldap_user=ann password=hush-ann", ldapFailed)
	const views = "TABLE pg_ident_file_mappings; SELECT options FROM pg_hba_file_rules"
	expect(t, "a user", c.psql(t, 0, ann, views), "permission denied")
	shown := c.psql(t, 0, "user=postgres"+withCertificate("postgres"), views)
	expect(t, "the maps", shown, "2||3|directory|cn=analysts,ou=groups,dc=example,dc=org claim=groups|analyst|")
	expect(t, "the rules", shown, "ldapbindpasswd=********")

	c.expectConsole(t, object{"user": "ann"}, unauthorized)
	token := c.expectConsole(t, object{"user": "analyst", "ldapUser": "ann", "password": "hush-ann"}, annsEntry)
	c.nodes[0].reload(t)
	expect(t, "after a reload", c.shell(t, token, showIdentity), annsEntry)
	c.write(t, "ident.conf", "")
	c.nodes[0].reload(t)
	expect(t, "without the mapping", c.shell(t, token, showIdentity), unauthorized)
}

// ldapGuessing uses another role and another spelling for every guess.
func (c *company) ldapGuessing(t *testing.T) {
	c.followGuide(t, "Use an LDAP directory")
	var guessers sync.WaitGroup
	t.Cleanup(guessers.Wait)
	outcomes := make(chan error, 100)
	for i := range cap(outcomes) {
		guessers.Go(func() {
			_, err := c.connect(t, fmt.Sprintf("user=r%d ldap_user='Victim%*s' password=hush-no", i, i, ""))
			outcomes <- err
		})
	}
	for range cap(outcomes) {
		if strings.Contains(fmt.Sprint(<-outcomes), "too many failed") {
			return
		}
	}
	t.Error("no guess was throttled")
}

const tokenGuide = "Use an OpenID Connect provider"

func (c *company) tokens(t *testing.T) {
	c.followGuide(t, tokenGuide)
	expect(t, "psql", c.psql(t, 0, "user=ann password="+c.provider.Token(nil), showIdentity), "ann is oidc:")
	for method, refused := range map[string]string{"oidc": "(SQLSTATE 28", "oauth": "invalid_token"} {
		c.followGuide(t, tokenGuide, " oidc ", " "+method+" ")
		c.provider.RotateKey()
		token, identity := c.provider.Token(nil), " is "+method+":ann@example.org"
		c.expectLogin(t, "user=ann password="+token, "ann"+identity)
		large := c.provider.Token(object{"padding": strings.Repeat("x", 30000)})
		c.expectLogin(t, "user=analyst password="+large, "analyst"+identity)
		c.expectLogin(t, "user=bob password="+token, refused)
		c.expectLogin(t, "user=ann password=''", refused)
		for _, changes := range []object{{"groups": nil}, {"iss": "https://x"}, {"aud": "x"}, {"exp": 1}} {
			c.expectLogin(t, "user=analyst password="+c.provider.Token(changes), refused)
		}
		c.expectConsole(t, object{"user": "ann", "password": token}, identity)
		c.expectConsole(t, object{"user": "bob", "password": token}, unauthorized)
	}
	for reason, issuer := range map[string]string{
		"unknown authority": c.provider.URL, "connection refused": "https://" + cluster.FreeAddress(t),
	} {
		c.followGuide(t, tokenGuide, "https://login.example.org", issuer+" issuer_timeout=1m")
		c.expectLogin(t, "user=ann password="+c.provider.Token(object{"iss": issuer}), "OIDC authentication failed")
		c.nodes[0].await(t, "method=oidc.*"+reason, 1)
	}
}

func (c *company) signOn(t *testing.T) {
	c.followGuide(t, tokenGuide)
	for user, want := range map[string]string{"ann": "ann is oidc:ann@example.org", "cairn": unauthorized} {
		begun, _ := c.post(t, "", "login/sign-on", nil, object{"user": user})
		back := c.provider.Visit(begun["url"].(string))
		credentials := object{"user": user, "signOn": object{
			"secret": begun["secret"], "code": back.Get("code"), "state": back.Get("state"), "issuer": back.Get("iss"),
		}}
		c.expectConsole(t, credentials, want)
		c.expectConsole(t, credentials, unauthorized)
	}
	_, text := c.post(t, "", "login/sign-on", nil, object{"user": "postgres"})
	expect(t, "another rule", text, "no single sign-on")

	// The expiry of a token ends even a running statement. A slow machine needs a longer lifetime to log in.
	for seconds := int64(2); seconds < 100; seconds *= 2 {
		token := c.provider.Token(object{"exp": time.Now().Unix() + seconds})
		session, _ := c.post(t, "", "login", nil, object{"user": "ann", "password": token})
		if session["token"] != nil {
			c.shell(t, session["token"], "SELECT pg_sleep(1000)")
			expect(t, "after the expiry", c.shell(t, session["token"], showIdentity), unauthorized)
			return
		}
	}
	t.Error("no short-lived token was accepted")
}

func (c *company) secretsStayHidden(t *testing.T) {
	c.configure(t, guideBlocks(t, tokenGuide)[0]+guideBlocks(t, "Use an LDAP directory")[0], "")
	c.cairn(t, "debug", "zip", "--certs-dir=certs", "--host="+c.nodes[0].rpc, "debug.zip")
	texts := map[string]string{
		"the log": read(t, c.nodes[0].log), "the audit log": read(t, filepath.Join(c.dir, "audit.log")),
		"the view": c.psql(t, 0, "user=postgres"+withCertificate("postgres"), "TABLE pg_hba_file_rules"),
	}
	bundle, err := zip.OpenReader(filepath.Join(c.dir, "debug.zip"))
	must(t, err)
	defer bundle.Close()
	for _, f := range bundle.File {
		content, err := fs.ReadFile(bundle, f.Name)
		must(t, err)
		texts[f.Name] = string(content)
	}
	const tokenStart = "eyJhbGci"
	for name, text := range texts {
		if strings.Contains(text, "hush-") || strings.Contains(text, tokenStart) {
			t.Errorf("%s contains a secret", name)
		}
	}
}

func (c *company) certificateMaps(t *testing.T) {
	c.cairn(t, "cert", "client", "bob")
	for method, name := range map[string]string{"cert": "bob", "cert-or-password clientname=DN": "CN=bob"} {
		c.configure(t, "hostssl all all all "+method+" map=m", "m "+name+" analyst")
		c.expectLogin(t, "user=analyst"+withCertificate("bob"), "analyst is cert:CN=bob")
		c.expectLogin(t, "user=bob"+withCertificate("bob"), "authentication failed")
	}
}
