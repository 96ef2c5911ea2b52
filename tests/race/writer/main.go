// The race's client. It runs in a pod, and writes a new key every 50 ms with etcd's own library, without retries of its own.
//
//	POST /connect  {"endpoint": URL, "member": decimal ID}: connects to that member, and starts a new record
//	POST /report   the record as JSON, with the number of acknowledged keys that etcd does not have
//
// Times are seconds since the epoch. The pods of a lab share one clock, so they can be compared with any log.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/grpclog"
)

const (
	pause        = 50 * time.Millisecond
	writeTimeout = 2 * time.Second
	prefix       = "/race/"
)

type write struct {
	Began  float64 `json:"began"`
	Ended  float64 `json:"ended"`
	Member string  `json:"member,omitempty"` // the only sign of which pod the Service chose
	Term   uint64  `json:"term,omitempty"`
	Error  string  `json:"error,omitempty"`
}

type event struct {
	At   float64 `json:"at"`
	Text string  `json:"text"`
}

func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

// An eventLog collects gRPC's log, which has each change of a connection's state with its cause.
type eventLog struct {
	sync.Mutex
	events []event
}

func (l *eventLog) Write(line []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	l.events = append(l.events, event{now(), strings.Join(strings.Fields(string(line)), " ")})
	return len(line), nil
}

func (l *eventLog) take() []event {
	l.Lock()
	defer l.Unlock()
	taken := l.events
	l.events = nil
	return append([]event{}, taken...)
}

// dial logs how long the TCP handshake took, which tells a lost SYN from a refused connection.
func (l *eventLog) dial(ctx context.Context, address string) (net.Conn, error) {
	began := time.Now()
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		fmt.Fprintf(l, "dial %s failed after %v: %v", address, time.Since(began), err)
		return nil, err
	}
	fmt.Fprintf(l, "dial %s from %s took %v", address, connection.LocalAddr(), time.Since(began))
	return connection, nil
}

type writer struct {
	log eventLog

	sync.Mutex   // held during a write, so that a report includes the write in flight
	client       *clientv3.Client
	writes       []write
	acknowledged []string
}

// A Service picks a pod for each connection, so this connects until it reaches the wanted member.
func (w *writer) clientOf(endpoint, member string) (*clientv3.Client, error) {
	config := clientv3.Config{
		Endpoints: []string{endpoint}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithContextDialer(w.log.dial)},
		DialTimeout: 5 * time.Second, DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 3 * time.Second,
	}
	for until := time.Now().Add(30 * time.Second); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		client, err := clientv3.New(config)
		if err != nil {
			continue // the Service may have no endpoint yet
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		response, err := client.Get(ctx, "a")
		cancel()
		if err == nil && fmt.Sprint(response.Header.MemberId) == member {
			return client, nil
		}
		client.Close()
	}
	return nil, fmt.Errorf("%s never led to member %s", endpoint, member)
}

func (w *writer) connect(body io.Reader) (any, error) {
	var request struct{ Endpoint, Member string }
	if err := json.NewDecoder(body).Decode(&request); err != nil {
		return nil, err
	}
	client, err := w.clientOf(request.Endpoint, request.Member)
	if err != nil {
		return nil, err
	}
	w.Lock()
	defer w.Unlock()
	if w.client != nil {
		w.client.Close()
	}
	w.client, w.writes = client, []write{}
	w.log.take()
	return struct{}{}, nil
}

// report counts a lost key once, so that the counts of several reports add up.
func (w *writer) report(io.Reader) (any, error) {
	w.Lock()
	defer w.Unlock()
	if w.client == nil {
		return nil, fmt.Errorf("not connected")
	}
	until := now()
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	response, err := w.client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, fmt.Errorf("cannot read the keys back: %w", err)
	}
	stored := map[string]bool{}
	for _, pair := range response.Kvs {
		stored[string(pair.Key)] = true
	}
	var kept []string
	for _, key := range w.acknowledged {
		if stored[key] {
			kept = append(kept, key)
		}
	}
	lost := len(w.acknowledged) - len(kept)
	w.acknowledged = kept
	return map[string]any{"until": until, "lost": lost, "writes": w.writes, "events": w.log.take()}, nil
}

func (w *writer) put(key string) {
	w.Lock()
	defer w.Unlock()
	if w.client == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	record := write{Began: now()}
	response, err := w.client.Put(ctx, key, "x")
	record.Ended = now()
	if err == nil {
		record.Member, record.Term = fmt.Sprint(response.Header.MemberId), response.Header.RaftTerm
		w.acknowledged = append(w.acknowledged, key)
	} else {
		record.Error = err.Error()
	}
	w.writes = append(w.writes, record)
}

func handle(path string, answer func(io.Reader) (any, error)) {
	http.HandleFunc(path, func(response http.ResponseWriter, request *http.Request) {
		result, err := answer(request.Body)
		if err != nil {
			http.Error(response, err.Error(), http.StatusInternalServerError)
			return
		}
		json.NewEncoder(response).Encode(result)
	})
}

func main() {
	w := &writer{}
	// Warnings and errors also go to the first writer. Verbosity 2 adds why a transport was closed.
	grpclog.SetLoggerV2(grpclog.NewLoggerV2WithVerbosity(&w.log, io.Discard, io.Discard, 2))
	handle("/connect", w.connect)
	handle("/report", w.report)
	go func() { log.Fatal(http.ListenAndServe(":8080", nil)) }()
	for number := 0; ; number++ {
		time.Sleep(pause)
		w.put(fmt.Sprintf("%s%08d", prefix, number))
	}
}
