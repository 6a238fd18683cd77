package pgcrypto

import (
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
)

// FuzzOpenPGP checks that no message, key or armor causes a panic.
func FuzzOpenPGP(f *testing.F) {
	for _, options := range []string{"", ",disable-mdc=1,compress-algo=1", ",disable-mdc=1,sess-key=1"} {
		request := Request{Data: "plain", Password: "p", Options: "s2k-mode=0" + options}
		message, err := EncryptMessage(limit.None, request)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(message))
		f.Add(Armor(string(message), nil))
	}
	f.Add("\xce\x0d\x04\x00\x00\x00\x00\x01\x00\x10\xff\xfb\x00\x02\x03") // a tiny RSA subkey
	f.Fuzz(func(_ *testing.T, data string) {
		_, _ = Dearmor(data)
		_, _ = ArmorHeaders(data)
		_, _ = KeyID(data)
		_, _ = DecryptMessage(limit.None, Request{Data: data, Password: "p"})
		_, _ = DecryptMessage(limit.None, Request{Data: data, Asymmetric: true, Key: data})
		_, _ = EncryptMessage(limit.None, Request{Asymmetric: true, Key: data})
	})
}
