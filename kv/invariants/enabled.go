//go:build invariants

package invariants

// Enabled reports whether assertions are checked. This build always checks them.
const Enabled = true
