// SPDX-License-Identifier: Apache-2.0

// A transactional producer whose epoch the coordinator bumped without its knowledge. franz-go recovers by sending
// InitProducerId with the previous epoch, and stops for good if the response is PRODUCER_FENCED.
// Usage: client BOOTSTRAP recover timeout|lost-commit
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

const endTxnKey = 26

// lossyConnection fails instead of delivering the response to EndTxn while `lose` is set.
type lossyConnection struct {
	net.Conn
	lose, sentEndTxn *atomic.Bool
}

func (connection lossyConnection) Write(request []byte) (int, error) {
	connection.sentEndTxn.Store(len(request) >= 6 && binary.BigEndian.Uint16(request[4:]) == endTxnKey)
	return connection.Conn.Write(request)
}

func (connection lossyConnection) Read(response []byte) (int, error) {
	size, err := connection.Conn.Read(response)
	if connection.sentEndTxn.Load() && connection.lose.Load() {
		return 0, io.ErrUnexpectedEOF
	}
	return size, err
}

func awaitTransactionState(ctx context.Context, admin *kadm.Client, id, state string) {
	ask(ctx, "state "+state, nil, func() error {
		described, err := admin.DescribeTransactions(ctx, id)
		if err == nil && described[id].State != state {
			err = fmt.Errorf("the state is %s", described[id].State)
		}
		return err
	})
}

func beginAndProduce(ctx context.Context, producer *kgo.Client, value string) {
	must(producer.BeginTransaction(), "begin the transaction for "+value)
	must(producer.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr(), "produce "+value)
}

// afterTimeout uses Kafka 3.9's requests: with newer ones franz-go treats an expired transaction as fatal by itself.
func afterTimeout(ctx context.Context, admin *kadm.Client, name string) *kgo.Client {
	producer := client(kgo.TransactionalID(name), kgo.DefaultProduceTopic(name), kgo.TransactionTimeout(3*time.Second),
		kgo.MaxVersions(kversion.V3_9_0()))
	beginAndProduce(ctx, producer, "expired")
	awaitTransactionState(ctx, admin, name, "CompleteAbort")
	err := producer.ProduceSync(ctx, kgo.StringRecord("late")).FirstErr()
	expect(err == kerr.InvalidProducerEpoch, "a record for the expired transaction: %v", err)
	return producer
}

func afterLostCommit(ctx context.Context, admin *kadm.Client, name string) *kgo.Client {
	var lose atomic.Bool
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return lossyConnection{connection, &lose, new(atomic.Bool)}, nil
	}
	producer := client(kgo.TransactionalID(name), kgo.DefaultProduceTopic(name), kgo.Dialer(dial),
		kgo.RetryTimeoutFn(func(key int16) time.Duration {
			if key == endTxnKey {
				return time.Millisecond
			}
			return time.Minute
		}))
	beginAndProduce(ctx, producer, "unconfirmed")
	lose.Store(true)
	expect(producer.EndTransaction(ctx, kgo.TryCommit) != nil, "the response to the commit was delivered")
	lose.Store(false)
	awaitTransactionState(ctx, admin, name, "CompleteCommit")
	return producer
}

func recoverProducer(ctx context.Context, admin *kadm.Client, fault string) {
	name := fmt.Sprintf("go-%s-%d", fault, time.Now().UnixNano())
	_, err := admin.CreateTopic(ctx, 1, -1, nil, name)
	must(err, "create topic")
	provoke, committed := afterTimeout, []string{"next"}
	if fault == "lost-commit" {
		provoke, committed = afterLostCommit, []string{"unconfirmed", "next"}
	}
	producer := provoke(ctx, admin, name)
	defer producer.Close()
	must(producer.EndTransaction(ctx, kgo.TryAbort), "abort")
	beginAndProduce(ctx, producer, "next")
	must(producer.EndTransaction(ctx, kgo.TryCommit), "commit")

	consumer := client(kgo.ConsumeTopics(name), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	var values []string
	for !slices.Contains(values, "next") {
		fetches := consumer.PollFetches(ctx)
		must(fetches.Err0(), "poll")
		fetches.EachRecord(func(record *kgo.Record) { values = append(values, string(record.Value)) })
	}
	expect(slices.Equal(values, committed), "the committed records are %v", values)
	fmt.Println("ok a transactional producer recovers:", fault)
}
