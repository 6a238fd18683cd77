package pgcrypto

import (
	"encoding/base64"
	"slices"
	"strings"
)

// Header is a header line of ASCII armor.
type Header struct{ Key, Value string }

// armorChecksum returns the CRC-24 of data in base 64.
func armorChecksum(data string) string {
	crc := uint32(0xb704ce)
	for i := range len(data) {
		crc ^= uint32(data[i]) << 16
		for range 8 {
			crc <<= 1
			if crc&(1<<24) != 0 {
				crc ^= 0x1864cfb
			}
		}
	}
	return base64.StdEncoding.EncodeToString([]byte{byte(crc >> 16), byte(crc >> 8), byte(crc)})
}

// Armor encodes data as text (RFC 4880, section 6).
func Armor(data string, headers []Header) string {
	const lineBytes = 57
	b := []byte("-----BEGIN PGP MESSAGE-----\n")
	for _, h := range headers {
		b = append(b, h.Key+": "+h.Value+"\n"...)
	}
	b = append(b, '\n')
	for line := range slices.Chunk([]byte(data), lineBytes) {
		b = append(base64.StdEncoding.AppendEncode(b, line), '\n')
	}
	return string(b) + "=" + armorChecksum(data) + "\n-----END PGP MESSAGE-----\n"
}

func corruptArmor() error { return Failure("Corrupt ascii-armor") }

// splitArmor returns the header lines and the body of the first armored block in a text.
func splitArmor(text string) (headers []string, body string, _ error) {
	_, block, begun := strings.Cut("\n"+text, "\n-----BEGIN")
	block, _, ended := strings.Cut(block, "\n-----END")
	first, block, _ := strings.Cut(block, "\n")
	if !begun || !ended || !strings.Contains(first, "-----") {
		return nil, "", corruptArmor()
	}
	for block != "" {
		var line string
		line, block, _ = strings.Cut(block, "\n")
		line = strings.TrimSuffix(line, "\r")
		if line == "" {
			return headers, block, nil
		}
		headers = append(headers, line)
	}
	return nil, "", corruptArmor()
}

// Dearmor is the inverse of Armor. It verifies the checksum.
func Dearmor(text string) ([]byte, error) {
	_, body, err := splitArmor(text)
	body = strings.Join(strings.Fields(body), "")
	end := strings.LastIndexByte(body, '=')
	if err != nil || end < 0 {
		return nil, corruptArmor()
	}
	data, err := base64.StdEncoding.DecodeString(body[:end])
	if err != nil || armorChecksum(string(data)) != body[end+1:] {
		return nil, corruptArmor()
	}
	return data, nil
}

// ArmorHeaders returns the headers of an armored text.
func ArmorHeaders(text string) ([]Header, error) {
	lines, _, err := splitArmor(text)
	headers := make([]Header, len(lines))
	for i, line := range lines {
		var ok bool
		if headers[i].Key, headers[i].Value, ok = strings.Cut(line, ": "); !ok {
			return nil, corruptArmor()
		}
	}
	return headers, err
}
