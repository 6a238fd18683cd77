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
	"github.com/cairndb/cairn/sql/catalog"
)

// These are the names of the RPCs that nodes and the cairn command send to a node.
const (
	callInit     = "Init"
	callVote     = "Vote"
	callJoin     = "Join"
	callExchange = "Exchange"
	callNodes    = "Nodes"
	callRetire   = "Retire"
	callToken    = "Token"
	callRewrite  = "Rewrite"
	callScrub    = "Scrub"

	callStopping   = "Stopping"
	callDrain      = "Drain"
	callDismiss    = "Dismiss"
	callMembership = "Membership"
	callSettings   = "Settings"
	callUpgrade    = "Upgrade"
	callFreeSpace  = "FreeSpace"
	callTask       = "Task"
	callSessions   = "Sessions"
	callStage      = "Stage"
	callReplicas   = "Replicas"
	callCharts     = "Charts"
	callDiagnose   = "Diagnose"
	callReport     = "Report"
	callRecover    = "Recover"
	callRecovered  = "Recovered"
)

type initRequest struct {
	Initial catalog.Initial `json:"initial,omitzero"`
}

type initResponse struct {
	ClusterID string `json:"clusterId"`
}

// joinRequest asks a member of the cluster to assign node and store IDs to a new node.
type joinRequest struct {
	RPCAddress string `json:"rpcAddress"`
	// Binary describes the new node's binary.
	Binary version.Binary `json:"binary"`
	// MaxOffset is 0 if the node has release 0.1.0.
	MaxOffset time.Duration `json:"maxOffset,omitempty"`
}

type joinResponse struct {
	ClusterID string       `json:"clusterId"`
	Node      kvpb.NodeID  `json:"node"`
	Store     kvpb.StoreID `json:"store"`
	// Version is the cluster version.
	Version version.Version `json:"version,omitempty"`
	// Refused explains why the node cannot join. If it is set, the IDs are empty.
	Refused *cluster.RefusedError `json:"refused,omitempty"`
}

type nodesRequest struct{}

type nodesResponse struct {
	Nodes []cluster.Status `json:"nodes"`
	// Self is the answering node, and Members is its memberAddresses.
	Self    kvpb.NodeID            `json:"self,omitempty"`
	Members map[kvpb.NodeID]string `json:"members,omitempty"`
}

// Connection holds the parameters with which the cairn command connects to a node. Its methods are the client side of
// the administrative RPCs.
type Connection struct {
	Host     string // RPC address
	CertsDir string
	Insecure bool
	Dial     rpc.DialFunc // opens connections without TLS; nil means TCP
}

// callTimeout limits each administrative RPC.
const callTimeout = 30 * time.Second

func call[Request, Result any](ctx context.Context, c Connection, name string, request *Request) (*Result, error) {
	dial := orTCP(c.Dial)
	if c.CertsDir != "" {
		if c.Insecure {
			return nil, errors.New("--insecure and --certs-dir cannot be used together")
		}
		set, err := certs.LoadAdministrator(c.CertsDir)
		if err != nil {
			return nil, hint(err, "--certs-dir needs the administrator's certificate: cairn cert client postgres")
		}
		dial = dialTLS(new(certs.Connections), set.ForCommand)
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
		"--host must be a node's RPC address (its --rpc), not its SQL address; a secure cluster needs --certs-dir")
}

// Init initializes a new cluster on the node and returns the cluster ID.
func (c Connection) Init(ctx context.Context, initial catalog.Initial) (string, error) {
	r, err := call[initRequest, initResponse](ctx, c, callInit, &initRequest{initial})
	if err != nil {
		return "", err
	}
	return r.ClusterID, nil
}

// Nodes returns the cluster's nodes as the connected node sees them.
func (c Connection) Nodes(ctx context.Context) ([]cluster.Status, error) {
	r, err := call[nodesRequest, nodesResponse](ctx, c, callNodes, &nodesRequest{})
	if err != nil {
		return nil, err
	}
	return r.Nodes, nil
}

// Drain starts draining a node, if it is not draining yet, and returns the progress. An id of 0 means the connected
// node. timeout limits how long the node waits for its clients.
func (c Connection) Drain(ctx context.Context, id kvpb.NodeID, timeout time.Duration) (*DrainStatus, error) {
	return call[drainRequest, DrainStatus](ctx, c, callDrain, &drainRequest{Node: id, Timeout: timeout})
}

// Decommission verifies the stores of the other nodes, starts decommissioning nodes and returns their progress. It is
// idempotent.
func (c Connection) Decommission(ctx context.Context, ids []kvpb.NodeID, report ScrubProgress) ([]MemberStatus, error) {
	if err := c.scrubRemaining(ctx, ids, report); err != nil {
		return nil, err
	}
	return c.membership(ctx, beginDecommission, ids)
}

// EndDecommission marks nodes as decommissioned. It changes nothing if any of them still has replicas.
func (c Connection) EndDecommission(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, endDecommission, ids)
}

// Recommission cancels the decommissioning of nodes.
func (c Connection) Recommission(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	return c.membership(ctx, recommission, ids)
}

// Members returns the membership and the replica count of nodes.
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

// Settings returns the cluster settings. If name is not empty, it first sets that setting to value.
func (c Connection) Settings(ctx context.Context, name, value string) ([]Setting, error) {
	r, err := call[settingsRequest, settingsResponse](ctx, c, callSettings, &settingsRequest{Name: name, Value: value})
	if err != nil {
		return nil, err
	}
	return r.Settings, nil
}

// Upgrade returns the status of the cluster's upgrade.
func (c Connection) Upgrade(ctx context.Context) (*UpgradeStatus, error) {
	return call[upgradeRequest, UpgradeStatus](ctx, c, callUpgrade, &upgradeRequest{})
}
