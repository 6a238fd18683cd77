package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/cairndb/cairn/sql/pgerror"
)

// bucket is a Store in S3-compatible storage.
type bucket struct {
	client    *minio.Client
	transport *http.Transport
	name      string
	prefix    string // empty, or ending with a slash
}

var bucketParameters = []string{"endpoint", "region", "access_key_id", "secret_access_key", "session_token"}

// transferTimeout ends the transfer of a file that has stalled.
const transferTimeout = 10 * time.Minute

func openBucket(u *url.URL) (Store, error) {
	// Secret keys often contain a plus sign, which must not become a space.
	query, err := url.ParseQuery(strings.ReplaceAll(u.RawQuery, "+", "%2B"))
	if err != nil {
		return nil, invalid("Its parameters are malformed.")
	}
	for name := range query {
		if !slices.Contains(bucketParameters, name) {
			return nil, invalid("The only parameters are %s.", strings.Join(bucketParameters, ", "))
		}
	}
	if err := s3utils.CheckValidBucketName(u.Host); err != nil {
		return nil, invalid("%v.", err)
	}
	if query.Has("access_key_id") != query.Has("secret_access_key") {
		return nil, invalid("access_key_id and secret_access_key must be given together.")
	}
	endpoint, err := url.Parse(cmp.Or(query.Get("endpoint"), "https://s3.amazonaws.com"))
	if err != nil || (endpoint.Scheme != "http" && endpoint.Scheme != "https") || len(endpoint.Path) > 1 {
		return nil, invalid("The endpoint must have the form https://host:port or http://host:port.")
	}
	b := &bucket{name: u.Host, prefix: strings.TrimLeft(strings.TrimRight(u.Path, "/")+"/", "/")}
	secure := endpoint.Scheme == "https"
	if b.transport, err = minio.DefaultTransport(secure); err != nil {
		return nil, err
	}
	b.client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: credentialsOf(query), Secure: secure, Region: query.Get("region"), Transport: b.transport, MaxRetries: 4,
	})
	if err != nil {
		return nil, invalid("%v", err)
	}
	return b, nil
}

// credentialsOf returns the credentials in the URL, or else those of the node's environment. The role of the machine
// is used only with AWS itself, so that its token is not sent to another endpoint.
func credentialsOf(query url.Values) *credentials.Credentials {
	if query.Has("access_key_id") {
		return credentials.NewStaticV4(query.Get("access_key_id"), query.Get("secret_access_key"),
			query.Get("session_token"))
	}
	providers := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	if !query.Has("endpoint") {
		providers = append(providers, &credentials.IAM{})
	}
	return credentials.NewChainCredentials(providers)
}

func (b *bucket) String() string { return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix, "/") }

func (b *bucket) Close() { b.transport.CloseIdleConnections() }

func (b *bucket) Parent() (_ Store, name string) {
	parent := *b
	parent.prefix, name = path.Split(strings.TrimSuffix(b.prefix, "/"))
	return &parent, name
}

func (b *bucket) Put(ctx context.Context, name string, data []byte) error {
	limited, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	_, err := b.client.PutObject(limited, b.name, b.prefix+name, bytes.NewReader(data), int64(len(data)),
		minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, DisableContentSha256: true})
	return b.failure(ctx, "write", name, err)
}

func (b *bucket) Read(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	limited, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	var options minio.GetObjectOptions
	if err := options.SetRange(offset, offset+length-1); err != nil {
		return nil, b.failure(ctx, "read", name, err)
	}
	body, info, _, err := minio.Core{Client: b.client}.GetObject(limited, b.name, b.prefix+name, options)
	if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
		return nil, nil
	} else if err != nil {
		return nil, b.failure(ctx, "read", name, err)
	}
	defer body.Close()
	data := bytes.NewBuffer(make([]byte, 0, min(length, max(info.Size, 0))+bytes.MinRead))
	_, err = data.ReadFrom(http.MaxBytesReader(nil, body, length))
	return data.Bytes(), b.failure(ctx, "read", name, err)
}

func (b *bucket) List(ctx context.Context, directory string) (entries []Entry, _ error) {
	prefix := b.prefix
	if directory != "" {
		prefix += directory + "/"
	}
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, b.failure(ctx, "list", directory, object.Err)
		}
		if name, isDirectory := strings.CutSuffix(strings.TrimPrefix(object.Key, prefix), "/"); name != "" {
			entries = append(entries, Entry{Name: name, Size: object.Size, IsDirectory: isDirectory})
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries, ctx.Err()
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	err := b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	return b.failure(ctx, "delete", name, err)
}

func (b *bucket) failure(ctx context.Context, verb, name string, err error) error {
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	e := pgerror.Newf(pgerror.SystemError, "could not %s %s/%s: %v", verb, b, name, err)
	switch response := minio.ToErrorResponse(err); {
	case response.Code == minio.NoSuchKey:
		e.Code = pgerror.UndefinedFile
	case response.StatusCode == http.StatusForbidden:
		e.Code = pgerror.InsufficientPrivilege
		e.Hint = "Pass access_key_id and secret_access_key in the URL, or set AWS_ACCESS_KEY_ID and " +
			"AWS_SECRET_ACCESS_KEY in the environment of every node."
	case response.StatusCode == http.StatusNotFound || response.StatusCode == http.StatusBadRequest:
		e.Code = pgerror.IOError
	}
	return e
}
