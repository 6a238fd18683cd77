//go:build !assertions && !invariants

package invariants

// Enabled reports whether assertions are checked. This build has none.
const Enabled = false
