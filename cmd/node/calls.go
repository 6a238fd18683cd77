package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/version"
)

// Names of the calls between nodes, and from cairn's commands to nodes.
const (
	callInit     = "Init"
	callJoin     = "Join"
	callExchange = "Exchange"
	callNodes    = "Nodes"
	callRetire   = "Retire"

	callDrain      = "Drain"
	callMembership = "Membership"
	callSettings   = "Settings"
	callUpgrade    = "Upgrade"
	callSessions   = "Sessions"
	callReport     = "Report"
	callRecover    = "Recover"
	callRecovered  = "Recovered"
)

type initRequest struct{}

type initResponse struct {
	ClusterID string `json:"clusterId"`
}

// joinRequest asks a member of the cluster for an identity.
type joinRequest struct {
	RPCAddress string `json:"rpcAddress"`
	// Binary is what the node runs; the first release does not say.
	Binary version.Binary `json:"binary"`
}

type joinResponse struct {
	ClusterID string       `json:"clusterId"`
	Node      kvpb.NodeID  `json:"node"`
	Store     kvpb.StoreID `json:"store"`
	// Version is the cluster's; 0: the first release's.
	Version version.Version `json:"version,omitempty"`
	// Refused says why the node can't join, with what to do; then the rest is empty.
	Refused *cluster.RefusedError `json:"refused,omitempty"`
}

type nodesRequest struct{}

type nodesResponse struct {
	Nodes []cluster.Status `json:"nodes"`
}

// Connection is how cairn's commands reach a node.
type Connection struct {
	Host     string // RPC address
	CertsDir string
	Insecure bool
	Dial     rpc.DialFunc // how to connect without TLS; TCP if nil
}

// callTimeout bounds a command's call.
const callTimeout = 30 * time.Second

func call[Request, Result any](ctx context.Context, c Connection, name string, request *Request) (*Result, error) {
	dial := orTCP(c.Dial)
	if c.CertsDir != "" {
		if c.Insecure {
			return nil, errors.New("--insecure and --certs-dir exclude each other")
		}
		set, err := certs.LoadAdministrator(c.CertsDir)
		if err != nil {
			return nil, hint(err, "--certs-dir needs the administrator's certificate: cairn cert client postgres")
		}
		dial = dialTLS(set.ForCommand)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	dialer := rpc.NewDialer(dial)
	defer dialer.Close()
	result, err := rpc.Call[Request, Result](ctx, dialer, c.Host, name, request)
	if err == nil {
		return result, nil
	}
	if _, ok := errors.AsType[*rpc.RemoteError](err); ok {
		return nil, err
	}
	return nil, hint(fmt.Errorf("no answer from a node at %s: %w", c.Host, err),
		"--host is a node's RPC address (its --rpc), not the one for Postgres clients; with TLS --certs-dir is needed")
}

// Init makes the node the first of a new cluster and returns the cluster's id.
func (c Connection) Init(ctx context.Context) (string, error) {
	r, err := call[initRequest, initResponse](ctx, c, callInit, &initRequest{})
	if err != nil {
		return "", err
	}
	return r.ClusterID, nil
}

// Nodes returns the nodes of the cluster as the node knows them.
func (c Connection) Nodes(ctx context.Context) ([]cluster.Status, error) {
	r, err := call[nodesRequest, nodesResponse](ctx, c, callNodes, &nodesRequest{})
	if err != nil {
		return nil, err
	}
	return r.Nodes, nil
}

// Drain begins the drain of a node, or asks how far it is: of the one that is
// connected to if id is 0. timeout bounds how long its clients may take.
func (c Connection) Drain(ctx context.Context, id kvpb.NodeID, timeout time.Duration) (*DrainStatus, error) {
	return call[drainRequest, DrainStatus](ctx, c, callDrain, &drainRequest{Node: id, Timeout: timeout})
}

// Decommission begins to move all that nodes hold to others, or shows how far
// that is. Nodes that are decommissioned already stay so.
func (c Connection) Decommission(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, beginDecommission, ids)
}

// EndDecommission ends the membership of nodes that have no replicas any more; if
// one still has some it changes nothing.
func (c Connection) EndDecommission(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, endDecommission, ids)
}

// Recommission lets nodes stay that are being decommissioned.
func (c Connection) Recommission(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, recommission, ids)
}

// Members shows what the cluster has decided about nodes.
func (c Connection) Members(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, showMembership, ids)
}

func (c Connection) membership(ctx context.Context, action string, ids []kvpb.NodeID) ([]MemberStatus, error) {
	r, err := call[membershipRequest, membershipResponse](ctx, c, callMembership,
		&membershipRequest{Action: action, Nodes: ids})
	if err != nil {
		return nil, err
	}
	return r.Nodes, nil
}

// Settings returns the cluster's settings, after changing the one that is named,
// if any.
func (c Connection) Settings(ctx context.Context, name, value string) ([]Setting, error) {
	r, err := call[settingsRequest, settingsResponse](ctx, c, callSettings, &settingsRequest{Name: name, Value: value})
	if err != nil {
		return nil, err
	}
	return r.Settings, nil
}

// Upgrade returns how far the cluster's upgrade is.
func (c Connection) Upgrade(ctx context.Context) (*UpgradeStatus, error) {
	return call[upgradeRequest, UpgradeStatus](ctx, c, callUpgrade, &upgradeRequest{})
}
