// writer URL MEMBER_ID TLS_DIR PASSWORD connects through URL, a Service, to the member with that decimal ID. It prints "connected", and
// writes every 50 ms with etcd's client until its input ends. It adds no retries to the client's own. Then it prints a JSON summary.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const pause, timeout = 50 * time.Millisecond, 10 * time.Second

func put(client *clientv3.Client) (*clientv3.PutResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return client.Put(ctx, "writer", "x")
}

// The Service picks a member for each connection.
func connect(config clientv3.Config, member string) *clientv3.Client {
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(pause) {
		client, err := clientv3.New(config)
		if err != nil {
			log.Print(err)
			continue
		}
		if response, err := put(client); err == nil && fmt.Sprint(response.Header.MemberId) == member {
			return client
		}
		client.Close()
	}
	log.Fatalf("the Service never led to member %s", member)
	return nil
}

func main() {
	url, member, folder, password := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	files := transport.TLSInfo{CertFile: folder + "/writer.crt", KeyFile: folder + "/writer.key", TrustedCAFile: folder + "/ca.crt"}
	tls, err := files.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	config := clientv3.Config{Endpoints: []string{url}, TLS: tls, Username: "root", Password: password, DialTimeout: timeout, Logger: zap.NewNop()}
	config.DialOptions = []grpc.DialOption{grpc.WithAuthority("localhost")} // the certificate lacks the address of the Service
	client := connect(config, member)
	fmt.Println("connected")

	running, stop := context.WithCancel(context.Background())
	go func() {
		io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	writes, errors := 0, []string{}
	for ; running.Err() == nil; time.Sleep(pause) {
		writes++
		if _, err := put(client); err != nil {
			errors = append(errors, err.Error())
		}
	}
	json.NewEncoder(os.Stdout).Encode(map[string]any{"writes": writes, "errors": errors})
}
