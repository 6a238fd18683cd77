package changefeed

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// kafkaSink writes each table to a topic, and chooses a row's partition by its key as Kafka's Java client does. The
// client is idempotent and retries without a limit, so the order within a partition holds.
type kafkaSink struct {
	client       *kgo.Client
	host, prefix string
	tombstones   bool
	// group is the consumer group that holds the marks of the feed. It has no members.
	group   string
	report  func(error)
	failure atomic.Pointer[error] // the first error of a record

	// table and topic cache the last result of topicOf.
	table *rowfeed.Table
	topic string
}

// maxRecordBytes limits a message. A broker refuses one above its message.max.bytes, which is 1 MiB by default.
const maxRecordBytes = 64 << 20

func newKafkaSink(u *url.URL, r *Request, dial dialFunc, report func(error)) (sink, error) {
	q := u.Query()
	k := &kafkaSink{host: u.Host, prefix: q.Get("topic_prefix"), tombstones: r.Envelope == Debezium, report: report}
	k.group = "cairn-changefeed-" + FormatTimestamp(r.Start)
	limit, err := strconv.Atoi(cmp.Or(q.Get("max_message_bytes"), "1000000"))
	if err != nil || limit < 1024 || limit > maxRecordBytes {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "max_message_bytes must be between 1024 and %d",
			maxRecordBytes)
	}
	for name := range q {
		if !slices.Contains([]string{"broker", "topic_prefix", "tls", "sasl", "max_message_bytes"}, name) {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "the Kafka sink has no parameter %q", name).
				WithHint("Its parameters are broker, topic_prefix, tls, sasl and max_message_bytes.")
		}
	}
	if strings.Trim(u.Path, "/") != "" || invalidInTopic.MatchString(k.prefix) {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "the URL of the Kafka sink is not valid").
			WithHint("It has no path, and topic_prefix may contain only letters, digits, '.', '_' and '-'.")
	}
	options, err := kafkaSecurity(u, dial)
	if err != nil {
		return nil, err
	}
	versions := kversion.Stable() // Later versions of these requests identify topics only by their IDs.
	versions.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	k.client, err = kgo.NewClient(append(options,
		kgo.SeedBrokers(append(q["broker"], u.Host)...), kgo.ClientID("cairn"), kgo.WithHooks(k),
		kgo.AllowAutoTopicCreation(), kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(partitionOf)),
		kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(int32(limit)), kgo.MaxBufferedBytes(limit+4*batchBytes),
		kgo.MetadataMinAge(250*time.Millisecond), kgo.DisableClientMetrics(),
		kgo.StopProducerOnDataLossDetected(), kgo.MaxVersions(versions),
	)...)
	if err != nil {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "the Kafka sink is not valid: %v", err)
	}
	return k, nil
}

// kafkaSecurity returns the options for the parameters tls and sasl.
func kafkaSecurity(u *url.URL, dial dialFunc) (options []kgo.Opt, _ error) {
	user := u.User.Username()
	password, _ := u.User.Password()
	switch mechanism := u.Query().Get("sasl"); {
	case mechanism == "" && user == "":
	case mechanism == "plain":
		options = append(options, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	case mechanism == "scram-sha-256":
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism()))
	case mechanism == "scram-sha-512":
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	default:
		return nil, pgerror.New(pgerror.InvalidParameterValue, "sasl must be plain, scram-sha-256 or scram-sha-512")
	}
	encrypted, err := strconv.ParseBool(cmp.Or(u.Query().Get("tls"), "false"))
	if err != nil {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "tls must be true or false")
	}
	return append(options, kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil || !encrypted {
			return conn, err
		}
		host, _, _ := net.SplitHostPort(address)
		return tls.Client(conn, &tls.Config{ServerName: host}), nil
	})), nil
}

// partitionOf keeps the partition of a record without a key.
func partitionOf(topic string) func(*kgo.Record, int) int {
	byKey := kgo.StickyKeyPartitioner(nil).ForTopic(topic)
	return func(r *kgo.Record, partitions int) int {
		if r.Key == nil {
			return int(r.Partition)
		}
		return byKey.Partition(r, partitions)
	}
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (k *kafkaSink) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err != nil {
		k.report(fmt.Errorf("could not connect to the Kafka broker %s:%d: %w", broker.Host, broker.Port, err))
	}
}

var invalidInTopic = regexp.MustCompile(`[^a-zA-Z0-9._-]`)

func (k *kafkaSink) topicOf(t *rowfeed.Table) string {
	if t != k.table {
		k.table, k.topic = t, k.prefix+invalidInTopic.ReplaceAllString(t.Schema+"."+t.As.Name, "_")
	}
	return k.topic
}

