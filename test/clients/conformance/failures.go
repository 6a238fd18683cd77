package conformance

import (
	"fmt"
	"regexp"
	"strings"
)

// knownFailure is one indented line of a file in the directory failures.
type knownFailure struct {
	name    string
	pattern *regexp.Regexp
	cause   string
}

// parseFailures parses a list of failures in the format that the package comment describes. Consecutive lines that are
// not indented form one cause.
func parseFailures(text string) ([]knownFailure, error) {
	var known []knownFailure
	cause, continues := "", false
	for line := range strings.Lines(text) {
		content := strings.TrimSpace(line)
		isCause := content != "" && strings.HasPrefix(line, content)
		switch {
		case isCause && continues:
			cause += " " + content
		case isCause:
			cause = content
		case content != "" && cause == "":
			return nil, fmt.Errorf("the failure of %s has no cause", content)
		case content != "":
			pattern := "(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(content), `\*`, ".*") + "$"
			known = append(known, knownFailure{content, regexp.MustCompile(pattern), cause})
		}
		continues = isCause
	}
	return known, nil
}
