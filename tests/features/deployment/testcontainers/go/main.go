// SPDX-License-Identifier: Apache-2.0
// Testcontainers for Go. ../../harnesses.py describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/testcontainers/testcontainers-go/wait"
	"github.com/twmb/franz-go/pkg/kgo"
)

func passRecord(ctx context.Context, container *kafka.KafkaContainer, reached func()) error {
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return err
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation())
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := producer.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr(); err != nil {
		return err
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup("test"), kgo.ConsumeTopics("greetings"))
	if err != nil {
		return err
	}
	defer consumer.Close()
	fetches := consumer.PollFetches(ctx)
	if records := fetches.Records(); len(records) != 1 || string(records[0].Value) != "hello" {
		return fmt.Errorf("read %v, errors %v", records, fetches.Errors())
	}
	reached()
	return nil
}

func runCase(ctx context.Context, image, name string, reached func()) (testcontainers.Container, error) {
	var options []testcontainers.ContainerCustomizer
	switch name {
	case "empty":
		container, err := testcontainers.Run(ctx, image, testcontainers.WithCmd("sh", "-c", "echo up; exec sleep 600"),
			testcontainers.WithExposedPorts("9092/tcp"), testcontainers.WithWaitStrategy(wait.ForLog("up")))
		reached()
		return container, err
	case "cluster-id":
		options = append(options, kafka.WithClusterID("my-cluster"))
	case "default":
	default:
		return nil, fmt.Errorf("no such case")
	}
	container, err := kafka.Run(ctx, image, options...)
	if err != nil {
		return container, err
	}
	return container, passRecord(ctx, container, reached)
}

func main() {
	for _, name := range os.Args[2:] {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		began := time.Now()
		var took time.Duration
		container, err := runCase(ctx, os.Args[1], name, func() { took = time.Since(began) })
		cancel()
		removal := testcontainers.TerminateContainer(container, testcontainers.StopTimeout(0))
		if err != nil || removal != nil {
			log.Fatalf("%s: %v; removal: %v", name, err, removal)
		}
		fmt.Printf("%s %.3f\n", name, took.Seconds())
	}
}
