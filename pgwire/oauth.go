package pgwire

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/pgerror"
)

// These are the name of the SASL mechanism of RFC 7628, and the separator in its messages.
const (
	bearerMechanism = "OAUTHBEARER"
	bearerSeparator = "\x01"
)

var (
	bearerPair        = regexp.MustCompile(`^([A-Za-z]+)=([ -~\t\r\n]*)$`)
	bearerCredentials = regexp.MustCompile(`^(?i:Bearer) +([A-Za-z0-9._~+/-]+=*)$`)
)

// askForBearer returns the client's token. A client without one is told where to get it, which is not a guess.
func (c *connection) askForBearer(rule *hba.Rule, client hba.Client) (string, error) {
	_, first, err := c.beginSASL([]string{bearerMechanism}, maxTokenLen)
	if err != nil {
		return "", err
	}
	token, err := parseBearer(first)
	if err == nil && token == "" {
		err = c.refuseBearer(rule, client)
	}
	return token, err
}

// parseBearer returns the token in a client's first message, or "" if it holds no well-formed bearer token.
func parseBearer(message string) (string, error) {
	header, rest, _ := strings.Cut(message, bearerSeparator)
	pairs, terminated := strings.CutSuffix(rest, bearerSeparator+bearerSeparator)
	switch {
	case strings.HasPrefix(header, "n,a="), strings.HasPrefix(header, "y,a="):
		return "", pgerror.Unsupported("an OAUTHBEARER authorization identity")
	case header != "n,," && header != "y,,", !terminated:
		return "", malformedBearer()
	}
	var values []string
	for pair := range strings.SplitSeq(pairs, bearerSeparator) {
		parts := bearerPair.FindStringSubmatch(pair)
		if parts == nil {
			return "", malformedBearer()
		}
		if parts[1] == "auth" {
			values = append(values, parts[2])
		}
	}
	if len(values) != 1 {
		return "", malformedBearer()
	}
	parts := bearerCredentials.FindStringSubmatch(values[0])
	if parts == nil {
		return "", nil
	}
	return parts[1], nil
}

func malformedBearer() error { return protocolViolation("malformed OAUTHBEARER message") }

// refuseBearer names the provider to the client, waits for its acknowledgment, and returns the error of the login.
func (c *connection) refuseBearer(rule *hba.Rule, client hba.Client) error {
	metadata, scope := rule.Provider.Challenge()
	challenge, err := json.Marshal(map[string]string{
		"status": "invalid_token", "openid-configuration": metadata, "scope": scope,
	})
	if err != nil {
		return err
	}
	c.writer.send(&pgproto3.AuthenticationSASLContinue{Data: challenge})
	body, err := c.passwordMessage(maxPasswordLen)
	if err == nil && string(body) != bearerSeparator {
		return malformedBearer()
	}
	return externalFailure(rule, client) // This is also the outcome for a client that has disconnected.
}
