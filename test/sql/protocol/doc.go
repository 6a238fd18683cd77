// Package protocol sends random sequences of protocol messages to PostgreSQL and to Cairn, and compares the answers
// message by message. It has only tests; "make random NAME=protocol" runs them for a given time.
//
// A session is a list of steps (generate_test.go). The client sends a step's messages together and then reads the
// answer (client_test.go). It never waits for a duration: each step ends with a message whose answer marks the end, and
// cancel requests and terminations are sent only when the server is known to be idle or blocked. A session that
// differs is reduced to the messages that matter before it is printed.
package protocol
