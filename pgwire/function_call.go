package pgwire

import "github.com/cairndb/cairn/sql/types"

// callName is the name of the statement and the portal of a FunctionCall message. A client cannot use it, because its
// names end at a zero byte.
var callName = []byte("\x00call")

// callFunction handles a FunctionCall message, with which libpq and pgjdbc access large objects. It runs the call like
// a prepared statement, whose only row becomes the FunctionCallResponse.
func (c *connection) callFunction(f *fields) error {
	function, a := types.OID(f.int32()), &c.bind
	defer func() { clear(a.Parameters) }()
	readParameters(f, a)
	a.ResultFormats = append(a.ResultFormats[:0], int16(f.uint16()))
	if !f.whole() {
		return malformed("FunctionCall")
	}
	if err := c.session.ParseCall(string(callName), function, len(a.Parameters)); err != nil {
		return err
	}
	defer c.session.CloseStatement(callName)
	if err := c.session.Bind(callName, callName, a); err != nil {
		return err
	}
	mark := c.writer.mark()
	c.writer.calling = true
	err := c.execute(callName, 0, nil)
	c.writer.calling = false
	c.session.ClosePortal(callName)
	if err == nil {
		if err = c.session.Sync(); err != nil {
			c.writer.rewind(mark) // The client must not take the result for a success.
		}
	}
	return err
}
