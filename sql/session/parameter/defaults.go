package parameter

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
)

// AssignAtLogin applies one setting to a new session. If the parameter stored is true, the setting is a default from
// ALTER ROLE or ALTER DATABASE … SET, and otherwise it comes from the client's startup packet. A stored default needs
// no privilege check, because that was done when it was stored. The exception is a setting that names a role, for which
// the user's membership is always checked now. It returns the errors of Assign, and 42704 for an unknown parameter.
func (ed *Editor) AssignAtLogin(
	ctx context.Context, x *catalog.Transaction, name, text string, stored bool,
) error {
	g, err := settings.FindForAssignment(name)
	if err != nil {
		return err
	}
	if g.NamesRole() {
		return ed.setRole(ctx, x, g, text, false)
	}
	if !stored {
		if err := ed.authorize(ctx, x, g); err != nil {
			return err
		}
	}
	value, err := g.Canonical(text)
	if err != nil {
		return err
	}
	ed.Settings.Put(g, value, false)
	return nil
}

// ChangeDefaults applies SET or RESET to the stored settings of a role, a database or a routine. As in PostgreSQL,
// RESET ALL keeps the settings that the user may not change. It returns the errors of RunSet, 0A000 for a parameter
// that cannot have a default, and 54000 if the list is too large.
func (ed *Editor) ChangeDefaults(
	ctx context.Context, old catalog.Settings, n *parser.Set,
) (catalog.Settings, error) {
	if n.Modes != nil {
		return nil, pgerror.Unsupported("a transaction mode as a default").
			WithHint("Set default_transaction_isolation or default_transaction_read_only.")
	}
	if n.All {
		return slices.DeleteFunc(slices.Clone(old), func(setting string) bool {
			name, _, _ := strings.Cut(setting, "=")
			g, err := settings.FindForAssignment(name)
			return err != nil || ed.authorizeDefault(ctx, g) == nil
		}), nil
	}
	g, err := settings.FindForAssignment(n.Name)
	if err != nil {
		return nil, err
	}
	if err := ed.authorizeDefault(ctx, g); err != nil {
		return nil, err
	}
	if n.ToDefault {
		return old.Without(g.Name), nil
	}
	isMode := strings.HasPrefix(g.Name, "transaction_") && g.Name != "transaction_timeout"
	if isMode || g.Name == "seed" || g.Name == "session_authorization" {
		return nil, pgerror.Unsupported("a default for " + g.Name)
	}
	text, err := ed.valueOf(g, n)
	if err == nil {
		_, err = g.Canonical(text)
	}
	if err != nil {
		return nil, err
	}
	changed := old.With(g.Name, text)
	return changed, checkDefaultsSize(changed)
}

// These bound one list of default settings, which the sessions of other roles may have to apply.
const (
	maxDefaults      = 1000
	maxDefaultsBytes = 256 << 10
)

func checkDefaultsSize(defaults catalog.Settings) error {
	size := 0
	for _, setting := range defaults {
		size += len(setting)
	}
	if len(defaults) > maxDefaults || size > maxDefaultsBytes {
		return pgerror.Newf(pgerror.ProgramLimitExceeded,
			"an object can have at most %d default settings with %d bytes together", maxDefaults, maxDefaultsBytes)
	}
	return nil
}

// authorizeDefault checks that the current user may store a default for the setting g with ALTER ROLE or ALTER DATABASE
// … SET. That needs the same privilege as SET, except that, as in PostgreSQL, only a superuser may store a default for
// a custom setting such as myapp.option.
func (ed *Editor) authorizeDefault(ctx context.Context, g *settings.Parameter) error {
	if _, err := settings.Find(g.Name); err != nil || g.Stored {
		g = &settings.Parameter{Name: g.Name, Context: "superuser"}
	}
	return ed.authorize(ctx, ed.Tx.Catalog, g)
}
