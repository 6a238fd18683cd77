//go:build assertions && !invariants

package invariants

import "os"

// Enabled reports whether assertions are checked. It must not be changed.
var Enabled = os.Getenv("CAIRN_ASSERTIONS") == "on"
