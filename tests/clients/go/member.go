// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os/signal"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

// printAsMember prints the values that it reads in a group, until SIGTERM.
// Usage: client BOOTSTRAP member classic|consumer|share GROUP TOPIC
func printAsMember(protocol, group, topic string) {
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group)}
	if protocol == "share" {
		options[1] = kgo.ShareGroup(group)
	}
	if protocol == "consumer" {
		// franz-go enables KIP-848 by this value of the client's context.
		options = append(options, kgo.WithContext(context.WithValue(context.Background(), "opt_in_kafka_next_gen_balancer_beta", true)))
	}
	consumer := client(options...)
	defer consumer.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(record *kgo.Record) { fmt.Println(string(record.Value)) })
	}
}
