// go-client ENDPOINTS CA-FILE PASSWORD is one client of etcd's Go library, logged in as root, which lives until its input ends.
// It answers each line of input with "ok" or an error, and adds no retries to the library's own:
//
//	put        writes a key
//	watch      starts a watch that stays open, on the client's shared stream
//	new-watch  starts a watch on a stream of its own
//	event      writes a key, and waits until the last watch reports it
//	use URLS   changes the endpoints
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const key, timeout = "go-client", 20 * time.Second

type session struct {
	client *clientv3.Client
	events clientv3.WatchChan
}

func (s *session) watch(watcher clientv3.Watcher) error {
	events := watcher.Watch(context.Background(), key, clientv3.WithCreatedNotify())
	response, isOpen := <-events
	if err := response.Err(); err != nil || !isOpen {
		return fmt.Errorf("the watch was refused: %v", err)
	}
	s.events = events
	return nil
}

func (s *session) event(ctx context.Context) error {
	put, err := s.client.Put(ctx, key, "x")
	for err == nil {
		select {
		case response, isOpen := <-s.events:
			if err := response.Err(); err != nil || !isOpen {
				return fmt.Errorf("the watch has ended: %v", err)
			}
			if count := len(response.Events); count > 0 && response.Events[count-1].Kv.ModRevision >= put.Header.Revision {
				return nil
			}
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return err
}

func (s *session) run(words []string) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	switch words[0] {
	case "put":
		_, err = s.client.Put(ctx, key, "x")
	case "watch":
		err = s.watch(s.client)
	case "new-watch":
		err = s.watch(clientv3.NewWatcher(s.client))
	case "event":
		err = s.event(ctx)
	case "use":
		s.client.SetEndpoints(strings.Split(words[1], ",")...)
	default:
		err = fmt.Errorf("unknown command %s", words[0])
	}
	return err
}

func main() {
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[2]}.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ","), TLS: tls, Username: "root",
		Password: os.Args[3], DialTimeout: timeout, Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	s := session{client: client}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := s.run(strings.Fields(lines.Text())); err != nil {
			fmt.Println(err)
		} else {
			fmt.Println("ok")
		}
	}
}
