package jobs

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// The checkpoints of an operation are JSON values with names. They are stored apart from its record, which every node
// reads, in chunks of which the last one is shorter than chunkBytes:
//
//	/system/job-state/<job>/<name>/<number of the chunk>
const chunkBytes = 1 << 20

// StatePrefix returns the prefix of a job's checkpoints. A job that is not an operation manages these keys itself.
func StatePrefix(job int64) []byte { return keyIn(keys.JobStatePrefix, job) }

func chunkKey(job int64, name string, number int) []byte {
	prefix := keys.EncodeStringAscending(StatePrefix(job), name)
	return binary.BigEndian.AppendUint32(prefix, uint32(number))
}

// Store saves a checkpoint of an operation. It fails if the job has been interrupted. It is safe for concurrent use.
// The further writes, if any, commit together with the checkpoint.
func (j *Job) Store(ctx context.Context, name string, value any, writes ...kvpb.Request) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if len(body)%chunkBytes == 0 {
		body = append(body, ' ')
	}
	j.noteProgress()
	return j.registry.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		if err := j.change(ctx, t, func(stored *record) { stored.Failures = 0 }); err != nil {
			return err
		}
		for i, chunk := range slices.Collect(slices.Chunk(body, chunkBytes)) {
			put := kvpb.Request{Kind: kvpb.Put, Key: chunkKey(j.ID, name, i), Value: chunk}
			if _, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{put}}); err != nil {
				return err
			}
		}
		if len(writes) == 0 {
			return nil
		}
		_, err := t.Send(ctx, &txn.Batch{Requests: slices.Clone(writes)})
		return err
	})
}

// Reset deletes all checkpoints of an operation, so that it can start again. It fails if the job has been interrupted.
func (j *Job) Reset(ctx context.Context) error {
	j.done.Store(0)
	j.bytes.Store(0)
	return j.registry.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		if err := j.change(ctx, t, func(*record) {}); err != nil {
			return err
		}
		remove := kvpb.Request{Kind: kvpb.DeleteRange, Key: StatePrefix(j.ID), EndKey: StatePrefix(j.ID + 1)}
		_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{remove}})
		return err
	})
}

// Load reads a checkpoint into value, and reports whether there is one. It is safe for concurrent use.
func (j *Job) Load(ctx context.Context, name string, value any) (found bool, _ error) {
	return j.registry.Load(ctx, j.ID, name, value)
}

// Load is Job.Load for any operation that has not ended.
func (r *Registry) Load(ctx context.Context, job int64, name string, value any) (found bool, _ error) {
	var body []byte
	options := txn.Options{Name: "job", ReadOnly: true}
	err := r.config.DB.Run(ctx, options, func(ctx context.Context, t *txn.Txn) error {
		body = nil
		for i := 0; len(body) == i*chunkBytes; i++ {
			responses, err := t.Send(ctx,
				&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: chunkKey(job, name, i)}}})
			if err != nil {
				return err
			}
			body = append(body, responses[0].Value...)
		}
		return nil
	})
	if err != nil || body == nil {
		return false, err
	}
	return true, json.Unmarshal(body, value)
}

// Once returns the checkpoint with a name. If there is none yet, it stores the result of compute under that name.
func Once[T any](ctx context.Context, j *Job, name string, compute func() (T, error)) (value T, _ error) {
	if found, err := j.Load(ctx, name, &value); found || err != nil {
		return value, err
	}
	value, err := compute()
	if err != nil {
		return value, err
	}
	return value, j.Store(ctx, name, value)
}
