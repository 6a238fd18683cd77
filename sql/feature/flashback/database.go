package flashback

import (
	"context"
	"fmt"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
)

// bringBack is a flashback of a dropped database. Nothing of it is left to change, so it is copied as a branch is.
func bringBack(
	ctx context.Context, m feature.Maintenance, name string, r *schemachange.FlashbackRequest,
) (*schemachange.FlashbackReport, error) {
	x := m.Transaction()
	original, d, err := x.PlanReturn(ctx, name, m.CurrentUser(), r.At)
	if err != nil {
		return nil, x.ExplainLostHistory(ctx, err, name)
	}
	rights, err := m.Rights(ctx)
	if err != nil {
		return nil, err
	}
	report := &schemachange.FlashbackReport{}
	report.Add("restore", "database", types.QuoteIdentifier(name))
	for _, t := range catalog.Only[*catalog.Table](original.Objects) {
		report.Add("restore", catalog.KindName(t), original.QualifiedName(t))
	}
	for _, subscription := range original.Database.Subscriptions {
		report.Add("skip", "subscription", subscription.Name)
	}
	roles := original.RolesWithSettings(0)
	for i := 0; !rights.Superuser() && i < len(roles); i++ {
		report.Add("skip", "settings of role", roles[i].Name)
	}
	if r.Preview {
		return report, schemachange.CheckCopy(ctx, x, original, name)
	}
	progress := func(done, total int64) error { return r.Progress(fmt.Sprintf("copied %d of %d bytes", done, total)) }
	err = m.ChangeSchemaAlone(ctx, "a flashback of a dropped database",
		func(ctx context.Context, x *catalog.Transaction, env *schemachange.Env) ([]catalog.RowChanges, error) {
			err := env.CopyDatabase(ctx, original, d, progress)
			for _, role := range original.RolesWithSettings(d.ID) {
				if err == nil && rights.Superuser() {
					err = x.Write(ctx, role)
				}
			}
			return nil, err
		})
	return report, x.ExplainLostHistory(ctx, err, name)
}
