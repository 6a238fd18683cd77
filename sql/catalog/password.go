package catalog

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/xdg-go/scram"
	"github.com/xdg-go/stringprep"
	"golang.org/x/text/unicode/norm"

	"github.com/cairndb/cairn/sql/pgerror"
)

// The parameters of new password verifiers, which are PostgreSQL's.
const (
	PasswordIterations = 4096
	PasswordSaltBytes  = 16
)

// These bound the work of a login, which a client that knows no password can cause. PostgreSQL 18 has the first too.
const (
	maxVerifierBytes = 512
	maxIterations    = 1_000_000
)

// maxPasswordBytes bounds the normalization of a new password.
const maxPasswordBytes = 64 << 10

// StoredPassword returns the stored form of a password. As in PostgreSQL, a text that is already a verifier is kept.
// The error is 54000 for a password or verifier beyond the limits, and 0A000 for an MD5 hash.
func StoredPassword(password string) (string, error) {
	_, isUsable := ParseVerifier(password)
	switch {
	case isUsable || password == "":
		return password, nil
	case len(password) > maxPasswordBytes:
		return "", pgerror.Newf(pgerror.ProgramLimitExceeded, "password is longer than %d bytes", maxPasswordBytes)
	case strings.HasPrefix(password, "md5") && len(password) == 35:
		return "", pgerror.Unsupported("a password in MD5 form")
	}
	if _, isVerifier := decodeVerifier(password); isVerifier {
		return "", pgerror.New(pgerror.ProgramLimitExceeded, "encrypted password is too long or too costly").
			WithDetail("It may have at most %d bytes and %d iterations.", maxVerifierBytes, maxIterations)
	}
	return NewVerifier(password)
}

// verifierPattern matches Role.Password: SCRAM-SHA-256$iterations:salt$StoredKey:ServerKey (RFC 5803).
var verifierPattern = regexp.MustCompile(`^SCRAM-SHA-256\$(\d+):([^$:]+)\$([^$:]+):([^$:]+)$`)

// NewVerifier returns the form in which a password is stored, with a random salt.
func NewVerifier(password string) (string, error) {
	client, err := scram.SHA256.NewClientUnprepped("", normalizePassword(password), "")
	if err != nil {
		return "", err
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
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", c.Iters, encode(salt), encode(c.StoredKey),
		encode(c.ServerKey)), nil
}

// normalizePassword applies SASLprep (RFC 4013), and returns a prohibited password unchanged. The result must equal
// libpq's, which departs from the RFC in three ways: it checks the characters before the normalization instead of
// after it, it maps U+200B to a space, and it prohibits a password that is mapped to nothing.
func normalizePassword(password string) string {
	mapped := strings.Map(func(r rune) rune {
		if stringprep.TableC1_2.Contains(r) {
			return ' '
		}
		// The library's table B.1 lacks U+1806.
		if _, dropped := stringprep.TableB1.Map(r); dropped || r == '\u1806' {
			return -1
		}
		return r
	}, password)
	checks := stringprep.Profile{Prohibits: stringprep.SASLprep.Prohibits, CheckBiDi: true}
	if _, err := checks.Prepare(mapped); err != nil || mapped == "" {
		return password
	}
	return norm.NFKC.String(mapped)
}

// ParseVerifier returns the credentials in a stored password, or false if text is not a valid verifier. That
// includes one beyond the limits, which release 0.1.0 may have stored.
func ParseVerifier(text string) (scram.StoredCredentials, bool) {
	if len(text) > maxVerifierBytes {
		return scram.StoredCredentials{}, false
	}
	c, valid := decodeVerifier(text)
	return c, valid && c.Iters <= maxIterations
}

func decodeVerifier(text string) (scram.StoredCredentials, bool) {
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
