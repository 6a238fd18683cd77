package schemachange

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
)

// alterableSubscriptionOptions are the options of ALTER SUBSCRIPTION … SET, which CREATE SUBSCRIPTION also takes.
const alterableSubscriptionOptions = "slot_name synchronous_commit binary streaming disable_on_error origin " +
	"password_required run_as_owner failover"

// subscriptionOptions holds the options of a statement that are not part of the subscription's definition.
type subscriptionOptions struct {
	connect, createSlot, copyData, refresh bool
	skip                                   subscription.LSN
	given                                  map[string]bool
}

// parseSubscriptionOptions applies options to a definition. allowed lists the names that the statement accepts.
func (env *Env) parseSubscriptionOptions(
	d *catalog.Subscription, options []parser.Option, allowed string,
) (*subscriptionOptions, error) {
	s := &subscriptionOptions{connect: true, createSlot: true, copyData: true, refresh: true, given: map[string]bool{}}
	passwordRequired := !d.PasswordOptional
	flags := map[string]*bool{
		"connect": &s.connect, "create_slot": &s.createSlot, "copy_data": &s.copyData, "refresh": &s.refresh,
		"enabled": &d.Enabled, "binary": &d.Binary, "disable_on_error": &d.DisableOnError,
		"password_required": &passwordRequired, "two_phase": new(bool), "run_as_owner": new(bool),
		"failover": new(bool),
	}
	for _, o := range options {
		if !slices.Contains(strings.Fields(allowed), o.Name) {
			return nil, pgerror.Newf(pgerror.Syntax, "unrecognized subscription parameter: %q", o.Name)
		}
		if s.given[o.Name] {
			return nil, env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		s.given[o.Name] = true
		switch flag := flags[o.Name]; {
		case flag == nil:
			if err := s.setValue(d, o); err != nil {
				return nil, err
			}
		default:
			on, err := o.Boolean()
			if err != nil {
				return nil, err
			}
			*flag = on
		}
	}
	for _, name := range []string{"two_phase", "run_as_owner", "failover"} {
		if *flags[name] {
			return nil, pgerror.Unsupported("a subscription with " + name + " = true")
		}
	}
	d.PasswordOptional = !passwordRequired
	return s, nil
}

// setValue applies an option that is not a Boolean.
func (s *subscriptionOptions) setValue(d *catalog.Subscription, o parser.Option) error {
	if o.Name == "streaming" {
		return setStreaming(d, o)
	}
	if !o.HasValue {
		return pgerror.Newf(pgerror.Syntax, "%s requires a parameter", o.Name)
	}
	switch value := strings.ToLower(o.Value); {
	case o.Name == "slot_name" && o.Value == "none":
		d.Slot = ""
	case o.Name == "slot_name":
		d.Slot = o.Value
		return checkSubscriptionSlot(d.Slot)
	case o.Name == "origin":
		d.MultiLeader = value == "none"
		if value != "none" && value != "any" {
			return pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized origin value: %q", o.Value)
		}
	case o.Name == "synchronous_commit":
		const levels = "local remote_write remote_apply on off true false yes no 1 0"
		d.SynchronousCommit = o.Value
		if !slices.Contains(strings.Fields(levels), value) {
			return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter %q: %q", o.Name, o.Value).
				WithHint("Available values: local, remote_write, remote_apply, on, off.")
		}
	case o.Name == "lsn" && o.Value != "none":
		lsn, err := types.Parse(&types.Context{}, types.PgLSN, o.Value)
		s.skip = subscription.LSN(lsn.I)
		if err == nil && s.skip == 0 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "invalid WAL location (LSN): %s", o.Value)
		}
		return err
	}
	return nil
}

func setStreaming(d *catalog.Subscription, o parser.Option) error {
	on, err := o.Boolean()
	switch {
	case strings.EqualFold(o.Value, "parallel"):
		d.Streaming = 'p'
	case err != nil:
		return pgerror.New(pgerror.Syntax, `streaming requires a Boolean value or "parallel"`)
	case on:
		d.Streaming = 't'
	default:
		d.Streaming = 0
	}
	return nil
}

func checkSubscriptionSlot(name string) error {
	switch {
	case name == "":
		return pgerror.New(pgerror.InvalidName, `replication slot name "" is too short`)
	case len(name) > 63:
		return pgerror.Newf(pgerror.NameTooLong, "replication slot name %q is too long", name)
	case strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "":
		return pgerror.Newf(pgerror.InvalidName, "replication slot name %q contains invalid character", name).WithHint(
			"Replication slot names may only contain lower case letters, numbers, and the underscore character.")
	}
	return nil
}

// reconcile checks the combination of the options of CREATE SUBSCRIPTION, and applies those that connect = false
// implies.
func (s *subscriptionOptions) reconcile(d *catalog.Subscription) error {
	type flag struct {
		name  string
		value *bool
	}
	flags := []flag{{"enabled", &d.Enabled}, {"create_slot", &s.createSlot}, {"copy_data", &s.copyData}}
	const exclusive = "%s and %s = true are mutually exclusive options"
	for _, f := range flags {
		if !s.connect && *f.value && s.given[f.name] {
			return pgerror.Newf(pgerror.Syntax, exclusive, "connect = false", f.name)
		}
		*f.value = *f.value && s.connect
	}
	for _, f := range flags[:2] {
		if d.Slot == "" && *f.value && s.given[f.name] {
			return pgerror.Newf(pgerror.Syntax, exclusive, "slot_name = NONE", f.name)
		} else if d.Slot == "" && *f.value {
			return pgerror.Newf(pgerror.Syntax, "subscription with slot_name = NONE must also set %s = false", f.name)
		}
	}
	return nil
}
