package functions

import "github.com/cairndb/cairn/sql/types"

// defineNotifications defines the functions that accompany LISTEN and NOTIFY.
func defineNotifications(d Definitions) {
	d.Session("pg_notify(text,text)",
		func(_ *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			var channel, payload string // NULL counts as the empty string.
			if !a[0].Null {
				channel = a[0].S
			}
			if !a[1].Null {
				payload = a[1].S
			}
			return types.Datum{}, s.Notify(channel, payload)
		})
	d.Rows("pg_listening_channels()", func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
		s, err := SessionOf(ctx)
		if err != nil {
			return nil, err
		}
		rows := &ValueRows{}
		for _, channel := range s.ListeningChannels() {
			rows.Values = append(rows.Values, types.String(channel))
		}
		return rows, nil
	})
	d.Session("pg_notification_queue_usage()",
		func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.Float(s.NotificationQueueUsage(ctx.Ctx)), nil
		})
}