func (k *kafkaSink) emit(ctx context.Context, m *message, tables []*rowfeed.Table) error {
	if m.change == nil {
		if m.table != nil {
			tables = []*rowfeed.Table{m.table}
		}
		return k.broadcast(ctx, bytes.Clone(m.value), tables)
	}
	both := slices.Concat(m.key, m.value)
	topic, key := k.topicOf(m.table), both[:len(m.key)]
	err := k.produce(ctx, &kgo.Record{Topic: topic, Key: key, Value: both[len(key):]})
	if err == nil && k.tombstones && m.change.Op == rowfeed.Delete {
		return k.produce(ctx, &kgo.Record{Topic: topic, Key: key})
	}
	return err
}

// produce waits while the client's buffer is full.
func (k *kafkaSink) produce(ctx context.Context, r *kgo.Record) error {
	if err := cmp.Or(k.failed(), ctx.Err()); err != nil {
		return err
	}
	k.client.Produce(ctx, r, k.finish)
	return nil
}

func (k *kafkaSink) finish(r *kgo.Record, err error) {
	if err != nil {
		failure := fmt.Errorf("could not write to the Kafka topic %s: %w", r.Topic, err)
		if errors.Is(err, kerr.MessageTooLarge) {
			failure = pgerror.New(pgerror.ProgramLimitExceeded, failure.Error()).
				WithHint("Raise message.max.bytes on the brokers and max_message_bytes in the URL of the sink.")
		}
		k.failure.CompareAndSwap(nil, &failure)
	}
}

func (k *kafkaSink) failed() error {
	if err := k.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// broadcast writes a message to all partitions of the topics of some tables.
func (k *kafkaSink) broadcast(ctx context.Context, value []byte, tables []*rowfeed.Table) error {
	if len(tables) == 0 {
		return nil
	}
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = true
	for _, t := range tables {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: new(k.topicOf(t))})
	}
	var response *kmsg.MetadataResponse
	err := retry(ctx, k.report, func() (err error) {
		if response, err = request.RequestWith(ctx, k.client); err != nil {
			return fmt.Errorf("could not reach %s: %w", k, err)
		}
		for _, topic := range response.Topics {
			if err := kerr.ErrorForCode(topic.ErrorCode); err != nil && topic.Topic != nil {
				return fmt.Errorf("could not use the Kafka topic %s: %w", *topic.Topic, err)
			}
		}
		return nil
	})
	for i := 0; err == nil && i < len(response.Topics); i++ {
		for _, p := range response.Topics[i].Partitions {
			if err == nil {
				record := &kgo.Record{Topic: *response.Topics[i].Topic, Partition: p.Partition, Value: value}
				err = k.produce(ctx, record)
			}
		}
	}
	return err
}

func (k *kafkaSink) send(context.Context) error { return k.failed() }

func (k *kafkaSink) flush(ctx context.Context, _ hlc.Timestamp) error {
	if err := k.client.Flush(ctx); err != nil {
		return err
	}
	if err := k.failed(); err != nil {
		return err
	}
	k.report(nil)
	return nil
}

// writeMark commits an offset with the mark as its metadata. That needs a topic, so it does nothing before the first
// message.
func (k *kafkaSink) writeMark(ctx context.Context, h timeline.History) error {
	if k.topic == "" {
		return nil
	}
	if err := k.flush(ctx, hlc.Timestamp{}); err != nil { // The first message may create the topic.
		return err
	}
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Metadata = new(h.Last().String())
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = k.group
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: k.topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}},
	}
	return k.useGroup(ctx, func() error {
		response, err := request.RequestWith(ctx, k.client)
		if err != nil {
			return err
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
			}
		}
		return err
	})
}

func (k *kafkaSink) readMarks(ctx context.Context) (marks []timeline.Mark, _ error) {
	err := k.useGroup(ctx, func() error {
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = k.group
		response, err := request.RequestWith(ctx, k.client)
		if err != nil {
			return err
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				if m, ok := timeline.ParseMark(*cmp.Or(p.Metadata, new(""))); ok {
					marks = append(marks, m)
				}
			}
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
	return marks, err
}

// useGroup retries a request about the group. A feed whose user may only produce goes on without marks.
func (k *kafkaSink) useGroup(ctx context.Context, request func() error) error {
	return retry(ctx, k.report, func() error {
		err := request()
		for _, harmless := range []error{
			nil, kerr.GroupIDNotFound, kerr.UnknownTopicOrPartition, kerr.GroupAuthorizationFailed,
			kerr.TopicAuthorizationFailed,
		} {
			if errors.Is(err, harmless) {
				return nil
			}
		}
		return fmt.Errorf("could not use the consumer group %s of %s: %w", k.group, k, err)
	})
}

func (k *kafkaSink) close() { k.client.Close() }

func (k *kafkaSink) String() string { return "kafka://" + k.host }
