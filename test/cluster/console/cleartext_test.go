//go:build integration

package console

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestSecretsNeedHTTPS(t *testing.T) {
	const provider = "all oidc issuer=https://127.0.0.1:1 audience=a console_url=https://127.0.0.1"
	rules := filepath.Join(t.TempDir(), "hba.conf")
	check(t, os.WriteFile(rules,
		[]byte("host all postgres all trust\nhost all ann "+provider+"\nhost all bob "+provider+" cleartext=1"), 0o600))
	c := newClient(t, cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), "--hba-file="+rules))
	c.await("/api/login/methods", `{"ldap":false,"signOn":true}`)
	for user, want := range map[string]string{"ann": "true", "eve": "true", "bob": "false", "postgres": "false"} {
		c.expect("/api/login/refuses-cleartext", object{"user": user}, http.StatusOK, want)
	}
	c.expect("/api/login", object{"user": "ann", "password": "a.b.c"}, http.StatusUnauthorized, "encrypted connection")
	c.expect("/api/login/sign-on", object{"user": "ann"}, http.StatusUnauthorized, "no single sign-on")
}
