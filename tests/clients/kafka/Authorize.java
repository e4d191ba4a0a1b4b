// SPDX-License-Identifier: Apache-2.0
// Queries Kafka's StandardAuthorizer. Each line of standard input has tab-separated fields:
//   rule TYPE NAME PATTERN PRINCIPAL HOST OPERATION PERMISSION      ask TYPE NAME PRINCIPAL HOST OPERATION
// Numbers are Kafka's codes. Prints 1 or 0 for each query, or with the argument SECONDS the nanoseconds per query.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

public class Authorize {
    record Question(KafkaPrincipal principal, InetAddress clientAddress, List<Action> actions) implements AuthorizableRequestContext {
        public String listenerName() { return "TEST"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.SASL_PLAINTEXT; }
        public int requestType() { return 3; }
        public int requestVersion() { return 8; }
        public String clientId() { return "test"; }
        public int correlationId() { return 0; }
    }

    public static void main(String[] arguments) throws Exception {
        StandardAuthorizer authorizer = new StandardAuthorizer();
        authorizer.configure(Map.of());
        authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        List<Question> questions = new ArrayList<>();
        for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList()) {
            String[] word = line.split("\t");
            ResourceType type = ResourceType.fromCode(Byte.parseByte(word[1]));
            if (word[0].equals("rule")) {
                authorizer.addAcl(Uuid.randomUuid(), new StandardAcl(
                    type, word[2], PatternType.fromCode(Byte.parseByte(word[3])), word[4], word[5],
                    AclOperation.fromCode(Byte.parseByte(word[6])), AclPermissionType.fromCode(Byte.parseByte(word[7]))));
            } else {
                Action action = new Action(AclOperation.fromCode(Byte.parseByte(word[5])),
                                           new ResourcePattern(type, word[2], PatternType.LITERAL), 1, false, false);
                String[] who = word[3].split(":", 2);
                questions.add(new Question(new KafkaPrincipal(who[0], who[1]), InetAddress.getByName(word[4]), List.of(action)));
            }
        }
        authorizer.completeInitialLoad();
        if (arguments.length > 0) {
            time(authorizer, questions, Double.parseDouble(arguments[0]));  // for the compiler
            System.out.println(time(authorizer, questions, Double.parseDouble(arguments[0])));
            return;
        }
        for (Question one : questions) {
            System.out.println(authorizer.authorize(one, one.actions()).get(0) == AuthorizationResult.ALLOWED ? 1 : 0);
        }
    }

    static double time(StandardAuthorizer authorizer, List<Question> questions, double seconds) {
        long began = System.nanoTime(), count = 0;
        while (System.nanoTime() - began < seconds * 1e9) {
            for (int i = 0; i < 20; i++) {
                Question one = questions.get((int) (count++ * 37 % questions.size()));
                authorizer.authorize(one, one.actions());
            }
        }
        return (System.nanoTime() - began) / (double) count;
    }
}
