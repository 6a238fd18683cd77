package flashback_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
)

func TestScripts(t *testing.T) { sqlscript.Run(t) }
