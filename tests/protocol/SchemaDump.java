// SPDX-License-Identifier: Apache-2.0
// Prints golden vectors for every version of every message in the Kafka jars on the class path.
// Each line is a JSON object with a message's name, its version, the bytes that Kafka's classes
// write, and its value. The output depends only on the jars. scripts/golden-vectors runs it.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.record.internal.MemoryRecords;

public class SchemaDump {
    private static final int SAMPLES_PER_VERSION = 4;
    private static final int UNKNOWN_TAG = 9000;
    private static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] args) throws Exception {
        for (var entry : Catalog.messages().entrySet()) {
            printVectors(entry.getKey(), Struct.of(entry.getValue()));
        }
        if (System.out.checkError()) throw new IOException("cannot write the vectors");
    }

    /** For each version: the default message, the same with all possible nulls, and random ones. */
    private static void printVectors(String path, Struct struct) throws Exception {
        // Each message has its own seed, so that a new message changes no other vector.
        Random random = new Random(1 ^ path.substring(path.indexOf('/') + 1).hashCode());
        for (short version : struct.versions) {
            print(path, struct.create(), version);
            Message nulls = struct.create();
            for (Member member : struct.members(version)) {
                if (member.nullable.contains(version)) member.field.set(nulls, null);
            }
            if (!nulls.equals(struct.create())) print(path, nulls, version);
            for (int sample = 0; sample < SAMPLES_PER_VERSION; sample++) {
                Message message = Samples.message(struct, version, random);
                if (struct.flexible.contains(version) && sample % 2 == 1) {
                    message.unknownTaggedFields()
                        .add(new RawTaggedField(UNKNOWN_TAG, Samples.bytes(random)));
                }
                print(path, message, version);
            }
        }
    }

    private static void print(String path, Message message, short version) throws Exception {
        byte[] bytes = encode(message, version);
        Message copy = Struct.of(message.getClass()).create();
        copy.read(new ByteBufferAccessor(ByteBuffer.wrap(bytes)), version);
        if (!Arrays.equals(bytes, encode(copy, version))) {
            throw new IllegalStateException("the round trip changes " + message);
        }
        ObjectNode line = JSON.createObjectNode();
        line.put("message", path);
        line.put("version", version);
        line.put("bytes", HexFormat.of().formatHex(bytes));
        line.set("value", toJson(message, version));
        System.out.write(JSON.writeValueAsBytes(line));  // UTF-8 in any locale
        System.out.write('\n');
    }

    private static byte[] encode(Message message, short version) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer buffer = ByteBuffer.allocate(message.size(cache, version));
        message.write(new ByteBufferAccessor(buffer), cache, version);
        if (buffer.hasRemaining()) throw new IllegalStateException("wrong size of " + message);
        return buffer.array();
    }

    /** Omits tagged fields that have their default, as the bytes do. Bytes are in Base64. */
    private static JsonNode toJson(Object value, short version) throws Exception {
        if (value instanceof Message message) {
            ObjectNode node = JSON.createObjectNode();
            for (Member member : Struct.of(message.getClass()).members(version)) {
                Object field = member.field.get(message);
                boolean isDefault = Objects.deepEquals(field, member.defaultValue);
                if (isDefault && member.tagged.contains(version)) continue;
                node.set(member.name, toJson(field, version));
            }
            for (RawTaggedField tag : message.unknownTaggedFields()) {
                node.withObject("/_unknownTags").put(Integer.toString(tag.tag()), tag.data());
            }
            return node;
        }
        if (value instanceof Collection<?> elements) {
            ArrayNode array = JSON.createArrayNode();
            for (Object element : elements) array.add(toJson(element, version));
            return array;
        }
        if (value instanceof Uuid uuid) return JSON.valueToTree(uuid.toString());
        if (value instanceof MemoryRecords records) return toJson(records.buffer(), version);
        if (value instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            return JSON.valueToTree(bytes);
        }
        return JSON.valueToTree(value);
    }

    /** Finds the classes that Kafka generates from its message schemas. */
    static final class Catalog {
        private static final Map<String, String> FAMILY_OF_PACKAGE = Map.of(
            "org.apache.kafka.common.message", "protocol",
            "org.apache.kafka.common.metadata", "metadata",
            "org.apache.kafka.raft.generated", "raft",
            "org.apache.kafka.coordinator.group.generated", "group-coordinator",
            "org.apache.kafka.coordinator.transaction.generated", "transaction-coordinator",
            "org.apache.kafka.coordinator.share.generated", "share-coordinator",
            "org.apache.kafka.server.log.remote.metadata.storage.generated", "storage",
            "org.apache.kafka.streams.internals.generated", "embedded");

        /** By "family/name". */
        static Map<String, Class<?>> messages() throws Exception {
            Map<String, Class<?>> messages = new TreeMap<>();
            for (String className : classNames()) {
                String family = FAMILY_OF_PACKAGE.get(className.replaceFirst("\\.[^.]*$", ""));
                if (family == null || className.contains("$")) continue;
                Class<?> type = Class.forName(className);
                if (!Message.class.isAssignableFrom(type)) continue;
                String name =
                    type.getSimpleName().replaceFirst("(Request|Response|Header)Data$", "$1");
                if (family.equals("protocol")) family = familyOfCommonMessage(name);
                messages.put(family + "/" + name, type);
            }
            return messages;
        }

        private static String familyOfCommonMessage(String name) {
            if (name.matches(".*(Request|Response|Header)")) return "protocol";
            if (name.matches("ConsumerProtocol.*|DefaultPrincipalData")) return "embedded";
            return name.equals("AbortedTxn") ? "storage" : "control-records";
        }

        private static List<String> classNames() throws IOException {
            List<String> names = new ArrayList<>();
            for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
                if (!new File(path).getName().matches("kafka.*\\.jar")) continue;
                try (JarFile jar = new JarFile(path)) {
                    jar.stream().map(JarEntry::getName).filter(name -> name.endsWith(".class"))
                        .map(name -> name.replaceFirst("\\.class$", "").replace('/', '.'))
                        .forEach(names::add);
                }
            }
            return names;
        }
    }

    /** A field of a struct, and the versions in which it exists, is nullable and is tagged. */
    static final class Member {
        final Field field;
        final String name;
        final Object defaultValue;
        final Set<Short> versions = new TreeSet<>();
        final Set<Short> nullable = new TreeSet<>();
        final Set<Short> tagged = new TreeSet<>();
        boolean isArray;
        /** Of the field or its elements: "struct", or the name of a primitive such as "int32". */
        String kind;

        Member(Field field, Message defaults) throws Exception {
            field.setAccessible(true);
            this.field = field;
            name = Character.toUpperCase(field.getName().charAt(0)) + field.getName().substring(1);
            defaultValue = field.get(defaults);
        }

        void addVersion(short version, org.apache.kafka.common.protocol.types.Type type) {
            versions.add(version);
            if (type.isNullable()) nullable.add(version);
            isArray = type.isArray();
            var element = type.arrayElementType().orElse(type);
            kind = element instanceof Schema ? "struct"
                : element.toString().replaceAll("COMPACT_|NULLABLE_", "").toLowerCase(Locale.ROOT);
        }

        /** The class of the field or its elements. An array with keys has a class of its own. */
        Class<?> valueClass() {
            if (!isArray) return field.getType();
            Type collection = field.getType() == List.class
                ? field.getGenericType() : field.getType().getGenericSuperclass();
            return (Class<?>) ((ParameterizedType) collection).getActualTypeArguments()[0];
        }
    }

    /** A message, or a struct inside one, as reflection shows it. */
    static final class Struct {
        private static final Map<Class<?>, Struct> CACHE = new HashMap<>();

        final Set<Short> versions = new TreeSet<>();
        final Set<Short> flexible = new TreeSet<>();
        private final Class<?> type;
        /** By the name in Kafka's Schema, in the order of declaration. */
        private final Map<String, Member> members = new LinkedHashMap<>();

        static Struct of(Class<?> type) throws Exception {
            if (!CACHE.containsKey(type)) CACHE.put(type, new Struct(type));
            return CACHE.get(type);
        }

        Message create() throws Exception {
            return (Message) type.getConstructor().newInstance();
        }

        List<Member> members(short version) {
            return members.values().stream().filter(one -> one.versions.contains(version)).toList();
        }

        private Struct(Class<?> type) throws Exception {
            this.type = type;
            for (Field field : type.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers())) continue;
                Member member = new Member(field, create());
                String snakeCase = member.name.replaceAll("(?<=[^A-Z])(?=[A-Z])", "_");
                members.put(snakeCase.toLowerCase(Locale.ROOT), member);
            }
            Schema[] schemas = (Schema[]) type.getField("SCHEMAS").get(null);
            short lowest = type.getField("LOWEST_SUPPORTED_VERSION").getShort(null);
            short highest = type.getField("HIGHEST_SUPPORTED_VERSION").getShort(null);
            for (short version = lowest; version <= highest; version++) {
                if (schemas[version] != null) addVersion(version, schemas[version]);
            }
        }

        private void addVersion(short version, Schema schema) {
            versions.add(version);
            for (BoundField bound : schema.fields()) {
                if (!(bound.def.type instanceof TaggedFields tags)) {
                    members.get(bound.def.name).addVersion(version, bound.def.type);
                    continue;
                }
                flexible.add(version);
                for (var tag : tags.fields().values()) {
                    members.get(tag.name).addVersion(version, tag.type);
                    members.get(tag.name).tagged.add(version);
                }
            }
        }
    }

    /** Random values. A change in the order or number of draws changes the vectors. */
    static final class Samples {
        static Message message(Struct struct, short version, Random random) throws Exception {
            Message message = struct.create();
            for (Member member : struct.members(version)) {
                if (member.tagged.contains(version) && random.nextInt(3) == 0) continue;
                member.field.set(message, value(member, version, random));
            }
            return message;
        }

        static byte[] bytes(Random random) {
            byte[] bytes = new byte[length(random)];
            random.nextBytes(bytes);
            return bytes;
        }

        @SuppressWarnings("unchecked")
        private static Object value(Member member, short version, Random random) throws Exception {
            if (member.nullable.contains(version) && random.nextInt(4) == 0) return null;
            if (!member.isArray) return element(member, version, random);
            Class<?> type = member.field.getType();
            Collection<Object> elements = type == List.class ? new ArrayList<>()
                : (Collection<Object>) type.getConstructor(int.class).newInstance(4);
            for (int count = random.nextInt(4); count > 0; count--) {
                elements.add(element(member, version, random));
            }
            return elements;
        }

        private static Object element(Member member, short version, Random random)
                throws Exception {
            return switch (member.kind) {
                case "struct" -> message(Struct.of(member.valueClass()), version, random);
                case "boolean" -> random.nextBoolean();
                case "int8" -> (byte) random.nextInt();
                case "int16" -> (short) random.nextInt();
                case "uint16" -> random.nextInt(0x10000);
                case "int32" -> random.nextInt();
                case "uint32" -> random.nextInt() & 0xffffffffL;
                case "int64" -> random.nextLong();
                case "float64" -> random.nextGaussian();
                case "uuid" -> new Uuid(random.nextLong(), random.nextLong());
                case "string" -> string(random);
                case "bytes" -> member.valueClass() == ByteBuffer.class
                    ? ByteBuffer.wrap(bytes(random)) : bytes(random);
                case "records" -> MemoryRecords.readableRecords(ByteBuffer.wrap(bytes(random)));
                default -> throw new IllegalStateException("unknown type " + member.kind);
            };
        }

        /** Some lengths need a varint of two bytes. */
        private static int length(Random random) {
            return random.nextInt(40) == 0 ? 120 + random.nextInt(40) : random.nextInt(12);
        }

        private static String string(Random random) {
            String letters = "abcdefghijklmnopqrstuvwxyz-._0123456789\u00e9\u4e16";
            return random.ints(length(random), 0, letters.length())
                .mapToObj(i -> letters.substring(i, i + 1)).collect(Collectors.joining());
        }
    }
}
