// SPDX-License-Identifier: Apache-2.0
// The form and the request of each change to a topic or a group.
import type { Config, Finding } from "../api/types";
import { h } from "../core/dom";
import { href, navigate } from "../core/router";
import {
  checkbox, field, input, integerInput, millisecondsOf, select, showField, textArea, timeInput,
} from "../ui/fields";
import type { Proposal } from "./confirm";

/** Emits an event that is named after the topic. */
export const produced = new EventTarget();

export function createTopic(): Proposal {
  const name = input("name", { required: true });
  const partitions = integerInput("partitions", { placeholder: "Broker default" });
  const replicas = integerInput("replication_factor", { placeholder: "Broker default" });
  const configs = textArea("configs", 3, "retention.ms=86400000");
  return {
    title: "Create topic",
    path: "topic/create",
    fields: [
      field("Name", name),
      h("div.row", {}, field("Partitions", partitions), field("Replication factor", replicas)),
      field("Configuration", configs, "One key=value per line."),
    ],
    body: () => ({
      name: name.value,
      partitions: optionalNumber(partitions),
      replication_factor: optionalNumber(replicas),
      configs: Object.fromEntries(pairs(configs).map(([key, text]) => [key.trim(), text.trim()])),
    }),
    done: () => navigate(href("topics", name.value)),
  };
}

export function configureTopic(name: string, config: Config): Proposal {
  const value = input("value", { value: config.value ?? "" });
  const restore = input("restore");
  restore.addEventListener("change", () => (value.disabled = restore.checked));
  return {
    title: "Change setting",
    path: "topic/configure",
    fields: [
      field(config.name, value, config.documentation),
      config.source === "topic" && checkbox("Restore the default", restore),
    ],
    body: () => ({ name, configs: { [config.name]: restore.checked ? null : value.value } }),
  };
}

export function deleteTopic(name: string): Proposal {
  return {
    title: "Delete topic",
    path: "topic/delete",
    body: () => ({ name }),
    warning: "The topic's records cannot be restored.",
    done: () => navigate(href("topics")),
  };
}

export function protectTopic(topic: string): Proposal {
  const name = input("name", { value: topic, required: true });
  return {
    title: "Protect topic",
    path: "topic/protect",
    fields: [field("Name", name, "A final * protects all topics with that prefix.")],
    body: () => ({ name: name.value }),
  };
}

export function unprotectTopic(entry: string): Proposal {
  return {
    title: "Unprotect topic",
    path: "topic/unprotect",
    body: () => ({ name: entry }),
    ...(entry.endsWith("*") && { warning: `This affects all topics that match ${entry}.` }),
  };
}

export function produceRecord(topic: string): Proposal {
  const key = input("key", { placeholder: "No key" });
  const partition = integerInput("partition", { placeholder: "Automatic" });
  const value = textArea("value", 6);
  const tombstone = input("tombstone");
  const headers = textArea("headers", 2);
  tombstone.addEventListener("change", () => (value.disabled = tombstone.checked));
  return {
    title: "Produce record",
    path: "record/produce",
    fields: [
      h("div.row", {}, field("Key", key), field("Partition", partition)),
      field("Value", value),
      checkbox("Null value (tombstone)", tombstone),
      field("Headers", headers, "One name=value per line."),
    ],
    body: () => ({
      topic,
      partition: optionalNumber(partition),
      key: key.value === "" ? null : key.value,
      value: tombstone.checked ? null : value.value,
      headers: pairs(headers).map(([name, text]) => ({ name, value: text })),
    }),
    done: () => produced.dispatchEvent(new Event(topic)),
  };
}

export function resetOffsets(id: string): Proposal {
  const to = select("to", {
    earliest: "Earliest offset", latest: "Latest offset", offset: "An offset", time: "A time",
  });
  const offset = integerInput("offset", { required: true });
  const time = timeInput("time");
  const topic = input("topic", { placeholder: "All topics with committed offsets" });
  const partition = integerInput("partition", { placeholder: "All" });
  const fields = [
    field("Reset to", to), field("Offset", offset), field("Time", time),
    h("div.row", {}, field("Topic", topic), field("Partition", partition)),
  ];
  const showTarget = () => {
    showField(offset, { visible: to.value === "offset" });
    showField(time, { visible: to.value === "time" });
  };
  to.addEventListener("change", showTarget);
  showTarget();
  return {
    title: "Reset offsets",
    path: "group/reset",
    fields,
    body: () => ({
      id,
      to: to.value,
      topic: topic.value || undefined,
      partition: optionalNumber(partition),
      at: { offset: offset.value, time: millisecondsOf(time) }[to.value],
    }),
  };
}

export function skipRecord(id: string, record: NonNullable<Finding["record"]>): Proposal {
  const { topic, partition, offset } = record;
  return {
    title: "Skip the record",
    path: "group/reset",
    body: () => ({ id, topic, partition, to: "offset", at: String(BigInt(offset) + 1n) }),
    warning: `The group will not process the record at offset ${offset} of ${topic}-${partition}. `
      + "The broker cannot tell whether that record is at fault, so skip it only if the "
      + "application's log names it.",
  };
}

export function deleteGroup(id: string): Proposal {
  return {
    title: "Delete group",
    path: "group/delete",
    body: () => ({ id }),
    warning: "A consumer that joins later starts from auto.offset.reset.",
    done: () => navigate(href("groups")),
  };
}

export function addPartitions(name: string): Proposal {
  const total = integerInput("partitions", { required: true });
  return {
    title: "Add partitions",
    path: "topic/partitions",
    fields: [field("New total number of partitions", total)],
    body: () => ({ name, partitions: optionalNumber(total) }),
    warning: "Partitions cannot be removed, and new records of a key may go to another partition.",
  };
}

export function electLeaders(topic?: string): Proposal {
  return { title: "Elect preferred leaders", path: "leaders/elect", body: () => ({ topic }) };
}

function optionalNumber(control: HTMLInputElement): number | undefined {
  return control.value === "" ? undefined : Number(control.value);
}

function pairs(control: HTMLTextAreaElement): [string, string][] {
  return control.value.split("\n").filter((line) => line.trim() !== "").map((line) => {
    const equals = line.indexOf("=");
    if (equals < 1) throw new Error(`The line "${line}" does not have the form name=value.`);
    return [line.slice(0, equals), line.slice(equals + 1)];
  });
}
