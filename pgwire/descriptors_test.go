package pgwire

import (
	"net"
	"testing"

	"github.com/jackc/pgproto3/v2"

	"github.com/cairndb/cairn/sql/pgerror"
)

func TestClientsGetNoReservedDescriptor(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	// The standard streams have the first three of four descriptors.
	if takesReservedDescriptor(accepted, descriptorLimit()) || !takesReservedDescriptor(accepted, 4) {
		t.Error("the result does not follow the limit")
	}
	refuseForLackOfDescriptors(accepted)
	message, err := pgproto3.NewFrontend(pgproto3.NewChunkReader(client), client).Receive()
	if refusal, ok := message.(*pgproto3.ErrorResponse); !ok || refusal.Code != pgerror.TooManyConnections {
		t.Errorf("the client has received %v, %v", message, err)
	}
}
