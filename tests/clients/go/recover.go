// SPDX-License-Identifier: Apache-2.0

// A transactional producer whose epoch the coordinator bumped without its knowledge. After a lost commit, franz-go sends the
// commit again, and after a timeout it stops. Other clients recover from both by sending InitProducerId with the previous epoch.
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
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const endTxnKey = 26

// lossyConnection fails instead of delivering one response to EndTxn after `lose` is set.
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
	if connection.sentEndTxn.Load() && connection.lose.Swap(false) {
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

func initWithPreviousEpoch(ctx context.Context, producer *kgo.Client, name string, id int64, epoch int16) {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &name, 60_000
	request.ProducerID, request.ProducerEpoch = id, epoch
	response, err := request.RequestWith(ctx, producer)
	must(err, "send InitProducerId")
	must(kerr.ErrorForCode(response.ErrorCode), "InitProducerId with the previous epoch")
	expect(response.ProducerID == id && response.ProducerEpoch > epoch, "InitProducerId returned %+v", response)
}

// afterTimeout returns a new producer. The first one uses Kafka 3.9's requests, with which it asks the coordinator before it stops.
func afterTimeout(ctx context.Context, admin *kadm.Client, name string) *kgo.Client {
	producer := client(kgo.TransactionalID(name), kgo.DefaultProduceTopic(name), kgo.TransactionTimeout(3*time.Second),
		kgo.MaxVersions(kversion.V3_9_0()))
	defer producer.Close()
	beginAndProduce(ctx, producer, "expired")
	id, epoch, err := producer.ProducerID(ctx)
	must(err, "get the producer ID")
	awaitTransactionState(ctx, admin, name, "CompleteAbort")
	err = producer.ProduceSync(ctx, kgo.StringRecord("late")).FirstErr()
	expect(err == kerr.InvalidProducerEpoch, "a record for the expired transaction: %v", err)
	err = producer.EndTransaction(ctx, kgo.TryAbort)
	expect(err == kerr.ProducerFenced, "the abort of the expired transaction: %v", err)
	initWithPreviousEpoch(ctx, producer, name, id, epoch)
	return client(kgo.TransactionalID(name), kgo.DefaultProduceTopic(name))
}

// afterLostCommit returns the same producer. InitProducerId with the previous epoch counts as a retry, so it must not fence it.
func afterLostCommit(ctx context.Context, admin *kadm.Client, name string) *kgo.Client {
	var lose atomic.Bool
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return lossyConnection{connection, &lose, new(atomic.Bool)}, nil
	}
	producer := client(kgo.TransactionalID(name), kgo.DefaultProduceTopic(name), kgo.Dialer(dial))
	beginAndProduce(ctx, producer, "unconfirmed")
	id, epoch, err := producer.ProducerID(ctx)
	must(err, "get the producer ID")
	lose.Store(true)
	must(producer.EndTransaction(ctx, kgo.TryCommit), "the commit whose first response is lost")
	expect(!lose.Load(), "the first response to the commit was delivered")
	awaitTransactionState(ctx, admin, name, "CompleteCommit")
	initWithPreviousEpoch(ctx, producer, name, id, epoch)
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
