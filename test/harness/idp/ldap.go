// Package idp starts identity providers for tests: Debian's LDAP server, and a small OpenID Connect provider.
package idp

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/wait"
)

// slapdConfig takes the server's directory and that of its certificate. Like Active Directory, the server accepts a
// bind with a name and an empty password, and lets no anonymous client search.
const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
allow bind_anon_dn
TLSCertificateFile %[2]s/node.crt
TLSCertificateKeyFile %[2]s/node.key
database ldif
suffix dc=example,dc=org
directory %[1]s
access to * by users read by anonymous auth
`

// StartLDAP runs slapd until the test ends, with entries in LDIF under dc=example,dc=org. It serves the scheme ldap at
// the address plain and ldaps at secure, with node.crt and node.key from the directory certificates.
func StartLDAP(t *testing.T, plain, secure, certificates, entries string) {
	t.Helper()
	content, err := os.ReadFile("/usr/sbin/slapd")
	if err != nil {
		t.Fatalf("%v; run make deps", err)
	}
	// An AppArmor profile for /usr/sbin/slapd would keep the server out of the test's directory, so a copy runs.
	dir := t.TempDir()
	program, config, data := filepath.Join(dir, "slapd"), filepath.Join(dir, "conf"), filepath.Join(dir, "entries")
	syscall.ForkLock.RLock() // A child that inherited the open file would make it unexecutable.
	err = os.WriteFile(program, content, 0o700)
	syscall.ForkLock.RUnlock()
	must(t, err)
	must(t, os.WriteFile(config, fmt.Appendf(nil, slapdConfig, dir, certificates), 0o600))
	must(t, os.WriteFile(data, []byte(entries), 0o600))
	if output, err := exec.Command(program, "-T", "add", "-f", config, "-l", data).CombinedOutput(); err != nil {
		t.Fatalf("loading the directory: %v\n%s", err, output)
	}
	server := exec.Command(program, "-d", "none", "-f", config, "-h", "ldap://"+plain+" ldaps://"+secure)
	server.Stderr, server.SysProcAttr = t.Output(), child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	must(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	wait.Until(t, "slapd listens", func() bool {
		conn, err := net.Dial("tcp", secure)
		return err == nil && conn.Close() == nil
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
