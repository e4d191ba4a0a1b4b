// SPDX-License-Identifier: Apache-2.0
// Run it with `go test`, with `cairn` in PATH.
package failover

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// local runs `cairn local` on the cluster in directory, and returns the bootstrap addresses.
func local(t *testing.T, directory string, arguments ...string) []string {
	command := exec.Command("cairn", append([]string{"local"}, append(arguments, "--directory", directory, "--json")...)...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	var status struct{ Bootstrap string }
	if err != nil || json.Unmarshal(output, &status) != nil {
		t.Fatal("cairn local", arguments, "failed:", err)
	}
	return strings.Split(status.Bootstrap, ",")
}

func TestSurvivesTheLossOfABroker(t *testing.T) {
	directory := t.TempDir()
	brokers := local(t, directory, "start", "--brokers=3", "--port=0", "--owner="+strconv.Itoa(os.Getpid()))
	t.Cleanup(func() { local(t, directory, "kill", "--all") })
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("orders"),
		kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	for _, value := range []string{"before", "after"} {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if records := client.PollFetches(ctx).Records(); len(records) != 1 || string(records[0].Value) != value {
			t.Fatal("expected", value, "but got", records)
		}
		local(t, directory, "kill", "1")
	}
}
