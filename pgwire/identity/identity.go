// Package identity asks an LDAP directory or an OpenID Connect provider who a client is. It knows nothing of roles:
// package hba configures it from the options of a rule, and maps its answers to roles.
//
// Errors are meant for the node's log, not for the client. They contain no password and no token.
package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"
)

// Identity is what a client has proved.
type Identity struct {
	// Name is compared with the role, or looked up in a map.
	Name string
	// FullName appears in SYSTEM_USER. It is a distinguished name if there is one, and otherwise Name.
	FullName string
	// Claims holds the values of a token's claims, or the directory's groups under the key "groups".
	Claims map[string][]string
	// Expiry is when a token expires. It is zero for other proofs.
	Expiry time.Time
}

// ErrUnavailable is wrapped by errors that say nothing about the client's password or token.
var ErrUnavailable = errors.New("the identity service cannot be used")

func unavailable(err error) error { return fmt.Errorf("%w: %w", ErrUnavailable, err) }

// defaultTimeout limits the conversation with one LDAP server, and one request to a provider.
const defaultTimeout = 5 * time.Second

// Options are the options of a rule, by name. Reading an option removes it, so that the unknown ones remain.
type Options map[string]string

// Take removes an option and returns its value, or "" if it is absent.
func (o Options) Take(name string) string {
	value := o[name]
	delete(o, name)
	return value
}

// Has reports whether an option is present, even with an empty value.
func (o Options) Has(name string) bool {
	_, ok := o[name]
	return ok
}

// TakeFlag is Take for an option whose value must be 0 or 1.
func (o Options) TakeFlag(name string) (bool, error) {
	if o.Has(name) && o[name] != "0" && o[name] != "1" {
		return false, fmt.Errorf("the option %s must be 0 or 1", name)
	}
	return o.Take(name) == "1", nil
}

func (o Options) takeTimeout(name string) (time.Duration, error) {
	if !o.Has(name) {
		return defaultTimeout, nil
	}
	timeout, err := time.ParseDuration(o.Take(name))
	if err != nil || timeout <= 0 {
		return 0, fmt.Errorf("the option %s must be a positive duration, such as 5s", name)
	}
	return timeout, nil
}

// takeTLS returns a configuration that trusts the CAs in the file that an option names, or else those of the system.
func (o Options) takeTLS(name string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if !o.Has(name) {
		return config, nil
	}
	content, err := os.ReadFile(o.Take(name))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(content) {
		return nil, fmt.Errorf("the file of %s holds no certificate in PEM format", name)
	}
	return config, nil
}

// IsSecret reports whether the value of an option must never be shown.
func IsSecret(option string) bool { return option == "ldapbindpasswd" || option == "client_secret" }
