package catalog

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"github.com/xdg-go/scram"
)

// The parameters of new password verifiers, which are PostgreSQL's.
const (
	PasswordIterations = 4096
	PasswordSaltBytes  = 16
)

// verifierPattern matches Role.Password: SCRAM-SHA-256$iterations:salt$StoredKey:ServerKey (RFC 5803).
var verifierPattern = regexp.MustCompile(`^SCRAM-SHA-256\$(\d+):([^$:]+)\$([^$:]+):([^$:]+)$`)

// NewVerifier returns the form in which a password is stored, with a random salt. The password is normalized with
// SASLprep (RFC 4013). If SASLprep prohibits it, its bytes are used as they are, which is what clients do too.
func NewVerifier(password string) (string, error) {
	client, err := scram.SHA256.NewClient("", password, "")
	if err != nil {
		if client, err = scram.SHA256.NewClientUnprepped("", password, ""); err != nil {
			return "", err
		}
	}
	salt := make([]byte, PasswordSaltBytes)
	if _, err := rand.Read(salt); err != nil {
		return "", err
	}
	c, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: string(salt), Iters: PasswordIterations})
	if err != nil {
		return "", err
	}
	encode := base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", c.Iters, encode(salt), encode(c.StoredKey), encode(c.ServerKey)), nil
}

// ParseVerifier returns the credentials in a stored password, or false if text is not a valid verifier.
func ParseVerifier(text string) (scram.StoredCredentials, bool) {
	parts := verifierPattern.FindStringSubmatch(text)
	if parts == nil {
		return scram.StoredCredentials{}, false
	}
	iterations, badCount := strconv.Atoi(parts[1])
	salt, badSalt := base64.StdEncoding.DecodeString(parts[2])
	storedKey, badStoredKey := base64.StdEncoding.DecodeString(parts[3])
	serverKey, badServerKey := base64.StdEncoding.DecodeString(parts[4])
	valid := errors.Join(badCount, badSalt, badStoredKey, badServerKey) == nil &&
		iterations > 0 && len(storedKey) == sha256.Size && len(serverKey) == sha256.Size
	factors := scram.KeyFactors{Salt: string(salt), Iters: iterations}
	return scram.StoredCredentials{KeyFactors: factors, StoredKey: storedKey, ServerKey: serverKey}, valid
}
