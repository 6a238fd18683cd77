package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// boundTriggerCondition binds the WHEN condition of a trigger for the executor.
func (sp *sessionPlanner) boundTriggerCondition(ctx context.Context, t *catalog.Table,
	stored catalog.StoredSQL) (plan.Scalar, error) {
	return bind.StoredTriggerCondition(sp.bindContext(ctx, sp.session.tx.catalog, "", nil), t, stored)
}

// fireTruncateTriggers calls the BEFORE or the AFTER triggers of a table for TRUNCATE.
func (s *Session) fireTruncateTriggers(ctx context.Context, t *catalog.Table, timing catalog.TriggerTiming) error {
	defer s.frame.setChangingSchema(false)()
	var env exec.Env
	s.fillEnv(&env)
	return exec.FireTruncateTriggers(ctx, &env, t, timing)
}

// callEventTrigger calls the function of an event trigger.
func (s *Session) callEventTrigger(ctx context.Context, function catalog.ID, e *types.DDLEvent) error {
	if s.request.forJob && s.frame.barred {
		return nil // As in PostgreSQL, the server's own changes fire no event triggers.
	}
	if s.settings.value("event_triggers") == "off" {
		return nil
	}
	defer s.frame.setBarred(false)() // A superuser has chosen to run the function for everyone.
	// Only table_rewrite fires in the middle of a schema change.
	defer s.frame.setChangingSchema(e.Name == catalog.TableRewrite)()
	resume, err := s.leaveScriptFor(ctx, function)
	if err != nil {
		return err
	}
	defer resume()
	defer s.functions.Sponsor(s.frame.sponsor())()
	call := types.RoutineCall{Function: types.OID(function), Return: types.EventTrigger}
	_, err = s.calls.call(ctx, &call, &plpgsql.Invocation{Event: e.Name, Tag: e.Tag}, false)
	return err
}
