package settings

import (
	"slices"
	"strings"
)

// OfExtension describes a parameter of an extension. The fields are as in Parameter.
type OfExtension struct {
	Name, Kind, Default, Description string
	// Minimum and Maximum limit a number, and Choices are the values of an enum.
	Minimum, Maximum string
	Choices          []string
	// OfDatabase is set if no session can change the value, but a superuser can store one for a database.
	OfDatabase bool
	// Read converts a value to its canonical form. If it is nil, Kind determines the conversion.
	Read func(text string) (string, error)
}

// Register adds a parameter of an extension. It must only be called from init functions.
func Register(c OfExtension) {
	p := &Parameter{
		Name: c.Name, Kind: c.Kind, Default: c.Default, Description: c.Description, Category: "Customized Options",
		Context: "user", minimum: c.Minimum, maximum: c.Maximum, choices: c.Choices, read: c.Read,
	}
	if c.OfDatabase {
		p.Context, p.Hidden, p.Stored = "sighup", true, true
	}
	name := strings.ToLower(p.Name)
	at, _ := slices.BinarySearchFunc(sorted, name, func(other *Parameter, name string) int {
		return strings.Compare(strings.ToLower(other.Name), name)
	})
	sorted, byName[name] = slices.Insert(sorted, at, p), p
}

// RegisterDialect lets the parameter "dialect" have another value. It must only be called from init functions.
func RegisterDialect(name string) {
	p := byName["dialect"]
	p.choices = append(p.choices, name)
}
