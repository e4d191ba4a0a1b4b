// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// readToEnd reads committed records in a group, commits, and prints what python/read_to_end.py prints.
// franz-go has no position, so applications find the end of a transactional log by its control records.
// Usage: client BOOTSTRAP read SECONDS GROUP TOPIC...
func readToEnd(seconds, group string, topics []string) {
	limit, err := strconv.Atoi(seconds)
	must(err, "seconds")
	ctx := context.Background()
	admin := kadm.NewClient(client())
	defer admin.Close()
	starts, err := admin.ListStartOffsets(ctx, topics...)
	must(err, "start offsets")
	ends, err := admin.ListEndOffsets(ctx, topics...)
	must(err, "end offsets")
	commits, err := admin.FetchOffsets(ctx, group)
	must(err, "committed offsets")
	positions := map[string]int64{}
	name := func(topic string, partition int32) string { return fmt.Sprint(topic, " ", partition) }
	starts.Each(func(start kadm.ListedOffset) {
		commit, _ := commits.Lookup(start.Topic, start.Partition)
		positions[name(start.Topic, start.Partition)] = max(start.Offset, commit.At)
	})
	isBehind := func() (behind bool) {
		ends.Each(func(end kadm.ListedOffset) { behind = behind || positions[name(end.Topic, end.Partition)] < end.Offset })
		return behind
	}
	consumer := client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(200*time.Millisecond))
	defer consumer.Close()
	reading, cancel := context.WithTimeout(ctx, time.Duration(limit)*time.Second)
	defer cancel()
	for isBehind() && reading.Err() == nil {
		consumer.PollFetches(reading).EachRecord(func(record *kgo.Record) {
			where := name(record.Topic, record.Partition)
			positions[where] = record.Offset + 1
			if !record.Attrs.IsControl() {
				fmt.Printf("record %s %d %d %q %q %v\n", where, record.Offset, record.Timestamp.UnixMilli(), record.Key, record.Value, record.Value == nil)
			}
		})
	}
	must(consumer.CommitUncommittedOffsets(ctx), "commit")
	commits, err = admin.FetchOffsets(ctx, group)
	must(err, "committed offsets")
	ends.Each(func(end kadm.ListedOffset) {
		start, _ := starts.Lookup(end.Topic, end.Partition)
		commit, _ := commits.Lookup(end.Topic, end.Partition)
		where := name(end.Topic, end.Partition)
		fmt.Println("offsets", where, start.Offset, positions[where], commit.At, end.Offset)
	})
}
