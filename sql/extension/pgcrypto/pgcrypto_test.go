package pgcrypto

import (
	"encoding/hex"
	"os"
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The scripts in test/sql/oracle compare most functions with PostgreSQL. These tests cover the ciphers that its usual
// configuration lacks, and the functions that need keys.

func TestLegacyCiphers(t *testing.T) {
	for _, c := range []struct{ algorithm, key, plain, encrypted string }{
		{"bf-ecb/pad:none", "0000000000000000", "0000000000000000", "4ef997456198dd78"},
		{"des-ecb/pad:none", "0123456789abcdef", "4e6f772069732074", "3fa40e8a984d4815"},
		{"cast5-ecb/pad:none", "0123456712345678234567893456789a", "0123456789abcdef", "238b4fe5847e44b2"},
	} {
		key, _ := hex.DecodeString(c.key)
		plain, _ := hex.DecodeString(c.plain)
		got, err := Encrypt(c.algorithm, string(key), "", string(plain))
		if err != nil || hex.EncodeToString(got) != c.encrypted {
			t.Errorf("%s: got %x, %v; want %s", c.algorithm, got, err, c.encrypted)
		}
	}
}

func readArmored(t *testing.T, name string) string {
	text, err := os.ReadFile("testdata/" + name + ".asc")
	if err != nil {
		t.Fatal(err)
	}
	data, err := Dearmor(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestPublicKeys uses throwaway keys from GnuPG, and a message that PostgreSQL has encrypted with each.
func TestPublicKeys(t *testing.T) {
	const plain, password = "a message", "pass"
	for _, name := range []string{"rsa", "elgamal"} {
		public, secret := readArmored(t, name+"_public"), readArmored(t, name+"_secret")
		own, err := EncryptMessage(limit.None, Request{Data: plain, Text: true, Asymmetric: true, Key: public})
		if err != nil {
			t.Fatal(err)
		}
		for _, message := range []string{string(own), readArmored(t, name+"_message")} {
			r := Request{Data: message, Text: true, Asymmetric: true, Key: secret, Password: password}
			if got, err := DecryptMessage(limit.None, r); err != nil || string(got) != plain {
				t.Errorf("%s: got %q, %v", name, got, err)
			}
			r.Password = "wrong"
			if _, err := DecryptMessage(limit.None, r); err == nil {
				t.Errorf("%s: a wrong password unlocked the key", name)
			}
		}
		for i := range len(public) { // Damage must not cause a panic.
			_, _ = KeyID(public[:i])
			_, _ = KeyID(public[:i] + "\xff" + public[i+1:])
		}
	}
}

// TestDamagedMessages requires that a message with a changed or missing byte never yields other data.
func TestDamagedMessages(t *testing.T) {
	const plain = "a message"
	for _, options := range []string{"s2k-mode=1, cipher-algo=bf", "s2k-mode=0, sess-key=1, compress-algo=2"} {
		message, err := EncryptMessage(limit.None, Request{Data: plain, Password: "key", Options: options})
		if err != nil {
			t.Fatal(err)
		}
		for i := range message {
			changed := string(message[:i]) + string([]byte{message[i] ^ 0x10}) + string(message[i+1:])
			for _, damaged := range []string{changed, string(message[:i])} {
				got, err := DecryptMessage(limit.None, Request{Data: damaged, Password: "key"})
				if err == nil && string(got) != plain {
					t.Errorf("%s: damage at byte %d yields %q", options, i, got)
				}
			}
		}
	}
}
