package scope

import (
	"errors"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
)

// Authority is the part of a statement's state that overrides the session's user. The zero value means that code runs
// as that user.
type Authority struct {
	// Acting is the role whose privileges apply in place of the user's, or "". Definer is set if it is the owner of a
	// SECURITY DEFINER routine.
	Acting  string
	Definer bool
	// Invoker is the role that has called the innermost SECURITY DEFINER routine, or "".
	Invoker string
	// RestrictedTo is the role of the innermost security-restricted operation, or "". Isolated is set if that operation
	// must not see the session's temporary schema. See privilege.Guard.RestrictTo.
	RestrictedTo string
	Isolated     bool
	// Barred is set while no routine may run, because a job or a maintenance statement has not named the owner on
	// whose behalf it works. routine.Runner.runBody enforces it.
	Barred bool
	// Borrowed is set in a historical transaction below a SECURITY DEFINER routine whose caller lacks the privileges of
	// its owner.
	Borrowed bool
	// Sponsored is set in a job if RestrictedTo is a superuser, for whom catalog.JobRole acts. See package privilege.
	Sponsored bool
	// InBuiltInDefiner is set while the rights of Acting come from a SECURITY DEFINER routine of a built-in extension.
	InBuiltInDefiner bool
	// Steered is set below a trigger whose arguments may direct dynamic SQL. See package routine.
	Steered bool
	// guardsNames is set if the routines of users get catalog.OwnerSeal, as they always do in a job.
	guardsNames bool
	// OwnPath is their catalog.Seal.OwnPath.
	OwnPath bool
	// LikeJob is set if the rules for the rights of jobs apply outside one.
	LikeJob bool
	// Seal limits what the names in the running SQL can mean.
	Seal catalog.Seal
}

// CheckNotBarred returns error 42501 unless a routine may run now.
func (a *Authority) CheckNotBarred() error {
	if a.Barred {
		return pgerror.New(pgerror.InsufficientPrivilege,
			"cannot call a routine while maintenance is not acting as the owner of an object")
	}
	return nil
}

// SetBarred sets Barred until restore is called.
func (a *Authority) SetBarred(barred bool) (restore func()) {
	before := a.Barred
	a.Barred = barred
	return func() { a.Barred = before }
}

// SafeSearchPath is the search path in which no user can hide a system object. The temporary schema would come first
// if it were not named.
const SafeSearchPath = catalog.PgCatalogSchemaName + ", " + catalog.TemporarySchemaAlias

// InternalSeal is the seal of the statements that the server composes.
var InternalSeal = catalog.Seal{Level: catalog.InternalSeal}

// SetSeal applies a seal to the resolution of names until restore is called.
func (sc *Scope) SetSeal(seal catalog.Seal) (restore func()) {
	outer := sc.Seal
	if seal == outer {
		return func() {}
	}
	apply := func(seal catalog.Seal) {
		sc.Seal = seal
		sc.ApplyNames()
	}
	apply(seal)
	return func() { apply(outer) }
}

// UsersSeal returns the seal for the SQL of a user that the running SQL calls.
func (sc *Scope) UsersSeal(author string) catalog.Seal {
	switch {
	case sc.Seal.Level == catalog.PackageSeal:
		return sc.Seal
	case sc.guardsNames, sc.Request.ForJob:
		return catalog.Seal{Level: catalog.OwnerSeal, Author: author, OwnPath: sc.OwnPath}
	}
	return catalog.Seal{}
}

// GuardNames keeps third roles from capturing names until the end of the enclosing privilege.Guard.RestrictTo.
func (sc *Scope) GuardNames() {
	sc.guardsNames = true
	if sc.Seal.Level == catalog.Unsealed {
		sc.Seal = sc.UsersSeal(sc.RestrictedTo)
	}
	sc.ApplyNames()
}

// UseSafeSearchPath sets SafeSearchPath until the end of the enclosing privilege.Guard.RestrictTo.
func (sc *Scope) UseSafeSearchPath() {
	if path := settings.Builtin("search_path"); sc.Settings.Current.Get(path) != SafeSearchPath {
		sc.Settings.Put(path, SafeSearchPath, true)
	}
	sc.ApplyNames()
}

// InJob reports whether the rules for the rights of jobs apply.
func (sc *Scope) InJob() bool { return sc.Request.ForJob || sc.LikeJob }

// AttributeCall records the role that has written the function call that is about to be made, until end is called.
func (sc *Scope) AttributeCall(author string) (end func()) {
	if !sc.WithholdsRights() {
		return func() {}
	}
	sc.CallAuthor = author
	return func() { sc.CallAuthor = "" }
}

// TakeCallAuthor returns the author of the call that is being made, which must not apply to the calls within it.
func (sc *Scope) TakeCallAuthor() (author string) {
	author, sc.CallAuthor = sc.CallAuthor, ""
	return author
}

// NotForJob returns error 42501 for something that catalog.JobRole may not do. action completes "permission denied to".
func NotForJob(action string) error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to %s as %s", action, catalog.JobRole).
		WithDetail("A job does not have the rights of a superuser.").
		WithHint("Do this in a SECURITY DEFINER function, or give the table to an ordinary role.")
}

// Sponsor returns the superuser for whom catalog.JobRole runs the current statement, or "".
func (a *Authority) Sponsor() string {
	if a.Sponsored && a.Acting == catalog.JobRole {
		return a.RestrictedTo
	}
	return ""
}

// WithholdsRights reports whether the running SQL has rights that the code which it reaches must not inherit.
func (a *Authority) WithholdsRights() bool { return a.InBuiltInDefiner || a.Sponsor() != "" }

// ExplainDenial adds a hint to error 42501 if the running SQL has no author.
func (a *Authority) ExplainDenial(err error) {
	e, ok := errors.AsType[*pgerror.Error](err)
	if ok && e.Code == pgerror.InsufficientPrivilege && e.Hint == "" && a.Acting == catalog.JobRole && !a.Sponsored {
		e.Hint = "This code has only the privileges of PUBLIC, because an ordinary role may have chosen it, " +
			"for example in a trigger from a dump. If you trust that trigger, create it again as a superuser."
	}
}
