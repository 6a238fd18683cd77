package sql

import (
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/stream/notify"
	"github.com/cairndb/cairn/sql/types/charset"
)

// Changed calls report for each ParameterStatus setting whose value has changed since the previous call.
func (s *Session) Changed(report func(name, value string)) { s.parameters.ReportChanges(report) }

// ResultsBuffer returns the value of results_buffer_size in bytes, which is how much output the connection should
// buffer before it sends any.
func (s *Session) ResultsBuffer() int { return s.kept.Settings.Current.ResultsBuffer }

// Encoding returns the session's client_encoding. The session converts the query strings, parameters and COPY data that
// it receives, and the COPY data that it sends. The connection must convert all other output.
func (s *Session) Encoding() *charset.Encoding { return s.types.ClientEncoding }

// standardText converts a query string from the client to the form that the parser and the statement cache expect:
// UTF-8, with standard_conforming_strings on.
func (s *Session) standardText(text string) (string, error) {
	if e := s.Encoding(); e.Converts() {
		decoded, err := e.Decode([]byte(text))
		if err != nil {
			return "", err
		}
		text = string(decoded)
	}
	return s.kept.Settings.StandardStrings(text)
}

// Listening reports whether the session listens on a channel and is between transactions, so that notifications may be
// sent to its client now.
func (s *Session) Listening() bool {
	return s.kept.Notifications.Listener != nil && s.tx.State == transaction.Idle
}

// AwaitNotifications waits briefly until NextNotification has all notifications that were committed before the call,
// including the session's own. The session must listen on a channel.
func (s *Session) AwaitNotifications() { s.kept.Notifications.CatchUp() }

// WaitingNotifications returns the number of notifications that wait for the client. The session must listen on a
// channel.
func (s *Session) WaitingNotifications() int { return s.kept.Notifications.Listener.Waiting() }

// NextNotification returns the next notification for the client, or false if none is waiting. client.Connection.Wake
// announces further ones. The session must listen on a channel.
func (s *Session) NextNotification() (notify.Notification, bool) {
	return s.kept.Notifications.Listener.Next()
}
