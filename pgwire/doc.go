// Package pgwire serves version 3 of PostgreSQL's wire protocol: connections, TLS, authentication, the simple and
// extended query protocols, COPY and cancel requests. It does not interpret SQL; each connection passes its statements
// to a sql.Session.
//
//	net.Conn → reader (framing) → connection (protocol state) → sql.Session
//	net.Conn ← writer (one buffer, one flush per Sync) ← rows, tags, errors ←┘
//
// # Limits
//
// Messages have a maximum size. A message that is too large is skipped and answered with an error, whereas broken
// framing ends the connection. Before a client has logged in, its input, its time and the number of such clients are
// limited.
//
// # Concurrency
//
// Each connection has one goroutine, which reads the client's messages and runs its statements. Server.CloseIdle and
// Server.Close run on other goroutines, and only set deadlines, terminate sessions and close sockets. A timer
// sends the notices of a long statement (notices.go).
//
// A statement that waits for its client, to send rows or to receive COPY data, stops waiting when it is canceled, times
// out or is terminated. When a request fails in a terminated session, the FATAL error is its only response.
//
// # Files
//
//   - server.go accepts connections, and drains and closes them.
//   - startup.go reads the startup packet, and tls.go negotiates TLS. admission.go limits logins and sessions.
//   - authenticate.go applies the rules of package hba. scram.go checks passwords, and throttle.go slows down guessing.
//   - external.go has package identity check LDAP passwords and tokens. oauth.go receives tokens through SASL, and
//     sign_on.go obtains them for a browser.
//   - connection.go is the message loop. client.go and copy.go implement client.Connection, the interface in
//     sql/session/client through which a session writes its output.
//   - function_call.go answers the FunctionCall message.
//   - notifications.go sends the notifications of LISTEN between transactions.
//   - reader.go frames and decodes messages. writer.go and rows.go encode and buffer them.
package pgwire
